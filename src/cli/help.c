// The tables of cli/commands.h and cli/options.h as rows, and as --help.
#include "base/buf.h"
#include "cli/habits.h"
#include "cli/options.h"
#include "lists/columns.h"

#include <string.h>

#define COLUMN   30 // where the second column begins
#define OWN_MOST 4  // commands that share an option which is still said to be their own

static const struct cli_command_row commands[CLI_COMMAND_COUNT] = {
#define COMMAND_ROW(name, run, typed, long_form, short_form, words, least, most, does, more)                 \
    [CLI_##name] = {(typed), (long_form), (short_form), (words), (least), (most), (does), (more)},
    CLI_COMMANDS(COMMAND_ROW)
#undef COMMAND_ROW
};

static const struct cli_option_row options[CLI_OPTION_COUNT] = {
#define OPTION_ROW(name, long_form, short_form, word, value, commands, help)                                 \
    [CLI_OPTION_##name] = {(long_form), (short_form), (word), CLI_VALUE_##value, (help)},
    CLI_OPTIONS(OPTION_ROW)
#undef OPTION_ROW
};

const struct cli_command_row *cli_command(enum cli_command command) {
    return &commands[command];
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
    switch (option) {
#define OPTION_CASE(name, long_form, short_form, word, value, set, help)                                     \
    case CLI_OPTION_##name: return (set) & 1u;
        CLI_OPTIONS(OPTION_CASE)
#undef OPTION_CASE
    case CLI_OPTION_COUNT: break;
    }
    return false;
}

static void two_columns(struct buf *out, size_t start, const char *right) {
    size_t used = out->len - start;
    if (used + 2 > COLUMN) {
        buf_append_text(out, "\n");
        used = 0;
    }
    buf_printf(out, "%*s%s\n", (int)(COLUMN - used), "", right);
}

static bool is_common(enum cli_option option) {
    unsigned commands_with = 0;
    for (unsigned i = 0; i < CLI_COMMAND_COUNT; i++) commands_with += cli_accepts(i, option);
    return commands_with > OWN_MOST;
}

static void help_options(enum cli_command command, bool common, struct buf *out) {
    for (unsigned i = 0; i < CLI_OPTION_COUNT; i++) {
        const struct cli_option_row *option = &options[i];
        size_t start = out->len;
        if (!cli_accepts(command, i) || is_common(i) != common) continue;
        buf_printf(out, "  %s", option->short_form ? option->short_form : "    ");
        if (option->long_form) buf_printf(out, "%s%s", option->short_form ? ", " : "", option->long_form);
        if (option->word) buf_printf(out, " %s", option->word);
        two_columns(out, start, option->help);
    }
}

static void help_commands(bool of_stream, struct buf *out) {
    for (unsigned i = 0; i < CLI_COMMAND_COUNT; i++) {
        const struct cli_command_row *command = &commands[i];
        size_t start = out->len;
        if (i == CLI_course || cli_in_stream(i) != of_stream) continue;
        buf_printf(out, "  %s %s", command->name, command->words);
        two_columns(out, start, command->does);
    }
}

static void help_all(struct buf *out) {
    buf_append_text(
        out, "herald is the command-line client for Herald, a server for user accounts and messaging.\n\n"
             "use: herald COMMAND [OPTION...]\n"
             "     herald [-u USER [-s PASSWORD]] [-rh HOST] [-rp PORT]\n\n"
             "Accounts and administration:\n");
    help_commands(false, out);
    buf_append_text(out, "\nMessaging:\n");
    help_commands(true, out);
    buf_printf(out, "\nWithout a command:\n%s\n\nOptions:\n", commands[CLI_course].more);
    help_options(CLI_course, true, out);
    help_options(CLI_course, false, out);
    buf_append_text(
        out, "For the options of a command, run herald help COMMAND.\n\n"
             "Servers: --server, then HERALD_SERVERS (comma-separated), then 127.0.0.1, with port 3781 for\n"
             "accounts and settings and port 3780 for messaging. A URL works for every command.\n"
             "Exit status: 0 done, 1 refused, 2 wrong options, 3 no server reachable, "
             "4 outcome unknown.\n");
}

void cli_help(enum cli_command command, struct buf *out) {
    const struct cli_command_row *row = &commands[command];
    if (command == CLI_course) {
        help_all(out);
        return;
    }
    const char *gap = row->words[0] ? " " : "";
    buf_printf(out, "herald %s: %s.\n\nuse: herald %s%s%s [OPTION...]\n", row->name, row->does, row->name,
               gap, row->words);
    if (row->long_form)
        buf_printf(out, "     herald %s %s [OPTION...]\n     herald %s %s [OPTION...]\n", row->long_form,
                   row->words, row->short_form, row->words);
    buf_printf(out, "\n%s%s", row->more, row->more[0] ? "\n\n" : "");
    help_options(command, false, out);
    help_options(command, true, out);
    if (command == CLI_import) {
        buf_append_text(
            out, "\nColumns and JSON fields are recognized by these names, ignoring case and whitespace:\n");
        columns_help(out);
    }
}

const char *habit_of(struct str word) {
    static const char *const rows[][2] = {
#define HABIT_ROW(words, line) {words, line},
        HABITS(HABIT_ROW)
#undef HABIT_ROW
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (text_has(rows[i][0], word)) return rows[i][1];
    return NULL;
}
