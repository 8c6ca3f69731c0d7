// The checks that one line of an import must pass. See line_check.h.
#include "lists/line_check.h"

#include "lists/password_field.h"
#include "wire/change.h"
#include "wire/group_name.h"
#include "wire/value.h"

#include <stdio.h>
#include <string.h>

// Finds a field in the request body and returns what follows `field`, or NULL. Quotes inside values are escaped, so a value
// never matches.
static const char *find_field(const struct list_record *record, const char *field) {
    const char *at = memmem(record->body.data, record->body.len, field, strlen(field));
    return at ? at + strlen(field) : NULL;
}

bool line_is_admin(const struct list_record *record) {
    return find_field(record, ",\"admin\":true") != NULL;
}

bool line_is_bot(const struct list_record *record) {
    return find_field(record, ",\"bot\":true") != NULL;
}

bool line_has_hash(const struct list_record *record) {
    return find_field(record, ",\"password_hash\":") != NULL;
}

bool line_drop_verification(struct list_record *record) {
    static const char field[] = ",\"email_verified\":true";
    struct buf *body = &record->body;
    const char *rest = find_field(record, field);
    if (rest == NULL) return false;
    size_t end = (size_t)(rest - body->data);
    memmove(body->data + end - strlen(field), rest, body->len - end);
    buf_truncate(body, body->len - strlen(field));
    return true;
}

void line_columns(const struct list_record *record, struct parser *parser, char out[LINE_COLUMNS_SIZE]) {
    // The whole file has passed the check for digests, so a password that looks like one is confirmed.
    struct err err;
    struct str password = value_member_text(value_read(parser, buf_str(&record->body), &err), "password");
    bool confirms = password_field_digest_shape(password) != SHAPE_ORDINARY;
    parser_forget(parser);
    size_t len =
        (size_t)snprintf(out, LINE_COLUMNS_SIZE, "login=login%s%s", confirms ? LINE_CONFIRMS_PASSWORD : "",
                         record->expires_ms != 0 ? ",account_expires_at=expires_at" : "");
    for (enum column i = COLUMN_GUEST; i < COLUMN_COUNT; i++) {
        const char *key = columns_key(i);
        char field[32];
        (void)snprintf(field, sizeof field, ",\"%s\":", key);
        if (find_field(record, field))
            len += (size_t)snprintf(out + len, LINE_COLUMNS_SIZE - len, ",%s=%s", key, key);
    }
}

static int check_name(struct str name, struct err *err) {
    if (name.len > CHANGE_NAME_MAX)
        return err_set(err, ERR_INVALID, "name: must not be longer than %u bytes", (unsigned)CHANGE_NAME_MAX);
    for (size_t i = 0; i < name.len; i++)
        if ((unsigned char)name.ptr[i] < 0x20 || name.ptr[i] == 0x7f)
            return err_set(err, ERR_INVALID, "name: must not contain control characters");
    return 0;
}

static int check_groups(const struct buf *groups, struct err *err) {
    struct login parsed;
    struct err why;
    unsigned count = 0;
    for (size_t at = 0; at < groups->len; at += strlen(groups->data + at) + 1) {
        count++;
        if (!text_is_utf8(str_of(groups->data + at)))
            return err_set(err, ERR_INVALID,
                           "the name of group %u on this line is not UTF-8; for a Windows file, try "
                           "--encoding windows-1252",
                           count);
        if (group_name_parse(str_of(groups->data + at), &parsed, &why) != 0)
            return err_set(err, ERR_INVALID, "the name of group %u on this line is invalid: %s", count,
                           why.text);
    }
    return 0;
}

static int check_subject(const struct list_record *record, const struct line_options *options,
                         struct err *err) {
    if (record->subject.len == 0) return 0;
    if (options->lacks_provider)
        return err_set(err, ERR_INVALID,
                       "the line has a provider_subject, but the server has no provider; set the server's "
                       "option provider, or ignore the column with --columns provider_subject=");
    if (record->issuer.len > 0 && !str_equal(buf_str(&record->issuer), options->issuer))
        return err_set(
            err, ERR_INVALID,
            "the provider_issuer is not this server's provider, so the provider_subject could mean "
            "another person; enter the user's new subject and empty the provider_issuer, or ignore the "
            "column with --columns provider_subject=");
    if (options->importer == IMPORTER_ANONYMOUS)
        return err_set(
            err, ERR_INVALID,
            "only an admin can import a provider_subject; use an admin token, or --data DIR on the server");
    return line_is_admin(record) || line_is_bot(record) ? err_set(err, ERR_INVALID, LINE_SUBJECT_ROLE) : 0;
}

int line_check(const struct list_record *record, const struct line_options *options, struct err *err) {
    struct login login;
    struct email email;
    struct err why;
    if (login_parse(buf_str(&record->login), &login, &why) != 0)
        return err_set(err, ERR_INVALID, "login: %s", why.text);
    if (login_is_anonymous(&login))
        return err_set(err, ERR_INVALID, "login: \"anonymous\" is reserved; choose another login");
    if (record->expires_ms != 0 && line_is_admin(record)) return err_set(err, ERR_INVALID, LINE_ADMIN_EXPIRY);
    if (record->guest && (line_is_admin(record) || line_is_bot(record)))
        return err_set(err, ERR_INVALID, LINE_GUEST_ROLE);
    if (check_subject(record, options, err) != 0 || check_name(buf_str(&record->name), err) != 0) return -1;
    if (record->email.len > 0 && email_parse(buf_str(&record->email), &email, err) != 0) return -1;
    return options->importer == IMPORTER_ANONYMOUS ? 0 : check_groups(&record->groups, err);
}

bool line_group_may_be_taken(struct str group, struct login *name) {
    return group_name_parse(group, name, NULL) == 0 && (name->fold[0] == '@' || group_name_is_reserved(name));
}

bool line_is_moved(const struct list_record *record) {
    return find_field(record, ",\"uuid\":") || find_field(record, ",\"created_at\":") ||
           find_field(record, ",\"modified_at\":") || find_field(record, ",\"created_from\":");
}

bool line_uuid(const struct list_record *record, struct uuid *uuid) {
    const char *text = find_field(record, ",\"uuid\":\""), *end = record->body.data + record->body.len;
    const char *quote = text ? memchr(text, '"', (size_t)(end - text)) : NULL;
    return quote && uuid_parse((struct str){text, (size_t)(quote - text)}, uuid);
}

bool line_changes_username(const struct list *reader, const struct list_record *record, struct login *login) {
    struct login unused;
    if (login == NULL) login = &unused;
    bool moves =
        reader->format == LIST_LDIF || reader->format == LIST_HTPASSWD || reader->format == LIST_YAML;
    return moves && login_parse(buf_str(&record->login), login, NULL) == 0 &&
           !str_equal_text(buf_str(&record->login), login->fold);
}
