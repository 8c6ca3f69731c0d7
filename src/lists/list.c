// Reads the records of an import file. See list.h.
#include "lists/authelia.h"
#include "lists/bulk_line.h"
#include "lists/cells.h"
#include "lists/detect.h"
#include "lists/row.h"
#include "lists/row_doubts.h"
#include "lists/workbook.h"

#include <errno.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

// --- opening --------------------------------------------------------------------------------------------

enum list_format list_format_of(const char *path, enum list_format format) {
    static const struct {
        const char *ending;
        enum list_format means;
    } endings[] = {{".csv", LIST_CSV},   {".tsv", LIST_CSV},   {".jsonl", LIST_JSON}, {".ndjson", LIST_JSON},
                   {".json", LIST_JSON}, {".ldif", LIST_LDIF}, {".ldf", LIST_LDIF}};
    size_t len = strlen(path);
    for (size_t i = 0; i < sizeof endings / sizeof *endings && !format; i++) {
        size_t its = strlen(endings[i].ending);
        if (len > its && strcasecmp(path + len - its, endings[i].ending) == 0) format = endings[i].means;
    }
    return format;
}

// Initializes the running digest of the records (the "chain") from the options that affect how they are read.
static void begin_chain(struct list *reader, const struct list_source *source) {
    static const struct secret_key key = {.bytes = "herald import options"};
    if (!source->columns && !source->encoding) return;
    secret_digest2(&key, str_of(source->columns), str_of(source->encoding), &reader->chain);
}

static void detect_once(struct list *reader) {
    const char *name = reader->undetected;
    reader->undetected = NULL;
    if (name && !reader->failure.code) detect_format(reader, name);
}

static int begin(struct list *reader, const struct list_source *source, struct parser *parser,
                 struct err *err) {
    struct stat file;
    *reader = (struct list){.format = list_format_of(source->name, source->format),
                            .chosen = &source->chosen,
                            .makes_passwords = source->makes_passwords,
                            .verifies = source->verifies,
                            .open_server = source->open_server,
                            .skips_chain = source->skips_chain,
                            .hides_data = source->hides_data,
                            .now_ms = source->now_ms,
                            .undetected = source->name,
                            .form = {.quote = '"', .spaced = true},
                            .parser = parser};
    seen_init(&reader->seen);
    begin_chain(reader, source);
    if (decode_open(&reader->source, source->fd, source->encoding, err)) return -1;
    if (source->fd < 0 && decode_put(&reader->source, source->text, err)) return -1;
    // A pipe or a terminal may never send anything, so its format must be given.
    if (!reader->format && (source->fd < 0 || (fstat(source->fd, &file) == 0 && S_ISREG(file.st_mode))))
        detect_once(reader);
    if (reader->format || reader->failure.code) return 0;
    return err_set(err, ERR_INVALID, "%s: unknown file type; use --format csv, jsonl, ldif or yaml",
                   source->name);
}

enum taken { TAKEN_FAILED, TAKEN_END, TAKEN_RECORD, TAKEN_LONG_LINE };
static enum taken take_record(struct list *reader, struct str *record, struct err *err);

// LDIF groups usually follow their members, so a seekable file is first scanned for groups. Errors are
// reported in the second pass.
static int gather_groups(struct list *reader, const struct list_source *source, struct err *err) {
    off_t start = source->fd < 0 ? 0 : lseek(source->fd, 0, SEEK_CUR);
    if (start < 0) return 0;
    struct list first;
    struct list_record record = {0};
    struct members members;
    struct str text = {0};
    struct err fault = {0};
    int status = begin(&first, source, reader->parser, err);
    first.groups.gathers = first.skips_chain = true;
    while (!status && fault.code != ERR_MEMORY && take_record(&first, &text, &fault) == TAKEN_RECORD) {
        record_clear(&record);
        (void)ldif_read(&first, text, &members, &record, &fault);
    }
    if (fault.code == ERR_MEMORY) status = err_set(err, ERR_MEMORY, "out of memory");
    if (!status && source->fd >= 0 && lseek(source->fd, start, SEEK_SET) < 0)
        status = err_system(err, errno, "cannot read %s again", source->name);
    ldif_take_groups(reader, &first);
    reader->scanned = first.source.in;
    reader->failure = first.failure;
    list_record_fini(&record);
    list_close(&first);
    return status;
}

