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

// What a pipe gets from output_change without --json. Scripts rely on some changes printing nothing there.
enum output_pipe { PIPE_SILENT, PIPE_STDERR, PIPE_STDOUT };
// A field of a JSON object. A NULL text omits the field, and a NULL name ends the list.
struct output_fact {
    const char *name;
    enum value_kind kind;
    const char *text;
    uint64_t number;
};
// clang-format off
#define FACTS(...)                (const struct output_fact[]){__VA_ARGS__, {0}}
#define FACT_TEXT(name, text)     {name, VALUE_TEXT, text, 0}
#define FACT_NUMBER(name, number) {name, VALUE_NUMBER, NULL, (uint64_t)(number)}
#define FACT_BOOL(name, is_true)  {name, VALUE_BOOL, NULL, is_true}
// clang-format on
enum exits output_facts(const struct output_fact *facts); // Prints them as one object.
// Reports a change: as one object with --json, otherwise as one line on a terminal, and in a pipe as `pipe` says.
enum exits output_change(const struct args *args, enum output_pipe pipe, const struct output_fact *facts,
                         const char *format, ...) __attribute__((format(printf, 4, 5)));

// Returns true if a person reads the output: it goes to a terminal, and is not JSON.
bool output_is_for_person(const struct args *args);
const char *output_plural(uint64_t count); // "s", or "" for 1
// Appends `before` and a time of the API, unless the time is empty. A terminal gets the local time, such as
// "2027-01-04 13:16:01". Returns nonzero if out of memory.
int output_time(struct buf *line, const char *before, struct str time);

// Appends `before` and an array of texts with commas, or "none". Returns nonzero if out of memory.
int output_names(struct buf *line, const char *before, const struct value *array);
// Appends a space and the word, quoted for a shell if necessary. Returns nonzero if out of memory.
int output_shell_word(struct buf *line, const char *word);
