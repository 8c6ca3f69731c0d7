// The interface between workbook.c and the readers for xlsx and ods spreadsheets.
#pragma once

#include "lists/workbook.h"

struct workbook {
    void *archive;
    size_t unpacked;                    // The bytes of XML that were read so far.
    struct err err;                     // Once this is set, parsing stops and all functions below do nothing.
    unsigned sheets;                    // The visible sheets that were seen so far.
    struct buf cell;                    // The text of the current cell.
    bool collects;                      // While this is true, character data is appended to `cell`.
    struct buf row;                     // The current row, as CSV.
    uint64_t commas;                    // The separators that `row` has so far.
    uint64_t rows;                      // The rows that `csv` has so far.
    bool has_text;                      // The current row has more than spaces.
    uint64_t elements, repeats, copied; // These count toward the limits in workbook.h.
    struct buf *csv;
};

// Callbacks for XML elements. They get element names without the namespace prefix. `end` may be NULL.
struct sheet_handlers {
    void (*start)(void *context, const char *name, const char **attributes);
    void (*end)(void *context, const char *name);
};

bool workbook_has(struct workbook *book, const char *path);
// Parses one XML file of the archive. A missing file is an error.
void workbook_parse(struct workbook *book, const char *path, const struct sheet_handlers *handlers,
                    void *context);
// Returns the first pair of name and value that has this name, whatever its namespace prefix is, or NULL.
const char **workbook_find(const char **attributes, const char *name);
// Returns the value of an attribute, or "".
const char *workbook_attribute(const char **attributes, const char *name);
// Returns the value of a numeric attribute, or `otherwise`.
uint64_t workbook_number(const char **attributes, const char *name, uint64_t otherwise);
// Appends to a buffer that may hold at most WORKBOOK_TEXT_MAX bytes.
void workbook_append(struct workbook *book, struct buf *out, struct str text);
// Like workbook_append, but appends one byte `count` times.
void workbook_fill(struct workbook *book, struct buf *out, char byte, uint64_t count);
void workbook_damaged(struct workbook *book);

// Replaces the text of `cell`.
void workbook_set_cell(struct workbook *book, const char *text);
// Sets `cell` to the number in `stored`, which may point into `cell`. A whole number becomes plain digits, padded
// with zeros to `width`. Other numbers get at most 15 significant digits. Does nothing if `stored` is not a number.
void workbook_set_number(struct workbook *book, struct str stored, unsigned width);
// Writes `cell` into `count` columns of the current row. Columns count from 0 and must ascend.
void workbook_put_cell(struct workbook *book, uint64_t column, uint64_t count);
// Writes the current row `count` times and starts a new row. Rows count from 0 and must ascend.
void workbook_put_row(struct workbook *book, uint64_t row, uint64_t count);

void sheet_read_xlsx(struct workbook *book);
void sheet_read_ods(struct workbook *book);
