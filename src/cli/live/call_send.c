// Sends messages, changes and read markers over the transport that call_open has chosen. See call.h.
#include "cli/live/call.h"

#include "cli/live/http_session.h"

int call_publish(struct live_call *call, struct str activity) {
    const struct args *args = call->args;
    if (call->http) return http_session_publish(call->http, activity, &call->refusal);
    int status = args->to || args->with
                     ? herald_publish_keyed(call->session, args->to, args->with,
                                            args_listed(args, CLI_OPTION_key), activity.ptr, activity.len)
                     : herald_publish(call->session, activity.ptr, activity.len);
    if (status) (void)err_set(&call->refusal, ERR_INVALID, "%s", herald_error(call->session));
    return status;
}

int call_change(struct live_call *call, const char *origin, uint64_t number, struct str activity) {
    int status = call->http ? http_session_change(call->http, origin, number, activity, &call->refusal)
                 : activity.len > 0 ? herald_edit(call->session, origin, number, activity.ptr, activity.len)
                                    : herald_take_back(call->session, origin, number);
    if (status && !call->http) return err_set(&call->refusal, ERR_INVALID, "%s", herald_error(call->session));
    return status == -2 ? err_set(&call->refusal, ERR_LIMIT, "the send queue is full; try again in a moment")
                        : status;
}

int call_mark_read(struct live_call *call, const char *room_uuid, uint64_t id) {
    bool direct = call->args->with != NULL;
    if (!call->http)
        return herald_mark_read(call->session, direct ? NULL : room_uuid, direct ? room_uuid : NULL, id);
    http_session_mark_read(call->http, id);
    return 0;
}

struct room_api *call_api_open(const struct live_call *call, unsigned limit_ms) {
    return room_api_for(call->args, http_session_api(call->http), limit_ms);
}

struct str call_reply_fields(const struct live_call *call) {
    return call->http ? http_session_reply_fields(call->http) : STR("");
}

size_t call_unsent(const struct live_call *call) {
    return call->http ? http_session_unsent(call->http) : herald_unsent(call->session);
}
