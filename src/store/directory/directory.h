// Queries for user search, groups, browser sessions and password reset links.
//
// As in store.h, lists are ordered and are read in short pages with a cursor. An "event clock" is a database
// revision.
#pragma once

#include "store/store.h"

// --- search ------------------------------------------------------------------------------------------------

// Finds the accounts for which every word of `begins` is a prefix of the login or of a word of the full name,
// ignoring case, accents and width. Results come in order of creation, starting after database revision `after`. The
// time for the first page of results does not depend on the number of accounts, provided that no word is
// longer than SEARCH_LETTERS. A query of only whitespace matches nothing.
#define SEARCH_LETTERS 16
#define SEARCH_WORDS   4 // number of search terms that are used; the rest are ignored
int store_search(struct store *store, struct str begins, uint64_t after, unsigned limit,
                 bool (*each)(const struct account *account, void *context), void *context, struct err *err);
// Like store_search, but also finds accounts whose e-mail address contains `begins`, if that has at least
// SEARCH_EMAIL_LEAST bytes. Only for admins: addresses are private, and the search reads the index of all
// addresses.
#define SEARCH_EMAIL_LEAST 3
int store_search_with_email(struct store *store, struct str begins, uint64_t after, unsigned limit,
                            bool (*each)(const struct account *account, void *context), void *context,
                            struct err *err);
// Appends the text without case, accents or width. The only invisible character in the output is the ASCII space.
// Returns -1 if the text is not UTF-8 or memory runs out.
int search_fold(struct str text, struct buf *out);
// Takes the next word off a folded text. Returns false if there is none.
bool search_next_word(struct str *rest, struct str *word);
// Spends a few milliseconds merging segments of the search index, because a search must read every segment.
// The thread that writes the database calls this when idle, outside a transaction. The database's contents do
// not change. Returns 1 if more work may remain, 0 if none does, and -1 on an error, which loses no data.
int store_tidy(struct store *store, struct err *err);

// Lists the accounts with this case-folded e-mail address (email_parse). The account that has the address
// verified comes first, and the others follow in order of creation.
int store_email(struct store *store, const char *fold, unsigned limit,
                bool (*each)(const struct account *account, void *context), void *context, struct err *err);
// Finds the account that has verified this case-folded e-mail address. Returns 1 if found, 0 if there is
// none, and -1 on error.
int store_find_verified(struct store *store, const char *fold, struct account *account, struct err *err);
// Like store_find_verified, for a login or a verified address as a user has typed it. A login takes precedence over
// another account's address.
int store_find_login_or_email(struct store *store, struct str text, struct account *account, struct err *err);

// --- groups ------------------------------------------------------------------------------------------------
// Groups contain only accounts, never other groups. Deleting an account removes it from its groups without a
// separate event in the change feed.

#define GROUPS_MOST         100000 // most groups in one database
#define GROUP_MEMBERS_MOST  100000 // most members in one group
#define ACCOUNT_GROUPS_MOST 1000   // most groups that one account can belong to

struct group {
    struct uuid uuid;
    char name[LOGIN_MAX_BYTES + 1];
    // The group whose members may publish in this group's chat room, provided that they belong to both. If it
    // is nil, all members may publish. If it names a group that does not exist, nobody may.
    struct uuid speakers;
    int64_t created_ms, modified_ms;
    uint64_t created; // database revision at creation, by which groups are listed
    uint64_t version; // database revision of the last change, except to membership
    uint64_t members; // number of members
    struct room_options room;
};

struct membership {
    uint64_t joined; // The database revision at which the account joined the group.
    // The member can read the messages from this revision on. It equals `joined`, unless the account was later
    // re-enabled by a change without the flag `revised`.
    uint64_t since;
    // The sort key of the room's member list. It equals `joined`, but can be higher in a user room, which many members
    // can join in one revision.
    uint64_t position;
    bool muted;
    bool moderator; // A moderator can delete messages and mute members, and can post in a read-only room.
    unsigned locks; // LOCK_MUTED or 0. Lists leave it 0.
};

// These lookups return 1 if found, 0 if not found, and -1 on error.
int store_group(struct store *store, const struct uuid *uuid, struct group *group, struct err *err);
int store_group_named(struct store *store, const char *fold, struct group *group, struct err *err);
// The next two also accept General. It has no time of creation, and its only members here are accounts with flags.
int store_group_or_general(struct store *store, const struct uuid *uuid, struct group *group,
                           struct err *err);
