// Comma-separated values.
#include "lists/csv.h"

#include <string.h>

static bool separates(const struct csv_form *form, char byte) {
    return form->separator ? byte == form->separator : byte && strchr(CSV_SEPARATORS, byte);
}

// A quote opens only at the beginning of a field, as in csv_parse. One that stands elsewhere is refused
// there, with its own line; if it opened here, it would take the lines behind it along.
size_t csv_measure(const struct csv_form *form, struct str text, bool last) {
    bool quoted = false, begins = true;
    for (size_t i = 0; i < text.len; i++) {
        char byte = text.ptr[i], next = i + 1 < text.len ? text.ptr[i + 1] : '\0';
        if (quoted && byte == form->quote && next == form->quote && i + 1 < text.len) {
            i++;
        } else if (quoted) {
            quoted = byte != form->quote;
        } else if (byte == '\n' || (byte == '\r' && i + 1 < text.len && next != '\n')) {
            return i + 1;
        } else {
            quoted = begins && byte == form->quote;
            begins = separates(form, byte) || (begins && form->spaced && byte == ' ');
        }
    }
    return last ? text.len : 0;
}

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

static void skip_blanks(const struct csv_form *form, struct str record, size_t *at) {
    while (form->spaced && *at < record.len && record.ptr[*at] == ' ') ++*at;
}

// A quoted field; *at is behind its first quote, and then behind its last.
static int take_quoted(const struct csv_form *form, struct str record, size_t *at, struct csv_row *row,
                       struct err *err) {
    for (;;) {
        const char *from = record.ptr + *at, *quote = memchr(from, form->quote, record.len - *at);
        if (!quote) return err_set(err, ERR_INVALID, "a quoted field has no closing quote");
        if (buf_append(&row->text, from, (size_t)(quote - from))) return out_of_memory(err);
        *at = (size_t)(quote - record.ptr) + 1;
        if (*at == record.len || record.ptr[*at] != form->quote) break;
        if (buf_append(&row->text, &form->quote, 1)) return out_of_memory(err);
        ++*at;
    }
    skip_blanks(form, record, at);
    if (*at < record.len && record.ptr[*at] != form->separator)
        return err_set(err, ERR_INVALID, "unexpected text after a closing quote");
    return 0;
}

static int take_plain(const struct csv_form *form, struct str record, size_t *at, struct csv_row *row,
                      struct err *err) {
    const char *from = record.ptr + *at, *end = memchr(from, form->separator, record.len - *at);
    size_t len = end ? (size_t)(end - from) : record.len - *at;
    if (form->quote == '"' && memchr(from, '"', len))
        return err_set(err, ERR_INVALID, "unexpected quote in an unquoted field");
    *at += len;
    while (form->spaced && len > 0 && from[len - 1] == ' ') len--;
    return buf_append(&row->text, from, len) ? out_of_memory(err) : 0;
}

int csv_parse(const struct csv_form *form, struct str record, struct csv_row *row, struct err *err) {
    size_t at = 0;
    buf_truncate(&row->text, 0);
    row->count = 0;
    if (buf_reserve(&row->text, record.len)) return out_of_memory(err); // it does not move
    if (record.len > 0 && record.ptr[record.len - 1] == '\n') record.len--;
    if (record.len > 0 && record.ptr[record.len - 1] == '\r') record.len--;
    for (;; at++) { // at the beginning of a field
        if (row->count == CSV_FIELDS) return err_set(err, ERR_LIMIT, "more than %d fields", CSV_FIELDS);
        skip_blanks(form, record, &at);
        bool quoted = at < record.len && record.ptr[at] == form->quote;
        at += quoted;
        if (quoted ? take_quoted(form, record, &at, row, err) : take_plain(form, record, &at, row, err))
            return -1;
        row->quoted[row->count] = quoted;
        row->ends[row->count++] = row->text.len;
        if (at >= record.len) return 0;
    }
}

struct str csv_field(const struct csv_row *row, size_t index) {
    if (index >= row->count) return (struct str){0};
    size_t start = index > 0 ? row->ends[index - 1] : 0;
    return (struct str){row->text.data + start, row->ends[index] - start};
}

void csv_fini(struct csv_row *row) {
    buf_wipe(&row->text);
    row->count = 0;
}

static bool must_be_quoted(struct str field) {
    for (size_t i = 0; i < field.len; i++)
        if (field.ptr[i] && strchr(",\"\r\n", field.ptr[i])) return true;
    return field.len > 0 && (field.ptr[0] == ' ' || field.ptr[field.len - 1] == ' ');
}

int csv_write(struct buf *out, struct str field, bool first) {
    size_t start = out->len;
    bool quoted = must_be_quoted(field);
    int status = buf_append_text(out, first ? "" : ",") || (quoted && buf_append_text(out, "\""));
    for (size_t i = 0; i < field.len && !status; i++)
        status = buf_append(out, field.ptr + i, 1) || (field.ptr[i] == '"' && buf_append(out, "\"", 1));
    if (!status && quoted) status = buf_append_text(out, "\"");
    if (status) buf_truncate(out, start);
    return status ? -1 : 0;
}
