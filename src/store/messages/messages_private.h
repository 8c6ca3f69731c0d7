// What the files behind rooms.h and messages.h share with each other and with the rest of this folder.
//
// Functions that change the database run in the writer's transaction, which must be rolled back after -1.
#pragma once

#include "store/internal.h"

// --- history.c -----------------------------------------------------------------------------------------------

// The writer keeps the row of `history` in store->history during a transaction. These load and save it.
int history_begin(struct store *store, struct err *err);
int history_commit(struct store *store, struct err *err);
// Returns a new ID, which is at least the change's `now_us` unless that is implausibly late. `change` may be NULL.
uint64_t history_next_id(struct store *store, const struct change *change);
// Notes that a new epoch or replicated log begins.
void history_new_generation(struct store *store);
// Updates read markers, preferences, memberships and expiry after a change of an account, a group or a setting.
int history_follow(struct store *store, const struct change *change, const struct answer *answer,
                   struct err *err);

// Reads the first column of the only row, and ends the statement. Returns 1, 0 if there is no row, or -1.
int row_take_number(struct row *row, int64_t *number, struct err *err);
// Reads a UUID that may be NULL, which gives the nil UUID.
bool row_uuid(struct row *row, int column, struct uuid *uuid);
// Removes the newline that ends the value of a setting that was saved from a file or with `echo`.
struct str setting_trim_end(struct str value);

// --- rooms.c -------------------------------------------------------------------------------------------------

struct room_user { // an enabled account
    struct uuid uuid;
    uint64_t created, credential_version; // See struct account.
    bool guest;
};
// Returns 1 if the account exists and is enabled, 0 if not, or -1. `credential` is 0, or must be its current version.
int room_user_find(struct store *store, const struct uuid *account, uint64_t credential,
                   struct room_user *user, struct err *err);

struct room_access {
    struct room_view view;
    bool member; // The user belongs to the group or the user room, or the room is General or direct.
    bool empty;  // The room's row is missing, or has no `oldest_ms`.
};
// Finds a room regardless of permissions and settings. A direct room is found only if it has been used.
int room_find(struct store *store, const struct room_user *user, const struct room_ref *room,
              struct room_access *access, struct err *err);
// Finds a room that the user can read, as store_room_view does.
int room_find_readable(struct store *store, const struct room_user *user, const struct room_ref *room,
                       struct room_access *access, struct err *err);
// Makes the checks of store_may_post for the author of a change and the given room.
enum outcome room_may_post(struct store *store, const struct change *change, const struct room_ref *room,
                           struct room_user *user, struct room_access *access, struct err *err);
// Prepares a room's row for a message of that age, and numbers a direct room at its first use. Returns DONE,
// FULL or FAILED.
enum outcome room_use(struct store *store, const struct uuid *author, struct room_view *view,
                      int64_t elapsed_ms, struct err *err);
// Stores the options that a GROUP_ADD or GROUP_MODIFY sets.
int room_set_options(struct store *store, const struct group *group, const struct room_change *change,
                     struct err *err);

// --- room_preferences.c --------------------------------------------------------------------------------------

apply_function apply_topic_put, apply_room_notify_put, apply_notify_put, apply_block;
// Stores a topic, for which topic_is_valid must hold, as of the revision that the current change will have.
int room_set_topic(struct store *store, const struct uuid *room, struct str topic, struct err *err);
// These remove the rows of a room or an account that is being deleted.
int preferences_drop_room(struct store *store, const struct uuid *room, struct err *err);
int preferences_drop_account(struct store *store, const struct uuid *account, struct err *err);

// --- apply_user_room.c ---------------------------------------------------------------------------------------

apply_function apply_user_room;
int user_rooms_drop_account(struct store *store, uint64_t account, struct err *err);
// Returns TAKEN if a user room has this case-folded name or has reserved it, and otherwise DONE or FAILED.
enum outcome user_rooms_permit_group_name(struct store *store, const char *fold, struct answer *answer,
                                          struct err *err);

// --- messages.c ----------------------------------------------------------------------------------------------

// Passes the row with this ID to `each`, whatever its kind. Sets *hidden if readers must not see the row.
int message_read(struct store *store, uint64_t id, bool *hidden, message_callback *each, void *context,
                 struct err *err);
// Finds the ID that belongs to a name. For MESSAGE_ORIGIN or an empty origin, the row need not exist.
int message_id_of(struct store *store, struct str origin, uint64_t number, uint64_t *id, struct err *err);

// The room and the bounds of a struct index_scan, as three values of a statement.
#define AS_SCAN(scan) AS_NUMBER((scan)->room), AS_NATURAL((scan)->above), AS_NATURAL((scan)->below)

struct readable_message {
    uint64_t id;
    struct uuid author;
    struct room_view view;
};
// Finds a message that the user would find in the history. With `restricted`, it finds none in a room for which
// room_view_scope is ROOMS_ALL. Returns 1, 0 or -1.
int message_find_readable(struct store *store, const struct room_user *user, bool restricted, uint64_t id,
                          struct readable_message *message, struct err *err);

// --- apply_message.c, apply_import.c, markers.c, apply_follow.c ----------------------------------------------

apply_function apply_message, apply_edit, apply_erase, apply_import, apply_read;

