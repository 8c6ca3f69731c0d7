// Reads the first visible sheet of an OpenDocument spreadsheet, which is in content.xml.
#include "lists/sheet.h"

#include "base/secret.h"

#include <string.h>

#define STYLE_NAME_SIZE 64
#define HIDDEN_MAX      8 // maximum number of table styles that mark a sheet as hidden

struct ods {
    struct workbook *book;
    char style[STYLE_NAME_SIZE], hidden[HIDDEN_MAX][STYLE_NAME_SIZE];
    size_t hidden_count;
    bool in_spreadsheet, in_sheet, in_cell;
    bool has_value;      // An attribute gave the value of the cell, so its displayed text is not used.
    bool is_error;       // The cell has the type "error".
    bool lacks_result;   // The cell has a formula, and no text so far.
    bool may_be_error;   // The cell has a formula whose result is not text.
    char number[64];     // The stored value of a numeric cell, or "".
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

// LibreOffice writes two attributes named value-type, and only the second one says "error".
static bool has_type(const char **attributes, const char *type) {
    for (; (attributes = workbook_find(attributes, "value-type")); attributes += 2)
        if (is(attributes[1], type)) return true;
    return false;
}

// Booleans and dates are displayed in the user's language, so their stored value is used.
static void start_cell(struct ods *ods, const char **attributes) {
    const char *value = workbook_attribute(attributes, "boolean-value");
    if (!*value) value = workbook_attribute(attributes, "date-value");
    if (!*value) value = workbook_attribute(attributes, "string-value");
    ods->in_cell = true;
    ods->lacks_result = workbook_find(attributes, "formula") && !workbook_find(attributes, "string-value");
    ods->has_value = *value;
    ods->is_error = has_type(attributes, "error");
    ods->may_be_error = *workbook_attribute(attributes, "formula") && !has_type(attributes, "string");
    if (!has_type(attributes, "float") ||
        !str_copy(str_of(workbook_attribute(attributes, "value")), ods->number, sizeof ods->number))
        ods->number[0] = '\0';
    ods->paragraphs = 0;
    ods->column_count = workbook_number(attributes, "number-columns-repeated", 1);
    workbook_append(ods->book, &ods->book->cell, str_of(value));
}

// Returns false if a custom format added text to the number, as in "S-042". The user means that text. Decimals,
// thousands separators, an exponent and the "###" of a narrow column are only ways to display the number.
static bool shows_only_a_number(const char *shown) {
    static const char *const marks[] = {"E+", "E-", "\u00a0", "\u202f", "\u2019"};
    const char *at = shown + (shown[0] == '-');
    for (const char *before = NULL; at != before;) {
        before = at;
        at += strspn(at, "0123456789.,'#");
        for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
            if (strncmp(at, marks[i], strlen(marks[i])) == 0) at += strlen(marks[i]);
    }
    return *at == '\0';
}

// Replaces the displayed text of an error or a number.
static void settle_cell(struct ods *ods) {
    char shown[48];
    bool is_short = str_copy(buf_str(&ods->book->cell), shown, sizeof shown);
    // Older programs have no type for errors. They store the number 0, and display "#REF!" or "Err:502".
    bool shows_error = (shown[0] == '#' && shown[1] && shown[1] != '#') || strncmp(shown, "Err:", 4) == 0;
    if (ods->is_error || (ods->may_be_error && shows_error)) {
        workbook_set_cell(ods->book, WORKBOOK_ERROR_CELL);
    } else if (is_short && shows_only_a_number(shown)) {
        const char *digits = shown + (shown[0] == '-');
        size_t width = digits[0] == '0' ? strspn(digits, "0123456789") : 0;
        // A padded number with separators, such as "012.345", is a custom format too.
        if (width < 2 || !digits[width] || !digits[width + 1 + strspn(digits + width + 1, "0")])
            workbook_set_number(ods->book, str_of(ods->number), (unsigned)width);
    }
    if (ods->lacks_result && ods->book->cell.len == 0) workbook_set_cell(ods->book, WORKBOOK_ERROR_CELL);
    secret_wipe(shown, sizeof shown);
    secret_wipe(ods->number, sizeof ods->number);
}

static void start_in_cell(struct ods *ods, const char *name, const char **attributes) {
    struct workbook *book = ods->book;
    if (is(name, "p") && !ods->has_value) {
        workbook_append(book, &book->cell, str_of(ods->paragraphs++ > 0 ? "\n" : ""));
        book->collects = true;
        ods->lacks_result = false;
    } else if (!book->collects) {
        ods->skipped = 1;
    } else if (is(name, "s")) {
        workbook_fill(book, &book->cell, ' ', workbook_number(attributes, "c", 1));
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
        settle_cell(ods);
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
