// Recognizes a server's own files by their path. See server_files.h.
#include "store/backup/server_files.h"

#include "base/uuid.h"
#include "store/files/file_volume.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINKS_MAX 40 // The kernel follows no more links in one path.

static bool is_listed(struct str name) {
#define PATTERN(pattern) pattern, pattern ".new",
    static const char *const patterns[] = {SERVER_FILES(PATTERN)};
#undef PATTERN
    char text[NAME_MAX + 1];
    if (!str_copy(name, text, sizeof text)) return false;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], text, 0) == 0) return true;
    return false;
}

// `folder` is empty or ends with a slash. `names` are separated by spaces.
static bool has_any(struct str folder, const char *names) {
    char path[PATH_MAX];
    for (size_t len; *names != '\0'; names += len + (names[len] == ' ')) {
        len = strcspn(names, " ");
        int size = snprintf(path, sizeof path, "%.*s%.*s", (int)folder.len, folder.ptr, (int)len, names);
        if (size < PATH_MAX && lstat(path, &(struct stat){0}) == 0) return true;
    }
    return false;
}

// A folder of backups may have a state.db, and the lock of a cron job, so these two names prove nothing.
static bool is_data_directory(struct str folder) {
    return has_any(folder, "state.db lock") &&
           has_any(folder, "server.id reel state.db-wal control.sock restored resetting was_reset");
}

// The folder of uploads may be a mount or a link's target, and then has a path outside the data directory.
static bool is_upload(struct str folder, struct str name) {
    return (uuid_parse(name, &(struct uuid){0}) || text_has(FILE_VOLUME_MARK " .snapshot .repair", name)) &&
           has_any(folder, FILE_VOLUME_MARK);
}

// Tests each component before it is resolved, because a server's own file or folder may itself be a link.
static bool leads_to_server_file(struct str base, const char *relative, unsigned *links) {
    char path[PATH_MAX], target[PATH_MAX];
    int size =
        snprintf(path, sizeof path, "%.*s%s", relative[0] == '/' ? 0 : (int)base.len, base.ptr, relative);
    if (size >= PATH_MAX) return base.len > 0 && leads_to_server_file(STR(""), relative, links);
    for (size_t start = 0, end; start < (size_t)size; start = end + 1) {
        end = start + strcspn(path + start, "/");
        struct str folder = {path, start}, name = {path + start, end - start};
        if (strncmp(path + end, "/../", 4) == 0) continue; // The path leaves this folder again.
        if ((is_listed(name) && is_data_directory(folder)) || is_upload(folder, name)) return true;
        char separator = path[end];
        path[end] = '\0';
        ssize_t len = readlink(path, target, sizeof target - 1);
        path[end] = separator;
        if (len <= 0 || ++*links > LINKS_MAX) continue;
        target[len] = '\0';
        if (leads_to_server_file(folder, target, links)) return true;
    }
    return false;
}

// After a link, ".." leads to the parent of the link's target, which only the kernel's result shows.
static bool is_in_server_folder(const char *path) {
    const char *slash = strrchr(path, '/');
    char folder[PATH_MAX], resolved[PATH_MAX];
    if (slash == NULL || !str_copy((struct str){path, (size_t)(slash + 1 - path)}, folder, sizeof folder) ||
        realpath(folder, resolved) == NULL)
        return false;
    return snprintf(folder, sizeof folder, "%s%s", resolved, slash) < PATH_MAX &&
           leads_to_server_file(STR(""), folder, &(unsigned){0});
}

int server_files_protect(const char *path, struct err *err) {
    char here[PATH_MAX + 1];
    unsigned links = 0;
    size_t len = getcwd(here, PATH_MAX) != NULL ? strlen(here) : 0;
    if (len > 0) here[len++] = '/';
    if (!leads_to_server_file((struct str){here, len}, path, &links) && !is_in_server_folder(path)) return 0;
    return err_set(err, ERR_INVALID, "%s is one of a server's own files; choose another name or directory",
                   path);
}
