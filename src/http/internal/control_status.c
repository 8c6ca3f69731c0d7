// The control socket's commands for `herald status` and `herald admin health`, which need no credentials.
#include "http/internal/control_private.h"

#include "base/problem_list.h"
#include "http/ops/status.h"
#include "http/server_private.h"

void control_status(struct talk *talk, const struct value *line) {
    const struct http_server *server = talk->control->server;
    (void)line;
    if (buf_append_text(&talk->out, TALK_OK ",\"status\":") != 0 ||
        status_write(server, &server->settings, talk->control->store, true, &talk->out) != 0 ||
        buf_append_text(&talk->out, "}\n") != 0)
        talk->over = true;
}

void control_health(struct talk *talk, const struct value *line) {
    (void)line;
    if (problem_list_has(LISTED_WORKER))
        talk_refuse(talk, "hung", "a worker thread does not respond; herald status has the remedy");
    else if (buf_append_text(&talk->out, TALK_OK ",\"status\":\"live\"}\n") != 0)
        talk->over = true;
}
