// Restores a backup into a data directory. The work is done in a subdirectory. At the end its files are moved
// into place, the database last.
#include "store/backup/restore_private.h"

#include "base/atomic_file.h"
#include "store/backup/image.h"
#include "store/directory/directory.h"
#include "store/directory/lapses.h"
#include "store/internal.h"
#include "store/journal.h"
#include "store/messages/messages.h"
#include "store/messages/missed_mail.h"
#include "store/messages/webhooks_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define HOME      "restoring"
#define SCRATCH   "earlier" // within HOME
#define PATH_MOST 4200

struct restoring {
    const struct store_restore *how;
    struct store_restored *restored;
    int directory, lock;
    struct restore_files files;
    struct buf list; // the encoded list of a shared backup, or empty
    // When restoring a copy of state.db: `log` is its write-ahead log, and `quiet` is its lock file, held so
    // that no server writes to the copy.
    int log, quiet;
    bool sealed;                                // The file has a checksum trailer.
    char home[PATH_MOST], roll[PATH_MOST + 16]; // DIRECTORY/restoring, and the database in it
};

// --- the data directory ------------------------------------------------------------------------------------

// A folder `cluster` without a membership remains from a join that was interrupted.
static int check_directory(const struct restoring *restoring, struct err *err) {
    const char *directory = restoring->how->directory;
    if (data_has(directory, "cluster/member.json") || data_has(directory, "cluster/left.json"))
        return err_set(err, ERR_EXISTS,
                       "%s belongs to a cluster node: to restore the cluster, first stop every node and run "
                       "herald cluster reset on each",
                       directory);
    if (data_has(directory, RESET_UNFINISHED))
        return err_set(err, ERR_EXISTS,
                       "a command was interrupted while it set the database of %s aside: finish that with "
                       "herald cluster reset, and repeat the restore",
                       directory);
    restoring->restored->replaces = data_has_database(restoring->directory);
    if (!restoring->restored->replaces || restoring->how->confirm != NULL) return 0;
    return err_set(err, ERR_EXISTS,
                   "%s already contains a database: add --yes to set it aside, or choose another directory",
                   directory);
}

// Removes the working subdirectory, including anything left by an earlier restore that was killed.
static void clear(struct restoring *restoring) {
    data_remove_scratch(restoring->directory, HOME "/" SCRATCH);
    data_remove_scratch(restoring->directory, HOME);
    restore_files_clear(&restoring->files);
}

static int enter(struct restoring *restoring, struct err *err) {
    const char *directory = restoring->how->directory;
    int len = snprintf(restoring->home, sizeof restoring->home, "%s/" HOME, directory);
    if (len < 0 || (size_t)len >= sizeof restoring->home)
        return err_set(err, ERR_INVALID, "the path of the data directory is too long");
    (void)snprintf(restoring->roll, sizeof restoring->roll, "%s/" STORE_FILE, restoring->home);
    if (atomic_file_directory(directory, err) != 0) return -1;
    restoring->directory = store_enter(directory, &restoring->lock, err);
    if (restoring->directory < 0 || data_lock_for_command(restoring->directory, directory, err) != 0 ||
        check_directory(restoring, err) != 0)
        return -1;
    restoring->files = (struct restore_files){
        .how = restoring->how, .directory = restoring->directory, .folder = -1, .staged = -1};
    clear(restoring);
    return atomic_file_directory(restoring->home, err);
}

// --- the source's write-ahead log --------------------------------------------------------------------------

// Opens the write-ahead log next to the source file, if there is one. Unless the server shut down cleanly,
// its latest changes are only in that log.
static int find_log(struct restoring *restoring, struct err *err) {
    // SQLite puts the write-ahead log next to the real file, so resolve symbolic links.
    char *path = restoring->how->path ? realpath(restoring->how->path, NULL) : NULL;
    char beside[PATH_MOST + 16];
    int len = path ? snprintf(beside, sizeof beside, "%s-wal", path) : 0;
    char *name = path ? strrchr(path, '/') : NULL;
    if (!name || len >= (int)sizeof beside || access(beside, F_OK) != 0) {
        free(path);
        return 0;
    }
    restoring->log = open(beside, O_RDONLY | O_CLOEXEC);
    int rc = restoring->log >= 0 ? 0 : err_system(err, errno, "cannot read the write-ahead log %s", beside);
    (void)snprintf(beside, sizeof beside, "%.*s/lock", (int)(name - path), path);
    restoring->quiet = open(beside, O_RDONLY | O_CLOEXEC);
    if (rc == 0 && restoring->quiet >= 0 && flock(restoring->quiet, LOCK_SH | LOCK_NB) != 0)
        rc = err_set(
            err, ERR_BUSY,
            "a running server is writing to %s: back it up with herald backup FILE, or stop the server",
            path);
    free(path);
    return rc;
}

