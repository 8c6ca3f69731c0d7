// Reads the first visible sheet of an OpenDocument spreadsheet, which is in content.xml.
#include "lists/sheet.h"

#include <string.h>

#define STYLE_NAME_SIZE 64
#define HIDDEN_MAX      8 // maximum number of table styles that mark a sheet as hidden

struct ods {
    struct workbook *book;
    char style[STYLE_NAME_SIZE], hidden[HIDDEN_MAX][STYLE_NAME_SIZE];
    size_t hidden_count;
    bool in_spreadsheet, in_sheet, in_cell;
    bool has_value;      // An attribute gave the value of the cell, so its displayed text is not used.
    unsigned paragraphs; // The paragraphs that the cell has so far.
    unsigned skipped;    // The depth inside a comment or a drawing.
    uint64_t row, row_count, column, column_count;
};

static bool is(const char *name, const char *wanted) {
    return strcmp(name, wanted) == 0;
}

static void start_sheet(struct ods *ods, const char **attributes) {
    for (size_t i = 0; i < ods->hidden_count; i++)
        if (is(ods->hidden[i], workbook_attribute(attributes, "style-name"))) return;
    ods->in_sheet = ods->book->sheets++ == 0;
}

// Booleans and dates are displayed in the user's language, so their stored value is used.
static void start_cell(struct ods *ods, const char **attributes) {
    const char *value = workbook_attribute(attributes, "boolean-value");
    if (!*value) value = workbook_attribute(attributes, "date-value");
    ods->in_cell = true;
    ods->has_value = *value;
    ods->paragraphs = 0;
    ods->column_count = workbook_number(attributes, "number-columns-repeated", 1);
    workbook_append(ods->book, &ods->book->cell, str_of(value));
}

static void start_in_cell(struct ods *ods, const char *name, const char **attributes) {
    struct workbook *book = ods->book;
    if (is(name, "p") && !ods->has_value) {
        workbook_append(book, &book->cell, str_of(ods->paragraphs++ > 0 ? "\n" : ""));
        book->collects = true;
    } else if (!book->collects) {
        ods->skipped = 1;
    } else if (is(name, "s")) {
        for (uint64_t left = workbook_number(attributes, "c", 1); left > 0 && !book->err.code; left--)
            workbook_append(book, &book->cell, STR(" "));
    } else if (is(name, "tab") || is(name, "line-break")) {
        workbook_append(book, &book->cell, is(name, "tab") ? STR("\t") : STR("\n"));
    }
}

static bool is_cell(const char *name) {
    return is(name, "table-cell") || is(name, "covered-table-cell");
}

static void start(void *context, const char *name, const char **attributes) {
    struct ods *ods = context;
    if (ods->skipped > 0) {
        ods->skipped++;
    } else if (ods->in_cell) {
        start_in_cell(ods, name, attributes);
    } else if (ods->in_sheet && is_cell(name)) {
        start_cell(ods, attributes);
    } else if (ods->in_sheet && is(name, "table-row")) {
        ods->row_count = workbook_number(attributes, "number-rows-repeated", 1);
        ods->column = 0;
    } else if (ods->in_spreadsheet && is(name, "table")) {
        start_sheet(ods, attributes);
    } else if (is(name, "spreadsheet")) {
        ods->in_spreadsheet = true;
    } else if (is(name, "style")) {
        (void)str_copy(str_of(workbook_attribute(attributes, "name")), ods->style, sizeof ods->style);
    } else if (is(name, "table-properties") && is(workbook_attribute(attributes, "display"), "false") &&
               ods->hidden_count < HIDDEN_MAX) {
        memcpy(ods->hidden[ods->hidden_count++], ods->style, sizeof ods->style);
    }
}

static void end(void *context, const char *name) {
    struct ods *ods = context;
    if (ods->skipped > 0) {
        ods->skipped--;
    } else if (is(name, "p")) {
        ods->book->collects = false;
    } else if (ods->in_cell && is_cell(name)) {
        workbook_put_cell(ods->book, ods->column, ods->column_count);
        ods->column += ods->column_count;
        ods->in_cell = false;
    } else if (ods->in_sheet && is(name, "table-row")) {
        workbook_put_row(ods->book, ods->row, ods->row_count);
        ods->row += ods->row_count;
    } else if (is(name, "table")) {
        ods->in_sheet = false;
    }
}

void sheet_read_ods(struct workbook *book) {
    struct ods ods = {.book = book};
    workbook_parse(book, "content.xml", &(struct sheet_handlers){start, end}, &ods);
}
