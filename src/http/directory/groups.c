// The routes for groups. Only members and admins can see a group. Other users get 404, as if it did not
// exist.
#include "http/directory/groups.h"

#include "base/clock.h"
#include "base/quantity.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/directory/group_room_list.h"
#include "http/fields.h"
#include "http/handlers.h"
#include "http/json_entries.h"
#include "http/list_page.h"
#include "http/messaging/member_list.h"
#include "http/signin/credentials.h"
#include "store/directory/directory.h"
#include "store/messages/room_members.h"
#include "wire/group_name.h"
#include "wire/json_writer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

// --- JSON -------------------------------------------------------------------------------------------------

void room_options_write(struct json_writer *json, const struct room_options *options) {
    char age[QUANTITY_TEXT_SIZE];
    json_put_bool(json, "history", !options->live_only);
    json_put_text(json, "past", options->past_all ? "all" : "joined");
    json_put_text(json, "max_age",
                  options->max_age_ms > 0 ? quantity_spell_duration(options->max_age_ms, age) : NULL);
}

// Only admins see a group's rooms, because a member's token may be limited to other rooms. Returns 0 or -1.
static int put_group(struct call *call, struct json_writer *json, const struct group *group,
                     struct err *err) {
    struct buf rooms = {0};
    int count = call_is_admins(call)
                    ? group_room_list_write(&rooms, worker_store(call->worker), &group->uuid, err)
                    : 0;
    json_put_uuid(json, "uuid", &group->uuid);
    json_put_text(json, "name", group->name);
    json_put_int(json, "members", (int64_t)group->members);
    if (!uuid_is_nil(&group->speakers)) json_put_uuid(json, "speakers", &group->speakers);
    if (count > 0) json_put_raw(json, "rooms", buf_str(&rooms));
    room_options_write(json, &group->room);
    json_put_time(json, "created_at", group->created_ms);
    json_put_time(json, "modified_at", group->modified_ms);
    buf_free(&rooms);
    return count < 0 ? -1 : 0;
}

bool groups_write_body(struct call *call, const struct group *group) {
    struct json_writer json = json_begin(&call->worker->body);
    struct err err;
    if (put_group(call, &json, group, &err) != 0) return call_fail(call, &err);
    if (json_end(&json) != 0) call->conn->doomed = true;
    return true;
}

// --- reading --------------------------------------------------------------------------------------------

static void refuse(struct call *call) {
    if (call_saw_all(call))
        call_problem(call, PROBLEM_NO_GROUP, TRANSLATABLE("the group may have been renamed or deleted"),
                     NULL);
}

// Returns true if the group exists and the client may see it. Otherwise it sends an error response.
static bool see(struct call *call, int found, const struct group *group, struct err *err) {
    struct membership membership;
    bool admin = call_is_admins(call);
    if (found == 1 && !admin)
        found =
            store_membership(worker_store(call->worker), &group->uuid, &call->account.uuid, &membership, err);
    if (found < 0)
        call_broken(call, err);
    else if (found == 0)
        refuse(call);
    return found == 1;
}

static void give(struct call *call, int found, const struct group *group, struct err *err) {
    if (!see(call, found, group, err)) return;
    call_saw(call, group->version);
    call_fresh(call);
    call_put_tag(call, group->version);
    if (groups_write_body(call, group)) call_json(call, 200);
}

void groups_get(struct call *call) {
    struct group group;
    struct err err;
    int found = store_group_or_general(worker_store(call->worker), &call->target, &group, &err);
    give(call, found, &group, &err);
}

static void give_named(struct call *call, struct str text) {
    struct group group;
    struct login name;
    struct err err;
    if (group_name_parse(text, &name, &err) != 0) {
        call_problem(call, PROBLEM_PARAMETER, err.text, "name");
        return;
    }
    int found = store_group_named(worker_store(call->worker), name.fold, &group, &err);
    give(call, found, &group, &err);
}

// --- pagination -------------------------------------------------------------------------------------------

struct group_page {
    struct call *call;
    struct list_page page;
    bool failed;
    struct err err;
};

static bool add_group_of(const struct group *group, const struct membership *membership, void *context) {
    struct group_page *groups = context;
    struct list_page *page = &groups->page;
    json_begin_object(&page->json, NULL);
    groups->failed = put_group(groups->call, &page->json, group, &groups->err) != 0;
    member_write_flags(&page->json, membership);
    json_end_object(&page->json);
    page->last = group->created;
    return !groups->failed;
}

static bool add_group(const struct group *group, void *context) {
    return add_group_of(group, &(struct membership){0}, context);
}

// Lists all groups if `account` is NULL.
static void give_groups_of(struct call *call, const struct uuid *account) {
    struct group_page groups = {.call = call};
    struct list_page *page = &groups.page;
    if (!list_page_begin(call, "groups", page)) return;
    struct store *store = call->worker->store;
    int count =
        account != NULL
            ? store_groups_of(store, account, page->last, page->limit, add_group_of, &groups, &groups.err)
            : store_groups(store, page->last, page->limit, add_group, &groups, &groups.err);
    list_page_finish(call, page, groups.failed ? -1 : count, &groups.err);
}

