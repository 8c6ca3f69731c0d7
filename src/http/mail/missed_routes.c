// A user's switch for e-mails about missed messages, and the unsubscribe link (RFC 8058).
#include "http/mail/missed_routes.h"

#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/messaging/history.h"
#include "http/oauth/endpoint.h"
#include "http/server_private.h"
#include "store/messages/missed_mail.h"

#define UNSUBSCRIBE_BODY_MAX 4096 // The body has one form field, and is ignored.

static bool begin_switch(struct call *call, bool on, const struct uuid *account, uint64_t credential) {
    enum change_kind kind = on ? CHANGE_MISSED_ON : CHANGE_MISSED_OFF;
    if (!edit_new(call, kind)) return false;
    call->edit->proposal.change =
        (struct change){.kind = kind, .uuid = *account, .member = *account, .credential = credential};
    return true;
}

// --- the switch ----------------------------------------------------------------------------------------------

static void get_switch(struct call *call) {
    struct store *store = worker_store(call->worker);
    struct missed_user user;
    struct err err;
    uint64_t limit;
    if (!call_saw_all(call)) return;
    if (store_missed_user(store, &call->account.uuid, &user, &err) < 0 ||
        store_missed_limit(store, &limit, &err) != 0) {
        call_broken(call, &err);
        return;
    }
    struct json_writer json = call_begin_json(call);
    json_put_bool(&json, "enabled", !user.turned_off);
    json_put_bool(&json, "available",
                  limit > 0 && missed_find_obstacle(call->worker->server->missed) == NULL);
    call_send_json(call, 200, &json);
}

static bool put_switch(struct call *call) {
    struct field enabled = {.name = "enabled", .is_bool = true, .required = true};
    return fields_read(call, &enabled, 1) &&
           begin_switch(call, value_is_true(enabled.value), &call->account.uuid,
                        call->account.credential_version);
}

// --- the unsubscribe link ------------------------------------------------------------------------------------

static enum step_result send_page(struct call *call, unsigned status, const char *text, const char *button) {
    call_fresh(call);
    return oauth_send_notice(call, status, TRANSLATABLE("E-mails about missed messages"), text, button);
}

static enum step_result send_confirmation(struct call *call) {
    return send_page(
        call, 200,
        TRANSLATABLE("You no longer get these e-mails. You can turn them on again in your account."), NULL);
}

// Only a POST with a valid token causes a write, and only if the switch is on.
static enum step_result step_check_token(struct call *call) {
    struct store *store = worker_store(call->worker);
    struct uuid token, account;
    struct missed_user user = {0};
    struct err err;
    bool is_token = hex_read(call->conn->params[0], &token, sizeof token);
    int found = is_token ? store_missed_token_owner(store, &token, &account, &err) : 0;
    if (found == 1) found = store_missed_user(store, &account, &user, &err);
    if (found < 0) return step_fail(call, &err);
    // Another node may have just stored the token, or turned the switch on.
    enum step_result current =
        is_token && (found == 0 || user.turned_off) ? steps_confirm_absence(call) : STEP_DONE;
    if (current != STEP_DONE) return current;
    if (found == 0)
        return send_page(
            call, 404,
            TRANSLATABLE("This link is not valid. Sign in, and turn these e-mails off in your account."),
            NULL);
    if (user.turned_off) return send_confirmation(call);
    if (call->request->method == METHOD_POST) return step_done_if(begin_switch(call, false, &account, 0));
    return send_page(call, 200, TRANSLATABLE("Do you want to stop getting these e-mails?"),
                     TRANSLATABLE("Unsubscribe"));
}

static enum step_result step_confirm(struct call *call) {
    enum outcome outcome = call->edit->proposal.answer.outcome;
    if (outcome == OUTCOME_DONE || outcome == OUTCOME_REPEATED) return send_confirmation(call);
    return send_page(call, 503, TRANSLATABLE("The server could not save your choice. Try again later."),
                     TRANSLATABLE("Unsubscribe"));
}

// There is no step_request, because cookies, Authorization and query parameters mean nothing here.
static const struct step unsubscribe_steps[] = {STEP(step_started), STEP(step_check_token),
                                                STEP(step_propose), STEP(step_confirm)};

// --- the routes ----------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/v1/notify/email", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .handle = get_switch,
     .guests = true, .operation = "getEmailNotifications", .tag = "activities",
     .summary = "Get the switch for e-mail notifications",
     .about = "E-mails about missed messages start as on. They also need a verified address.",
     .gives = "200 EmailNotifications"},
    {METHOD_PUT, "/v1/notify/email", WHO_ACCOUNT, TAKES_JSON, JSON_MAX, .prepare = put_switch,
     .steps = preference_write_steps, .guests = true, .operation = "setEmailNotifications",
     .tag = "activities", .summary = "Turn e-mail notifications on or off",
     .about = "Controls the e-mails about missed messages.", .body = "EmailNotificationsChoice",
     .gives = "204,422"},
    {METHOD_GET, UNSUBSCRIBE_PATH "{token}", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .steps = unsubscribe_steps,
     .operation = "unsubscribePage", .about = "Serves a page with a button that unsubscribes.",
     .gives = "200,404,503"},
    {METHOD_POST, UNSUBSCRIBE_PATH "{token}", WHO_ANYONE, TAKES_BYTES, UNSUBSCRIBE_BODY_MAX,
     .steps = unsubscribe_steps, .optional_body = true, .operation = "unsubscribe", .body = "Form",
     .about = "Turns off e-mails about missed messages.", .gives = "200,404,503"},
};

static const char *const schemas[] = {
    "    EmailNotifications:",
    "      type: object",
    "      required: [enabled, available]",
    "      properties:",
    "        enabled: {type: boolean}",
    "        available: {type: boolean, description: Whether the site sends such e-mails.}",
    "    EmailNotificationsChoice:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [enabled]",
    "      properties:",
    "        enabled: {type: boolean}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"EmailNotifications", NULL, "{enabled: true, available: true}"},
    {"EmailNotificationsChoice", NULL, "{enabled: false}"},
    {0},
};

const struct api_section missed_api = {
    .routes = routes, .count = sizeof routes / sizeof *routes, .schemas = schemas, .examples = examples};
