// The logout endpoint (OpenID Connect RP-Initiated Logout).
//
// Any site can send a browser here. The session therefore ends without a question only if the request proves,
// with an ID token of this very session, that it comes from an application that the user has signed in to.
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/handlers.h"
#include "http/oauth/endpoint.h"
#include "http/oauth/oauth_routes.h"
#include "http/oauth/provider.h"
#include "http/signin/sessions.h"

int oauth_logout_location(const struct oauth_request *request, struct buf *location) {
    if (request->redirect_uri[0] == '\0') return 0;
    if (buf_append_text(location, request->redirect_uri) != 0) return -1;
    return oauth_uri_add(location, "state", str_of(request->state));
}

// Keeps the headers in worker->header, which may delete the cookie.
static enum step_result send_signed_out(struct call *call) {
    struct buf location = {0};
    int rc = oauth_logout_location(&oauth_call_of(call)->request, &location);
    if (rc != 0 || location.len > 0) return oauth_send_redirect(call, rc, &location);
    return oauth_send_page(call, 200, "Signed out", STR("You are signed out. You can close this page."),
                           (struct str){0});
}

// A server without applications has no keys, and an unauthenticated request must not make it create any.
static enum step_result step_has_apps(struct call *call) {
    struct err err;
    int found = store_has_apps(worker_store(call->worker), &err);
    if (found == 1) return STEP_DONE;
    if (found < 0)
        call_broken(call, &err);
    else if (steps_catch_up(call))
        return STEP_WAITING;
    else
        call_problem(call, PROBLEM_PARAMETER, "No application is registered on this server.", NULL);
    return STEP_OVER;
}

// Fills in the application and the address to return to. The address stays empty unless it is registered.
static enum step_result find_return_address(struct call *call, struct str client_id) {
    struct oauth_call *state = oauth_call_of(call);
    struct str uri = state->form.post_logout_redirect_uri;
    struct err err;
    int found =
        client_id.len > 0 ? store_app_named(worker_store(call->worker), client_id, &state->app, &err) : 0;
    if (found < 0) {
        call_broken(call, &err);
        return STEP_OVER;
    }
    bool returns = found == 1 && oauth_logout_redirect_allowed(&state->app.settings, uri);
    if (!returns && client_id.len > 0 && uri.len > 0 && steps_catch_up(call)) return STEP_WAITING;
    oauth_request_init(&state->request, found == 1 ? &state->app.uuid : &(struct uuid){0},
                       returns ? uri : STR(""), state->form.state, clock_wall_ms());
    state->request.logout = true;
    return STEP_DONE;
}

// Jumps if the user must confirm. Otherwise it prepares the write that ends the session, if there is one.
static enum step_result step_read_logout(struct call *call) {
    const struct oauth_form *form = &oauth_call_of(call)->form;
    struct oauth_hint hint;
    bool trusted;
    enum step_result result = oauth_read_hint(call, &hint, &trusted);
    if (result != STEP_DONE) return result;
    trusted = trusted && form->invalid == NULL &&
              (form->client_id.len == 0 || str_equal_text(form->client_id, hint.client_id));
    bool is_bad = !trusted && (form->id_token_hint.len > 0 || form->invalid != NULL);
    result = find_return_address(call, is_bad ? STR("") : trusted ? str_of(hint.client_id) : form->client_id);
    if (result != STEP_DONE) return result;
    if (call->credentials.kind != CREDENTIALS_COOKIE) {
        call_fresh(call);
        return send_signed_out(call);
    }
    if (!trusted || !uuid_equal(&hint.session, &call->session.id)) return STEP_JUMP;
    return step_done_if(sessions_leave(call));
}

static enum step_result step_signed_out(struct call *call) {
    if (sessions_ended(call, call->edit->proposal.answer.outcome)) return send_signed_out(call);
    call_problem(call, PROBLEM_STORAGE, "The server could not end your session. Try again later.", NULL);
    return STEP_OVER;
}

static const struct step confirm_steps[] = {STEP(step_encryption_key), STEP(oauth_send_to_login_page)};

const struct step logout_steps[] = {
    STEP(step_oauth_form),   STEP(step_started),    STEP(step_has_apps),
    STEP(step_oauth_cookie), STEP(step_session),    STEP_OR(step_read_logout, confirm_steps),
    STEP(step_propose),      STEP(step_signed_out),
};
