// Recognizes the commands and options among the arguments, for the parser in args.c.
#pragma once

#include "cli/subcommands.h"

// Returns true if `typed` is one of the two forms, which may be NULL.
bool spelling_is_form(struct str typed, const char *long_form, const char *short_form);
// Finds the option for this command. Falls back to another command's option, so that the error can name it.
bool spelling_find_option(struct str typed, enum cli_command command, enum cli_option *found);
// Finds a command by its name, or with `forms` by a spelling such as --create.
bool spelling_find_command(struct str typed, bool forms, enum cli_command *found);
// Returns true if `next` is the value of the preceding option.
bool spelling_is_value(enum cli_command command, enum cli_option option, const char *next);

// Looks ahead for the command, because options such as -s and --columns mean different things to different
// commands. The command is the first positional argument or the first spelling such as --create. The lookahead
// works because those options take a value in every meaning. Sets *noun to the command as it was typed, and
// returns its subcommand, or NULL.
const struct cli_row *spelling_look_ahead(char **at, char **end, enum cli_command *noun);
