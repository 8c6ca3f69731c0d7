// Prepares a request for the members of a room that are online. See online.h.
#include "http/messaging/online.h"

#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "store/messages/rooms.h"
#include "stream/rooms/user_presence.h"

#include <stdlib.h>

bool online_parse(struct call *call, bool *online, bool *here) {
    struct str value;
    bool found;
    if (!call_parameter(call, "online", &found, &value)) return false;
    *here = found && str_equal_text(value, "here");
    *online = *here || (found && str_equal_text(value, "true"));
    if (!found || *online || str_equal_text(value, "false")) return true;
    return call_refuse(call, PROBLEM_PARAMETER, "the value must be true, false or here", "online");
}

// Presence is private to a room, so an admin must also be a member.
static bool permit_member(struct call *call, const char *parameter) {
    struct room_view view;
    struct err err;
    int member = call->asker != ASKER_ACCOUNT
                     ? 0
                     : store_room_view(worker_store(call->worker), &call->account.uuid,
                                       &(struct room_ref){.uuid = call->target}, &view, &err);
    if (member < 0) return call_fail(call, &err);
    if (member == 0)
        return call_refuse(
            call, PROBLEM_FORBIDDEN,
            TRANSLATABLE(
                "only the members of a room can see who is online; ask an admin to add you to a group, "
                "or join a user room"),
            parameter);
    return true;
}

bool online_prepare(struct call *call, const char *parameter) {
    if (call->worker->draining)
        return call_refuse(call, PROBLEM_STOPPING, "use another server, or try again later", NULL);
    if (!permit_member(call, parameter)) return false;
    if (call->kept != NULL) return true;
    struct presence_wait *wait = malloc(sizeof *wait);
    if (wait == NULL)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    *wait = (struct presence_wait){.home = call->worker->mailbox, .done = &call->mail};
    call->kept = wait;
    call->forget = free;
    stream_refresh_presence(call->worker->stream, wait);
    return false;
}
