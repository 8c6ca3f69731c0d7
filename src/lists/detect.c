// Recognizes files by their content. See detect.h.
#include "lists/detect.h"

#include "lists/authelia.h"
#include "lists/password_field.h"
#include "lists/record.h"
#include "lists/row_doubts.h"
#include "lists/workbook.h"

#include <string.h>
#include <strings.h>

#define PASSWD_COLONS 6
#define SHADOW_COLONS 8

// Reads more of the file. Returns false at its end and after a failure.
static bool read_more(struct list *reader) {
    if (reader->source.ended || reader->failure.code) return false;
    if (decode_more(&reader->source, &reader->held, &reader->failure)) return false;
    if (reader->held.len <= DETECT_WHOLE_MAX) return true;
    err_set(
        &reader->failure, ERR_LIMIT,
        "a spreadsheet, a YAML file or a JSON object of names may have at most %u MiB; import CSV instead",
        DETECT_WHOLE_MAX >> 20);
    return false;
}

// Makes the reader read the converted text `csv` instead of the file. The reader takes ownership of `csv`.
static void replace_with_csv(struct list *reader, struct buf *csv) {
    buf_wipe(&reader->held);
    reader->held = *csv;
    reader->source.out = csv->len;
    reader->format = LIST_CSV;
    reader->form.separator = ',';
    reader->converted = true;
}

static void convert_workbook(struct list *reader) {
    struct buf csv = {0};
    unsigned sheets = 0;
    while (read_more(reader)) continue;
    if (!reader->failure.code &&
        workbook_read(buf_str(&reader->held), &csv, &sheets, &reader->failure) == 0 && sheets > 1 &&
        buf_printf(&reader->words, "only the first of %u sheets is imported", sheets))
        err_set(&reader->failure, ERR_MEMORY, "out of memory");
    replace_with_csv(reader, &csv);
}

// --- {"ann": "Ann Lee", "bob": "Bob Ray"} ---------------------------------------------------------------------

enum scan { SCAN_NO, SCAN_MORE, SCAN_YES };

// Consumes one of the given punctuation characters from the start of *text.
static enum scan take_mark(struct str *text, const char *marks, char *mark) {
    while (text->len > 0 && text->ptr[0] && strchr(" \t\r\n", text->ptr[0]))
        *text = (struct str){text->ptr + 1, text->len - 1};
    if (text->len == 0) return SCAN_MORE;
    *mark = text->ptr[0];
    *text = (struct str){text->ptr + 1, text->len - 1};
    return *mark && strchr(marks, *mark) ? SCAN_YES : SCAN_NO;
}

// Consumes a JSON string and the punctuation character after it from *text. The string is valid until the
// parser is used again.
static enum scan take_string(struct list *reader, struct str *text, struct str *string, const char *marks,
                             char *mark) {
    struct err ignored;
    enum scan scan = take_mark(text, "\"", mark);
    size_t len = 0;
    if (scan != SCAN_YES) return scan;
    while (len < text->len && text->ptr[len] != '"') len += text->ptr[len] == '\\' ? 2 : 1;
    if (len > LIST_RECORD_MAX) return SCAN_NO;
    if (len >= text->len) return SCAN_MORE;
    const struct value *value = value_read(reader->parser, (struct str){text->ptr - 1, len + 2}, &ignored);
    *string = value_text(value);
    *text = (struct str){text->ptr + len + 1, text->len - len - 1};
    return value ? take_mark(text, marks, mark) : SCAN_NO;
}

// Returns true if the key is a known column heading or a field of an error response. An object with such a
// key is not a map from logins to names.
static bool is_field_name(struct str key) {
    struct column_places columns;
    return text_has("setting group_settings type error message code detail title description", key) ||
           columns_find(&(struct columns_choice){0}, &key, 1, &columns, NULL) == 0 ||
           columns_known(&columns) > 0;
}

