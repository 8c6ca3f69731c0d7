// An account as the store returns it. The functions that read and change accounts are in store.h.
#pragma once

#include "wire/change.h"

struct account {
    struct uuid uuid;
    char login[LOGIN_MAX_BYTES + 1];
    char name[CHANGE_NAME_MAX + 1];
    char attributes[USER_LIST_SIZE]; // a list (wire/user_attributes.h) of the account's rows in `attributes`
    char created_from[CHANGE_ADDRESS_MAX + 1];
    char email[CHANGE_EMAIL_MAX + 1]; // empty: none; told to themselves and to admins, as are the next three
    bool verified;                    // the e-mail is theirs, and nobody else's
    // A disabled account cannot authenticate. Call account_is_blocked (auth/blocked.h) after checking the password,
    // even a cached one, and report a wrong password.
    bool disabled;
    bool admin, has_secret; // an admin may what an admin token may, and change other admins
    bool bot;   // It was created as a bot, so incoming webhooks may post as it. This never changes.
    bool guest; // See directory/guests.h.
    bool connected, lapsed; // See directory/subjects.h. A lapsed account is also disabled.
    int64_t created_ms, modified_ms;
    int64_t expires_ms;          // when it is to be disabled (directory/account_expiry.h), or 0
    uint64_t created;            // event clock of its creation: the order of lists
    uint64_t version;            // event clock of its last change (ETag, If-Match)
    uint64_t credential_version; // grows with every new secret, also of one that comes again under its uuid
    uint64_t enabled; // revision of the last re-enabling or change of `guest`; earlier connections stay ended
    // The version of the avatar (files/avatars.h), or 0 if there is none. A new avatar does not change `version`.
    uint64_t avatar;
    bool has_had_avatar; // It stays true after the avatar's removal.
};

// The state of an account before a change, for its security notice. It is set only if the address was verified.
struct account_before {
    char verified_email[CHANGE_EMAIL_MAX + 1];
    bool admin, had_password, had_factors;
    uint8_t removed_kind; // CREDENTIAL_REMOVE: the enum credential_kind of a removed credential
};
