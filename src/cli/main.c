// herald: the command line read, one command run, its outcome the exit status.
#include "cli/args.h"
#include "cli/help.h"
#include "cli/local/access_token.h"
#include "cli/local/place.h"
#include "cli/connect/discover.h"
#include "cli/connect/locate.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static enum exits print(struct buf *text, int status) {
    if (!status) status = say_raw(STDOUT_FILENO, buf_str(text));
    buf_free(text);
    if (!status || say_unread()) return EXIT_DONE;
    say("cannot write to standard output");
    return EXIT_REFUSED;
}

// A JSON request would replace the invalid bytes, and the server would store a damaged name. The arguments of other
// commands can be paths, which may have any encoding.
static bool names_are_utf8(const struct args *args, const struct cli_row *row) {
    enum cli_command command = args->command;
    bool has_names =
        (CLI_IN(create) | CLI_IN(modify) | CLI_IN(group) | CLI_IN(admin) | CLI_IN(webhook) | CLI_IN(mail)) ||
        (command == CLI_user && str_equal_text(STR("add"), row->name));
    bool valid = text_is_utf8(str_of(args->login)) && text_is_utf8(str_of(args->name)) &&
                 text_is_utf8(str_of(args->email));
    for (size_t i = 0; has_names && i < args->word_count; i++) valid &= text_is_utf8(str_of(args->words[i]));
    if (!valid) say("an argument is not UTF-8; set the terminal to UTF-8, or convert the text with iconv");
    return valid;
}

static enum exits dispatch(struct args *args) {
    const struct cli_row *noun = cli_command(args->noun), *row = args->subcommand ? args->subcommand : noun;
    if (row->check && !row->check(args)) return EXIT_USAGE;
    if (!names_are_utf8(args, row)) return EXIT_REFUSED;
    if (row->one_node) args->named_only = true;
    return row->run ? row->run(args) : noun->run(args);
}

static enum exits run(struct args *args) {
    struct buf text = {0};
    if (args->help) {
        if (args->noun == CLI_course && !args->help_options)
            cli_help_overview(&text);
        else
            cli_help(args->noun, args->subcommand, &text);
        return print(&text, 0);
    }
    if (args->version) return print(&text, buf_append_text(&text, "herald " HERALD_VERSION "\n"));
    if (args->source == SOURCE_DEFAULT && place_data_is_named()) args->source = SOURCE_DATA_VARIABLE;
    enum exits outcome = args->discover ? discover_servers(args) : locate_streams(args);
    return outcome == EXIT_DONE ? dispatch(args) : outcome;
}

int main(int argc, char **argv) {
    static struct args args; // large for a stack, and there is one
    struct err err = {0};
    enum exits outcome = EXIT_USAGE;
    umask(077);
    signal(SIGPIPE, SIG_IGN);
    if (args_parse(&args, argc, argv, getenv("HERALD_SERVERS"), access_token_find_default, &err) == 0)
        outcome = run(&args);
    else
        say("%s", err.text);
    args_fini(&args);
    return (int)outcome;
}
