// Responds with user rooms, their members and their reserved names. Every full user can see an open room. Only its
// members and admins can see a private room, and guests see only their own rooms.
#include "base/translatable.h"
#include "http/messaging/user_room_routes.h"

#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/list_page.h"
#include "http/messaging/member_list.h"
#include "http/messaging/user_room_match.h"
#include "http/signin/credentials.h"
#include "store/messages/room_joins.h"
#include "store/messages/room_preferences.h"
#include "store/messages/user_rooms.h"

static bool covers_private_rooms(const struct call *call) {
    return (call->principal.limits & PRINCIPAL_NO_DIRECT) == 0;
}

// Refuses a client without access to the directory. `detail` names that option, which is not the cause for a guest.
static bool permit_directory(struct call *call, const char *detail, const char *field) {
    if (call_is_guests(call)) return call_refuse_guest(call);
    return call_sees_directory(call) || call_refuse(call, PROBLEM_FORBIDDEN, detail, field);
}

int user_rooms_may_create(struct call *call, struct err *err) {
    if (call_is_admins(call)) return 1;
    return call_sees_directory(call) ? store_anyone_creates_rooms(worker_store(call->worker), err) : 0;
}

// Writes nothing if there is no such account. Returns 0 or -1.
static int write_user(struct store *store, struct json_writer *json, const char *field,
                      const struct uuid *uuid, struct err *err) {
    struct account account;
    int found = store_find_uuid(store, uuid, &account, NULL, err);
    if (found != 1) return found;
    json_begin_object(json, field);
    json_put_uuid(json, "uuid", uuid);
    json_put_text(json, "login", account.login);
    json_put_text(json, "name", account.name);
    json_end_object(json);
    return 0;
}

// Reads the parameter `creator`. Returns false after it has sent an error response.
static bool read_creator_switch(struct call *call, bool *with_creator) {
    if (!call_switch(call, "creator", with_creator)) return false;
    if (!*with_creator || call_is_admins(call)) return true;
    return call_refuse(call, PROBLEM_FORBIDDEN,
                       "only admins can see who has created a room; leave the parameter out", "creator");
}

// Writes the fields of a room into the open object. Returns -1 if the database fails.
static int write_room(struct store *store, struct json_writer *json, const struct user_room *room,
                      const struct room_member *member, bool with_creator, struct err *err) {
    struct uuid creator;
    struct room_topic topic;
    if (store_room_topic(store, &room->uuid, &topic, err) != 0) return -1;
    json_put_uuid(json, "uuid", &room->uuid);
    json_put_text(json, "name", room->name + 1);
    json_put_text(json, "to", room->name);
    json_put_bool(json, "private", room->private_since != 0);
    json_put_text(json, "topic", topic.text);
    json_put_bool(json, "archived", room->archived);
    if (room->temporary) json_put_bool(json, "temporary", true);
    if (room->kind == ROOM_KIND_CONVERSATION) json_put_bool(json, "conversation", true);
    json_put_int(json, "members", (int64_t)room->members);
    json_put_bool(json, "joined", member->joined != 0);
    int found = with_creator ? store_room_creator(store, room, &creator, err) : 0;
    return found == 1 ? write_user(store, json, "creator", &creator, err) : found;
}

// --- one room ------------------------------------------------------------------------------------------------

struct seen_room {
    struct user_room room;
    struct room_member member; // the client's own relation to the room
};

void user_room_refuse(struct call *call) {
    call_problem(
        call, PROBLEM_NO_GROUP,
        TRANSLATABLE("the room does not exist, or it is private; check the UUID, or ask a member to add you"),
        NULL);
}

static bool needs_admin(const struct seen_room *seen) {
    return seen->room.private_since != 0 && seen->member.joined == 0;
}

// Finds a room that the client may see. Returns false after it has sent an error response.
static bool see_room(struct call *call, const struct uuid *uuid, struct seen_room *seen) {
    struct store *store = worker_store(call->worker);
    struct err err;
    if (!call_saw_all(call)) return false;
    int found = store_user_room(store, uuid, &seen->room, &err);
    if (found == 1 && store_room_member(store, uuid, &call->account.uuid, &seen->member, &err) != 0)
        found = -1;
    if (found == 1 && seen->room.private_since != 0 && !call_is_admins(call))
        found = seen->member.joined != 0 && covers_private_rooms(call);
    if (found == 1 && call_is_guests(call)) found = seen->member.joined != 0;
    if (found < 0) return call_fail(call, &err);
    if (found == 0) user_room_refuse(call);
    return found == 1;
}

static void audit_if_admin_only(struct call *call, const struct seen_room *seen) {
    if (needs_admin(seen))
        call_audit(call, AUDIT_rooms_viewed, (struct audit){.details = {L_STR("room", seen->room.name)}});
}

