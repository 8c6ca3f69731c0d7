// Looks up a password reset link. See link_check.h.
#include "http/signin/link_check.h"

#include "auth/signed_in.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/fields.h"
#include "http/handlers.h"
#include "http/server_private.h"
#include "http/signin/token.h"

static void respond_with_owner(struct call *call, const struct account *account) {
    struct buf *out = &call->worker->body;
    call_fresh(call);
    if ((buf_append_text(out, "{\"login\":") | value_write_text(out, str_of(account->login)) |
         buf_append_text(out, ",\"name\":") | value_write_text(out, str_of(account->name)) |
         buf_append_text(out, account->admin ? ",\"admin\":true}" : "}")) != 0)
        call->conn->doomed = true;
    call->secret = true;
    call_json(call, 200);
}

// A link has 256 random bits, so this lookup needs no rate limit.
static void link_check(struct call *call) {
    struct http_worker *worker = call->worker;
    struct field link = {.name = "link", .required = true};
    struct secret_digest digest;
    struct stored_session session;
    struct account account;
    struct err err;
    if (!fields_read(call, &link, 1)) return;
    token_digest(value_text(link.value), &digest);
    parser_forget(worker->parser);
    int found = signed_in_find(worker->server->signed_in, worker_store(worker), &digest, clock_wall_ms(),
                               &session, &account, &err);
    if (found < 0)
        call_broken(call, &err);
    else if (found == 1 && session.kind == SESSION_LINK)
        respond_with_owner(call, &account);
    else
        sessions_refuse_link(call);
}

static const struct route routes[] = {
    {METHOD_POST, "/v1/links/check", WHO_ANYONE, TAKES_JSON, JSON_MAX, .handle = link_check,
     .operation = "checkLink", .tag = "sessions", .summary = "Check a password reset link",
     .about = "Returns the user whose password the link can set. The link stays valid.", .body = "LinkCheck",
     .gives = "200 LinkOwner,400,401,422,503"},
};

static const char *const schemas[] = {
    "    LinkCheck:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [link]",
    "      properties:",
    "        link: {type: string, description: \"The part of the link after `#link=`.\"}",
    "    LinkOwner:",
    "      type: object",
    "      required: [login, name]",
    "      properties:",
    "        login: {type: string}",
    "        name: {type: string}",
    "        admin: {type: boolean, description: Present for an admin.}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"LinkCheck", NULL, "{link: herald_5f1c}"},
    {"LinkOwner", NULL, "{login: alice, name: Alice Smith}"},
    {0},
};

const struct api_section link_check_api = {
    .routes = routes, .count = sizeof routes / sizeof routes[0], .schemas = schemas, .examples = examples};