static void take_columns(struct list *to, const struct list *from) {
    to->columns = from->columns;
    buf_truncate(&to->names, 0);
    if (buf_append_str(&to->names, buf_str(&from->names))) err_set(&to->failure, ERR_MEMORY, "out of memory");
}

// A failure is kept for list_next, together with the columns of the record that caused it. The import preview
// lists them, so that the admin can choose among them.
static void check_first_records(struct list *reader, struct list *first) {
    struct list digests = {0};
    struct list_record record = {0};
    struct err ignored;
    enum list_result result = LIST_RECORD;
    for (unsigned i = 0; i < LIST_CHECKED_MAX && result != LIST_END && result != LIST_FAILED; i++) {
        result = list_next(first, &record, &ignored);
        if (first->digest_password.count > 0 && digests.names.len == 0) take_columns(&digests, first);
    }
    reader->ordinary_passwords = first->ordinary_passwords;
    if (first->failure.code == ERR_LIMIT || (first->failure.code && first->columns.ambiguous)) {
        reader->failure = first->failure;
        take_columns(reader, first);
    } else if (first->asks_about_digests || first->digest_password.count > first->ordinary_passwords) {
        reader->failure = first->digest_failure;
        reader->asks_about_digests = true;
        take_columns(reader, &digests);
    }
    buf_free(&digests.names);
    list_record_fini(&record);
}

// Reads on until each field that --columns names has appeared in some record.
static void find_sparse_columns(struct list *reader, struct list *first) {
    unsigned wanted =
        first->format == LIST_JSON || first->format == LIST_LDIF ? columns_sparse(first->chosen) : 0;
    struct list_record record = {0};
    struct err ignored;
    enum list_result result = LIST_RECORD;
    first->checks_logins = false;
    while (wanted & ~first->found_columns && result != LIST_END && result != LIST_FAILED)
        result = list_next(first, &record, &ignored);
    reader->found_columns = first->found_columns;
    list_record_fini(&record);
}

// Starts a second reader on the CSV that `reader` has not begun to read, so that the file is converted only once.
static int begin_converted(struct list *first, const struct list *reader, struct err *err) {
    *first = (struct list){.format = LIST_CSV,
                           .chosen = reader->chosen,
                           .makes_passwords = reader->makes_passwords,
                           .verifies = reader->verifies,
                           .converted = true,
                           .source = {.fd = -1, .ended = true, .in = reader->source.in},
                           .form = reader->form,
                           .parser = reader->parser};
    seen_init(&first->seen);
    return buf_append_str(&first->held, buf_str(&reader->held)) ? err_set(err, ERR_MEMORY, "out of memory")
                                                                : 0;
}

// Checks the first records in advance, so that the import stops before it creates any account. It stops if the login
// column is ambiguous, if users already exist with a login from a different column, or if the passwords look like digests.
static int look_ahead(struct list *reader, const struct list_source *source, off_t start, struct err *err) {
    bool checks_logins =
        source->accounts.exists && !source->chosen.given[COLUMN_LOGIN] && reader->format != LIST_LDIF;
    // A pipe cannot be read twice, so its rows are checked during the import. The import stops at the first
    // row whose login would have to be looked up on the server.
    reader->checks_logins = checks_logins && start < 0;
    if (start < 0) return 0;
    detect_once(reader);
    if (reader->failure.code) return 0;
    off_t resume = source->fd < 0 ? 0 : lseek(source->fd, 0, SEEK_CUR);
    if (source->fd >= 0 && lseek(source->fd, start, SEEK_SET) < 0)
        return err_system(err, errno, "cannot read %s again", source->name);
    struct list first;
    int status =
        reader->converted ? begin_converted(&first, reader, err) : begin(&first, source, reader->parser, err);
    first.looks_ahead = first.skips_chain = true;
    first.checks_logins = checks_logins;
    first.accounts = source->accounts;
    if (!status) check_first_records(reader, &first);
    if (!status) find_sparse_columns(reader, &first);
    if (!status && source->fd >= 0 && lseek(source->fd, resume, SEEK_SET) < 0)
        status = err_system(err, errno, "cannot read %s again", source->name);
    list_close(&first);
    return status;
}

