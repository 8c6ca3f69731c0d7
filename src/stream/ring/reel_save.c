// Writes the ring buffer to its file. See reel_file.h for the format.
//
// New messages are written in batches, before any reader can learn of them (reel_head). They are then in the
// kernel's page cache, so the process can be killed without losing a message that was delivered or
// acknowledged. A machine crash loses the pages that were not yet on disk.
//
// The file is not mapped into memory, because a full disk or a truncated file would then raise SIGBUS. If a
// write fails, writing is suspended: messages are served from memory, the event loops leave the disk alone,
// and a thread retries until the file is up to date again.
//
//   writing ──► a write fails ──► suspended ──► the retry thread catches up ──► writing
#include "stream/ring/reel_file.h"

#include "base/buf.h"
#include "base/clock.h"
#include "base/log.h"
#include "net/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#define CHECK_MS    1000u // While messages arrive, the file's size is checked this often.
#define RETRY_S     1
#define SPARE_BYTES ((uint64_t)1 << 20) // A retry leaves this much disk space to the database.

// --- writing -----------------------------------------------------------------------------------------------
// These functions run with keep->lock held. On error, they return -1 and set errno.

static int write_parts(int fd, struct iovec *parts, int count, off_t at) {
    ssize_t written = pwritev(fd, parts, count, at);
    size_t len = 0;
    for (int i = 0; i < count; i++) len += parts[i].iov_len;
    if (written >= 0 && (size_t)written < len) errno = ENOSPC;
    return written == (ssize_t)len ? 0 : -1;
}

static int write_at(int fd, void *bytes, size_t len, off_t at) {
    return write_parts(fd, &(struct iovec){bytes, len}, 1, at);
}

static int write_head(struct keep *keep, int fd) {
    struct buf names = {0};
    pthread_mutex_lock(&keep->reel->lock);
    struct file_head head = keep->head;
    bool changed = keep->head_changed;
    int rc = changed ? buf_append(&names, keep->names, keep->name_count * sizeof *keep->names) : 0;
    keep->head_changed = false;
    pthread_mutex_unlock(&keep->reel->lock);
    if (changed && rc == 0)
        rc = write_at(fd, names.data, names.len, keep_part_offset(keep->reel, PART_NAMES));
    if (changed && rc == 0) rc = write_at(fd, &head, sizeof head, 0);
    buf_free(&names);
    return rc;
}

// Overwrites the text of a deleted message with spaces.
static int erase_text(const struct reel *reel, int fd, reel_pos pos, size_t len) {
    char spaces[4096];
    off_t at = keep_bytes_offset(reel, pos);
    memset(spaces, ' ', sizeof spaces);
    for (size_t done = 0; done < len; done += sizeof spaces)
        if (write_at(fd, spaces, len - done < sizeof spaces ? len - done : sizeof spaces, at + (off_t)done) !=
            0)
            return -1;
    return 0;
}

// Writes the messages from `first` up to `end`, which is in the same segment. The text goes first, then the
// index, then the serial, so that the file is valid whenever the process is killed.
static int write_messages(const struct reel *reel, int fd, const struct reel_frame *first, reel_pos end) {
    reel_pos start = first->next - first->bytes.len;
    uint64_t serial = serial_of(start), count = reel_frames_between(reel, start, end);
    struct entry *index = index_at(reel, start) + first->place, last = {.offset = offset_of(end)};
    struct iovec entries[] = {{index, count * sizeof *index}, {&last, sizeof last}};
    int rc = write_at(fd, bytes_at(reel, start), end - start, keep_bytes_offset(reel, start));
    for (uint64_t i = 0; rc == 0 && i < count; i++)
        if ((atomic_load_explicit(&index[i].source, memory_order_relaxed) & ENTRY_GONE) != 0)
            rc =
                erase_text(reel, fd, pos_of(serial) | index[i].offset, index[i + 1].offset - index[i].offset);
    if (rc == 0)
        rc = write_parts(fd, entries, 2,
                         keep_index_offset(reel, start) + (off_t)(first->place * sizeof *index));
    if (rc == 0 && first->place == 0)
        rc = write_at(fd, &serial, sizeof serial, keep_serial_offset(slot_at(reel, start)));
    return rc;
}

// The writer's pin keeps appending threads from overwriting the messages that it has yet to write.
static void set_pin(struct reel *reel, reel_pos pos) {
    atomic_store(&reel->pins[reel->participants].tail, pos);
}