int store_member_flags(struct store *store, const struct uuid *group, const struct uuid *account,
                       struct membership *membership, struct err *err);
// Returns 0 if the account is not a member or the group does not exist.
int store_membership(struct store *store, const struct uuid *group, const struct uuid *account,
                     struct membership *membership, struct err *err);

// Lists the groups created after database revision `after`, one page at a time, like store_accounts.
int store_groups(struct store *store, uint64_t after, unsigned limit,
                 bool (*each)(const struct group *group, void *context), void *context, struct err *err);
// Lists a group's members in the order in which they joined. For the next page, pass the `position` of
// the last member as the cursor. For room_general, it lists all enabled full users in order of creation.
typedef bool member_callback(const struct account *account, const struct membership *membership,
                             void *context);
int store_members(struct store *store, const struct uuid *group, uint64_t after, unsigned limit,
                  member_callback *each, void *context, struct err *err);
// Like store_members, but lists only the moderators and the muted members.
int store_flagged_members(struct store *store, const struct uuid *group, uint64_t after, unsigned limit,
                          member_callback *each, void *context, struct err *err);
// Lists the groups of an account. For the next page, pass the `created` revision of the last group as the
// cursor.
int store_groups_of(struct store *store, const struct uuid *account, uint64_t after, unsigned limit,
                    bool (*each)(const struct group *group, const struct membership *membership,
                                 void *context),
                    void *context, struct err *err);

// --- browser sessions and password reset links -------------------------------------------------------------
// A session or link ends when the account's password changes (so a link works only once), when the account is
// disabled or deleted, on SESSION_END, and when it expires. A restored database has none. No notification
// is sent when a single session ends, so code that keeps a connection open for a session must check it
// periodically. lifetimes.h says when a session expires, and links.c lists the other events that end a link.

// Most browser sessions, and separately most reset links, of one account. One more evicts the oldest
// that is not kept, or else the least recently used.
#define ACCOUNT_SESSIONS_MOST 20

#define LINK_BY_MACHINE "control socket"
// The issuer of a "forgot password" link, and the least time between two such links for one account.
#define LINK_BY_MAIL          "mail"
#define LINK_BY_MAIL_PAUSE_MS 300000

struct stored_session {
    struct uuid id;
    // What applications know the session by: its `id`, or the `sid` of the same user's live session that it replaced.
    // It is nil for a session that is held in memory, which no application knows.
    struct uuid sid;
    enum session_kind kind;
    struct uuid account;
    // For a session, the name of the browser. For a password reset link, its issuer: the UUID of a token or
    // an admin account, or LINK_BY_MACHINE. Earlier releases left it empty for links.
    char client[CHANGE_LABEL_MAX + 1];
    char address[CHANGE_ADDRESS_MAX + 1]; // IP address of the client that created the session
    // The session's creation time, by the creating server's wall clock, and its lifetime. The database
    // expires sessions by its own elapsed time, which does not advance while it is idle or no server runs.
    // Callers must therefore also reject a session once made_ms + lasts_ms has passed.
    int64_t made_ms, lasts_ms;
    int64_t used_ms; // the last recorded use, or made_ms
    int64_t
        keep_ms; // herald.session.keep as it applies to this session, or 0 if the session is never extended
    uint64_t number;  // serial number; newer sessions have higher numbers
    unsigned factors; // FACTOR_...: what the user presented besides a password
    bool kept;        // The user chose "Keep me signed in".
    bool mailed;      // The link was mailed to the account's current address.
};

// Finds a browser session or password reset link by the digest of its token, together with its account, which
// is always enabled. Returns 1 if found, 0 if it does not exist or has ended, and -1 on error.
int store_find_session(struct store *store, const struct secret_digest *secret,
                       struct stored_session *session, struct account *account, struct err *err);
// Lists an account's browser sessions and password reset links, oldest first.
int store_sessions(struct store *store, const struct uuid *account,
                   bool (*each)(const struct stored_session *session, void *context), void *context,
                   struct err *err);

// Returns 1 if an enabled admin has a password, 0 if none has, and -1 on error.
int store_has_admin(struct store *store, struct err *err);
int store_count_admins(struct store *store, struct err *err); // Returns the number of such admins, or -1.
// Lists the enabled admins who have a verified e-mail address, oldest first. Returns their number, or -1.
int store_verified_admins(struct store *store, unsigned limit,
                          bool (*each)(const struct account *account, void *context), void *context,
                          struct err *err);