int list_open(struct list *reader, const struct list_source *source, struct parser *parser, struct err *err) {
    off_t start = source->fd < 0 ? 0 : lseek(source->fd, 0, SEEK_CUR);
    if (begin(reader, source, parser, err)) return -1;
    if (reader->format == LIST_LDIF && gather_groups(reader, source, err)) return -1;
    return reader->failure.code ? 0 : look_ahead(reader, source, start, err);
}

void list_close(struct list *reader) {
    decode_close(&reader->source);
    buf_wipe(&reader->held);
    csv_fini(&reader->row);
    authelia_close(reader->authelia);
    reader->authelia = NULL;
    buf_free(&reader->names);
    buf_wipe(&reader->room);
    if (reader->inner) parser_close(reader->inner);
    reader->inner = NULL;
    buf_free(&reader->words);
    buf_free(&reader->groups.names);
    buf_free(&reader->groups.members);
    seen_fini(&reader->seen);
    seen_fini(&reader->subjects);
}

uint64_t list_position(const struct list *reader, uint64_t offset) {
    if (reader->source.in == reader->source.out || reader->source.out == 0) return offset;
    return (uint64_t)((double)offset * (double)reader->source.in / (double)reader->source.out);
}

// --- splitting the input into records ---------------------------------------------------------------------

static int read_more(struct list *reader, struct err *err) {
    buf_consume(&reader->held, reader->at);
    reader->at = 0;
    return decode_more(&reader->source, &reader->held, err);
}

// Strips the byte order mark from the first record of the file.
static struct str without_mark(const struct list *reader, struct str text) {
    return reader->offset == 0 ? decode_unmarked(text) : text;
}

static bool is_space(char byte) {
    return byte && strchr(" \t\r\n", byte);
}

static bool ends_line(struct str text, size_t at) {
    return text.ptr[at] == '\n' || (text.ptr[at] == '\r' && at + 1 < text.len && text.ptr[at + 1] != '\n');
}

static size_t measure_line(struct str text) {
    for (size_t i = 0; i < text.len; i++)
        if (ends_line(text, i)) return i + 1;
    return 0;
}

// Returns the length of the next record, or 0 if it is incomplete. Sets *passed if those bytes are not a
// record but the enclosing JSON to skip.
static size_t measure(struct list *reader, struct str left, bool *passed) {
    struct str text = without_mark(reader, left);
    bool last = reader->source.ended;
    size_t len = 0;
    *passed = false;
    if (reader->format == LIST_JSON && reader->document.kind == DOCUMENT_UNKNOWN)
        document_begin(&reader->document, text, LIST_RECORD_MAX, last);
    if (reader->format == LIST_CSV) {
        len = csv_measure(&reader->form, text, last);
    } else if (reader->format == LIST_LDIF) {
        len = ldif_measure(text);
    } else if (reader->format == LIST_HTPASSWD) {
        len = measure_line(text);
    } else if (reader->document.kind == DOCUMENT_INSIDE) {
        len = document_pass(&reader->document, text);
        *passed = len > 0;
        if (!*passed) len = document_measure(text);
    } else if (reader->document.kind != DOCUMENT_UNKNOWN) {
        len = reader->document.kind == DOCUMENT_VALUES ? document_measure(text) : measure_line(text);
    }
    if (len == 0 && last) len = text.len;
    return len > 0 ? len + (left.len - text.len) : 0;
}

static struct str unread(const struct list *reader) {
    if (reader->held.len == reader->at) return (struct str){0};
    return (struct str){reader->held.data + reader->at, reader->held.len - reader->at};
}