void groups_of(struct call *call) {
    struct account account;
    struct err err;
    int found = store_find_uuid(worker_store(call->worker), &call->target, &account, NULL, &err);
    if (found < 0)
        call_broken(call, &err);
    else if (found == 1)
        give_groups_of(call, &call->target);
    else if (call_saw_all(call))
        call_problem(call, PROBLEM_NO_IDENTITY,
                     TRANSLATABLE("check the UUID; the account may have been deleted"), NULL);
}

void groups_list(struct call *call) {
    struct str name;
    bool named;
    if (!call_parameter(call, "name", &named, &name)) return;
    if (named)
        give_named(call, name);
    else
        give_groups_of(call, call_is_admins(call) ? NULL : &call->account.uuid);
}

// The members of General are all users, so its list is as private as the directory.
static bool see_general(struct call *call) {
    struct room_settings settings;
    struct err err;
    bool admin = call_is_admins(call);
    if (store_room_settings(worker_store(call->worker), &settings, &err) != 0)
        call_broken(call, &err);
    else if ((!settings.general && !admin) || call_is_guests(call))
        refuse(call);
    else if (!call_sees_directory(call))
        call_problem(call, PROBLEM_FORBIDDEN,
                     TRANSLATABLE("only admins can list all users on this server (option directory)"), NULL);
    else
        return true;
    return false;
}

static bool see_members(struct call *call) {
    struct group group;
    struct err err;
    if (room_is_general(&call->target)) return see_general(call);
    int found = store_group(worker_store(call->worker), &call->target, &group, &err);
    return see(call, found, &group, &err);
}

void groups_members(struct call *call) {
    static const struct member_source source = {see_members, store_members, store_flagged_members};
    member_list_respond(call, &source);
}

// --- writing ----------------------------------------------------------------------------------------------

enum { FIELD_NAME, FIELD_SPEAKERS, FIELD_HISTORY, FIELD_PAST, FIELD_MAX_AGE, FIELD_ROOMS, FIELDS };

static bool take_room_options(struct call *call, const struct field fields[FIELDS],
                              struct room_change *room) {
    const struct value *history = fields[FIELD_HISTORY].value, *past = fields[FIELD_PAST].value,
                       *age = fields[FIELD_MAX_AGE].value;
    room->sets =
        (history ? ROOM_SETS_HISTORY : 0u) | (past ? ROOM_SETS_PAST : 0u) | (age ? ROOM_SETS_MAX_AGE : 0u);
    room->options.live_only = history && !value_is_true(history);
    room->options.past_all = str_equal_text(value_text(past), "all");
    if (past && !room->options.past_all && !str_equal_text(value_text(past), "joined"))
        return call_refuse(call, PROBLEM_FIELD, "past must be \"joined\" or \"all\"", "past");
    return value_kind(age) != VALUE_TEXT ||
           quantity_parse_duration_within(value_text(age), 1000, ROOM_AGE_MAX_MS,
                                          &room->options.max_age_ms) ||
           call_refuse_duration(
               call, PROBLEM_FIELD,
               "max_age must be a duration from 1s to 36500d, such as 90d, or null for the server's default",
               "max_age", value_text(age));
}

// Tells requests apart for an idempotency key. It is `sets` alone for a request without the room's fields.
static unsigned fingerprint_bits(unsigned sets, const struct room_change *room) {
    unsigned flags = (room->options.live_only ? 1u : 0u) | (room->options.past_all ? 2u : 0u) |
                     (room->moderator ? 4u : 0u);
    return sets | room->sets << 8 | flags << 16;
}

// A client may repeat the name of the group that it changes.
static bool has_name(struct call *call, const struct login *name) {
    struct group group;
    return store_group_named(worker_store(call->worker), name->fold, &group, NULL) == 1 &&
           uuid_equal(&group.uuid, &call->target);
}

