// The control socket's command `status`, which lets `herald status` work without credentials.
#include "http/internal/control_private.h"

#include "http/ops/privacy.h"
#include "http/ops/status.h"
#include "http/server_private.h"

void control_status(struct talk *talk, const struct value *line) {
    const struct http_server *server = talk->control->server;
    const struct status_parts parts = {.files = value_is_true(value_member(line, "files")), .logins = true};
    if (buf_append_text(&talk->out, "{\"ok\":true,\"status\":") != 0 ||
        status_write(server, privacy_settings(server), talk->control->store, parts, &talk->out) != 0 ||
        buf_append_text(&talk->out, "}\n") != 0)
        talk->over = true;
}
