// Checks what a moderator may do to admins and their decisions. See moderation.h.
#include "store/messages/moderation.h"

#include "base/translatable.h"
#include "store/messages/messages_private.h"

bool moderation_restricts(const struct change *change) {
    return change->moderation.enforced && !admin_allows(change);
}

unsigned moderation_new_locks(const struct change *change, unsigned decided) {
    if (!change->moderation.enforced || !admin_allows(change)) return 0;
    return change->machine ? change->moderation.locks : decided;
}

int moderation_protect_room(struct store *store, const struct change *change, const struct room_ref *room,
                            struct err *err) {
    if (!admin_allows(change) || room->direct) return 0;
    return STORE_RUN(store, STATEMENT_TEMPORARY_ROOM_LOCK, err, AS_ID(&room->uuid),
                     AS_NUMBER(LOCK_MODERATED));
}

static const char *refusal_of(const struct account *account, const struct room_member *before,
                              const struct room_member *after) {
    bool restricts = (after->muted && !before->muted) || (after->removed && !before->removed) ||
                     (before->moderator && !after->moderator);
    if (restricts && account->admin) return TRANSLATABLE("only an admin can mute, demote or remove an admin");
    if (restricts && before->locks & LOCK_PROMOTED)
        return TRANSLATABLE(
            "an admin has appointed this moderator, so only an admin can mute, demote or remove the user");
    if (before->locks & LOCK_MUTED && !after->muted)
        return TRANSLATABLE("an admin has muted this user, so only an admin can unmute the user");
    if (before->locks & LOCK_DEMOTED && after->moderator)
        return TRANSLATABLE(
            "an admin has demoted this user, so only an admin can make the user a moderator again");
    return NULL;
}

enum outcome moderation_permit_member(const struct change *change, const struct account *account,
                                      const struct room_member *before, const struct room_member *after,
                                      struct answer *answer) {
    const char *refusal = moderation_restricts(change) ? refusal_of(account, before, after) : NULL;
    return refusal == NULL ? OUTCOME_DONE : answer_refuse(answer, OUTCOME_FORBIDDEN, refusal);
}

enum outcome moderation_permit_deletion(struct store *store, const struct change *change, uint64_t message,
                                        struct answer *answer, struct err *err) {
    int64_t locks = 0;
    if (!moderation_restricts(change)) return OUTCOME_DONE;
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE_ROOM_LOCKS, AS_NATURAL(message));
    if (row_take_number(&row, &locks, err) < 0) return OUTCOME_FAILED;
    return locks & LOCK_ARCHIVED ? answer_refuse(answer, OUTCOME_FORBIDDEN, ARCHIVED_BY_ADMIN) : OUTCOME_DONE;
}

enum outcome moderation_permit_unpinning(struct store *store, uint64_t message, int64_t *pinner,
                                         struct answer *answer, struct err *err) {
    *pinner = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_PINNER, AS_NATURAL(message));
    if (row_take_number(&row, pinner, err) < 0) return OUTCOME_FAILED;
    if (*pinner != PINNER_ADMIN) return OUTCOME_DONE;
    return answer_refuse(answer, OUTCOME_FORBIDDEN,
                         TRANSLATABLE("an admin has pinned this message; ask an admin to unpin it"));
}

int moderation_find_author(struct store *store, const struct uuid *author, struct answer *answer,
                           struct err *err) {
    int found = store_find_uuid(store, author, &answer->account, NULL, err);
    if (found == 0) answer->account = (struct account){.uuid = *author};
    return found < 0 ? -1 : 0;
}
