// Names, lists and rotates scheduled backups. See backup_files.h.
#include "store/backup/backup_files.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/secret.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NODE_FILE  "node.id" // in the data directory
#define PREFIX     "herald-"
#define UNFINISHED ".herald-%s-unfinished-" // SQLite's journal starts with the same words
#define STAMP_SIZE 17                       // "20270131T031500Z" and the terminator
#define LABEL_SIZE 65
#define PATH_SIZE  4200

// --- the node and the directory ----------------------------------------------------------------------------

// The file has one line, "ID PLACE".
int backup_files_node(const char *data, const char *place, char node[BACKUP_NODE_SIZE], struct err *err) {
    uint8_t id[(BACKUP_NODE_SIZE - 1) / 2];
    char path[PATH_SIZE], line[BACKUP_NAME_SIZE];
    struct buf text = {0};
    (void)snprintf(path, sizeof path, "%s/" NODE_FILE, data);
    size_t len = (size_t)snprintf(line, sizeof line, " %s\n", place);
    int rc = atomic_file_read(path, false, &text, err);
    bool known = rc == 0 && text.len == 2 * sizeof id + len &&
                 memcmp(text.data + 2 * sizeof id, line, len) == 0 &&
                 hex_read((struct str){text.data, 2 * sizeof id}, id, sizeof id);
    buf_free(&text);
    if (rc != 0 && err->code != ERR_ABSENT) return -1;
    if (!known) secret_random(id, sizeof id);
    hex_write(id, sizeof id, node);
    node[BACKUP_NODE_SIZE - 1] = '\0';
    (void)snprintf(line, sizeof line, "%s %s\n", node, place);
    return known ? 0 : atomic_file_write(path, 0600, str_of(line), err);
}

// The server's user owns the data directory, also when root runs --check. The systemd service can write only to
// directories that existed at its start.
static const char *advise_creation(const char *directory, const char *data, char text[BACKUP_REMEDY_SIZE]) {
    struct stat found;
    struct passwd entry, *known = NULL;
    char user[64] = "USER", strings[1024];
    if (stat(data, &found) == 0) {
        if (getpwuid_r(found.st_uid, &entry, strings, sizeof strings, &known) != 0 || known == NULL ||
            !str_copy(str_of(known->pw_name), user, sizeof user))
            (void)snprintf(user, sizeof user, "%u", (unsigned)found.st_uid);
    }
    (void)snprintf(
        text, BACKUP_REMEDY_SIZE,
        "mount the volume that holds the directory, or create the directory with install -d -o %s "
        "-m 700 '%.255s'; under systemd, then run systemctl restart herald; any other server notices the "
        "directory within seconds, without a reload",
        user, strlen(directory) > 255 || strchr(directory, '\'') ? "DIRECTORY" : directory);
    return text;
}

const char *backup_files_check(const char *directory, const char *data, char text[BACKUP_REMEDY_SIZE],
                               struct err *err) {
    struct stat found;
    int errnum = stat(directory, &found) != 0                 ? errno
                 : !S_ISDIR(found.st_mode)                    ? ENOTDIR
                 : access(directory, R_OK | W_OK | X_OK) != 0 ? errno
                                                              : 0;
    if (errnum == 0) return NULL;
    (void)err_set(err, ERR_SYSTEM, "cannot write to backup_dir: %s (%s)", strerror(errnum), directory);
    switch (errnum) {
    case ENOENT: return advise_creation(directory, data, text);
    case ENOTDIR: return "set backup_dir to a directory, and reload the server";
    case EROFS:
        return "mount the disk for writing; under systemd, run systemctl restart herald, and for a directory "
               "other than /var/backups/herald first add ReadWritePaths=DIRECTORY under [Service] with "
               "systemctl edit herald";
    case EACCES:
    case EPERM:
        return "give the directory to the user that runs heraldd (chown), and check that its volume is "
               "mounted; the systemd service cannot reach home directories";
    default: return "check the disk or the network mount that holds the directory";
    }
}

// --- names -------------------------------------------------------------------------------------------------