// Converts a JSON object that maps logins to names into CSV. Returns SCAN_YES if the file is one such object
// and most of its values look like names.
static enum scan scan_names(struct list *reader, struct buf *csv) {
    struct str text = decode_unmarked(buf_str(&reader->held)), string = {0};
    struct buf key = {0};
    size_t count = 0, names = 0;
    bool chosen =
        reader->chosen->given[COLUMN_LOGIN] && str_equal_text(reader->chosen->names[COLUMN_LOGIN], "key");
    char mark = 0;
    buf_truncate(csv, 0);
    int failed = buf_append_text(csv, chosen ? "key,name\n" : "login,name\n");
    enum scan scan = take_mark(&text, "{", &mark);
    while (scan == SCAN_YES && mark != '}' && !failed) {
        scan = take_string(reader, &text, &string, ":", &mark);
        // An object that describes one user has at most MEMBERS_MOST fields, so later keys need no check for
        // field names.
        if (scan == SCAN_YES && count < MEMBERS_MOST &&
            (chosen ? str_equal_text(string, "key") : is_field_name(string)))
            scan = SCAN_NO;
        if (scan != SCAN_YES) break;
        buf_truncate(&key, 0);
        failed = buf_append_str(&key, string) || csv_write(csv, string, true);
        scan = take_string(reader, &text, &string, ",}", &mark);
        if (scan != SCAN_YES) break;
        failed = failed || csv_write(csv, string, false) || buf_append_text(csv, "\n");
        names += str_equal(string, buf_str(&key)) || (string.len > 0 && memchr(string.ptr, ' ', string.len));
        count++;
    }
    parser_forget(reader->parser);
    buf_free(&key);
    if (failed) err_set(&reader->failure, ERR_MEMORY, "out of memory");
    if (scan != SCAN_YES || failed) return failed ? SCAN_NO : scan;
    if (record_trim(text).len > 0 ||
        (!chosen && (columns_chosen(reader->chosen) || count < 2 || 2 * names <= count)))
        return SCAN_NO;
    return reader->source.ended ? SCAN_YES : SCAN_MORE;
}

static void convert_names(struct list *reader) {
    struct buf csv = {0};
    enum scan scan;
    while ((scan = scan_names(reader, &csv)) == SCAN_MORE) {
        // Doubling a large buffer between scans keeps the total work linear.
        size_t wanted = reader->held.len > LIST_RECORD_MAX ? 2 * reader->held.len : 0;
        if (!read_more(reader)) break;
        while (reader->held.len < wanted && read_more(reader)) continue;
    }
    if (scan == SCAN_YES)
        replace_with_csv(reader, &csv);
    else
        buf_wipe(&csv);
}

// --- lines with colons --------------------------------------------------------------------------------------

// Removes the first colon-separated field from *line and returns it.
static struct str take_field(struct str *line) {
    const char *colon = line->len > 0 ? memchr(line->ptr, ':', line->len) : NULL;
    struct str field = {line->ptr, colon ? (size_t)(colon - line->ptr) : line->len};
    *line = colon ? (struct str){colon + 1, line->len - field.len - 1} : STR("");
    return field;
}

static size_t count_bytes(struct str text, const char *bytes) {
    size_t count = 0;
    for (size_t i = 0; i < text.len; i++) count += text.ptr[i] && strchr(bytes, text.ptr[i]);
    return count;
}

// Returns the first line that is neither blank nor a comment, or nothing if the beginning of the file has no such line.
static struct str first_line(struct list *reader) {
    do {
        struct str text = decode_unmarked(buf_str(&reader->held));
        for (size_t start = 0, i = 0; i <= text.len && text.len > 0; i++) {
            if (i < text.len ? text.ptr[i] != '\n' && text.ptr[i] != '\r' : !reader->source.ended) continue;
            struct str line = record_trim((struct str){text.ptr + start, i - start});
            if (line.len > 0 && line.ptr[0] != '#' && !str_equal_text(line, "---")) return line;
            start = i + 1;
        }
    } while (reader->held.len <= LIST_RECORD_MAX && read_more(reader));
    return STR("");
}

static bool has_ending(const char *name, const char *ending) {
    return strlen(name) >= strlen(ending) && strcasecmp(name + strlen(name) - strlen(ending), ending) == 0;
}

static void begin_htpasswd(struct list *reader) {
    static const char names[] = "login\0password_hash";
    const struct str headings[] = {STR("login"), STR("password_hash")};
    reader->format = LIST_HTPASSWD;
    if (buf_append(&reader->names, names, sizeof names))
        err_set(&reader->failure, ERR_MEMORY, "out of memory");
    else
        (void)columns_find(reader->chosen, headings, 2, &reader->columns, &reader->failure);
}

static void detect_lines(struct list *reader, const char *name) {
    struct str line = first_line(reader), rest = line, login = take_field(&rest), hash = take_field(&rest);
    struct str third = take_field(&rest); // the user ID in /etc/passwd, or a date in /etc/shadow
    size_t colons = count_bytes(line, ":");
    enum password_kind kind = password_field_classify(&hash, PASSWORD_COLUMN_PLAIN);
    if (reader->failure.code || colons == 0 || count_bytes(login, CSV_SEPARATORS "\" ") > 0) return;
    if (colons >= PASSWD_COLONS && colons <= SHADOW_COLONS + 1 &&
        count_bytes(third, "0123456789") == third.len)
        err_set(&reader->failure, ERR_INVALID,
                "this is a Unix %s file, which includes system accounts; extract the users who have a "
                "password with: awk -F: -v OFS=, 'NR==1 {print \"login,password_hash,shadowExpire\"} "
                "$2~/^[$]/ {print $1,$2,$8}' /etc/shadow > users.csv",
                colons == SHADOW_COLONS ? "shadow" : "passwd");
    else if (has_ending(name, "htpasswd") ||
             (colons <= 2 && (kind == PASSWORD_HASH || kind == PASSWORD_LOCKED)))
        begin_htpasswd(reader);
}

