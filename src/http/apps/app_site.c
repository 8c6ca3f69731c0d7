// Reads the fields about an application's site: where it is, what users call it, and how forward authentication
// protects it. See app_reading.h.
#include "http/apps/app_reading.h"

#include "oauth/redirect.h"

#include <stdio.h>
#include <string.h>

// Null clears a field, and so does the empty string.
static bool is_text_or_null(const struct value *value) {
    return value_kind(value) == VALUE_TEXT || value_kind(value) == VALUE_NULL;
}

bool app_site_is_on_own_host(const struct app_settings *settings, const char *issuer) {
    char own[APP_ORIGIN_MAX + 1];
    const char *scheme_end = strstr(issuer, "://");
    if (settings->forward[0] == '\0' || scheme_end == NULL || oauth_uri_is_local(str_of(settings->forward)))
        return false;
    const char *host = scheme_end + strlen("://");
    struct str site = {issuer, (size_t)(host - issuer) + strcspn(host, host[0] == '[' ? "/" : ":/")};
    if (site.ptr[site.len - 1] == '.') site.len--;
    return app_origin_parse(site, own) == NULL &&
           str_equal(app_origin_host(own), app_origin_host(settings->forward));
}

bool app_read_forward(const struct app_reading *reading, const struct value *value) {
    struct app_settings *settings = &reading->app->settings;
    struct str url = value_text(value);
    if (!is_text_or_null(value)) return app_refuse_field(reading, "the value must be one URL or null");
    settings->forward[0] = '\0';
    const char *problem = url.len > 0 ? app_origin_parse(url, settings->forward) : NULL;
    // Browsers send cookies to every port of a host.
    if (problem == NULL && app_site_is_on_own_host(settings, reading->server->issuer))
        problem =
            "this is Herald's own host name, so the site would receive Herald's session cookie; give the "
            "site a host name of its own";
    return problem == NULL || app_refuse_value(reading, url, problem);
}

static bool has_line(const char *lines, const char *wanted) {
    struct str rest = str_of(lines), line;
    while (text_line(&rest, &line))
        if (str_equal_text(line, wanted)) return true;
    return false;
}

bool app_read_allowed_origins(const struct app_reading *reading, const struct value *list) {
    char *origins = reading->app->settings.allowed_origins, origin[APP_ORIGIN_MAX + 1];
    struct value_walk walk = value_walk(list);
    if (!app_expect_texts(reading, list, "the value must be an array of origins")) return false;
    origins[0] = '\0';
    for (const struct value *item; (item = value_next(&walk)) != NULL;) {
        const char *problem = app_origin_parse(value_text(item), origin);
        if (problem != NULL) return app_refuse_value(reading, value_text(item), problem);
        if (has_line(origins, origin)) continue;
        size_t len = strlen(origins), room = APP_ORIGINS_MAX + 1 - len;
        if ((size_t)snprintf(origins + len, room, "%s\n", origin) >= room)
            return app_refuse_field(reading, "the limit is 1024 bytes for all of these origins together");
    }
    return true;
}

bool app_read_display_name(const struct app_reading *reading, const struct value *value) {
    char *name = reading->app->settings.display_name;
    struct str text = value_text(value);
    if (!is_text_or_null(value)) return app_refuse_field(reading, "the value must be a string or null");
    bool valid = str_copy(text, name, APP_DISPLAY_NAME_MAX + 1);
    for (size_t i = 0; i < text.len; i++) valid &= (unsigned char)text.ptr[i] >= ' ' && text.ptr[i] != 0x7f;
    if (!valid)
        return app_refuse_field(reading,
                                "the display name must have at most 128 bytes and no control characters");
    if (text.len > 0 && strspn(name, " ") == text.len)
        return app_refuse_field(reading, "the display name has only spaces; enter a name, or leave it out");
    return true;
}

// An error does not quote a confidential URL, because it may end up in the logs of other programs.
static bool read_web_url(const struct app_reading *reading, const struct value *value, bool is_confidential,
                         char out[APP_URL_MAX + 1]) {
    struct str url = value_text(value);
    if (!is_text_or_null(value)) return app_refuse_field(reading, "the value must be one URL or null");
    const char *problem = url.len > 0 ? app_url_problem(url) : NULL;
    if (problem != NULL)
        return is_confidential ? app_refuse_field(reading, problem) : app_refuse_value(reading, url, problem);
    return str_copy(url, out, APP_URL_MAX + 1);
}

bool app_read_url(const struct app_reading *reading, const struct value *value) {
    return read_web_url(reading, value, false, reading->app->settings.url);
}

bool app_read_logout_url(const struct app_reading *reading, const struct value *value) {
    return read_web_url(reading, value, true, reading->app->settings.backchannel_logout);
}

bool app_check_logout_url(const struct app_reading *reading) {
    const struct app_settings *settings = &reading->app->settings;
    struct str url = str_of(settings->backchannel_logout);
    if (url.len == 0) return true;
    struct app_reading of_field = *reading;
    of_field.field = "backchannel_logout_uri";
    if (settings->redirects[0] == '\0')
        return app_refuse_field(&of_field,
                                "--backchannel-logout applies only to OpenID Connect; add --redirect URI, or "
                                "remove the URL with --unset backchannel-logout");
    const char *problem = app_uri_problem(url, true);
    if (problem == NULL && !(settings->flags & APP_ALLOW_HTTP) && app_uri_problem(url, false) != NULL)
        problem = "http would expose logout tokens on the network; use https, or accept that risk with "
                  "--allow-http";
    return problem == NULL || app_refuse_field(&of_field, problem);
}

bool app_check_site(const struct app_reading *reading) {
    const struct app_settings *settings = &reading->app->settings;
    struct app_refusal *refusal = reading->refusal;
    if (settings->flags & APP_PASSWORDS && settings->forward[0] == '\0')
        return app_refuse(refusal, PROBLEM_FIELD, "app_passwords",
                          "--app-passwords applies only to a protected site; add --forward URL, or turn it "
                          "off with --unset app-passwords");
    if (settings->flags & APP_PASSWORDS && settings->flags & APP_SECOND_FACTOR)
        return app_refuse(refusal, PROBLEM_FIELD, "second_factor",
                          "an app password would bypass the second factor; use only one of --second-factor "
                          "and --app-passwords, and turn the other off with --unset");
    if (settings->forward[0] == '\0')
        return settings->allowed_origins[0] == '\0' ||
               app_refuse(refusal, PROBLEM_FIELD, "allow_origin",
                          "--allow-origin applies only to a protected site; add --forward URL, or remove the "
                          "origins with --unset allow-origin");
    const char *problem = app_uri_problem(str_of(settings->forward), (settings->flags & APP_ALLOW_HTTP) != 0);
    if (problem != NULL)
        return app_refuse(refusal, PROBLEM_FIELD, "forward", "\"%.120s\": %s", settings->forward, problem);
    if (settings->redirects[0] != '\0') return true;
    if (settings->flags & APP_PUBLIC)
        return app_refuse(refusal, PROBLEM_FIELD, "public",
                          "a protected site is not a public client; use --public only with --redirect");
    if (settings->flags & APP_STREAM && uuid_is_nil(&settings->account))
        return app_refuse(
            refusal, PROBLEM_FIELD, "stream",
            "a protected site gets no access tokens; use --stream only with --redirect or --account");
    return true;
}
