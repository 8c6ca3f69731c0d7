// `herald shrink` gives the unused space in a stopped server's database back to the file system.
#include "store/backup/shrink.h"
#include "base/size_text.h"
#include "cli/args.h"
#include "cli/local/place.h"

#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static atomic_bool stop;

static void on_signal(int number) {
    (void)number;
    atomic_store(&stop, true);
}

// SQLite opens and deletes files by name, so the server's user could otherwise lead root to any file.
static int become_owner(const char *directory, struct err *err) {
    char path[PLACE_MAX + 16];
    struct stat file;
    if (geteuid() != 0) return 0;
    (void)snprintf(path, sizeof path, "%s/state.db", directory);
    if (lstat(path, &file) != 0 && stat(directory, &file) != 0) return 0; // store_shrink reports it.
    if (file.st_uid == 0) return 0;
    if (setgroups(0, NULL) != 0 || setgid(file.st_gid) != 0 || setuid(file.st_uid) != 0)
        return err_system(err, errno,
                          "run this command as the server's user: cannot switch to the owner of %s", path);
    if (access(path, R_OK | W_OK) == 0 || errno != EACCES) return 0;
    return err_system(err, errno,
                      "use the path that the server uses: the database's owner (user %u) cannot access %s",
                      (unsigned)file.st_uid, path);
}

static enum exits shrink_run(struct args *args) {
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    char usual[PLACE_MAX], before[SIZE_TEXT_SIZE], after[SIZE_TEXT_SIZE];
    const char *directory = args->data != NULL ? args->data : usual;
    struct store_shrunk shrunk;
    struct err err = {0};
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++) (void)sigaction(signals[i], &action, NULL);
    if ((args->data == NULL && place_data(0, usual, &err) != 0) || become_owner(directory, &err) != 0 ||
        store_shrink(directory, &stop, &shrunk, &err) != 0) {
        place_say_failure(directory, &err);
        return EXIT_REFUSED;
    }
    say("%s: the database had %s and now has %s", directory, size_text(shrunk.before, before),
        size_text(shrunk.after, after));
    return EXIT_DONE;
}

const struct cli_row shrink_command = {
    .name = "shrink",
    .words = "",
    .does = "free the unused space in a stopped server's database",
    .section = CLI_ADMINISTRATION,
    .run = shrink_run,
    .more = "Run it as the server's user or with sudo. The disk needs free space for a copy of the data that "
            "remains. If the command is interrupted, the database stays intact.",
    .manual =
        "The command prints the database's size before and after. Run by root, the command acts as the "
        "database's owner. The database keeps its contents, owner and mode, even after an interruption.",
};
