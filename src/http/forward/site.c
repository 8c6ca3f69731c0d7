// Reads the request and the cookies of a site's visitor, and sends every response other than 200. See site.h.
#include "http/forward/site.h"

#include "auth/keyring.h"
#include "auth/signed_in.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/glyph.h"
#include "cluster/log/required_factor.h"
#include "http/call_answer.h"
#include "http/oauth/page.h"
#include "http/oauth/provider.h"
#include "http/server_private.h"
#include "http/signin/extension.h"

#include <string.h>

struct forward_visit site_read_visit(const struct call *call) {
    struct forward_visit visit = {0};
    struct str name, value;
    for (size_t i = 0; http_header_at(call->request, i, &name, &value); i++)
        forward_visit_add(&visit, name, value);
    return visit;
}

// --- cookies ----------------------------------------------------------------------------------------------

// A position in the request's cookies. A proxy that speaks HTTP/2 to the browser may send several Cookie lines.
struct cookie_position {
    size_t header;
    struct str rest;
};

static bool next_cookie(const struct call *call, struct cookie_position *at, struct forward_cookie *cookie) {
    struct str name, value;
    while (!forward_cookie_next(&at->rest, cookie)) {
        if (!http_header_at(call->request, at->header++, &name, &value)) return false;
        if (http_is_token(name, "cookie")) at->rest = value;
    }
    return true;
}

struct str site_find_verifier(const struct call *call, const struct app *app,
                              const struct secret_digest *challenge) {
    const struct forward_site site = site_of(app);
    struct cookie_position at = {0};
    struct forward_cookie cookie;
    struct secret_digest digest;
    while (next_cookie(call, &at, &cookie))
        if (forward_is_start_cookie(&site, &cookie, &digest) &&
            (challenge == NULL || secret_equal(challenge, &digest, sizeof digest)))
            return cookie.value;
    return (struct str){0};
}

static void limit_time(struct site_user *user, int64_t until_ms) {
    if (until_ms < user->until_ms) user->until_ms = until_ms;
}

static bool open_cookie(const struct call *call, const struct forward_site *site, struct site_user *user) {
    char purpose[FORWARD_PURPOSE_SIZE], plain[TOKEN_BYTES_MAX];
    size_t len;
    forward_purpose(site, FORWARD_SITE_COOKIE, purpose);
    const struct keyring_key *key = keyring_unseal(call->worker->provider->keys, purpose, user->cookie,
                                                   clock_wall_ms(), plain, sizeof plain, &len);
    if (key == NULL || !oauth_token_decode((struct str){plain, len}, &user->token.contents)) return false;
    user->token.key = key->id;
    user->until_ms = key->times.withdrawn_ms;
    limit_time(user, user->token.contents.expires_ms);
    return true;
}

// The grant's own factors do not suffice, because it follows a sign-in with only a password that replaces its session.
static bool session_opens_site(const struct call *call, const struct stored_session *session,
                               const struct app *app) {
    return (session->factors != 0 || (app->settings.flags & APP_SECOND_FACTOR) == 0) &&
           !signed_in_has_left(call->worker->server->signed_in, &session->id);
}

// A grant outlives a browser session that was evicted, and signing out could then no longer end the cookie.
static enum step_result check_session(struct call *call, const struct app *app, struct site_user *user,
                                      bool *valid) {
    struct store *store = worker_store(call->worker);
    struct stored_session session;
    struct grant grant;
    struct err err;
    int found = store_grant(store, &user->token.contents.source, &grant, &user->token.account, &err);
    if (found == 1) found = store_session(store, &grant.session, &session, &user->token.account, &err);
    if (found == 1) {
        user->session = session.id;
        limit_time(user, grant.refreshed_ms + grant.lasts_ms);
        limit_time(user, session_ends_at(&session));
    }
    *valid = found == 1 && clock_wall_ms() < user->until_ms && session_opens_site(call, &session, app) &&
             !factor_is_missing(user->token.account.bot, session.factors);
    // The cache forgets the cookie when the next extension is due, so a cached check has nothing to report.
    if (*valid) limit_time(user, extension_note_use(call->conn, &session));
    if (found < 0) return step_fail(call, &err);
    return STEP_DONE;
}

// Over plain HTTP, another host or path can set a cookie of the same name, so each candidate is tried.
enum step_result site_check_cookie(struct call *call, const struct app *app, const struct site_cache *cache,
                                   struct site_user *user, bool *valid) {
    const struct forward_site site = site_of(app);
    struct cookie_position at = {0};
    struct forward_cookie cookie;
    bool is_present = false;
    *valid = false;
    user->cached = (struct str){0};
    while (next_cookie(call, &at, &cookie)) {
        if (!forward_is_site_cookie(&site, &cookie)) continue;
        is_present = true;
        if (cache != NULL)
            user->cached = site_cache_identity(cache, &app->uuid, cookie.value, clock_wall_ms());
        *valid = user->cached.len > 0;
        if (*valid) return STEP_DONE;
        if (!provider_load_keys(call)) return STEP_OVER;
        user->cookie = cookie.value;
        if (!open_cookie(call, &site, user)) continue;
        enum step_result result = token_check(call, &user->token, valid);
        if (result == STEP_DONE && *valid) result = check_session(call, app, user, valid);
        if (result != STEP_DONE || *valid) return result;
    }
    // Another node may have used a key or an origin that this node does not know yet.
    return is_present && steps_catch_up(call) ? STEP_WAITING : STEP_DONE;
}

