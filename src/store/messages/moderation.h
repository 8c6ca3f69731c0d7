// The checks of wire/moderation_change.h that several kinds of change share. They run in the writer's transaction.
// The functions that permit something return DONE, FAILED, or FORBIDDEN with answer.refusal.
#pragma once

#include "base/translatable.h"
#include "store/messages/user_rooms.h"

#define ARCHIVED_BY_ADMIN                                                                                    \
    TRANSLATABLE("an admin has archived this room, so only admins can change or delete anything in it")
#define MODERATOR_IS_MUTED TRANSLATABLE("you cannot moderate this room while you are muted; ask an admin")
#define PINNER_ADMIN       (-1)

// Returns whether the rules apply to the change, and no admin has allowed it.
bool moderation_restricts(const struct change *change);
// Returns the locks that the change adds: `decided` for an admin, the stated locks for a merge, and otherwise none.
unsigned moderation_new_locks(const struct change *change, unsigned decided);
// Sets LOCK_MODERATED if an admin has allowed the change and the room is temporary, so that its moderators cannot
// delete the evidence. No batch level selects this effect, because temporary rooms need one. Returns 0 or -1.
int moderation_protect_room(struct store *store, const struct change *change, const struct room_ref *room,
                            struct err *err);

// Decides whether a moderator may change another account's relation to a room from `before` to `after`.
enum outcome moderation_permit_member(const struct change *change, const struct account *account,
                                      const struct room_member *before, const struct room_member *after,
                                      struct answer *answer);
// Refuses to delete a message, or one of its files, in a room that an admin has archived.
enum outcome moderation_permit_deletion(struct store *store, const struct change *change, uint64_t message,
                                        struct answer *answer, struct err *err);
// Refuses to remove an admin's pin, with or without its message. Otherwise sets *pinner (see moderation_sql.h).
enum outcome moderation_permit_unpinning(struct store *store, uint64_t message, int64_t *pinner,
                                         struct answer *answer, struct err *err);
// Puts a message's author into answer.account, which gets only the UUID if the account is deleted. Returns 0 or -1.
int moderation_find_author(struct store *store, const struct uuid *author, struct answer *answer,
                           struct err *err);
