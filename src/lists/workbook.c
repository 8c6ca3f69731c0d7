// Unpacks and parses the XML files of a workbook within fixed limits. This is the only file that uses Expat.
#include "lists/sheet.h"

#include "base/secret.h"
#include "lists/csv.h"

#include <expat.h>
#include <math.h>
#include <minizip/unzip.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAY_OUT   "; save the sheet as CSV and import that file"
#define EXACT_MAX 9007199254740992.0 // 2^53. A double holds every whole number up to this one.

void workbook_damaged(struct workbook *book) {
    if (!book->err.code)
        err_set(&book->err, ERR_INVALID,
                "the file is damaged or is not an xlsx or ods spreadsheet" WAY_OUT
                ", or unzip an archive that contains the list");
}

static void too_large(struct workbook *book, const char *what, unsigned limit) {
    if (!book->err.code)
        err_set(&book->err, ERR_LIMIT, "the spreadsheet has more than %u %s" WAY_OUT, limit, what);
}

// --- writing CSV --------------------------------------------------------------------------------------------

// Makes `out` longer by `len` bytes, and returns the first of them. Returns NULL after an error, or if `len` is 0.
static char *extend(struct workbook *book, struct buf *out, uint64_t len) {
    if (book->err.code || len == 0) return NULL;
    book->copied += len;
    if (out->len + len > WORKBOOK_TEXT_MAX || book->copied > WORKBOOK_COPIED_MAX)
        too_large(book, "MiB of text", WORKBOOK_TEXT_MAX >> 20);
    else if (buf_reserve(out, len))
        err_set(&book->err, ERR_MEMORY, "out of memory");
    if (book->err.code) return NULL;
    out->len += len;
    return out->data + out->len - len;
}

void workbook_append(struct workbook *book, struct buf *out, struct str text) {
    char *to = extend(book, out, text.len);
    if (to) memcpy(to, text.ptr, text.len);
}

void workbook_fill(struct workbook *book, struct buf *out, char byte, uint64_t count) {
    char *to = extend(book, out, count);
    if (to) memset(to, byte, count);
}

void workbook_set_cell(struct workbook *book, const char *text) {
    buf_truncate(&book->cell, 0);
    workbook_append(book, &book->cell, str_of(text));
}

// A larger number keeps its exponent, so that the import recognizes that it has lost digits.
static bool is_whole(double number) {
    return number >= -EXACT_MAX && number <= EXACT_MAX && number == (double)(int64_t)number;
}

void workbook_set_number(struct workbook *book, struct str stored, unsigned width) {
    char text[64], *end;
    uint64_t digits;
    if (!str_copy(stored, text, sizeof text) || text[strspn(text, "0123456789+-.eE \t\r\n")]) return;
    double number = strtod(text, &end);
    if (end == text || end[strspn(end, " \t\r\n")] || !isfinite(number)) return;
    if (text_parse_u64(stored, &digits)) {
        (void)snprintf(text, sizeof text, "%.*llu", width > 0 ? (int)width : 1, (unsigned long long)digits);
    } else if (text[strspn(text, "0123456789")]) { // Plain digits are never rounded, however many there are.
        if (!is_whole(number)) {
            (void)snprintf(text, sizeof text, "%.15G", number);
            number = strtod(text, NULL); // Rounding can make the number whole.
        }
        if (is_whole(number))
            (void)snprintf(text, sizeof text, "%.*lld", width > 0 ? (int)width : 1, (long long)number);
    }
    workbook_set_cell(book, text);
    secret_wipe(text, sizeof text);
}

static void put_quoted(struct workbook *book, struct str text) {
    workbook_append(book, &book->row, STR("\""));
    while (text.len > 0 && !book->err.code) {
        const char *quote = memchr(text.ptr, '"', text.len);
        size_t len = quote ? (size_t)(quote - text.ptr) + 1 : text.len;
        workbook_append(book, &book->row, (struct str){text.ptr, len});
        if (quote) workbook_append(book, &book->row, STR("\""));
        text = (struct str){text.ptr + len, text.len - len};
    }
    workbook_append(book, &book->row, STR("\""));
}

