// Chooses which cells of an imported row give the login, name, e-mail address and expiry date. See cells.h.
#include "lists/cells.h"

#include "base/uuid.h"
#include "lists/account_status.h"
#include "lists/expiry_cell.h"
#include "lists/slack_roles.h"
#include "lists/workbook.h"

#include <ctype.h>
#include <string.h>

#define RANDOM_ID_MIN 20 // Random IDs have at least this many characters.
#define SLACK_ID_MIN  6
#define HEADING_SHOWN 40 // Messages quote at most this many bytes of a heading.

static struct str heading_of(const struct list *reader, size_t at) {
    const char *name = at == COLUMN_ABSENT ? "" : reader->names.data;
    for (size_t i = 0; at != COLUMN_ABSENT && i < at; i++) name += strlen(name) + 1;
    struct str shown = {name, strnlen(name, HEADING_SHOWN)};
    while (!text_is_utf8(shown)) shown.len--;
    return shown;
}

// --- the login ----------------------------------------------------------------------------------------------

// Returns true if the text looks like an internal ID rather than a login: a number, a UUID, "provider|1234",
// a long random string, or capitals mixed with digits like "U01ABC".
static bool is_internal_id(struct str text) {
    size_t digits = 0, upper = 0, lower = 0;
    struct uuid uuid;
    for (size_t i = 0; i < text.len; i++) {
        digits += isdigit((unsigned char)text.ptr[i]) != 0;
        upper += isupper((unsigned char)text.ptr[i]) != 0;
        lower += islower((unsigned char)text.ptr[i]) != 0;
    }
    if (slack_is_slackbot(text)) return true;
    if (digits == text.len || uuid_parse(text, &uuid) || memchr(text.ptr, '|', text.len)) return true;
    if (digits == 0 || digits + upper + lower < text.len) return false;
    return text.len >= RANDOM_ID_MIN || (lower == 0 && text.len >= SLACK_ID_MIN);
}

// Reports the first row whose login does not come from the preferred column.
static void report_fallback(struct list *reader, size_t preferred, size_t chosen, const char *reason) {
    struct str from = heading_of(reader, preferred), to = heading_of(reader, chosen);
    if (reader->fell_back) return;
    reader->fell_back = true;
    if (buf_printf(&reader->words, "%sfrom line %llu on, the login is \"%.*s\" where \"%.*s\" is %s",
                   reader->words.len > 0 ? "; " : "", (unsigned long long)reader->line, (int)to.len, to.ptr,
                   (int)from.len, from.ptr, reason))
        err_set(&reader->failure, ERR_MEMORY, "out of memory");
}

static size_t choose_login(struct list *reader, const struct str *cells) {
    struct column_places *columns = &reader->columns;
    const struct column_candidate *first = &columns->candidates[0];
    if (columns->candidate_count == 0 || first->is != COLUMN_LOGIN) return columns->at[COLUMN_LOGIN];
    struct str preferred = record_trim(cells[first->at]);
    // In LDAP, uid is the login by definition.
    bool internal = first->kind == CANDIDATE_ID && reader->format != LIST_LDIF && preferred.len > 0 &&
                    is_internal_id(preferred);
    if (!internal && (preferred.len > 0 || first->kind == CANDIDATE_ID)) return first->at;
    for (size_t i = 1; i < columns->candidate_count && columns->candidates[i].is == COLUMN_LOGIN; i++) {
        size_t at = columns->candidates[i].at;
        struct str value = record_trim(cells[at]);
        if (value.len == 0 || (internal && memchr(value.ptr, ' ', value.len))) continue;
        report_fallback(reader, first->at, at, internal ? "an internal ID" : "empty");
        if (internal) columns->at[COLUMN_LOGIN] = at; // The preview shows this column as the login.
        return at;
    }
    return first->at;
}

