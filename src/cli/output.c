// Prints results. See output.h.
#include "cli/output.h"

#include "base/shell_word.h"
#include "render/plain.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum exits output_line(struct buf *line, int status) {
    if (!status) status = buf_append_text(line, "\n") || say_raw(STDOUT_FILENO, buf_str(line));
    buf_wipe(line);
    if (!status || say_unread()) return EXIT_DONE;
    say("cannot write to standard output");
    return EXIT_REFUSED;
}

enum exits output_json(struct parser *parser, const struct value *value) {
    struct buf line = {0};
    return output_line(&line, value_write(parser, value, &line));
}

enum exits output_value(const struct args *args, struct parser *parser, const struct value *value,
                        output_describe *describe) {
    struct buf line = {0};
    return args->json ? output_json(parser, value) : output_line(&line, describe(&line, value));
}

enum exits output_each(const struct args *args, struct parser *parser, const struct value *array,
                       output_describe *describe) {
    struct value_walk walk = value_walk(array);
    enum exits outcome = EXIT_DONE;
    for (const struct value *element; outcome == EXIT_DONE && (element = value_next(&walk)) != NULL;)
        outcome = output_value(args, parser, element, describe);
    return outcome;
}

enum exits output_field(const struct args *args, struct parser *parser, const struct value *object,
                        const char *before, const char *field) {
    return args->json ? output_json(parser, object)
                      : output_sentence(args, field, before, value_member_text(object, field), "");
}

enum exits output_sentence(const struct args *args, const char *field, const char *before, struct str subject,
                           const char *after) {
    struct buf line = {0};
    if (args->json)
        return output_line(&line, buf_printf(&line, "{\"%s\":", field) || value_write_text(&line, subject) ||
                                      buf_append_text(&line, "}"));
    return output_line(&line, plain_append_after(&line, before, subject) || buf_append_text(&line, after));
}

enum exits output_done(const struct args *args, const char *verb, const char *subject) {
    char before[32];
    (void)snprintf(before, sizeof before, "%s ", verb);
    return output_sentence(args, verb, before, str_of(subject), "");
}

enum exits output_out_of_memory(void) {
    say("out of memory");
    return EXIT_REFUSED;
}

int output_names(struct buf *line, const char *before, const struct value *array) {
    struct value_walk walk = value_walk(array);
    if (value_count(array) == 0) return buf_printf(line, "%snone", before);
    for (const struct value *element; (element = value_next(&walk)) != NULL; before = ", ")
        if (plain_append_after(line, before, value_text(element))) return -1;
    return 0;
}

int output_shell_word(struct buf *line, const char *word) {
    return shell_word_append(line, str_of(word));
}
