// Prints the result of a command to standard output, as text or, with --json, as one JSON object per line.
// Each function that returns an exit status has printed the cause unless the status is EXIT_DONE.
// Control characters are escaped in fields and subjects, but not in `before` and `after`.
#pragma once

#include "cli/args.h"
#include "wire/value.h"

// Appends the text for a value, without a final newline. Returns nonzero if out of memory.
typedef int output_describe(struct buf *out, const struct value *value);

// Prints the line and a newline, unless `status` reports that it could not be built. Wipes and frees the line.
enum exits output_line(struct buf *line, int status);
enum exits output_json(struct parser *parser, const struct value *value);
enum exits output_value(const struct args *args, struct parser *parser, const struct value *value,
                        output_describe *describe);
// Prints a line for each element of the array.
enum exits output_each(const struct args *args, struct parser *parser, const struct value *array,
                       output_describe *describe);
// Prints `before` and one field of the object, or with --json the whole object.
enum exits output_field(const struct args *args, struct parser *parser, const struct value *object,
                        const char *before, const char *field);
// Prints the subject between two texts, or with --json {"FIELD":"SUBJECT"}.
enum exits output_sentence(const struct args *args, const char *field, const char *before, struct str subject,
                           const char *after);
// Prints a result such as "deleted ann", or with --json {"deleted":"ann"}.
enum exits output_done(const struct args *args, const char *verb, const char *subject);
enum exits output_out_of_memory(void);

// Appends `before` and an array of texts with commas, or "none". Returns nonzero if out of memory.
int output_names(struct buf *line, const char *before, const struct value *array);
// Appends a space and the word, quoted for a shell if necessary. Returns nonzero if out of memory.
int output_shell_word(struct buf *line, const char *word);
