// Checks the requests of a token that is limited to rooms. See room_permit.h.
#include "http/messaging/room_permit.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "stream/publish.h"
#include "stream/rooms/room_lookup.h"

// The functions named covers_... return 1 if the limit covers the request, 0 if not, and -1 with `err`.

static int covers_name(struct call *call, struct str name, struct err *err) {
    struct room_ref room;
    int found = store_room_named(worker_store(call->worker), name, &room, err);
    if (found != 1) return found;
    uuid_format(&room.uuid, call->checked_room);
    return room_limit_covers(&call->rooms, &room.uuid);
}

static int covers_message(struct call *call, struct err *err) {
    struct buf *origin = &call->worker->text;
    struct uuid room;
    uint64_t number;
    buf_truncate(origin, 0);
    if (http_decode(call->conn->params[0], origin, NULL) != 0 ||
        !text_parse_u64(call->conn->params[1], &number))
        return 0;
    int found = room_of_message(worker_store(call->worker), buf_str(origin), number, &room, err);
    return found == 1 ? room_limit_covers(&call->rooms, &room) : found;
}

static int covers_call(struct call *call, struct str to, struct err *err) {
    switch (call->route->room) {
    case ROOM_UNDECLARED: break;
    case ROOM_NOT_NEEDED: return 1;
    case ROOM_IN_QUERY: return to.len > 0 ? covers_name(call, to, err) : 0;
    case ROOM_IN_PATH: return room_limit_covers(&call->rooms, &call->target);
    case ROOM_OF_MESSAGE: return covers_message(call, err);
    }
    return 0;
}

static const char *refusal_of(enum route_room room) {
    if (room == ROOM_UNDECLARED)
        return "an application that is limited to rooms cannot use this route; use other credentials, or ask "
               "an admin to remove the limit";
    return publish_reason(room == ROOM_OF_MESSAGE ? PUBLISH_OTHER_MESSAGE : PUBLISH_OTHER_ROOM);
}

bool room_permit_call(struct call *call) {
    struct str to;
    struct err err;
    bool found;
    if (!call->rooms.applies) return true;
    if (!call_parameter(call, "to", &found, &to)) return false;
    int covered = covers_call(call, to, &err);
    if (covered < 0) return call_fail(call, &err);
    return covered == 1 ||
           call_refuse(call, PROBLEM_FORBIDDEN, refusal_of(call->route->room), "Authorization");
}

bool room_permit_may_lag(struct call *call) {
    return call->rooms.applies && call->route->room == ROOM_OF_MESSAGE && covers_message(call, NULL) == 0;
}

bool room_permit_read_to(struct call *call, bool *found, struct str *value) {
    if (!call_parameter(call, "to", found, value)) return false;
    if (*found && call->rooms.applies) *value = str_of(call->checked_room);
    return true;
}
