// The authorization endpoint, and the route through which the login page finishes a request.
//
//   application ──► GET /oauth/authorize ──signed in──────────────────────────────► redirect URI?code=...
//                            └──otherwise──► /signin#REQUEST ──► POST /v1/authorizations ──┘
//
// With response_mode=form_post, a page with a form replaces the last redirect. The login page opens GET /oauth/response
// for that form, and so keeps the policy that stops it from posting to other origins.
#include "auth/keyring.h"
#include "base/clock.h"
#include "base/seal.h"
#include "base/translatable.h"
#include "cluster/log/required_factor.h"
#include "http/apps/app_admin.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/fields.h"
#include "http/forward/site.h"
#include "http/oauth/endpoint.h"
#include "http/oauth/oauth_routes.h"
#include "http/oauth/provider.h"
#include "http/oauth/unregistered.h"
#include "oauth/scope.h"
#include "upstream/options.h"

#include <string.h>

// --- returning to the application -------------------------------------------------------------------------

static bool is_for_site(const struct oauth_call *state) {
    return oauth_is_site_callback(&state->app.settings, str_of(state->request.redirect_uri));
}

static int write_code(struct call *call, struct buf *out) {
    const struct oauth_request *request = &oauth_call_of(call)->request;
    struct oauth_code code = {.token = token_for(OAUTH_FROM_GRANT, &call->account, request->scopes),
                              .session = call->session.id,
                              .challenge = request->challenge};
    int64_t session_end_ms = call->session.made_ms + (int64_t)call->session.lasts_ms;
    struct buf plain = {0};
    code.token.app = request->app;
    uuid_random(&code.token.source);
    code.token.expires_ms = code.token.issued_ms + OAUTH_CODE_MS;
    if (code.token.expires_ms > session_end_ms) code.token.expires_ms = session_end_ms;
    secret_sha256(str_of(request->redirect_uri), &code.redirect_uri);
    memcpy(code.nonce, request->nonce, sizeof code.nonce);
    bool for_site = is_for_site(oauth_call_of(call));
    int rc = oauth_code_encode(&code, &plain);
    rc |= keyring_seal(call->worker->provider->keys, for_site ? OAUTH_PURPOSE_SITE_CODE : OAUTH_PURPOSE_CODE,
                       buf_str(&plain), code.token.issued_ms, out);
    buf_free(&plain);
    return rc;
}

// Fills in the error or, if there is none, a new code. The response borrows `code`, which the caller wipes.
static int make_response(struct call *call, struct oauth_error error, struct buf *code,
                         struct oauth_response *response) {
    if (error.code != NULL) oauth_log_refusal(call, error, STR(""));
    int rc = error.code == NULL ? write_code(call, code) : 0;
    *response = (struct oauth_response){.request = &oauth_call_of(call)->request,
                                        .issuer = provider_issuer(call->worker),
                                        .error = error,
                                        .code = buf_str(code)};
    return rc;
}

static int write_location(struct call *call, struct oauth_error error, struct buf *location) {
    struct oauth_response response;
    struct buf code = {0};
    int rc = make_response(call, error, &code, &response);
    rc |= oauth_response_uri(&response, location);
    buf_wipe(&code);
    return rc;
}

static enum step_result send_form(struct call *call, struct oauth_error error) {
    struct oauth_response response;
    struct buf code = {0};
    int rc = make_response(call, error, &code, &response);
    enum step_result result = oauth_send_form(call, rc, &response);
    buf_wipe(&code);
    return result;
}

// Sends the browser back to the application, in the request's response mode.
static enum step_result redirect(struct call *call, struct oauth_error error) {
    if (oauth_call_of(call)->request.mode == OAUTH_MODE_FORM_POST) return send_form(call, error);
    struct buf location = {0};
    int rc = write_location(call, error, &location);
    call_fresh(call);
    return oauth_send_redirect(call, rc, &location);
}

