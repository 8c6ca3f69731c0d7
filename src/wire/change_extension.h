// The fields that any kind of change can carry from batch level 20 on. change.h includes this file.
//
// The flag bytes of a change are full, so all further flags and fields belong here. A change that uses one sets the
// highest bit of its version byte, and ends with:
//
//   a 32-bit set of flags | the fields of the flags that are set, in the order of their bits
//
// A new flag needs a row at the end of the table, and its field needs a line in change_extension_code.
#pragma once

#include "base/uuid.h"

#include <stdbool.h>
#include <stdint.h>

#define CHANGE_ADDRESS_MAX 64  // a numeric address
#define CHANGE_ISSUER_MAX  255 // bytes
#define CHANGE_SUBJECT_MAX 255 // bytes
#define GROUP_ROOMS_MAX    64  // user rooms that one group names; their UUIDs fit in a line of the audit log

// Each row has a flag and the batch level that introduced it. batch_choose_rules sets those that select a rule.
//   recorded  Applying the change adds to the history of its account (store/directory/account_history.h). Its
//             fields are `address` and `merged`.
//   keeps_spent  A GRANT_REFRESH does not change which refresh token was used last, or when (signin_change.h).
//   logs_out  A SESSION_END also makes the back-channel logouts in `logouts` due, even if its session is gone.
//   sets_expiry  A CREATE or MODIFY gives the account the date `expires_ms`, or a new token gets it. Such a MODIFY needs
//             no bit in `sets`.
//   expired   A MODIFY only disables the account, if its date is still `expires_ms` (store/directory/account_expiry.h).
//   retires_secret  A change that ends a secret's use by Linux hosts keeps its digest (store/signin/apps.h).
//   erases_conversations  A USER_ERASE also erases both sides of direct conversations (store/directory/erasure.h).
//   keeps_missed  A SETTING_PUT of MISSED_SETTING keeps the waiting messages (store/messages/missed_mail.h).
//   in_thread  A MESSAGE, WEBHOOK_POST or IMPORT is a reply in the thread of the message `thread` (message_change.h).
//   remembers_ends  The sessions and grants that the change ends are remembered for a merge
//             (store/signin/ended_sessions.h). Only a cluster node sets it.
//   spans_days  A sign-in shares its history entry with those of other days (store/directory/account_history.h).
//   in_room   A reply also belongs to its room's timeline.
//   adds_followers  A reply adds followers to its thread, among them those in `mentioned` (store/messages/follows.h).
//   reads_timeline  A READ leaves the replies in threads unread.
//   reads_thread  A READ moves the markers of the thread of the message `thread`, and not those of the room.
//   after_visit  A MISSED_MAIL need not wait for a day if its user has read a message since the previous e-mail.
//   remembers_login  A rename, DELETE or USER_ERASE records the login without an application too, and a deleted UUID
//             (store/signin/former_logins.c).
//   tracks_secrets  The change records the secret that it revokes, and cannot bring a revoked secret back
//             (store/signin/revoked_secrets.h). Its field is `keeps_secret`.
//   ignores_private  A visitor's CREATE succeeds although herald.private is on, because the option `open` has decided.
//   sets_room_kind  A USER_ROOM_ADD, or a USER_ROOM_MODIFY that changes the name, stores `room_kind`. The flag is set for
//             any change with a known kind.
//   mentions_groups  A MESSAGE, WEBHOOK_POST, EDIT or IMPORT stores `groups`. The flag is set for any change that has them.
//   sets_rooms  A GROUP_ADD or GROUP_MODIFY gives the group the user rooms in `rooms` (store/messages/group_rooms.h).
//             Such a GROUP_MODIFY needs no bit in `sets`.
//   stays_out  A ROOM_MEMBER_LEAVE keeps groups from adding the user to the room, even if the user is no member now.
//   sets_guest  A CREATE or MODIFY gives the account the flag `guest` (store/directory/guests.h). Such a MODIFY needs no
//             bit in `sets`. A SIGNUP_ADD for guests has this flag and `sets_rooms` (signup_change.h).
//   sets_subject  A CREATE, MODIFY or SIGNUP_USE connects the account to `subject` of `issuer`, as confirmed at
//             `confirmed_ms` or else now. A MODIFY needs CHANGE_SETS_SECRET, and disconnects if both texts are empty
//             (store/directory/subjects.h).
//   lapse     A MODIFY that only disables lets the account lapse, if it was last confirmed at `confirmed_ms`. One that
//             only enables brings a lapsed account back. A CREATE of a connected, disabled account marks it as lapsed.
//   by_provider  A SESSION_ADD of a connected account spends the single-use ID `proof`.
//   requires_factor  The change follows FACTOR_SETTING. A SETTING_PUT that turns it on, and the removal of an authenticator
//             app while it is on, cause logouts. A new passkey counts as the factor of the session `signin.session`.
//   ends_sessions  A CREDENTIAL_RESET also ends the account's grants, links and sessions, except `signin.session`.
// clang-format off
#define CHANGE_EXTENSIONS(X)                                                                                 \
    X(recorded, 20)                                                                                          \
    X(keeps_spent, 20)                                                                                       \
    X(logs_out, 21)                                                                                          \
    X(sets_expiry, 21)                                                                                       \
    X(expired, 21)                                                                                           \
    X(retires_secret, 21)                                                                                    \
    X(erases_conversations, 21)                                                                              \
    X(keeps_missed, 22)                                                                                      \
    X(in_thread, 23)                                                                                         \
    X(remembers_ends, 24)                                                                                    \
    X(spans_days, 25)                                                                                        \
    X(in_room, 26)                                                                                           \
    X(adds_followers, 26)                                                                                    \
    X(reads_timeline, 26)                                                                                    \
    X(reads_thread, 26)                                                                                      \
    X(after_visit, 26)                                                                                       \
    X(remembers_login, 28)                                                                                   \
    X(tracks_secrets, 30)                                                                                    \
    X(ignores_private, 30)                                                                                   \
    X(sets_room_kind, 32)                                                                                    \
    X(mentions_groups, 33)                                                                                   \
    X(sets_rooms, 33)                                                                                        \
    X(stays_out, 33)                                                                                         \
    X(sets_guest, 34)                                                                                        \
    X(sets_subject, 35)                                                                                      \
    X(lapse, 35)                                                                                             \
    X(by_provider, 35)                                                                                       \
    X(requires_factor, 35)                                                                                   \
    X(ends_sessions, 35)
