// herald: the command line read, one command run, its outcome the exit status.
#include "base/secret.h"
#include "cli/args.h"
#include "cli/connect/probes.h"
#include "cli/connect/route.h"
#include "cli/help.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

static enum exits print(struct buf *text, int status) {
    if (!status) status = say_raw(STDOUT_FILENO, buf_str(text));
    buf_free(text);
    if (!status || say_unread()) return EXIT_DONE;
    say("cannot write to standard output");
    return EXIT_REFUSED;
}

// A JSON request would replace the invalid bytes, and the server would store a damaged name.
static bool names_are_utf8(const struct args *args) {
    bool has_names = args_row(args)->has_names || cli_command(args->noun)->has_names;
    bool valid = text_is_utf8(str_of(args->login)) && text_is_utf8(str_of(args->name)) &&
                 text_is_utf8(str_of(args->email));
    for (size_t i = 0; has_names && i < args->word_count; i++) valid &= text_is_utf8(str_of(args->words[i]));
    if (!valid) say("an argument is not UTF-8; set the terminal to UTF-8, or convert the text with iconv");
    return valid;
}

static enum exits dispatch(struct args *args) {
    const struct cli_row *row = args_row(args);
    if (row->check && !row->check(args)) return EXIT_USAGE;
    if (!names_are_utf8(args)) return EXIT_REFUSED;
    enum exits outcome = route_find(args);
    if (outcome != EXIT_DONE) return outcome;
    return row->run ? row->run(args) : cli_command(args->noun)->run(args);
}

static enum exits connect_and_run(struct args *args) {
    static struct probe_results found; // These three are too large for the stack.
    static struct target target;
    static struct route route;
    struct err err = {0};
    enum exits outcome = EXIT_USAGE;
    args->target = &target;
    args->route = &route;
    if (probes_take(&found, args, &err) == 0 && target_choose(&target, args, &found.probes, &err) == 0)
        outcome = dispatch(args);
    else
        say("%s", err.text);
    secret_wipe(&route.local, sizeof route.local);
    buf_free(&found.login_text);
    return outcome;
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
    return connect_and_run(args);
}

int main(int argc, char **argv) {
    static struct args args; // large for a stack, and there is one
    struct err err = {0};
    enum exits outcome = EXIT_USAGE;
    umask(077);
    signal(SIGPIPE, SIG_IGN);
    if (args_parse(&args, argc, argv, &err) == 0)
        outcome = run(&args);
    else
        say("%s", err.text);
    args_fini(&args);
    return (int)outcome;
}