void oauth_refuse_authorization(struct call *call, unsigned status, const char *detail) {
    const struct oauth_call *state = oauth_call_of(call);
    if (state == NULL || !state->may_redirect)
        oauth_refuse_browser(call, status, detail);
    else
        (void)redirect(
            call, oauth_error(status == 503 ? "temporarily_unavailable" : "invalid_request", "%s", detail));
}

// --- deciding ---------------------------------------------------------------------------------------------

// Describes the session that step_session has found. A session that this node holds only in memory does not
// count, because the other nodes could not end it. The caller passes on any result other than STEP_DONE.
static enum step_result describe_session(struct call *call, struct oauth_session *session) {
    struct store *store = worker_store(call->worker);
    struct err err;
    int found = 0, admitted = 0;
    if (call->credentials.kind == CREDENTIALS_COOKIE)
        found = store_find_session(store, &call->credentials.token, &call->session, &call->account, &err);
    if (found == 1) admitted = store_app_admits(store, &oauth_call_of(call)->app, &call->account, &err);
    if (found < 0 || admitted < 0) return step_fail(call, &err);
    if (found == 1 && admitted == 0 && steps_catch_up(call)) return STEP_WAITING;
    *session =
        (struct oauth_session){.present = found == 1,
                               .id = call->session.id,
                               .account = call->account.uuid,
                               .made_ms = call->session.made_ms,
                               .has_second_factor = call->session.factors != 0,
                               .must_enrol = factor_is_missing(call->account.bot, call->session.factors),
                               .admitted = admitted == 1};
    return STEP_DONE;
}

// A node without quorum might admit a user who has been disabled, and nobody could redeem its codes.
static enum step_result step_quorum(struct call *call) {
    if (!steps_lack_quorum(call)) return STEP_DONE;
    return step_refuse(call, PROBLEM_STORAGE, STEPS_NO_QUORUM, NULL);
}

// --- GET /oauth/authorize ---------------------------------------------------------------------------------

static enum step_result refuse_unregistered(struct call *call, const struct app *app) {
    oauth_log_refusal(call,
                      oauth_error("invalid_request", "the %s is not registered",
                                  app != NULL ? "redirect URI" : "client ID"),
                      oauth_call_of(call)->form.redirect_uri);
    call_fresh(call);
    return unregistered_send_page(call, app);
}

static enum step_result step_find_client(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    const struct oauth_form *form = &state->form;
    struct err err;
    if (form->client_id.len == 0 || form->redirect_uri.len == 0)
        return step_refuse(
            call, PROBLEM_PARAMETER,
            TRANSLATABLE(
                "The application must send the parameters client_id and redirect_uri, each exactly once."),
            NULL);
    int found = store_app_by_client_id(worker_store(call->worker), form->client_id, &state->app, &err);
    if (found < 0) return step_fail(call, &err);
    if (found == 0 || !oauth_redirect_allowed(&state->app.settings, form->redirect_uri)) {
        enum step_result result = steps_confirm_absence(call);
        return result == STEP_DONE ? refuse_unregistered(call, found == 1 ? &state->app : NULL) : result;
    }
    oauth_request_init(&state->request, &state->app.uuid, form->redirect_uri, form->state, clock_wall_ms());
    state->may_redirect = true;
    return STEP_DONE;
}

static enum step_result step_validate(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    struct oauth_error error =
        oauth_authorization_read(&state->form, &state->app.settings, clock_wall_ms(), &state->request);
    return error.code == NULL ? STEP_DONE : redirect(call, error);
}

static enum step_result step_hint(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    struct oauth_hint hint;
    bool valid;
    enum step_result result = oauth_read_hint(call, &hint, &valid);
    if (result != STEP_DONE || state->form.id_token_hint.len == 0) return result;
    if (!valid)
        return redirect(call,
                        oauth_error("invalid_request", "id_token_hint is not an ID token of this server"));
    state->request.subject = hint.subject;
    return STEP_DONE;
}