// An earlier import may have taken the login from another column. Importing again would then duplicate every user.
static void check_former_logins(struct list *reader, const struct str *cells, size_t login) {
    const struct list_accounts *accounts = &reader->accounts;
    for (size_t i = 0; i < 2 && reader->checks_logins && !reader->failure.code; i++) {
        size_t at = reader->columns.former_logins[i];
        struct str former = at == COLUMN_ABSENT ? STR("") : record_trim(cells[at]);
        if (former.len == 0 || str_equal(former, record_trim(cells[login]))) continue;
        if (str_equal_text(former, WORKBOOK_ERROR_CELL)) continue;
        int exists = accounts->exists ? accounts->exists(accounts->context, former) : -1;
        if (exists == 0) continue;
        struct str before = heading_of(reader, at), now = heading_of(reader, login);
        columns_doubt_login(&reader->columns);
        err_set(&reader->failure, ERR_EXISTS,
                "line %llu: an account %s under the value of \"%.*s\"; keep that login with --columns "
                "'login=%.*s', "
                "or create new accounts with --columns 'login=%.*s'",
                (unsigned long long)reader->line, exists > 0 ? "exists" : "may exist", (int)before.len,
                before.ptr, (int)before.len, before.ptr, (int)now.len, now.ptr);
    }
}

// --- the name and the address -------------------------------------------------------------------------------

// Returns the most preferred candidate column that is not empty in this row, or NULL.
static const struct column_candidate *first_filled(const struct column_places *row, const struct str *cells,
                                                   enum column column) {
    for (size_t i = 0; i < row->candidate_count; i++) {
        const struct column_candidate *one = &row->candidates[i];
        bool is_login = column == COLUMN_NAME && one->at == row->at[COLUMN_LOGIN] &&
                        row->candidates[0].kind == CANDIDATE_ID;
        if (one->is == column && !is_login && record_trim(cells[one->at]).len > 0) return one;
    }
    return NULL;
}

// In Herald's own export (`own`), "name" is always the full name.
static void choose_name(struct column_places *row, const struct str *cells, bool own, bool exported) {
    const struct column_candidate *name = first_filled(row, cells, COLUMN_NAME);
    size_t *first = &row->at[COLUMN_FIRST], *last = &row->at[COLUMN_LAST];
    if (!name) {
        if (*first != COLUMN_ABSENT || *last != COLUMN_ABSENT) row->at[COLUMN_NAME] = COLUMN_ABSENT;
        return;
    }
    // In a file with the columns "Name" and "First name", "Name" is the surname unless its value contains the
    // first name. Beside an empty first name, it is the surname if it is one word, except in an export.
    if (!own && name->kind == CANDIDATE_PARTIAL_NAME &&
        (*first == COLUMN_ABSENT) != (*last == COLUMN_ABSENT)) {
        struct str whole = cells[name->at],
                   part = record_trim(cells[*first != COLUMN_ABSENT ? *first : *last]);
        bool several_words = memchr(record_trim(whole).ptr, ' ', record_trim(whole).len) != NULL;
        if (part.len == 0 ? *first != COLUMN_ABSENT && !several_words && !exported
                          : !str_equal(whole, part) &&
                                !(several_words && memmem(whole.ptr, whole.len, part.ptr, part.len))) {
            *(*first == COLUMN_ABSENT ? first : last) = name->at;
            row->at[COLUMN_NAME] = COLUMN_ABSENT;
            return;
        }
    }
    row->at[COLUMN_NAME] = name->at;
}

// A first or last name that the full name does not depend on is no reason to refuse the row.
static void drop_unreadable_parts(struct column_places *row, const struct str *cells, struct texts *texts) {
    for (enum column part = COLUMN_FIRST; part <= COLUMN_LAST; part++) {
        size_t at = row->at[part];
        if (at == COLUMN_ABSENT ||
            (text_is_utf8(cells[at]) && !str_equal_text(cells[at], WORKBOOK_ERROR_CELL)))
            continue;
        row->at[part] = COLUMN_ABSENT;
        texts->drops_attribute = true;
    }
}

// --- the row ------------------------------------------------------------------------------------------------

static bool has_value(const struct str *cells, size_t at) {
    return at != COLUMN_ABSENT && record_trim(cells[at]).len > 0;
}

