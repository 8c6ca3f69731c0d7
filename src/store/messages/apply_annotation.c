// Applies REACT, UNREACT, EMOJI_CLEAR, PIN and UNPIN, and removes annotations together with their message or account.
#include "store/messages/annotations.h"

#include "base/translatable.h"
#include "store/files/files_private.h"
#include "store/messages/habits_private.h"
#include "store/messages/moderation.h"
#include "store/messages/room_members.h"
#include "store/messages/room_preferences.h"

// --- the message and the permissions -------------------------------------------------------------------------

// The message that a change names, and the account that asks.
struct target {
    struct room_user user;
    struct readable_message message;
};

enum outcome annotations_find_target(struct store *store, const struct change *change, struct room_user *user,
                                     struct readable_message *message, struct err *err) {
    const struct message_change *named = &change->message;
    uint64_t id;
    int found = room_user_find(store, &named->author, change->credential, user, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    found = message_id_of(store, str_of(named->origin), named->id, &id, err);
    if (found == 1) found = message_find_readable(store, user, named->restricted, id, message, err);
    return found < 0 ? OUTCOME_FAILED : found == 1 ? OUTCOME_DONE : OUTCOME_ABSENT;
}

static enum outcome permit_reaction(struct store *store, const struct change *change,
                                    const struct target *target, struct answer *answer, struct err *err) {
    const struct room_view *view = &target->message.view;
    if (view->muted) return OUTCOME_MUTED;
    if (!change->moderation.enforced) return OUTCOME_DONE;
    if (view->ref.direct) {
        int allowed = store_view_may_post(store, &target->user.uuid, view, err);
        if (allowed != 0) return allowed < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
        return answer_refuse(
            answer, OUTCOME_MUTED,
            TRANSLATABLE(
                "you cannot react here, because this user no longer accepts direct messages from you"));
    }
    int blocked = store_blocks(store, &target->message.author, &target->user.uuid, err);
    if (blocked != 1) return blocked < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
    return answer_refuse(
        answer, OUTCOME_FORBIDDEN,
        TRANSLATABLE("you cannot react to this message, because its author has blocked you"));
}

// Every reader of the message can remove their own reaction, except in an archived room.
static enum outcome permit(struct store *store, const struct change *change, const struct target *target,
                           struct answer *answer, struct err *err) {
    const struct room_view *view = &target->message.view;
    const struct uuid *account = &target->user.uuid;
    enum change_kind kind = change->kind;
    bool moderates = kind == CHANGE_EMOJI_CLEAR || (kind == CHANGE_UNPIN && change->moderation.enforced);
    if (moderates && admin_allows(change) && !view->ref.direct) return OUTCOME_DONE;
    if (view->archived) return answer_refuse(answer, OUTCOME_MUTED, ROOM_IS_ARCHIVED);
    if (kind == CHANGE_EMOJI_CLEAR && (!view->moderator || view->muted))
        return answer_refuse(answer, OUTCOME_MUTED,
                             TRANSLATABLE("only an admin, or a moderator who is not muted, can remove other "
                                          "users' reactions in a room"));
    if (kind == CHANGE_UNREACT || kind == CHANGE_EMOJI_CLEAR) return OUTCOME_DONE;
    int blocked = view->ref.direct ? store_blocks(store, &view->ref.uuid, account, err) : 0;
    if (blocked != 0) return blocked < 0 ? OUTCOME_FAILED : OUTCOME_FORBIDDEN;
    if (kind == CHANGE_REACT) return permit_reaction(store, change, target, answer, err);
    int allowed = store_view_may_post(store, account, view, err);
    if (allowed == 0 && view->ref.direct)
        return answer_refuse(
            answer, OUTCOME_MUTED,
            TRANSLATABLE(
                "you cannot change pins here, because this user no longer accepts direct messages from you"));
    return allowed < 0 ? OUTCOME_FAILED : allowed == 1 ? OUTCOME_DONE : OUTCOME_MUTED;
}

// Names the message's author and room in the answer. Returns 0 or -1.
static int note_target(struct store *store, const struct target *target, struct answer *answer,
                       struct err *err) {
    answer->message_room = target->message.view.ref;
    return moderation_find_author(store, &target->message.author, answer, err);
}

int annotations_renew_notice(struct store *store, const struct change *change, uint64_t message,
                             struct err *err) {
    uint64_t notice = history_next_id(store, change);
    return STORE_RUN(store, STATEMENT_UPDATE_NOTICE_PUT, err, AS_NATURAL(message), AS_NATURAL(notice),
                     AS_NUMBER(change != NULL ? change->at_ms : store->meta.at_ms));
}

// --- reactions -----------------------------------------------------------------------------------------------

struct reaction {
    uint64_t message;
    struct str emoji;
    int64_t account; // its `created`
};

static int insert_reaction(struct store *store, const struct reaction *reaction, struct err *err) {
    if (STORE_RUN(store, STATEMENT_REACTION_ADD, err, AS_NATURAL(reaction->message), AS_STR(reaction->emoji),
                  AS_NUMBER(reaction->account), AS_NATURAL(store->history.last_id)) != 0)
        return -1;
    if (STORE_RUN(store, STATEMENT_REACTION_COUNT_RAISE, err, AS_NATURAL(reaction->message),
                  AS_STR(reaction->emoji), AS_NATURAL(store->history.last_id)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_REACTION_TOTAL_CHANGE, err, AS_NUMBER(reaction->account), AS_NUMBER(1));
}

static enum outcome add_reaction(struct store *store, const struct change *change,
                                 const struct reaction *reaction, struct answer *answer, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_REACTION_STATE, AS_NATURAL(reaction->message),
                               AS_STR(reaction->emoji), AS_NUMBER(reaction->account));
    if (row_next(&row, err) != 1) {
        row_end(&row);
        return OUTCOME_FAILED;
    }
    bool exists = row_number(&row, 0) != 0;
    int64_t other_emoji = row_number(&row, 1), total = row_number(&row, 2);
    row_end(&row);
    if (exists) return OUTCOME_DONE;
    if (other_emoji >= MESSAGE_EMOJI_MAX)
        return answer_refuse(
            answer, OUTCOME_FULL,
            TRANSLATABLE("a message can have at most 20 different emoji; choose one of those"));
    if (total >= ACCOUNT_REACTIONS_MAX)
        return answer_refuse(
            answer, OUTCOME_FULL,
            TRANSLATABLE("an account can have at most 100,000 reactions; remove some of yours"));
    if (annotations_renew_notice(store, change, reaction->message, err) != 0) return OUTCOME_FAILED;
    return insert_reaction(store, reaction, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// Does nothing if there is no such reaction. Returns 0 or -1.
static int remove_reaction(struct store *store, const struct change *change, const struct reaction *reaction,
                           struct err *err) {
    if (STORE_RUN(store, STATEMENT_REACTION_DELETE, err, AS_NATURAL(reaction->message),
                  AS_STR(reaction->emoji), AS_NUMBER(reaction->account)) != 0)
        return -1;
    if (sqlite3_changes(store->db) == 0) return 0;
    if (STORE_RUN(store, STATEMENT_REACTION_COUNT_LOWER, err, AS_NATURAL(reaction->message),
                  AS_STR(reaction->emoji)) != 0)
        return -1;
    if (STORE_RUN(store, STATEMENT_REACTION_COUNT_DROP, err, AS_NATURAL(reaction->message),
                  AS_STR(reaction->emoji)) != 0 ||
        STORE_RUN(store, STATEMENT_REACTION_TOTAL_CHANGE, err, AS_NUMBER(reaction->account), AS_NUMBER(-1)) !=
            0)
        return -1;
    return annotations_renew_notice(store, change, reaction->message, err);
}

static int clear_emoji(struct store *store, const struct change *change, const struct target *target,
                       struct answer *answer, struct err *err) {
    static const enum statement removals[] = {STATEMENT_REACTIONS_OF_EMOJI_UNCOUNT,
                                              STATEMENT_REACTIONS_OF_EMOJI_DROP,
                                              STATEMENT_REACTIONS_OF_EMOJI_DELETE};
    const struct reaction reaction = {.message = target->message.id, .emoji = change->value};
    for (size_t i = 0; i < sizeof removals / sizeof *removals; i++) {
        if (STORE_RUN(store, removals[i], err, AS_NATURAL(reaction.message), AS_STR(reaction.emoji)) != 0)
            return -1;
    }
    if (sqlite3_changes(store->db) == 0) return 0;
    if (note_target(store, target, answer, err) != 0) return -1;
    return annotations_renew_notice(store, change, reaction.message, err);
}

// --- pins ----------------------------------------------------------------------------------------------------

// A moderator or an admin who pins a pinned message takes the pin over, except from an admin.
static enum outcome note_pinner(struct store *store, const struct change *change, const struct target *target,
                                bool was_pinned, struct err *err) {
    bool admin = admin_allows(change);
    if (!change->moderation.enforced || (was_pinned && !admin && !target->message.view.moderator))
        return OUTCOME_DONE;
    int64_t pinner = admin ? PINNER_ADMIN : (int64_t)target->user.created;
    int rc = STORE_RUN(store, STATEMENT_PINNER_SET, err, AS_NUMBER((int64_t)target->message.id),
                       AS_NUMBER(pinner));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// answer->account must be the message's author.
static enum outcome permit_unpinning(struct store *store, const struct change *change,
                                     const struct target *target, struct answer *answer, struct err *err) {
    const struct room_view *view = &target->message.view;
    struct membership author = {0};
    int64_t pinner;
    if (view->ref.direct || !moderation_restricts(change)) return OUTCOME_DONE;
    enum outcome outcome = moderation_permit_unpinning(store, target->message.id, &pinner, answer, err);
    // For a pin, FORBIDDEN would report a block.
    if (outcome != OUTCOME_DONE) return outcome == OUTCOME_FORBIDDEN ? OUTCOME_MUTED : outcome;
    if (store_member_of(store, view, &answer->account, &author, err) < 0) return OUTCOME_FAILED;
    if (author.moderator && !view->moderator && pinner != (int64_t)target->user.created)
        return answer_refuse(answer, OUTCOME_MUTED,
                             TRANSLATABLE("only a moderator or an admin can unpin a moderator's message"));
    return OUTCOME_DONE;
}

static enum outcome set_pin(struct store *store, const struct change *change, const struct target *target,
                            struct answer *answer, struct err *err) {
    bool pins = change->kind == CHANGE_PIN, pinned;
    int64_t count = 0;
    if (annotations_find(store, target->message.id, &pinned, err) < 0) return OUTCOME_FAILED;
    if (pinned == pins) return pins ? note_pinner(store, change, target, true, err) : OUTCOME_DONE;
    if (!target->message.view.ref.direct && note_target(store, target, answer, err) != 0)
        return OUTCOME_FAILED;
    enum outcome outcome = pins ? OUTCOME_DONE : permit_unpinning(store, change, target, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    struct row row = ROW_BEGIN(store, STATEMENT_PIN_COUNT, AS_NUMBER(target->message.view.number));
    if (row_take_number(&row, &count, err) < 0) return OUTCOME_FAILED;
    if (pins && count >= ROOM_PINS_MAX)
        return answer_refuse(
            answer, OUTCOME_FULL,
            TRANSLATABLE("a room can have at most 100 pinned messages; unpin another one first"));
    if (annotations_renew_notice(store, change, target->message.id, err) != 0 ||
        STORE_RUN(store, STATEMENT_PIN_SET, err, AS_NUMBER((int64_t)target->message.id), AS_NUMBER(pins)) !=
            0)
        return OUTCOME_FAILED;
    return pins ? note_pinner(store, change, target, false, err) : OUTCOME_DONE;
}

enum outcome apply_annotation(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct target target = {0};
    enum outcome outcome = annotations_find_target(store, change, &target.user, &target.message, err);
    if (outcome == OUTCOME_DONE) outcome = permit(store, change, &target, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    const struct reaction reaction = {target.message.id, change->value, (int64_t)target.user.created};
    if (change->kind == CHANGE_REACT) return add_reaction(store, change, &reaction, answer, err);
    if (change->kind == CHANGE_UNREACT)
        return remove_reaction(store, change, &reaction, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
    if (change->kind == CHANGE_EMOJI_CLEAR)
        outcome = clear_emoji(store, change, &target, answer, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
    else
        outcome = set_pin(store, change, &target, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    return moderation_protect_room(store, change, &target.message.view.ref, err) == 0 ? OUTCOME_DONE
                                                                                      : OUTCOME_FAILED;
}

// --- deleted messages and accounts ---------------------------------------------------------------------------

static int find_gap(struct store *store, uint64_t message, struct annotation_gap *gap, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ANNOTATION_GAP, AS_NATURAL(message));
    int found = row_next(&row, err);
    if (found == 1) *gap = (struct annotation_gap){row_natural(&row, 0), row_natural(&row, 1)};
    if (gap->below == 0) gap->below = MESSAGE_ID_MAX;
    row_end(&row);
    return found == 1 ? 0 : -1;
}

int64_t annotations_remove(struct store *store, uint64_t message, struct annotation_gap *gap,
                           struct err *err) {
    int64_t id = (int64_t)message;
    if ((message <= gap->above || message > gap->below) && find_gap(store, message, gap, err) != 0) return -1;
    if (message != gap->below) return 0;
    int files = files_remove_of_message(store, message, err);
    if (files < 0 || STORE_RUN(store, STATEMENT_ANNOTATION_DELETE, err, AS_NUMBER(id)) != 0 ||
        STORE_RUN(store, STATEMENT_REACTION_COUNTS_DELETE, err, AS_NUMBER(id)) != 0 ||
        STORE_RUN(store, STATEMENT_REACTIONS_OF_MESSAGE_UNCOUNT, err, AS_NUMBER(id)) != 0 ||
        STORE_RUN(store, STATEMENT_REACTIONS_OF_MESSAGE_DELETE, err, AS_NUMBER(id)) != 0)
        return -1;
    return 1 + files + sqlite3_changes(store->db);
}

// Some or all of one account's reactions.
struct selection {
    int64_t account;
    uint64_t until;
    const int64_t *room; // NULL selects all rooms.
};

#define AS_SELECTION(selection)                                                                              \
    AS_NUMBER((selection)->account), AS_NATURAL((selection)->until),                                         \
        (selection)->room != NULL ? AS_NUMBER(*(selection)->room) : AS_NULL

// Returns the number of removed reactions, or -1.
static int remove_selection(struct store *store, const struct change *deletion,
                            const struct selection *selection, int64_t notices_max, struct err *err) {
    static const enum statement removals[] = {STATEMENT_REACTIONS_OF_ACCOUNT_DROP,
                                              STATEMENT_REACTIONS_OF_ACCOUNT_UNCOUNT,
                                              STATEMENT_REACTIONS_OF_ACCOUNT_DELETE};
    // The notices get the IDs after `start`. No ID may be below its time, because subscribers can resume from a time.
    uint64_t start = deletion->at_ms > 0 ? (uint64_t)deletion->at_ms * 1000 : 0;
    if (start > MESSAGE_TIME_MAX_US) start = MESSAGE_TIME_MAX_US;
    if (start < store->history.last_id) start = store->history.last_id;
    if (STORE_RUN(store, STATEMENT_REACTIONS_OF_ACCOUNT_ANNOUNCE, err, AS_SELECTION(selection),
                  AS_NATURAL(start), AS_NUMBER(deletion->at_ms), AS_NUMBER(notices_max)) != 0)
        return -1;
    uint64_t notices = (uint64_t)sqlite3_changes(store->db);
    if (notices > 0) {
        store->history.last_id = start + notices;
        store->history_changed = true;
    }
    for (size_t i = 0; i < sizeof removals / sizeof *removals; i++) {
        if (STORE_RUN(store, removals[i], err, AS_SELECTION(selection)) != 0) return -1;
    }
    return sqlite3_changes(store->db);
}

int annotations_remove_account(struct store *store, const struct change *deletion, int64_t account,
                               struct err *err) {
    const struct selection all = {.account = account, .until = INT64_MAX};
    if (remove_selection(store, deletion, &all, deletion->revised ? DELETION_NOTICES_MAX : INT64_MAX, err) <
        0)
        return -1;
    return STORE_RUN(store, STATEMENT_REACTION_TOTAL_DELETE, err, AS_NUMBER(account));
}

int annotations_purge(struct store *store, const struct change *purge, int64_t account, int64_t room,
                      uint64_t until, struct err *err) {
    const struct selection selection = {account, until, purge->message.scope == ERASE_AUTHOR ? NULL : &room};
    int removed = remove_selection(store, purge, &selection, DELETION_NOTICES_MAX, err);
    return removed <= 0 ? removed
                        : STORE_RUN(store, STATEMENT_REACTION_TOTAL_CHANGE, err, AS_NUMBER(account),
                                    AS_NUMBER(-removed));
}
