// The tables of cli/commands.h and cli/options.h as rows, and the text of --help.
#include "base/buf.h"
#include "cli/habits.h"
#include "cli/options.h"
#include "cli/subcommands.h"
#include "lists/columns.h"

#include <string.h>

#define WIDTH          100 // of a line
#define OPTION_COLUMN  30  // where the description of an option starts
#define COMMAND_COLUMN 36  // where the summary of a command starts
#define OWN_MOST       4   // An option of more commands than this is listed after a command's own options.

// Each heading of `herald --help` stands before the first command of its section.
static const char *const headings[CLI_COMMAND_COUNT] = {
    [CLI_create] = "Users",
    [CLI_group] = "Groups and their rooms",
    [CLI_link] = "Password links and e-mail",
    [CLI_import] = "Import, export and backup",
    [CLI_settings] = "Settings",
    [CLI_admin] = "Admins and admin tokens",
    [CLI_app] = "Applications and sign-in",
    [CLI_cluster] = "Cluster and monitoring",
    [CLI_rooms] = "Messaging",
};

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

// Appends text and a newline to a line that has `indent` columns. Text that does not fit continues on further
// lines with the same indentation.
static void append_wrapped(struct buf *out, size_t indent, const char *text) {
    for (;;) {
        size_t len = strcspn(text, "\n"), room = WIDTH - indent;
        const char *space = len > room ? memrchr(text, ' ', room + 1) : NULL;
        if (space) len = (size_t)(space - text);
        buf_printf(out, "%.*s\n", (int)len, text);
        if (!text[len]) return;
        text += len + 1;
        buf_printf(out, "%*s", (int)indent, "");
    }
}

// Ends the line that begins at `start` with a second column.
static void two_columns(struct buf *out, size_t start, size_t column, const char *right) {
    size_t used = out->len - start;
    if (used + 2 > column) {
        buf_append_text(out, "\n");
        used = 0;
    }
    buf_printf(out, "%*s", (int)(column - used), "");
    append_wrapped(out, column, right);
}

// Appends a form such as "group mute GROUP LOGIN...".
static void append_form(struct buf *out, enum cli_command command, const struct subcommand *sub) {
    const char *words = sub ? sub->words : commands[command].words;
    char name[SUBCOMMAND_NAME_SIZE];
    subcommand_full_name(command, sub, name);
    buf_printf(out, "%s%s%s", name, words[0] ? " " : "", words);
}

static bool is_common(enum cli_option option) {
    unsigned commands_with = 0;
    for (unsigned i = 0; i < CLI_COMMAND_COUNT; i++) commands_with += cli_accepts(i, option);
    return commands_with > OWN_MOST;
}

static void help_options(enum cli_command command, const struct subcommand *sub, bool common,
                         struct buf *out) {
    for (unsigned i = 0; i < CLI_OPTION_COUNT; i++) {
        const struct cli_option_row *option = &options[i];
        size_t start = out->len;
        bool own = sub && subcommand_owns(sub, i);
        if (!(sub ? subcommand_uses(sub, i) : cli_accepts(command, i)) || (!own && is_common(i)) != common)
            continue;
        // The description of a subcommand's option may start with "SUBCOMMAND: ", which is redundant here.
        const char *colon = own ? strstr(option->help, ": ") : NULL;
        buf_printf(out, "  %s", option->short_form ? option->short_form : "    ");
        if (option->long_form) buf_printf(out, "%s%s", option->short_form ? ", " : "", option->long_form);
        if (option->word) buf_printf(out, " %s", option->word);
        two_columns(out, start, OPTION_COLUMN, colon ? colon + 2 : option->help);
    }
}

// Appends a line for the command, or for each of its subcommands.
static void help_lines(enum cli_command command, struct buf *out) {
    const struct subcommand *sub = subcommand_next(command, NULL);
    do {
        size_t start = out->len;
        buf_append_text(out, "  ");
        append_form(out, command, sub);
        two_columns(out, start, COMMAND_COLUMN, sub ? sub->does : commands[command].does);
    } while (sub && (sub = subcommand_next(command, sub)));
}

static void help_all(struct buf *out) {
    buf_append_text(out, "herald is the command-line client for Herald,\n"
                         "a server for user accounts, single sign-on and messaging.\n\n"
                         "use: herald COMMAND [OPTION...]\n"
                         "     herald [-u USER [-s PASSWORD]] [-rh HOST] [-rp PORT]\n");
    for (unsigned i = 0; i < CLI_course; i++) {
        if (headings[i]) buf_printf(out, "\n%s:\n", headings[i]);
        help_lines(i, out);
    }
    buf_printf(out, "\nWithout a command:\n%s\n\nOptions:\n", commands[CLI_course].more);
    help_options(CLI_course, NULL, true, out);
    help_options(CLI_course, NULL, false, out);
    buf_append_text(
        out, "For the options of a command, run herald help COMMAND [SUBCOMMAND].\n\n"
             "Servers: --server, then HERALD_SERVERS (comma-separated), then 127.0.0.1, with port 3781 for\n"
             "accounts and settings and port 3780 for messaging. A URL works for every command.\n"
             "Exit status: 0 done, 1 refused, 2 wrong options, 3 no server reachable, "
             "4 outcome unknown.\n");
}

void cli_help(enum cli_command command, const struct subcommand *subcommand, struct buf *out) {
    const struct cli_command_row *row = &commands[command];
    const char *more = subcommand ? subcommand->more : row->more;
    if (command == CLI_course) {
        help_all(out);
        return;
    }
    char name[SUBCOMMAND_NAME_SIZE];
    subcommand_full_name(command, subcommand, name);
    buf_printf(out, "herald %s: %s.\n\nuse: herald ", name, subcommand ? subcommand->does : row->does);
    append_form(out, command, subcommand);
    buf_append_text(out, " [OPTION...]\n");
    if (row->long_form)
        buf_printf(out, "     herald %s %s [OPTION...]\n     herald %s %s [OPTION...]\n", row->long_form,
                   row->words, row->short_form, row->words);
    buf_append_text(out, "\n");
    if (!subcommand && subcommand_next(command, NULL)) {
        help_lines(command, out);
        buf_printf(out, "\nFor details, run herald help %s SUBCOMMAND.\n", row->name);
    }
    if (more[0]) {
        append_wrapped(out, 0, more);
        buf_append_text(out, "\n");
    }
    help_options(command, subcommand, false, out);
    help_options(command, subcommand, true, out);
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