// The caller has started the response.
static void send_room(struct call *call, unsigned status, const struct seen_room *seen, bool with_creator) {
    struct json_writer json = json_begin(&call->worker->body);
    struct err err;
    if (write_room(call->worker->store, &json, &seen->room, &seen->member, with_creator, &err) != 0) {
        call_broken(call, &err);
        return;
    }
    call_send_json(call, status, &json);
}

void user_rooms_get(struct call *call) {
    struct seen_room seen;
    bool with_creator;
    if (!read_creator_switch(call, &with_creator) || !see_room(call, &call->target, &seen)) return;
    audit_if_admin_only(call, &seen);
    call_fresh(call);
    send_room(call, 200, &seen, with_creator);
}

void user_room_respond(struct call *call, const struct answer *answer) {
    struct seen_room seen;
    bool created = answer->kind == CHANGE_USER_ROOM_ADD;
    if (!see_room(call, &answer->account.uuid, &seen)) return;
    call_begin_answer(call, answer);
    if (created) call_put_location(call, "/v1/rooms/", &seen.room.uuid);
    send_room(call, created ? 201 : 200, &seen, false);
}

// --- members -------------------------------------------------------------------------------------------------

static bool permit_members_and_admins(struct call *call, const struct seen_room *seen) {
    if (seen->member.joined == 0 && !call_is_admins(call))
        return call_refuse(call, PROBLEM_FORBIDDEN,
                           TRANSLATABLE("only members can list the members of a room; join it first"), NULL);
    audit_if_admin_only(call, seen);
    return true;
}

static bool permit_member_list(struct call *call) {
    struct seen_room seen;
    if (!see_room(call, &call->target, &seen)) return false;
    if (!call_is_guests(call) &&
        !permit_directory(
            call,
            TRANSLATABLE("only admins can list the members of a user room on this server (option directory)"),
            NULL))
        return false;
    return permit_members_and_admins(call, &seen);
}

void user_rooms_members(struct call *call) {
    static const struct member_source source = {permit_member_list, store_room_members,
                                                store_flagged_room_members};
    member_list_respond(call, &source);
}

// --- lists ---------------------------------------------------------------------------------------------------

struct room_page {
    struct list_page page;
    struct store *store;
    struct err err;
    bool with_creator, failed;
    struct uuid user; // If it is not nil, the page has only the rooms of this user.
    bool is_admin, shows_private;
    const struct call *call; // Only the list of joins needs it.
};

static bool add_room(const struct user_room *room, const struct room_member *member, void *context) {
    struct room_page *rooms = context;
    json_begin_object(&rooms->page.json, NULL);
    rooms->failed =
        write_room(rooms->store, &rooms->page.json, room, member, rooms->with_creator, &rooms->err) != 0;
    json_end_object(&rooms->page.json);
    rooms->page.last = room->created;
    return !rooms->failed;
}

// Only the members of a room and admins may learn who is in it.
static bool add_room_of_user(const struct user_room *room, const struct room_member *own, void *context) {
    struct room_page *rooms = context;
    struct room_member member;
    rooms->page.last = room->created;
    if (own->joined == 0 && !rooms->is_admin) return true;
    rooms->failed = store_room_member(rooms->store, &room->uuid, &rooms->user, &member, &rooms->err) != 0;
    if (rooms->failed || member.joined == 0) return !rooms->failed;
    rooms->shows_private |= room->private_since != 0 && own->joined == 0;
    return add_room(room, own, context);
}

// Returns false after it has sent an error response.
static bool read_user(struct call *call, const struct room_match *match, struct uuid *user) {
    struct str text;
    bool found;
    if (!call_parameter(call, "user", &found, &text)) return false;
    if (!found) return true;
    if (!uuid_parse(text, user) || uuid_is_nil(user) || match->count > 0)
        return call_refuse(call, PROBLEM_PARAMETER,
                           "user must be a UUID, and cannot be combined with members", "user");
    return uuid_equal(user, &call->account.uuid) ||
           permit_directory(
               call, "only admins can list the rooms of another user on this server (option directory)",
               "user");
}

// Reads `q` into part->fold. Text that cannot occur in any name is replaced by a character that no name has.
static bool read_search(struct call *call, struct login *part) {
    struct str text;
    bool found;
    *part = (struct login){0};
    if (!call_search_parameter(call, "q", &found, &text)) return false;
    while (text.len > 0 && text.ptr[0] == ' ') text.ptr++, text.len--;
    while (text.len > 0 && text.ptr[text.len - 1] == ' ') text.len--;
    if (text.len > 0 && group_name_parse(text, part, NULL) != 0) *part = (struct login){.fold = "\n"};
    return true;
}

// Returns false after it has sent an error response.
static bool read_members(struct call *call, const struct user_room_query *query, struct room_match *match) {
    if (!room_match_read(call, match)) return false;
    if (match->count > 0 && (query->all || query->part[0] != '\0'))
        return call_refuse(call, PROBLEM_PARAMETER,
                           "members cannot be combined with q or all; send only one of them", "members");
    return match->count == 0 || permit_directory(call,
                                                 TRANSLATABLE("only admins can find a room by its members on "
                                                              "this server (option directory); ask an admin"),
                                                 "members");
}