// --- the backup file ---------------------------------------------------------------------------------------

// Copies the input to `fd` until `end` bytes of it have been read, or until it ends.
static int copy_until(struct restore_input *input, uint64_t end, int fd, struct err *err) {
    struct str bytes;
    while (input->check.size < end) {
        if (restore_read(input, end - input->check.size, &bytes, err) != 0) return -1;
        if (bytes.len == 0) break;
        if (atomic_file_write_all(fd, bytes) != 0) return restore_write_failed(input->how, errno, err);
    }
    return 0;
}

static int take_log(const struct restoring *restoring, struct restore_input *input, struct err *err) {
    char path[PATH_MOST + 32];
    (void)snprintf(path, sizeof path, "%s-wal", restoring->roll);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return err_system(err, errno, "cannot write %s", path);
    input->fd = restoring->log;
    int rc = copy_until(input, UINT64_MAX, fd, err);
    close(fd);
    return rc;
}

// Reads the rest of a shared backup, and copies its trailer to `fd`.
static int take_list(struct buf *list, struct restore_input *input, int fd, struct err *err) {
    struct str bytes;
    do {
        if (restore_read(input, RESTORE_PIECE, &bytes, err) != 0) return -1;
        if (buf_append_str(list, bytes) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    } while (bytes.len > 0 && list->len <= BACKUP_LIST_MAX + BACKUP_SEAL_SIZE);
    if (bytes.len > 0 || list->len <= BACKUP_SEAL_SIZE) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    if (atomic_file_write_all(fd,
                              (struct str){list->data + list->len - BACKUP_SEAL_SIZE, BACKUP_SEAL_SIZE}) != 0)
        return restore_write_failed(input->how, errno, err);
    buf_truncate(list, list->len - BACKUP_SEAL_SIZE);
    return 0;
}

// Copies the database and the trailer to `fd`, and takes the uploaded files or their list from between them. Returns 1
// if there are files or a list, 0 if not, or -1.
static int split_input(struct restoring *restoring, struct restore_input *input, int fd, struct err *err) {
    char head[BACKUP_HEAD_SIZE] = {0};
    struct str bytes;
    if (restore_read(input, sizeof head, &bytes, err) != 0) return -1;
    memcpy(head, bytes.ptr, bytes.len);
    if (atomic_file_write_all(fd, bytes) != 0) return restore_write_failed(input->how, errno, err);
    if (copy_until(input, backup_database_size(head), fd, err) != 0 ||
        restore_read(input, BACKUP_MARK_SIZE, &bytes, err) != 0)
        return -1;
    if (str_equal_text(bytes, BACKUP_LIST_MARK))
        return take_list(&restoring->list, input, fd, err) == 0 ? 1 : -1;
    bool has_files = str_equal_text(bytes, BACKUP_FILES_MARK);
    if (has_files && restore_files_unpack(&restoring->files, input, err) != 0) return -1;
    if (!has_files && atomic_file_write_all(fd, bytes) != 0)
        return restore_write_failed(input->how, errno, err);
    return copy_until(input, UINT64_MAX, fd, err) == 0 ? has_files : -1;
}

// Verifies the bytes that it copies, so that another process cannot change the backup in between.
static int copy_backup(struct restoring *restoring, struct restore_input *input, int fd, struct err *err) {
    struct backup_summary summary;
    int has_files = split_input(restoring, input, fd, err);
    int sealed = has_files < 0 ? -1 : backup_check_end(&input->check, &summary, err);
    if (sealed < 0) return -1;
    if (sealed == 0 && has_files == 1) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    if (sealed == 0) return restoring->log >= 0 ? take_log(restoring, input, err) : 0;
    restoring->sealed = true;
    off_t end = lseek(fd, 0, SEEK_END);
    if (end >= 0 && end < (off_t)BACKUP_SEAL_SIZE) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    if (end < 0 || ftruncate(fd, end - (off_t)BACKUP_SEAL_SIZE) != 0)
        return restore_write_failed(restoring->how, errno, err);
    return 0;
}

static int take_file(struct restoring *restoring, struct err *err) {
    struct restore_input *input = calloc(1, sizeof *input);
    if (input == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    input->how = restoring->how;
    input->fd = restoring->how->from;
    int fd = open(restoring->roll, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    int rc = fd >= 0 ? copy_backup(restoring, input, fd, err)
                     : err_system(err, errno, "cannot write %s", restoring->roll);
    if (fd >= 0) close(fd);
    free(input);
    return rc;
}

static int check_image(const struct restoring *restoring, struct err *err) {
    struct store_image image;
    struct err why = {0};
    if (store_image_check(restoring->roll, &image, &why) == 0) {
        restoring->restored->schema = image.schema;
        return 0;
    }
    if (why.code == ERR_VERSION)
        return err_set(err, ERR_VERSION,
                       "the backup was created by a newer Herald: restore it with that version");
    if (why.code == ERR_MEMORY) return err_set(err, ERR_MEMORY, "out of memory");
    return err_set(err, ERR_INVALID, BACKUP_INVALID);
}

static int take_shared_files(struct restoring *restoring, struct err *err) {
    struct backup_list list;
    if (restoring->list.len == 0 || restoring->how->without_files) return 0;
    if (!backup_list_decode(buf_str(&restoring->list), &list))
        return err_set(err, ERR_INVALID, BACKUP_INVALID);
    return restore_files_fetch(&restoring->files, &list, restoring->restored, err);
}

// --- the TLS key and certificate ---------------------------------------------------------------------------

static int write_paper(const struct restoring *restoring, struct store *store, const char *name,
                       struct err *err) {
    struct row row = {.store = store};
    struct str bytes = {0};
    char path[PATH_MOST + 32];
    (void)snprintf(path, sizeof path, "%s/%s", restoring->home, name);
    int rc = sqlite3_prepare_v2(store->db, "SELECT bytes FROM backup_papers WHERE name = ?1", -1,
                                &row.statement, NULL);
    if (rc == SQLITE_OK) ROW_BIND(&row, AS_TEXT(name));
    if (rc != SQLITE_OK)
        rc = store_refused(store, rc, err);
    else if (row_next(&row, err) != 1 || !row_str(&row, 0, &bytes))
        rc = err_set(err, ERR_INVALID, "the backup is damaged: %s is missing", name);
    else
        rc = atomic_file_write(path, 0600, bytes, err);
    (void)sqlite3_finalize(row.statement);
    return rc;
}

static int take_papers(const struct restoring *restoring, struct store *store, struct err *err) {
    int64_t found;
    if (store_ask(store, "SELECT count(*) FROM sqlite_schema WHERE name = 'backup_papers'", &found, err) != 0)
        return -1;
    restoring->restored->papers = found > 0;
    for (size_t i = 0; i < STORE_PAPERS && found > 0; i++)
        if (write_paper(restoring, store, store_papers[i], err) != 0) return -1;
    return found > 0 ? store_exec(store, "PRAGMA secure_delete = ON; DROP TABLE backup_papers", err) : 0;
}

// --- the database ------------------------------------------------------------------------------------------

// Dates the backup. A file without a trailer may be a backup that was copied into place and then used, so its
// table backup_made does not count.
static int take_time(const struct restoring *restoring, struct store *store, struct err *err) {
    int64_t found, *at_ms = &restoring->restored->at_ms;
    if (store_ask(store, "SELECT count(*) FROM sqlite_schema WHERE name = 'backup_made'", &found, err) != 0)
        return -1;
    if (found > 0 && restoring->sealed && store_ask(store, "SELECT at_ms FROM backup_made", at_ms, err) != 0)
        return -1;
    if (*at_ms == 0 &&
        store_ask(
            store,
            "SELECT max(at_ms, ifnull((SELECT at_ms FROM messages ORDER BY id DESC LIMIT 1), 0)) FROM meta",
            at_ms, err) != 0)
        return -1;
    return found > 0 ? store_exec(store, "DROP TABLE backup_made", err) : 0;
}

// Gives the restored database a new history number (epoch), even if the same backup was restored before. Also
// ends all sessions and sign-up links, because they may have been ended after the backup was taken. For the same
// reason it deletes the signing and encryption keys, which a plain copy of state.db contains. It pauses the
// outgoing webhooks and forgets all back-channel logouts, so that a trial restore does not call the receivers of
// the original server. It forgets the files that the original server had yet to unlink, because another backup
// may need them. It skips the Unix numbers that may have been assigned since the backup.
static int begin_anew(const struct restoring *restoring, struct store *store, struct err *err) {
    const struct store_journal none = {0};
    if (store_begin(store, err) != 0) return -1;
    store->meta.epoch = epoch_next(store->meta.epoch, restoring->how->now_ms);
    store->changed = true;
    restoring->restored->paused_webhooks = webhooks_pause_restored(store, err);
    if (restoring->restored->paused_webhooks >= 0 && sessions_forget(store, err) == 0 &&
        STORE_RUN(store, STATEMENT_LOGOUTS_FORGET, err) == 0 && missed_skip_restored(store, err) == 0 &&
        STORE_RUN(store, STATEMENT_SIGNUPS_END, err) == 0 &&
        lapses_note_restore(store, restoring->how->now_ms, err) == 0 &&
        STORE_RUN(store, STATEMENT_UNIX_SKIP_RESTORED, err) == 0 &&
        store_exec(store, "PRAGMA secure_delete = ON; DELETE FROM keys; DELETE FROM deleted_files", err) ==
            0 &&
        store_journal_begin(store, &none, err) == 0 && store_commit(store, err) == 0)
        return 0;
    store_rollback(store);
    return -1;
}

static int tell(const struct restoring *restoring, struct store *store, struct err *err) {
    struct store_restored *restored = restoring->restored;
    struct store_meta meta;
    if (store_meta(store, &meta, err) != 0) return -1;
    restored->epoch = meta.epoch;
    restored->clock = meta.clock;
    restored->accounts = meta.accounts;
    restored->settings = meta.settings;
    restored->tokens = meta.tokens;
    _Static_assert(MESSAGE_POSTED == 1, "the query needs this value");
    if (store_ask(store,
                  "SELECT count(*) FROM messages m CROSS JOIN rooms r ON r.id = m.room "
                  "WHERE m.kind = 1 AND m.id > max(r.cleared, r.expired) AND NOT " MESSAGE_IS_PURGED,
                  &restored->messages, err) != 0)
        return -1;
    if (store_ask(store, "SELECT count(*) FROM apps", &restored->apps, err) != 0) return -1;
    if (store_ask(store, "SELECT count(*) FROM unix_entries", &restored->unix_entries, err) != 0) return -1;
    int has_admin = store_has_admin(store, err);
    restored->has_admin = has_admin == 1;
    return has_admin < 0 ? -1 : 0;
}

static int replay(const struct restoring *restoring, struct store *store, struct err *err) {
    char scratch[PATH_MOST + 16];
    (void)snprintf(scratch, sizeof scratch, "%s/" SCRATCH, restoring->home);
    const struct replay_request request = {.directory = restoring->how->directory,
                                           .scratch = scratch,
                                           .backup_ms = restoring->restored->at_ms,
                                           .only_lists = restoring->how->is_exact};
    return replay_ended_access(store, &request, &restoring->restored->replay, err);
}

static int confirm(const struct restoring *restoring, struct err *err) {
    const struct store_restore *how = restoring->how;
    const struct store_restored *restored = restoring->restored;
    if (!restored->replaces && (restored->replay.unreadable.len == 0 || how->is_exact)) return 0;
    if (how->confirm == NULL)
        return err_set(err, ERR_EXISTS, "nothing was changed: add --yes to restore the backup anyway");
    return how->confirm(how->context, restored) ? 0 : err_set(err, ERR_BUSY, "the restore was cancelled");
}

static int make_roll(struct restoring *restoring, struct err *err) {
    struct stat log;
    char path[PATH_MOST + 32];
    struct store *store = store_open_writer(restoring->home, err); // migrates an older schema
    if (!store) return -1;
    int rc = store_check_schema(store, err) == 0 && take_papers(restoring, store, err) == 0 &&
                     take_time(restoring, store, err) == 0 && replay(restoring, store, err) == 0 &&
                     begin_anew(restoring, store, err) == 0
                 ? tell(restoring, store, err)
                 : -1;
    if (rc == 0) rc = confirm(restoring, err);
    // The files come last, so that few failures can leave them behind.
    if (rc == 0) rc = restore_files_place(&restoring->files, store, restoring->restored, err);
    store_close(store);
    (void)snprintf(path, sizeof path, "%s-wal", restoring->roll);
    // No other process has the database open, so closing it removes the write-ahead log unless the disk
    // failed.
    if (rc == 0 && stat(path, &log) == 0)
        rc = err_set(err, ERR_STORAGE, "cannot write to the disk (%s)", path);
    return rc;
}

// --- moving the files into place ---------------------------------------------------------------------------

// When running as root, gives a restored file to the owner of the data directory.
static int give(const struct restoring *restoring, const char *name, struct err *err) {
    struct stat stat;
    if (geteuid() != 0) return 0;
    if (fstat(restoring->directory, &stat) == 0 &&
        fchownat(restoring->directory, name, stat.st_uid, stat.st_gid, AT_SYMLINK_NOFOLLOW) == 0)
        return 0;
    return err_system(err, errno, "cannot change the owner of %s/%s to the directory's owner",
                      restoring->how->directory, name);
}

static int move(const struct restoring *restoring, const char *name, struct err *err) {
    char from[64];
    (void)snprintf(from, sizeof from, HOME "/%s", name);
    if (give(restoring, from, err) != 0) return -1;
    if (renameat(restoring->directory, from, restoring->directory, name) == 0) return 0;
    return err_system(err, errno, "cannot write %s/%s", restoring->how->directory, name);
}

static int settle(const struct restoring *restoring, struct err *err) {
    struct store_restored *restored = restoring->restored;
    for (size_t i = 0; i < STORE_PAPERS; i++)
        if (restored->papers &&
            faccessat(restoring->directory, store_papers[i], F_OK, AT_SYMLINK_NOFOLLOW) == 0)
            restored->stay = true;
    for (size_t i = 0; i < STORE_PAPERS && restored->papers && !restored->stay; i++)
        if (move(restoring, store_papers[i], err) != 0) return -1;
    restored->has_wrong_owner = !restore_owner_set(restoring->directory);
    if (give(restoring, "lock", err) != 0 ||
        (restored->replaces && data_set_database_aside(restoring->directory, restoring->how->directory,
                                                       restoring->how->now_ms, restored->folder, err) != 0) ||
        data_mark_restored(restoring->directory, restoring->how->directory, restored->epoch, err) != 0 ||
        move(restoring, STORE_FILE, err) != 0)
        return -1;
    if (fsync(restoring->directory) == 0) return 0;
    return err_system(err, errno, "cannot sync the data directory %s", restoring->how->directory);
}

int store_restore(const struct store_restore *how, struct store_restored *restored, struct err *err) {
    struct restoring restoring = {
        .how = how, .restored = restored, .directory = -1, .lock = -1, .log = -1, .quiet = -1};
    *restored = (struct store_restored){0};
    int rc = enter(&restoring, err);
    bool entered = rc == 0;
    if (rc == 0) rc = find_log(&restoring, err);
    if (rc == 0) rc = take_file(&restoring, err);
    if (rc == 0) rc = restore_report(how, 0, "checking the database's integrity", err);
    if (rc == 0) rc = check_image(&restoring, err);
    if (rc == 0) rc = take_shared_files(&restoring, err);
    if (rc == 0) rc = restore_report(how, 0, "looking for access that has ended since the backup", err);
    if (rc == 0) rc = make_roll(&restoring, err);
    if (rc == 0) rc = settle(&restoring, err);
    if (entered) clear(&restoring);
    buf_free(&restoring.list);
    if (restoring.directory >= 0) close(restoring.directory);
    if (restoring.lock >= 0) close(restoring.lock);
    if (restoring.log >= 0) close(restoring.log);
    if (restoring.quiet >= 0) close(restoring.quiet);
    return rc;
}
