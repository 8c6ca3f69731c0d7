// The steps and responses that the OAuth endpoints share. See endpoint.h.
#include "http/oauth/endpoint.h"

#include "auth/keyring.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/oauth/oauth_routes.h"
#include "http/oauth/page.h"
#include "http/oauth/provider.h"
#include "http/ops/site_name.h"
#include "http/routes.h"
#include "http/signin/cookie.h"
#include "http/signin/credentials.h"

#include <stdlib.h>
#include <string.h>

#define NO_STORE    "Cache-Control: no-store\r\nPragma: no-cache\r\n"
#define PAGE_POLICY "Content-Security-Policy: default-src 'none'; style-src 'self'; frame-ancestors 'none'"

// --- responses --------------------------------------------------------------------------------------------

static void add_header(struct call *call, const char *lines) {
    if (buf_append_text(&call->worker->header, lines) != 0) call->conn->doomed = true;
}

struct json_writer oauth_begin_json(struct call *call) {
    struct json_writer json = call_begin_json(call);
    add_header(call, NO_STORE);
    return json;
}

enum step_result oauth_send_json(struct call *call, unsigned status, struct json_writer *json) {
    call_send_json(call, status, json);
    return STEP_OVER;
}

enum step_result oauth_send_error(struct call *call, unsigned status, struct oauth_error error) {
    bool is_client = strcmp(error.code, "invalid_client") == 0; // It has the event client_refused.
    if (!is_client) oauth_log_refusal(call, error, STR(""));
    struct json_writer json = oauth_begin_json(call);
    json_put_text(&json, "error", error.code);
    json_put_text(&json, "error_description", error.description);
    if (status == 503) add_header(call, "Retry-After: 1\r\n");
    if (is_client)
        add_header(call, "WWW-Authenticate: Basic realm=\"herald\"\r\n");
    else if (status == 401)
        add_header(call, "WWW-Authenticate: Bearer error=\"invalid_token\"\r\n");
    return oauth_send_json(call, status, &json);
}

struct oauth_error oauth_error_of_status(unsigned status, const char *detail) {
    const char *code = status == 503   ? "temporarily_unavailable"
                       : status >= 500 ? "server_error"
                                       : "invalid_request";
    return oauth_error(code, "%s", detail);
}

void oauth_refuse_client(struct call *call, unsigned status, const char *detail) {
    (void)oauth_send_error(call, status, oauth_error_of_status(status, detail));
}

enum step_result oauth_send_location(struct call *call, unsigned status, int rc, struct buf *location) {
    if (rc != 0 ||
        buf_printf(&call->worker->header, "Location: %.*s\r\n", (int)location->len, location->data) != 0)
        call->conn->doomed = true;
    add_header(call, NO_STORE "Referrer-Policy: no-referrer\r\n");
    buf_wipe(location);
    call_reply(call, status, NULL);
    return STEP_OVER;
}

int oauth_request_location(struct call *call, const char *path, struct buf *location) {
    struct buf plain = {0};
    int rc = oauth_request_encode(&oauth_call_of(call)->request, &plain);
    rc |= buf_printf(location, "%s%s", provider_issuer(call->worker), path);
    rc |= keyring_seal(call->worker->provider->keys, OAUTH_PURPOSE_REQUEST, buf_str(&plain), clock_wall_ms(),
                       location);
    buf_free(&plain);
    return rc;
}

enum step_result oauth_send_redirect(struct call *call, int rc, struct buf *location) {
    return oauth_send_location(call, 303, rc, location);
}

// The request travels in the fragment, which browsers send neither to servers nor in Referer.
enum step_result oauth_send_to_login_page(struct call *call) {
    struct buf location = {0};
    int rc = oauth_request_location(call, "/signin#", &location);
    call_fresh(call);
    return oauth_send_redirect(call, rc, &location);
}

// Returns the relative URL of the web UI. It is not absolute, because a reverse proxy may serve Herald under a path.
static const char *root_of(const struct call *call) {
    struct str path = call->request->path;
    return path.len > 0 && path.ptr[path.len - 1] == '/' ? "../../" : "../";
}

static struct page begin_page(struct call *call, const char *title, const char *text,
                              const struct placeholder *values) {
    struct page page = page_begin(call);
    page.rc |= buf_printf(page.out,
                          "<link rel=\"stylesheet\" href=\"%sweb/herald.css\">\n"
                          "<link rel=\"stylesheet\" href=\"%sweb/authorize.css\">\n",
                          root_of(call), root_of(call));
    page_put(&page, "<title>", title, "</title>\n");
    page_put(&page, "<main class=\"gate\"><div class=\"form notice\"><h1>", title, "</h1>\n");
    page_format(&page, page_paragraph_tag(&page, text), text, values, "</p>\n");
    return page;
}

