// The text of `herald --help` and `herald help COMMAND`.
#pragma once

#include "cli/commands.h"

// Appends the list of commands.
void cli_help_overview(struct buf *out);
// Appends the help of a command, or of its subcommand if that is not NULL. CLI_course gives `herald help options`.
void cli_help(enum cli_command command, const struct cli_row *subcommand, struct buf *out);
// Appends the example of a row that has one, without a newline.
void cli_help_example(enum cli_command command, const struct cli_row *subcommand, struct buf *out);
// Appends the herald.* settings with their values and defaults.
void cli_help_settings(struct buf *out);
const char *cli_section_title(enum cli_section section);
