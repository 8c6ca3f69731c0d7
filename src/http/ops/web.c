// Serves the web UI: GET /, its service worker, the login page for applications, and their static files,
// which come from src/web.
#include "http/ops/web.h"

#include "base/secret.h"
#include "http/call_answer.h"
#include "http/handlers.h"
#include "http/ops/site_name.h"
#include "http/proto/negotiation.h"
#include "http/server_private.h"
#include "languages/languages.h"
#include "store/signin/apps.h"
#include "wire/value.h"

#include <stdio.h>
#include <string.h>

// Security headers: no resources or scripts from other origins, no inline scripts, and no conversion of
// strings to HTML (Trusted Types). The one Trusted Types policy creates the address of the service worker.
// The icon with the unread count is a data: URL, and an image or video that the user has chosen is a blob: URL.
#define POLICY                                                                                               \
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "                     \
    "img-src 'self' data: blob:; media-src 'self' blob:; manifest-src 'self'; worker-src 'self'; "           \
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; "                      \
    "require-trusted-types-for 'script'; trusted-types service-worker\r\n"                                   \
    "X-Content-Type-Options: nosniff\r\n"                                                                    \
    "Referrer-Policy: no-referrer\r\n"

#define LOGIN_PAGE     "authorize.html"
#define MANIFEST       "manifest.webmanifest"
#define SERVICE_WORKER "sw.js"
#define SITE_CATALOG   "site_language.json"

static const struct web_file *find(struct str name) {
    if (name.len == 0) return web_files;
    for (const struct web_file *file = web_files; file->name != NULL; file++)
        if (str_equal_text(name, file->name)) return file;
    return NULL;
}

// Users sign in to applications even if the web UI is disabled.
static bool is_served(struct call *call, const struct web_file *file) {
    return call->worker->settings.web == WEB_YES ||
           (file->for_login && store_has_apps(worker_store(call->worker), NULL) == 1);
}

static void send_file(struct call *call, const struct web_file *file) {
    struct conn *conn = call->conn;
    struct buf *header = &call->worker->header;
    struct str known;
    call_fresh(call);
    if (file == NULL || !is_served(call, file)) {
        // During a rolling upgrade another node may have the file, so a proxy must not cache the refusal.
        conn_problem(conn, PROBLEM_NO_ROUTE,
                     file == NULL ? "no such file; the web UI is at /"
                                  : "the web UI is disabled on this server (web = no)",
                     NULL, STR("Cache-Control: no-store\r\n"));
        return;
    }
    bool compressed = file->gzip.tag != NULL && negotiation_wants_gzip(call->request);
    const struct web_body *body = compressed ? &file->gzip : &file->plain;
    bool unchanged = http_header(call->request, "if-none-match", &known) == 1 &&
                     memmem(known.ptr, known.len, body->tag, strlen(body->tag)) != NULL;
    if (buf_printf(header, "Cache-Control: %s\r\nETag: %s\r\nVary: Accept-Encoding\r\n%s%s",
                   file->immutable ? "max-age=31536000, immutable" : "no-cache", body->tag,
                   compressed && !unchanged ? "Content-Encoding: gzip\r\n" : "", POLICY) != 0)
        conn->doomed = true;
    struct http_reply reply = {
        .status = 200, .type = file->type, .headers = buf_str(header), .body = body->bytes};
    if (unchanged) reply = (struct http_reply){.status = 304, .headers = buf_str(header)};
    conn_reply(conn, &reply);
}

// Adds the site's name to the embedded manifest, which is a JSON object without a name. The ETag covers the name.
static void send_manifest(struct call *call, const struct web_file *embedded) {
    char site_name[SITE_NAME_MAX + 1], hex[2 * SECRET_DIGEST_SIZE + 1] = "", tag[sizeof hex + 2];
    struct str name = str_of(site_name_read(worker_store(call->worker), site_name) ? site_name : "Herald");
    struct buf json = {0};
    struct secret_digest digest;
    if (buf_append_text(&json, "{\"name\":") || value_write_text(&json, name) ||
        buf_append_text(&json, ",\"short_name\":") || value_write_text(&json, name) ||
        buf_append_text(&json, ",") ||
        buf_append(&json, embedded->plain.bytes.ptr + 1, embedded->plain.bytes.len - 1))
        call->conn->doomed = true;
    secret_sha256(buf_str(&json), &digest);
    hex_write(digest.bytes, sizeof digest.bytes, hex);
    (void)snprintf(tag, sizeof tag, "\"%s\"", hex);
    send_file(call, &(struct web_file){.type = embedded->type, .plain = {tag, buf_str(&json)}});
    buf_free(&json);
}

static const struct web_file *find_site_catalog(struct call *call) {
    char name[32];
    (void)snprintf(name, sizeof name, "%s.json", language_of_site(worker_store(call->worker))->tag);
    return find(str_of(name));
}

void web_get(struct call *call) {
    struct str name = call->conn->params[0];
    const struct web_file *file = str_equal_text(name, SITE_CATALOG) ? find_site_catalog(call) : find(name);
    if (file != NULL && strcmp(file->name, MANIFEST) == 0)
        send_manifest(call, file);
    else
        send_file(call, file);
}

void web_get_service_worker(struct call *call) {
    send_file(call, find(STR(SERVICE_WORKER)));
}

void web_get_login_page(struct call *call) {
    send_file(call, find(STR(LOGIN_PAGE)));
}
