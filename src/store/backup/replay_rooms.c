// Replays the ends of access to groups, rooms and direct messages. See replay_private.h.
#include "store/backup/replay_private.h"

#include "store/directory/guests.h"
#include "store/messages/room_preferences.h"
#include "store/messages/user_rooms.h"
#include "store/signin/apps.h"
#include "wire/user_room_change.h"

#include <stdio.h>
#include <string.h>

int replay_room_name(struct replay *replay, const struct uuid *room, char name[LOGIN_MAX_BYTES + 1]) {
    struct group group;
    struct user_room user_room;
    const char *text = GENERAL_ALIAS;
    int found = 1;
    if (!room_is_general(room)) {
        found = store_group(replay->restored, room, &group, replay->err);
        text = found == 1 ? group.name : user_room.name;
    }
    if (found == 0) found = store_user_room(replay->restored, room, &user_room, replay->err);
    if (found == 1) (void)str_copy(str_of(text), name, LOGIN_MAX_BYTES + 1);
    return found;
}

struct member_names {
    char room[LOGIN_MAX_BYTES + 1];
    struct account account;
};

// Returns 1, 0 if the backup lacks the room or the account, or -1.
static int find_member_names(struct replay *replay, const struct named *named, struct member_names *names) {
    int found = replay_room_name(replay, &named->key.subject, names->room);
    if (found != 1) return found;
    return store_find_uuid(replay->restored, &named->key.other, &names->account, NULL, replay->err);
}

// `words` is NULL if only the web UI and the API can undo it.
static int list_member(struct replay *replay, const struct member_names *names, const char *words,
                       const char *what) {
    return replay_list(replay, (struct undo){words, {names->room, names->account.login}}, "%s %s %s%s",
                       names->account.login, what, names->room,
                       words == NULL ? "; a moderator can undo this in the chat" : "");
}

// --- groups --------------------------------------------------------------------------------------------------

// Deleting the group or the account also ends a membership, so only a logged removal counts as one. No mute is
// assumed then, because an import logs a change for every member of its list, and would mute the whole group.
int replay_member(struct replay *replay, const struct named *named) {
    struct member_names names;
    struct membership restored = {0}, earlier = {0};
    struct change change = {
        .kind = CHANGE_MEMBER_REMOVE, .uuid = named->key.subject, .member = named->key.other};
    int found = find_member_names(replay, named, &names);
    if (found != 1) return found;
    found = store_member_flags(replay->restored, &change.uuid, &change.member, &restored, replay->err);
    int kept = store_member_flags(replay->earlier, &change.uuid, &change.member, &earlier, replay->err);
    if (found < 0 || kept < 0) return -1;
    if (found == 0 && !room_is_general(&change.uuid)) return 0;
    bool is_removed = kept == 0 && named->kind == CHANGE_MEMBER_REMOVE;
    bool is_muted = earlier.muted && !restored.muted;
    bool is_demoted = restored.moderator && !earlier.moderator;
    if (!(is_removed && found == 1) && !is_muted && !is_demoted) return 0;
    if (!is_removed) {
        change.kind = CHANGE_MEMBER_ADD;
        change.muted = is_muted;
        change.keeps_muted = !is_muted;
        change.moderation.locks = earlier.locks;
        change.room.sets = is_demoted ? ROOM_SETS_MODERATOR : 0;
    }
    if (replay_apply(replay, named, &change) != 0 ||
        (is_muted && list_member(replay, &names, "group unmute", "is muted in") != 0) ||
        (is_demoted && list_member(replay, &names, "group promote", "no longer moderates") != 0))
        return -1;
    return is_removed ? list_member(replay, &names, "group add", "is removed from") : 0;
}