static enum bulk_line bulk_kind(const struct list *reader, struct str text) {
    bool has_lines = reader->format == LIST_JSON && reader->document.kind == DOCUMENT_LINES;
    return has_lines ? bulk_line_kind(without_mark(reader, text)) : BULK_LINE_NONE;
}

// Returns the size limit for the next record. Only settings get the larger limit that their values need.
static size_t most_of(const struct list *reader, struct str left) {
    static const char begin[] = "{\"setting\":";
    if (bulk_kind(reader, left) == BULK_LINE_USER) return LIST_ENTRY_MAX;
    bool setting = reader->format == LIST_JSON && left.len >= sizeof begin - 1 &&
                   memcmp(left.ptr, begin, sizeof begin - 1) == 0;
    return reader->format == LIST_LDIF ? LIST_ENTRY_MAX : setting ? LIST_SETTING_MAX : LIST_RECORD_MAX;
}

static int is_too_long(const struct list *reader, struct err *err) {
    return err_set(err, ERR_LIMIT, "line %llu: longer than %u bytes; %s",
                   (unsigned long long)reader->lines + 1, LIST_RECORD_MAX,
                   reader->format == LIST_CSV
                       ? "check for an unclosed quote, and that the file matches --format"
                       : "check that the file matches --format");
}

// Updates the line numbers for a record. An array element includes the commas and line breaks before it.
static void count_lines(struct list *reader, struct str record, bool passed) {
    bool lines = reader->document.kind < DOCUMENT_VALUES && !passed;
    size_t i = 0;
    while (!lines && !passed && i < record.len && (is_space(record.ptr[i]) || strchr(",[", record.ptr[i])))
        reader->lines += ends_line(record, i++);
    if (!passed) reader->line = reader->lines + 1;
    for (; i < record.len; i++)
        reader->lines += (ends_line(record, i) && !reader->converted) || (i + 1 == record.len && lines);
}

// Consumes a record and adds it to the digest that identifies the file on resume. Skipped bytes are left out
// of the digest, because their boundaries depend on the size of each read.
static void take(struct list *reader, struct str record, bool passed) {
    count_lines(reader, record, passed);
    if (!passed && !reader->skips_chain)
        secret_digest2(&(struct secret_key){.bytes = "herald import chain"},
                       (struct str){(const char *)reader->chain.bytes, sizeof reader->chain.bytes}, record,
                       &reader->chain);
    reader->at += record.len;
}

// TAKEN_FAILED sets `err`. TAKEN_LONG_LINE means that a line of a bulk export exceeds its limit, and consumes nothing.
static enum taken take_record(struct list *reader, struct str *record, struct err *err) {
    for (;;) {
        struct str left = unread(reader);
        bool passed = false;
        size_t len = left.len > 0 ? measure(reader, left, &passed) : 0;
        size_t most = most_of(reader, left);
        if (reader->document.kind == DOCUMENT_COMMENTED) {
            (void)err_set(err, ERR_INVALID,
                          "the file begins with a comment, which JSON does not allow; remove it");
            return TAKEN_FAILED;
        }
        if (!passed && (len > most || (len == 0 && left.len > most))) {
            if (bulk_kind(reader, left) != BULK_LINE_NONE) return TAKEN_LONG_LINE;
            (void)is_too_long(reader, err);
            return TAKEN_FAILED;
        }
        if (len > 0) {
            *record = (struct str){left.ptr, len};
            take(reader, *record, passed);
            *record = without_mark(reader, *record);
            reader->offset += len;
            if (!passed) return TAKEN_RECORD;
        } else if (reader->source.ended) {
            return TAKEN_END;
        } else if (read_more(reader, err)) {
            return TAKEN_FAILED;
        }
    }
}

// --- JSON -------------------------------------------------------------------------------------------------

