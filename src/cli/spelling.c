// Recognizes commands and options. See spelling.h.
#include "cli/spelling.h"

#include <string.h>

bool spelling_is_form(struct str typed, const char *long_form, const char *short_form) {
    return (long_form && str_equal_text(typed, long_form)) ||
           (short_form && str_equal_text(typed, short_form));
}

bool spelling_find_option(struct str typed, enum cli_command command, enum cli_option *found) {
    bool any = false;
    for (unsigned i = 0; i < CLI_OPTION_COUNT; i++) {
        const struct cli_option_row *row = cli_option((enum cli_option)i);
        bool fits = cli_accepts(command, (enum cli_option)i);
        if (!spelling_is_form(typed, row->long_form, row->short_form) || (any && !fits)) continue;
        *found = (enum cli_option)i;
        any = true;
        if (fits) break;
    }
    return any;
}

bool spelling_find_command(struct str typed, bool forms, enum cli_command *found) {
    for (unsigned i = 0; i < CLI_course; i++) {
        const struct cli_row *row = cli_command((enum cli_command)i);
        if (forms ? !spelling_is_form(typed, row->long_form, row->short_form)
                  : !str_equal_text(typed, row->name))
            continue;
        *found = (enum cli_command)i;
        return true;
    }
    return false;
}

bool spelling_is_value(enum cli_command command, enum cli_option option, const char *next) {
    if (next[0] != '-') return true;
    if (next[1] != '\0') return false;
    // `post -s -` prompts for the password and posts the lines of standard input.
    return command != CLI_post || option != CLI_OPTION_secret;
}

// Skips options and their values. Stops at "--" and at a spelling such as --create.
static char **skip_options(char **at, char **end) {
    for (; at < end && strcmp(*at, "--") != 0; at++) {
        struct str typed = str_of(*at);
        enum cli_command command;
        enum cli_option option;
        if (typed.len < 2 || typed.ptr[0] != '-' || spelling_find_command(typed, true, &command)) break;
        if (!spelling_find_option(typed, CLI_course, &option) || cli_option(option)->value == CLI_VALUE_NONE)
            continue;
        if (at + 1 < end && spelling_is_value(CLI_course, option, at[1])) at++;
    }
    return at;
}

const struct cli_row *spelling_look_ahead(char **at, char **end, enum cli_command *noun) {
    *noun = CLI_course;
    at = skip_options(at, end);
    if (at >= end || !spelling_find_command(str_of(*at), **at == '-', noun)) return NULL;
    at = skip_options(at + 1, end);
    if (at < end && strcmp(*at, "--") == 0) at++;
    return subcommand_find(*noun, at, (size_t)(end - at));
}
