// Prints results. See output.h.
#include "cli/output.h"

#include "base/clock.h"
#include "base/shell_word.h"
#include "render/plain.h"
#include "wire/json_writer.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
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

enum exits output_facts(const struct output_fact *facts) {
    struct buf line = {0};
    struct json_writer json = json_begin(&line);
    for (; facts->name != NULL; facts++) {
        if (facts->text != NULL) json_put_text(&json, facts->name, facts->text);
        if (facts->kind == VALUE_NUMBER) json_put_int(&json, facts->name, (int64_t)facts->number);
        if (facts->kind == VALUE_BOOL) json_put_bool(&json, facts->name, facts->number != 0);
    }
    return output_line(&line, json_end(&json));
}

enum exits output_change(const struct args *args, enum output_pipe pipe, const struct output_fact *facts,
                         const char *format, ...) {
    if (args->json) return output_facts(facts);
    struct buf line = {0};
    enum exits outcome = EXIT_DONE;
    char *text;
    va_list list;
    va_start(list, format);
    int len = vasprintf(&text, format, list);
    va_end(list);
    if (len < 0) return output_out_of_memory();
    if (pipe == PIPE_STDOUT || output_is_for_person(args))
        outcome = output_line(&line, plain_append(&line, str_of(text)));
    else if (pipe == PIPE_STDERR)
        say("%s", text);
    free(text);
    return outcome;
}

bool output_is_for_person(const struct args *args) {
    return !args->json && isatty(STDOUT_FILENO);
}

const char *output_plural(uint64_t count) {
    return count == 1 ? "" : "s";
}

int output_time(struct buf *line, const char *before, struct str time) {
    char text[32];
    struct tm here;
    uint64_t ms;
    if (isatty(STDOUT_FILENO) && clock_parse_since(time, 0, &ms) && clock_here((time_t)(ms / 1000), &here) &&
        strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &here) > 0)
        time = str_of(text);
    return time.len > 0 && plain_append_after(line, before, time);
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
