// What the OAuth endpoints share: the state of one request, common steps, and their kinds of response.
#pragma once

#include "http/oauth/access_tokens.h"
#include "languages/languages.h"
#include "oauth/authorization.h"
#include "oauth/claims.h"
#include "oauth/response.h"
#include "store/signin/apps.h"
#include "store/signin/grants.h"

// The state of a request, which lasts while it waits between steps.
struct oauth_call {
    struct oauth_form form;
    struct app app; // the client

    // For the endpoints that a browser visits.
    struct oauth_request request;
    bool may_redirect;         // The redirect URI is registered, so errors go there.
    bool confirmed, cancelled; // The user has pressed Continue or Cancel on the login page.
    bool unregistered;         // The application of a logout has not registered its after-logout URI.
    struct oauth_hint hint;    // the verified ID token of a logout, or all zero

    // For the endpoints that a client calls.
    struct oauth_code code;
    struct presented_token token;
    struct grant grant;
    bool for_site;                  // `code` has arrived at the callback of a protected site.
    bool refreshes;                 // `token` is a refresh token, and was not taken from `code`.
    enum oauth_refresh refresh;     // what that refresh token does
    const char *end_reason;         // why the grant is being ended, for the audit log
    unsigned refresh_scopes;        // the scopes that the presented refresh token may ask for
    struct buf groups, rule_claims; // the texts that oauth_load_user lends
};

// Returns the state that step_oauth_begin or step_oauth_form has created.
static inline struct oauth_call *oauth_call_of(const struct call *call) {
    return call->kept;
}

// Returns the application's address for a link. It is empty unless the request has a registered URI or an ID token,
// because anybody can guess a client ID.
struct str oauth_app_address(const struct oauth_call *state);

// --- steps ------------------------------------------------------------------------------------------------
step_function step_oauth_begin; // Creates the state, and refuses an issuer that is not secure.
step_function step_oauth_form;  // Also parses the query of a GET, or the body of a POST.
// Authenticates the client by its secret, or identifies a public client, and fills `app`.
step_function step_oauth_client;
// Reads the session cookie without the CSRF check, because other sites link to these endpoints on purpose.
step_function step_oauth_cookie;
// Prepares the write that ends the grant of `token`.
step_function step_oauth_end_grant;

// --- helpers ----------------------------------------------------------------------------------------------
// Replaces call->edit with a new write. Returns NULL after it has sent an error response.
struct change *oauth_new_change(struct call *call, enum change_kind kind);
// Checks the outcome of step_oauth_end_grant's write, and audits it. Returns false after it has sent 503.
bool oauth_grant_ended(struct call *call);
// Returns true if the outcome of call->edit is decided. Otherwise it sends 503.
bool oauth_write_decided(struct call *call);
// Reads id_token_hint. The caller is a step, and passes on any result other than STEP_DONE.
enum step_result oauth_read_hint(struct call *call, struct oauth_hint *hint, bool *valid);

// Appends the issuer, `path` and the state's sealed `request`. Returns -1 on failure.
int oauth_request_location(struct call *call, const char *path, struct buf *location);
// Returns the OAuth error that corresponds to an HTTP status.
struct oauth_error oauth_error_of_status(unsigned status, const char *detail);
// Builds the address to which the browser returns after a logout, if there is one. Returns -1 if out of memory.
int oauth_logout_location(const struct call *call, struct buf *location);

// --- responses. Each function frees the call and returns STEP_OVER ----------------------------------------
// Starts a JSON response that nobody may cache. oauth_send_json sends it.
struct json_writer oauth_begin_json(struct call *call);
enum step_result oauth_send_json(struct call *call, unsigned status, struct json_writer *json);
enum step_result oauth_send_error(struct call *call, unsigned status, struct oauth_error error);
// Redirects with 303, keeps the headers in worker->header, and wipes `location`. `rc` is not 0 if building the
// location has failed.
enum step_result oauth_send_redirect(struct call *call, int rc, struct buf *location);
// Does the same with another status.
enum step_result oauth_send_location(struct call *call, unsigned status, int rc, struct buf *location);
// Seals the state's `request`, and redirects to the login page.
enum step_result oauth_send_to_login_page(struct call *call);
// Does the same with a page whose script appends the browser's URL fragment, which a redirect would replace.
enum step_result oauth_send_to_login_page_with_fragment(struct call *call);
// Sends an HTML page with links to the state's application and to the web UI, and keeps the headers in
// worker->header. It translates `title` and `text`, and escapes everything. `values` may be NULL, and `command` empty.
enum step_result oauth_send_page(struct call *call, unsigned status, const char *title, const char *text,
                                 const struct placeholder *values, struct str command);
// Sends a page in the same style for a request outside OAuth, with a link to the web UI. Unless `button` is NULL, the
// page has a form that posts to its own URL.
enum step_result oauth_send_notice(struct call *call, unsigned status, const char *title, const char *text,
                                   const char *button);
// Sends the page of response_mode=form_post. `rc` is not 0 if creating the code has failed.
enum step_result oauth_send_form(struct call *call, int rc, const struct oauth_response *response);

// The purposes under which codes and pending requests are sealed.
#define OAUTH_PURPOSE_CODE      "code"
#define OAUTH_PURPOSE_SITE_CODE "site-code" // for the callback of a protected site, and never for tokens
#define OAUTH_PURPOSE_REQUEST   "request"
