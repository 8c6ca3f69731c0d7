// Prints tables with aligned columns to standard output, and lists, which are tables on a terminal.
#pragma once

#include "cli/output.h"

#define TABLE_COLUMNS_MAX 8

// Each line of `rows` has at most TABLE_COLUMNS_MAX cells, separated by tabs. Users' text must have passed through
// plain_append, so it has no tab, no newline, and not the two spaces that separate columns. Prints the cause unless
// it returns EXIT_DONE.
enum exits table_print(struct str rows);
// Appends the same lines to `out`. Returns nonzero if out of memory.
int table_write(struct buf *out, struct str rows);

// A column of a list. A cell has the entry's `fields`, and then whatever `describe` appends. Either may be NULL.
struct table_column {
    const char *heading; // NULL ends the columns.
    // The names are separated by spaces, and the cell joins the values with commas. A true value shows the field's name,
    // an object its name or login, and a field "at" or "..._at" the local time.
    const char *fields;
    output_describe *describe;
    bool is_json; // The cell shows the values as JSON.
    bool is_rare; // An empty list omits the heading.
};

// A list has three forms: an object for each entry with --json, `columns` under their headings on a terminal, and a
// `line` for each entry in a pipe. The table omits a column in which no entry has a value.
struct table_list {
    const struct args *args;
    struct parser *parser;
    output_describe *line;
    const struct table_column *columns;
    struct buf rows;
    unsigned filled; // a bit for each column that has a value
};

// Keeps the entry for the table, or appends its line to `out`. It suits pages_visit. Returns nonzero if out of memory.
int table_add(void *list, struct buf *out, const struct value *entry);
// Adds each element of the array, and prints the lines.
enum exits table_add_each(struct table_list *list, const struct value *array);
// Prints the table if `outcome` is EXIT_DONE, and frees the rows. Returns the command's exit status.
enum exits table_end(struct table_list *list, enum exits outcome);
// Prints a list whose entries are all in one array.
enum exits table_each(const struct args *args, struct parser *parser, const struct value *array,
                      output_describe *line, const struct table_column *columns);