static enum step_result finish_page(struct call *call, unsigned status, int rc) {
    if ((rc | buf_append_text(&call->worker->body, "</div></main>\n</html>\n")) != 0)
        call->conn->doomed = true;
    add_header(call, NO_STORE "X-Content-Type-Options: nosniff\r\n");
    call_reply(call, status, "text/html; charset=utf-8");
    return STEP_OVER;
}

struct str oauth_app_address(const struct oauth_call *state) {
    bool knows_app = state->request.redirect_uri[0] != '\0' || !uuid_is_nil(&state->hint.session);
    return str_of(knows_app ? app_address(&state->app) : "");
}

static void put_links(struct call *call, struct page *page) {
    const struct oauth_call *state = oauth_call_of(call);
    if (state != NULL && oauth_app_address(state).len > 0) {
        const struct placeholder values[] = {{"application", str_of(app_title(&state->app))}, {0}};
        page->rc |= oauth_html_append(page->out, "<a href=\"", oauth_app_address(state), "\">");
        page_format(page, "", TRANSLATABLE("Open {application}"), values, "</a>\n");
    }
    if (call->worker->settings.web != WEB_YES) return;
    page->rc |= buf_printf(page->out, "<a href=\"%s#my-apps\">", root_of(call));
    page_put(page, "", TRANSLATABLE("My applications"), "</a>\n");
}

// Appends a script, and the policy that allows it.
static int put_script(struct call *call, const char *script) {
    struct secret_digest digest;
    secret_sha256(str_of(script), &digest);
    add_header(call, PAGE_POLICY "; base-uri 'none'; script-src 'sha256-");
    int rc =
        base64_encode((struct str){(const char *)digest.bytes, sizeof digest.bytes}, &call->worker->header);
    add_header(call, "'\r\n");
    return rc | buf_printf(&call->worker->body, "<script>%s</script>\n", script);
}

// The page has no style sheets, because its script would wait for them.
enum step_result oauth_send_to_login_page_with_fragment(struct call *call) {
    struct buf location = {0};
    int rc = oauth_request_location(call, "/signin#", &location);
    call_fresh(call);
    struct page page = page_begin(call);
    page_put(&page, "<meta name=\"color-scheme\" content=\"light dark\">\n<title>", TRANSLATABLE("Sign in"),
             "</title>\n");
    rc |= oauth_html_append(page.out, "<main><div><a href=\"", buf_str(&location), "\">");
    page_put(&page, "", TRANSLATABLE("Continue to the sign-in"), "</a>\n");
    buf_free(&location);
    rc |= put_script(call, "location.replace(document.links[0].href+location.hash)");
    add_header(call, "Referrer-Policy: no-referrer\r\n");
    return finish_page(call, 200, rc | page.rc);
}

enum step_result oauth_send_page(struct call *call, unsigned status, const char *title, const char *text,
                                 const struct placeholder *values, struct str command) {
    struct page page = begin_page(call, title, text, values);
    if (command.len > 0) page.rc |= oauth_html_append(page.out, "<pre>", command, "</pre>\n");
    put_links(call, &page);
    add_header(call, PAGE_POLICY "\r\nReferrer-Policy: no-referrer\r\n");
    return finish_page(call, status, page.rc);
}

enum step_result oauth_send_notice(struct call *call, unsigned status, const char *title, const char *text,
                                   const char *button) {
    struct page page = begin_page(call, title, text, NULL);
    char site[SITE_NAME_MAX + 1];
    if (site_name_read(worker_store(call->worker), site))
        page.rc |= oauth_html_append(page.out, "<p><strong>", str_of(site), "</strong></p>\n");
    if (button != NULL)
        page_put(&page, "<form method=\"post\"><button class=\"main\">", button, "</button></form>\n");
    page.rc |= buf_printf(page.out, "<a href=\"%s#account\">", root_of(call));
    page_put(&page, "", TRANSLATABLE("Your account"), "</a>\n");
    add_header(call, PAGE_POLICY "; form-action 'self'\r\nReferrer-Policy: no-referrer\r\n");
    return finish_page(call, status, page.rc);
}

