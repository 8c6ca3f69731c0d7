// What the files behind habits.h share with the rest of this folder. The rules of messages_private.h apply.
#pragma once

#include "store/messages/messages_private.h"

// --- apply_habit.c -------------------------------------------------------------------------------------------

apply_function apply_mark, apply_save, apply_favorite, apply_status_put;
int habits_drop_account(struct store *store, const struct uuid *account, struct err *err);

// --- markers.c, apply_follow.c, apply_annotation.c, room_preferences.c ---------------------------------------

// Counts the messages after unread->read into the other fields, which must be 0.
int markers_count_unread(struct store *store, uint64_t account, const struct room_view *view, bool timeline,
                         struct room_unread *unread, struct err *err);
// Stores a user's choice for a thread whose newest readable message is `newest`. Returns DONE, FULL or FAILED.
enum outcome follows_choose(struct store *store, uint64_t account, int64_t room, uint64_t thread,
                            uint64_t newest, bool following, struct answer *answer, struct err *err);
// Finds the user who asks for a change, and the message that it names. Returns DONE, CREDENTIAL, ABSENT or FAILED.
enum outcome annotations_find_target(struct store *store, const struct change *change, struct room_user *user,
                                     struct readable_message *message, struct err *err);
// Returns DONE if the statement counts fewer than `limit` rows of the account, FULL if not, or FAILED.
enum outcome preferences_check_limit(struct store *store, enum statement which, const struct uuid *account,
                                     int64_t limit, struct err *err);
