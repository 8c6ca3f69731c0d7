// Applies the changes of user rooms, their names and their members. See wire/user_room_change.h.
#include "base/translatable.h"
#include "store/directory/guests.h"
#include "store/messages/group_rooms.h"
#include "store/messages/messages_private.h"
#include "store/messages/moderation.h"
#include "store/messages/room_joins.h"
#include "store/messages/room_preferences.h"
#include "store/messages/user_rooms.h"
#include "store/messages/webhooks_private.h"
#include "wire/user_room_change.h"

#include <assert.h>
#include <string.h>

// The state of applying one change.
struct room_edit {
    struct store *store;
    const struct change *change;
    struct answer *answer;
    struct err *err;
    struct user_room_change fields;
    bool admin;
    struct room_user actor; // It is not set for an admin, and neither is `of_actor`.
    struct user_room room;
    struct room_member of_actor;
    struct account account; // the account in change.member
    struct room_member of_account;
};

static enum outcome refuse(struct room_edit *edit, enum outcome outcome, const char *refusal) {
    edit->answer->refusal = refusal;
    return outcome;
}

static enum outcome outcome_of(int rc) {
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// Runs a query that counts rows, with `owner` as its value if it takes one. Returns FULL at `limit`.
static enum outcome check_limit(struct room_edit *edit, enum statement which, uint64_t owner, int64_t limit,
                                const char *refusal) {
    int64_t count = 0;
    struct row row =
        owner != 0 ? ROW_BEGIN(edit->store, which, AS_NATURAL(owner)) : ROW_BEGIN(edit->store, which);
    if (row_take_number(&row, &count, edit->err) < 0) return OUTCOME_FAILED;
    return count < limit ? OUTCOME_DONE : refuse(edit, OUTCOME_FULL, refusal);
}

static uint64_t next_revision(const struct room_edit *edit) {
    return edit->store->meta.clock + 1;
}

static void note_name(struct room_edit *edit, const char *name) {
    edit->answer->account.uuid = edit->change->uuid;
    (void)str_copy(str_of(name), edit->answer->account.name, sizeof edit->answer->account.name);
}

// --- the actor -----------------------------------------------------------------------------------------------

// Finds the room, and hides a private room from an actor who cannot read it. For a guest, every room is private.
static enum outcome find_room(struct room_edit *edit) {
    int found = store_user_room(edit->store, &edit->change->uuid, &edit->room, edit->err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (!edit->admin) {
        if (store_room_member(edit->store, &edit->room.uuid, &edit->actor.uuid, &edit->of_actor, edit->err) !=
            0)
            return OUTCOME_FAILED;
        bool is_private = edit->room.private_since != 0;
        if (edit->of_actor.joined == 0 ? is_private || edit->actor.guest
                                       : is_private && edit->fields.open_only)
            return OUTCOME_ABSENT;
    }
    note_name(edit, edit->room.name);
    return OUTCOME_DONE;
}

static bool moderates(const struct room_edit *edit) {
    return edit->admin || (edit->of_actor.moderator && !edit->of_actor.muted);
}

static bool is_about_actor(const struct room_edit *edit) {
    return uuid_equal(&edit->change->member, &edit->fields.actor);
}

static bool is_locked(const struct room_edit *edit, unsigned lock) {
    return moderation_restricts(edit->change) && (edit->room.locks | edit->of_account.locks) & lock;
}

static bool only_joins_or_leaves(const struct room_edit *edit) {
    return edit->change->kind == CHANGE_ROOM_MEMBER_LEAVE ||
           (is_about_actor(edit) && edit->fields.sets == USER_ROOM_JOINS);
}

// --- members -------------------------------------------------------------------------------------------------

#define NO_SUCH_USER                                                                                         \
    TRANSLATABLE("no user with that UUID accepts direct messages from you, so you cannot add the user")
#define NOT_A_MEMBER TRANSLATABLE("the user is not a member of this room")

static enum outcome find_account(struct room_edit *edit, const char *refusal) {
    const struct change *change = edit->change;
    int found = store_find_uuid(edit->store, &change->member, &edit->account, NULL, edit->err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : refuse(edit, OUTCOME_ABSENT, refusal);
    memcpy(edit->answer->account.login, edit->account.login, sizeof edit->account.login);
    return outcome_of(
        store_room_member(edit->store, &change->uuid, &change->member, &edit->of_account, edit->err));
}

// A lock lasts as long as the state that the admin has chosen.
static unsigned member_locks(const struct room_edit *edit, const struct room_member *after) {
    unsigned sets = edit->fields.sets,
             decided = edit->change->kind == CHANGE_ROOM_MEMBER_REMOVE ? LOCK_REMOVED : 0;
    if (sets & USER_ROOM_SETS_MUTED) decided |= LOCK_MUTED;
    if (sets & USER_ROOM_SETS_MODERATOR && !is_about_actor(edit))
        decided |= LOCK_PROMOTED | (edit->of_account.moderator ? LOCK_DEMOTED : 0u);
    unsigned holding = (after->muted ? LOCK_MUTED : 0u) | (after->removed ? LOCK_REMOVED : 0u) |
                       (after->moderator ? LOCK_PROMOTED : LOCK_DEMOTED);
    return (edit->of_account.locks | moderation_new_locks(edit->change, decided)) & holding;
}

static int record_join(struct room_edit *edit, bool joins) {
    const struct change *change = edit->change;
    struct room_join join = {
        .revision = next_revision(edit), .account = change->member, .at_ms = change->at_ms};
    if (!change->moderation.enforced || change->kind == CHANGE_USER_ROOM_ADD) return 0;
    if (change->machine) {
        join.kind = change->moderation.join;
        join.added_by = change->moderation.added_by;
    } else if (joins && !is_about_actor(edit)) {
        join.kind = edit->admin ? JOIN_BY_ADMIN : JOIN_BY_MEMBER;
        join.added_by = edit->fields.actor;
    } else if (joins && edit->room.private_since != 0) {
        join.kind = JOIN_SELF;
    }
    return join.kind == JOIN_NONE ? 0 : room_joins_add(edit->store, edit->room.created, &join, edit->err);
}

// Returns 1 if a non-member without restrictions needs a row, so that no group adds the account, 0 if not, or -1.
static int stays_out(struct room_edit *edit) {
    if (edit->of_account.stays_out || edit->change->extension.stays_out) return 1;
    if (!room_member_is_known(&edit->of_account)) return 0;
    return group_rooms_is_named(edit->store, edit->room.created, edit->err);
}

// Stores the account's new relation to the room, with the flags that the change sets, unless that overrules an admin.
static enum outcome save_member(struct room_edit *edit, uint64_t joined, bool removed) {
    const struct user_room_change *fields = &edit->fields;
    const struct room_member *before = &edit->of_account;
    int64_t room = (int64_t)edit->room.created, account = (int64_t)edit->account.created;
    bool moderator = fields->sets & USER_ROOM_SETS_MODERATOR ? fields->moderator : before->moderator;
    struct room_member after = {.muted = fields->sets & USER_ROOM_SETS_MUTED ? fields->muted : before->muted,
                                .moderator = moderator && joined != 0 && !edit->account.guest,
                                .removed = removed};
    enum outcome outcome = is_about_actor(edit) ? OUTCOME_DONE
                                                : moderation_permit_member(edit->change, &edit->account,
                                                                           before, &after, edit->answer);
    if (outcome != OUTCOME_DONE) return outcome;
    after.locks = member_locks(edit, &after);
    if (after.locks & ~before->locks & LOCKS_AGAINST_MEMBER &&
        moderation_protect_room(edit->store, edit->change, &(struct room_ref){.uuid = edit->room.uuid},
                                edit->err) != 0)
        return OUTCOME_FAILED;
    int growth = (joined != 0) - (before->joined != 0);
    if (growth != 0 &&
        STORE_RUN(edit->store, STATEMENT_USER_ROOM_GROW, edit->err, AS_NUMBER(room), AS_NUMBER(growth)) != 0)
        return OUTCOME_FAILED;
    if (record_join(edit, growth > 0) != 0) return OUTCOME_FAILED;
    int needs_row = joined != 0 || room_member_is_known(&after) ? 1 : stays_out(edit);
    if (needs_row < 0) return OUTCOME_FAILED;
    if (needs_row == 0)
        return outcome_of(STORE_RUN(edit->store, STATEMENT_ROOM_MEMBER_DELETE, edit->err, AS_NUMBER(account),
                                    AS_NUMBER(room)));
    return outcome_of(STORE_RUN(edit->store, STATEMENT_ROOM_MEMBER_PUT, edit->err, AS_NUMBER(account),
                                AS_NUMBER(room), AS_NATURAL(joined), AS_NUMBER(after.muted),
                                AS_NUMBER(after.moderator), AS_NUMBER(removed), AS_NUMBER(after.locks)));
}

static enum outcome check_space_for_member(struct room_edit *edit) {
    if (edit->room.members >= ROOM_MEMBERS_MAX)
        return refuse(edit, OUTCOME_FULL, TRANSLATABLE("a room can have at most 100000 members"));
    return check_limit(
        edit, STATEMENT_ROOM_MEMBER_COUNT, edit->account.created, JOINED_ROOMS_MAX,
        TRANSLATABLE("an account can be a member of at most 1000 user rooms; leave a room first"));
}

// Returns 1 if the actor could send a direct message to the account, 0 if not, or -1.
static int may_reach(struct room_edit *edit) {
    const struct room_ref peer = {.uuid = edit->account.uuid, .direct = true};
    struct room_access conversation;
    int found = store_may_write_to(edit->store, &edit->actor.uuid, &peer.uuid, edit->err);
    if (found != 1 || !edit->fields.contacts_only) return found;
    return room_find(edit->store, &edit->actor, &peer, &conversation, edit->err);
}

// Decides whether an actor who is not an admin may make the account a member.
static enum outcome permit_addition(struct room_edit *edit) {
    if (is_locked(edit, LOCK_REMOVED))
        return refuse(
            edit, OUTCOME_FORBIDDEN,
            is_about_actor(edit)
                ? TRANSLATABLE("an admin has removed you from this room; ask an admin to add you again")
                : TRANSLATABLE("an admin has removed the user from this room; ask an admin to add the user"));
    if (edit->of_account.removed && !moderates(edit))
        return refuse(
            edit, OUTCOME_FORBIDDEN,
            is_about_actor(edit)
                ? TRANSLATABLE("you were removed from this room; ask a moderator to add you again")
                : TRANSLATABLE("the user was removed from this room; ask a moderator to add the user"));
    if (is_about_actor(edit)) return OUTCOME_DONE;
    int blocked = store_blocks(edit->store, &edit->account.uuid, &edit->actor.uuid, edit->err);
    if (blocked != 0)
        return blocked < 0 ? OUTCOME_FAILED
                           : refuse(edit, OUTCOME_MUTED,
                                    TRANSLATABLE("this user has blocked you, so you cannot add the user"));
    // Changes from before batch level 16 let a moderator add any removed user.
    int allowed = edit->of_account.removed && !edit->change->moderation.enforced ? 1 : may_reach(edit);
    if (allowed != 1) return allowed < 0 ? OUTCOME_FAILED : refuse(edit, OUTCOME_ABSENT, NO_SUCH_USER);
    if (!edit->account.guest || moderates(edit)) return OUTCOME_DONE;
    return refuse(edit, OUTCOME_FORBIDDEN,
                  TRANSLATABLE("only a moderator of the room or an admin can add a guest"));
}

static enum outcome set_member(struct room_edit *edit) {
    unsigned sets = edit->fields.sets;
    if (sets & (USER_ROOM_SETS_MUTED | USER_ROOM_SETS_MODERATOR) && !moderates(edit))
        return refuse(edit, OUTCOME_FORBIDDEN,
                      TRANSLATABLE("only a moderator of the room or an admin can mute and promote members"));
    if (!edit->admin && edit->of_actor.joined == 0 && !is_about_actor(edit))
        return refuse(edit, OUTCOME_FORBIDDEN,
                      TRANSLATABLE("only members can add users to a room; join it first"));
    enum outcome outcome =
        find_account(edit, edit->admin ? TRANSLATABLE("no user has this UUID") : NO_SUCH_USER);
    if (outcome != OUTCOME_DONE) return outcome;
    if (edit->account.guest && sets & USER_ROOM_SETS_MODERATOR && edit->fields.moderator)
        return refuse(edit, OUTCOME_FORBIDDEN, GUESTS_NEVER_MODERATE);
    if (edit->of_account.joined != 0 || !(sets & USER_ROOM_JOINS))
        return save_member(edit, edit->of_account.joined, edit->of_account.removed);
    if (!edit->admin) outcome = permit_addition(edit);
    if (outcome == OUTCOME_ABSENT && edit->of_account.removed) {
        edit->answer->ban_lifted = true;
        return save_member(edit, 0, false);
    }
    if (outcome == OUTCOME_DONE) outcome = check_space_for_member(edit);
    return outcome == OUTCOME_DONE ? save_member(edit, next_revision(edit), false) : outcome;
}

static enum outcome leave(struct room_edit *edit) {
    if (!edit->admin && (!is_about_actor(edit) || edit->fields.sets != 0)) return OUTCOME_FORBIDDEN;
    enum outcome outcome = find_account(edit, NOT_A_MEMBER);
    if (outcome != OUTCOME_DONE) return outcome;
    if (edit->of_account.joined == 0 && !edit->change->extension.stays_out)
        return refuse(edit, OUTCOME_ABSENT, NOT_A_MEMBER);
    return save_member(edit, 0, edit->of_account.removed);
}

// Users cannot evade their removal from an open room by leaving it first. A merge repeats any removal.
static enum outcome remove_member(struct room_edit *edit) {
    if (!moderates(edit))
        return refuse(edit, OUTCOME_FORBIDDEN,
                      TRANSLATABLE("only a moderator of the room or an admin can remove members"));
    enum outcome outcome = find_account(edit, NOT_A_MEMBER);
    if (outcome != OUTCOME_DONE) return outcome;
    bool could_join = edit->room.private_since == 0 && !edit->of_account.removed;
    if (edit->of_account.joined == 0 && !could_join && !edit->change->machine)
        return refuse(edit, OUTCOME_ABSENT, NOT_A_MEMBER);
    return save_member(edit, 0, true);
}

int user_rooms_drop_account(struct store *store, uint64_t account, struct err *err) {
    if (STORE_RUN(store, STATEMENT_ROOM_MEMBERS_OF_ACCOUNT_UNCOUNT, err, AS_NUMBER((int64_t)account)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_ROOM_MEMBERS_OF_ACCOUNT_DELETE, err, AS_NUMBER((int64_t)account));
}

// --- names ---------------------------------------------------------------------------------------------------

#define NAME_TAKEN                                                                                           \
    TRANSLATABLE("a room has this name, or had it before; choose another name, or ask an admin to release "  \
                 "it")

enum outcome user_rooms_permit_group_name(struct store *store, const char *fold, struct answer *answer,
                                          struct err *err) {
    uint64_t owner;
    int found = fold[0] == '@' ? store_room_name_owner(store, fold, &owner, err) : 0;
    if (found == 1) answer->refusal = NAME_TAKEN;
    return found < 0 ? OUTCOME_FAILED : found == 1 ? OUTCOME_TAKEN : OUTCOME_DONE;
}

// Checks that the room may have the new name. Sets *is_own if it is the room's current name or a former one.
static enum outcome check_name(struct room_edit *edit, bool *is_own) {
    const char *fold = edit->fields.name.fold;
    uint64_t owner = 0;
    if (strcmp(fold, GENERAL_ALIAS) == 0)
        return refuse(edit, OUTCOME_TAKEN,
                      TRANSLATABLE("this name is reserved for the room of all users; choose another name"));
    int found = store_group_named(edit->store, fold, &(struct group){0}, edit->err);
    if (found == 0) found = store_room_name_owner(edit->store, fold, &owner, edit->err);
    if (found < 0) return OUTCOME_FAILED;
    *is_own = found == 1 && owner == edit->room.created;
    return found == 0 || *is_own ? OUTCOME_DONE : refuse(edit, OUTCOME_TAKEN, NAME_TAKEN);
}

static int reserve_current_name(struct room_edit *edit) {
    return STORE_RUN(edit->store, STATEMENT_ROOM_NAME_RESERVE, edit->err,
                     AS_NUMBER((int64_t)edit->room.created), AS_NUMBER((int64_t)next_revision(edit)));
}

static int end_reservation(struct room_edit *edit) {
    return STORE_RUN(edit->store, STATEMENT_ROOM_NAME_RELEASE, edit->err, AS_TEXT(edit->fields.name.fold));
}

// Reserves the room's current name in exchange for the new name.
static enum outcome exchange_names(struct room_edit *edit) {
    bool is_own = false;
    enum outcome outcome = check_name(edit, &is_own);
    if (outcome == OUTCOME_DONE && !is_own)
        outcome = check_limit(
            edit, STATEMENT_ROOM_NAME_COUNT, edit->room.created, FORMER_ROOM_NAMES_MAX,
            TRANSLATABLE("a room can have at most 20 reserved former names; ask an admin to release one"));
    if (outcome != OUTCOME_DONE) return outcome;
    note_name(edit, edit->fields.name.name);
    // If only the case changes, the second step undoes the first.
    return outcome_of(reserve_current_name(edit) != 0 ? -1 : end_reservation(edit));
}

static enum outcome release_name(struct room_edit *edit) {
    if (!edit->admin) return OUTCOME_FORBIDDEN;
    if (end_reservation(edit) != 0) return OUTCOME_FAILED;
    note_name(edit, edit->fields.name.name);
    return sqlite3_changes(edit->store->db) > 0 ? OUTCOME_DONE : OUTCOME_ABSENT;
}

// --- rooms ---------------------------------------------------------------------------------------------------

static unsigned room_locks(const struct room_edit *edit, unsigned decided, bool archived) {
    unsigned holding =
        LOCK_RENAMED | (archived ? LOCK_ARCHIVED : 0u) | (edit->room.temporary ? LOCK_MODERATED : 0u);
    return (edit->room.locks | moderation_new_locks(edit->change, decided)) & holding;
}

// A node can rename a conversation before it learns that every node has the batch level. The kind is then unknown.
static int save_kind(struct room_edit *edit) {
    const struct change_extension *extension = &edit->change->extension;
    return STORE_RUN(edit->store, STATEMENT_USER_ROOM_SET_KIND, edit->err, AS_NATURAL(edit->room.created),
                     AS_NUMBER(extension->sets_room_kind ? extension->room_kind : ROOM_KIND_UNKNOWN));
}

// A merged room keeps no creator if the cluster lacks that account.
static enum outcome check_creator(struct room_edit *edit) {
    const struct change *change = edit->change;
    if (!edit->admin && !is_about_actor(edit)) return OUTCOME_FORBIDDEN;
    enum outcome outcome = find_account(edit, NULL);
    if (outcome != OUTCOME_DONE) return outcome == OUTCOME_ABSENT ? OUTCOME_DONE : outcome;
    if (!change->machine)
        outcome = check_limit(edit, STATEMENT_USER_ROOMS_CREATED, edit->account.created, CREATED_ROOMS_MAX,
                              edit->room.temporary
                                  ? TRANSLATABLE("an account can create at most 100 rooms; delete one of "
                                                 "your temporary rooms, or ask an admin to delete a room")
                                  : TRANSLATABLE("an account can create at most 100 rooms; reuse "
                                                 "a room, or ask an admin to delete one"));
    return outcome == OUTCOME_DONE && edit->fields.sets & USER_ROOM_JOINS ? check_space_for_member(edit)
                                                                          : outcome;
}

static enum outcome add_room(struct room_edit *edit) {
    const struct user_room_change *fields = &edit->fields;
    const struct uuid *uuid = &edit->change->uuid;
    bool is_own = false;
    edit->room =
        (struct user_room){.uuid = *uuid, .created = next_revision(edit), .temporary = fields->temporary};
    enum outcome outcome = check_name(edit, &is_own);
    if (outcome == OUTCOME_DONE) outcome = check_creator(edit);
    if (outcome == OUTCOME_DONE)
        outcome = check_limit(
            edit, STATEMENT_USER_ROOM_COUNT, 0, USER_ROOMS_MAX,
            TRANSLATABLE("a server can have at most 100000 user rooms; ask an admin to delete some"));
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(edit->store, STATEMENT_USER_ROOM_ADD, edit->err, AS_NATURAL(edit->room.created),
                  AS_ID(uuid), AS_TEXT(fields->name.name), AS_TEXT(fields->name.fold),
                  AS_NUMBER(fields->is_private), AS_NUMBER(fields->archived),
                  AS_NATURAL(edit->account.created), AS_NUMBER(room_locks(edit, 0, fields->archived)),
                  AS_NUMBER(fields->temporary)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(edit->store->db) == 0)
        return refuse(edit, OUTCOME_TAKEN, TRANSLATABLE("a room has this UUID"));
    if (save_kind(edit) != 0 ||
        STORE_RUN(edit->store, STATEMENT_USER_ROOM_ADD_HISTORY, edit->err,
                  AS_NUMBER((int64_t)edit->room.created)) != 0 ||
        (fields->topic[0] != '\0' &&
         room_set_topic(edit->store, uuid, str_of(fields->topic), edit->err) != 0))
        return OUTCOME_FAILED;
    // The version is 0, so that a merge does not take this default for a moderator's choice.
    if (fields->temporary && STORE_RUN(edit->store, STATEMENT_ROOM_NOTIFY_PUT, edit->err, AS_ID(uuid),
                                       AS_NUMBER(NOTIFY_NONE), AS_NUMBER(0)) != 0)
        return OUTCOME_FAILED;
    note_name(edit, fields->name.name);
    if (edit->account.created == 0) return OUTCOME_DONE;
    return save_member(edit, fields->sets & USER_ROOM_JOINS ? next_revision(edit) : 0, false);
}

static enum outcome modify_room(struct room_edit *edit) {
    const struct user_room_change *fields = &edit->fields;
    bool renames = fields->sets & USER_ROOM_SETS_NAME, sets_private = fields->sets & USER_ROOM_SETS_PRIVATE;
    struct user_room *room = &edit->room;
    if (!moderates(edit))
        return refuse(edit, OUTCOME_FORBIDDEN,
                      TRANSLATABLE("only a moderator of the room or an admin can change it"));
    bool archived = fields->sets & USER_ROOM_SETS_ARCHIVED ? fields->archived : room->archived;
    unsigned decided = fields->sets & USER_ROOM_SETS_ARCHIVED ? LOCK_ARCHIVED : 0;
    if (renames && strcmp(fields->name.name, room->name) != 0) decided |= LOCK_RENAMED;
    if (is_locked(edit, decided & LOCK_RENAMED))
        return refuse(edit, OUTCOME_FORBIDDEN,
                      TRANSLATABLE("an admin has renamed this room, so only an admin can rename it again"));
    if (sets_private && !fields->is_private && room->private_since != 0) return OUTCOME_VERSION;
    if (sets_private && fields->is_private && room->private_since == 0)
        room->private_since = next_revision(edit);
    enum outcome outcome = renames ? exchange_names(edit) : OUTCOME_DONE;
    if (outcome != OUTCOME_DONE) return outcome;
    if (decided & LOCK_RENAMED && save_kind(edit) != 0) return OUTCOME_FAILED;
    if ((archived || room->private_since != 0) &&
        group_rooms_drop_room(edit->store, room->created, edit->err) != 0)
        return OUTCOME_FAILED;
    return outcome_of(
        STORE_RUN(edit->store, STATEMENT_USER_ROOM_MODIFY, edit->err, AS_NATURAL(room->created),
                  AS_NATURAL(next_revision(edit)), AS_TEXT_OR_NULL(renames ? fields->name.name : ""),
                  AS_TEXT_OR_NULL(renames ? fields->name.fold : ""), AS_NATURAL(room->private_since),
                  AS_NUMBER(archived), AS_NUMBER(room_locks(edit, decided | LOCK_MODERATED, archived))));
}

// Returns why the actor cannot delete the room, or NULL.
static const char *refusal_of_deletion(const struct room_edit *edit) {
    if (edit->admin) return NULL;
    if (!edit->room.temporary)
        return TRANSLATABLE("only admins can delete a room; a moderator can archive it");
    if (!moderates(edit))
        return TRANSLATABLE("only an admin, or a moderator who is not muted, can delete a temporary room");
    if (edit->room.locks & LOCK_MODERATED)
        return TRANSLATABLE("an admin has moderated this room, so only an admin can delete it");
    return NULL;
}

static enum outcome delete_room(struct room_edit *edit) {
    struct store *store = edit->store;
    int64_t room = (int64_t)edit->room.created;
    const char *refusal = refusal_of_deletion(edit);
    if (refusal != NULL) return refuse(edit, OUTCOME_FORBIDDEN, refusal);
    int rc = edit->room.temporary
                 ? STORE_RUN(store, STATEMENT_ROOM_NAMES_OF_ROOM_RELEASE, edit->err, AS_NUMBER(room))
                 : reserve_current_name(edit);
    if (rc != 0 || STORE_RUN(store, STATEMENT_ROOM_MEMBERS_OF_ROOM_DELETE, edit->err, AS_NUMBER(room)) != 0 ||
        STORE_RUN(store, STATEMENT_ROOM_JOINS_OF_ROOM_DELETE, edit->err, AS_NUMBER(room)) != 0 ||
        STORE_RUN(store, STATEMENT_USER_ROOM_DELETE, edit->err, AS_NUMBER(room)) != 0 ||
        group_rooms_drop_room(store, edit->room.created, edit->err) != 0 ||
        preferences_drop_room(store, &edit->room.uuid, edit->err) != 0)
        return OUTCOME_FAILED;
    return outcome_of(retention_delete_room(store, edit->room.created, edit->err));
}

enum outcome apply_user_room(struct store *store, const struct change *change, struct answer *answer,
                             struct err *err) {
    struct room_edit edit = {
        .store = store, .change = change, .answer = answer, .err = err, .admin = admin_allows(change)};
    int decoded = user_room_change_decode(change->value, &edit.fields);
    assert(decoded == 0); // The encoding of the change guarantees it.
    int found =
        edit.admin ? 1 : room_user_find(store, &edit.fields.actor, edit.fields.credential, &edit.actor, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    if (edit.actor.guest && change->kind != CHANGE_ROOM_MEMBER_LEAVE)
        return refuse(&edit, OUTCOME_FORBIDDEN, GUESTS_CANNOT);
    if (change->kind == CHANGE_USER_ROOM_ADD) return add_room(&edit);
    if (change->kind == CHANGE_ROOM_NAME_RELEASE) return release_name(&edit);
    enum outcome outcome = find_room(&edit);
    if (outcome != OUTCOME_DONE) return outcome;
    if (is_locked(&edit, LOCK_ARCHIVED) && !only_joins_or_leaves(&edit))
        return refuse(&edit, OUTCOME_FORBIDDEN, ARCHIVED_BY_ADMIN);
    switch (change->kind) {
    case CHANGE_USER_ROOM_DELETE: return delete_room(&edit);
    case CHANGE_ROOM_MEMBER_SET: return set_member(&edit);
    case CHANGE_USER_ROOM_MODIFY: outcome = modify_room(&edit); break;
    case CHANGE_ROOM_MEMBER_LEAVE: outcome = leave(&edit); break;
    default: outcome = remove_member(&edit); break;
    }
    // The last three kinds can leave a private room with a webhook that sends its messages to a non-member.
    if (outcome != OUTCOME_DONE || edit.room.private_since == 0) return outcome;
    return outcome_of(webhooks_follow_private_room(store, &edit.room.uuid, err));
}
