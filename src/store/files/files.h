// Uploaded files in the database: their descriptions, their readers and the space that they use. file_bytes.h keeps
// their contents, and wire/file_change.h describes the changes that write them.
//
//   FILE_ADD ──► FILE_WRITE ... ──► complete ──► MESSAGE ──► attached
//   └───────── unattached, for at most a day ─────────┘      until the message is deleted, or herald.files.age
//
// Lookups return 1 if found, 0 if not, and -1 on error. Lists work as in store.h.
#pragma once

#include "store/store.h"
#include "wire/file_change.h"

#define UNATTACHED_FILES_MAX 100    // of one account
#define ACCOUNT_FILES_MAX    100000 // It bounds the number of tiny files, which use next to no quota.
#define UNATTACHED_FILE_MS   (24 * 3600 * INT64_C(1000))

// The database stores these numbers.
enum file_role {
    FILE_UNATTACHED,
    FILE_ATTACHED,
    FILE_AVATAR, // An avatar or the logo. It never expires, and counts only towards herald.files.size.
};

struct stored_file {
    struct uuid id, uploader; // The uploader's account may have been deleted.
    char name[FILE_NAME_MAX + 1];
    uint64_t size, received; // The file is complete when they are equal.
    uint32_t crc;            // of the received bytes
    enum file_role role;
    uint64_t message; // The ID of the message to which the file is attached, or 0.
    int64_t created_ms;
    // The message is in a direct room or a private user room. An unattached file may be meant for one, so it is
    // confidential unless restricted credentials have uploaded it.
    bool confidential;
};
typedef bool file_callback(const struct stored_file *file, void *context);

// Checks no permission.
int store_file(struct store *store, const struct uuid *id, struct stored_file *file, struct err *err);
// Finds a file that `reader` may download: a file of a message that the account can read, or its own unattached file,
// which may be incomplete. With `restricted`, it finds no confidential file.
int store_readable_file(struct store *store, const struct uuid *reader, bool restricted,
                        const struct uuid *id, struct stored_file *file, struct err *err);

// Lists all files, including avatars, in the order of their IDs. Start with the nil UUID.
int store_files(struct store *store, const struct uuid *after, unsigned limit, file_callback *each,
                void *context, struct err *err);
// Replaces *file with the file that has the next ID. Start with a zeroed struct. No read stays open between the calls.
int store_next_file(struct store *store, struct stored_file *file, struct err *err);
// Lists the files of a message in the order in which they were attached. Checks no permission.
int store_message_files(struct store *store, uint64_t message, file_callback *each, void *context,
                        struct err *err);

struct uploads_query {
    struct uuid uploader;
    bool restricted; // Leave out confidential files.
    // The size and ID of the last file of the previous page. For the first page, use any size above FILE_SIZE_MAX.
    uint64_t after_size;
    struct uuid after_id;
    unsigned limit;
};
// Lists an account's attached and unattached files, largest first.
int store_uploads(struct store *store, const struct uploads_query *query, file_callback *each, void *context,
                  struct err *err);

// What an account's attached and unattached files use. An incomplete file counts with its full size.
// history_state has the totals of the server.
struct file_usage {
    struct uuid uploader;
    uint64_t count, bytes;
};
// Returns 0 or -1.
int store_file_usage(struct store *store, const struct uuid *uploader, struct file_usage *usage,
                     struct err *err);
// Lists the uploaders that follow `after`, largest first. For the first page, set after->bytes to INT64_MAX.
int store_uploaders(struct store *store, const struct file_usage *after, unsigned limit,
                    bool (*each)(const struct file_usage *usage, void *context), void *context,
                    struct err *err);

// Sets *ms to the elapsed time after which a tick has work to do for files, or to UINT64_MAX. Returns 0 or -1.
int store_files_due(struct store *store, uint64_t *ms, struct err *err);
