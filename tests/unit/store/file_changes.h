// Builds the changes that upload and delete files. A file's ID is uuid_of(number).
#pragma once

#include "store/files/files.h"

#include "chat.h"

static inline struct change file_change(enum change_kind kind, unsigned uploader, unsigned number) {
    struct change change;
    message_change_init(&change, (int)kind, NOW_US);
    change.uuid = uuid_of(number);
    change.member = uuid_of(uploader);
    return change;
}

// The value stays valid until the next call.
static inline struct change announcing(unsigned uploader, unsigned number, uint64_t size) {
    static char header[FILE_HEADER_SIZE];
    struct change change = file_change(CHANGE_FILE_ADD, uploader, number);
    change.value = file_header_encode(&(struct file_header){size, STR("../a<b>.txt")}, header);
    return change;
}

static inline struct change writing(unsigned uploader, unsigned number, uint64_t offset, const char *bytes) {
    struct change change = file_change(CHANGE_FILE_WRITE, uploader, number);
    change.file_offset = offset;
    change.value = str_of(bytes);
    return change;
}

static inline void upload(struct store *store, unsigned uploader, unsigned number, const char *bytes) {
    done(store, announcing(uploader, number, strlen(bytes)));
    if (bytes[0] != '\0') done(store, writing(uploader, number, 0, bytes));
}

static inline struct change attaching(unsigned author, struct room_ref room, unsigned number,
                                      const char *key) {
    struct change change = posting(author, room, "{}", "");
    change.message.files = (struct attachments){1, {uuid_of(number)}};
    message_change_set_key(&change, str_of(key));
    return change;
}

// Uploads a file, and returns the ID of the message that has it.
static inline uint64_t share(struct store *store, unsigned author, struct room_ref room, unsigned number) {
    upload(store, author, number, "abc");
    return done(store, attaching(author, room, number, ""));
}
