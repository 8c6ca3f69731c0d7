// Aligns the columns of a table. See table.h.
#include "cli/table.h"

#include "render/plain.h"

#include <assert.h>
#include <stdio.h>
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

static int write_row(struct buf *out, struct str row, const size_t widths[TABLE_COLUMNS_MAX]) {
    struct str cell;
    int status = 0;
    for (size_t i = 0; status == 0 && take_cell(&row, &cell); i++) {
        size_t width = plain_width(cell), gap = 2 + (width < widths[i] ? widths[i] - width : 0);
        status = buf_append_str(out, cell) || (row.len > 0 && buf_printf(out, "%*s", (int)gap, ""));
    }
    return status || buf_append_str(out, row) || buf_append_text(out, "\n");
}

int table_write(struct buf *out, struct str rows) {
    size_t widths[TABLE_COLUMNS_MAX] = {0};
    struct str row, cell;
    for (struct str rest = rows; text_line(&rest, &row);) {
        for (size_t i = 0; take_cell(&row, &cell); i++) {
            assert(i < TABLE_COLUMNS_MAX);
            size_t width = plain_width(cell);
            if (width > widths[i] && width <= WIDTH_MAX) widths[i] = width;
        }
    }
    while (text_line(&rows, &row))
        if (write_row(out, row, widths) != 0) return -1;
    return 0;
}

// Prints and frees complete lines, if there are any.
static enum exits print_lines(struct buf *lines, int status) {
    if (status == 0 && lines->len == 0) return EXIT_DONE;
    if (status == 0) lines->len--; // output_line appends the last newline.
    return output_line(lines, status);
}

enum exits table_print(struct str rows) {
    struct buf lines = {0};
    return print_lines(&lines, table_write(&lines, rows));
}

// --- lists ------------------------------------------------------------------------------------------------

static int add_value(struct buf *cell, const char *field, const struct value *value) {
    const char *before = cell->len > 0 ? ", " : "";
    struct value_walk walk = value_walk(value);
    size_t len = strlen(field);
    if (value_kind(value) == VALUE_ARRAY) {
        for (const struct value *element; (element = value_next(&walk)) != NULL;)
            if (add_value(cell, field, element) != 0) return -1;
        return 0;
    }
    if (value_kind(value) == VALUE_BOOL)
        return value_is_true(value) && buf_printf(cell, "%s%s", before, field);
    if (value_kind(value) == VALUE_OBJECT)
        value = value_member(value, value_member(value, "login") != NULL ? "login" : "name");
    if (value_kind(value) != VALUE_TEXT && value_kind(value) != VALUE_NUMBER) return 0;
    if (strcmp(field, "at") == 0 || (len > 3 && strcmp(field + len - 3, "_at") == 0))
        return output_time(cell, before, value_text(value));
    return value_text(value).len > 0 && plain_append_after(cell, before, value_text(value));
}

static int add_cell(struct table_list *list, size_t index, const struct value *entry) {
    const struct table_column *column = &list->columns[index];
    struct buf cell = {0};
    char field[32];
    int status = 0, len;
    for (const char *at = column->fields; at != NULL && sscanf(at, "%31s%n", field, &len) == 1; at += len) {
        const struct value *value = value_member(entry, field);
        if (value == NULL) continue;
        status |= column->is_json ? value_write(list->parser, value, &cell) : add_value(&cell, field, value);
    }
    if (column->describe != NULL) status |= column->describe(&cell, entry);
    if (cell.len > 0) list->filled |= 1u << index;
    status = status || plain_append(&list->rows, cell.len > 0 ? buf_str(&cell) : STR("-")) ||
             buf_append_text(&list->rows, "\t");
    buf_free(&cell);
    return status;
}

int table_add(void *context, struct buf *out, const struct value *entry) {
    struct table_list *list = context;
    if (!output_is_for_person(list->args))
        return (list->args->json ? value_write(list->parser, entry, out) : list->line(out, entry)) ||
               buf_append_text(out, "\n");
    for (size_t i = 0; list->columns[i].heading != NULL; i++)
        if (add_cell(list, i, entry) != 0) return -1;
    return buf_append_text(&list->rows, "\n");
}

enum exits table_add_each(struct table_list *list, const struct value *array) {
    struct value_walk walk = value_walk(array);
    struct buf lines = {0};
    int status = 0;
    for (const struct value *entry; status == 0 && (entry = value_next(&walk)) != NULL;)
        status = table_add(list, &lines, entry);
    return print_lines(&lines, status);
}

// Appends the headings and the rows, without the empty columns. An empty list has its usual headings.
static int select_columns(const struct table_list *list, struct buf *out) {
    unsigned shown = list->filled;
    struct str rest = buf_str(&list->rows), row, cell;
    int status = 0;
    for (size_t i = 0; list->columns[i].heading != NULL; i++)
        if (list->rows.len > 0 ? shown & 1u << i : !list->columns[i].is_rare)
            status |= buf_printf(out, "%s\t", list->columns[i].heading);
    while (buf_append_text(out, "\n") == 0) {
        if (!text_line(&rest, &row)) return status;
        for (size_t i = 0; take_cell(&row, &cell); i++)
            if (shown & 1u << i) status |= buf_append_str(out, cell) || buf_append_text(out, "\t");
    }
    return -1;
}

enum exits table_end(struct table_list *list, enum exits outcome) {
    struct buf table = {0};
    if (outcome == EXIT_DONE && output_is_for_person(list->args))
        outcome = select_columns(list, &table) ? output_out_of_memory() : table_print(buf_str(&table));
    buf_free(&table);
    buf_free(&list->rows);
    return outcome;
}

enum exits table_each(const struct args *args, struct parser *parser, const struct value *array,
                      output_describe *line, const struct table_column *columns) {
    struct table_list list = {args, parser, line, columns};
    return table_end(&list, table_add_each(&list, array));
}
