// Plans the groups of a site file, with their options and members. See site_entry.h.
#include "http/site_file/site_entry.h"

#include "base/clock.h"
#include "base/quantity.h"
#include "base/size_text.h"
#include "http/json_entries.h"
#include "store/messages/retention.h"
#include "store/messages/room_preferences.h"
#include "wire/group_name.h"

#include <stdio.h>

#define GENERAL_HAS_ONLY_NOTIFY                                                                              \
    "General has all users and follows the settings herald.history.*; give it only the key notify"

// --- options -----------------------------------------------------------------------------------------------

static bool read_options(struct site_entry *entry, struct room_options *options) {
    const struct value *history = value_member(entry->body, "history"),
                       *past = value_member(entry->body, "past"), *age = value_member(entry->body, "max_age");
    if (history != NULL) options->live_only = !value_is_true(history);
    if (past != NULL) options->past_all = str_equal_text(value_text(past), "all");
    if (past != NULL && !options->past_all && !str_equal_text(value_text(past), "joined"))
        return SITE_REFUSE(entry, "past", "must be joined or all");
    if (age == NULL) return true;
    options->max_age_ms = 0;
    return str_equal_text(value_text(age), "default") ||
           quantity_parse_duration_within(value_text(age), 1000, ROOM_AGE_MAX_MS, &options->max_age_ms) ||
           SITE_REFUSE(entry, "max_age", "must be a duration from 1s to 36500d, such as 90d, or default%s",
                       quantity_duration_hint(value_text(age)));
}

// The former limit uses the planned setting too, so that a repeat after an interruption reaches the same decision.
static uint64_t age_limit(const struct site_entry *entry, const struct room_options *options) {
    return options->max_age_ms != 0 ? options->max_age_ms : entry->plan->history_age_ms;
}

static bool refuse_lower_age(struct site_entry *entry, const struct group *group) {
    const struct retention_limit limit = {RETENTION_ROOM_AGE, age_limit(entry, &group->room), group->uuid};
    struct str age = value_member_text(entry->body, "max_age");
    struct retention_loss loss;
    char words[LOSS_TEXT_SIZE];
    if (store_count_loss(entry->plan->store, &limit, &loss, &entry->err) < 0)
        return site_refuse_storage(entry);
    return SITE_REFUSE(entry, "max_age", SITE_LOWERS_LIMIT "herald group options '%s' --max-age %.*s",
                       loss_text(loss.messages, loss.files, words),
                       strchr(group->name, '\'') == NULL ? group->name : "GROUP", (int)age.len, age.ptr);
}

static bool modify(struct site_entry *entry, const struct group *group, const struct room_options *before) {
    const struct room_options *after = &group->room;
    char text[QUANTITY_TEXT_SIZE];
    if (age_limit(entry, after) < age_limit(entry, before)) return refuse_lower_age(entry, group);
    if (before->live_only != after->live_only) site_note_bool(entry, "history", !before->live_only);
    if (before->past_all != after->past_all)
        site_note_text(entry, "past", before->past_all ? "all" : "joined");
    if (before->max_age_ms != after->max_age_ms)
        site_note_text(entry, "max_age",
                       before->max_age_ms != 0 ? quantity_spell_duration(before->max_age_ms, text)
                                               : "default");
    unsigned sets = (before->live_only != after->live_only ? ROOM_SETS_HISTORY : 0u) |
                    (before->past_all != after->past_all ? ROOM_SETS_PAST : 0u) |
                    (before->max_age_ms != after->max_age_ms ? ROOM_SETS_MAX_AGE : 0u);
    struct change change = {.kind = CHANGE_GROUP_MODIFY,
                            .uuid = group->uuid,
                            .expects = true,
                            .expected = group->version,
                            .room = {.sets = sets, .options = *after}};
    return !site_has_notes(entry) || site_add_step(entry, &change, "changed", NULL);
}

static bool create(struct site_entry *entry, const struct login *name, const struct group *group) {
    struct site_rooms *rooms = &entry->plan->rooms;
    if (name->fold[0] == '@')
        return SITE_REFUSE(
            entry, "", "a name with @ belongs to a user room, which a file cannot manage; leave out the @");
    if (group_name_is_reserved(name))
        return SITE_REFUSE(entry, "", GROUP_NAME_RESERVED ", or write '" GENERAL_ALIAS "' for that room");
    struct change change = {
        .kind = CHANGE_GROUP_ADD,
        .uuid = group->uuid,
        .login = *name,
        .room = {.sets = ROOM_SETS_OPTIONS, .options = group->room},
        .extension = {.sets_rooms = rooms->wanted.count > 0, .rooms = group_rooms_bytes(&rooms->wanted)}};
    rooms->current = rooms->wanted;
    return site_add_step(entry, &change, "created", NULL);
}