static enum step_result step_authorize(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    struct oauth_session session;
    enum step_result result = describe_session(call, &session);
    if (result != STEP_DONE) return result;
    if (!provider_load_keys(call)) return STEP_OVER;
    oauth_authorization_begin(&state->request, &session, clock_wall_ms());
    enum oauth_decision decision =
        oauth_authorization_decide(&state->request, &state->app.settings, &session, false);
    if (decision == OAUTH_ISSUE_CODE || state->request.silent)
        return redirect(call, oauth_decision_error(decision));
    // A browser carries the fragment of a site's first URL through the redirects. Other clients run no script.
    struct str destination;
    bool is_browser = http_header(call->request, "sec-fetch-dest", &destination) == 1 &&
                      str_equal_text(destination, "document");
    return is_browser && is_for_site(state) ? oauth_send_to_login_page_with_fragment(call)
                                            : oauth_send_to_login_page(call);
}

const struct step authorize_steps[] = {
    STEP(step_oauth_form), STEP(step_find_client), STEP(step_validate), STEP(step_started),
    STEP(step_quorum),     STEP(step_all_keys),    STEP(step_hint),     STEP(step_oauth_cookie),
    STEP(step_session),    STEP(step_authorize),
};

// --- POST /v1/authorizations ------------------------------------------------------------------------------

enum { FIELD_REQUEST, FIELD_CONFIRM, FIELD_CANCEL, FIELD_COUNT };

static bool read_body(struct call *call, struct field fields[FIELD_COUNT]) {
    fields[FIELD_REQUEST] = (struct field){.name = "request", .required = true};
    fields[FIELD_CONFIRM] = (struct field){.name = "confirm", .is_bool = true};
    fields[FIELD_CANCEL] = (struct field){.name = "cancel", .is_bool = true};
    return fields_read(call, fields, FIELD_COUNT);
}

// Looks up the request's application, which an admin may have changed while the user was on the login page.
static int find_app(struct call *call, struct err *err) {
    struct oauth_call *state = oauth_call_of(call);
    struct str uri = str_of(state->request.redirect_uri);
    if (uuid_is_nil(&state->request.app)) return state->request.logout;
    int found = store_app(worker_store(call->worker), &state->request.app, &state->app, err);
    if (found != 1) return found;
    return state->request.logout ? uri.len == 0 || oauth_logout_redirect_allowed(&state->app.settings, uri)
                                 : oauth_redirect_allowed(&state->app.settings, uri);
}

// A request to sign out never expires, because it grants nothing.
static bool has_expired(const struct oauth_request *request) {
    return !request->logout && clock_wall_ms() >= request->expires_ms;
}

// Decrypts a pending request, and finds its application. The caller checks the expiry, and passes on any result
// other than STEP_DONE.
static enum step_result open_request(struct call *call, struct str sealed, bool *valid) {
    struct oauth_request *request = &oauth_call_of(call)->request;
    char plain[SEAL_PLAIN_MAX];
    int64_t now_ms = clock_wall_ms();
    struct err err;
    size_t len;
    *valid = false;
    if (!provider_load_keys(call)) return STEP_OVER;
    bool opened = keyring_unseal(call->worker->provider->keys, OAUTH_PURPOSE_REQUEST, sealed, now_ms, plain,
                                 sizeof plain, &len) != NULL &&
                  oauth_request_decode((struct str){plain, len}, request);
    int found = opened ? find_app(call, &err) : 0;
    if (found < 0) return step_fail(call, &err);
    *valid = found == 1;
    return !*valid && steps_catch_up(call) ? STEP_WAITING : STEP_DONE;
}

static struct json_writer begin_response(struct call *call, const char *step) {
    const struct oauth_call *state = oauth_call_of(call);
    struct json_writer json = oauth_begin_json(call);
    json_put_text(&json, "step", step);
    if (state->app.name[0] != '\0') json_put_text(&json, "app", state->app.name);
    if (state->app.settings.display_name[0] != '\0')
        json_put_text(&json, "display_name", state->app.settings.display_name);
    if (state->request.redirect_uri[0] != '\0')
        json_put_text(&json, "destination", state->request.redirect_uri);
    if (call->credentials.kind == CREDENTIALS_COOKIE) json_put_text(&json, "login", call->account.login);
    return json;
}