// Writes the header if it has changed, and the messages after *written. Advances *written.
static int write_pending(struct keep *keep, int fd, reel_pos *written) {
    struct reel *reel = keep->reel;
    struct reel_frame frame;
    // The head is read first, so that the names of all origins before it are written.
    reel_pos head = atomic_load_explicit(&reel->head, memory_order_acquire);
    if (write_head(keep, fd) != 0) return -1;
    while (reel_frame(reel, *written, head, &frame)) {
        uint64_t serial = serial_of(frame.next);
        reel_pos end = serial == serial_of(head) ? head : pos_of(serial) | segment_at(reel, frame.next)->used;
        if (write_messages(reel, fd, &frame, end) != 0) return -1;
        *written = end;
        set_pin(reel, end);
    }
    *written = head;
    keep->written_count =
        segment_at(reel, head)->first + reel_frames_between(reel, pos_of(serial_of(head)), head);
    return 0;
}

// Fills an empty file with the messages from `tail` on.
static int write_everything(struct keep *keep, int fd, reel_pos *tail) {
    return ftruncate(fd, keep_part_offset(keep->reel, PART_END)) == 0 ? write_pending(keep, fd, tail) : -1;
}

// Replaces the file. The old file stays if the new one cannot be completed.
static int replace_file(struct keep *keep, reel_pos tail) {
    char path[sizeof keep->path + sizeof ".new"];
    struct stat status;
    if (fstat(keep->fd, &status) == 0 && status.st_size == 0 && status.st_nlink > 0) {
        if (write_everything(keep, keep->fd, &tail) != 0) return -1;
    } else {
        snprintf(path, sizeof path, "%s.new", keep->path);
        int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
        if (fd < 0) return -1;
        if (write_everything(keep, fd, &tail) != 0 || fdatasync(fd) != 0 || rename(path, keep->path) != 0) {
            int why = errno;
            unlink(path);
            close(fd);
            errno = why;
            return -1;
        }
        close(keep->fd);
        keep->fd = fd;
    }
    keep->written = tail;
    keep->outdated = false;
    return 0;
}

// --- suspending and resuming -------------------------------------------------------------------------------

static bool is_suspended(const struct keep *keep) {
    return atomic_load(&keep->reel->saved) == NOT_SAVING;
}

static void *retry_thread(void *context);

static void start_retry_thread(struct keep *keep) {
    if (keep->has_thread || keep->closing) return;
    keep->has_thread = thread_start(&keep->thread, "ring retry", retry_thread, keep) == 0;
}

// Marks the file as lacking the newest messages (reel_file.h).
static void mark_incomplete(const struct keep *keep) {
    struct stat status;
    if (fstat(keep->fd, &status) == 0 && status.st_size > 0 && (size_t)status.st_size % FILE_ALIGNMENT == 0 &&
        ftruncate(keep->fd, status.st_size + 1) != 0)
        log_debug(L_MSG("cannot mark the file as incomplete"), L_STR("path", keep->path));
}

static void suspend(struct keep *keep, const char *why) {
    struct reel *reel = keep->reel;
    pthread_mutex_lock(&reel->lock);
    atomic_store(&reel->saved, NOT_SAVING);
    set_pin(reel, NO_PIN);
    pthread_cond_signal(&keep->retry);
    pthread_mutex_unlock(&reel->lock);
    mark_incomplete(keep);
    log_warn(L_MSG("message history will not survive a restart"), L_STR("path", keep->path),
             L_STR("why", why),
             L_STR("cure", "check the disk and free some space; the server keeps trying to write the file"));
    start_retry_thread(keep);
}

// Returns false if the file was truncated or removed. Writes to such a file succeed, but do not restore it.
static bool is_in_place(struct keep *keep) {
    struct stat status;
    if (fstat(keep->fd, &status) == 0 &&
        (status.st_nlink == 0 || status.st_size < keep_part_offset(keep->reel, PART_END)))
        keep->outdated = true;
    return !keep->outdated;
}

static void save_locked(struct keep *keep) {
    uint64_t now_ms = clock_monotonic_ms();
    bool check = now_ms - keep->checked_ms >= CHECK_MS || keep->closing;
    if (is_suspended(keep)) return;
    if (check) keep->checked_ms = now_ms;
    if (check && !is_in_place(keep))
        suspend(keep, "the file was truncated or removed");
    else if (write_pending(keep, keep->fd, &keep->written) != 0)
        suspend(keep, strerror(errno));
    else
        atomic_store(&keep->reel->saved, keep->written);
}