// An incomplete line is refused although it is not a user, because users may have been lost with its end.
static enum list_result finish_skipped_line(struct list *reader, enum bulk_line kind,
                                            const struct bulk_scan *scan, struct err *err) {
    reader->is_bulk_export |= kind == BULK_LINE_VERSION;
    if (kind == BULK_LINE_USER)
        err_set(err, ERR_LIMIT, "the user's line is longer than %u MiB; remove its field \"teams\"",
                LIST_ENTRY_MAX >> 20);
    else if (!bulk_scan_is_complete(scan))
        err_set(err, ERR_INVALID,
                "the line is not one complete JSON object, so users may be missing; export the file again");
    else
        return LIST_SKIPPED;
    return LIST_WRONG;
}

// Consumes a line of a bulk export piece by piece, so that its length needs no limit. As in take(), the chain leaves it out.
static enum list_result skip_long_line(struct list *reader, struct err *err) {
    enum bulk_line kind = bulk_kind(reader, unread(reader));
    struct bulk_scan scan = {0};
    reader->line = ++reader->lines;
    for (;;) {
        struct str piece = unread(reader);
        size_t len = measure_line(piece);
        bool is_last = len > 0 || reader->source.ended;
        if (len > 0) piece.len = len;
        if (!is_last && piece.len > 0)
            piece.len--; // Only the next byte shows whether a final CR ends the line.
        bulk_scan_add(&scan, without_mark(reader, piece));
        reader->at += piece.len;
        reader->offset += piece.len;
        if (is_last) return finish_skipped_line(reader, kind, &scan, err);
        if (read_more(reader, err)) return LIST_FAILED;
    }
}

// The other lines of a bulk export are not parsed, because a post can nest deeper than the parser allows.
static enum list_result take_json(struct list *reader, struct str text, struct list_record *record,
                                  struct err *err) {
    enum bulk_line kind = bulk_kind(reader, text);
    struct bulk_scan scan = {0};
    if (kind != BULK_LINE_VERSION && !(kind == BULK_LINE_OTHER && reader->is_bulk_export))
        return record_take_object(reader, text, record, err);
    bulk_scan_add(&scan, text);
    return finish_skipped_line(reader, kind, &scan, err);
}

// --- CSV ------------------------------------------------------------------------------------------------

static bool is_empty(const struct csv_row *row, size_t from) {
    for (size_t i = from; i < row->count; i++)
        if (record_trim(csv_field(row, i)).len > 0) return false;
    return true;
}

// Formulas are often filled down past the last user, so one without a result counts only in an imported column.
static bool has_data(const struct list *reader) {
    for (size_t i = 0; i < reader->row.count; i++) {
        struct str text = record_trim(csv_field(&reader->row, i));
        bool is_error = reader->converted && str_equal_text(text, WORKBOOK_ERROR_CELL);
        if (is_error ? columns_is(&reader->columns, i) != NULL : text.len > 0) return true;
    }
    return false;
}

static int check_fields(const struct list *reader, struct err *err) {
    if (reader->converted) return 0; // CSV converted from a spreadsheet has no misplaced fields.
    for (size_t i = 0; i < COLUMN_COUNT; i++)
        if (reader->columns.at[i] != COLUMN_ABSENT && reader->columns.at[i] >= reader->row.count)
            return err_set(err, ERR_INVALID, "the line has fewer fields than the header");
    if (is_empty(&reader->row, reader->fields)) return 0;
    return err_set(
        err, ERR_INVALID,
        "the line has %zu fields, but the header has %zu; put quotes around a field that contains a %s",
        reader->row.count, reader->fields,
        reader->form.separator == ','   ? "comma"
        : reader->form.separator == ';' ? "semicolon"
                                        : "separator");
}

