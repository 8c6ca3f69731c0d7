// Generates the keys that sign ID tokens and encrypt codes and tokens.
#pragma once

#include "wire/change.h"

enum key_order {
    KEYS_FIRST,            // both keys, unless the database has them
    KEYS_FIRST_ENCRYPTION, // only the encryption key, unless the database has one
    KEYS_ROTATION,         // both keys, which replace the old ones gradually (oauth/rotation.h)
    KEYS_EMERGENCY,        // both keys, which replace the old ones at once
};

// Makes `change` a KEYS_ADD with new keys, and leaves its permission fields alone. The change borrows
// `private_key`, and the caller wipes both afterwards. This takes up to a second, so it must not run on an
// event loop. Returns -1 on failure.
int key_maker_fill(struct change *change, struct buf *private_key, enum key_order order);
