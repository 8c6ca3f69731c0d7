// Serves the web UI: GET / and its static files, which come from src/web.
#include "http/ops/web.h"

#include "http/call_answer.h"
#include "http/handlers.h"
#include "http/server_private.h"

#include <string.h>

// Security headers: no resources or scripts from other origins, no inline scripts, and no conversion of
// strings to HTML (Trusted Types).
#define POLICY                                                                                               \
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "     \
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; "                      \
    "require-trusted-types-for 'script'; trusted-types 'none'\r\n"                                           \
    "X-Content-Type-Options: nosniff\r\n"                                                                    \
    "Referrer-Policy: no-referrer\r\n"

static const struct web_file *find(struct str name) {
    if (name.len == 0) return web_files; // The first entry is the HTML page.
    for (const struct web_file *file = web_files; file->name != NULL; file++)
        if (str_equal_text(name, file->name)) return file;
    return NULL;
}

void web_get(struct call *call) {
    struct conn *conn = call->conn;
    struct buf *header = &call->worker->header;
    const struct web_file *file = find(conn->params[0]);
    struct str known;
    call_fresh(call);
    if (file == NULL || call->worker->settings.web == WEB_NO) {
        conn_problem(conn, PROBLEM_NO_ROUTE,
                     file == NULL ? "no such file; the web UI is at /"
                                  : "the web UI is disabled on this server (web = no)",
                     NULL, (struct str){0});
        return;
    }
    if (buf_printf(header, "Cache-Control: no-cache\r\nETag: %s\r\n%s", file->tag, POLICY) != 0)
        conn->doomed = true;
    struct http_reply reply = {
        .status = 200, .type = file->type, .headers = buf_str(header), .body = file->bytes};
    if (http_header(call->request, "if-none-match", &known) == 1 &&
        memmem(known.ptr, known.len, file->tag, strlen(file->tag)) != NULL)
        reply = (struct http_reply){.status = 304, .headers = buf_str(header)};
    conn_reply(conn, &reply);
}
