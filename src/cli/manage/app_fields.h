// Maps the options of `herald app` to the JSON fields of an application, and those fields to lines of output.
#pragma once

#include "cli/args.h"
#include "wire/json_writer.h"
#include "wire/value.h"

// An option of the type FIELD_NULL takes no value, and sets its field to null.
enum field_type { FIELD_LIST, FIELD_TEXT, FIELD_FLAG, FIELD_NULL };

struct option_field {
    enum cli_option option;
    enum field_type type;
    const char *name; // in JSON
};
extern const struct option_field app_fields[]; // ends with a row that has no name

// Adds one value of a repeatable option to the current array.
void option_put_items(struct json_writer *json, enum cli_option option, const char *value);

// `label` is the name of an option without its dashes.
bool app_fields_is_unset(const struct args *args, const char *label);
// Prints the cause and returns false if `--unset label` is wrong.
bool app_fields_check_unset(const struct args *args, const char *label);
// Writes the fields that the options set or unset.
void app_fields_put(struct json_writer *json, const struct args *args);

// These functions append lines with two columns, and return nonzero if out of memory.
int app_fields_describe(struct buf *out, const struct value *app, bool is_for_person);
int app_fields_add_row(struct buf *out, const char *label, struct str value); // skips an empty value
int app_fields_add_label(struct buf *out, const char *label);                 // starts a line
