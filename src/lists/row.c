// Formats a user as a CSV row. See row.h.
#include "lists/row.h"

#include "base/expiry_date.h"
#include "lists/account_status.h"
#include "lists/csv.h"
#include "lists/record.h"
#include "lists/subject_cell.h"

#include <stdio.h>
#include <string.h>

#define ATTRIBUTE_COLUMN(field, ...) #field,
#define ATTRIBUTE_WORD(field, ...)   ", " #field
#define EXPIRY_COLUMN                "account_expires_at"

static const char *const all[ROW_COLUMNS_MOST] = {"login",
                                                  "name",
                                                  "uuid",
                                                  "created_at",
                                                  "modified_at",
                                                  "created_from",
                                                  "password_hash",
                                                  "last_active",
                                                  "has_password",
                                                  "second_factors",
                                                  "email",
                                                  "email_verified",
                                                  "disabled",
                                                  "admin",
                                                  "groups",
                                                  "bot",
                                                  "guest",
                                                  "provider_subject",
                                                  "provider_issuer",
                                                  EXPIRY_COLUMN,
                                                  USER_ATTRIBUTES(ATTRIBUTE_COLUMN)};
#define USUAL     6  // the number of default columns
#define READ_ONLY 7  // the first column that an import cannot set
#define OPTIONAL  10 // the first optional column
#define NAME_PARTS                                                                                           \
    (1u << (ROW_COLUMNS_MOST - USER_ATTRIBUTE_COUNT + USER_first_name) |                                     \
     1u << (ROW_COLUMNS_MOST - USER_ATTRIBUTE_COUNT + USER_last_name))

// The account comes from the API or from a line of row_write_json.
static const struct value *field_of(const struct value *identity, const char *column) {
    const struct value *value = value_member(identity, column);
    return !value && strcmp(column, EXPIRY_COLUMN) == 0 ? value_member(identity, "expires_at") : value;
}

unsigned row_filled(const struct value *identity) {
    unsigned set = 0;
    for (unsigned i = OPTIONAL; i < ROW_COLUMNS_MOST; i++) {
        const struct value *value = field_of(identity, all[i]);
        if (value_is_true(value) || value_text(value).len > 0 || value_count(value) > 0) set |= 1u << i;
    }
    return set;
}

unsigned row_included(const struct row_columns *columns) {
    unsigned set = 0;
    for (unsigned i = OPTIONAL; i < ROW_COLUMNS_MOST; i++)
        for (size_t at = 0; at < columns->count; at++)
            if (columns->names[at] == all[i]) set |= 1u << i;
    return set;
}

int row_names(unsigned set, struct buf *out) {
    const char *before = "";
    for (unsigned i = OPTIONAL; i < ROW_COLUMNS_MOST; i++) {
        if (!(set & 1u << i)) continue;
        if (buf_printf(out, "%s%s", before, all[i]) != 0) return -1;
        before = ", ";
    }
    return 0;
}

void row_usual(bool secrets, bool hides_status, unsigned filled, struct row_columns *columns) {
    // Next to only one of these two columns, an import would take `name` for the other one.
    if (filled & NAME_PARTS) filled |= NAME_PARTS;
    *columns = (struct row_columns){.count = USUAL + secrets, .hides_status = hides_status};
    for (size_t i = 0; i < columns->count; i++) columns->names[i] = all[i];
    for (unsigned i = OPTIONAL; i < ROW_COLUMNS_MOST; i++)
        if (filled & 1u << i && strcmp(all[i], "admin") != 0) columns->names[columns->count++] = all[i];
    if (hides_status) columns->names[columns->count++] = "status";
}

static const char *find(struct str name) {
    for (size_t i = 0; i < ROW_COLUMNS_MOST; i++)
        if (str_equal_text(name, all[i])) return all[i];
    return NULL;
}

int row_choose(const char *list, struct row_columns *columns, struct err *err) {
    *columns = (struct row_columns){0};
    for (const char *at = list; *at; at += strspn(at, ", ")) {
        struct str name = {at, strcspn(at, ", ")};
        const char *column = find(name);
        if (!column || columns->count == ROW_COLUMNS_MOST)
            return err_set(err, ERR_INVALID,
                           "unknown column %.*s; use login, name, uuid, created_at, modified_at, "
                           "created_from, email, email_verified, disabled, admin, groups, bot, guest, "
                           "provider_subject, provider_issuer, " EXPIRY_COLUMN USER_ATTRIBUTES(
                               ATTRIBUTE_WORD) ", last_active, has_password, second_factors",
                           (int)name.len, name.ptr);
        columns->names[columns->count++] = column;
        for (size_t i = READ_ONLY; i < OPTIONAL; i++) columns->read_only |= column == all[i];
        at += name.len;
    }
    return columns->count > 0 ? 0 : err_set(err, ERR_INVALID, "name at least one column, such as login");
}

int row_heading(struct buf *out, const struct row_columns *columns) {
    int status = 0;
    for (size_t i = 0; i < columns->count && !status; i++)
        status = csv_write(out, str_of(columns->names[i]), i == 0);
    return status || buf_append_text(out, "\r\n") ? -1 : 0;
}

