// Writes an application as JSON, with the values that its admin copies and with warnings. See app_admin.h.
#include "http/apps/app_admin.h"

#include "http/apps/app_fields.h"
#include "http/apps/app_reading.h"
#include "http/server_private.h"

#include <stdio.h>
#include <string.h>

struct app_server app_server_describe(const struct http_server *server, struct store *store,
                                      char issuer[HTTP_HOME_SIZE]) {
    issuer[0] = '\0';
    if (server->listener != NULL || server->settings.address[0] != '\0') http_server_home(server, issuer);
    return (struct app_server){.store = store, .settings = &server->settings, .issuer = issuer};
}

static void put_lines(struct json_writer *json, const char *name, struct str rest) {
    json_begin_array(json, name);
    for (struct str line; text_line(&rest, &line);) json_put_str(json, NULL, line);
    json_end_array(json);
}

// Writes the groups and the account that still exist.
static void put_admitted(struct json_writer *json, struct store *store, const struct app_settings *settings) {
    struct account account;
    struct group group;
    json_begin_array(json, "groups");
    for (unsigned i = 0; i < settings->group_count; i++) {
        int found = store_group(store, &settings->groups[i], &group, NULL);
        if (found == 1) json_put_text(json, NULL, group.name);
        json->failed |= found < 0;
    }
    json_end_array(json);
    int found = store_find_uuid(store, &settings->account, &account, NULL, NULL);
    json_put_text(json, "account", found == 1 ? account.login : NULL);
    json->failed |= found < 0;
}

// Reads the next rule whose group still exists. The group's name is empty if the rule is for everybody.
static bool next_rule(struct json_writer *json, struct store *store, struct str *rules,
                      struct app_claim *rule, struct group *group) {
    while (app_claim_next(rules, rule)) {
        group->name[0] = '\0';
        int found = uuid_is_nil(&rule->group) ? 1 : store_group(store, &rule->group, group, NULL);
        json->failed |= found < 0;
        if (found == 1) return true;
    }
    return false;
}

static void put_rules(struct json_writer *json, struct store *store, const struct app_claims *claims) {
    struct str rules = app_claims_rules(claims);
    struct app_claim rule;
    struct group group;
    if (!next_rule(json, store, &rules, &rule, &group)) return;
    json_begin_array(json, "claims");
    do {
        json_begin_object(json, NULL);
        json_put_text(json, "name", rule.name);
        if (rule.source == APP_CLAIM_VALUE)
            json_put_raw(json, "value", rule.value);
        else
            json_put_text(json, "from", app_claim_source_name(rule.source));
        if (group.name[0] != '\0') json_put_text(json, "group", group.name);
        json_end_object(json);
    } while (next_rule(json, store, &rules, &rule, &group));
    json_end_array(json);
}

static void put_scopes(struct json_writer *json, unsigned scopes) {
    json_begin_array(json, "scopes");
    for (size_t i = 0; i < sizeof app_default_scopes / sizeof *app_default_scopes; i++)
        if (scopes & app_default_scopes[i].scope) json_put_text(json, NULL, app_default_scopes[i].name);
    json_end_array(json);
}

static void put_site(struct json_writer *json, const struct app_settings *settings) {
    if (settings->forward[0] != '\0') json_put_text(json, "forward", settings->forward);
    if (settings->allowed_origins[0] != '\0')
        put_lines(json, "allow_origin", str_of(settings->allowed_origins));
    if (settings->display_name[0] != '\0') json_put_text(json, "display_name", settings->display_name);
    if (settings->url[0] != '\0') json_put_text(json, "url", settings->url);
    if (settings->backchannel_logout[0] != '\0')
        json_put_text(json, "backchannel_logout_uri", settings->backchannel_logout);
}

void app_ldap_url(const struct app_server *server, char url[APP_LDAP_URL_SIZE]) {
    url[0] = '\0';
    const char *authority = strstr(server->issuer, "://");
    if (server->settings->ldap_port == 0 || authority == NULL) return;
    const char *host = authority + 3;
    size_t len = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":/");
    (void)snprintf(url, APP_LDAP_URL_SIZE, "%s://%.*s:%u", server->settings->tls != NULL ? "ldaps" : "ldap",
                   (int)len, host, server->settings->ldap_port);
}

static void put_directory(struct json_writer *json, const struct app_server *server, const struct app *app) {
    char text[APP_NAME_MAX + sizeof server->settings->ldap_base + 16];
    (void)snprintf(text, sizeof text, "cn=%s,ou=apps,%s", app->name, server->settings->ldap_base);
    json_put_text(json, "bind_dn", text);
    json_put_text(json, "ldap_base", server->settings->ldap_base);
    char url[APP_LDAP_URL_SIZE];
    app_ldap_url(server, url);
    if (url[0] != '\0') json_put_text(json, "ldap_url", url);
}

// --- applications ------------------------------------------------------------------------------------------

static void put_app(struct json_writer *json, const struct app_server *server, const struct app *app,
                    const char *secret, bool is_detailed) {
    const struct app_settings *settings = &app->settings;
    json_put_text(json, "name", app->name);
    json_put_text(json, "client_id", app->name);
    if (secret[0] != '\0') json_put_text(json, "client_secret", secret);
    json_put_text(json, "issuer", server->issuer);
    if (settings->flags & (APP_DIRECTORY | APP_UNIX)) put_directory(json, server, app);
    put_lines(json, "redirect_uris", str_of(settings->redirects));
    put_lines(json, "after_logout_uris", str_of(settings->after_logout));
    put_admitted(json, server->store, settings);
    for (size_t i = 0; i < sizeof app_flag_fields / sizeof *app_flag_fields; i++)
        json_put_bool(json, app_flag_fields[i].name, (settings->flags & app_flag_fields[i].flag) != 0);
    put_site(json, settings);
    unsigned rooms = app_put_rooms(json, server->store, &settings->rooms, NULL);
    if (settings->scopes != 0) put_scopes(json, settings->scopes);
    put_rules(json, server->store, &settings->claims);
    json_put_time(json, "created_at", app->created_ms);
    json_put_time(json, "modified_at", app->modified_ms);
    struct buf warnings = {0};
    json->failed |= app_append_warnings(&warnings, server, app, rooms, is_detailed) != 0;
    put_lines(json, "warnings", buf_str(&warnings));
    buf_free(&warnings);
}

void app_write(struct json_writer *json, const struct app_server *server, const struct app *app,
               const char *secret) {
    put_app(json, server, app, secret, true);
}

struct app_list {
    struct json_writer *json;
    const struct app_server *server;
};

static bool add_app(const struct app *app, void *context) {
    const struct app_list *list = context;
    json_begin_object(list->json, NULL);
    put_app(list->json, list->server, app, "", false);
    json_end_object(list->json);
    return true;
}

int app_write_all(struct json_writer *json, const struct app_server *server, struct err *err) {
    struct app_list list = {json, server};
    json_begin_array(json, "apps");
    int count = store_apps(server->store, 0, APPS_MOST, add_app, &list, err);
    json_end_array(json);
    return count < 0 ? -1 : 0;
}