enum completeness { WITHOUT_FILES, INCOMPLETE, COMPLETE };
static const char *const suffixes[] = {
    [WITHOUT_FILES] = ".nofiles.backup", [INCOMPLETE] = ".incomplete.backup", [COMPLETE] = ".backup"};

static enum completeness completeness_of(const struct store_backup *backup) {
    if (backup->omits_files || (backup->files.missing > 0 && backup->files.saved == 0)) return WITHOUT_FILES;
    return backup->files.missing > 0 ? INCOMPLETE : COMPLETE;
}

struct file {
    char name[BACKUP_NAME_SIZE];
    int64_t at_ms;
    uint64_t number;
    enum completeness completeness;
};

static void format_name(const struct backup_series *series, const struct backup_order *order, uint64_t number,
                        struct backup_added *added) {
    char at[CLOCK_RFC3339_SIZE], label[LABEL_SIZE];
    clock_rfc3339(order->at_ms, at);
    (void)snprintf(label, sizeof label, "%s", order->name);
    for (char *c = label; *c; c++)
        if (!isalnum((unsigned char)*c) && *c != '.' && *c != '-') *c = '_';
    (void)snprintf(added->name, BACKUP_NAME_SIZE,
                   PREFIX "%.4s%.2s%.5s%.2s%.2sZ-%s-%s-%" PRIu64 "-%" PRIu64 "%s", at, at + 5, at + 8,
                   at + 14, at + 17, label, series->node, series->epoch, number,
                   suffixes[completeness_of(&added->backup)]);
}

// Returns true if `name` is the name of a backup of this series.
static bool parse_name(const struct backup_series *series, const char *name, struct file *file) {
    const size_t len = strlen(name), head = strlen(PREFIX) + STAMP_SIZE;
    char at[CLOCK_RFC3339_SIZE], owner[BACKUP_NODE_SIZE + 24];
    if (len <= head || len >= sizeof file->name || strncmp(name, PREFIX, strlen(PREFIX)) != 0) return false;
    const char *stamp = name + strlen(PREFIX), *number = strrchr(name, '-') + 1;
    const char *suffix = number + strcspn(number, ".");
    file->completeness = WITHOUT_FILES;
    while (file->completeness < COMPLETE && strcmp(suffix, suffixes[file->completeness]) != 0)
        file->completeness++;
    int owner_len = snprintf(owner, sizeof owner, "-%s-%" PRIu64 "-", series->node, series->epoch);
    if (strcmp(suffix, suffixes[file->completeness]) != 0 || number - (name + head) < owner_len ||
        memcmp(number - owner_len, owner, (size_t)owner_len) != 0)
        return false;
    (void)snprintf(at, sizeof at, "%.4s-%.2s-%.5s:%.2s:%.2s.000%.1s", stamp, stamp + 4, stamp + 6, stamp + 11,
                   stamp + 13, stamp + 15);
    memcpy(file->name, name, len + 1);
    return clock_parse(str_of(at), &file->at_ms) &&
           text_parse_u64((struct str){number, (size_t)(suffix - number)}, &file->number);
}

// --- listing -----------------------------------------------------------------------------------------------

struct listing {
    struct file *files; // the oldest first
    size_t count, capacity;
};

static int append(struct listing *listing, const struct file *file, struct err *err) {
    if (listing->count == listing->capacity) {
        size_t capacity = listing->capacity * 2 + 16;
        struct file *files = reallocarray(listing->files, capacity, sizeof *files);
        if (!files) return err_set(err, ERR_MEMORY, "out of memory");
        listing->files = files;
        listing->capacity = capacity;
    }
    listing->files[listing->count++] = *file;
    return 0;
}

static int compare_files(const void *one, const void *other) {
    const struct file *a = one, *b = other;
    return a->number == b->number ? strcmp(a->name, b->name) : a->number < b->number ? -1 : 1;
}

