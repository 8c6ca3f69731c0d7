// Fills the server's values into sssd_setup.sh. See sssd_setup.h.
#include "http/apps/sssd_setup.h"

#include "http/apps/app_reading.h"

#include <assert.h>
#include <string.h>

#define PLACEHOLDER "app='' base='' default_server=''"
#define PLAIN       "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"

extern const char sssd_setup_script[]; // The build generates it from sssd_setup.sh.

static bool consists_of(const char *text, const char *characters) {
    return text[strspn(text, characters)] == '\0';
}

// Returns the reason why there is no script, or NULL. The values must need no escaping in bash or sssd.conf.
static const char *find_obstacle(const struct http_settings *settings, const struct app *app,
                                 const char *url) {
    if (!(app->settings.flags & APP_UNIX))
        return "this application is not for Linux hosts; change that with herald app modify NAME --unix";
    if (settings->ldap_port == 0 || settings->tls == NULL)
        return "Linux hosts need LDAPS; set the options ldap, tls, tls_certificate and tls_key";
    if (settings->address[0] == '\0' || !consists_of(url, PLAIN ":/[]"))
        return "Linux hosts need this server's host name; set the option address, such as "
               "https://id.example.org";
    if (!consists_of(settings->ldap_base, PLAIN "=, "))
        return "the script cannot use this ldap_base; use only ASCII letters, digits, spaces, dots, hyphens "
               "and underscores in its values";
    return NULL;
}

bool sssd_setup_write(struct buf *out, const struct app_server *server, const struct app *app,
                      struct app_refusal *refusal) {
    char url[APP_LDAP_URL_SIZE];
    app_ldap_url(server, url);
    const char *obstacle = find_obstacle(server->settings, app, url);
    if (obstacle != NULL) return app_refuse(refusal, PROBLEM_NO_ROUTE, "", "%s", obstacle);
    const char *place = strstr(sssd_setup_script, PLACEHOLDER);
    assert(place != NULL);
    if (buf_printf(out, "%.*sapp='%s' base='%s' default_server='%s'%s", (int)(place - sssd_setup_script),
                   sssd_setup_script, app->name, server->settings->ldap_base, url,
                   place + strlen(PLACEHOLDER)) != 0)
        return app_refuse(refusal, PROBLEM_BUSY, "", "the server is out of memory; try again later");
    return true;
}
