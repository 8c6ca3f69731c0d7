// Aligns the columns of a table. See table.h.
#include "cli/table.h"

#include "cli/output.h"
#include "render/plain.h"

#include <assert.h>
#include <string.h>

#define WIDTH_MAX 40 // A wider cell shifts only its own row.

// Removes the first cell from the row. Returns false for the last cell, which needs no padding.
static bool take_cell(struct str *row, struct str *cell) {
    const char *tab = memchr(row->ptr, '\t', row->len);
    if (tab == NULL) return false;
    *cell = (struct str){row->ptr, (size_t)(tab - row->ptr)};
    *row = (struct str){tab + 1, row->len - cell->len - 1};
    return true;
}

static enum exits print_row(struct str row, const size_t widths[TABLE_COLUMNS_MAX]) {
    struct buf line = {0};
    struct str cell;
    int status = 0;
    for (size_t i = 0; status == 0 && take_cell(&row, &cell); i++) {
        size_t width = plain_width(cell), gap = 2 + (width < widths[i] ? widths[i] - width : 0);
        status = buf_append_str(&line, cell) || (row.len > 0 && buf_printf(&line, "%*s", (int)gap, ""));
    }
    return output_line(&line, status || buf_append_str(&line, row));
}

enum exits table_print(struct str rows) {
    size_t widths[TABLE_COLUMNS_MAX] = {0};
    struct str row, cell;
    for (struct str rest = rows; text_line(&rest, &row);) {
        for (size_t i = 0; take_cell(&row, &cell); i++) {
            assert(i < TABLE_COLUMNS_MAX);
            size_t width = plain_width(cell);
            if (width > widths[i] && width <= WIDTH_MAX) widths[i] = width;
        }
    }
    enum exits outcome = EXIT_DONE;
    while (outcome == EXIT_DONE && !say_unread() && text_line(&rows, &row)) outcome = print_row(row, widths);
    return outcome;
}
