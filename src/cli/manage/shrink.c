// `herald shrink` gives the unused space in a stopped server's database back to the file system.
#include "store/backup/shrink.h"
#include "base/size_text.h"
#include "cli/connect/stopped_server.h"
#include "cli/output.h"

static enum exits shrink_run(struct args *args) {
    char before[SIZE_TEXT_SIZE], after[SIZE_TEXT_SIZE];
    struct stopped_server server;
    struct store_shrunk shrunk;
    struct err err = {0};
    if (stopped_server_enter(&server, args, &err) != 0 ||
        store_shrink(server.directory, server.stop, &shrunk, &err) != 0) {
        place_say_failure(server.directory, &err);
        return EXIT_REFUSED;
    }
    return output_change(args, PIPE_STDERR,
                         FACTS(FACT_TEXT("shrunk", server.directory),
                               FACT_NUMBER("bytes_before", shrunk.before),
                               FACT_NUMBER("bytes", shrunk.after)),
                         "%s: the database had %s and now has %s", server.directory,
                         size_text(shrunk.before, before), size_text(shrunk.after, after));
}

const struct cli_row shrink_command = {
    .name = "shrink",
    .words = "",
    .does = "free the unused space in a stopped server's database",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_FILES,
    .run = shrink_run,
    .more = "Run it as the server's user or with sudo. The disk needs free space for a copy of the data that "
            "remains. If the command is interrupted, the database stays intact.",
    .manual =
        "The command prints the database's size before and after. Run by root, the command acts as the "
        "database's owner. The database keeps its contents, owner and mode, even after an interruption.",
    .example = "",
};
