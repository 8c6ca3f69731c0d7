// Names, lists and rotates scheduled backups. See backup_files.h.
#include "store/backup/backup_files.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/secret.h"
#include "base/user_name.h"
#include "store/backup/shared_copies.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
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
#define PATH_SIZE  BACKUP_PATH_SIZE

// --- the node and the directory ----------------------------------------------------------------------------

bool backup_series_equal(const struct backup_series *a, const struct backup_series *b) {
    struct stat x, y;
    return a->epoch == b->epoch && strcmp(a->node, b->node) == 0 &&
           (strcmp(a->directory, b->directory) == 0 ||
            (stat(a->directory, &x) == 0 && stat(b->directory, &y) == 0 && x.st_dev == y.st_dev &&
             x.st_ino == y.st_ino));
}

bool backup_files_default_folder(const char *data, char path[BACKUP_PATH_SIZE]) {
    struct stat folder, parent;
    (void)snprintf(path, BACKUP_PATH_SIZE, "%s/" BACKUP_DEFAULT_FOLDER, data);
    return lstat(path, &folder) == 0 && S_ISDIR(folder.st_mode) && stat(data, &parent) == 0 &&
           folder.st_dev == parent.st_dev;
}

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

// The server's user owns the data directory, also when root runs --check.
static const char *advise_creation(const char *directory, const char *data, char text[BACKUP_REMEDY_SIZE]) {
    struct stat found;
    char user[USER_NAME_SIZE] = "USER";
    if (stat(data, &found) == 0) (void)user_name(found.st_uid, user);
    (void)snprintf(text, BACKUP_REMEDY_SIZE,
                   "mount the volume that holds the directory, or create the directory with install -d -o %s "
                   "-m 700 '%.255s'; the server notices the directory within seconds, without a reload",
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
        return "mount the disk for writing, or choose another directory; the systemd service cannot write "
               "below /etc and /usr";
    case EACCES:
    case EPERM:
        (void)snprintf(text, BACKUP_REMEDY_SIZE,
                       "check that the directory's volume is mounted, and run chown %u on the directory if "
                       "that is the server's user; the "
                       "systemd service cannot reach home directories",
                       (unsigned)geteuid());
        return text;
    default: return "check the disk or the network mount that holds the directory";
    }
}

// --- names -------------------------------------------------------------------------------------------------

static const char *const suffixes[] = {[BACKUP_WITHOUT_FILES] = ".nofiles.backup",
                                       [BACKUP_INCOMPLETE] = ".incomplete.backup",
                                       [BACKUP_COMPLETE] = ".backup"};

static enum backup_completeness completeness_of(const struct store_backup *backup) {
    if (backup->omits_files || (backup->files.missing > 0 && backup->files.saved == 0))
        return BACKUP_WITHOUT_FILES;
    return backup->files.missing > 0 ? BACKUP_INCOMPLETE : BACKUP_COMPLETE;
}