// Returns true if a spreadsheet would treat the value as a formula. Leading apostrophes are skipped, so that
// a value that starts with them survives an export and import.
bool row_is_computed(struct str text) {
    size_t i = 0;
    while (i < text.len && text.ptr[i] == '\'') i++;
    return i < text.len && text.ptr[i] && strchr("=+-@", text.ptr[i]);
}

static int write_marked(struct buf *out, struct str text, bool first) {
    struct buf marked = {0};
    int status = buf_append_text(&marked, "'") || buf_append_str(&marked, text) ||
                 csv_write(out, buf_str(&marked), first);
    buf_free(&marked);
    return status;
}

static int write_text(struct buf *out, struct str text, bool first) {
    return row_is_computed(text) ? write_marked(out, text, first) : csv_write(out, text, first);
}

// Writes group names as "7b; choir". A single name that would be split into two gets a trailing semicolon.
static int write_names(struct buf *out, const struct value *names, bool first) {
    struct value_walk walk = value_walk(names);
    struct buf text = {0};
    const struct value *name;
    int status = 0;
    while (!status && (name = value_next(&walk)))
        status =
            buf_append_text(&text, text.len > 0 ? "; " : "") || record_write_group(&text, value_text(name));
    bool cut = text.len > 0 && !memchr(text.data, ';', text.len) &&
               (memchr(text.data, ',', text.len) || memchr(text.data, '|', text.len));
    status = status || buf_append_text(&text, cut ? ";" : "") || write_text(out, buf_str(&text), first);
    buf_free(&text);
    return status;
}

struct str row_last_active(const struct value *identity, char text[ROW_LAST_ACTIVE_SIZE]) {
    struct str day = value_member_text(identity, "last_active");
    struct str since = value_member_text(identity, "not_active_since");
    if (day.len > 0) return day;
    if (since.len == 0) return STR("never");
    (void)snprintf(text, ROW_LAST_ACTIVE_SIZE, "not since %.*s", (int)since.len, since.ptr);
    return str_of(text);
}

bool row_is_shut(const struct value *identity) {
    return value_is_true(value_member(identity, "disabled")) &&
           !value_is_true(value_member(identity, "lapsed"));
}

static int write_cell(struct buf *out, const struct value *identity, const char *column, bool first) {
    const struct value *value = field_of(identity, column);
    char text[ROW_LAST_ACTIVE_SIZE], date[EXPIRY_TEXT_SIZE];
    int64_t expires_ms;
    if (strcmp(column, EXPIRY_COLUMN) == 0 && clock_parse(value_text(value), &expires_ms))
        return csv_write(out, str_of(expiry_format(expires_ms, date)), first);
    if (strcmp(column, "last_active") == 0) return write_text(out, row_last_active(identity, text), first);
    if (strcmp(column, "disabled") == 0 && value_is_true(value) && !row_is_shut(identity))
        return csv_write(out, STR(LIST_LAPSED), first);
    if (strcmp(column, "provider_subject") == 0 && subject_cell_needs_mark(value_text(value)))
        return write_marked(out, value_text(value), first);
    if (value_kind(value) == VALUE_ARRAY) return write_names(out, value, first);
    if (value_kind(value) == VALUE_BOOL)
        return csv_write(out, value_is_true(value) ? STR("yes") : STR("no"), first);
    return write_text(out, value_text(value), first);
}

int row_write(struct buf *out, const struct value *identity, const struct row_columns *columns) {
    int status = 0;
    for (size_t i = 0; i < columns->count && !status; i++)
        status = columns->hides_status && text_has("disabled status", str_of(columns->names[i]))
                     ? csv_write(out, STR(ACCOUNT_STATUS_HIDDEN), i == 0)
                     : write_cell(out, identity, columns->names[i], i == 0);
    return status || buf_append_text(out, "\r\n") ? -1 : 0;
}

int row_write_json(struct buf *out, struct parser *parser, const struct value *identity, bool hides_status) {
    if (!hides_status && !value_member(identity, "expires_at") && !value_member(identity, "lapses_at"))
        return value_write(parser, identity, out);
    struct value_walk walk = value_walk(identity);
    const struct value *value;
    for (const char *before = "{"; (value = value_next(&walk)); before = ",") {
        struct str name = str_equal_text(walk.name, "expires_at") ? STR(EXPIRY_COLUMN) : walk.name;
        if (text_has("lapses_at other_provider", name)) continue;
        if (buf_append_text(out, before) || value_write_text(out, name) || buf_append_text(out, ":") ||
            value_write(parser, value, out))
            return -1;
    }
    return buf_append_text(out, hides_status ? ",\"status\":\"" ACCOUNT_STATUS_HIDDEN "\"}" : "}");
}

struct str row_plain(struct str field) {
    bool marked = field.len > 1 && field.ptr[0] == '\'' && row_is_computed(field);
    return marked ? (struct str){field.ptr + 1, field.len - 1} : field;
}