int replay_group_room(struct replay *replay, const struct named *named) {
    struct group restored, earlier = {0}, speakers = {0};
    struct change change = {.kind = CHANGE_GROUP_MODIFY, .uuid = named->key.subject};
    char name[LOGIN_MAX_BYTES + 1];
    int found = replay_room_name(replay, &change.uuid, name);
    if (found == 1) found = store_group_or_general(replay->restored, &change.uuid, &restored, replay->err);
    if (found != 1) return found;
    found = store_group_or_general(replay->earlier, &change.uuid, &earlier, replay->err);
    // The speakers of a deleted group are unknown. With a UUID that no group has, only moderators can post.
    if (found == 0 && named->sets & CHANGE_SETS_SPEAKERS) uuid_random(&earlier.speakers);
    int has_speakers = store_group(replay->restored, &restored.speakers, &speakers, replay->err);
    if (found < 0 || has_speakers < 0) return -1;
    bool lets_post = has_speakers == 1 || uuid_is_nil(&restored.speakers);
    if (lets_post && !uuid_is_nil(&earlier.speakers) && !uuid_equal(&earlier.speakers, &restored.speakers)) {
        change.sets = CHANGE_SETS_SPEAKERS;
        change.speakers = earlier.speakers;
    }
    if (restored.room.past_all && !earlier.room.past_all) change.room.sets = ROOM_SETS_PAST;
    if (change.sets == 0 && change.room.sets == 0) return 0;
    if (replay_apply(replay, named, &change) != 0 ||
        (change.sets != 0 && replay_list(replay, (struct undo){"group speakers", {name, speakers.name}},
                                         "posting in %s is limited to %s", name,
                                         found == 1 ? "another group" : "its moderators") != 0))
        return -1;
    if (change.room.sets == 0) return 0;
    return replay_list(replay, (struct undo){"group options", {name}, STR(" --past all")},
                       "members of %s cannot read messages from before they joined", name);
}

// Applications also give roles by the names in the groups claim and in LDAP, so the group must not keep a name that it
// has lost. Nor may it get its later name, which an intruder may have chosen.
static int rename_group(struct replay *replay, const struct named *named, const struct group *group) {
    struct change change = {.kind = CHANGE_GROUP_MODIFY, .uuid = group->uuid, .sets = CHANGE_SETS_NAME};
    char name[sizeof RESTORED_PREFIX + LOGIN_MAX_BYTES];
    (void)snprintf(name, sizeof name, RESTORED_PREFIX "%s", group->name);
    int is_taken =
        group_name_parse(str_of(name), &change.login, replay->err) != 0
            ? 1
            : store_group_named(replay->restored, change.login.fold, &(struct group){0}, replay->err);
    if (is_taken == 1) uuid_format(&group->uuid, name + strlen(RESTORED_PREFIX));
    if (is_taken < 0 || group_name_parse(str_of(name), &change.login, replay->err) != 0 ||
        replay_apply(replay, named, &change) != 0)
        return -1;
    return replay_list(replay, (struct undo){"group rename", {name, group->name}},
                       "the group %s was deleted or renamed, so it must give no role in an application",
                       group->name);
}

int replay_group_name(struct replay *replay, const struct named *named) {
    struct group restored, earlier = {0};
    int found = store_has_apps(replay->restored, replay->err);
    if (found == 1) found = store_group(replay->restored, &named->key.subject, &restored, replay->err);
    if (found != 1) return found;
    if (store_group(replay->earlier, &restored.uuid, &earlier, replay->err) < 0) return -1;
    return strcmp(earlier.name, restored.name) != 0 ? rename_group(replay, named, &restored) : 0;
}

int replay_deleted_group(struct replay *replay, const struct named *named) {
    int found = store_group(replay->restored, &named->key.subject, &(struct group){0}, replay->err);
    if (found != 1) return found;
    return replay_withdraw_from_apps(replay, named) == 0 ? replay_withdraw_from_tokens(replay, named) : -1;
}

// --- user rooms ----------------------------------------------------------------------------------------------

static int change_user_room(struct replay *replay, const struct named *named, enum change_kind kind,
                            const struct user_room_change *fields, unsigned locks, bool stays_out) {
    struct buf value = {0};
    if (user_room_change_encode(fields, &value) != 0) return replay_out_of_memory(replay);
    int rc = replay_apply(replay, named,
                          &(struct change){.kind = kind,
                                           .uuid = named->key.subject,
                                           .member = named->key.other,
                                           .value = buf_str(&value),
                                           .moderation.locks = locks,
                                           .extension.stays_out = stays_out});
    buf_free(&value);
    return rc;
}

int replay_user_room(struct replay *replay, const struct named *named) {
    struct user_room restored, earlier = {0};
    int found = store_user_room(replay->restored, &named->key.subject, &restored, replay->err);
    if (found != 1) return found;
    int exists = store_user_room(replay->earlier, &named->key.subject, &earlier, replay->err);
    if (exists < 0) return -1;
    bool is_private = exists == 0 || earlier.private_since != 0;
    struct user_room_change fields = {.is_private = is_private && restored.private_since == 0,
                                      .archived = (exists == 0 || earlier.archived) && !restored.archived};
    fields.sets =
        (fields.is_private ? USER_ROOM_SETS_PRIVATE : 0u) | (fields.archived ? USER_ROOM_SETS_ARCHIVED : 0u);
    if (fields.sets == 0) return 0;
    if (change_user_room(replay, named, CHANGE_USER_ROOM_MODIFY, &fields, earlier.locks & LOCK_ARCHIVED,
                         false) != 0 ||
        (fields.is_private &&
         replay_list(replay, (struct undo){0}, "%s %sis private; only --exact opens it again", restored.name,
                     exists == 0 ? "was changed and deleted, so it " : "") != 0))
        return -1;
    if (!fields.archived) return 0;
    return replay_list(replay, (struct undo){0}, "%s is archived; a moderator can undo this in the chat",
                       restored.name);
}

