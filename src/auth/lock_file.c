// The file of saved registration locks. See lock_file.h.
#include "auth/lock_file.h"

#include "base/atomic_file.h"
#include "base/log.h"
#include "net/pool.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define RECORD_SIZE 512
#define BATCH_MAX   64u // records for one sync
#define RETRY_MS    1000u
#define OPEN_FLAGS  (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

struct record {
    struct secret_digest checksum; // of the other fields
    struct lock_account account;
    char login[RECORD_SIZE - sizeof(struct secret_digest) - sizeof(struct lock_account)];
};
static_assert(sizeof(struct record) == RECORD_SIZE && sizeof(struct lock_account) == 184,
              "these structs are the format of the file");
static_assert(sizeof((struct record){0}.login) > LOGIN_MAX_BYTES, "every login must fit");

enum slot_state { SLOT_WRITTEN, SLOT_CHANGED, SLOT_WRITING };

// The writing thread owns the batch while `is_writing` is set.
struct batch {
    struct record records[BATCH_MAX];
    size_t slots[BATCH_MAX], count;
    size_t file_slots; // the length that the file gets
    int failure;       // an errno, or 0
};

struct lock_file {
    struct job job; // It is first, so that the job's mail is also the file.
    struct loop *loop;
    struct pool *writer; // NULL until the first write
    char path[ATOMIC_FILE_PATH];
    bool is_changed, is_writing, has_failed, has_ended;
    uint64_t retry_ms;
    size_t used; // All slots from here on are free.
    struct batch batch;
    struct lock *locks[LOCKS_MAX];
    uint8_t states[LOCKS_MAX]; // enum slot_state
};

static struct secret_digest checksum_of(const struct record *record) {
    struct secret_digest checksum;
    secret_sha256((struct str){(const char *)record + sizeof checksum, RECORD_SIZE - sizeof checksum},
                  &checksum);
    return checksum;
}

static void mark_changed(struct lock_file *file, size_t slot) {
    file->states[slot] = SLOT_CHANGED;
    file->is_changed = true;
}

// --- writing -----------------------------------------------------------------------------------------------

// Continues after a failure, so that a full disk does not prevent removals.
static int write_records(const char *path, const struct batch *batch) {
    int failure = 0, fd = open(path, O_WRONLY | O_CREAT | OPEN_FLAGS, 0600);
    if (fd < 0) return errno;
    for (size_t i = 0; i < batch->count; i++) {
        ssize_t put = pwrite(fd, &batch->records[i], RECORD_SIZE, (off_t)(batch->slots[i] * RECORD_SIZE));
        if (put != RECORD_SIZE) failure = put < 0 ? errno : ENOSPC;
    }
    if (ftruncate(fd, (off_t)(batch->file_slots * RECORD_SIZE)) != 0 || fdatasync(fd) != 0) failure = errno;
    close(fd);
    return failure;
}

// Runs on the writing thread.
static void write_batch(struct job *job) {
    struct lock_file *file = (struct lock_file *)job;
    struct batch *batch = &file->batch;
    if (batch->file_slots > 0)
        batch->failure = write_records(file->path, batch);
    else
        batch->failure = unlink(file->path) == 0 || errno == ENOENT ? 0 : errno;
    if (batch->failure == 0 && atomic_file_sync_name(file->path) != 0) batch->failure = errno;
}

static void end_batch(struct lock_file *file) {
    const struct batch *batch = &file->batch;
    bool has_failed = batch->failure != 0;
    for (size_t i = 0; i < batch->count; i++) {
        uint8_t *state = &file->states[batch->slots[i]];
        if (*state == SLOT_WRITING) *state = has_failed ? SLOT_CHANGED : SLOT_WRITTEN;
    }
    if (has_failed && !file->has_failed)
        log_warn(L_MSG("cannot save pending registrations"), L_STR("path", file->path),
                 L_STR("why", strerror(batch->failure)),
                 L_STR("cure", "repair the disk or the file before this server restarts"));
    file->is_changed |= has_failed;
    file->has_failed = has_failed;
    file->retry_ms = has_failed ? loop_now(file->loop) + RETRY_MS : 0;
    file->is_writing = false;
    secret_wipe(&file->batch, sizeof file->batch);
}

static void on_written(struct mail *mail, void *context) {
    (void)context;
    struct lock_file *file = (struct lock_file *)mail;
    if (!file->has_ended) end_batch(file);
}

