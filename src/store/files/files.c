// Reads the descriptions of files. See files.h.
#include "store/files/files_private.h"

// Returns 1 if there is a further row, 0 if not, or -1.
static int next_file(struct row *row, struct stored_file *file, struct err *err) {
    int found = row_next(row, err);
    if (found != 1) return found;
    *file = (struct stored_file){.size = row_natural(row, 3),
                                 .received = row_natural(row, 4),
                                 .crc = (uint32_t)row_natural(row, 5),
                                 .role = (enum file_role)row_number(row, 6),
                                 .message = row_natural(row, 7),
                                 .created_ms = row_number(row, 8),
                                 .confidential = row_number(row, 9) != 0};
    bool valid = row_uuid(row, 0, &file->id) && row_uuid(row, 1, &file->uploader) &&
                 row_text(row, 2, file->name, sizeof file->name) && text_is_utf8(str_of(file->name)) &&
                 file->received <= file->size && file->size <= FILE_SIZE_MAX;
    return valid ? 1 : row_damaged(row, err);
}

int file_take(struct row *row, struct stored_file *file, struct err *err) {
    int found = next_file(row, file, err);
    row_end(row);
    return found;
}

static int give_files(struct row *row, file_callback *each, void *context, struct err *err) {
    struct stored_file file;
    int count = 0, more;
    while ((more = next_file(row, &file, err)) == 1) {
        count++;
        if (!each(&file, context)) break;
    }
    row_end(row);
    return more < 0 ? -1 : count;
}

int store_file(struct store *store, const struct uuid *id, struct stored_file *file, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FILE, AS_ID(id));
    return file_take(&row, file, err);
}

int store_readable_file(struct store *store, const struct uuid *reader, bool restricted,
                        const struct uuid *id, struct stored_file *file, struct err *err) {
    struct room_user user;
    struct readable_message message;
    int found = store_file(store, id, file, err);
    if (found == 1) found = room_user_find(store, reader, 0, &user, err);
    if (found != 1) return found;
    if (restricted && file->confidential) return 0;
    if (file->role != FILE_ATTACHED)
        return file->role == FILE_UNATTACHED && uuid_equal(&file->uploader, reader);
    return message_find_readable(store, &user, restricted, file->message, &message, err);
}

int store_files(struct store *store, const struct uuid *after, unsigned limit, file_callback *each,
                void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FILES, AS_ID(after), AS_NATURAL(limit));
    return give_files(&row, each, context, err);
}

int store_next_file(struct store *store, struct stored_file *file, struct err *err) {
    const struct uuid after = file->id;
    struct row row = ROW_BEGIN(store, STATEMENT_FILES, AS_ID(&after), AS_NATURAL(1));
    return file_take(&row, file, err);
}

int store_message_files(struct store *store, uint64_t message, file_callback *each, void *context,
                        struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FILES_OF_MESSAGE, AS_NATURAL(message));
    return give_files(&row, each, context, err);
}

int store_uploads(struct store *store, const struct uploads_query *query, file_callback *each, void *context,
                  struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_FILES_OF_UPLOADER, AS_ID(&query->uploader), AS_NATURAL(query->after_size),
                  AS_ID(&query->after_id), AS_NUMBER(query->restricted), AS_NATURAL(query->limit));
    return give_files(&row, each, context, err);
}

int store_file_usage(struct store *store, const struct uuid *uploader, struct file_usage *usage,
                     struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FILE_USAGE, AS_ID(uploader));
    int found = row_next(&row, err);
    *usage = (struct file_usage){.uploader = *uploader};
    if (found == 1) usage->count = row_natural(&row, 0), usage->bytes = row_natural(&row, 1);
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_uploaders(struct store *store, const struct file_usage *after, unsigned limit,
                    bool (*each)(const struct file_usage *usage, void *context), void *context,
                    struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FILE_UPLOADERS, AS_NATURAL(after->bytes),
                               AS_ID(&after->uploader), AS_NATURAL(limit));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct file_usage usage = {.count = row_natural(&row, 1), .bytes = row_natural(&row, 2)};
        if (!row_uuid(&row, 0, &usage.uploader)) more = row_damaged(&row, err);
        count++;
        if (more < 0 || !each(&usage, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

// Lowers *ms to the elapsed time after which the oldest file of the role reaches the age. A file that has not begun
// to age needs a tick at once.
static int lower_to_due(struct store *store, enum file_role role, int64_t age_ms, int64_t now_ms,
                        uint64_t *ms, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FILE_OLDEST, AS_NUMBER(role));
    int found = row_next(&row, err);
    if (found == 1) {
        bool ages = sqlite3_column_type(row.statement, 0) != SQLITE_NULL;
        int64_t left_ms = !ages ? 0 : age_ms > 0 ? row_number(&row, 0) + age_ms - now_ms : INT64_MAX;
        if (left_ms < 0) left_ms = 0;
        if ((uint64_t)left_ms < *ms) *ms = (uint64_t)left_ms;
    }
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_files_due(struct store *store, uint64_t *ms, struct err *err) {
    struct history_state state;
    struct room_settings settings;
    struct store_meta meta;
    *ms = UINT64_MAX;
    if (store_history_state(store, &state, err) != 0) return -1;
    if (state.files == 0) return 0;
    if (store_room_settings(store, &settings, err) != 0 || store_meta(store, &meta, err) != 0 ||
        lower_to_due(store, FILE_UNATTACHED, UNATTACHED_FILE_MS, meta.elapsed_ms, ms, err) != 0)
        return -1;
    return lower_to_due(store, FILE_ATTACHED, (int64_t)settings.files.age_ms, meta.elapsed_ms, ms, err);
}