static bool has_only_spaces(struct str text) {
    return text.ptr[0] == ' ' && memcmp(text.ptr, text.ptr + 1, text.len - 1) == 0;
}

void workbook_put_cell(struct workbook *book, uint64_t column, uint64_t count) {
    struct str text = buf_str(&book->cell);
    // Skip empty cells, because a formatted sheet can have empty cells up to its last column.
    for (uint64_t i = 0; i < count && text.len > 0 && !book->err.code; i++) {
        if (column + i >= CSV_FIELDS) too_large(book, "columns", CSV_FIELDS);
        if (book->row.len > 0 && column + i <= book->commas) workbook_damaged(book);
        workbook_fill(book, &book->row, ',', column + i - book->commas);
        book->commas = column + i;
        book->has_text |= !has_only_spaces(text);
        put_quoted(book, text);
    }
    buf_truncate(&book->cell, 0);
}

static void check_rows(struct workbook *book, uint64_t row, uint64_t count) {
    if (row < book->rows || count == 0) workbook_damaged(book);
    if (count * book->row.len > WORKBOOK_TEXT_MAX) too_large(book, "MiB of text", WORKBOOK_TEXT_MAX >> 20);
    if (row >= WORKBOOK_ROWS_MAX || row + count > WORKBOOK_ROWS_MAX)
        too_large(book, "rows", WORKBOOK_ROWS_MAX);
    if (book->has_text) book->repeats += count - 1;
    if (!book->err.code && book->repeats > WORKBOOK_REPEATS_MAX)
        err_set(
            &book->err, ERR_LIMIT,
            "line %llu: the spreadsheet has more than %u rows that repeat the row above; delete those rows",
            (unsigned long long)row + 1, WORKBOOK_REPEATS_MAX);
}

void workbook_put_row(struct workbook *book, uint64_t row, uint64_t count) {
    if (book->row.len == 0) return;
    check_rows(book, row, count);
    workbook_fill(book, book->csv, '\n', row - book->rows);
    book->rows = row;
    for (uint64_t i = 0; i < count && !book->err.code; i++, book->rows++) {
        workbook_append(book, book->csv, buf_str(&book->row));
        workbook_append(book, book->csv, STR("\n"));
    }
    buf_truncate(&book->row, 0);
    book->commas = 0;
    book->has_text = false;
}

// --- XML ----------------------------------------------------------------------------------------------------

static const char *local_name(const char *name) {
    const char *colon = strrchr(name, ':');
    return colon ? colon + 1 : name;
}

const char **workbook_find(const char **attributes, const char *name) {
    for (; *attributes; attributes += 2)
        if (strcmp(local_name(attributes[0]), name) == 0) return attributes;
    return NULL;
}

const char *workbook_attribute(const char **attributes, const char *name) {
    const char **found = workbook_find(attributes, name);
    return found ? found[1] : "";
}

uint64_t workbook_number(const char **attributes, const char *name, uint64_t otherwise) {
    uint64_t number = otherwise;
    (void)text_parse_u64(str_of(workbook_attribute(attributes, name)), &number);
    return number < UINT32_MAX ? number : UINT32_MAX; // Capped so that sums cannot overflow.
}

// The memory that Expat may still allocate. It is thread-local because Expat's allocator takes no context.
// This one limit bounds the nesting depth, the longest tag and the number of names.
static _Thread_local size_t budget;

static void *resize(void *block, size_t size) {
    budget = size < budget ? budget - size : 0;
    return budget > 0 ? realloc(block, size) : NULL;
}

static void *allocate(size_t size) {
    return resize(NULL, size);
}

struct parsing {
    struct workbook *book;
    const struct sheet_handlers *handlers;
    void *context;
    XML_Parser parser;
};

static void on_start(void *data, const char *name, const char **attributes) {
    const struct parsing *parsing = data;
    if (++parsing->book->elements > WORKBOOK_ELEMENTS_MAX)
        too_large(parsing->book, "XML elements", WORKBOOK_ELEMENTS_MAX);
    if (!parsing->book->err.code) parsing->handlers->start(parsing->context, local_name(name), attributes);
}

static void on_end(void *data, const char *name) {
    const struct parsing *parsing = data;
    if (!parsing->book->err.code && parsing->handlers->end)
        parsing->handlers->end(parsing->context, local_name(name));
}