static bool take_fields(struct call *call, bool whole, unsigned *sets) {
    struct field fields[FIELDS] = {[FIELD_NAME] = {.name = "name", .required = whole},
                                   [FIELD_SPEAKERS] = {.name = "speakers", .nullable = true},
                                   [FIELD_HISTORY] = {.name = "history", .is_bool = true},
                                   [FIELD_PAST] = {.name = "past"},
                                   [FIELD_MAX_AGE] = {.name = "max_age", .nullable = true},
                                   [FIELD_ROOMS] = {.name = "rooms", .nullable = true, .any_kind = true}};
    struct change *change = &call->edit->proposal.change;
    const struct value *speakers;
    struct err err;
    if (!fields_read(call, fields, FIELDS) || !take_room_options(call, fields, &change->room)) return false;
    // The client is not authenticated yet, so groups_settle_rooms looks the rooms up.
    const struct value *rooms = fields[FIELD_ROOMS].value;
    if (rooms && value_write(call->worker->parser, rooms, &call->edit->value) != 0)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    if (fields[FIELD_NAME].value) {
        *sets |= CHANGE_SETS_NAME;
        if (group_name_parse(value_text(fields[FIELD_NAME].value), &change->login, &err) != 0)
            return call_refuse(call, PROBLEM_FIELD, err.text, "name");
        if (group_name_is_reserved(&change->login) && (whole || !has_name(call, &change->login)))
            return call_refuse(call, PROBLEM_FIELD, GROUP_NAME_RESERVED, "name");
    }
    speakers = fields[FIELD_SPEAKERS].value;
    if (!speakers) return true;
    *sets |= CHANGE_SETS_SPEAKERS;
    if (value_kind(speakers) == VALUE_NULL || uuid_parse(value_text(speakers), &change->speakers))
        return true;
    return call_refuse(call, PROBLEM_FIELD,
                       "speakers must be the UUID of a group, or null to let all members post", "speakers");
}

enum step_result groups_settle_rooms(struct call *call) {
    struct buf *value = &call->edit->value;
    struct change_extension *extension = &call->edit->proposal.change.extension;
    struct group_rooms rooms;
    struct err err;
    if (value->len == 0 || extension->sets_rooms) return STEP_DONE;
    const struct value *list = value_read(call->worker->parser, buf_str(value), &err);
    struct store *store = worker_store(call->worker);
    int valid = list != NULL ? group_room_list_read(store, list, &rooms, NULL, &err) : -1;
    if (valid == 1)
        valid = group_room_list_check_size(store, &call->edit->proposal.change.uuid, &rooms, &err);
    if (valid < 0) return step_fail(call, &err);
    if (valid == 0)
        return steps_catch_up(call) ? STEP_WAITING : step_refuse(call, PROBLEM_FIELD, err.text, "rooms");
    buf_truncate(value, 0);
    if (buf_append_str(value, group_rooms_bytes(&rooms)) != 0)
        return step_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    extension->sets_rooms = true;
    extension->rooms = buf_str(value);
    return STEP_DONE;
}

bool groups_create(struct call *call) {
    unsigned sets = 0;
    if (!edit_new(call, CHANGE_GROUP_ADD) || !take_fields(call, true, &sets)) return false;
    edit_fingerprint(call, fingerprint_bits(sets, &call->edit->proposal.change.room));
    uuid_timed(&call->edit->proposal.change.uuid, clock_wall_ms());
    return true;
}

bool groups_modify(struct call *call) {
    unsigned sets = 0;
    if (!edit_new(call, CHANGE_GROUP_MODIFY) || !take_fields(call, false, &sets)) return false;
    struct change *change = &call->edit->proposal.change;
    bool sets_options = change->room.sets != 0 || call->edit->value.len > 0;
    if (sets == 0 && !sets_options)
        return call_refuse(
            call, PROBLEM_FIELD,
            "the body has no field to change; send name, speakers, rooms, history, past or max_age", "name");
    if (room_is_general(&call->target) && (sets != CHANGE_SETS_SPEAKERS || sets_options))
        return call_refuse(
            call, PROBLEM_FIELD,
            "only the speakers of General can be changed; its history follows the settings herald.history.*",
            NULL);
    change->uuid = call->target;
    change->sets = sets;
    if (!call_if_match(call, change)) return false;
    edit_fingerprint(call, fingerprint_bits(sets, &change->room));
    return true;
}

bool groups_delete(struct call *call) {
    if (!edit_new(call, CHANGE_GROUP_DELETE)) return false;
    struct change *change = &call->edit->proposal.change;
    change->uuid = call->target;
    if (!call_if_match(call, change)) return false;
    edit_fingerprint(call, 0);
    return true;
}

bool groups_put_member(struct call *call) {
    struct field fields[] = {{.name = "muted", .is_bool = true}, {.name = "moderator", .is_bool = true}};
    if (!edit_new(call, CHANGE_MEMBER_ADD) || !fields_read(call, fields, 2)) return false;
    const struct value *muted = fields[0].value, *moderator = fields[1].value;
    struct change *change = &call->edit->proposal.change;
    change->uuid = call->target;
    change->member = call->member;
    change->muted = value_is_true(muted);
    change->keeps_muted = muted == NULL;
    if (moderator != NULL) {
        change->room =
            (struct room_change){.sets = ROOM_SETS_MODERATOR, .moderator = value_is_true(moderator)};
        call->edit->of_admins = "moderator";
    }
    edit_fingerprint(call, fingerprint_bits(change->keeps_muted ? 2 : change->muted, &change->room));
    return true;
}

bool groups_drop_member(struct call *call) {
    if (!edit_new(call, CHANGE_MEMBER_REMOVE)) return false;
    call->edit->proposal.change.uuid = call->target;
    call->edit->proposal.change.member = call->member;
    edit_fingerprint(call, 0);
    return true;
}