enum in_room { IN_ROOM_NO, IN_ROOM_EXPLICITLY, IN_ROOM_IMPLICITLY }; // the values of the column
enum in_room reply_in_room(const struct change *change);

struct new_message {
    uint64_t id, clock, thread;
    int64_t room, author; // `author` is the key of the table `usage`.
    const struct uuid *author_uuid;
    int64_t at_ms, elapsed_ms, edited_ms;
    bool imported;
    enum in_room in_room;
    const char *origin; // NULL unless the message keeps an older name.
    uint64_t number;
    struct message_key key;
    struct str body, groups; // They are empty for a tombstone.
};
// Inserts a row and charges it to its author.
int message_insert(struct store *store, const struct new_message *message, struct err *err);
// Finds the row with this key. Sets *same unless that row's content is known to differ.
int message_find_key(struct store *store, const struct message_key *key, uint64_t *id, bool *same,
                     struct err *err);
// These overwrite a message whose body has `size` bytes, and append the notice.
int message_replace(struct store *store, const struct change *change, uint64_t id, size_t size,
                    int64_t edited_ms, struct err *err);
int message_erase(struct store *store, const struct change *change, uint64_t id, size_t size,
                  struct err *err);

// Gets the ID up to which the room's markers cover all replies, and the revision at which the account joined.
int markers_of_replies(struct store *store, uint64_t account, int64_t room, uint64_t *read, uint64_t *joined,
                       struct err *err);

apply_function apply_follow;
// Updates the followers of a thread after the change has inserted this message, which need not be a reply.
int follows_note_message(struct store *store, const struct change *change, const struct new_message *message,
                         struct err *err);

// --- annotations.c, apply_annotation.c -----------------------------------------------------------------------

apply_function apply_annotation;
// Returns 1 if the message has or has had a reaction or a pin, 0 if not, or -1.
int annotations_find(struct store *store, uint64_t message, bool *pinned, struct err *err);
// Replaces the message's update notice with one whose ID is store->history.last_id afterwards. `change` may be NULL.
int annotations_renew_notice(struct store *store, const struct change *change, uint64_t message,
                             struct err *err);

// No message with an ID between these two has annotations. It saves a series of removals one query for each row.
struct annotation_gap {
    uint64_t above, below;
};
// Removes the reactions, the pin, the files and the update notice of a message. Zero `gap` before the first call of a series.
// Returns the number of reactions, files and notices that it has removed, or -1.
int64_t annotations_remove(struct store *store, uint64_t message, struct annotation_gap *gap,
                           struct err *err);
// Removes the reactions of an account, and renews up to DELETION_NOTICES_MAX update notices. Pins belong to the room.
int annotations_remove_account(struct store *store, const struct change *deletion, int64_t account,
                               struct err *err);
// The same for the reactions up to the ID `until` that the bulk deletion of an author covers.
int annotations_purge(struct store *store, const struct change *purge, int64_t account, int64_t room,
                      uint64_t until, struct err *err);

// --- expiry.c ------------------------------------------------------------------------------------------------

struct due_room {
    int64_t room;
    int64_t due_ms; // No readable row of the room expires before this elapsed time.
    int64_t age_ms;
};
// Finds the room whose oldest readable row expires first. If no row can expire, due_ms is INT64_MAX.
int expiry_find_due_room(struct store *store, struct due_room *due, struct err *err);
// Sets *id to the newest row up to `highest`, in any room, that is from `elapsed_ms` or earlier, or to 0.
int expiry_find_cutoff(struct store *store, uint64_t highest, int64_t elapsed_ms, uint64_t *id,
                       struct err *err);
// Corrects the age of a cluster's newest rows after elapsed time has advanced by `tick_ms`.
int expiry_restamp(struct store *store, uint32_t tick_ms, struct err *err);
// Hides every row that has expired, provided that store_adopt_hiding has taken effect. With `announce`, the
// subscribers of the affected rooms receive `missed`.
int expiry_hide(struct store *store, bool announce, struct err *err);

struct expired_list {
    uint64_t *ids; // The caller frees it, also after a failure.
    size_t count;
};
// Lists the lowest IDs of hidden expired rows in all rooms, at most `limit` of them, in ascending order. Returns 1,
// 0 if no removal is in progress, or -1. The list can be empty after 1, if something else removed the rows.
int expiry_list(struct store *store, size_t limit, struct expired_list *list, struct err *err);
// Notes that `count` more rows are removed, and that no expired row up to the ID `until` remains.
int expiry_advance(struct store *store, uint64_t until, size_t count, struct err *err);

// --- retention.c ---------------------------------------------------------------------------------------------

int retention_evict(struct store *store, struct err *err); // while the history exceeds herald.history.size
// Hides or removes rows after elapsed time has advanced by `ms`. See store_adopt_hiding.
int retention_tick(struct store *store, uint32_t ms, struct err *err);
// Applies an ERASE with a scope other than ERASE_ONE.
apply_function apply_bulk_erase;
// Hides the messages of a deleted group and starts removing them.
int retention_delete_room(struct store *store, uint64_t group, struct err *err);
// Hides all messages of a user's direct rooms, and starts removing them.
int retention_clear_conversations(struct store *store, const struct uuid *user, struct err *err);
