// Applies the changes of files, attaches files to messages, and removes the files that expire or lose their owner.
#include "base/translatable.h"
#include "store/files/files_private.h"
#include "store/messages/moderation.h"

#define SWEEP_MS     1000 // A busy server ticks with every batch, but looks for expired files only this often.
#define EXPIRIES_MAX 256  // files of each role that one tick removes

// --- rows ----------------------------------------------------------------------------------------------------

// Adds the file to the totals if `sign` is 1, and takes it out of them if `sign` is -1.
static int count_file(struct store *store, const struct stored_file *file, int64_t sign, struct err *err) {
    store->history.files += (uint64_t)sign;
    store->history.file_bytes += (uint64_t)(sign * (int64_t)file->size);
    store->history_changed = true;
    if (file->role == FILE_AVATAR) return 0;
    if (STORE_RUN(store, STATEMENT_FILE_USAGE_CHANGE, err, AS_ID(&file->uploader), AS_NUMBER(sign),
                  AS_NUMBER(sign * (int64_t)file->size)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_FILE_USAGE_DROP, err, AS_ID(&file->uploader));
}

int file_insert(struct store *store, const struct stored_file *file, struct err *err) {
    // A merge can bring back an ID whose bytes still wait to be unlinked.
    if (STORE_RUN(store, STATEMENT_FILE_ADD, err, AS_ID(&file->id), AS_ID(&file->uploader),
                  AS_TEXT(file->name), AS_NATURAL(file->size), AS_NUMBER(file->role),
                  AS_NUMBER(file->created_ms), AS_NUMBER(file->confidential)) != 0 ||
        STORE_RUN(store, STATEMENT_DELETED_FILE_DROP, err, AS_ID(&file->id)) != 0)
        return -1;
    return count_file(store, file, 1, err);
}

int file_append(struct store *store, struct stored_file *file, struct str bytes, struct err *err) {
    if (full_disk_write_or_skip(store, file, bytes, err) != 0) return -1;
    file->received += bytes.len;
    file->crc = file_crc_add(file->crc, bytes);
    return STORE_RUN(store, STATEMENT_FILE_ADVANCE, err, AS_ID(&file->id), AS_NATURAL(file->received),
                     AS_NATURAL(file->crc));
}

int file_remove(struct store *store, const struct stored_file *file, struct err *err) {
    if (STORE_RUN(store, STATEMENT_FILE_DELETE, err, AS_ID(&file->id)) != 0 ||
        STORE_RUN(store, STATEMENT_DELETED_FILE_ADD, err, AS_ID(&file->id)) != 0)
        return -1;
    store->unlinking.is_current = false;
    return count_file(store, file, -1, err);
}

// Removes a file whose message stays, so that the message's readers learn of it. `change` may be NULL.
static int remove_and_announce(struct store *store, const struct change *change,
                               const struct stored_file *file, struct err *err) {
    if (file_remove(store, file, err) != 0) return -1;
    return file->role == FILE_ATTACHED ? annotations_renew_notice(store, change, file->message, err) : 0;
}

// --- uploads -------------------------------------------------------------------------------------------------

static enum outcome check_uploader(struct store *store, const struct change *change, struct err *err) {
    struct room_user user;
    if (admin_allows(change)) return OUTCOME_DONE;
    int found = room_user_find(store, &change->member, change->credential, &user, err);
    return found < 0 ? OUTCOME_FAILED : found == 1 ? OUTCOME_DONE : OUTCOME_CREDENTIAL;
}

static enum outcome find_own_file(struct store *store, const struct change *change, struct stored_file *file,
                                  struct err *err) {
    enum outcome outcome = check_uploader(store, change, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int found = store_file(store, &change->uuid, file, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    bool is_own = file->role != FILE_AVATAR && uuid_equal(&file->uploader, &change->member);
    return is_own ? OUTCOME_DONE : OUTCOME_ABSENT;
}

static enum outcome refuse_over_quota(struct answer *answer, const char *reason) {
    answer->over_quota = true;
    return answer_refuse(answer, OUTCOME_FULL, reason);
}

enum outcome files_permit_total(struct store *store, uint64_t size, struct answer *answer, struct err *err) {
    struct room_settings settings;
    if (store_room_settings(store, &settings, err) != 0) return OUTCOME_FAILED;
    if (settings.files.size == 0)
        return refuse_over_quota(
            answer,
            TRANSLATABLE("uploads are turned off on this server; ask an admin to set herald.files.size"));
    if (store->history.file_bytes + size > settings.files.size)
        return refuse_over_quota(answer, TRANSLATABLE("the server has no space for this file; delete other "
                                                      "files, or ask an admin to raise herald.files.size"));
    return OUTCOME_DONE;
}

static enum outcome permit_upload(struct store *store, const struct stored_file *file, struct answer *answer,
                                  struct err *err) {
    struct room_settings settings;
    struct file_usage usage;
    int64_t unattached = 0;
    enum outcome outcome = files_permit_total(store, file->size, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    struct row row = ROW_BEGIN(store, STATEMENT_FILES_UNATTACHED_COUNT, AS_ID(&file->uploader));
    if (row_take_number(&row, &unattached, err) < 0 || store_room_settings(store, &settings, err) != 0 ||
        store_file_usage(store, &file->uploader, &usage, err) != 0)
        return OUTCOME_FAILED;
    if (usage.bytes + file->size > settings.files.user)
        return refuse_over_quota(answer,
                                 TRANSLATABLE("this file would exceed your quota; delete some of your files, "
                                              "or ask an admin to raise herald.files.user"));
    if (unattached >= UNATTACHED_FILES_MAX)
        return answer_refuse(answer, OUTCOME_FULL,
                             TRANSLATABLE("an account can have at most 100 files that are not attached to a "
                                          "message; delete some of them"));
    if (usage.count >= ACCOUNT_FILES_MAX)
        return answer_refuse(answer, OUTCOME_FULL,
                             TRANSLATABLE("an account can have at most 100,000 files; delete some of yours"));
    return OUTCOME_DONE;
}

enum outcome apply_file_add(struct store *store, const struct change *change, struct answer *answer,
                            struct err *err) {
    struct file_header header;
    struct stored_file file;
    enum outcome outcome = check_uploader(store, change, err);
    if (outcome != OUTCOME_DONE) return outcome;
    answer->account.uuid = change->uuid;
    int found = store_file(store, &change->uuid, &file, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 1) {
        answer->received = file.received;
        return uuid_equal(&file.uploader, &change->member) ? OUTCOME_REPEATED : OUTCOME_TAKEN;
    }
    (void)file_header_decode(change->value, &header); // The encoding of the change guarantees it.
    file = (struct stored_file){.id = change->uuid,
                                .uploader = change->member,
                                .size = header.size,
                                .created_ms = change->at_ms,
                                .confidential = !change->message.restricted};
    (void)str_copy(header.name, file.name, sizeof file.name);
    if (!change->machine) outcome = permit_upload(store, &file, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    return file_insert(store, &file, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

enum outcome apply_file_write(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct stored_file file;
    uint64_t end = change->file_offset + change->value.len;
    enum outcome outcome = find_own_file(store, change, &file, err);
    if (outcome != OUTCOME_DONE) return outcome;
    answer->received = file.received;
    if (end > file.size)
        return answer_refuse(answer, OUTCOME_FORBIDDEN,
                             TRANSLATABLE("these bytes end beyond the size that the upload has declared"));
    if (change->file_offset > file.received) return OUTCOME_VERSION;
    if (end <= file.received) return OUTCOME_REPEATED;
    size_t fresh = (size_t)(end - file.received);
    const struct str bytes = {change->value.ptr + (change->value.len - fresh), fresh};
    answer->received = end;
    return file_append(store, &file, bytes, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- attachments ---------------------------------------------------------------------------------------------

static bool is_listed_before(const struct attachments *files, unsigned index) {
    for (unsigned i = 0; i < index; i++)
        if (uuid_equal(&files->ids[i], &files->ids[index])) return true;
    return false;
}

enum outcome files_permit_attaching(struct store *store, const struct message_change *message,
                                    struct answer *answer, struct err *err) {
    for (unsigned i = 0; i < message->files.count; i++) {
        struct stored_file file;
        int found = store_file(store, &message->files.ids[i], &file, err);
        if (found < 0) return OUTCOME_FAILED;
        if (found == 0 || file.role == FILE_AVATAR || !uuid_equal(&file.uploader, &message->author) ||
            (message->restricted && file.confidential))
            return answer_refuse(
                answer, OUTCOME_TAKEN,
                TRANSLATABLE(
                    "one of the files is not yours, or was deleted or has expired; upload it again"));
        if (file.role == FILE_ATTACHED || is_listed_before(&message->files, i))
            return answer_refuse(
                answer, OUTCOME_TAKEN,
                TRANSLATABLE("a file can be attached only once, to one message; upload it again"));
        if (file.received < file.size)
            return answer_refuse(answer, OUTCOME_TAKEN,
                                 TRANSLATABLE("one of the files is incomplete; finish its upload first"));
    }
    return OUTCOME_DONE;
}

int files_attach(struct store *store, const struct message_change *message, uint64_t id, struct err *err) {
    for (unsigned i = 0; i < message->files.count; i++) {
        if (STORE_RUN(store, STATEMENT_FILE_ATTACH, err, AS_ID(&message->files.ids[i]),
                      AS_ID(&message->author), AS_NATURAL(id), AS_NUMBER(i)) != 0)
            return -1;
    }
    return 0;
}

// --- deletions -----------------------------------------------------------------------------------------------

static bool copy_file(const struct stored_file *file, void *copy) {
    *(struct stored_file *)copy = *file;
    return false;
}

static enum outcome delete_uploads(struct store *store, const struct change *change, struct answer *answer,
                                   struct err *err) {
    struct stored_file file;
    struct uploads_query query = {.uploader = change->member,
                                  .restricted = change->message.restricted,
                                  .after_size = FILE_SIZE_MAX + 1,
                                  .limit = 1};
    enum outcome outcome = check_uploader(store, change, err);
    if (outcome != OUTCOME_DONE) return outcome;
    for (; answer->received < FILE_DELETIONS_MAX; answer->received++) {
        int found = store_uploads(store, &query, copy_file, &file, err);
        if (found == 0) break;
        if (found < 0 || remove_and_announce(store, change, &file, err) != 0) return OUTCOME_FAILED;
        query.after_size = file.size;
        query.after_id = file.id;
    }
    return answer->received > 0 ? OUTCOME_DONE : OUTCOME_ABSENT;
}

enum outcome apply_file_delete(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct stored_file file;
    if (uuid_is_nil(&change->uuid)) return delete_uploads(store, change, answer, err);
    enum outcome outcome = find_own_file(store, change, &file, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (change->message.restricted && file.confidential) return OUTCOME_ABSENT;
    outcome = moderation_permit_deletion(store, change, file.message, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    return remove_and_announce(store, change, &file, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

int files_remove_of_message(struct store *store, uint64_t message, struct err *err) {
    struct stored_file file;
    int count = 0, found;
    for (; (found = store_message_files(store, message, copy_file, &file, err)) == 1; count++)
        if (file_remove(store, &file, err) != 0) return -1;
    return found < 0 ? -1 : count;
}

int files_drop_account(struct store *store, const struct uuid *account, struct err *err) {
    struct stored_file file;
    for (;;) {
        struct row row = ROW_BEGIN(store, STATEMENT_FILES_UNATTACHED, AS_ID(account));
        int found = file_take(&row, &file, err);
        if (found != 1) return found;
        if (file_remove(store, &file, err) != 0) return -1;
    }
}

// An age of 0 means no limit. The files still age, because an admin can set a limit later.
static int expire(struct store *store, enum file_role role, int64_t age_ms, struct err *err) {
    struct stored_file file;
    int64_t now_ms = store->meta.elapsed_ms;
    if (STORE_RUN(store, STATEMENT_FILES_START_AGEING, err, AS_NUMBER(role), AS_NUMBER(now_ms)) != 0)
        return -1;
    for (unsigned count = 0; age_ms > 0 && count < EXPIRIES_MAX; count++) {
        struct row row =
            ROW_BEGIN(store, STATEMENT_FILE_EXPIRED, AS_NUMBER(role), AS_NUMBER(now_ms - age_ms));
        int found = file_take(&row, &file, err);
        if (found != 1) return found;
        if (remove_and_announce(store, NULL, &file, err) != 0) return -1;
    }
    return 0;
}

int files_tick(struct store *store, uint32_t ms, struct err *err) {
    struct room_settings settings;
    int64_t now_ms = store->meta.elapsed_ms;
    if (store->history.files == 0 || now_ms / SWEEP_MS == (now_ms - ms) / SWEEP_MS ||
        cleanup_is_suspended(store, CLEANUP_FILES))
        return 0;
    if (store_room_settings(store, &settings, err) != 0) return -1;
    int rc = expire(store, FILE_UNATTACHED, UNATTACHED_FILE_MS, err);
    if (rc == 0) rc = expire(store, FILE_ATTACHED, (int64_t)settings.files.age_ms, err);
    return cleanup_result(store, CLEANUP_FILES, rc);
}
