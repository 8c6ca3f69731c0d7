// The kinds of replicated change, with everything about a kind that is data. change.h has the fields.
//
// Everything else about a kind is decided by a `switch` without `default`, so the build fails until each has a
// case for the kind or its family. Decisions about what a change does switch on the kind. Decisions about the
// object that its event names switch on the family. CONTRIBUTING.md has the steps for adding a kind.
#pragma once

#include "wire/change_columns.h"

#include <stdbool.h>
#include <stdint.h>

// The columns:
//   byte      The kind's number in the replicated log and in the table `changes`. It is never reused.
//   name      The name of the kind's event in the change feed.
//   family    What the change is about (enum change_family).
//   level     The batch level that a node needs in order to apply the kind (batch_rules.h).
//   queue     Where the change waits to be written (enum change_queue).
//   audience  Which clients see its event in the change feed (enum change_audience).
//   traits    PLAIN, or any of these:
//               DELETES    It deletes its object, so its result has version 0 and a merge keeps the object deleted.
//               VERSIONED  It can require a version of its object (`expects`).
//               INTERNAL   Only the server proposes it, so its encoding has no flags.
//               BULKY      It stores `value`, so it is refused while disk space is short.
//
// clang-format off
#define CHANGE_KINDS(X)                                                                                      \
    /* kind            byte name                 family   level queue     audience  traits */                \
    X(CREATE,             1, "create",            ACCOUNT,     1, ACCOUNTS, EVERYONE, PLAIN)                 \
    X(MODIFY,             2, "modify",            ACCOUNT,     1, ACCOUNTS, EVERYONE, VERSIONED)             \
    X(DELETE,             3, "delete",            ACCOUNT,     1, ACCOUNTS, EVERYONE, VERSIONED | DELETES)   \
    X(SETTING_PUT,        4, "setting_put",       SETTING,     1, ACCOUNTS, EVERYONE, VERSIONED)             \
    X(SETTING_DELETE,     5, "setting_delete",    SETTING,     1, ACCOUNTS, EVERYONE, VERSIONED | DELETES)   \
    X(TOKEN_ADD,          6, "token_add",         TOKEN,       1, ACCOUNTS, EVERYONE, PLAIN)                 \
    X(TOKEN_REVOKE,       7, "token_revoke",      TOKEN,       1, ACCOUNTS, EVERYONE, DELETES)               \
    /* Adds a token that has scopes (signin_change.h). The change feed does not tell it from TOKEN_ADD. */   \
    X(SCOPED_TOKEN_ADD,  24, "token_add",         TOKEN,       7, ACCOUNTS, EVERYONE, PLAIN)                 \
    /* A merge records the digest `token` as revoked (store/signin/revoked_secrets.h). */                    \
    X(SECRET_REVOKE,    114, "secret_revoke",     SESSION,    30, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* Replaces an imported password hash with Herald's own hash of the same password. */                    \
    X(RENEW,              8, "renew",             ACCOUNT,     2, ACCOUNTS, NOBODY,   PLAIN)                 \
    /* store/directory/erasure.h describes this kind. */                                                     \
    X(USER_ERASE,        90, "user_erase",        ERASURE,    16, ACCOUNTS, NOBODY,   PLAIN)                 \
    /* signup_change.h describes the next six kinds. */                                                      \
    X(SIGNUP_ADD,        91, "signup_add",        SIGNUP,     17, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(SIGNUP_DELETE,     92, "signup_delete",     SIGNUP,     17, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(SIGNUPS_END,       93, "signups_end",       SIGNUP,     17, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(SIGNUP_USE,        94, "signup_use",        SIGNUP,     17, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(SIGNUP_APPROVE,    95, "signup_approve",    SIGNUP,     17, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(SIGNUP_REJECT,     96, "signup_reject",     SIGNUP,     17, ACCOUNTS, NOBODY,   PLAIN)                 \
    /* unix_change.h describes the next four kinds. */                                                       \
    X(UNIX_ADD,          97, "unix_add",          UNIX,       18, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(UNIX_MODIFY,       98, "unix_modify",       UNIX,       18, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(UNIX_DELETE,       99, "unix_delete",       UNIX,       18, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(UNIX_RETIRE,      100, "unix_retire",       UNIX,       18, ACCOUNTS, NOBODY,   PLAIN)                 \
    /* Reserves a login while federated servers are asked whether it is free. */                             \
    X(RESERVE,            9, "reserve",           RESERVATION, 2, ACCOUNTS, NO_EVENT, INTERNAL)              \
    X(RELEASE,           10, "release",           RESERVATION, 2, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* Raises the epoch and revision above those of a node that joins with its own database. */                        \
    X(EPOCH,             11, "epoch",             EPOCH,       3, ACCOUNTS, NOBODY,   INTERNAL)              \
    X(GROUP_ADD,         12, "group_add",         GROUP,       4, ACCOUNTS, MEMBERS,  PLAIN)                 \
    X(GROUP_MODIFY,      13, "group_modify",      GROUP,       4, ACCOUNTS, MEMBERS,  VERSIONED)             \
    X(GROUP_DELETE,      14, "group_delete",      GROUP,       4, ACCOUNTS, MEMBERS,  VERSIONED | DELETES)   \
    /* Also mutes or unmutes an account that is a member already. */                                         \
    X(MEMBER_ADD,        15, "member_add",        MEMBERSHIP,  4, ACCOUNTS, MEMBERS,  PLAIN)                 \
    X(MEMBER_REMOVE,     16, "member_remove",     MEMBERSHIP,  4, ACCOUNTS, MEMBERS,  PLAIN)                 \
    /* Adds a browser session, or a link that sets a password or verifies an address. */                     \
    X(SESSION_ADD,       17, "session_add",       SESSION,     4, ACCOUNTS, NO_EVENT, PLAIN)                 \
    X(SESSION_END,       18, "session_end",       SESSION,     4, ACCOUNTS, NO_EVENT, PLAIN)                 \
    X(SESSION_EXTEND,    29, "session_extend",    SESSION,    13, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* session_end_change.h describes this kind. */                                                          \
    X(SESSIONS_MERGE,   107, "sessions_merge",    SESSION,    24, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* push_change.h describes the next four kinds. */                                                       \
    X(PUSH_KEY,          70, "push_key",          PUSH,       11, ACCOUNTS, NO_EVENT, PLAIN)                 \
    X(PUSH_SUBSCRIBE,    71, "push_subscribe",    PUSH,       11, ACCOUNTS, NO_EVENT, PLAIN)                 \
    X(PUSH_REMOVE,       72, "push_remove",       PUSH,       11, ACCOUNTS, NO_EVENT, PLAIN)                 \
    X(PUSH_REMIND,       73, "push_remind",       PUSH,       11, ACCOUNTS, NO_EVENT, PLAIN)                 \
    /* message_change.h describes the next five kinds. */                                                    \
    X(MESSAGE,           19, "message",           MESSAGE,     6, MESSAGES, NO_EVENT, BULKY)                 \
    X(EDIT,              20, "edit",              MESSAGE,     6, MESSAGES, NO_EVENT, BULKY)                 \
    X(ERASE,             21, "erase",             MESSAGE,     6, MESSAGES, NO_EVENT, PLAIN)                 \
    X(READ,              22, "read",              MESSAGE,     6, MESSAGES, NO_EVENT, PLAIN)                 \
    X(IMPORT,            23, "import",            MESSAGE,     6, MESSAGES, NO_EVENT, BULKY)                 \
    /* message_change.h also describes the next five kinds. */                                               \
    X(REACT,             25, "react",             MESSAGE,    11, MESSAGES, NO_EVENT, BULKY)                 \
    X(UNREACT,           26, "unreact",           MESSAGE,    11, MESSAGES, NO_EVENT, PLAIN)                 \
    X(EMOJI_CLEAR,       57, "emoji_clear",       MESSAGE,    16, MESSAGES, NO_EVENT, PLAIN)                 \
    X(PIN,               27, "pin",               MESSAGE,    11, MESSAGES, NO_EVENT, PLAIN)                 \
    X(UNPIN,             28, "unpin",             MESSAGE,    11, MESSAGES, NO_EVENT, PLAIN)                 \
    /* store/messages/follows.h describes the next two kinds. */                                             \
    X(FOLLOW,           108, "follow",            MESSAGE,    26, MESSAGES, NO_EVENT, PLAIN)                 \
    X(UNFOLLOW,         109, "unfollow",          MESSAGE,    26, MESSAGES, NO_EVENT, PLAIN)                 \
    /* habit_change.h describes the next six kinds. */                                                       \
    X(MARK,             110, "mark",              MESSAGE,    29, MESSAGES, NO_EVENT, PLAIN)                 \
    X(SAVE,             111, "save",              MESSAGE,    29, MESSAGES, NO_EVENT, PLAIN)                 \
    X(UNSAVE,           112, "unsave",            MESSAGE,    29, MESSAGES, NO_EVENT, PLAIN)                 \
    X(STATUS_PUT,       113, "status_put",        MESSAGE,    29, MESSAGES, NO_EVENT, PLAIN)                 \
    X(FAVORITE,         115, "favorite",          MESSAGE,    33, MESSAGES, NO_EVENT, PLAIN)                 \
    X(UNFAVORITE,       116, "unfavorite",        MESSAGE,    33, MESSAGES, NO_EVENT, PLAIN)                 \
    /* webhook.h describes the next four kinds. */                                                           \
    X(WEBHOOK_ADD,       60, "webhook_add",       WEBHOOK,    11, ACCOUNTS, ADMINS,   PLAIN)                 \
    X(WEBHOOK_MODIFY,    61, "webhook_modify",    WEBHOOK,    11, ACCOUNTS, ADMINS,   VERSIONED)             \
    X(WEBHOOK_DELETE,    62, "webhook_delete",    WEBHOOK,    11, ACCOUNTS, ADMINS,   DELETES)               \
    X(WEBHOOK_POST,      63, "webhook_post",      MESSAGE,    11, MESSAGES, NO_EVENT, BULKY)                 \
    /* signin_change.h describes the next twelve kinds. */                                                   \
    X(APP_ADD,           30, "app_add",           APP,         6, ACCOUNTS, ADMINS,   PLAIN)                 \
    X(APP_MODIFY,        31, "app_modify",        APP,         6, ACCOUNTS, ADMINS,   VERSIONED)             \
    X(APP_SECRET,        32, "app_secret",        APP,         6, ACCOUNTS, ADMINS,   VERSIONED)             \
    X(APP_DELETE,        33, "app_delete",        APP,         6, ACCOUNTS, ADMINS,   VERSIONED | DELETES)   \
    X(KEYS_ADD,          34, "keys_add",          KEYS,        6, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(KEYS_WITHDRAW,     35, "keys_withdraw",     KEYS,        6, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(CREDENTIAL_ADD,    36, "credential_add",    CREDENTIAL,  6, ACCOUNTS, OWNER,    PLAIN)                 \
    X(CREDENTIAL_REMOVE, 37, "credential_remove", CREDENTIAL,  6, ACCOUNTS, OWNER,    PLAIN)                 \
    X(CREDENTIAL_RESET,  38, "credential_reset",  CREDENTIAL,  6, ACCOUNTS, OWNER,    PLAIN)                 \
    X(GRANT_ADD,         39, "grant_add",         GRANT,       6, ACCOUNTS, NO_EVENT, PLAIN)                 \
    X(GRANT_REFRESH,     40, "grant_refresh",     GRANT,       6, ACCOUNTS, NO_EVENT, PLAIN)                 \
    X(LOGIN_RELEASE,     41, "login_release",     LOGIN,       6, ACCOUNTS, ADMINS,   PLAIN)                 \
    /* Saves the cursors of webhooks and push notifications (send_cursor.h). */                              \
    X(SEND_PROGRESS,     65, "send_progress",     CURSOR,     11, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* last_active_change.h describes this kind. */                                                          \
    X(LAST_ACTIVE,       66, "last_active",       CURSOR,     20, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* The provider has confirmed a connected account (store/directory/subjects.h). */                       \
    X(CONFIRM,          117, "confirm",           CURSOR,     35, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* store/directory/lapses.h describes the next two kinds. */                                             \
    X(LAPSE_HEARTBEAT,  120, "lapse_heartbeat",   CURSOR,     35, ACCOUNTS, NO_EVENT, INTERNAL)              \
    X(LAPSE_REMIND,     121, "lapse_remind",      CURSOR,     35, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* logout_change.h describes this kind. */                                                               \
    X(LOGOUTS_FINISH,    67, "logouts_finish",    CURSOR,     21, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* user_room_change.h describes the next seven kinds. */                                                 \
    X(USER_ROOM_ADD,      50, "user_room_add",      USER_ROOM,   11, ACCOUNTS, NOBODY, PLAIN)                \
    X(USER_ROOM_MODIFY,   51, "user_room_modify",   USER_ROOM,   11, ACCOUNTS, NOBODY, PLAIN)                \
    X(USER_ROOM_DELETE,   52, "user_room_delete",   USER_ROOM,   11, ACCOUNTS, NOBODY, DELETES)              \
    X(ROOM_NAME_RELEASE,  53, "room_name_release",  USER_ROOM,   11, ACCOUNTS, NOBODY, PLAIN)                \
    X(ROOM_MEMBER_SET,    54, "room_member_set",    ROOM_MEMBER, 11, ACCOUNTS, NOBODY, PLAIN)                \
    X(ROOM_MEMBER_LEAVE,  55, "room_member_leave",  ROOM_MEMBER, 11, ACCOUNTS, NOBODY, PLAIN)                \
    X(ROOM_MEMBER_REMOVE, 56, "room_member_remove", ROOM_MEMBER, 11, ACCOUNTS, NOBODY, PLAIN)                \
    /* preference_change.h describes the next six kinds. */                                                  \
    X(TOPIC_PUT,         42, "topic_put",         PREFERENCE, 11, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(NOTIFY_PUT,        43, "notify_put",        PREFERENCE, 11, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(NOTIFY_DELETE,    101, "notify_delete",     PREFERENCE, 22, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(ROOM_NOTIFY_PUT,  102, "room_notify_put",   PREFERENCE, 22, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(BLOCK_ADD,         44, "block_add",         PREFERENCE, 11, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(BLOCK_REMOVE,      45, "block_remove",      PREFERENCE, 11, ACCOUNTS, NOBODY,   PLAIN)                 \
    /* missed_change.h describes the next four kinds. */                                                     \
    X(MISSED_OFF,       103, "missed_off",        PREFERENCE, 22, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(MISSED_ON,        104, "missed_on",         PREFERENCE, 22, ACCOUNTS, NOBODY,   PLAIN)                 \
    X(MISSED_MAIL,      105, "missed_mail",       CURSOR,     22, ACCOUNTS, NO_EVENT, INTERNAL)              \
    X(MISSED_DROP,      106, "missed_drop",       CURSOR,     22, ACCOUNTS, NO_EVENT, INTERNAL)              \
    /* file_change.h describes the next three kinds. */                                                      \
    X(FILE_ADD,          80, "file_add",          FILE,       12, FILES,    NO_EVENT, BULKY)                 \
    X(FILE_WRITE,        81, "file_write",        FILE,       12, FILES,    NO_EVENT, BULKY)                 \
    X(FILE_DELETE,       82, "file_delete",       FILE,       12, MESSAGES, NO_EVENT, PLAIN)                 \
    /* avatar_change.h describes this kind. */                                                               \
    X(AVATAR_PUT,        83, "avatar_put",        AVATAR,     12, FILES,    NOBODY,   BULKY)
// clang-format on

enum change_kind {
#define CHANGE_ENUM(kind, byte, name, family, level, queue, audience, traits) CHANGE_##kind = (byte),
    CHANGE_KINDS(CHANGE_ENUM)
#undef CHANGE_ENUM
};

// These functions read the table. For a number that is not a kind, they treat every column as zero.
const char *change_kind_name(enum change_kind kind); // NULL if there is no such kind
enum change_family change_family(enum change_kind kind);
uint8_t change_level(enum change_kind kind);
enum change_queue change_queue(enum change_kind kind);
enum change_audience change_audience(enum change_kind kind);

bool change_is_of_messages(enum change_kind kind);  // Its queue is MESSAGES.
bool change_is_of_group(enum change_kind kind);     // Its family is GROUP or MEMBERSHIP.
bool change_is_of_user_room(enum change_kind kind); // Its family is USER_ROOM or ROOM_MEMBER.
bool change_is_silent(enum change_kind kind);       // Its audience is NO_EVENT.
bool change_is_quiet(enum change_kind kind);        // Its audience is NOBODY.

bool change_deletes(enum change_kind kind);
bool change_is_versioned(enum change_kind kind);
bool change_is_internal(enum change_kind kind);
bool change_is_bulky(enum change_kind kind);