static enum step_result send_location(struct call *call, int rc, struct buf *location) {
    struct json_writer json = begin_response(call, "done");
    if (location->len > 0) json_put_str(&json, "location", buf_str(location));
    json.failed |= rc != 0;
    buf_wipe(location);
    return oauth_send_json(call, 200, &json);
}

static enum step_result send_address(struct call *call, const char *step, struct str address) {
    struct json_writer json = begin_response(call, step);
    if (address.len > 0) json_put_str(&json, "location", address);
    return oauth_send_json(call, 200, &json);
}

static enum step_result refuse_request(struct call *call) {
    oauth_log_refusal(
        call, oauth_error("invalid_request", "the login page's request is invalid or has expired"), STR(""));
    return step_refuse(
        call, PROBLEM_FIELD,
        TRANSLATABLE(
            "this request is invalid or more than 15 minutes old; return to the application and try again"),
        "request");
}

// Responds to an expired request with an address at which a new sign-in starts. A protected site starts it by
// itself. Another application has probably forgotten its request, so its callback would only show an error.
static enum step_result send_expired(struct call *call) {
    const struct oauth_call *state = oauth_call_of(call);
    struct str address = str_of(app_address(&state->app)), callback = str_of(state->request.redirect_uri);
    char first_url[OAUTH_URI_MAX + 1];
    if (is_for_site(state) && site_open_state(call, str_of(state->request.state), first_url))
        return send_address(call, "done", str_of(first_url));
    if (address.len == 0 && !oauth_uri_is_local(callback)) address = oauth_uri_origin(callback);
    return address.len > 0 ? send_address(call, "expired", address) : refuse_request(call);
}

// Jumps if the pending request is a request to sign out.
static enum step_result step_open_request(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    struct field fields[FIELD_COUNT];
    bool valid;
    if (!read_body(call, fields)) return STEP_OVER;
    state->confirmed = value_is_true(fields[FIELD_CONFIRM].value);
    state->cancelled = value_is_true(fields[FIELD_CANCEL].value);
    enum step_result result = open_request(call, value_text(fields[FIELD_REQUEST].value), &valid);
    if (result != STEP_DONE) return result;
    if (!valid) return refuse_request(call);
    if (has_expired(&state->request)) return send_expired(call);
    return state->request.logout ? STEP_JUMP : STEP_DONE;
}

// Builds the address of the form, which records the user's choice. It holds no code, because URLs end up in logs.
static int write_form_location(struct call *call, struct buf *location) {
    struct oauth_call *state = oauth_call_of(call);
    struct oauth_request *request = &state->request;
    int64_t expires_ms = clock_wall_ms() + OAUTH_CODE_MS;
    if (request->expires_ms > expires_ms) request->expires_ms = expires_ms;
    request->cancelled = state->cancelled;
    if (!state->cancelled) {
        // A confirmation counts only for the user who gave it.
        if (uuid_is_nil(&request->subject)) request->subject = call->account.uuid;
        if (uuid_equal(&request->subject, &call->account.uuid)) request->confirms = false;
    }
    return oauth_request_location(call, "/oauth/response?request=", location);
}

static struct oauth_error cancellation(void) {
    return oauth_error("access_denied", "the user cancelled the sign-in");
}

static enum step_result finish(struct call *call, struct oauth_error error) {
    struct buf location = {0};
    bool posts = oauth_call_of(call)->request.mode == OAUTH_MODE_FORM_POST;
    int rc = posts ? write_form_location(call, &location) : write_location(call, error, &location);
    return send_location(call, rc, &location);
}

