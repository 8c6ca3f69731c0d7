// Tells admins which access outlives a user. The responses hold no secret, and an admin finds the same facts in a backup.
// Admin users can also revoke admin tokens.
#include "http/directory/leaver_routes.h"

#include "base/clock.h"
#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/list_page.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "store/signin/remaining_access.h"
#include "upstream/options.h"
#include "wire/token_scopes.h"

// --- a user's remaining access -----------------------------------------------------------------------------

// The command and the web UI both show these texts: before or after the disabling, and for one user or for many.
static const struct wording {
    const char *title;
    const char *advice; // It is NULL if disabling ends this access.
    const char *command;
} wordings[ACCESS_KIND_COUNT] = {
    [ACCESS_sessions] =
        {.title = "Signing in, Herald's sessions and connections, and unused invitation and reset links"},
    [ACCESS_protected_sites] = {.title = "New requests to protected sites"},
    [ACCESS_admin_links] = {.title = "Password and sign-up links that were created with the admin's account"},
    [ACCESS_apps_without_logout] =
        {"Sessions, API keys, and phone or desktop apps of applications without a logout URL",
         .advice = "Disable the user in each application."},
    [ACCESS_ldap_apps] = {"Sessions, API keys, and phone or desktop apps of LDAP applications",
                          .advice = "Disable the user in each application."},
    [ACCESS_apps_with_logout] =
        {"API keys, and phone or desktop apps of applications with a logout URL",
         .advice = "Disable the user in each application, because its apps can have their own passwords. "
                   "Herald sends a logout for each session, "
                   "and lists a failure as a problem. It does not know sessions from "
                   "before a restore, or from long before the URL was set."},
    [ACCESS_linux_hosts] =
        {"Logins on Linux hosts, if a host cannot reach Herald",
         .advice = "Check that each host is connected. It then refuses the user after about a minute."},
    [ACCESS_processes] = {"Running shells and jobs",
                          "After a minute, remove the user's scheduled jobs on each Linux host, and run:",
                          "sudo pkill -KILL -U"},
    [ACCESS_admin_tokens] = {"Admin tokens",
                             .advice = "Revoke those that the admin knows. On the server, run herald admin "
                                       "token list, and then herald admin token revoke ID."},
    [ACCESS_incoming_webhooks] = {"URLs of incoming webhooks",
                                  .advice =
                                      "Delete the webhooks whose URL the admin knows, and add them again."},
    [ACCESS_outgoing_webhooks] = {"URLs and secrets of outgoing webhooks",
                                  .advice = "Check each receiver, and replace the webhook. Herald pauses "
                                            "only those that were last configured with the admin's account."},
    [ACCESS_app_secrets] = {"Secrets of applications",
                            .advice = "Replace those that the admin knows with herald app secret NAME."},
    [ACCESS_signup_links] = {"Any sign-up links from other admins, tokens or the server",
                             .advice =
                                 "Check herald signup list, and delete the links that the admin knows."},
    [ACCESS_connections] = {"Accounts that the admin has connected to the identity provider",
                            .advice = "Check herald user list --status connected, and disconnect any account "
                                      "whose ID at the provider is not its owner's."},
    [ACCESS_join_tokens] = {"Join tokens, which work for an hour",
                            .advice = "After that hour, check herald cluster status for unknown nodes."},
    [ACCESS_admin_knowledge] = {"Whatever else the admin has kept",
                                .advice =
                                    "Remove any access to the server's machine and its backups. Reset other "
                                    "users' passwords if the admin knows them or has links for them."},
};

#define KIND_NAME(kind) #kind,
static const char *const kind_names[] = {ACCESS_KINDS(KIND_NAME)};

static void put_item(struct json_writer *json, enum access_kind kind, const struct buf *names) {
    const struct wording *wording = &wordings[kind];
    json_begin_object(json, NULL);
    json_put_text(json, "kind", kind_names[kind]);
    json_put_bool(json, "remains", wording->advice != NULL);
    json_put_text(json, "title", wording->title);
    json_begin_array(json, "names");
    for (size_t at = 0; at < names->len; at += strlen(names->data + at) + 1)
        json_put_text(json, NULL, names->data + at);
    json_end_array(json);
    if (wording->advice != NULL) json_put_text(json, "advice", wording->advice);
    if (wording->command != NULL) json_put_text(json, "command", wording->command);
    json_end_object(json);
}

static void respond_access(struct call *call, const struct remaining_access *access) {
    struct json_writer json = call_begin_json(call);
    json_begin_array(&json, "access");
    for (enum access_kind kind = 0; kind < ACCESS_KIND_COUNT; kind++)
        if (access->applies[kind] && (kind != ACCESS_connections || upstream_options()->issuer[0] != '\0'))
            put_item(&json, kind, &access->names[kind]);
    json_end_array(&json);
    call->secret = true;
    call_send_json(call, 200, &json);
}

static void get_remaining_access(struct call *call) {
    struct store *store = worker_store(call->worker);
    bool in_cluster = call->worker->server->member != NULL;
    struct remaining_access access = {0};
    struct account account;
    struct err err;
    int found = store_find_uuid(store, &call->target, &account, NULL, &err);
    if (found == 0)
        call_problem(call, PROBLEM_NO_IDENTITY, "the user does not exist; it may have been deleted", NULL);
    else if (found < 0 ||
             store_remaining_access(store, &account, clock_wall_ms(), in_cluster, &access, &err) != 0)
        call_broken(call, &err);
    else
        respond_access(call, &access);
    remaining_access_fini(&access);
}

// --- admin tokens ------------------------------------------------------------------------------------------

