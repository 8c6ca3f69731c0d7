// Lists and deletes the directories of saved databases. See saved.h.
#include "cluster/merge/saved.h"

#include "base/atomic_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_MOST (CONFLICTS_PATH + 32)
#define REMOVED   "merged" // the name of a directory while it is being deleted

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

void saved_lock(void) {
    pthread_mutex_lock(&mutex);
}

void saved_unlock(void) {
    pthread_mutex_unlock(&mutex);
}

// --- reasons -----------------------------------------------------------------------------------------------

static const char *const reason_names[] = {[SAVED_UNKNOWN] = "unknown",
                                           [SAVED_REJOIN] = "rejoin",
                                           [SAVED_DIVERGENCE] = "divergence",
                                           [SAVED_DAMAGE] = "damage"};

const char *saved_reason_name(enum saved_reason reason) {
    return reason_names[reason];
}

enum saved_reason saved_reason(const char *path) {
    char file[PATH_MOST];
    struct buf text = {0};
    struct err err;
    enum saved_reason reason = SAVED_UNKNOWN;
    (void)snprintf(file, sizeof file, "%s/reason", path);
    if (atomic_file_read(file, true, &text, &err) == 0)
        for (enum saved_reason one = SAVED_REJOIN; one <= SAVED_DAMAGE; one++)
            if (str_equal_text(buf_str(&text), reason_names[one])) reason = one;
    buf_free(&text);
    return reason;
}

int saved_write_reason(const char *path, enum saved_reason reason, struct err *err) {
    char file[PATH_MOST];
    (void)snprintf(file, sizeof file, "%s/journal", path);
    if (reason == SAVED_REJOIN && access(file, F_OK) == 0) return 0;
    (void)snprintf(file, sizeof file, "%s/reason", path);
    return atomic_file_write(file, 0600, str_of(reason_names[reason]), err);
}

// --- listing -----------------------------------------------------------------------------------------------

static int is_saved(const struct dirent *entry) {
    return strncmp(entry->d_name, "abandoned-", 10) == 0;
}

void saved_for_each(const char *home, bool (*each)(const char *path, void *context), void *context) {
    struct dirent **list = NULL;
    int count = scandir(home, &list, is_saved, versionsort);
    bool more = true;
    for (int i = 0; i < count; i++) {
        char path[CONFLICTS_PATH];
        more = more && (size_t)snprintf(path, sizeof path, "%s/%s", home, list[i]->d_name) < sizeof path &&
               each(path, context);
        free(list[i]);
    }
    free((void *)list);
}

uint64_t saved_bytes(const char *path) {
    uint64_t bytes = 0;
    struct stat file;
    DIR *directory = opendir(path);
    if (directory == NULL) return 0;
    int fd = dirfd(directory);
    for (const struct dirent *entry; fd >= 0 && (entry = readdir(directory)) != NULL;)
        if (fstatat(fd, entry->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(file.st_mode))
            bytes += (uint64_t)file.st_size;
    closedir(directory);
    return bytes;
}

// --- deleting ----------------------------------------------------------------------------------------------

static void remove_all(const char *directory) {
    char path[PATH_MOST + 256];
    struct dirent **list = NULL;
    int count = scandir(directory, &list, NULL, NULL);
    for (int i = 0; i < count; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", directory, list[i]->d_name);
        (void)unlink(path); // fails harmlessly for "." and ".."
        free(list[i]);
    }
    free((void *)list);
    (void)rmdir(directory);
}

int saved_remove(const char *path, struct err *err) {
    char removed[PATH_MOST];
    (void)snprintf(removed, sizeof removed, "%.*s/" REMOVED, (int)(strrchr(path, '/') - path), path);
    saved_lock();
    remove_all(removed);
    int rc = rename(path, removed) == 0 ? 0 : err_system(err, errno, "cannot remove %s", path);
    remove_all(removed);
    saved_unlock();
    return rc;
}

void saved_finish_removal(const char *home) {
    char removed[PATH_MOST];
    (void)snprintf(removed, sizeof removed, "%s/" REMOVED, home);
    saved_lock();
    remove_all(removed);
    saved_unlock();
}
