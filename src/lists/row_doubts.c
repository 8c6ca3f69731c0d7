// Finds doubtful logins and passwords in the rows of an import file. See row_doubts.h.
#include "lists/row_doubts.h"

#include "base/uuid.h"
#include "lists/account_status.h"
#include "lists/password_field.h"

#include <stdio.h>
#include <string.h>

#define HEADING_SHOWN 32 // Messages quote at most this many bytes of a heading.

static struct str heading_at(const struct list *reader, size_t at) {
    const char *name = reader->names.data;
    for (size_t i = 0; i < at; i++) name += strlen(name) + 1;
    struct str shown = {name, strnlen(name, HEADING_SHOWN)};
    while (!text_is_utf8(shown)) shown.len--;
    return shown;
}

static bool ends_with(const char *text, const char *end) {
    size_t len = strlen(text), its = strlen(end);
    return len >= its && strcmp(text + len - its, end) == 0;
}

bool row_doubts_suggests_login(const char *heading) {
    static const char *const endings[] = {"login",       "loginid",      "loginname",   "logon",
                                          "logonid",     "logonname",    "username",    "nickname",
                                          "accountname", "benutzername", "anmeldename", "kennung"};
    // These words make the column a time or a permission, as in "last login" and "can login".
    static const char *const others[] = {"last", "first", "previous", "failed", "can", "allow", "letzte"};
    if (text_has("user account nick alias benutzer konto", str_of(heading))) return true;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strncmp(heading, others[i], strlen(others[i])) == 0) return false;
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
        if (ends_with(heading, endings[i])) return true;
    return false;
}

// A column such as "uid" is the login in many products, so it is doubted only if it holds a number or a UUID.
static bool is_doubtful_id(const struct list *reader, const struct column_places *row, struct str login) {
    struct uuid uuid;
    uint64_t number;
    if (row->rival_count == 0 || row->at[COLUMN_LOGIN] != row->candidates[0].at) return false;
    return row->bare_id ||
           (reader->format != LIST_LDIF && (text_parse_u64(login, &number) || uuid_parse(login, &uuid)));
}

static void check_login(struct list *reader, const struct str *cells, const struct column_places *row) {
    struct str login = record_trim(cells[row->at[COLUMN_LOGIN]]);
    char rivals[COLUMN_RIVALS * (HEADING_SHOWN + 6) + 1];
    size_t len = 0;
    if (reader->failure.code || !is_doubtful_id(reader, row, login)) return;
    for (size_t i = 0; i < row->rival_count; i++) {
        struct str name = heading_at(reader, row->rivals[i]);
        if (!str_equal(login, record_trim(cells[row->rivals[i]])))
            len +=
                (size_t)snprintf(rivals + len, sizeof rivals - len, " or \"%.*s\"", (int)name.len, name.ptr);
    }
    if (len == 0) return;
    struct str id = heading_at(reader, row->at[COLUMN_LOGIN]);
    columns_doubt_login(&reader->columns);
    err_set(&reader->failure, ERR_INVALID,
            "line %llu: \"%.*s\"%s could be the login column; choose one with --columns login=NAME",
            (unsigned long long)reader->line, (int)id.len, id.ptr, rivals);
}

#define ID_DROPPED(field)                                                                                    \
    "the " field " is not imported, so applications that know users by it will not recognize them; to keep " \
    "it, create the accounts with --columns uuid=" field

const char *list_id_dropped(enum list_id id) {
    static const char *const warnings[LIST_ID_COUNT] = {[LIST_ID_ENTRY_UUID] = ID_DROPPED("entryUUID"),
                                                        [LIST_ID_SUB] = ID_DROPPED("sub"),
                                                        [LIST_ID_KEYCLOAK] = ID_DROPPED("id")};
    return warnings[id];
}

static bool has_uuid(const struct str *cells, size_t at) {
    struct uuid uuid;
    return at != COLUMN_ABSENT && uuid_parse(record_trim(cells[at]), &uuid);
}

// An account keeps only one ID. A directory's export has a sub only if the admin added it for that purpose.
static enum list_id find_dropped_id(const struct str *cells, const struct column_places *row) {
    if (has_uuid(cells, row->sub)) return LIST_ID_SUB;
    if (has_uuid(cells, row->keycloak.id)) return LIST_ID_KEYCLOAK;
    return row->entry_uuid != COLUMN_ABSENT && cells[row->entry_uuid].len > 0 ? LIST_ID_ENTRY_UUID
                                                                              : LIST_ID_NONE;
}

void row_doubts_check(struct list *reader, const struct str *cells, const struct column_places *row,
                      struct texts *texts) {
    check_login(reader, cells, row);
    if (row->issuer != COLUMN_ABSENT) texts->issuer = record_trim(cells[row->issuer]);
    texts->dropped_id = find_dropped_id(cells, row);
    texts->drops_factor = row->keycloak.totp != COLUMN_ABSENT &&
                          account_status_truth(record_trim(cells[row->keycloak.totp])) == 1;
    // A lock also counts if the admin imports the users without their passwords.
    for (size_t i = 0; i < 2; i++) {
        size_t at = row->secrets[i];
        if (at == COLUMN_ABSENT || at == row->at[COLUMN_PASSWORD] || at == row->at[COLUMN_HASH]) continue;
        struct str value = cells[at];
        texts->locked |= password_field_classify(&value, i == 0 ? PASSWORD_COLUMN_MIXED
                                                                : PASSWORD_COLUMN_HASH) == PASSWORD_LOCKED;
    }
}

bool row_doubts_count_password(struct list *reader, struct str password) {
    enum digest_shape shape = password_field_digest_shape(password);
    if (reader->chosen->clear || shape == SHAPE_ORDINARY) {
        reader->ordinary_passwords++;
        return false;
    }
    if (reader->digest_password.count == 0 || shape == SHAPE_DIGEST) {
        struct str name = heading_at(reader, reader->columns.at[COLUMN_PASSWORD]);
        err_set(&reader->digest_failure, ERR_INVALID,
                "line %llu: the passwords look like hashes of an unsupported type; leave them out with "
                "--columns password=, "
                "or confirm that they are clear text with --columns 'clear_password=%.*s'",
                (unsigned long long)reader->line, (int)name.len, name.ptr);
    }
    record_note(&reader->digest_password, reader->line);
    bool stops = shape == SHAPE_DIGEST || (!reader->looks_ahead && reader->ordinary_passwords == 0);
    if (stops && !reader->failure.code) {
        reader->failure = reader->digest_failure;
        reader->asks_about_digests = true;
    }
    return true;
}