enum list_result detect_take_htpasswd(struct list *reader, struct str line, struct list_record *record,
                                      struct err *err) {
    struct texts texts = {0};
    line = record_trim(line);
    if (line.len == 0 || line.ptr[0] == '#') return LIST_END;
    if (count_bytes(line, ":") == 0) {
        err_set(err, ERR_INVALID, "the line has no colon; htpasswd lines have the form login:hash");
        return LIST_WRONG;
    }
    // The second field of an htpasswd line is the hash. A third field is a comment and is ignored.
    struct str login = take_field(&line), cells[] = {login, take_field(&line)};
    const struct column_places *columns = &reader->columns;
    texts.has_full_name = columns->at[COLUMN_NAME] != COLUMN_ABSENT;
    row_doubts_check(reader, cells, columns, &texts);
    for (enum column i = 0; i < COLUMN_COUNT; i++)
        if (columns->at[i] != COLUMN_ABSENT) record_add(&texts, i, cells[columns->at[i]], false);
    if (record_add_groups(record, texts.of[COLUMN_GROUPS])) return record_no_memory(err);
    return record_take(reader, &texts, record, err);
}

// --- YAML ---------------------------------------------------------------------------------------------------

// Removes `prefix` and the whitespace after it from *text. Returns false if the text starts otherwise.
static bool take_prefix(struct str *text, const char *prefix) {
    if (!str_take_prefix(text, prefix)) return false;
    *text = record_trim(*text);
    return true;
}

// Returns true if the line starts the mapping "users". A title such as "users: 25" above a CSV header does not,
// and neither does the htpasswd line "users:{SHA}...".
static bool opens_users(struct str line) {
    if (take_prefix(&(struct str){line.ptr, line.len}, "users:{")) return false;
    (void)take_prefix(&line, "---");
    (void)take_prefix(&line, "{");
    if (!take_prefix(&line, "users") && !take_prefix(&line, "\"users\"") && !take_prefix(&line, "'users'"))
        return false;
    return take_prefix(&line, ":") && (line.len == 0 || count_bytes((struct str){line.ptr, 1}, "#{&") > 0);
}

// Returns true if the line can start a YAML file. A title such as "Class: 7b" above a CSV header also can.
static bool may_start_yaml(struct str line) {
    struct str rest = line, key = take_field(&rest);
    if (take_prefix(&line, "%YAML") || take_prefix(&line, "--- ") || take_prefix(&line, "- ") ||
        take_prefix(&line, "{"))
        return true;
    return key.len < line.len && count_bytes(key, CSV_SEPARATORS) == 0 &&
           (rest.len == 0 || rest.ptr[0] == ' ');
}

// Returns true if the first line that is not empty is indented or a comment.
static bool starts_indented(struct str text) {
    size_t at = 0;
    while (at < text.len && (text.ptr[at] == '\r' || text.ptr[at] == '\n')) at++;
    return at < text.len && (text.ptr[at] == ' ' || text.ptr[at] == '#');
}

static bool is_yaml(struct list *reader, const char *name) {
    struct str line = first_line(reader), text = decode_unmarked(buf_str(&reader->held));
    bool named = has_ending(name, ".yml") || has_ending(name, ".yaml");
    if (opens_users(line) || (named && reader->format == LIST_ANY)) return true;
    if (!may_start_yaml(line)) return false;
    // A CSV header is not indented, so a title line "users:" above it does not count.
    while (!named && text_line(&text, &line))
        if (opens_users(line) && (count_bytes(line, "{") > 0 || starts_indented(text))) return true;
    return named;
}

static void begin_yaml(struct list *reader) {
    reader->format = LIST_YAML;
    while (read_more(reader)) continue;
    if (!reader->failure.code) authelia_open(reader);
}

// --- any file -----------------------------------------------------------------------------------------------

static void detect_text(struct list *reader, const char *name) {
    if (!opens_users(first_line(reader))) detect_lines(reader, name);
    if (reader->format != LIST_HTPASSWD && !reader->failure.code && is_yaml(reader, name)) begin_yaml(reader);
}

void detect_format(struct list *reader, const char *name) {
    reader->source.passes_zip = true;
    while (reader->held.len == 0 && read_more(reader)) continue;
    if (reader->failure.code) return;
    if (decode_is_zip(buf_str(&reader->held)))
        convert_workbook(reader);
    else if (reader->format == LIST_JSON)
        convert_names(reader);
    else if (reader->format == LIST_YAML)
        begin_yaml(reader);
    else if (reader->format != LIST_LDIF)
        detect_text(reader, name);
}
