// Reads and writes the names of rooms. See room_name.h.
#include "http/messaging/room_name.h"

#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/messaging/room_permit.h"
#include "http/signin/credentials.h"
#include "store/messages/habits.h"
#include "stream/publish.h"
#include "stream/rooms/room_lookup.h"

bool room_name_sees_saved(const struct call *call) {
    enum principal_method method = call->principal.method;
    return method != PRINCIPAL_BACKEND_TOKEN && method != PRINCIPAL_CLIENT_TOKEN && !call->rooms.applies;
}

bool room_name_permit_saved(struct call *call) {
    return room_name_sees_saved(call) ||
           call_refuse(
               call, PROBLEM_FORBIDDEN,
               "saved messages are private, so these credentials do not cover them; sign in as the user",
               "Authorization");
}

bool room_name_read(struct call *call, struct room_name *name) {
    struct str room, user;
    bool to;
    *name = (struct room_name){
        .reader = call->account.uuid,
        .scope = call->principal.limits & PRINCIPAL_NO_DIRECT ? ROOMS_NOT_DIRECT : ROOMS_ALL,
        .sees_directory = call_sees_directory(call),
        .guest = call_is_guests(call),
        .sees_saved = room_name_sees_saved(call),
    };
    if (!room_permit_read_to(call, &to, &room) || !call_parameter(call, "with", &name->direct, &user))
        return false;
    name->given = to || name->direct;
    if (to && name->direct)
        return call_refuse(call, PROBLEM_PARAMETER, "send either to or with, but not both", "with");
    if (name->given && !str_copy(to ? room : user, name->text, sizeof name->text)) name->text[0] = '\0';
    if (!name->direct || name->scope == ROOMS_ALL) return true;
    room_name_refuse_credentials(call);
    return false;
}

int room_name_find(const struct room_name *name, struct store *store, struct room_view *view,
                   struct err *err) {
    struct str text = str_of(name->text), none = {0};
    int found =
        room_lookup(store, &name->reader, name->direct ? none : text, text, !name->sees_directory, view, err);
    return found == 1 ? room_view_scope(view) <= name->scope : found;
}

int room_name_write_saved(const struct room_name *name, struct store *store, uint64_t message,
                          struct json_writer *json, struct err *err) {
    int saved = name->sees_saved ? store_is_saved(store, &name->reader, message, err) : 0;
    if (saved == 1) json_put_bool(json, "saved", true);
    return saved < 0 ? -1 : 0;
}

bool room_name_resolve(struct call *call, bool as_admin, struct room_view *view) {
    struct store *store = worker_store(call->worker);
    struct room_name name;
    struct err err;
    if (!room_name_read(call, &name)) return false;
    if (!name.given)
        return call_refuse(call, PROBLEM_PARAMETER,
                           text_has(call->route->query, STR("with"))
                               ? "name the room with to=ROOM or with=USER"
                               : "name the room with to=ROOM",
                           "to");
    int found = as_admin && !name.direct ? store_room_named(store, str_of(name.text), &view->ref, &err)
                                         : room_name_find(&name, store, view, &err);
    if (found < 0)
        call_broken(call, &err);
    else if (found == 0)
        room_name_refuse(call, name.direct);
    return found == 1;
}

void room_name_refuse_credentials(struct call *call) {
    call_problem(call, PROBLEM_FORBIDDEN, publish_reason(PUBLISH_NO_DIRECT), "Authorization");
}

void room_name_refuse(struct call *call, bool direct) {
    if (direct)
        call_problem(
            call, PROBLEM_NO_IDENTITY,
            TRANSLATABLE("no user with that name accepts direct messages from you; check the spelling"),
            "with");
    else
        call_problem(call, PROBLEM_NO_GROUP, publish_reason(PUBLISH_NO_GROUP), "to");
}
