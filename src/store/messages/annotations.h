// The reactions, the pin and the files of a stored message, which together are its annotations.
// wire/message_change.h and wire/file_change.h describe the changes that write them.
//
// An annotated message has one update notice, which gets a new ID with every change. The IDs come from the sequence of
// messages, so a reader that follows them learns of the changes (MESSAGE_UPDATE_NOTICE in messages.h), except those
// beyond DELETION_NOTICES_MAX. Update notices are not rows of the table `messages`. Unread counts, search, retention and
// merges therefore never see them.
#pragma once

#include "store/store.h"
#include "wire/json_writer.h"

#define MESSAGE_EMOJI_MAX     20     // different emoji on one message
#define ACCOUNT_REACTIONS_MAX 100000 // reactions of one account
#define ROOM_PINS_MAX         100
#define REACTION_USERS_LISTED 20 // A reaction lists only the first users who chose it.
// Deleting or purging an account removes its reactions, but renews the notices of only this many messages, the newest.
#define DELETION_NOTICES_MAX 100

enum annotation_fields {
    ANNOTATIONS_IN_USE, // A field is left out while it is empty or false.
    ANNOTATIONS_ALL,
    ANNOTATIONS_FILES, // Only `files`, unless it is empty.
};

// Writes the fields `files`, `reactions` and `pinned` of the message with this ID. Unless `reader` is NULL, each
// reaction has the field `me`. This checks no permission, and may be called from a message_callback. Returns 0 or -1.
int annotations_write(struct store *store, struct json_writer *json, uint64_t message,
                      enum annotation_fields fields, const struct uuid *reader, struct err *err);