static void fill_batch(struct lock_file *file) {
    struct batch *batch = &file->batch;
    while (file->used > 0 && file->locks[file->used - 1] == NULL) file->used--;
    batch->file_slots = file->used;
    for (size_t slot = 0; slot < file->used && batch->count < BATCH_MAX; slot++) {
        if (file->states[slot] != SLOT_CHANGED) continue;
        const struct lock *lock = file->locks[slot];
        struct record *record = &batch->records[batch->count];
        batch->slots[batch->count++] = slot;
        file->states[slot] = SLOT_WRITING;
        if (lock == NULL) continue;
        record->account = lock->account;
        (void)str_copy(str_of(lock->login.name), record->login, sizeof record->login);
        record->checksum = checksum_of(record);
    }
    file->is_changed = batch->count == BATCH_MAX;
}

bool lock_file_is_busy(const struct lock_file *file) {
    return file->is_writing || (file->is_changed && loop_now(file->loop) >= file->retry_ms);
}

void lock_file_turn(struct lock_file *file) {
    if (file->is_writing || !lock_file_is_busy(file)) return;
    fill_batch(file);
    file->batch.failure = EAGAIN; // This stays if the batch never runs.
    if (file->writer == NULL) file->writer = pool_open("lock file", 1, 1, NULL);
    file->is_writing = file->writer != NULL && pool_submit(file->writer, &file->job);
    if (!file->is_writing) end_batch(file);
}

// --- slots -------------------------------------------------------------------------------------------------

static void take_slot(struct lock_file *file, size_t slot, struct lock *lock) {
    file->locks[slot] = lock;
    lock->slot = (uint32_t)slot + 1;
    if (file->used <= slot) file->used = slot + 1;
}

void lock_file_add(struct lock_file *file, struct lock *lock) {
    size_t slot = 0;
    while (file->locks[slot] != NULL) slot++; // There are as many slots as there can be locks.
    take_slot(file, slot, lock);
    mark_changed(file, slot);
}

void lock_file_remove(struct lock_file *file, struct lock *lock) {
    file->locks[lock->slot - 1] = NULL;
    mark_changed(file, lock->slot - 1);
    lock->slot = 0;
}

bool lock_file_holds(const struct lock_file *file, const struct lock *lock) {
    return lock->slot != 0 && file->states[lock->slot - 1] == SLOT_WRITTEN;
}

// --- opening and closing -----------------------------------------------------------------------------------

static bool parse_record(const struct record *record, struct login *login) {
    struct secret_digest checksum = checksum_of(record);
    return memcmp(&checksum, &record->checksum, sizeof checksum) == 0 &&
           memchr(record->account.hash, '\0', sizeof record->account.hash) != NULL &&
           login_parse((struct str){record->login, strnlen(record->login, sizeof record->login)}, login,
                       NULL) == 0;
}

void lock_file_load(struct lock_file *file,
                    struct lock *(*reload)(void *context, const struct login *login,
                                           const struct lock_account *account),
                    void *context) {
    static const struct record empty;
    struct record record;
    struct login login;
    size_t damaged = 0;
    int fd = open(file->path, O_RDONLY | OPEN_FLAGS);
    if (fd < 0 && errno == ENOENT) return;
    ssize_t got = -1;
    for (size_t slot = 0; fd >= 0 && slot < LOCKS_MAX && (got = read(fd, &record, RECORD_SIZE)) > 0; slot++) {
        bool is_sound = got == RECORD_SIZE && parse_record(&record, &login);
        damaged += !is_sound && memcmp(&record, &empty, (size_t)got) != 0;
        struct lock *lock = is_sound ? reload(context, &login, &record.account) : NULL;
        if (lock != NULL)
            take_slot(file, slot, lock);
        else
            mark_changed(file, slot);
    }
    if (got < 0)
        log_warn(L_MSG("cannot read pending registrations"), L_STR("path", file->path),
                 L_STR("why", strerror(errno)));
    if (damaged > 0)
        log_warn(L_MSG("pending registrations lost"), L_UINT("count", damaged),
                 L_STR("why", "their records in the file " LOCK_FILE " are damaged"));
    if (fd >= 0) close(fd);
    secret_wipe(&record, sizeof record);
}

struct lock_file *lock_file_open(const char *directory, struct loop *loop, struct mailbox *mailbox) {
    struct lock_file *file = calloc(1, sizeof *file);
    if (file == NULL) return NULL;
    file->job = (struct job){.home = mailbox, .work = write_batch, .mail.deliver = on_written};
    file->loop = loop;
    (void)snprintf(file->path, sizeof file->path, "%s/" LOCK_FILE, directory);
    return file;
}

void lock_file_end(struct lock_file *file) {
    pool_close(file->writer);
    file->writer = NULL;
    if (file->is_writing) end_batch(file);
    file->has_ended = true;
}

void lock_file_close(struct lock_file *file) {
    free(file);
}