// Returns false and sets errno if the messages after `from` would fill the disk. Their index takes less space
// than they do.
static bool has_space(const struct keep *keep, reel_pos from) {
    struct statvfs disk;
    uint64_t bytes = reel_lag(keep->reel, from);
    if (bytes == 0 || fstatvfs(keep->fd, &disk) != 0 || disk.f_blocks == 0) return true;
    errno = ENOSPC;
    return (uint64_t)disk.f_bavail * disk.f_frsize >= 2 * bytes + SPARE_BYTES;
}

// Tries to bring the file up to date and to resume writing. On error, returns -1 and sets errno.
static int resume(struct keep *keep) {
    struct reel *reel = keep->reel;
    pthread_mutex_lock(&reel->lock);
    reel_pos tail = atomic_load(&reel->tail);
    // A deleted message must not come back after a restart, even at the price of the other messages.
    bool obsolete = keep->unsaved_deletion || keep->written < tail;
    keep->unsaved_deletion = false;
    keep->head_changed = true;
    set_pin(reel, tail);
    pthread_mutex_unlock(&reel->lock);
    int rc = obsolete ? ftruncate(keep->fd, 0) : 0;
    if (obsolete) keep->outdated = true;
    if (obsolete) keep->written_count = segment_at(reel, tail)->first;
    bool in_place = is_in_place(keep);
    if (rc == 0 && !has_space(keep, in_place ? keep->written : tail)) rc = -1;
    if (rc == 0) rc = in_place ? write_pending(keep, keep->fd, &keep->written) : replace_file(keep, tail);
    if (rc == 0) rc = ftruncate(keep->fd, keep_part_offset(reel, PART_END));
    pthread_mutex_lock(&reel->lock);
    if (rc == 0 && keep->unsaved_deletion) { // A message was deleted in the meantime.
        errno = EAGAIN;
        rc = -1;
    }
    atomic_store(&reel->saved, rc == 0 ? keep->written : NOT_SAVING);
    set_pin(reel, rc == 0 ? keep->written : NO_PIN);
    pthread_mutex_unlock(&reel->lock);
    if (rc == 0) save_locked(keep);
    return rc;
}

// Waits until the next attempt is due. Returns false if the ring buffer is closing.
static bool wait_for_retry(struct keep *keep) {
    struct timespec until;
    pthread_mutex_lock(&keep->reel->lock);
    while (!keep->closing && !is_suspended(keep)) pthread_cond_wait(&keep->retry, &keep->reel->lock);
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += RETRY_S;
    if (!keep->closing && !keep->unsaved_deletion)
        (void)pthread_cond_clockwait(&keep->retry, &keep->reel->lock, CLOCK_MONOTONIC, &until);
    bool closing = keep->closing;
    pthread_mutex_unlock(&keep->reel->lock);
    return !closing;
}

static void *retry_thread(void *context) {
    struct keep *keep = context;
    while (wait_for_retry(keep)) {
        pthread_mutex_lock(&keep->lock);
        if (resume(keep) == 0)
            log_info(L_MSG("message history is saved again"), L_STR("path", keep->path));
        else
            mark_incomplete(keep);
        pthread_mutex_unlock(&keep->lock);
    }
    return NULL;
}

void keep_start(struct keep *keep) {
    pthread_mutex_lock(&keep->lock);
    keep->written = reel_head(keep->reel);
    if (resume(keep) != 0) suspend(keep, strerror(errno));
    pthread_mutex_unlock(&keep->lock);
}

void keep_stop(struct keep *keep) {
    pthread_mutex_lock(&keep->lock);
    pthread_mutex_lock(&keep->reel->lock);
    keep->closing = true;
    pthread_cond_signal(&keep->retry);
    pthread_mutex_unlock(&keep->reel->lock);
    pthread_mutex_unlock(&keep->lock);
    if (keep->has_thread) pthread_join(keep->thread, NULL);
    save_locked(keep); // No other thread is left.
    if (!is_suspended(keep) || resume(keep) == 0) return;
    uint64_t unsaved = reel_count(keep->reel) - keep->written_count;
    if (unsaved > 0)
        log_warn(L_MSG("messages could not be saved"), L_STR("path", keep->path),
                 L_STR("why", strerror(errno)), L_UINT("messages", unsaved));
    mark_incomplete(keep);
}

