// The session of a command whose user has a second factor. See sign_in.h.
#include "cli/connect/sign_in.h"

#include "base/secret.h"
#include "cli/connect/exchange.h"
#include "cli/local/password.h"
#include "wire/json_writer.h"
#include "wire/short_password.h"
#include "wire/signin_change.h"

#include <string.h>

#define SIGN_OUT_MS 3000u

bool code_settle(struct args_password *code, const char *question) {
    struct buf typed = {0};
    struct err err = {0};
    if (code->given || code->line) return password_settle(code, "--code", question, false);
    bool settled = prompt_secret(question, "--code CODE", &typed, &err) == 0 &&
                   args_set_password(code, buf_str(&typed)) == 0;
    if (!settled) say("%s", err.code == ERR_ABSENT ? err.text : "no code was given");
    buf_wipe(&typed);
    return settled;
}

// The cookie's name includes the port, and the command may fail over to a node on another port.
static int set_cookie(struct api *api, const char *token) {
    struct buf *header = &api->authorization;
    buf_wipe(header);
    int rc = buf_printf(header, "Cookie: herald=%s", token);
    for (size_t i = 0; i < api->servers.options.count; i++) {
        const char *port = strrchr(api->urls[i], ':') + 1;
        rc |= buf_printf(header, "; herald_%.*s=%s", (int)strspn(port, "0123456789"), port, token);
    }
    api->has_session = true;
    return rc | buf_append(header, "", 1);
}

// Leaves the response in `ask`. Returns false if memory ran out.
static bool post_session(struct api *api, const char *login, struct ask *ask) {
    const struct args *args = api->args;
    struct buf body = {0};
    struct json_writer json = json_begin(&body);
    json_put_text(&json, "login", login);
    json_put_text(&json, "password", args->password.text.data);
    if (args->code.given) json_put_text(&json, "code", args->code.text.data);
    bool written = json_end(&json) == 0;
    ask_fini(ask);
    api_fill(api, ask, "POST", "/v1/sessions", STR(""));
    ask->authorization = NULL;
    ask->type = "Content-Type: application/json";
    ask->body = buf_str(&body);
    if (written) (void)api_wait(api, ask);
    ask->body = (struct str){0};
    buf_wipe(&body);
    if (!written) say("out of memory");
    return written;
}

static bool has_status(const struct ask *ask, unsigned status) {
    return ask->end == ASK_ANSWERED && ask->status == status;
}

static bool needs_code(struct api *api, const struct ask *ask) {
    struct err err;
    return has_status(ask, 401) &&
           str_equal_text(value_member_text(value_read(api->parser, buf_str(&ask->answer), &err), "code"),
                          "code_required");
}

// Returns whether a password that opens no session may still work with Basic. It may be a short app password, and
// a repeated `modify` or `delete` may present a password that its first attempt has replaced.
static bool may_work_with_basic(const struct args *args) {
    return args->command == CLI_modify || args->command == CLI_delete ||
           short_password_is_well_formed(str_of(args->password.text.data));
}

// Keeps the session if it needed a code. Otherwise the command continues with Basic, which does not expire.
static bool take_session(struct api *api, const struct ask *ask) {
    struct buf basic = api->authorization;
    api->authorization = (struct buf){0};
    bool taken = set_cookie(api, ask->request.session) == 0;
    if (!taken) say("out of memory");
    if (taken && api->args->code.given) {
        buf_wipe(&basic);
        return true;
    }
    if (taken) sign_out(api);
    api->has_session = false;
    buf_wipe(&api->authorization);
    api->authorization = basic;
    return taken;
}

static bool may_open_session(const char *password) {
    return text_is_utf8(str_of(password)) &&
           strncmp(password, APP_PASSWORD_PREFIX, strlen(APP_PASSWORD_PREFIX)) != 0;
}

bool sign_in_with_code(struct api *api, const char *login, bool prompted) {
    struct args_password *code = &api->args->code;
    struct ask ask = {0};
    bool has_code = code->given || code->line || code->ask;
    if (!has_code && (!prompted || !may_open_session(api->args->password.text.data))) return true;
    bool usable = has_code || post_session(api, login, &ask);
    if (usable && (has_code || needs_code(api, &ask)))
        usable = code_settle(code, "code from your authenticator app: ") && post_session(api, login, &ask);
    if (usable && has_status(&ask, 201)) {
        usable = take_session(api, &ask);
    } else if (usable && (code->given || ask.end != ASK_ANSWERED ||
                          (has_status(&ask, 401) && !may_work_with_basic(api->args)))) {
        api->failed_sign_in = ask;
        return true;
    }
    ask_fini(&ask);
    secret_wipe(ask.request.session, sizeof ask.request.session);
    return usable;
}

enum exits sign_in_to_enrol(struct api *api, const char *login, char uuid[UUID_TEXT_SIZE]) {
    const struct value *session = NULL;
    struct ask ask = {0};
    sign_out(api);
    bool failed = !post_session(api, login, &ask) ||
                  (has_status(&ask, 201) && set_cookie(api, ask.request.session) != 0);
    secret_wipe(ask.request.session, sizeof ask.request.session);
    enum exits outcome = exchange_finish(api, &ask, &session);
    (void)str_copy(value_member_text(session, "uuid"), uuid, UUID_TEXT_SIZE);
    return failed ? EXIT_REFUSED : outcome;
}

void sign_out(struct api *api) {
    struct ask ask;
    if (!api->has_session) return;
    api_fill(api, &ask, "DELETE", "/v1/sessions/self", STR(""));
    ask.timeout_ms = SIGN_OUT_MS;
    ask.patient = false;
    (void)api_wait(api, &ask);
    ask_fini(&ask);
    api->has_session = false;
}
