// Finds the header line of a CSV file and detects the separator.
//
//   sep=;                                    Excel's declaration of the separator
//   School roll 2026;;                       a title, which has fewer fields than the header
//   "User name"; "First name"; "Last name"   the header, which has a login column
#include "lists/list.h"

#include <string.h>
#include <strings.h>

#define TRIES_MOST 20u // maximum number of lines searched for the header

#define RENAME_COLUMN "if that column has another name, use --columns login=NAME"

struct guess {
    char separator;
    unsigned known;
    size_t fields;
};

static size_t names_of(const struct csv_row *row, struct str names[CSV_FIELDS], size_t *filled) {
    *filled = 0;
    for (size_t i = 0; i < row->count; i++) {
        names[i] = csv_field(row, i);
        *filled += names[i].len > 0;
    }
    return row->count;
}

// Recognizes Excel's "sep=;" line, also when it is quoted or followed by separators.
static bool take_separator(struct list *reader, struct str text) {
    if (text.len > 0 && text.ptr[0] == '"') text = (struct str){text.ptr + 1, text.len - 1};
    if (text.len < 5 || strncasecmp(text.ptr, "sep=", 4) != 0 || !strchr(CSV_SEPARATORS, text.ptr[4]))
        return false;
    reader->form.separator = text.ptr[4];
    return true;
}

// Stores the headings, even if none is the login, so that the user can choose the login column.
static int keep(struct list *reader, const struct str *names, size_t count) {
    int status = 0;
    buf_truncate(&reader->names, 0);
    for (size_t i = 0; i < count && !status; i++)
        status = buf_append_str(&reader->names, names[i]) || buf_append(&reader->names, "", 1);
    if (status) buf_truncate(&reader->names, 0); // The last heading may lack its terminator.
    return status;
}

// Tries to parse the line as a header with this separator. Returns -1 and sets `err` on failure; ERR_ABSENT
// means that the line is not a header.
static int guess(struct list *reader, struct str text, char separator, struct guess *best, struct err *err) {
    const struct csv_form form = {.separator = separator, .quote = reader->form.quote, .spaced = true};
    struct str names[CSV_FIELDS];
    struct column_places columns;
    size_t filled;
    if (csv_parse(&form, text, &reader->row, err)) {
        err->code = ERR_ABSENT; // a title line above the header need not be valid CSV
        return -1;
    }
    size_t count = names_of(&reader->row, names, &filled);
    if (columns_find(reader->chosen, names, count, &columns, err)) {
        if (filled > reader->filled && keep(reader, names, count) == 0) {
            reader->filled = filled;
            reader->columns = columns;
        }
        return -1;
    }
    unsigned known = columns_known(&columns);
    if (known > best->known || (known == best->known && filled > best->fields))
        *best = (struct guess){.separator = separator, .known = known, .fields = filled};
    return 0;
}

// Returns true if every separator is followed by a space.
static bool is_spaced(struct list *reader, struct str text) {
    const struct csv_form strict = {.separator = reader->form.separator, .quote = reader->form.quote};
    if (csv_parse(&strict, text, &reader->row, NULL)) return true; // a quote follows a space
    for (size_t i = 1; i < reader->row.count; i++) {
        struct str name = csv_field(&reader->row, i);
        if (reader->row.quoted[i] || name.len == 0 || name.ptr[0] != ' ') return false;
    }
    return reader->row.count > 1;
}

static int tell(struct list *reader, const struct str *names) {
    struct buf *words = &reader->words, columns = {0};
    int status = columns_tell(&reader->columns, names, reader->fields, &columns);
    if (!status && words->len > 0 && (reader->tries > 0 || columns.len > 0))
        status = buf_append_text(words, "; ");
    if (!status && reader->tries > 0)
        status = buf_printf(words, "line %llu is the header; the lines above it are skipped%s",
                            (unsigned long long)reader->line, columns.len > 0 ? "; " : "");
    if (!status) status = buf_append_str(words, buf_str(&columns));
    buf_free(&columns);
    return status;
}

static int begin(struct list *reader, struct str text, char separator, struct err *err) {
    struct str names[CSV_FIELDS] = {0};
    size_t filled;
    // A heading such as "Prénom" would not be recognized, and its column would be lost.
    if (!text_is_utf8(text))
        return reader->source.encoding
                   ? err_set(err, ERR_INVALID, "the header is not valid %s", reader->source.encoding)
                   : err_set(err, ERR_INVALID,
                             "the header is not UTF-8; for a Windows file, try --encoding windows-1252");
    reader->form.separator = separator;
    reader->form.spaced = is_spaced(reader, text);
    const struct csv_form form = {.separator = separator, .quote = reader->form.quote, .spaced = true};
    if (csv_parse(&form, text, &reader->row, err)) return -1;
    reader->fields = names_of(&reader->row, names, &filled);
    if (columns_find(reader->chosen, names, reader->fields, &reader->columns, err)) return -1;
    reader->headed = true;
    return keep(reader, names, reader->fields) || tell(reader, names)
               ? err_set(err, ERR_MEMORY, "out of memory")
               : 0;
}

bool list_heading_may_be_data(const struct list *reader) {
    return reader->format == LIST_CSV && !reader->headed && reader->names.len > 0 &&
           !reader->columns.ambiguous && columns_known(&reader->columns) == 0;
}

static void remember_fault(struct list *reader, struct str text, const struct err *why) {
    static const char rule[] =
        "the first line must be a header with a login column, such as login,name,password";
    size_t len = text.len < 80 ? text.len : 80;
    while (!text_is_utf8((struct str){text.ptr, len})) len--;
    while (len > 0 && strchr("\r\n", text.ptr[len - 1])) len--;
    if (!text_is_utf8(text))
        err_set(&reader->headless, ERR_INVALID,
                "%s; the file is not UTF-8; for a Windows file, try --encoding windows-1252", rule);
    else if (columns_chosen(reader->chosen))
        reader->headless = *why;
    else if (reader->hides_data && list_heading_may_be_data(reader))
        err_set(&reader->headless, ERR_INVALID, "%s; " RENAME_COLUMN, rule);
    else
        err_set(&reader->headless, ERR_INVALID, "%s; " RENAME_COLUMN "; found: %.*s", rule, (int)len,
                text.ptr);
}

int list_heading(struct list *reader, struct str text, struct err *err) {
    const char fixed[] = {reader->form.separator, '\0'};
    const char *separators = reader->form.separator ? fixed : CSV_SEPARATORS;
    size_t above = reader->filled;
    struct guess best = {0};
    struct err fault = {0}, absent = {0};
    if (reader->tries == 0 && !reader->form.separator && take_separator(reader, text)) return 0;
    reader->form.quote = text.len > 0 && text.ptr[0] == '\'' ? '\'' : '"';
    for (const char *separator = separators; *separator; separator++) {
        struct err why = {0};
        size_t most = reader->filled;
        if (guess(reader, text, *separator, &best, &why) == 0) continue;
        if (why.code != ERR_ABSENT) fault = why;
        if (reader->filled > most || !absent.code) absent = why;
    }
    // A header that is not on the first line must have more fields than the lines above it, because a user
    // may also be named "login".
    if (best.known > (reader->tries > 0 ? 1 : 0) && (reader->tries == 0 || best.fields > above))
        return begin(reader, text, best.separator, err);
    if (fault.code) {
        *err = fault;
        return -1;
    }
    if (reader->tries == 0 || reader->filled > above) remember_fault(reader, text, &absent);
    *err = reader->headless;
    return ++reader->tries < TRIES_MOST ? 0 : -1;
}