static void on_text(void *data, const char *text, int len) {
    struct workbook *book = ((struct parsing *)data)->book;
    if (book->collects) workbook_append(book, &book->cell, (struct str){text, (size_t)len});
}

// Rejects a DOCTYPE. No spreadsheet program writes one, and its entities could expand past the size limits.
static void on_doctype(void *data, const char *name, const char *system, const char *public, int has_subset) {
    const struct parsing *parsing = data;
    (void)name, (void)system, (void)public, (void)has_subset;
    workbook_damaged(parsing->book);
    (void)XML_StopParser(parsing->parser, XML_FALSE);
}

// Decompresses one XML file into the parser. It counts the bytes actually produced, because the size in the
// ZIP directory may be false.
static void feed(struct workbook *book, XML_Parser parser) {
    char piece[16 * 1024];
    for (int len = 1; len > 0 && !book->err.code;) {
        len = unzReadCurrentFile(book->archive, piece, sizeof piece);
        book->unpacked += len > 0 ? (size_t)len : 0;
        if (book->unpacked > WORKBOOK_XML_MAX)
            too_large(book, "MiB when it is unpacked", WORKBOOK_XML_MAX >> 20);
        else if (len < 0 || XML_Parse(parser, piece, len, len == 0) != XML_STATUS_OK)
            workbook_damaged(book);
    }
    secret_wipe(piece, sizeof piece);
}

bool workbook_has(struct workbook *book, const char *path) {
    return unzLocateFile(book->archive, path, 2) == UNZ_OK; // The argument 2 means case-insensitive.
}

void workbook_parse(struct workbook *book, const char *path, const struct sheet_handlers *handlers,
                    void *context) {
    static const XML_Memory_Handling_Suite memory = {allocate, resize, free};
    if (book->err.code || !workbook_has(book, path) || unzOpenCurrentFile(book->archive) != UNZ_OK) {
        workbook_damaged(book);
        return;
    }
    budget = WORKBOOK_PARSER_MAX;
    book->collects = false;
    struct parsing parsing = {book, handlers, context, XML_ParserCreate_MM(NULL, &memory, NULL)};
    if (parsing.parser) {
        XML_SetUserData(parsing.parser, &parsing);
        XML_SetElementHandler(parsing.parser, on_start, on_end);
        XML_SetCharacterDataHandler(parsing.parser, on_text);
        XML_SetStartDoctypeDeclHandler(parsing.parser, on_doctype);
        feed(book, parsing.parser);
        XML_ParserFree(parsing.parser);
    } else {
        err_set(&book->err, ERR_MEMORY, "out of memory");
    }
    if (unzCloseCurrentFile(book->archive) != UNZ_OK) workbook_damaged(book); // Closing checks the CRC.
}

// --- the archive --------------------------------------------------------------------------------------------

// minizip passes the "path" of unzOpen2_64 through, so it can point to the archive in memory.
static void *open_memory(void *opaque, const void *path, int mode) {
    const struct str *archive = path;
    (void)opaque, (void)mode;
    return fmemopen((void *)archive->ptr, archive->len, "rb");
}

int workbook_read(struct str archive, struct buf *csv, unsigned *sheets, struct err *err) {
    zlib_filefunc64_def files;
    fill_fopen64_filefunc(&files);
    files.zopen64_file = open_memory;
    struct workbook book = {.archive = unzOpen2_64(&archive, &files), .csv = csv};
    if (book.archive && workbook_has(&book, "xl/workbook.xml"))
        sheet_read_xlsx(&book);
    else if (book.archive)
        sheet_read_ods(&book);
    if (book.archive) (void)unzClose(book.archive);
    if (book.sheets == 0) workbook_damaged(&book);
    if (!book.err.code && book.rows == 0)
        err_set(&book.err, ERR_INVALID,
                "the first sheet of the spreadsheet is empty; move the sheet with the users to the front");
    buf_wipe(&book.cell);
    buf_wipe(&book.row);
    *sheets = book.sheets;
    if (book.err.code) *err = book.err;
    return book.err.code ? -1 : 0;
}