static bool has_uuid(const struct str *cells, size_t at) {
    struct uuid uuid;
    return at != COLUMN_ABSENT && uuid_parse(record_trim(cells[at]), &uuid) && !uuid_is_nil(&uuid);
}

// A directory can have both accountExpires and shadowExpire, and fill one of them with its number for "never".
static void choose_expiry(struct column_places *row, const struct str *cells, struct texts *texts) {
    int64_t expires_ms;
    for (size_t i = 0; i < row->candidate_count; i++) {
        const struct column_candidate *one = &row->candidates[i];
        if (one->is != COLUMN_EXPIRES) continue;
        row->at[COLUMN_EXPIRES] = one->at;
        texts->expiry_kind = one->kind;
        if (expiry_cell_parse(record_trim(cells[one->at]), one->kind, &expires_ms, NULL) != 0) return;
    }
}

void cells_choose(struct list *reader, const struct str *cells, struct column_places *row,
                  struct texts *texts) {
    static const enum column simple[] = {COLUMN_FIRST, COLUMN_LAST, COLUMN_EMAIL};
    *row = reader->columns;
    row->at[COLUMN_LOGIN] = choose_login(reader, cells);
    texts->role = slack_role_of_row(row, cells);
    texts->exported = has_value(cells, row->export.has_password) ||
                      (has_value(cells, row->export.uuid) && has_value(cells, row->export.created));
    if (row->lone_uuid && !has_uuid(cells, row->at[COLUMN_UUID])) row->at[COLUMN_UUID] = COLUMN_ABSENT;
    if (texts->role != SLACK_BOT) check_former_logins(reader, cells, row->at[COLUMN_LOGIN]);
    for (size_t i = 0; i < sizeof simple / sizeof *simple; i++) {
        const struct column_candidate *filled = first_filled(row, cells, simple[i]);
        if (filled) row->at[simple[i]] = filled->at;
    }
    if (!reader->chosen->given[COLUMN_NAME]) choose_name(row, cells, texts->own, texts->exported);
    choose_expiry(row, cells, texts);
    texts->has_full_name = row->at[COLUMN_NAME] != COLUMN_ABSENT;
    if (texts->has_full_name) drop_unreadable_parts(row, cells, texts);
    texts->login_is_email = row->at[COLUMN_LOGIN] == row->at[COLUMN_EMAIL];
    for (size_t i = 0; i < row->suspect_count && !texts->suspect; i++)
        if (account_status_blocks(row->suspects[i].is, record_trim(cells[row->suspects[i].at])))
            texts->suspect = &reader->columns.suspects[i];
}

int cells_check_errors(const struct list *reader, const struct str *cells, const struct column_places *row,
                       struct err *err) {
    for (size_t i = 0; reader->converted && i < COLUMN_COUNT + row->more_count; i++) {
        size_t at = i < COLUMN_COUNT ? row->at[i] : row->more[i - COLUMN_COUNT].at;
        if (at >= reader->fields || !str_equal_text(cells[at], WORKBOOK_ERROR_CELL)) continue;
        struct str name = heading_of(reader, at);
        return err_set(
            err, ERR_INVALID,
            "the cell in the column \"%.*s\" has a formula error, such as #N/A, or no stored result; correct "
            "or clear the cell, or recalculate and save the file in a spreadsheet program",
            (int)name.len, name.ptr);
    }
    return 0;
}

int cells_refuse_suspect(const struct list *reader, const struct column_candidate *suspect, struct err *err) {
    const char *key = columns_key(suspect->is);
    struct str name = heading_of(reader, suspect->at),
               used = heading_of(reader, reader->columns.at[suspect->is]);
    return err_set(
        err, ERR_INVALID,
        "the column \"%.*s\" suggests that this user is blocked; use it with --columns '%s=%.*s', or ignore "
        "it with --columns '%s=%.*s'",
        (int)name.len, name.ptr, key, (int)name.len, name.ptr, key, (int)used.len, used.ptr);
}
