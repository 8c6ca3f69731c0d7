// GET /v1/privacy: whether the server is private, and which accounts and servers keep their access.
#include "http/ops/privacy.h"

#include "http/call_answer.h"
#include "store/directory/privacy.h"
#include "wire/json_writer.h"

#include <stdlib.h>
#include <string.h>

#define LOGINS_SHOWN 100

static bool put_login(const struct account *account, void *json) {
    json_put_text(json, NULL, account->login);
    return true;
}

static int put_accounts(struct json_writer *json, const char *name, struct store *store, enum creator creator,
                        struct err *err) {
    uint64_t count;
    json_begin_object(json, name);
    json_begin_array(json, "logins");
    int rc = store_created_by(store, creator, &count, LOGINS_SHOWN, put_login, json, err);
    json_end_array(json);
    json_put_int(json, "count", (int64_t)count);
    json_end_object(json);
    return rc;
}

int privacy_write(const struct http_settings *settings, struct store *store, struct str federation,
                  struct buf *out, struct err *err) {
    int chosen = store_is_private(store, err);
    if (chosen < 0) return -1;
    struct json_writer json = json_begin(out);
    json_put_bool(&json, "private", settings->is_private);
    json_put_bool(&json, "forced", settings->is_private);
    json_put_bool(&json, "chosen", chosen == 1);
    if (put_accounts(&json, "self_registered", store, CREATOR_SELF, err) != 0 ||
        put_accounts(&json, "unknown_origin", store, CREATOR_UNKNOWN, err) != 0)
        return -1;
    json_begin_array(&json, "federation");
    for (size_t at = 0; at < federation.len; at += strlen(federation.ptr + at) + 1)
        json_put_text(&json, NULL, federation.ptr + at);
    json_end_array(&json);
    return json_end(&json) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

struct asking {
    struct stream_federation federation; // must be the first field
    struct call *call;
};

static void forget(void *kept) {
    struct asking *asking = kept;
    buf_free(&asking->federation.addresses);
    free(asking);
}

static void on_listed(struct mail *mail, void *context) {
    (void)context;
    call_again(((struct asking *)mail)->call);
}

// Runs twice, because only the main thread knows the federated servers.
static void privacy_get(struct call *call) {
    struct http_worker *worker = call->worker;
    struct asking *asking = call->kept;
    struct err err;
    if (asking == NULL) asking = calloc(1, sizeof *asking);
    if (asking != NULL && call->kept == NULL) {
        *asking = (struct asking){.federation = {.home = worker->mailbox, .done = on_listed}, .call = call};
        call->kept = asking;
        call->forget = forget;
        stream_ask_federation(worker->stream, &asking->federation);
        return;
    }
    if (asking == NULL || asking->federation.status != 0) {
        call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
        return;
    }
    call_fresh(call);
    call->secret = true; // This sends Cache-Control: no-store.
    if (privacy_write(&worker->settings, worker_store(worker), buf_str(&asking->federation.addresses),
                      &worker->body, &err) == 0)
        call_json(call, 200);
    else
        call_broken(call, &err);
}

static const struct route routes[] = {
    {METHOD_GET, "/v1/privacy", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = privacy_get,
     .operation = "getPrivacy", .tag = "settings", .summary = "Review the server's privacy",
     .about = "Reports whether the server is private, and lists the accounts that no admin is known to have "
              "created or invited, "
              "and the federated servers. To end the notice `closed`, put `on` into "
              "`/v1/settings/herald.private`.",
     .gives = "200 Privacy"},
};

static const char *const schemas[] = {
    "    Privacy:",
    "      type: object",
    "      required: [private, forced, chosen, self_registered, unknown_origin, federation]",
    "      properties:",
    "        private: {type: boolean}",
    "        forced: {type: boolean, description: The same as `private`.}",
    "        chosen: {type: boolean, description: Whether an admin has confirmed this review.}",
    "        self_registered: {$ref: '#/components/schemas/Logins'}",
    "        unknown_origin: {$ref: '#/components/schemas/Logins'}",
    "        federation:",
    "          type: array",
    "          description: The addresses of the linked and configured servers outside the cluster.",
    "          items: {type: string}",
    "    Logins:",
    "      description: >-",
    "        Accounts that no admin is known to have created or invited. Those in `unknown_origin` are",
    "        older than the record of who creates accounts, so visitors may have registered them.",
    "      type: object",
    "      required: [count, logins]",
    "      properties:",
    "        count: {type: integer, format: int64}",
    "        logins: {type: array, description: The oldest 100 accounts., items: {type: string}}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"Privacy", NULL,
     "{private: true, forced: false, chosen: true, self_registered: {count: 1, logins: [visitor]}, "
     "unknown_origin: {count: 0, logins: []}, federation: ['192.0.2.7:3780']}"},
    {0},
};

const struct api_section privacy_api = {
    .routes = routes, .count = sizeof routes / sizeof *routes, .schemas = schemas, .examples = examples};
