// The whole roll as one file: what a server that comes anew is given, and what a backup is.
//
//   store_image_make        a moment of the roll ──VACUUM INTO──► FILE, 0600, not synced; however busy the server is
//   store_image_take        FILE ──sqlite3_backup, one transaction──► the open database; its readers keep the view
//                           that they have, and see the new one next
#pragma once

#include "store/journal.h"

#include <stdatomic.h>

// Of the roll in the data directory `directory`, from any thread, on a connection of its own. `path` must not exist;
// after a failure there is nothing there. Reads and writes the whole roll, so it takes a while; it ends soon with ERR_BUSY
// when *stop (NULL: never) becomes true. The last room of a disk (STORE_IMAGE_LEAVES, or an eighth of a small one) is left
// to those who write.
#define STORE_IMAGE_LEAVES (16u << 20)
int store_image_make(const char *directory, const char *path, const atomic_bool *stop, struct err *err);

// Looks before anything is touched: an image of Herald, whole, of this schema or an older one (which it is brought up
// from).
struct store_image {
    uint64_t clock;
    struct store_journal journal; // where it stands
};
int store_image_check(const char *path, struct store_image *image, struct err *err);

// The writer's, outside of a transaction: a reader that keeps the roll as it is now, and where it stands. Whoever closes it
// may be another thread, and does so soon: store_hold. NULL: `err`.
struct store *store_moment(const struct store *writer, struct store_journal *journal, struct err *err);
unsigned store_moment_schema(void); // who has another one digests otherwise
// store_digest of what such a reader keeps; it ends soon with ERR_BUSY when *stop becomes true.
int store_moment_digest(struct store *moment, const atomic_bool *stop, struct secret_digest *digest,
                        struct err *err);

// Checks the structure of every page of the database. Returns 0, or -1 with ERR_STORAGE if a page is damaged, or with ERR_BUSY
// soon after *stop (which may be NULL) becomes true.
int store_check_pages(struct store *store, const atomic_bool *stop, struct err *err);

// The writer's, outside of a transaction: the roll becomes that of the image, all or nothing. Accounts in memory are
// forgotten. The file stays.
int store_image_take(struct store *store, const char *path, struct err *err);