// The policy has no form-action, because browsers would also apply it to the redirects of the callback. With
// Referrer-Policy: no-referrer they would send "Origin: null", which an application's CSRF check cannot trust.
enum step_result oauth_send_form(struct call *call, int rc, const struct oauth_response *response) {
    // The class hides the button for a moment, because posting the code twice would end its grant.
    static const char script[] =
        "document.querySelector('main').classList.add('leaving');document.forms[0].submit()";
    call_fresh(call);
    struct page page = begin_page(call, TRANSLATABLE("Returning to the application"),
                                  TRANSLATABLE("If nothing happens, press Continue."), NULL);
    rc |= oauth_response_form(response, language_text(page.language, TRANSLATABLE("Continue")), page.out);
    rc |= put_script(call, script);
    add_header(call, "Referrer-Policy: origin\r\n");
    return finish_page(call, 200, rc | page.rc);
}

void oauth_refuse_browser(struct call *call, unsigned status, const char *detail) {
    oauth_log_refusal(call, oauth_error_of_status(status, detail), STR(""));
    call_fresh(call);
    (void)oauth_send_page(call, status,
                          status >= 500 ? TRANSLATABLE("Sign-in is unavailable")
                                        : TRANSLATABLE("Invalid request"),
                          detail, NULL, (struct str){0});
}

// --- reading the request ----------------------------------------------------------------------------------

static void free_state(void *kept) {
    struct oauth_call *state = kept;
    oauth_form_fini(&state->form);
    buf_free(&state->groups);
    buf_free(&state->rule_claims);
    free(state);
}

static enum step_result out_of_memory(struct call *call) {
    return step_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
}

enum step_result step_oauth_begin(struct call *call) {
    const char *issuer = provider_issuer(call->worker);
    if (strncmp(issuer, "https://", strlen("https://")) != 0 && !oauth_uri_is_loopback(str_of(issuer)))
        return step_refuse(
            call, PROBLEM_BUSY,
            "OpenID Connect needs HTTPS; set the option `address` to this server's public https:// URL",
            NULL);
    call->kept = calloc(1, sizeof(struct oauth_call));
    call->forget = free_state;
    return call->kept != NULL ? STEP_DONE : out_of_memory(call);
}

// Returns false after it has sent an error response.
static bool check_form_type(struct call *call) {
    struct str type;
    if (call->request->body.len == 0 ||
        (http_header(call->request, "content-type", &type) == 1 && route_takes_media(TAKES_FORM, type)))
        return true;
    return call_refuse(call, PROBLEM_BAD_REQUEST,
                       "send the parameters with Content-Type: application/x-www-form-urlencoded", NULL);
}

enum step_result step_oauth_form(struct call *call) {
    bool posts = call->route->method == METHOD_POST;
    if (step_oauth_begin(call) != STEP_DONE || (posts && !check_form_type(call))) return STEP_OVER;
    if (oauth_form_parse(posts ? call->request->body : call->request->query, &oauth_call_of(call)->form) != 0)
        return out_of_memory(call);
    return STEP_DONE;
}

// A POST from another site lacks the session cookie (SameSite=Lax), but the GET that follows a 303 has it.
void oauth_post_to_get(struct call *call) {
    struct buf location = {0};
    if (step_oauth_begin(call) != STEP_DONE || !check_form_type(call)) return;
    int rc = buf_printf(&location, "%s%s?", provider_issuer(call->worker), call->route->path);
    rc |= oauth_form_encode(call->request->body, "%&=+", &location);
    call_fresh(call);
    (void)oauth_send_redirect(call, rc, &location);
}

enum step_result step_oauth_cookie(struct call *call) {
    struct str value;
    if (!call_cookie(call, &value)) return STEP_OVER;
    if (value.len == 0) return STEP_DONE;
    call->credentials.kind = CREDENTIALS_COOKIE;
    token_digest(value, &call->credentials.token);
    return STEP_DONE;
}

enum step_result oauth_read_hint(struct call *call, struct oauth_hint *hint, bool *valid) {
    struct http_worker *worker = call->worker;
    struct str token = oauth_call_of(call)->form.id_token_hint, signed_part;
    *valid = false;
    if (token.len == 0) return STEP_DONE;
    if (!provider_load_keys(call)) return STEP_OVER;
    if (!keyring_verify(worker->provider->keys, token, clock_wall_ms(), &signed_part))
        return steps_catch_up(call) ? STEP_WAITING : STEP_DONE;
    *valid = oauth_hint_read(worker->parser, signed_part, provider_issuer(worker), hint);
    return STEP_DONE;
}

// --- authenticating the client ----------------------------------------------------------------------------

