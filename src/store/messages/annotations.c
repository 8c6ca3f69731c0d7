// Reads the reactions, pins and files of messages. See annotations.h.
#include "store/messages/annotations.h"

#include "store/files/files_private.h"

static int write_users(struct store *store, struct json_writer *json, uint64_t message, struct str emoji,
                       struct err *err) {
    struct uuid user;
    int more = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_REACTION_USERS, AS_NATURAL(message), AS_STR(emoji));
    json_begin_array(json, "users");
    for (unsigned count = 0; count < REACTION_USERS_LISTED && (more = row_next(&row, err)) == 1; count++) {
        if (!row_uuid(&row, 0, &user)) {
            more = row_damaged(&row, err);
            break;
        }
        json_put_uuid(json, NULL, &user);
    }
    json_end_array(json);
    row_end(&row);
    return more < 0 ? -1 : 0;
}

// `row` stands on a result of STATEMENT_REACTION_COUNTS.
static int write_reaction(struct row *row, struct json_writer *json, uint64_t message, bool has_reader,
                          struct err *err) {
    struct str emoji;
    if (!row_str(row, 0, &emoji) || !text_is_utf8(emoji)) return row_damaged(row, err);
    json_begin_object(json, NULL);
    json_put_str(json, "emoji", emoji);
    json_put_int(json, "count", row_number(row, 1));
    if (write_users(row->store, json, message, emoji, err) != 0) return -1;
    if (has_reader) json_put_bool(json, "me", row_number(row, 2) != 0);
    json_end_object(json);
    return 0;
}

static int write_reactions(struct store *store, struct json_writer *json, uint64_t message,
                           enum annotation_fields fields, const struct uuid *reader, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_REACTION_COUNTS, AS_NATURAL(message),
                               reader != NULL ? AS_ID_OR_NULL(reader) : AS_NULL);
    int more = row_next(&row, err);
    if (more == 1 || fields == ANNOTATIONS_ALL) {
        json_begin_array(json, "reactions");
        while (more == 1)
            more = write_reaction(&row, json, message, reader != NULL, err) == 0 ? row_next(&row, err) : -1;
        json_end_array(json);
    }
    row_end(&row);
    return more;
}

int annotations_find(struct store *store, uint64_t message, bool *pinned, struct err *err) {
    int64_t flag = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_ANNOTATION, AS_NATURAL(message));
    int found = row_take_number(&row, &flag, err);
    *pinned = flag != 0;
    return found;
}

struct file_list {
    struct json_writer *json;
    bool begun;
};

static bool write_file(const struct stored_file *file, void *context) {
    struct file_list *list = context;
    if (!list->begun) json_begin_array(list->json, "files");
    list->begun = true;
    json_begin_object(list->json, NULL);
    json_put_uuid(list->json, "id", &file->id);
    json_put_text(list->json, "name", file->name);
    json_put_int(list->json, "size", (int64_t)file->size);
    json_end_object(list->json);
    return true;
}

static int write_files(struct store *store, struct json_writer *json, uint64_t message,
                       enum annotation_fields fields, struct err *err) {
    struct file_list list = {.json = json, .begun = fields == ANNOTATIONS_ALL};
    if (list.begun) json_begin_array(json, "files");
    int count = store_message_files(store, message, write_file, &list, err);
    if (list.begun) json_end_array(json);
    return count < 0 ? -1 : 0;
}

int annotations_write(struct store *store, struct json_writer *json, uint64_t message,
                      enum annotation_fields fields, const struct uuid *reader, struct err *err) {
    bool pinned;
    if (write_files(store, json, message, fields, err) != 0) return -1;
    if (fields == ANNOTATIONS_FILES) return 0;
    int found = annotations_find(store, message, &pinned, err);
    if (found < 0 || (found == 0 && fields == ANNOTATIONS_IN_USE)) return found;
    if (write_reactions(store, json, message, fields, reader, err) != 0) return -1;
    if (pinned || fields == ANNOTATIONS_ALL) json_put_bool(json, "pinned", pinned);
    return 0;
}