// --- responses --------------------------------------------------------------------------------------------

// nginx turns every status other than 2xx, 401 and 403 into 500. That is right only for a fault of the server.
static unsigned status_for_proxy(const struct call *call, unsigned status) {
    if (strstr(call->route->path, "/auth-request") == NULL || status >= 500) return status;
    return status == 303 || status == 401 ? 401 : 403;
}

enum step_result site_redirect(struct call *call, int rc, struct buf *location) {
    return oauth_send_location(call, status_for_proxy(call, 303), rc, location);
}

static int put_page_policy(struct buf *header) {
    struct secret_digest digest;
    secret_sha256(STR(FORWARD_PAGE_STYLE), &digest);
    int rc = buf_append_text(header, "Referrer-Policy: no-referrer\r\n"
                                     "Content-Security-Policy: default-src 'none'; base-uri 'none'; "
                                     "form-action 'none'; frame-ancestors 'none'; style-src 'sha256-");
    rc |= base64_encode((struct str){(const char *)digest.bytes, sizeof digest.bytes}, header);
    return rc | buf_append_text(header, "'\r\n");
}

static bool ends_sentence(struct str text) {
    size_t last = text.len - 1;
    while (last > 0 && ((unsigned char)text.ptr[last] & 0xc0) == 0x80) last--;
    return text_has(". ! ? … 。 ！ ？ ।", (struct str){text.ptr + last, text.len - last});
}

// Turns the detail of a refusal, which is not empty, into a sentence. A translation may have its own final mark.
static void put_sentence(struct page *page, const char *english) {
    const struct str text = str_of(language_text(page->language, english));
    const struct glyph first = glyph_next(text);
    char bytes[GLYPH_MAX_BYTES];
    const struct str capital = {bytes, glyph_encode(glyph_capital(first.character), bytes)};
    page->rc |= oauth_html_append(page->out, page_paragraph_tag(page, english), capital, "");
    page->rc |=
        oauth_html_append(page->out, "", str_of(text.ptr + first.len), ends_sentence(text) ? "\n" : ".\n");
}

// The page is shown under the site's origin, where Herald's style sheets are out of reach.
static int put_page(struct call *call, unsigned status, const char *text) {
    const char *title =
        status >= 500 ? TRANSLATABLE("Sign-in is unavailable") : TRANSLATABLE("Access denied");
    const struct str issuer = str_of(provider_issuer(call->worker));
    struct page page = page_begin(call);
    page_put(&page, "<title>", title, "</title>\n<style>" FORWARD_PAGE_STYLE "</style>\n");
    page_put(&page, "<main><h1>", title, "</h1>\n");
    put_sentence(&page, text);
    page_put(&page, "<p><a href=\"/\">", TRANSLATABLE("Try again"), "</a>\n");
    if (call->worker->settings.web == WEB_YES) {
        page.rc |= oauth_html_append(page.out, "<p><a href=\"", issuer, "/#my-apps\">");
        page_put(&page, "", TRANSLATABLE("My applications"), "</a>\n");
    }
    page.rc |= oauth_html_append(page.out, "<p><a href=\"", issuer, "/oauth/logout\">");
    page_put(&page, "", TRANSLATABLE("Sign out"), "</a>\n</main>\n</html>\n");
    return page.rc | put_page_policy(&call->worker->header);
}

static bool wants_page(const struct call *call) {
    if (call->conn->http.fault.status != 0) return false; // The headers could not be parsed.
    const struct forward_visit visit = site_read_visit(call);
    return forward_is_navigation(&visit);
}

enum step_result site_send_text(struct call *call, unsigned status, const char *text) {
    return site_send_with_header(call, status, "", text);
}

enum step_result site_send_with_header(struct call *call, unsigned status, const char *header,
                                       const char *text) {
    struct http_worker *worker = call->worker;
    bool is_page = wants_page(call);
    call_fresh(call);
    int rc =
        buf_append_text(&worker->header, "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n");
    rc |= buf_append_text(&worker->header, header);
    if (status == 405) rc |= buf_append_text(&worker->header, "Allow: GET, HEAD\r\n");
    if (status == 503) rc |= buf_append_text(&worker->header, "Retry-After: 1\r\n");
    rc |= is_page ? put_page(call, status, text) : buf_printf(&worker->body, "%s\n", text);
    if (rc != 0) call->conn->doomed = true;
    call_reply(call, status_for_proxy(call, status),
               is_page ? "text/html; charset=utf-8" : "text/plain; charset=utf-8");
    return STEP_OVER;
}

void site_refuse(struct call *call, unsigned status, const char *detail) {
    oauth_log_refusal(call, oauth_error_of_status(status, detail), STR(""));
    (void)site_send_text(call, status, detail);
}
