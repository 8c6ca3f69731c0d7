// Applies REACT, UNREACT, PIN and UNPIN, and removes annotations together with their message or account.
#include "store/messages/annotations.h"

#include "store/files/files_private.h"
#include "store/messages/room_preferences.h"

// --- the message and the permissions -------------------------------------------------------------------------

// The message that a change names, and the account that asks.
struct target {
    struct room_user user;
    struct readable_message message;
};

static enum outcome find_target(struct store *store, const struct change *change, struct target *target,
                                struct err *err) {
    const struct message_change *named = &change->message;
    uint64_t id;
    int found = room_user_find(store, &named->author, change->credential, &target->user, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    found = message_id_of(store, str_of(named->origin), named->id, &id, err);
    if (found == 1)
        found = message_find_readable(store, &target->user, named->restricted, id, &target->message, err);
    return found < 0 ? OUTCOME_FAILED : found == 1 ? OUTCOME_DONE : OUTCOME_ABSENT;
}

// Every reader of the message can remove their own reaction, except in an archived room.
static enum outcome permit(struct store *store, enum change_kind kind, const struct target *target,
                           struct answer *answer, struct err *err) {
    const struct room_view *view = &target->message.view;
    const struct uuid *account = &target->user.uuid;
    if (view->archived) return answer_refuse(answer, OUTCOME_MUTED, ROOM_IS_ARCHIVED);
    if (kind == CHANGE_UNREACT) return OUTCOME_DONE;
    int blocked = view->ref.direct ? store_blocks(store, &view->ref.uuid, account, err) : 0;
    if (blocked != 0) return blocked < 0 ? OUTCOME_FAILED : OUTCOME_FORBIDDEN;
    int allowed = kind == CHANGE_REACT ? !view->muted : store_view_may_post(store, account, view, err);
    if (allowed == 0 && view->ref.direct)
        return answer_refuse(
            answer, OUTCOME_MUTED,
            "you cannot change pins here, because this user no longer accepts direct messages from you");
    return allowed < 0 ? OUTCOME_FAILED : allowed == 1 ? OUTCOME_DONE : OUTCOME_MUTED;
}

int annotations_renew_notice(struct store *store, const struct change *change, uint64_t message,
                             struct err *err) {
    struct row row = row_begin(store, STATEMENT_UPDATE_NOTICE_PUT);
    row_put_natural(&row, message);
    row_put_natural(&row, history_next_id(store, change));
    row_put_number(&row, change != NULL ? change->at_ms : store->meta.at_ms);
    return row_run(&row, err);
}

// --- reactions -----------------------------------------------------------------------------------------------

struct reaction {
    uint64_t message;
    struct str emoji;
    int64_t account; // its `created`
};

static struct row begin_with_emoji(struct store *store, enum statement which,
                                   const struct reaction *reaction) {
    struct row row = row_begin(store, which);
    row_put_natural(&row, reaction->message);
    row_put_str(&row, reaction->emoji);
    return row;
}

static int insert_reaction(struct store *store, const struct reaction *reaction, struct err *err) {
    struct row row = begin_with_emoji(store, STATEMENT_REACTION_ADD, reaction);
    row_put_number(&row, reaction->account);
    row_put_natural(&row, store->history.last_id);
    if (row_run(&row, err) != 0) return -1;
    row = begin_with_emoji(store, STATEMENT_REACTION_COUNT_RAISE, reaction);
    row_put_natural(&row, store->history.last_id);
    if (row_run(&row, err) != 0) return -1;
    return run_with_numbers(store, STATEMENT_REACTION_TOTAL_CHANGE, reaction->account, 1, err);
}

static enum outcome add_reaction(struct store *store, const struct change *change,
                                 const struct reaction *reaction, struct answer *answer, struct err *err) {
    struct row row = begin_with_emoji(store, STATEMENT_REACTION_STATE, reaction);
    row_put_number(&row, reaction->account);
    if (row_next(&row, err) != 1) {
        row_end(&row);
        return OUTCOME_FAILED;
    }
    bool exists = row_number(&row, 0) != 0;
    int64_t other_emoji = row_number(&row, 1), total = row_number(&row, 2);
    row_end(&row);
    if (exists) return OUTCOME_DONE;
    if (other_emoji >= MESSAGE_EMOJI_MAX)
        return answer_refuse(answer, OUTCOME_FULL,
                             "a message can have at most 20 different emoji; choose one of those");
    if (total >= ACCOUNT_REACTIONS_MAX)
        return answer_refuse(answer, OUTCOME_FULL,
                             "an account can have at most 100,000 reactions; remove some of yours");
    if (annotations_renew_notice(store, change, reaction->message, err) != 0) return OUTCOME_FAILED;
    return insert_reaction(store, reaction, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// Does nothing if there is no such reaction. Returns 0 or -1.
static int remove_reaction(struct store *store, const struct change *change, const struct reaction *reaction,
                           struct err *err) {
    struct row row = begin_with_emoji(store, STATEMENT_REACTION_DELETE, reaction);
    row_put_number(&row, reaction->account);
    if (row_run(&row, err) != 0) return -1;
    if (sqlite3_changes(store->db) == 0) return 0;
    row = begin_with_emoji(store, STATEMENT_REACTION_COUNT_LOWER, reaction);
    if (row_run(&row, err) != 0) return -1;
    row = begin_with_emoji(store, STATEMENT_REACTION_COUNT_DROP, reaction);
    if (row_run(&row, err) != 0 ||
        run_with_numbers(store, STATEMENT_REACTION_TOTAL_CHANGE, reaction->account, -1, err) != 0)
        return -1;
    return annotations_renew_notice(store, change, reaction->message, err);
}

// --- pins ----------------------------------------------------------------------------------------------------

static enum outcome set_pin(struct store *store, const struct change *change, const struct target *target,
                            struct answer *answer, struct err *err) {
    bool pins = change->kind == CHANGE_PIN, pinned;
    int64_t count = 0;
    if (annotations_find(store, target->message.id, &pinned, err) < 0) return OUTCOME_FAILED;
    if (pinned == pins) return OUTCOME_DONE;
    struct row row = row_begin(store, STATEMENT_PIN_COUNT);
    row_put_number(&row, target->message.view.number);
    if (row_take_number(&row, &count, err) < 0) return OUTCOME_FAILED;
    if (pins && count >= ROOM_PINS_MAX)
        return answer_refuse(answer, OUTCOME_FULL,
                             "a room can have at most 100 pinned messages; unpin another one first");
    if (annotations_renew_notice(store, change, target->message.id, err) != 0 ||
        run_with_numbers(store, STATEMENT_PIN_SET, (int64_t)target->message.id, pins, err) != 0)
        return OUTCOME_FAILED;
    return OUTCOME_DONE;
}

enum outcome apply_annotation(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct target target = {0};
    enum outcome outcome = find_target(store, change, &target, err);
    if (outcome == OUTCOME_DONE) outcome = permit(store, change->kind, &target, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    const struct reaction reaction = {target.message.id, change->value, (int64_t)target.user.created};
    if (change->kind == CHANGE_REACT) return add_reaction(store, change, &reaction, answer, err);
    if (change->kind != CHANGE_UNREACT) return set_pin(store, change, &target, answer, err);
    return remove_reaction(store, change, &reaction, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- deleted messages and accounts ---------------------------------------------------------------------------

static int find_gap(struct store *store, uint64_t message, struct annotation_gap *gap, struct err *err) {
    struct row row = row_begin(store, STATEMENT_ANNOTATION_GAP);
    row_put_natural(&row, message);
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
    if (files < 0 || run_with_number(store, STATEMENT_ANNOTATION_DELETE, id, err) != 0 ||
        run_with_number(store, STATEMENT_REACTION_COUNTS_DELETE, id, err) != 0 ||
        run_with_number(store, STATEMENT_REACTIONS_OF_MESSAGE_UNCOUNT, id, err) != 0 ||
        run_with_number(store, STATEMENT_REACTIONS_OF_MESSAGE_DELETE, id, err) != 0)
        return -1;
    return 1 + files + sqlite3_changes(store->db);
}

int annotations_remove_account(struct store *store, const struct change *deletion, int64_t account,
                               struct err *err) {
    static const enum statement removals[] = {
        STATEMENT_REACTIONS_OF_ACCOUNT_DROP, STATEMENT_REACTIONS_OF_ACCOUNT_UNCOUNT,
        STATEMENT_REACTIONS_OF_ACCOUNT_DELETE, STATEMENT_REACTION_TOTAL_DELETE};
    // The notices get the IDs after `start`. No ID may be below its time, because subscribers can resume from a time.
    uint64_t start = deletion->at_ms > 0 ? (uint64_t)deletion->at_ms * 1000 : 0;
    if (start > MESSAGE_TIME_MAX_US) start = MESSAGE_TIME_MAX_US;
    if (start < store->history.last_id) start = store->history.last_id;
    struct row row = row_begin(store, STATEMENT_REACTIONS_OF_ACCOUNT_ANNOUNCE);
    row_put_number(&row, account);
    row_put_natural(&row, start);
    row_put_number(&row, deletion->at_ms);
    row_put_number(&row, deletion->revised ? DELETION_NOTICES_MAX : INT64_MAX);
    if (row_run(&row, err) != 0) return -1;
    uint64_t notices = (uint64_t)sqlite3_changes(store->db);
    if (notices > 0) {
        store->history.last_id = start + notices;
        store->history_changed = true;
    }
    for (size_t i = 0; i < sizeof removals / sizeof *removals; i++)
        if (run_with_number(store, removals[i], account, err) != 0) return -1;
    return 0;
}
