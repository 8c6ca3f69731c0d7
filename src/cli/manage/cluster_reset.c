// `herald cluster reset`. See cluster_reset.h.
#include "cli/manage/cluster_reset.h"

#include "base/clock.h"
#include "cli/connect/control.h"
#include "cli/local/place.h"
#include "cli/output.h"
#include "store/backup/reset.h"

static void advise(const struct args *args, const char *directory, const char *folder) {
    if (folder[0] != '\0') {
        say("that folder keeps messages and accounts that are deleted later, so remove it when you no longer "
            "need it");
        say("to undo this, see docs/cluster/cluster-recovery.md#undo-a-reset");
        say("uploaded files stay in %s/files; the server deletes those that only the old database names "
            "after 30 days",
            directory);
    }
    say("to join a cluster, run herald cluster token on one of its nodes, save the token in this server's "
        "join_file, and start the server");
    control_hint(args, "to restore a backup instead", "restore FILE");
}

enum exits cluster_reset_run(struct args *args) {
    char folder[RESET_FOLDER_SIZE];
    const char *directory = args->target->directory;
    struct err err = {0};
    if (store_reset(directory, clock_wall_ms(), folder, &err) != 0) {
        place_say_failure(directory, &err);
        return EXIT_REFUSED;
    }
    bool moved = folder[0] != '\0',
         needs_sudo = !moved && args->target->source == SOURCE_DEFAULT_DIRECTORY && control_needs_sudo();
    const struct output_fact *facts = FACTS(FACT_BOOL("reset", moved), FACT_TEXT("directory", directory),
                                            FACT_TEXT("folder", moved ? folder : NULL));
    enum exits outcome =
        moved
            ? output_change(args, PIPE_STDERR, facts,
                            "moved this server's database, public messages, ID and membership to %s/%s",
                            directory, folder)
            : output_change(args, PIPE_STDERR, facts, "%s has no data to set aside%s", directory,
                            needs_sudo ? "; for the installed service, run: sudo herald cluster reset" : "");
    if (!needs_sudo) advise(args, directory, folder);
    return outcome;
}
