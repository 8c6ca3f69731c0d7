// Merges the files of an abandoned database's messages. Rule numbers refer to merge_files.h.
#include "cluster/merge/merge_files.h"

#include "store/directory/directory.h"
#include "store/files/file_bytes.h"
#include "store/files/file_check.h"
#include "store/messages/user_rooms.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define STEP_FILES 1000u

struct file_step {
    struct file_merge *merge;
    merge_emit *emit;
    void *context;
    struct err *err;
    int rc;
};

static struct change change_for(const struct file_merge *merge, enum change_kind kind,
                                const struct stored_file *file) {
    struct change change;
    message_change_init(&change, (int)kind, merge->now_us);
    change.machine = true; // The other side has checked the uploader and the quotas.
    change.uuid = file->id;
    change.member = file->uploader;
    return change;
}

static bool emit_deletion(const struct file_step *step, const struct stored_file *file) {
    struct change change = change_for(step->merge, CHANGE_FILE_DELETE, file);
    return step->emit(&change, step->context);
}

struct message_identity {
    struct uuid author;
    int64_t at_ms;
};

static bool note_identity(const struct stored_message *message, void *identity) {
    *(struct message_identity *)identity = (struct message_identity){message->author, message->at_ms};
    return true;
}

// Returns 1 if the database has this message or its tombstone under the given name, 0 if not, or -1.
static int has_message(struct store *store, struct str origin, uint64_t number,
                       const struct message_identity *wanted, struct err *err) {
    struct message_identity identity;
    int found = store_message(store, origin, number, note_identity, &identity, err);
    return found != 1 ? found
                      : identity.at_ms == wanted->at_ms && uuid_equal(&identity.author, &wanted->author);
}

// --- files that the abandoned side has deleted ---------------------------------------------------------------

// A message gets all of its files when it is posted. If both databases have it, a file that one lacks was deleted.
static bool delete_if_gone(const struct stored_file *file, void *context) {
    struct file_step *step = context;
    struct file_merge *merge = step->merge;
    struct stored_file ours;
    struct message_identity identity;
    merge->position = file->id;
    if (file->role != FILE_ATTACHED) return true;
    int kept = store_file(merge->had, &file->id, &ours, step->err);
    int shared = kept == 0
                     ? store_message(merge->had, STR(""), file->message, note_identity, &identity, step->err)
                     : 0;
    if (shared == 1) shared = has_message(merge->has, STR(""), file->message, &identity, step->err);
    if (kept < 0 || shared < 0) step->rc = -1;
    return step->rc == 0 && (shared == 0 || emit_deletion(step, file));
}

int file_merge_deletions(struct file_merge *merge, merge_emit *emit, void *context, struct err *err) {
    struct file_step step = {.merge = merge, .emit = emit, .context = context, .err = err};
    const struct uuid after = merge->position;
    int count = store_files(merge->has, &after, STEP_FILES, delete_if_gone, &step, err);
    return count < 0 || step.rc != 0 ? -1 : count > 0;
}

// --- uploading one file --------------------------------------------------------------------------------------

enum upload { UPLOAD_FAILED = -1, UPLOAD_CONTINUES, UPLOAD_COMPLETE, UPLOAD_SKIPPED };

// Rule 1 for a file that the cluster lacks. Returns 1 if the cluster must have deleted it, 0 if not, or -1.
//
// A database's epoch is the time at which its side began a generation. An upload from before that time, whose message
// came later, is known to both sides. After a day, however, the cluster has merely let the upload expire.
static int was_deleted(const struct file_step *step, const struct stored_file *file) {
    const struct file_merge *merge = step->merge;
    struct store_meta meta;
    if (store_meta(merge->had, &meta, step->err) != 0) return -1;
    return (uint64_t)file->created_ms < meta.epoch && meta.epoch <= merge->import.message.sent_us / 1000 &&
           merge->now_us / 1000 - file->created_ms < UNATTACHED_FILE_MS;
}

static enum upload emit_addition(const struct file_step *step, const struct stored_file *file) {
    char header[FILE_HEADER_SIZE];
    int deleted = step->merge->added ? 1 : was_deleted(step, file);
    if (deleted != 0) return deleted < 0 ? UPLOAD_FAILED : UPLOAD_SKIPPED;
    struct change change = change_for(step->merge, CHANGE_FILE_ADD, file);
    change.value = file_header_encode(&(struct file_header){file->size, str_of(file->name)}, header);
    change.at_ms = file->created_ms;
    step->merge->added = step->merge->is_adding = true;
    (void)step->emit(&change, step->context);
    return UPLOAD_CONTINUES;
}

// Rule 2. The part that the cluster has received is deleted after the IMPORT.
static enum upload lose(const struct file_step *step) {
    step->merge->lost++;
    return UPLOAD_SKIPPED;
}

