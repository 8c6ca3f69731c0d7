// The subcommands of `herald`, such as `group mute`. The table in subcommands.c drives their argument checks,
// their help and their shell completions.
#pragma once

#include "base/err.h"
#include "cli/options.h"

#include <stddef.h>

#define SUBCOMMAND_NAME_SIZE 48

// No subcommand does this, so `herald group` and `herald room` give this advice.
#define APPOINT_MODERATOR                                                                                    \
    "to appoint a user room's moderator, use the web UI: click the member's name in the chat, or as an "     \
    "admin "                                                                                                 \
    "open Groups > User rooms"

struct subcommand {
    enum cli_command command;
    const char *name;  // one or two words, such as "mute" or "token add"
    const char *words; // its arguments, as the help shows them
    int least, most;   // the number of arguments; -1 means any number
    // Its own options, separated by spaces. An option that no subcommand lists belongs to all of them.
    const char *options;
    const char *does, *more; // the summary, and the rest of its help
};

// Returns the command's first subcommand if `previous` is NULL, otherwise the next one, and NULL at the end.
const struct subcommand *subcommand_next(enum cli_command command, const struct subcommand *previous);
// Returns the subcommand whose name the positional arguments start with, or NULL.
const struct subcommand *subcommand_find(enum cli_command command, char *const *words, size_t count);
size_t subcommand_length(const struct subcommand *subcommand); // the number of words in its name
bool subcommand_is(const struct subcommand *subcommand, const char *name);
// Writes a name such as "group mute". If `subcommand` is NULL, writes the command's name.
void subcommand_full_name(enum cli_command command, const struct subcommand *subcommand,
                          char name[SUBCOMMAND_NAME_SIZE]);

// Returns true if the option is in the subcommand's `options`.
bool subcommand_owns(const struct subcommand *subcommand, enum cli_option option);
// Returns true if the option applies to the subcommand.
bool subcommand_uses(const struct subcommand *subcommand, enum cli_option option);
// Returns true if the parser lets the option pass. `subcommand` may be NULL.
bool subcommand_accepts(enum cli_command command, const struct subcommand *subcommand,
                        enum cli_option option);

// Explains why subcommand_find found nothing, and returns -1. The error never quotes an unknown word, which
// may be part of a password.
int subcommand_refuse(enum cli_command command, char *const *words, size_t count, struct err *err);