int replay_room_member(struct replay *replay, const struct named *named) {
    struct member_names names;
    struct room_member restored, earlier;
    const struct named_key *key = &named->key;
    int found = find_member_names(replay, named, &names);
    if (found != 1) return found;
    int exists = store_user_room(replay->earlier, &key->subject, &(struct user_room){0}, replay->err);
    if (exists == 1)
        exists = store_find_uuid(replay->earlier, &key->other, &(struct account){0}, NULL, replay->err);
    if (exists < 0 ||
        store_room_member(replay->restored, &key->subject, &key->other, &restored, replay->err) != 0 ||
        store_room_member(replay->earlier, &key->subject, &key->other, &earlier, replay->err) != 0)
        return -1;
    // The log must decide where the room or the account has been deleted since.
    bool is_out = exists == 1 ? earlier.joined == 0 : named->kind != CHANGE_ROOM_MEMBER_SET;
    bool is_banned =
        is_out && (earlier.removed || named->kind == CHANGE_ROOM_MEMBER_REMOVE) && !restored.removed;
    bool has_left = is_out && restored.joined != 0;
    bool is_demoted = restored.moderator && !earlier.moderator;
    // Joining and muting are the same kind of change, but a member cannot join.
    if (exists == 0)
        earlier.muted =
            named->repeats || (restored.joined != 0 && named->first_kind == CHANGE_ROOM_MEMBER_SET);
    struct user_room_change fields = {.muted = earlier.muted && !restored.muted};
    fields.sets =
        (fields.muted ? USER_ROOM_SETS_MUTED : 0u) | (is_demoted && !is_out ? USER_ROOM_SETS_MODERATOR : 0u);
    bool stays_out = earlier.stays_out && !is_banned && (has_left || !room_member_is_known(&restored));
    if (!is_banned && !has_left && !stays_out && fields.sets == 0) return 0;
    enum change_kind kind = is_banned               ? CHANGE_ROOM_MEMBER_REMOVE
                            : has_left || stays_out ? CHANGE_ROOM_MEMBER_LEAVE
                                                    : CHANGE_ROOM_MEMBER_SET;
    if (change_user_room(replay, named, kind, &fields, earlier.locks & LOCKS_AGAINST_MEMBER, stays_out) !=
            0 ||
        (fields.muted && list_member(replay, &names, NULL,
                                     exists == 1 ? "is muted in" : "is muted as a precaution in") != 0) ||
        (is_demoted && list_member(replay, &names, NULL, "no longer moderates") != 0))
        return -1;
    if (!is_banned && !has_left) return 0;
    return list_member(replay, &names, "room add", is_banned ? "is removed from" : "has left");
}

// --- moderators ----------------------------------------------------------------------------------------------

int replay_moderator_roles(struct replay *replay, const struct named *named) {
    struct named role = {.key.other = named->key.subject, .at_ms = named->at_ms};
    int more;
    while ((more = store_next_moderated_room(replay->restored, &role.key.other, &role.key.subject, &role.kind,
                                             replay->err)) == 1)
        if ((role.kind == CHANGE_MEMBER_ADD ? replay_member : replay_room_member)(replay, &role) != 0)
            return -1;
    return more;
}

// --- blocks --------------------------------------------------------------------------------------------------

int replay_block(struct replay *replay, const struct named *named) {
    struct account blocker, blocked;
    struct change change = {.kind = CHANGE_BLOCK_ADD, .member = named->key.subject, .uuid = named->key.other};
    if (named->kind != CHANGE_BLOCK_ADD) return 0;
    int found = store_find_uuid(replay->restored, &change.member, &blocker, NULL, replay->err);
    if (found == 1) found = store_find_uuid(replay->restored, &change.uuid, &blocked, NULL, replay->err);
    if (found != 1) return found;
    found = store_blocks(replay->restored, &change.member, &change.uuid, replay->err);
    if (found != 0) return found < 0 ? -1 : 0;
    if (replay_apply(replay, named, &change) != 0) return -1;
    return replay_list(replay, (struct undo){0}, "%s has blocked %s, and can undo this in the chat",
                       blocker.login, blocked.login);
}