// Emits chunks from `offset` until the step is full.
static enum upload emit_chunks(const struct file_step *step, const struct stored_file *file,
                               uint64_t offset) {
    char path[FILE_PATH_SIZE];
    struct change change = change_for(step->merge, CHANGE_FILE_WRITE, file);
    file_path(step->merge->data, &file->id, path);
    char *chunk = malloc(FILE_CHUNK_MAX);
    int fd = chunk != NULL ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
    if (fd < 0 && file_error_is_transient(errno)) {
        (void)err_system(step->err, errno, "cannot open %s", path);
        free(chunk);
        return UPLOAD_FAILED;
    }
    change.file_offset = offset;
    for (bool more = fd >= 0; more && change.file_offset < file->size;
         change.file_offset += change.value.len) {
        uint64_t left = file->size - change.file_offset;
        ssize_t got;
        do
            got = pread(fd, chunk, left < FILE_CHUNK_MAX ? (size_t)left : FILE_CHUNK_MAX,
                        (off_t)change.file_offset);
        while (got < 0 && errno == EINTR);
        if (got <= 0) break;
        change.value = (struct str){chunk, (size_t)got};
        more = step->emit(&change, step->context);
    }
    if (fd >= 0) close(fd);
    free(chunk);
    return change.file_offset > offset ? UPLOAD_CONTINUES : lose(step);
}

static enum upload upload_file(const struct file_step *step, const struct uuid *id) {
    struct file_merge *merge = step->merge;
    struct stored_file ours, theirs;
    int found = store_file(merge->had, id, &ours, step->err);
    if (found != 1) return found < 0 ? UPLOAD_FAILED : UPLOAD_SKIPPED;
    found = store_file(merge->has, id, &theirs, step->err);
    if (found != 1) return found < 0 ? UPLOAD_FAILED : emit_addition(step, &ours);
    merge->added = true;
    if (theirs.role != FILE_UNATTACHED || theirs.size != ours.size ||
        !uuid_equal(&theirs.uploader, &ours.uploader))
        return UPLOAD_SKIPPED;
    if (theirs.received < theirs.size) return emit_chunks(step, &ours, theirs.received);
    return theirs.crc == ours.crc ? UPLOAD_COMPLETE : lose(step);
}

// --- merging the files of one message ------------------------------------------------------------------------

static bool note_file(const struct stored_file *file, void *context) {
    struct attachments *files = context;
    files->ids[files->count++] = file->id;
    return files->count < sizeof files->ids / sizeof *files->ids;
}

// Returns 1 if the database has the message's room, 0 if not, or -1.
static int has_room(struct store *store, const struct stored_message *message, struct err *err) {
    struct group group;
    struct user_room room;
    if (uuid_is_nil(&message->group) || room_is_general(&message->group)) return 1;
    int found = store_group(store, &message->group, &group, err);
    return found != 0 ? found : store_user_room(store, &message->group, &room, err);
}

int file_merge_begin(struct file_merge *merge, const struct stored_message *row, const struct change *import,
                     struct err *err) {
    merge->files.count = 0;
    if (store_message_files(merge->had, row->id, note_file, &merge->files, err) < 0) return -1;
    int wanted = merge->files.count > 0 ? has_room(merge->has, row, err) : 0; // rule 4
    if (wanted != 1) return wanted;
    // Rule 1: if an earlier attempt has imported the message, the cluster may since have deleted its files.
    const struct message_identity identity = {row->author, row->at_ms};
    int known = has_message(merge->has, row->origin, row->number, &identity, err);
    if (known < 0) return -1;
    buf_truncate(&merge->body, 0);
    merge->import = *import;
    if (message_change_keep(&merge->import, &merge->body) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    merge->next = known == 1 ? merge->files.count : 0;
    merge->added = false;
    merge->phase = FILES_UPLOADING;
    return 1;
}

static int upload_files(const struct file_step *step) {
    struct file_merge *merge = step->merge;
    struct attachments *complete = &merge->import.message.files;
    for (; merge->next < merge->files.count; merge->next++, merge->added = false) {
        const struct uuid *id = &merge->files.ids[merge->next];
        enum upload upload = upload_file(step, id);
        if (upload == UPLOAD_FAILED) return -1;
        if (upload == UPLOAD_CONTINUES) return 0;
        if (upload == UPLOAD_COMPLETE) complete->ids[complete->count++] = *id;
    }
    (void)step->emit(&merge->import, step->context);
    merge->phase = FILES_CLEANING;
    merge->next = 0;
    return 0;
}

// A file stays unattached if it is damaged, or if the cluster has deleted the message or its room.
static int delete_unattached(const struct file_step *step) {
    struct file_merge *merge = step->merge;
    while (merge->next < merge->files.count) {
        struct stored_file file;
        int found = store_file(merge->has, &merge->files.ids[merge->next++], &file, step->err);
        if (found < 0) return -1;
        if (found == 1 && file.role == FILE_UNATTACHED && !emit_deletion(step, &file)) return 0;
    }
    merge->phase = FILES_IDLE;
    return 0;
}

bool file_merge_is_busy(const struct file_merge *merge) {
    return merge->phase != FILES_IDLE;
}

int file_merge_step(struct file_merge *merge, merge_emit *emit, void *context, struct err *err) {
    const struct file_step step = {.merge = merge, .emit = emit, .context = context, .err = err};
    merge->is_adding = false;
    return merge->phase == FILES_UPLOADING ? upload_files(&step) : delete_unattached(&step);
}

void file_merge_repeat(struct file_merge *merge) {
    if (merge->is_adding) merge->added = false;
}

void file_merge_fini(struct file_merge *merge) {
    buf_wipe(&merge->body);
}