static bool put_token(const struct admin_token *token, void *context) {
    struct list_page *page = context;
    char scopes[TOKEN_SCOPES_SIZE];
    json_begin_object(&page->json, NULL);
    json_put_uuid(&page->json, "id", &token->id);
    json_put_text(&page->json, "label", token->label);
    if (token->scopes != 0)
        json_put_words(&page->json, "scopes", token_scopes_format(token->scopes, " ", scopes));
    json_put_time(&page->json, "created_at", token->created_ms);
    if (token->expires_ms != 0) json_put_time(&page->json, "expires_at", token->expires_ms);
    json_end_object(&page->json);
    page->last = token->created;
    return true;
}

static void list_tokens(struct call *call) {
    struct store *store = worker_store(call->worker);
    struct list_page page;
    struct err err;
    if (!list_page_begin(call, "tokens", &page)) return;
    call->secret = true;
    list_page_finish(call, &page, store_tokens(store, page.last, page.limit, put_token, &page, &err), &err);
}

// A leaked token must not be able to revoke the tokens of backups and monitoring. Neither may an unattended
// browser, because only a command on the server can replace a token.
static bool prepare_revocation(struct call *call) {
    struct uuid id;
    if (call->asker != ASKER_ACCOUNT)
        return call_refuse(call, PROBLEM_FORBIDDEN,
                           "a token cannot revoke admin tokens; sign in as an admin, or run on the server: "
                           "herald admin token revoke ID",
                           "Authorization");
    if (!permit_recent(call)) return false;
    if (!uuid_parse(call->conn->params[0], &id))
        return call_refuse(call, PROBLEM_NO_TOKEN,
                           "the ID in the path is not a valid UUID; use an id from GET /v1/admin-tokens",
                           NULL);
    if (!edit_new(call, CHANGE_TOKEN_REVOKE)) return false;
    call->edit->proposal.change.uuid = id;
    // Ignores Idempotency-Key, so that the result of an earlier request can never stand in for a revocation.
    call->edit->proposal.change.request.key[0] = '\0';
    return true;
}

// --- the description ---------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/v1/identities/{uuid}/remaining-access", WHO_ADMIN, TAKES_NOTHING, JSON_MAX,
     .handle = get_remaining_access, .operation = "getRemainingAccess", .tag = "identities",
     .summary = "List the access that outlives a user",
     .about = "Returns what disabling the user ends, and what Herald cannot end. It works before and after "
              "the disabling. To summarize several users, join the `names` of each `kind`.",
     .gives = "200 RemainingAccess,404"},
    {METHOD_GET, "/v1/admin-tokens", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = list_tokens,
     .query = "limit after", .operation = "listAdminTokens", .tag = "identities",
     .summary = "List admin tokens",
     .about = "Returns the admin tokens without their secrets, oldest first. Only `herald admin` on the "
              "server creates them.",
     .gives = "200 AdminTokens"},
    {METHOD_DELETE, "/v1/admin-tokens/{id}", WHO_ADMIN, TAKES_NOTHING, JSON_MAX,
     .prepare = prepare_revocation, .steps = authenticated_write_steps, .operation = "revokeAdminToken",
     .tag = "identities", .summary = "Revoke an admin token",
     .about = "Has the same effects as `herald admin token revoke`. Only an admin user may send it, so every "
              "token gets 403. A session must be at most ten minutes old. It ignores `Idempotency-Key`.",
     .gives = "204,404"},
};

static const struct openapi_parameter parameters[] = {
    {"id", "path", "{$ref: '#/components/schemas/Uuid'}", "The `id` of the admin token."},
    {NULL, NULL, NULL, NULL},
};

#define KIND_LINE(kind) "            - " #kind,

static const char *const schemas[] = {
    "    RemainingAccess:",
    "      type: object",
    "      required: [access]",
    "      properties:",
    "        access: {type: array, items: {$ref: '#/components/schemas/AccessItem'}}",
    "    AccessItem:",
    "      type: object",
    "      required: [kind, remains, title, names]",
    "      properties:",
    "        kind:",
    "          type: string",
    "          x-extensible-enum:",
    // clang-format off
    ACCESS_KINDS(KIND_LINE)
    "        remains: {type: boolean, description: False if disabling the user ends this access.}",
    // clang-format on
    "        title: {type: string}",
    "        names:",
    "          type: array",
    "          items: {type: string}",
    "          description: Applications, webhooks, labels of tokens, or the Unix number.",
    "        advice: {type: string, description: How an admin ends the access that remains.}",
    "        command: {type: string, description: 'Its last argument is `names`, joined with commas.'}",
    "    AdminTokens:",
    "      type: object",
    "      required: [tokens, next]",
    "      properties:",
    "        tokens:",
    "          type: array",
    "          items:",
    "            type: object",
    "            required: [id, label, created_at]",
    "            properties:",
    "              id: {$ref: '#/components/schemas/Uuid'}",
    "              label: {type: string}",
    "              scopes: {type: array, items: {type: string}, description: Absent with full rights.}",
    "              created_at: {type: string, format: date-time}",
    "              expires_at: {type: string, format: date-time, description: Absent if it never expires.}",
    "        next: {type: [string, 'null']}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"RemainingAccess", NULL,
     "{access: [{kind: ldap_apps, remains: true, title: Sessions and API keys in LDAP applications, names: "
     "[wiki], advice: Disable the user in each application.}]}"},
    {"AdminTokens", NULL,
     "{tokens: [{id: 3e1b7c90-52d4-4a6f-8b03-9d7a41c6e258, label: prometheus, scopes: [metrics], created_at: "
     "'2026-03-02T09:00:00.000Z'}], next: null}"},
    {0},
};

const struct api_section leavers_api = {routes, sizeof routes / sizeof *routes, parameters, schemas,
                                        examples};
