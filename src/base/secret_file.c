// Rules for files that contain secrets. See secret_file.h.
#include "base/secret_file.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// The directory "/" never matches, so it cannot exempt every file.
static bool is_below(const char *resolved_file, const char *directory) {
    char resolved[PATH_MAX];
    if (directory == NULL || directory[0] != '/' || realpath(directory, resolved) == NULL) return false;
    size_t len = strlen(resolved);
    return strncmp(resolved_file, resolved, len) == 0 && resolved_file[len] == '/';
}

bool secret_file_is_managed(const char *path, const struct stat *opened) {
    char resolved[PATH_MAX];
    struct stat found;
    if ((opened->st_mode & S_IWOTH) != 0 || realpath(path, resolved) == NULL) return false;
    // A link may have changed since the file was opened.
    if (lstat(resolved, &found) != 0 || found.st_dev != opened->st_dev || found.st_ino != opened->st_ino)
        return false;
    return is_below(resolved, secure_getenv("CREDENTIALS_DIRECTORY")) || is_below(resolved, "/run/secrets");
}

int secret_file_open_failed(const char *path, int errnum, struct err *err) {
    if (errnum != EACCES) return err_system(err, errnum, "cannot open %s", path);
    return err_set(err, ERR_SYSTEM,
                   "cannot open %s: Permission denied; run chown %u on it if that is the server's user, and "
                   "check its folder",
                   path, (unsigned)geteuid());
}
