// Finding people, the groups they are in, and what lets them in besides a password.
//
// Lists are as those of store.h: in order, by a cursor, and short.
#pragma once

#include "store/store.h"

// --- finding ----------------------------------------------------------------------------------------------

// Accounts of which each word of `begins` is the beginning of the login or of a word of the real name, in any case, with or
// without accents; in the order of creation, after the event clock `after`. The first page takes as long with a million
// accounts as with ten, as long as the words have at most SEARCH_LETTERS. Nothing but blanks finds nobody.
#define SEARCH_LETTERS 16
#define SEARCH_WORDS   4 // of `begins`; what comes behind them is not looked at
int store_search(struct store *store, struct str begins, uint64_t after, unsigned limit,
                 bool (*each)(const struct account *account, void *context), void *context, struct err *err);
// Like store_search, but also finds accounts whose e-mail address contains `begins`, if that has at least SEARCH_EMAIL_LEAST
// bytes. Only for admins: addresses are private, and the search reads the index of all addresses.
#define SEARCH_EMAIL_LEAST 3
int store_search_with_email(struct store *store, struct str begins, uint64_t after, unsigned limit,
                            bool (*each)(const struct account *account, void *context), void *context,
                            struct err *err);
// The writer's, outside a transaction, when it has nothing else to do: some milliseconds of joining the parts that the index
// was written in, each of which a search has to ask. The roll stays the same. 1: there may be more to do; 0; -1: nothing is lost.
int store_tidy(struct store *store, struct err *err);

// By case-folded e-mail (email_parse): the account whose it is verified to be first, then all others that say so, in the
// order of creation.
int store_email(struct store *store, const char *fold, unsigned limit,
                bool (*each)(const struct account *account, void *context), void *context, struct err *err);
// Finds the account that has this case-folded address verified. Returns 1, 0 (there is none) or -1.
int store_find_verified(struct store *store, const char *fold, struct account *account, struct err *err);

// --- groups -----------------------------------------------------------------------------------------------
// Of accounts; there are no groups in groups. Who is deleted is in none any more, without an event of its own.

#define GROUPS_MOST         100000 // of a roll
#define GROUP_MEMBERS_MOST  100000 // of a group
#define ACCOUNT_GROUPS_MOST 1000   // of an account

struct group {
    struct uuid uuid;
    char name[LOGIN_MAX_BYTES + 1];
    struct uuid
        speakers; // who may speak: members that are in this group, too; nil: all. Nobody, while there is no such group
    int64_t created_ms, modified_ms;
    uint64_t created; // event clock: the order of lists
    uint64_t version; // event clock of its last change; who comes and goes does not move it
    uint64_t members; // how many
};

struct membership {
    uint64_t joined; // event clock. Who was disabled since counts as having joined at account.enabled
    bool muted;
};

// 1 found, 0 not there, -1.
int store_group(struct store *store, const struct uuid *uuid, struct group *group, struct err *err);
int store_group_named(struct store *store, const char *fold, struct group *group, struct err *err);
int store_membership(struct store *store, const struct uuid *group, const struct uuid *account,
                     struct membership *membership,
                     struct err *err); // 0: not in it, or there is no such group

// After the event clock `after` (`created`), as store_accounts.
int store_groups(struct store *store, uint64_t after, unsigned limit,
                 bool (*each)(const struct group *group, void *context), void *context, struct err *err);
// In the order in which they joined; the cursor is `joined`.
int store_members(struct store *store, const struct uuid *group, uint64_t after, unsigned limit,
                  bool (*each)(const struct account *account, const struct membership *membership,
                               void *context),
                  void *context, struct err *err);
// Of an account; the cursor is `created`.
int store_groups_of(struct store *store, const struct uuid *account, uint64_t after, unsigned limit,
                    bool (*each)(const struct group *group, const struct membership *membership,
                                 void *context),
                    void *context, struct err *err);

// --- sessions of browsers, and links ----------------------------------------------------------------------
// They end with a new secret of their account (so a link serves once), when it is disabled or deleted, by SESSION_END, and
// in their time; a restored roll has none. Nothing is written when one is used, and nobody is told when one ends alone:
// whoever keeps something open by it looks again now and then. links.c lists the other events that end a link.

#define ACCOUNT_SESSIONS_MOST 20 // of each kind: one more ends the oldest

#define LINK_BY_MACHINE "control socket"

struct stored_session {
    struct uuid id;
    enum session_kind kind;
    struct uuid account;
    // The name of the browser. A link has its issuer here: the UUID of a token or an admin account, or LINK_BY_MACHINE.
    // Earlier releases left it empty for links.
    char client[CHANGE_LABEL_MAX + 1];
    char address[CHANGE_ADDRESS_MAX + 1]; // where it was made
    // When by the clock of who made it, and for how long. The roll counts elapsed time, which stands still while nothing
    // happens or no server runs: who lets somebody in by it refuses it also when made_ms + lasts_ms is past.
    int64_t made_ms;
    uint32_t lasts_ms;
    uint64_t number; // the order in which they were made
};

// By the digest of its secret, with its account, which is enabled. 1 found, 0 not there (any more), -1.
int store_find_session(struct store *store, const struct secret_digest *secret,
                       struct stored_session *session, struct account *account, struct err *err);
// Of an account, of both kinds, oldest first.
int store_sessions(struct store *store, const struct uuid *account,
                   bool (*each)(const struct stored_session *session, void *context), void *context,
                   struct err *err);

// Returns 1 if an enabled admin has a password, 0 if none has, and -1 on error.
int store_has_admin(struct store *store, struct err *err);
