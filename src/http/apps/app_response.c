// Writes an application as JSON, with the values that its admin copies and with warnings. See app_admin.h.
#include "http/apps/app_admin.h"

#include "http/apps/app_fields.h"
#include "http/apps/app_reading.h"
#include "http/ops/privacy.h"
#include "http/server_private.h"
#include "oauth/redirect.h"
#include "store/directory/privacy.h"

#include <stdio.h>
#include <string.h>

#define ACCOUNTS_EXAMINED 50000u // The search for unverified addresses runs on an event loop.
#define VISITORS_EXAMINED 1000u  // So does the search for self-registered accounts.

struct app_server app_server_describe(const struct http_server *server, struct store *store,
                                      char issuer[HTTP_HOME_SIZE]) {
    issuer[0] = '\0';
    if (server->listener != NULL || server->settings.address[0] != '\0') http_server_home(server, issuer);
    return (struct app_server){.store = store, .settings = privacy_settings(server), .issuer = issuer};
}

static void put_uris(struct json_writer *json, const char *name, const char *uris) {
    struct str rest = str_of(uris), uri;
    json_begin_array(json, name);
    while (text_line(&rest, &uri)) json_put_str(json, NULL, uri);
    json_end_array(json);
}

// Writes the groups and the account that still exist. Returns whether there are any.
static bool put_admitted(struct json_writer *json, struct store *store, const struct app_settings *settings) {
    struct account account;
    struct group group;
    bool any = false;
    json_begin_array(json, "groups");
    for (unsigned i = 0; i < settings->group_count; i++) {
        int found = store_group(store, &settings->groups[i], &group, NULL);
        if (found == 1) json_put_text(json, NULL, group.name);
        json->failed |= found < 0;
        any |= found == 1;
    }
    json_end_array(json);
    int found = store_find_uuid(store, &settings->account, &account, NULL, NULL);
    json_put_text(json, "account", found == 1 ? account.login : NULL);
    json->failed |= found < 0;
    return any || found == 1;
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

enum { RULES_FOR_GROUPS = 1, RULES_FOR_OTHERS = 2 };

// Returns the claims that have rules, as RULES_FOR_...
static unsigned put_rules(struct json_writer *json, struct store *store, const struct app_claims *claims) {
    struct str rules = app_claims_rules(claims);
    struct app_claim rule;
    struct group group;
    unsigned found = 0;
    if (!next_rule(json, store, &rules, &rule, &group)) return 0;
    json_begin_array(json, "claims");
    do {
        found |= strcmp(rule.name, GROUPS_CLAIM) == 0 ? RULES_FOR_GROUPS : RULES_FOR_OTHERS;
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
    return found;
}

static void put_scopes(struct json_writer *json, unsigned scopes) {
    json_begin_array(json, "scopes");
    for (size_t i = 0; i < sizeof app_default_scopes / sizeof *app_default_scopes; i++)
        if (scopes & app_default_scopes[i].scope) json_put_text(json, NULL, app_default_scopes[i].name);
    json_end_array(json);
}

static void put_site(struct json_writer *json, const struct app_settings *settings) {
    if (settings->forward[0] != '\0') json_put_text(json, "forward", settings->forward);
    if (settings->allowed_origins[0] != '\0') put_uris(json, "allow_origin", settings->allowed_origins);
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

// --- warnings ----------------------------------------------------------------------------------------------

static void warn_if(struct json_writer *json, bool applies, const char *warning) {
    if (applies) json_put_text(json, NULL, warning);
}

static void warn_of_server(struct json_writer *json, const struct app_server *server, const struct app *app) {
    const struct http_settings *settings = server->settings;
    unsigned flags = app->settings.flags;
    bool uses_oauth = app->settings.redirects[0] != '\0' || !uuid_is_nil(&app->settings.account);
    bool lacks_issuer = settings->address[0] == '\0'
                            ? !address_is_loopback(&settings->listen)
                            : app_uri_problem(str_of(settings->address), false) != NULL;
    warn_if(json, uses_oauth && lacks_issuer,
            "OpenID Connect needs the server's public https URL; set the option address, such as "
            "https://id.example.org, to the same value on all nodes");
    // A site beyond loopback would send its visitors to the loopback address of their own machines.
    bool is_unreachable = settings->address[0] == '\0' && !oauth_uri_is_local(str_of(app->settings.forward));
    warn_if(json, app->settings.forward[0] != '\0' && (lacks_issuer ? !uses_oauth : is_unreachable),
            "forward authentication needs the server's public https URL; set the option address, such as "
            "https://id.example.org, to the same value on all nodes");
    warn_if(
        json, app_site_is_on_own_host(&app->settings, server->issuer),
        "the protected site has Herald's own host name, so it receives Herald's session cookie; give one of "
        "the two another host name");
    warn_if(json, settings->tls_self_signed,
            "applications will not trust the certificate of tls = auto; use a certificate from a certificate "
            "authority, or a reverse proxy that has one");
    warn_if(
        json, flags & APP_EVERYONE && settings->registration == REGISTRATION_OPEN,
        "registration is open, so anybody can create an account, claim any unused name and get into this "
        "application; let only a group sign in, or make the server private under Settings in the web UI or "
        "with herald admin private on");
    warn_if(json, flags & (APP_DIRECTORY | APP_UNIX) && settings->ldap_port == 0,
            "this server does not listen for LDAP; set the option ldap, such as 0.0.0.0:636");
    warn_if(json, flags & APP_UNIX && settings->tls == NULL,
            "Linux hosts need LDAPS, but this server has no certificate; set tls = file, tls_certificate and "
            "tls_key");
}

static void warn_of_users(struct json_writer *json, int count, bool is_exact, const char *what) {
    char warning[320];
    (void)snprintf(warning, sizeof warning, "%s%d %s %s", is_exact ? "" : "at least ", count,
                   count == 1 ? "user who can sign in has" : "users who can sign in have", what);
    warn_if(json, count > 0, warning);
}

static void warn_of_addresses(struct json_writer *json, struct store *store, const struct app *app) {
    uint64_t accounts = 0;
    int unverified;
    if (app->settings.redirects[0] == '\0' && !(app->settings.flags & APP_DIRECTORY)) return;
    int count = store_app_unverified(store, &app->settings, ACCOUNTS_EXAMINED, &unverified, NULL);
    json->failed |= count < 0 || (count > 0 && store_count(store, &accounts, NULL) != 0);
    if (count <= 0) return;
    warn_of_users(json, unverified, accounts <= ACCOUNTS_EXAMINED,
                  "an unverified e-mail address, which applications do not receive; mark it as verified "
                  "under Users in the web UI, or with herald user modify LOGIN --email-verified yes");
    warn_of_users(json, count - unverified, accounts <= ACCOUNTS_EXAMINED,
                  "no e-mail address; add one if the application requires it");
}

struct admitted_visitors {
    struct store *store;
    const struct app *app;
    unsigned count;
    char first[LOGIN_MAX_BYTES + 1];
};

static bool count_visitor(const struct account *account, void *context) {
    struct admitted_visitors *found = context;
    if (!account->admin && store_app_admits(found->store, found->app, account, NULL) == 1 &&
        found->count++ == 0)
        str_copy(str_of(account->login), found->first, sizeof found->first);
    return true;
}

// An import that ran before the application existed had no reason to refuse these accounts.
static void warn_of_self_registered(struct json_writer *json, struct store *store, const struct app *app) {
    struct admitted_visitors found = {.store = store, .app = app};
    char warning[LOGIN_MAX_BYTES + 160];
    uint64_t all;
    if (app->settings.flags & APP_EVERYONE || app->settings.group_count == 0) return;
    json->failed |=
        store_created_by(store, CREATOR_SELF, &all, VISITORS_EXAMINED, count_visitor, &found, NULL) < 0;
    if (json->failed || found.count == 0) return;
    (void)snprintf(
        warning, sizeof warning,
        "%s%u self-registered account%s %s, can sign in; check that each such account belongs to the right "
        "person",
        all > VISITORS_EXAMINED ? "at least " : "", found.count, found.count == 1 ? "," : "s, such as",
        found.first);
    json_put_text(json, NULL, warning);
}

static bool gives_array(const struct app_claim *rule) {
    return rule->source == APP_CLAIM_GROUPS || (rule->source == APP_CLAIM_VALUE && rule->value.ptr[0] == '[');
}

// Returns whether an earlier rule decides the claim for every user to whom `rule` applies.
static bool is_overridden(struct str earlier_rules, const struct app_claim *rule) {
    for (struct app_claim earlier; app_claim_next(&earlier_rules, &earlier);) {
        // A rule for the e-mail address does not match users without a verified address.
        if (strcmp(earlier.name, rule->name) != 0 || earlier.source == APP_CLAIM_EMAIL) continue;
        if (gives_array(&earlier) && gives_array(rule)) return false;
        if (uuid_is_nil(&earlier.group) || memcmp(&earlier.group, &rule->group, sizeof rule->group) == 0)
            return true;
    }
    return false;
}

static void warn_of_overridden_rule(struct json_writer *json, struct store *store,
                                    const struct app_claims *claims) {
    struct str rules = app_claims_rules(claims), earlier = {rules.ptr, 0};
    char warning[APP_CLAIM_NAME_MAX + 200];
    struct group group;
    for (struct app_claim rule; next_rule(json, store, &rules, &rule, &group);
         earlier.len = claims->len - rules.len) {
        if (!is_overridden(earlier, &rule)) continue;
        (void)snprintf(
            warning, sizeof warning,
            "a rule for the claim %s never applies, because an earlier rule matches first; remove the "
            "claim's rules, and add the most specific rule first",
            rule.name);
        json_put_text(json, NULL, warning);
        return;
    }
}

static void warn_of_settings(struct json_writer *json, const struct app_settings *settings, bool admits_any,
                             unsigned rules) {
    bool has_token_rules = settings->forward[0] != '\0' ? (rules & RULES_FOR_OTHERS) != 0 : rules != 0;
    bool gets_tokens = settings->redirects[0] != '\0' || !uuid_is_nil(&settings->account);
    bool has_other_use = settings->forward[0] != '\0' || settings->flags & (APP_DIRECTORY | APP_UNIX);
    bool directory = (settings->flags & APP_DIRECTORY) != 0, everyone = (settings->flags & APP_EVERYONE) != 0;
    warn_if(
        json, directory && !everyone,
        "the groups restrict this application only if it searches for the user before it binds; if it binds "
        "directly, it also accepts the users of other LDAP applications");
    warn_if(json, !gets_tokens && !has_other_use,
            "nobody can sign in yet, because the application has no redirect URI");
    warn_if(json, !gets_tokens && has_other_use && (has_token_rules || settings->scopes != 0),
            "claim rules and scopes apply only to OpenID Connect; remove them, or add a redirect URI");
    warn_if(json, strchr(settings->redirects, '*') != NULL || strchr(settings->after_logout, '*') != NULL,
            "* is not a wildcard, because redirect and after-logout URIs must match exactly; register each "
            "complete URI that the application sends");
    warn_if(json, !everyone && !admits_any,
            "the application admits nobody, because its groups or its account were deleted; use --group "
            "GROUP, --everyone or --account LOGIN");
}

static void warn_of_rooms(struct json_writer *json, const struct room_limit *limit, unsigned existing) {
    warn_if(json, !limit->applies,
            "the application's tokens cover all rooms of their user, including direct messages; limit them "
            "under \"Only in these rooms\" in the web UI, or with --room ROOM");
    warn_if(json, limit->applies && existing == 0,
            "the application cannot use any room, because its list of rooms is empty or they were deleted; "
            "name a room in the web UI, or with --room ROOM");
}

static void warn_of_chosen_groups(struct json_writer *json, const struct app_settings *settings,
                                  unsigned rules) {
    warn_if(json, (rules & RULES_FOR_GROUPS) == 0,
            "the application gets no groups, because it has no rule for the claim groups; add a rule, or "
            "send all groups by turning off \"Groups only from rules\" in the web UI or with herald app "
            "modify NAME --unset groups-from-rules");
    warn_if(json,
            (settings->flags & (APP_DIRECTORY | APP_UNIX)) != 0 ||
                (settings->flags & APP_STREAM && !settings->rooms.applies),
            "rules for the claim groups do not hide groups in LDAP or the messaging API; turn off that "
            "access if the application must not see them");
}

struct site_search {
    struct json_writer *json;
    const struct app *app;
};

static bool warn_if_same_site(const struct app *other, void *context) {
    const struct site_search *search = context;
    char warning[APP_NAME_MAX + 200];
    if (strcmp(other->settings.forward, search->app->settings.forward) != 0 ||
        strcmp(other->name, search->app->name) == 0)
        return true;
    (void)snprintf(warning, sizeof warning,
                   "the application %s protects the same site, but only the application that the reverse "
                   "proxy names decides who can sign in; delete the one that it does not name",
                   other->name);
    json_put_text(search->json, NULL, warning);
    return false;
}

// It cannot run while the applications are being listed, because both use the same statement.
static void warn_of_same_site(struct json_writer *json, struct store *store, const struct app *app) {
    struct site_search search = {json, app};
    if (app->settings.forward[0] != '\0' &&
        store_apps(store, 0, APPS_MOST, warn_if_same_site, &search, NULL) < 0)
        json->failed = true;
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
    put_uris(json, "redirect_uris", settings->redirects);
    put_uris(json, "after_logout_uris", settings->after_logout);
    bool admits_any = put_admitted(json, server->store, settings);
    for (size_t i = 0; i < sizeof app_flag_fields / sizeof *app_flag_fields; i++) {
        bool is_set = (settings->flags & app_flag_fields[i].flag) != 0;
        if (is_set || !app_flag_fields[i].only_if_set) json_put_bool(json, app_flag_fields[i].name, is_set);
    }
    put_site(json, settings);
    unsigned rooms = app_put_rooms(json, server->store, &settings->rooms, NULL);
    if (settings->scopes != 0) put_scopes(json, settings->scopes);
    unsigned rules = put_rules(json, server->store, &settings->claims);
    json_put_time(json, "created_at", app->created_ms);
    json_put_time(json, "modified_at", app->modified_ms);
    json_begin_array(json, "warnings");
    warn_of_server(json, server, app);
    warn_of_settings(json, settings, admits_any, rules);
    if (settings->flags & APP_STREAM) warn_of_rooms(json, &settings->rooms, rooms);
    if (settings->flags & APP_GROUPS_FROM_RULES) warn_of_chosen_groups(json, settings, rules);
    warn_of_overridden_rule(json, server->store, &settings->claims);
    if (is_detailed) warn_of_same_site(json, server->store, app);
    if (is_detailed) warn_of_addresses(json, server->store, app);
    if (is_detailed) warn_of_self_registered(json, server->store, app);
    json_end_array(json);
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
