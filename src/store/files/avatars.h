// Avatars and the site's logo. Each is a file with the role FILE_AVATAR, whose uploader is the account that it shows.
// wire/avatar_change.h describes the change that writes them. struct account has the version of an account's avatar.
#pragma once

#include "store/files/files.h"
#include "wire/avatar_change.h"

#define LOGO_OWNER (&(const struct uuid){{0}}) // The logo is the avatar of this account.

struct avatar {
    uint64_t version; // The revision of the last change, which may be a removal. It is 0 before the first.
    struct stored_file file; // It is zero unless the avatar was found.
};

// Returns 1 if the account has an avatar, 0 if not, or -1. Checks no permission.
int store_avatar(struct store *store, const struct uuid *account, struct avatar *avatar, struct err *err);

// Appends an avatar's image from the store's data directory. The description may come from another database. Returns
// 1, 0 if the bytes are missing or damaged, or -1 if out of memory.
int store_avatar_image(const struct store *store, const struct avatar *avatar, struct buf *image,
                       struct err *err);
