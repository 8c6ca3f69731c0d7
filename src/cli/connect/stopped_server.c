// Finds a stopped server's data directory, and becomes its owner. See stopped_server.h.
#include "cli/connect/stopped_server.h"

#include "base/log.h"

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
    if (lstat(path, &file) != 0 && stat(directory, &file) != 0) return 0; // Opening the database reports it.
    if (file.st_uid == 0) return 0;
    if (setgroups(0, NULL) != 0 || setgid(file.st_gid) != 0 || setuid(file.st_uid) != 0)
        return err_system(err, errno,
                          "run this command as the server's user: cannot switch to the owner of %s", path);
    if (access(path, R_OK | W_OK) == 0 || errno != EACCES) return 0;
    return err_system(err, errno,
                      "use the path that the server uses: the database's owner (user %u) cannot access %s",
                      (unsigned)file.st_uid, path);
}

int stopped_server_enter(struct stopped_server *server, const struct args *args, struct err *err) {
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    *server = (struct stopped_server){.directory = args->target->directory, .stop = &stop};
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++) (void)sigaction(signals[i], &action, NULL);
    log_configure(LOG_WARN, LOG_TEXT);
    return become_owner(server->directory, err);
}