// Returns false after it has sent an error response.
static bool read_temporary(struct call *call, struct user_room_query *query) {
    bool found;
    if (!call_parameter(call, "temporary", &found, &(struct str){0}) ||
        !call_switch(call, "temporary", &query->only_temporary))
        return false;
    query->omits_temporary = found && !query->only_temporary;
    return true;
}

void user_rooms_list(struct call *call) {
    struct room_page rooms = {0};
    struct room_match match;
    struct login part, free_name;
    struct user_room_query query = {
        .account = call->account.uuid, .own_private = covers_private_rooms(call), .part = part.fold};
    if (!call_switch(call, "all", &query.all) || !read_creator_switch(call, &rooms.with_creator) ||
        !read_search(call, &part) || !read_temporary(call, &query) || !read_members(call, &query, &match) ||
        !read_user(call, &match, &rooms.user))
        return;
    if (query.all && !call_is_admins(call)) {
        call_problem(call, PROBLEM_FORBIDDEN,
                     "only admins can list all private rooms; leave the parameter out", "all");
        return;
    }
    if (!list_page_begin(call, "rooms", &rooms.page)) return;
    bool of_user = !uuid_is_nil(&rooms.user);
    rooms.is_admin = call_is_admins(call);
    rooms.shows_private = query.all;
    query.all |= of_user && rooms.is_admin;
    rooms.store = call->worker->store;
    query.after = rooms.page.last;
    query.limit = rooms.page.limit;
    int may_create = user_rooms_may_create(call, &rooms.err);
    int has_name = may_create == 1 && match.count > 0
                       ? room_match_free_name(rooms.store, &match, &call->account, &free_name, &rooms.err)
                       : 0;
    int count = may_create < 0 || has_name < 0 ? -1
                : match.count > 0
                    ? room_match_list(rooms.store, &match, &query, add_room, &rooms, &rooms.err)
                    : store_user_rooms(rooms.store, &query, of_user ? add_room_of_user : add_room, &rooms,
                                       &rooms.err);
    if (rooms.shows_private)
        call_audit(call, AUDIT_rooms_viewed, (struct audit){.details = {L_STR("room", "all")}});
    if (count < 0 || rooms.failed) {
        call_broken(call, &rooms.err);
        return;
    }
    list_page_end(&rooms.page, (unsigned)count == query.limit);
    json_put_bool(&rooms.page.json, "can_create", may_create == 1);
    if (has_name == 1) json_put_text(&rooms.page.json, "free_name", free_name.name + 1);
    call_send_json(call, 200, &rooms.page.json);
}

static bool add_join(const struct room_join *join, void *context) {
    static const char *const kinds[] = {
        [JOIN_SELF] = "joined", [JOIN_BY_MEMBER] = "added", [JOIN_BY_ADMIN] = "added_by_admin"};
    struct room_page *joins = context;
    struct json_writer *json = &joins->page.json;
    json_begin_object(json, NULL);
    json_put_text(json, "kind", kinds[join->kind]);
    json_put_int(json, "at", join->at_ms);
    int names_adder = call_is_guests(joins->call) ? call_knows(joins->call, &join->added_by, &joins->err) : 1;
    joins->failed =
        names_adder < 0 || write_user(joins->store, json, "user", &join->account, &joins->err) != 0 ||
        (names_adder == 1 && write_user(joins->store, json, "by", &join->added_by, &joins->err) != 0);
    json_end_object(json);
    joins->page.last = join->revision;
    return !joins->failed;
}

void user_rooms_joins(struct call *call) {
    struct room_page joins = {.store = worker_store(call->worker), .call = call};
    struct seen_room seen;
    if (!see_room(call, &call->target, &seen) || !permit_members_and_admins(call, &seen) ||
        !list_page_begin(call, "joins", &joins.page))
        return;
    struct room_join_query query = {
        .room = seen.room.created, .before = joins.page.last, .limit = joins.page.limit};
    if (!call_sees_directory(call)) query.concerning = call->account.uuid;
    int count = store_room_joins(joins.store, &query, add_join, &joins, &joins.err);
    list_page_finish(call, &joins.page, joins.failed ? -1 : count, &joins.err);
}

static bool add_name(const char *name, uint64_t freed, void *context) {
    struct list_page *page = context;
    json_begin_object(&page->json, NULL);
    json_put_text(&page->json, "name", name + 1);
    json_end_object(&page->json);
    page->last = freed;
    return true;
}

void user_rooms_reserved_names(struct call *call) {
    struct list_page page;
    struct err err;
    if (!list_page_begin(call, "names", &page)) return;
    int count = store_reserved_room_names(call->worker->store, page.last, page.limit, add_name, &page, &err);
    list_page_finish(call, &page, count, &err);
}