// clang-format on

// The change log and the audit log add this to the CHANGE_SETS_... bits of a GROUP_MODIFY with `sets_rooms`.
#define CHANGE_SETS_ROOMS (1u << 14)
// They add this to the bits of a MODIFY that has changed the flag `guest`.
#define CHANGE_SETS_GUEST (1u << 13)
// They add these to the bits of a MODIFY with `sets_subject`, and with `lapse`.
#define CHANGE_SETS_SUBJECT (1u << 24)
#define CHANGE_SETS_LAPSE   (1u << 25)

// Selects a user's sessions in applications (store/signin/logouts.h). A nil `app` or `sid` stands for all. A `sid`
// without an `app` is a sign-out.
struct logout_selection {
    struct uuid account, app, sid;
};

#define REPLY_MENTIONS_MAX 100 // users that one reply can add to its thread by mentions

// A user whom a reply or its root mentions. The struct has only bytes, so it is its own encoding.
struct reply_mention {
    struct uuid account;
    uint8_t in_text; // The text of the reply itself names the user.
};

// Whether a user room is a conversation of several users (store/messages/participants.h). The database stores these numbers.
enum room_kind {
    ROOM_KIND_UNKNOWN = 0, // The room got its name before batch level 32.
    ROOM_KIND_NAMED = 1,
    ROOM_KIND_CONVERSATION = 2, // Such a room is private, and not temporary.
};

struct change_extension {
#define EXTENSION_FLAG(flag, level) bool flag;
    CHANGE_EXTENSIONS(EXTENSION_FLAG)
#undef EXTENSION_FLAG
    bool merged;       // The change repeats one from the other side of a split.
    bool keeps_secret; // The secret that the change ends is not recorded as revoked.
    bool guest;
    char address[CHANGE_ADDRESS_MAX + 1]; // the client's address without a port, or empty
    struct logout_selection logouts;
    int64_t expires_ms; // wall clock time, or 0 for never
    uint64_t thread;
    struct str mentioned; // an array of struct reply_mention, which is borrowed like change.value
    struct str groups;    // the list of group_mentions.h, which is borrowed too
    enum room_kind room_kind;
    struct str rooms;           // an array of UUIDs, which is borrowed like change.value
    struct str issuer, subject; // They are borrowed too.
    int64_t confirmed_ms;       // wall clock time
    struct uuid proof;
};

struct change;
struct coder;

// Returns whether `recorded` can alter the effect of this change.
bool change_can_be_recorded(const struct change *change);
// The same for `retires_secret`, `keeps_missed`, `remembers_ends`, `spans_days`, `remembers_login` and `tracks_secrets`.
bool change_can_retire_secret(const struct change *change);
bool change_can_keep_missed(const struct change *change);
bool change_can_end_sessions(const struct change *change);
bool change_can_sign_in(const struct change *change);
bool change_can_free_login(const struct change *change);
bool change_can_track_secrets(const struct change *change);
bool change_turns_factor_on(const struct change *change);
bool change_can_remove_factor(const struct change *change);
// Returns whether a MODIFY sets any field, as it must.
bool change_modifies_account(const struct change *change);
// Returns whether the change connects its account to the provider.
bool change_connects(const struct change *change);
// Returns the mentioned groups that applying the change stores.
struct str change_stored_groups(const struct change *change);
// Returns the batch level that the flags need, or 0 if no flag is set.
uint8_t change_extension_level(const struct change_extension *extension);
// For change.c: encodes or decodes an extension that has at least one flag.
void change_extension_code(struct coder *coder, struct change *change);
