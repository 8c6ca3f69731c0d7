// What the files of this folder share with the rest of the store.
//
// These functions run in the writer's transaction, which must be rolled back after -1.
#pragma once

#include "store/files/files.h"
#include "store/messages/messages_private.h"

// --- files.c -------------------------------------------------------------------------------------------------

// Reads the first row of a query that has FILE_COLUMNS, and ends it. Returns 1, 0 or -1.
int file_take(struct row *row, struct stored_file *file, struct err *err);

// --- file_unlink.c -------------------------------------------------------------------------------------------

// Reads up to `limit` IDs of `deleted_files` that follow `after`, and returns their number, or -1.
int deleted_files_list(struct store *store, const struct uuid *after, struct uuid *ids, unsigned limit,
                       struct err *err);

// --- full_disk.c ---------------------------------------------------------------------------------------------

// Writes the bytes that follow file->received, or lists the file as missing if this node cannot hold it. Returns 0 or -1.
int full_disk_write_or_skip(struct store *store, const struct stored_file *file, struct str bytes,
                            struct err *err);

// --- avatars.c -----------------------------------------------------------------------------------------------

apply_function apply_avatar_put;
// Removes the avatar of an account that is being deleted.
int avatar_drop_account(struct store *store, const struct account *account, struct err *err);

// --- apply_file.c --------------------------------------------------------------------------------------------

apply_function apply_file_add, apply_file_write, apply_file_delete;

// Returns DONE if herald.files.size leaves space for `size` more bytes, and otherwise FULL or FAILED.
enum outcome files_permit_total(struct store *store, uint64_t size, struct answer *answer, struct err *err);
// Inserts a row for a file that has no bytes yet, and counts its size.
int file_insert(struct store *store, const struct stored_file *file, struct err *err);
// Stores the bytes that follow file->received, and advances that field and the CRC. The bytes must fit the size.
int file_append(struct store *store, struct stored_file *file, struct str bytes, struct err *err);
// Deletes the row, and lists the file in `deleted_files`, so that its bytes are unlinked after the commit.
int file_remove(struct store *store, const struct stored_file *file, struct err *err);

// Returns DONE if the author of a MESSAGE may attach all of its files, and otherwise TAKEN or FAILED.
enum outcome files_permit_attaching(struct store *store, const struct message_change *message,
                                    struct answer *answer, struct err *err);
// Attaches those of the change's files that its author has completed and not yet attached.
int files_attach(struct store *store, const struct message_change *message, uint64_t id, struct err *err);

// Removes the files of a message that is being deleted. Returns their number, or -1.
int files_remove_of_message(struct store *store, uint64_t message, struct err *err);
// Removes the unattached files of an account that is being deleted.
int files_drop_account(struct store *store, const struct uuid *account, struct err *err);
// Removes expired files after elapsed time has advanced by `ms`.
int files_tick(struct store *store, uint32_t ms, struct err *err);
