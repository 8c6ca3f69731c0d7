// The owner of the data directory. See data_owner.h.
#include "daemon/data_owner.h"

#include "base/log.h"
#include "base/user_name.h"
#include "daemon/config.h"
#include "store/store.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int refuse_root(int directory, const char *data, struct err *err) {
    struct stat database;
    char user[USER_NAME_SIZE];
    if (fstatat(directory, STORE_FILE, &database, 0) != 0 || database.st_uid == 0) return 0;
    bool named = user_name(database.st_uid, user);
    return err_set(
        err, ERR_INVALID,
        "the database belongs to the user %s, who could not open root's files: use systemctl start "
        "herald, or sudo -u %s%s%s heraldd --data '%s'",
        user, named ? "" : "'#", user, named ? "" : "'", data);
}

static bool is_left_by_root(int directory, const char *name) {
    struct stat file;
    return name[0] != '.' && strcmp(name, "lost+found") != 0 && fstatat(directory, name, &file, 0) == 0 &&
           file.st_uid == 0 && faccessat(directory, name, R_OK, 0) != 0;
}

static void warn_of_leftovers(DIR *listing, int directory, const char *data) {
    char user[USER_NAME_SIZE], remedy[CONFIG_PATH_MAX + 200];
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        if (!is_left_by_root(directory, entry->d_name)) continue;
        (void)user_name(geteuid(), user);
        (void)snprintf(remedy, sizeof remedy, "if heraldd has run as root, run chown -R %s '%s' and restart",
                       user, data);
        log_warn(L_MSG("the data directory has a file that only root can read"), L_STR("file", entry->d_name),
                 L_STR("cure", remedy));
        return;
    }
}

// The remedy has the user's number, because the host of a container does not know its name. It never names the parent,
// which may be /srv or the mount point of an absent disk.
static int check_access(const char *data, struct err *err) {
    char parent[CONFIG_PATH_MAX + 1];
    if (faccessat(AT_FDCWD, data, R_OK | W_OK | X_OK, AT_EACCESS) == 0) return 0;
    if (errno == EACCES)
        return err_set(err, ERR_SYSTEM,
                       "cannot use the data directory %s: Permission denied; run chown -R %u on it, and let "
                       "that user enter its parents",
                       data, (unsigned)geteuid());
    if (errno != ENOENT || !str_copy(str_of(data), parent, sizeof parent)) return 0;
    if (faccessat(AT_FDCWD, dirname(parent), W_OK, AT_EACCESS) == 0 || errno != EACCES) return 0;
    return err_set(err, ERR_SYSTEM,
                   "cannot create the data directory %s: Permission denied; mount its disk; for a new, "
                   "empty server, create the directory and run chown %u on it",
                   data, (unsigned)geteuid());
}

int data_owner_check(const char *data, struct err *err) {
    if (geteuid() != 0 && check_access(data, err) != 0) return -1;
    DIR *listing = opendir(data);
    if (listing == NULL) return 0; // Opening the database creates the directory, or reports the error.
    int rc = 0, directory = dirfd(listing);
    assert(directory >= 0);
    if (geteuid() == 0)
        rc = refuse_root(directory, data, err);
    else
        warn_of_leftovers(listing, directory, data);
    closedir(listing);
    return rc;
}