// Reads the client's ID and secret from the value of Authorization. OAuth form-encodes both before it joins them,
// but many clients do not, so `raw` gets the secret as it was sent. The two differ if it has a plus or percent sign.
static bool read_basic(struct credentials *credentials, struct str value, struct str *id, struct str *secret,
                       struct str *raw) {
    struct buf *text = &credentials->text;
    buf_truncate(text, 0);
    if (!credentials_take_scheme(&value, "Basic") || buf_reserve(text, 2 * value.len + 1) != 0 ||
        base64_decode(value, text) != 0)
        return false;
    const char *colon = memchr(text->data, ':', text->len);
    if (colon == NULL) return false;
    size_t len = (size_t)(colon - text->data);
    *raw = (struct str){colon + 1, text->len - len - 1};
    if (!oauth_form_decode(*raw, text->data + text->len, secret)) *secret = *raw;
    text->len += raw->len;
    return oauth_form_decode((struct str){text->data, len}, text->data, id);
}

static enum step_result refuse_client(struct call *call, struct str id) {
    if (id.len > APP_NAME_MAX) id.len = APP_NAME_MAX;
    call_audit(call, AUDIT_client_refused, (struct audit){.details = {L_STRN("app", id)}});
    return oauth_send_error(
        call, 401, oauth_error("invalid_client", "the client ID is unknown or the client secret is wrong"));
}

// Client secrets are long and meant to be random, so a fast digest is enough, and guessing needs no rate limit.
static bool has_secret(const struct app *app, struct str secret) {
    struct secret_digest digest;
    token_digest(secret, &digest);
    return secret_equal(&digest, &app->secret, sizeof digest);
}

static bool contradicts(struct str in_body, struct str used) {
    return in_body.len > 0 && !str_equal(in_body, used);
}

enum step_result step_oauth_client(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    struct str header, id = state->form.client_id, secret = state->form.client_secret, raw = secret;
    struct oauth_error error = oauth_form_error(&state->form);
    struct err err;
    bool has_header;
    if (error.code != NULL) return oauth_send_error(call, 400, error);
    if (!call_header(call, "Authorization", &has_header, &header)) return STEP_OVER;
    if (has_header && !read_basic(&call->credentials, header, &id, &secret, &raw))
        return refuse_client(call, STR(""));
    // RFC 6749 forbids sending credentials in two ways, but some applications do so.
    if (contradicts(state->form.client_id, id) ||
        (contradicts(state->form.client_secret, secret) && contradicts(state->form.client_secret, raw)))
        return oauth_send_error(
            call, 400,
            oauth_error(
                "invalid_request",
                "the client's credentials in Authorization and in the body differ; send them only once"));
    if (!app_name_valid(id)) return refuse_client(call, id.len > 0 ? id : STR(""));
    int found = store_app_by_client_id(worker_store(call->worker), id, &state->app, &err);
    if (found < 0) return step_fail(call, &err);
    if (found == 1 && ((state->app.settings.flags & APP_PUBLIC) != 0 || has_secret(&state->app, secret) ||
                       has_secret(&state->app, raw)))
        return STEP_DONE;
    enum step_result result = steps_confirm_absence(call);
    return result == STEP_DONE ? refuse_client(call, id) : result;
}

// --- writes -----------------------------------------------------------------------------------------------

struct change *oauth_new_change(struct call *call, enum change_kind kind) {
    if (call->edit != NULL) edit_free(call->edit);
    call->edit = NULL;
    if (steps_lack_quorum(call)) {
        call_problem(call, PROBLEM_STORAGE, STEPS_NO_QUORUM, NULL);
        return NULL;
    }
    if (!edit_new(call, kind)) return NULL;
    call->edit->proposal.change.request.key[0] = '\0'; // OAuth has no idempotency keys.
    return &call->edit->proposal.change;
}

bool oauth_write_decided(struct call *call) {
    enum outcome outcome = call->edit->proposal.answer.outcome;
    if (outcome != OUTCOME_FAILED && outcome != OUTCOME_UNKNOWN) return true;
    return call_refuse(call, PROBLEM_STORAGE, "the server cannot write to its database; try again later",
                       NULL);
}

enum step_result step_oauth_end_grant(struct call *call) {
    struct change *change = oauth_new_change(call, CHANGE_SESSION_END);
    if (change != NULL) change->uuid = oauth_call_of(call)->token.contents.source;
    return step_done_if(change != NULL);
}

bool oauth_grant_ended(struct call *call) {
    const struct oauth_call *state = oauth_call_of(call);
    if (!oauth_write_decided(call)) return false;
    if (call->edit->proposal.answer.outcome == OUTCOME_DONE)
        call_audit(
            call, AUDIT_grant_ended,
            (struct audit){.uuid = &state->token.contents.account,
                           .details = {L_STR("app", state->app.name), L_STR("reason", state->end_reason)}});
    return true;
}
