// Lookups among the subcommands of a command, such as `group mute`. Their rows are described in cli/commands.h.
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

// Returns the command's first subcommand if `previous` is NULL, otherwise the next one, and NULL at the end.
const struct cli_row *subcommand_next(enum cli_command command, const struct cli_row *previous);
// Returns the subcommand whose name, synonym or abbreviation the arguments start with, or NULL.
const struct cli_row *subcommand_find(enum cli_command command, char *const *words, size_t count);
size_t subcommand_length(const struct cli_row *subcommand); // the number of words in its name
bool subcommand_is(const struct cli_row *subcommand, const char *name);
// Writes a name such as "group mute". If `subcommand` is NULL, writes the command's name.
void subcommand_full_name(enum cli_command command, const struct cli_row *subcommand,
                          char name[SUBCOMMAND_NAME_SIZE]);

// "add" and "create", "delete" and "remove", and "get" and "show" are synonyms, unless the command has both. Returns
// true and writes the subcommand's second name, such as "token create", if it has one.
bool subcommand_synonym(enum cli_command command, const struct cli_row *subcommand,
                        char name[SUBCOMMAND_NAME_SIZE]);
// The same for "ls", and for "rm", which exists only where "delete" and "remove" are synonyms.
bool subcommand_abbreviation(enum cli_command command, const struct cli_row *subcommand,
                             char name[SUBCOMMAND_NAME_SIZE]);
// If the command has both verbs of such a pair, returns the subcommand with the other verb. Otherwise returns NULL.
const struct cli_row *subcommand_counterpart(enum cli_command command, const struct cli_row *subcommand);

// Returns the command whose options apply. That is CLI_modify for `user modify`, which is also a command of its
// own, and usually `command`. `subcommand` may be NULL.
enum cli_command subcommand_resolve(enum cli_command command, const struct cli_row *subcommand);
// Returns true if the option is in the subcommand's `options`.
bool subcommand_owns(enum cli_command command, const struct cli_row *subcommand, enum cli_option option);
// Returns true if the option applies to the subcommand. With NULL, it must apply to the whole command.
bool subcommand_uses(enum cli_command command, const struct cli_row *subcommand, enum cli_option option);
// Returns true if the parser lets the option pass. `subcommand` may be NULL.
bool subcommand_accepts(enum cli_command command, const struct cli_row *subcommand, enum cli_option option);

// Explains why subcommand_find found nothing, and returns -1. The error never quotes an unknown word, which
// may be part of a password.
int subcommand_refuse(enum cli_command command, char *const *words, size_t count, struct err *err);