// Also removes the node's unfinished files. The caller frees listing->files, even on failure.
static int list(const struct backup_series *series, struct listing *listing, struct err *err) {
    char unfinished[BACKUP_NAME_SIZE], path[PATH_SIZE + NAME_MAX];
    int len = snprintf(unfinished, sizeof unfinished, UNFINISHED, series->node), rc = 0;
    *listing = (struct listing){0};
    DIR *directory = opendir(series->directory);
    if (!directory) return err_system(err, errno, "cannot read %s", series->directory);
    while (rc == 0) {
        struct file file = {0};
        struct stat found;
        errno = 0;
        const struct dirent *entry = readdir(directory);
        if (!entry && errno != 0) rc = err_system(err, errno, "cannot read %s", series->directory);
        if (!entry) break;
        (void)snprintf(path, sizeof path, "%s/%s", series->directory, entry->d_name);
        if (strncmp(entry->d_name, unfinished, (size_t)len) == 0)
            (void)unlink(path);
        else if (parse_name(series, entry->d_name, &file) && lstat(path, &found) == 0 &&
                 S_ISREG(found.st_mode))
            rc = append(listing, &file, err);
    }
    closedir(directory);
    if (listing->count > 1) qsort(listing->files, listing->count, sizeof *listing->files, compare_files);
    return rc;
}

int backup_files_latest(const struct backup_series *series, int64_t until_ms, int64_t *at_ms,
                        struct err *err) {
    struct listing listing;
    int rc = list(series, &listing, err);
    *at_ms = 0;
    for (size_t i = 0; i < listing.count; i++) {
        int64_t made_ms = listing.files[i].at_ms;
        if (made_ms <= until_ms && made_ms > *at_ms) *at_ms = made_ms;
    }
    free(listing.files);
    return rc;
}

// --- adding and rotating -----------------------------------------------------------------------------------

// `older` does not contain the backup that was just added, whose completeness is `best`.
static unsigned rotate(const char *directory, const struct listing *older, unsigned keep,
                       enum completeness best) {
    unsigned deleted = 0;
    for (size_t i = older->count; i-- > 0;) {
        char path[PATH_SIZE];
        bool is_best = older->files[i].completeness > best;
        if (is_best) best = older->files[i].completeness;
        if (is_best || i + keep > older->count) continue;
        (void)snprintf(path, sizeof path, "%s/%s", directory, older->files[i].name);
        if (unlink(path) == 0)
            deleted++;
        else if (errno != ENOENT)
            log_warn(L_MSG("cannot delete an old backup"), L_STR("why", strerror(errno)), L_STR("file", path),
                     L_STR("cure", "delete the file, or give it to the user that runs heraldd"));
    }
    return deleted;
}

static int publish(const char *unfinished, const char *directory, const char *name, struct err *err) {
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    if (rename(unfinished, path) != 0) return err_system(err, errno, "cannot create %s", path);
    if (atomic_file_sync_name(path) == 0) return 0;
    (void)err_system(err, errno, "cannot sync %s", directory);
    (void)unlink(path); // Otherwise every retry would add a file.
    return -1;
}

int backup_files_add(struct backup_series *series, const struct backup_order *order,
                     struct backup_added *added, struct err *err) {
    char unfinished[PATH_SIZE];
    const struct store_backup *made = &added->backup;
    const struct backup_request request = {.directory = order->data,
                                           .path = unfinished,
                                           .files = order->files,
                                           .stop = order->stop,
                                           .watch = order->watch};
    struct listing older;
    (void)snprintf(unfinished, sizeof unfinished, "%s/" UNFINISHED "%016" PRIx64, series->directory,
                   series->node, secret_random_u64());
    int rc = list(series, &older, err);
    if (rc == 0) rc = store_backup_verified(&request, &added->backup, err);
    if (rc == 0) {
        if (made->epoch != series->epoch) older.count = 0;
        series->epoch = made->epoch;
        format_name(series, order, older.count > 0 ? older.files[older.count - 1].number + 1 : 1, added);
        rc = publish(unfinished, series->directory, added->name, err);
    }
    if (rc == 0)
        added->deleted = rotate(series->directory, &older, order->keep, completeness_of(made));
    else
        (void)unlink(unfinished);
    free(older.files);
    return rc;
}