static bool plan_notify(struct site_entry *entry, const struct uuid *room) {
    const struct value *value = value_member(entry->body, "notify");
    struct notify_choice choice = {.level = notify_level_named(value_text(value))};
    struct notify_default before;
    char bytes[NOTIFY_CHOICE_SIZE];
    if (value == NULL) return true;
    if (choice.level == NOTIFY_DEFAULT) return SITE_REFUSE(entry, "notify", "must be all, mentions or none");
    if (store_notify_default(entry->plan->store, &(struct room_ref){.uuid = *room}, &before, &entry->err) !=
        0)
        return site_refuse_storage(entry);
    if (before.level == choice.level) return true;
    site_note_text(entry, "notify", notify_level_name(before.level));
    struct change change = {
        .kind = CHANGE_ROOM_NOTIFY_PUT, .uuid = *room, .value = notify_choice_encode(&choice, bytes)};
    return site_add_step(entry, &change, "changed", NULL);
}

static bool plan_general(struct site_entry *entry) {
    bool has_others = value_count(entry->body) > (value_member(entry->body, "notify") != NULL ? 1u : 0u);
    return has_others ? SITE_REFUSE(entry, "", GENERAL_HAS_ONLY_NOTIFY) : plan_notify(entry, &room_general);
}

bool site_plan_group(struct site_entry *entry) {
    struct group group = {0};
    struct login name;
    if (group_name_parse(entry->name, &name, &entry->err) != 0)
        return SITE_REFUSE(entry, "", "%s", entry->err.text);
    int found = store_group_named(entry->plan->store, name.fold, &group, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    if (found == 0 && strcmp(name.fold, GENERAL_ALIAS) == 0) return plan_general(entry);
    if (found == 0) uuid_timed(&group.uuid, clock_wall_ms());
    const struct room_options before = group.room;
    bool planned = read_options(entry, &group.room) && site_read_rooms(entry, &group) &&
                   (found == 1 ? modify(entry, &group, &before) : create(entry, &name, &group)) &&
                   plan_notify(entry, &group.uuid);
    return planned_add_group(&entry->plan->planned, name.fold, &group) == 0 ? planned
                                                                            : site_refuse_memory(entry);
}

// --- members -----------------------------------------------------------------------------------------------

struct member_key {
    struct uuid group, account;
};

// The group's own entry has passed, so the only name without a group is that of General.
static bool find_group(struct site_entry *entry, struct group *group) {
    int found = planned_group(&entry->plan->planned, entry->plan->store, entry->name, group, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    return found == 1 || SITE_REFUSE(entry, "", GENERAL_HAS_ONLY_NOTIFY);
}

static bool change_membership(struct site_entry *entry, const struct group *group,
                              const struct account *account, bool joins) {
    struct change change = {.kind = joins ? CHANGE_MEMBER_ADD : CHANGE_MEMBER_REMOVE,
                            .uuid = group->uuid,
                            .member = account->uuid,
                            .keeps_muted = joins};
    if (!site_prepare_rooms(entry, joins) ||
        !site_add_step(entry, &change, joins ? "added" : "removed", account->login))
        return false;
    return planned_add_membership(&entry->plan->planned, &group->uuid, account, joins) == 0 ||
           site_refuse_memory(entry);
}

bool site_plan_member(struct site_entry *entry) {
    struct membership membership;
    struct account account;
    struct group group;
    if (!find_group(entry, &group) || !site_find_account(entry, "login", &account)) return false;
    const struct member_key key = {group.uuid, account.uuid};
    // Templates often join lists that overlap.
    if (site_is_marked(entry, "member", SITE_BYTES(key))) return true;
    int found = store_membership(entry->plan->store, &group.uuid, &account.uuid, &membership, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    if (!site_mark(entry, "member", SITE_BYTES(key))) return false;
    if (found == 1 || site_is_marked(entry, SITE_ONLY_DISABLED, SITE_BYTES(account.uuid))) return true;
    if (account.guest) {
        char warning[LOGIN_MAX_BYTES + 80];
        (void)snprintf(warning, sizeof warning, "%s is a guest, and gets this group's room and applications",
                       account.login);
        site_warn(entry, warning);
    }
    return site_gate_gain(entry, &account) && change_membership(entry, &group, &account, true);
}

struct removal {
    struct site_entry *entry;
    struct group group;
    bool planned;
};

static bool remove_if_unlisted(const struct account *account, const struct membership *membership,
                               void *context) {
    struct removal *removal = context;
    const struct member_key key = {removal->group.uuid, account->uuid};
    (void)membership;
    if (site_is_marked(removal->entry, "member", SITE_BYTES(key))) return true;
    removal->planned = change_membership(removal->entry, &removal->group, account, false);
    return removal->planned;
}

bool site_plan_other_members(struct site_entry *entry) {
    struct removal removal = {.entry = entry, .planned = true};
    if (!find_group(entry, &removal.group)) return false;
    int count = store_members(entry->plan->store, &removal.group.uuid, 0, GROUP_MEMBERS_MOST,
                              remove_if_unlisted, &removal, &entry->err);
    return count >= 0 ? removal.planned : site_refuse_storage(entry);
}
