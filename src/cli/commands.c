// Lookups in the lists of cli/commands.h and cli/options.h.
#include "cli/subcommands.h"

#define COMMAND_ROW(name)  [CLI_##name] = &name##_command,
#define COMMAND_NAME(name) [CLI_##name] = #name,
static const struct cli_row *const rows[CLI_COMMAND_COUNT] = {CLI_COMMANDS(COMMAND_ROW, CLI_COMMAND_SKIP)};
static const char *const user_subcommands[CLI_COMMAND_COUNT] = {CLI_COMMANDS(CLI_COMMAND_SKIP, COMMAND_NAME)};

static const struct cli_option_row options[CLI_OPTION_COUNT] = {
#define OPTION_ROW(name, long_form, short_form, word, value, commands, help)                                 \
    [CLI_OPTION_##name] = {(long_form), (short_form), (word), CLI_VALUE_##value, (help)},
    CLI_OPTIONS(OPTION_ROW)
#undef OPTION_ROW
};

const struct cli_row *cli_command(enum cli_command command) {
    if (rows[command] != NULL) return rows[command];
    const struct cli_row *row = user_command.subcommands;
    while (!subcommand_is(row, user_subcommands[command])) row++;
    return row;
}

bool cli_is_user_subcommand(enum cli_command command) {
    return user_subcommands[command] != NULL;
}

const struct cli_option_row *cli_option(enum cli_option option) {
    return &options[option];
}

bool cli_in_http(enum cli_command command) {
    return CLI_IN_HTTP;
}

bool cli_in_stream(enum cli_command command) {
    return CLI_IN_STREAM;
}

bool cli_in_session(enum cli_command command) {
    return CLI_IN_SESSION;
}

bool cli_accepts(enum cli_command command, enum cli_option option) {
#define OPTION_TEST(name, long_form, short_form, word, value, set, help)                                     \
    if (option == CLI_OPTION_##name) return (set) & 1u;
    CLI_OPTIONS(OPTION_TEST)
#undef OPTION_TEST
    return false;
}
