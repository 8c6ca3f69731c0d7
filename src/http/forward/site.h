// What the files of forward authentication share: the visitor's request, the site's cookie, and the responses.
#pragma once

#include "http/forward/site_cache.h"
#include "http/oauth/endpoint.h"
#include "oauth/forward.h"
#include "oauth/forward_cookie.h"

static inline struct forward_site site_of(const struct app *app) {
    return (struct forward_site){&app->uuid, app->name, app->settings.forward};
}

struct forward_visit site_read_visit(const struct call *call);

// Finds the start cookie for `challenge`, or any start cookie if that is NULL. The result is empty if there is none.
struct str site_find_verifier(const struct call *call, const struct app *app,
                              const struct secret_digest *challenge);

// The user behind a valid cookie or app password.
struct site_user {
    struct str cached; // the header lines from the cache. If there are any, the other fields are not set.
    struct str cookie;
    char password_key[sizeof(struct secret_digest) +
                      sizeof(struct address_key)]; // `cookie` of an app password
    struct presented_token token;
    struct uuid session; // the browser session
    int64_t until_ms;    // when the cookie, its key, its grant or its session expires, or an extension is due
};

// Checks the site's cookie, and everything that it depends on. A valid cookie counts as a use of its session. The
// caller is a step, and passes on any result other than STEP_DONE. `cache` may be NULL.
enum step_result site_check_cookie(struct call *call, const struct app *app, const struct site_cache *cache,
                                   struct site_user *user, bool *valid);

// --- responses. Each function frees the call --------------------------------------------------------------
// Redirects, keeps the cookie in worker->header, and wipes `location`. `rc` is not 0 if building either has failed.
enum step_result site_redirect(struct call *call, int rc, struct buf *location);
// Sends a status other than 2xx, with an explanation for the visitor. A navigation gets it as a page.
enum step_result site_send_text(struct call *call, unsigned status, const char *text);
// Does the same with a further header line, which ends with CRLF.
enum step_result site_send_with_header(struct call *call, unsigned status, const char *header,
                                       const char *text);
// Calls site_send_text, and logs the refusal. It is the value of route.refuse.
void site_refuse(struct call *call, unsigned status, const char *detail);

// --- callback.c. Both expect the state of step_oauth_begin, with the application --------------------------
// Decrypts the visitor's first URL from the parameter `state`, or returns false. The keys must be loaded.
bool site_open_state(const struct call *call, struct str sealed, char url[OAUTH_URI_MAX + 1]);
extern const struct step site_callback_steps[];