struct file {
    char name[BACKUP_NAME_SIZE];
    int64_t at_ms;
    uint64_t number, size;
    bool is_deleted, is_surplus;
    enum backup_completeness completeness;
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
    file->completeness = BACKUP_WITHOUT_FILES;
    while (file->completeness < BACKUP_COMPLETE && strcmp(suffix, suffixes[file->completeness]) != 0)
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

enum backup_entry backup_files_identify(const char *name, struct backup_series *series) {
    const size_t node_len = BACKUP_NODE_SIZE - 1;
    struct shared_folder folder;
    struct file file;
    const bool is_file = strncmp(name, PREFIX, strlen(PREFIX)) == 0;
    const char *end = is_file ? strrchr(name, '-') : name + strlen(name);
    const char *dash = memrchr(name, '-', (size_t)(end - name));
    if (dash == NULL || (size_t)(dash - name) < node_len ||
        !text_parse_u64((struct str){dash + 1, (size_t)(end - dash - 1)}, &series->epoch))
        return BACKUP_ENTRY_OTHER;
    (void)str_copy((struct str){dash - node_len, node_len}, series->node, sizeof series->node);
    if (is_file) return parse_name(series, name, &file) ? BACKUP_ENTRY_FILE : BACKUP_ENTRY_OTHER;
    shared_folder_locate(&folder, series->directory, series->node, series->epoch);
    return strcmp(name, folder.name) == 0 ? BACKUP_ENTRY_SHARED : BACKUP_ENTRY_OTHER;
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
        if (strncmp(entry->d_name, unfinished, (size_t)len) == 0) {
            (void)unlink(path);
        } else if (parse_name(series, entry->d_name, &file) && lstat(path, &found) == 0 &&
                   S_ISREG(found.st_mode)) {
            file.size = (uint64_t)found.st_size;
            rc = append(listing, &file, err);
        }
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

// --- shared copies -----------------------------------------------------------------------------------------

// Returns true if an unreadable file may list copies in the folder, such as a backup that root has copied.
static bool may_need_copies(const struct shared_folder *folder, const char *path, const char *name) {
    struct stat found;
    const bool is_of_other_series = fnmatch(PREFIX "[0-9]*T*Z-*-*-*-*", name, 0) == 0 &&
                                    strstr(name, folder->name + strlen(BACKUP_FOLDER_PREFIX)) == NULL;
    if (is_of_other_series || fnmatch("*.backup", name, 0) != 0) return false;
    return stat(path, &found) == 0 ? S_ISREG(found.st_mode) : errno != ENOENT;
}

static bool is_surplus(const struct listing *listing, const char *name) {
    for (size_t i = 0; listing != NULL && i < listing->count; i++)
        if (listing->files[i].is_surplus && strcmp(listing->files[i].name, name) == 0) return true;
    return false;
}

// Collects the records of all copies that the files in the directory list. It skips the surplus of `listing`, unless that
// is NULL.
static int read_lists(const struct backup_series *series, const struct shared_folder *folder,
                      const struct listing *listing, struct buf *records, char unreadable[BACKUP_NAME_SIZE],
                      struct err *err) {
    char path[PATH_SIZE + NAME_MAX];
    int rc = 0;
    DIR *directory = opendir(series->directory);
    if (directory == NULL) return err_system(err, errno, "cannot read %s", series->directory);
    while (rc >= 0) {
        errno = 0;
        const struct dirent *entry = readdir(directory);
        if (entry == NULL && errno != 0) rc = err_system(err, errno, "cannot read %s", series->directory);
        if (entry == NULL) break;
        if (strstr(entry->d_name, ".backup") == NULL || is_surplus(listing, entry->d_name)) continue;
        (void)snprintf(path, sizeof path, "%s/%s", series->directory, entry->d_name);
        rc = shared_lists_read(folder, path, records, err);
        if (rc == 0 && may_need_copies(folder, path, entry->d_name))
            (void)snprintf(unreadable, BACKUP_NAME_SIZE, "%.*s", BACKUP_NAME_SIZE - 1, entry->d_name);
    }
    closedir(directory);
    return rc < 0 ? -1 : 0;
}

int backup_files_health(const struct backup_series *series, struct backup_health *health, struct err *err) {
    struct listing listing;
    struct shared_folder folder;
    struct buf records = {0};
    int rc = list(series, &listing, err);
    *health = (struct backup_health){
        .newest = listing.count > 0 ? listing.files[listing.count - 1].completeness : BACKUP_COMPLETE};
    free(listing.files);
    shared_folder_locate(&folder, series->directory, series->node, series->epoch);
    if (rc == 0) rc = read_lists(series, &folder, NULL, &records, health->unreadable, err);
    if (rc == 0) health->lost_copies = shared_lists_count_lost(&folder, buf_str(&records));
    if (access(folder.path, F_OK) != 0) health->unreadable[0] = '\0';
    buf_free(&records);
    return rc;
}

// Also collects the records of the copies that stay.
static int prune(const struct backup_series *series, const struct shared_folder *folder, struct buf *records,
                 struct err *err) {
    char unreadable[BACKUP_NAME_SIZE] = "";
    // A power failure must not bring back a deleted backup without its copies.
    if (atomic_file_sync_name(folder->path) != 0)
        return err_system(err, errno, "cannot sync %s", series->directory);
    if (read_lists(series, folder, NULL, records, unreadable, err) != 0) return -1;
    return unreadable[0] == '\0' ? shared_lists_prune(folder, buf_str(records), err) : 0;
}

int backup_files_prune(const struct backup_series *series, struct err *err) {
    struct shared_folder folder;
    struct buf records = {0};
    shared_folder_locate(&folder, series->directory, series->node, series->epoch);
    int rc = access(folder.path, F_OK) == 0 ? prune(series, &folder, &records, err) : 0;
    buf_free(&records);
    return rc;
}

// Deletes the unused copies, and verifies those that the new backup `name` does not list. This continues after
// `backup_files` has changed, until the last shared backup is gone.
static int rotate_copies(const struct backup_series *series, const struct backup_request *request,
                         const char *name, struct err *err) {
    char path[PATH_SIZE];
    struct shared_run run = {.request = request};
    struct buf records = {0}, verified = {0};
    shared_folder_locate(&run.folder, series->directory, series->node, series->epoch);
    if (access(run.folder.path, F_OK) != 0) return 0;
    (void)snprintf(path, sizeof path, "%s/%s", series->directory, name);
    const bool prune_failed = prune(series, &run.folder, &records, err) != 0;
    int rc = shared_lists_read(&run.folder, path, &verified, err) < 0 ? -1 : 0;
    shared_lists_subtract(&records, buf_str(&verified));
    if (rc == 0) rc = shared_copies_maintain(&run, buf_str(&records), err);
    buf_free(&records);
    buf_free(&verified);
    return prune_failed ? -1 : rc;
}

// --- adding and rotating -----------------------------------------------------------------------------------

struct adding {
    const struct backup_series *series;
    struct listing older; // without the new backup
    struct backup_added *added;
};

static bool delete_backup(struct adding *adding, struct file *file) {
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", adding->series->directory, file->name);
    file->is_deleted = unlink(path) == 0;
    if (!file->is_deleted && errno != ENOENT)
        log_warn(L_MSG("cannot delete an old backup"), L_STR("why", strerror(errno)), L_STR("file", path),
                 L_STR("cure", "delete the file, or give it to the user that runs heraldd"));
    adding->added->deleted += file->is_deleted;
    return file->is_deleted;
}

// Checks the backup's checksum, and that its shared copies exist.
static bool is_restorable(const struct backup_series *series, const struct backup_request *request,
                          const struct file *file) {
    char path[PATH_SIZE];
    struct shared_folder folder;
    struct buf records = {0};
    (void)snprintf(path, sizeof path, "%s/%s", series->directory, file->name);
    shared_folder_locate(&folder, series->directory, series->node, series->epoch);
    const bool has_copies = shared_lists_read(&folder, path, &records, NULL) == 1 &&
                            shared_lists_count_lost(&folder, buf_str(&records)) == 0;
    buf_free(&records);
    if (has_copies && store_backup_is_intact(request, path)) return true;
    if (backup_note_progress(request, NULL) == 0)
        log_warn(L_MSG("keeping older backups, because a backup is damaged or unreadable"),
                 L_STR("file", path), L_STR("cure", "check the disk and the permissions of backup_dir"));
    return false;
}

static bool delete_early(struct adding *adding, struct file *file) {
    if (!delete_backup(adding, file)) return false;
    log_warn(L_MSG("deleted an old backup early, because disk space is short"), L_STR("file", file->name),
             L_STR("cure", "free some disk space, lower backup_keep, use backup_files = shared, or set "
                           "backup_dir to another disk"));
    return true;
}

// Deletes only backups with files that precede the newest complete backup, because an incomplete backup can have a
// file's last copy. Deletes nothing if the files would still not fit.
static void free_space(const struct backup_request *request, uint64_t needed, uint64_t wanted) {
    struct adding *adding = request->context;
    struct listing *older = &adding->older;
    uint64_t available = 0, freed = 0;
    size_t kept = 0;
    for (size_t i = 0; i < older->count; i++)
        if (older->files[i].completeness == BACKUP_COMPLETE) kept = i;
    for (size_t i = 0; i < kept; i++)
        if (older->files[i].completeness != BACKUP_WITHOUT_FILES) available += older->files[i].size;
    if (available == 0 || available < needed || adding->added->backup.epoch != adding->series->epoch ||
        !is_restorable(adding->series, request, &older->files[kept]))
        return;
    for (size_t i = 0; i < kept && freed < wanted; i++)
        if (older->files[i].completeness != BACKUP_WITHOUT_FILES && delete_early(adding, &older->files[i]))
            freed += older->files[i].size;
}

// An older backup makes its predecessors unnecessary only if it can still be restored.
static void rotate(const struct backup_request *request, unsigned keep) {
    struct adding *adding = request->context;
    enum backup_completeness best = completeness_of(&adding->added->backup);
    unsigned count = 1;
    for (size_t i = adding->older.count; i-- > 0;) {
        struct file *file = &adding->older.files[i];
        if (file->is_deleted) continue;
        count++;
        if (file->completeness <= best && count > keep)
            (void)delete_backup(adding, file);
        else if (file->completeness > best && i > 0 && is_restorable(adding->series, request, file))
            best = file->completeness;
    }
}

static uint64_t next_number(const struct listing *older) {
    return older->count > 0 ? older->files[older->count - 1].number + 1 : 1;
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
    struct adding adding = {.series = series, .added = added};
    *added = (struct backup_added){0};
    (void)snprintf(unfinished, sizeof unfinished, "%s/" UNFINISHED "%016" PRIx64, series->directory,
                   series->node, secret_random_u64());
    int rc = list(series, &adding.older, err);
    const struct backup_request request = {.directory = order->data,
                                           .path = unfinished,
                                           .files = order->files,
                                           .stop = order->stop,
                                           .watch = order->watch,
                                           .shared = order->shared,
                                           .backup_dir = series->directory,
                                           .node = series->node,
                                           .number = next_number(&adding.older),
                                           .free_space = order->is_extra ? NULL : free_space,
                                           .context = &adding};
    if (rc == 0) rc = store_backup_verified(&request, &added->backup, err);
    if (rc == 0 && order->is_extra && completeness_of(&added->backup) != BACKUP_COMPLETE) {
        (void)unlink(unfinished);
        free(adding.older.files);
        return 0;
    }
    if (rc == 0) {
        if (added->backup.epoch != series->epoch) adding.older.count = 0;
        series->epoch = added->backup.epoch;
        format_name(series, order, next_number(&adding.older), added);
        rc = publish(unfinished, series->directory, added->name, err);
    }
    if (rc == 0)
        rotate(&request, order->keep);
    else
        (void)unlink(unfinished);
    free(adding.older.files);
    // The backup exists, so this is no failure. Retries would quickly rotate all older backups away.
    if (rc == 0 && rotate_copies(series, &request, added->name, err) != 0) added->rotation_error = *err;
    return rc;
}

// --- giving way to messages and uploads --------------------------------------------------------------------

// A backup is surplus if a newer one is at least as complete. With a request, the newer one must also be restorable.
static void mark_surplus(const struct backup_series *series, const struct backup_request *request,
                         struct listing *listing) {
    int best = -1;
    for (size_t i = listing->count; i-- > 0;) {
        struct file *file = &listing->files[i];
        file->is_surplus = (int)file->completeness <= best;
        if (!file->is_surplus && i > 0 && (request == NULL || is_restorable(series, request, file)))
            best = (int)file->completeness;
    }
}

// Returns the size of the shared copies that only the surplus lists.
static uint64_t measure_copies(const struct backup_series *series, const struct listing *listing) {
    char unreadable[BACKUP_NAME_SIZE] = "";
    struct shared_folder folder;
    struct buf all = {0}, kept = {0};
    struct backup_record record;
    uint64_t bytes = 0;
    shared_folder_locate(&folder, series->directory, series->node, series->epoch);
    if (access(folder.path, F_OK) == 0 && read_lists(series, &folder, NULL, &all, unreadable, NULL) == 0 &&
        read_lists(series, &folder, listing, &kept, unreadable, NULL) == 0 && unreadable[0] == '\0') {
        shared_lists_subtract(&all, buf_str(&kept));
        for (size_t at = 0; at < all.len; at += BACKUP_RECORD_SIZE)
            if (backup_record_decode(all.data + at, &record)) bytes += record.size;
    }
    buf_free(&all);
    buf_free(&kept);
    return bytes;
}

static uint64_t measure_surplus(const struct backup_series *series, const struct listing *listing) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < listing->count; i++)
        if (listing->files[i].is_surplus && !listing->files[i].is_deleted) bytes += listing->files[i].size;
    return bytes > 0 ? bytes + measure_copies(series, listing) : 0;
}

uint64_t backup_files_surplus(const struct backup_series *series) {
    struct listing listing;
    if (list(series, &listing, NULL) == 0) mark_surplus(series, NULL, &listing);
    const uint64_t bytes = measure_surplus(series, &listing);
    free(listing.files);
    return bytes;
}

uint64_t backup_files_trim(const struct backup_series *series, const struct backup_request *request,
                           uint64_t needed) {
    struct backup_added added = {0};
    struct adding adding = {.series = series, .added = &added};
    struct listing *listing = &adding.older;
    struct err err;
    if (list(series, listing, NULL) == 0) mark_surplus(series, request, listing);
    const uint64_t before = measure_surplus(series, listing);
    uint64_t left = before;
    for (size_t i = 0; i < listing->count && left + needed > before; i++)
        if (listing->files[i].is_surplus && delete_early(&adding, &listing->files[i]))
            left = measure_surplus(series, listing);
    free(listing->files);
    if (left < before && backup_files_prune(series, &err) != 0)
        log_warn(L_MSG("cannot delete the files of old backups"), L_STR("why", err.text));
    return left < before ? before - left : 0;
}