static enum list_result take_csv(struct list *reader, struct list_record *record, struct err *err) {
    struct str cells[CSV_FIELDS];
    struct column_places row;
    const struct column_places *columns = &row;
    struct texts texts = {0};
    if (check_fields(reader, err)) return LIST_WRONG;
    for (size_t i = 0; i < reader->fields; i++) cells[i] = row_plain(csv_field(&reader->row, i));
    cells_choose(reader, cells, &row, &texts);
    texts.invalid = cells_check_errors(reader, cells, &row, err) != 0;
    if (!texts.invalid) row_doubts_check(reader, cells, &row, &texts);
    for (size_t i = 0; i < COLUMN_COUNT + columns->more_count; i++) {
        enum column column = i < COLUMN_COUNT ? (enum column)i : columns->more[i - COLUMN_COUNT].is;
        size_t at = i < COLUMN_COUNT ? columns->at[i] : columns->more[i - COLUMN_COUNT].at;
        if (at == COLUMN_ABSENT) continue;
        struct str text = csv_field(&reader->row, at);
        if (column != COLUMN_PASSWORD) text = row_plain(text);
        if (column != COLUMN_GROUPS)
            record_add(&texts, column, text,
                       at < reader->row.count && reader->row.quoted[at] && !reader->converted);
        else if (record_add_groups(record, text))
            return record_no_memory(err);
    }
    return record_take(reader, &texts, record, err);
}

// Returns true if the text has only whitespace, array punctuation, or (above the header) field separators.
static bool is_blank(const struct list *reader, struct str text) {
    const char *between = reader->document.kind > DOCUMENT_LINES          ? ",[]"
                          : reader->format == LIST_CSV && !reader->headed ? CSV_SEPARATORS "\""
                                                                          : "";
    for (size_t i = 0; i < text.len; i++)
        if (!is_space(text.ptr[i]) && !(text.ptr[i] && strchr(between, text.ptr[i]))) return false;
    return true;
}

static struct str without_commas(struct str text) {
    while (text.len > 0 && (is_space(text.ptr[0]) || text.ptr[0] == ',' || text.ptr[0] == '['))
        text = (struct str){text.ptr + 1, text.len - 1};
    return text;
}

static enum list_result read_record(struct list *reader, struct list_record *record, struct err *err) {
    struct str text = {0};
    while (!reader->failure.code) {
        enum taken taken = take_record(reader, &text, err);
        if (taken == TAKEN_FAILED) return LIST_FAILED;
        if (taken == TAKEN_LONG_LINE) {
            record_clear(record);
            return skip_long_line(reader, err);
        }
        bool nobody = taken == TAKEN_END && reader->document.kind == DOCUMENT_INSIDE && reader->line == 0;
        if (nobody)
            err_set(err, ERR_ABSENT,
                    "no users found; expected them in a JSON field named users, value, results or data");
        if (nobody) return LIST_FAILED;
        if (taken == TAKEN_END && reader->tries > 0 && !reader->headed) *err = reader->headless;
        if (taken == TAKEN_END) return reader->tries > 0 && !reader->headed ? LIST_FAILED : LIST_END;
        if (is_blank(reader, text)) continue;
        record_clear(record);
        if (reader->format == LIST_JSON) {
            text = reader->document.kind > DOCUMENT_LINES ? without_commas(text) : record_trim(text);
            return take_json(reader, text, record, err);
        }
        if (reader->format == LIST_LDIF) {
            struct members members;
            int person = ldif_read(reader, text, &members, record, err);
            if (person > 0) return record_take_members(reader, &members, record, err);
            if (person < 0) return LIST_WRONG;
            continue;
        }
        if (reader->format == LIST_HTPASSWD) {
            enum list_result result = detect_take_htpasswd(reader, text, record, err);
            if (result != LIST_END) return result;
            continue;
        }
        if (!reader->headed) {
            if (list_heading(reader, text, err)) return LIST_FAILED;
            continue;
        }
        if (csv_parse(&reader->form, text, &reader->row, err)) return LIST_WRONG;
        if (has_data(reader)) return take_csv(reader, record, err);
    }
    return LIST_FAILED;
}

enum list_result list_next(struct list *reader, struct list_record *record, struct err *err) {
    detect_once(reader);
    enum list_result result;
    do {
        result = reader->failure.code          ? LIST_FAILED
                 : reader->format == LIST_YAML ? authelia_next(reader, record, err)
                                               : read_record(reader, record, err);
        reader->others += result == LIST_SKIPPED;
    } while (result == LIST_SKIPPED && !reader->reports_skips);
    if (!reader->failure.code) return result;
    *err = reader->failure;
    return LIST_FAILED;
}