static enum step_result step_continue(struct call *call) {
    static const char *const page_steps[] = {[OAUTH_NEEDS_SIGN_IN] = "sign_in",
                                             [OAUTH_NEEDS_CONFIRMATION] = "confirm",
                                             [OAUTH_NOT_ADMITTED] = "not_admitted",
                                             [OAUTH_NEEDS_SECOND_FACTOR] = "second_factor"};
    struct oauth_call *state = oauth_call_of(call);
    struct oauth_session session;
    char scope[OAUTH_SCOPE_TEXT_SIZE];
    if (state->cancelled) return finish(call, cancellation());
    enum step_result result = describe_session(call, &session);
    if (result != STEP_DONE) return result;
    if (!provider_load_keys(call)) return STEP_OVER;
    enum oauth_decision decision =
        oauth_authorization_decide(&state->request, &state->app.settings, &session, state->confirmed);
    if (decision == OAUTH_ISSUE_CODE || decision == OAUTH_OTHER_USER)
        return finish(call, oauth_decision_error(decision));
    if (decision == OAUTH_NOT_ADMITTED || decision == OAUTH_NEEDS_SECOND_FACTOR)
        oauth_log_refusal(call, oauth_decision_error(decision), STR(""));
    struct json_writer json = begin_response(call, page_steps[decision]);
    oauth_scope_format(oauth_scope_granted(&state->app.settings, state->request.scopes), scope);
    json_put_words(&json, "scopes", scope);
    if (decision == OAUTH_NEEDS_CONFIRMATION) {
        json_put_uuid(&json, "account", &call->account.uuid);
        (void)app_put_rooms(&json, worker_store(call->worker), &state->app.settings.rooms,
                            &call->account.uuid);
    }
    if (is_for_site(state)) json_put_bool(&json, "protected_site", true);
    // forward_routes.c asks for a confirmation only after it has refused a form.
    if (is_for_site(state) && state->request.confirms) json_put_bool(&json, "unsent_form", true);
    if (decision == OAUTH_NEEDS_SIGN_IN && upstream_options()->issuer[0] != '\0' &&
        (session.present || state->request.not_before_ms > 0))
        json_put_bool(&json, "fresh", true);
    if (state->request.login_hint[0] != '\0') json_put_text(&json, "login_hint", state->request.login_hint);
    return oauth_send_json(call, 200, &json);
}

// The page signs out with DELETE /v1/sessions/self, and then asks again for the address to return to.
static enum step_result step_continue_logout(struct call *call) {
    const struct oauth_call *state = oauth_call_of(call);
    struct buf location = {0};
    if (call->credentials.kind == CREDENTIALS_COOKIE)
        return send_address(call, "sign_out", state->cancelled ? oauth_app_address(state) : STR(""));
    int rc = oauth_logout_location(call, &location);
    return send_location(call, rc, &location);
}

static const struct step continue_logout_steps[] = {STEP(step_continue_logout)};

const struct step authorization_steps[] = {
    STEP(step_request), STEP(step_oauth_begin), STEP(step_started),
    STEP(step_clock),   STEP(step_session),     STEP_OR(step_open_request, continue_logout_steps),
    STEP(step_quorum),  STEP(step_continue),
};

// --- GET /oauth/response ----------------------------------------------------------------------------------

static enum step_result step_open_finished_request(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    bool valid;
    enum step_result result = open_request(call, state->form.request, &valid);
    if (result != STEP_DONE) return result;
    state->may_redirect =
        valid && !has_expired(&state->request) && state->request.mode == OAUTH_MODE_FORM_POST;
    if (state->may_redirect) return state->request.cancelled ? redirect(call, cancellation()) : STEP_DONE;
    return step_refuse(
        call, PROBLEM_PARAMETER,
        TRANSLATABLE("This sign-in is invalid or has expired, so return to the application and try again."),
        NULL);
}

// Anybody can open the address, so the request is decided again for the browser's own session.
static enum step_result step_respond(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    struct oauth_session session;
    enum step_result result = describe_session(call, &session);
    if (result != STEP_DONE) return result;
    if (!provider_load_keys(call)) return STEP_OVER;
    return redirect(call, oauth_decision_error(oauth_authorization_decide(
                              &state->request, &state->app.settings, &session, false)));
}

const struct step response_steps[] = {
    STEP(step_oauth_form), STEP(step_started),      STEP(step_open_finished_request),
    STEP(step_quorum),     STEP(step_oauth_cookie), STEP(step_session),
    STEP(step_respond),
};