// --- changes -----------------------------------------------------------------------------------------------

void keep_save(struct keep *keep) {
    if (is_suspended(keep)) return;
    pthread_mutex_lock(&keep->lock);
    save_locked(keep);
    pthread_mutex_unlock(&keep->lock);
}

// Marks a message as deleted in memory. If writing is suspended, this leaves the file to the retry thread and
// returns false.
static bool mark_deleted(struct keep *keep, reel_pos pos, struct entry *entry, bool holds_lock) {
    pthread_mutex_lock(&keep->reel->lock);
    bool suspended = is_suspended(keep);
    if (suspended || holds_lock) {
        atomic_fetch_or_explicit(&entry->source, ENTRY_GONE, memory_order_relaxed);
        entry->sum = keep_sum(pos, entry, KEEP_GONE);
    }
    if (suspended) {
        keep->unsaved_deletion = true;
        pthread_cond_signal(&keep->retry);
    }
    pthread_mutex_unlock(&keep->reel->lock);
    return !suspended;
}

void keep_delete(struct keep *keep, const struct reel_frame *frame) {
    struct reel *reel = keep->reel;
    reel_pos pos = frame->next - frame->bytes.len;
    struct entry *entry = index_at(reel, pos) + frame->place;
    off_t at = keep_index_offset(reel, pos) + (off_t)(frame->place * sizeof *entry);
    // The retry thread may hold keep->lock for a long time, so it is not taken while writing is suspended.
    if (!mark_deleted(keep, pos, entry, false)) return;
    pthread_mutex_lock(&keep->lock);
    save_locked(keep);
    if (mark_deleted(keep, pos, entry, true) && (write_at(keep->fd, entry, sizeof *entry, at) != 0 ||
                                                 erase_text(reel, keep->fd, pos, frame->bytes.len) != 0)) {
        suspend(keep, strerror(errno));
        (void)mark_deleted(keep, pos, entry, true);
    }
    pthread_mutex_unlock(&keep->lock);
}

void reel_note(struct reel *reel, unsigned which, uint64_t number) {
    if (reel->keep == NULL) return;
    pthread_mutex_lock(&reel->lock);
    bool changed = reel->keep->head.notes[which] != number;
    reel->keep->head.notes[which] = number;
    reel->keep->head_changed |= changed;
    pthread_mutex_unlock(&reel->lock);
    if (changed) keep_save(reel->keep);
}

void reel_forbid_replay(struct reel *reel) {
    reel_pos head = reel_head(reel);
    atomic_store(&reel->replay_floor, head);
    reel_note(reel, NOTE_REPLAY, head);
}

void reel_name_next(struct reel *reel, struct str id) {
    struct keep *keep = reel->keep;
    if (keep == NULL) return;
    pthread_mutex_lock(&reel->lock);
    struct file_name *name = &keep->names[keep->name_count++];
    *name = (struct file_name){0};
    str_copy(id, name->id, sizeof name->id);
    name->id_sum = keep_checksum(name->id, sizeof name->id);
    keep->head_changed = true;
    pthread_mutex_unlock(&reel->lock);
}

void reel_note_heard(struct reel *reel, const struct watermarks_list *heard) {
    struct keep *keep = reel->keep;
    if (keep == NULL) return;
    pthread_mutex_lock(&reel->lock);
    for (uint32_t origin = 1; origin <= keep->name_count && origin < heard->count; origin++) {
        struct file_name *name = &keep->names[origin - 1];
        if (memcmp(name->last, heard->of[origin].last, sizeof name->last) == 0) continue;
        memcpy(name->last, heard->of[origin].last, sizeof name->last);
        name->last_sum = keep_checksum(name->last, sizeof name->last);
        keep->head_changed = true;
    }
    pthread_mutex_unlock(&reel->lock);
    keep_save(keep);
}

bool reel_was_heard(const struct reel *reel, uint32_t origin, struct str *id, struct watermarks *last) {
    *last = (struct watermarks){0};
    if (reel->keep == NULL || origin > reel->keep->name_count) return false;
    const struct file_name *name = &reel->keep->names[origin - 1];
    *id = str_of(name->id);
    if (name->last_sum == keep_checksum(name->last, sizeof name->last))
        memcpy(last->last, name->last, sizeof last->last);
    return true;
}
