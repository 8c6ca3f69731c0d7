// The state of the parser, which args.c and args_values.c share.
#pragma once

#include "cli/args.h"

struct walk {
    struct args *args;
    struct err *err;
    char **at, **end;
    char **words; // positional arguments, collected in place from argv + 1
    size_t word_count;
    size_t safe_words; // the number of words before any password, which an error message may print
    bool named;        // the command name has been seen
    bool only_words;   // after `--`
    char **suspect;    // the argument after a password; never printed, as it may be part of the password
    bool taken[CLI_OPTION_COUNT];
};

// Sets the error to "WHAT: message", with control characters in WHAT escaped, and returns -1.
int args_refuse(struct walk *walk, const char *what, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
// Checks and stores the value of an option, which is NULL if it has none. A password is wiped from argv.
int args_take_value(struct walk *walk, enum cli_option option, const char *name, char *value);
bool args_takes_room(enum cli_option option);
// Ends an error about a missing room, because a shell drops an unquoted #lunch and the rest of the line.
#define ARGS_QUOTE_ROOM "; a name that starts with # needs quotes, as in '#lunch'"
