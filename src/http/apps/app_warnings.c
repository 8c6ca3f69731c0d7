// Finds the problems in the setup of an application, which is stored or planned by a site file. See app_admin.h.
#include "http/apps/app_reading.h"

#include "http/apps/app_fields.h"
#include "oauth/redirect.h"
#include "store/directory/guests.h"
#include "store/directory/privacy.h"

#include <stdio.h>
#include <string.h>

#define ACCOUNTS_EXAMINED 50000u // The search for unverified addresses runs on an event loop.
#define VISITORS_EXAMINED 1000u  // So does the search for self-registered accounts.

struct warnings {
    struct buf *lines;
    struct store *store;
    const struct planned *planned;
    bool failed;
};

static void warn_if(struct warnings *out, bool applies, const char *warning) {
    if (applies && buf_printf(out->lines, "%s\n", warning) != 0) out->failed = true;
}

static bool note_found(struct warnings *out, int found) {
    out->failed |= found < 0;
    return found == 1;
}

// A site file can name only groups and accounts that exist after its run.
static bool group_exists(struct warnings *out, const struct uuid *uuid) {
    struct group group;
    return out->planned != NULL || note_found(out, store_group(out->store, uuid, &group, NULL));
}

static bool admits_somebody(struct warnings *out, const struct app_settings *settings) {
    struct account account;
    for (unsigned i = 0; i < settings->group_count; i++)
        if (group_exists(out, &settings->groups[i])) return true;
    return !uuid_is_nil(&settings->account) &&
           (out->planned != NULL ||
            note_found(out, store_find_uuid(out->store, &settings->account, &account, NULL, NULL)));
}

// Reads the next rule that is for everybody or for a group that still exists.
static bool next_rule(struct warnings *out, struct str *rules, struct app_claim *rule) {
    while (app_claim_next(rules, rule))
        if (uuid_is_nil(&rule->group) || group_exists(out, &rule->group)) return true;
    return false;
}

enum { RULES_FOR_GROUPS = 1, RULES_FOR_OTHERS = 2 };

// Returns the claims that have rules, as RULES_FOR_...
static unsigned find_rules(struct warnings *out, const struct app_claims *claims) {
    struct str rules = app_claims_rules(claims);
    unsigned found = 0;
    for (struct app_claim rule; next_rule(out, &rules, &rule);)
        found |= strcmp(rule.name, GROUPS_CLAIM) == 0 ? RULES_FOR_GROUPS : RULES_FOR_OTHERS;
    return found;
}

static void warn_of_server(struct warnings *out, const struct app_server *server, const struct app *app) {
    const struct http_settings *settings = server->settings;
    unsigned flags = app->settings.flags;
    bool uses_oauth = app->settings.redirects[0] != '\0' || !uuid_is_nil(&app->settings.account);
    bool lacks_issuer = settings->address[0] == '\0'
                            ? !address_is_loopback(&settings->listen)
                            : app_uri_problem(str_of(settings->address), false) != NULL;
    warn_if(out, uses_oauth && lacks_issuer,
            "OpenID Connect needs the server's public https URL; set the option address, such as "
            "https://id.example.org, to the same value on all nodes");
    // A site beyond loopback would send its visitors to the loopback address of their own machines.
    bool is_unreachable = settings->address[0] == '\0' && !oauth_uri_is_local(str_of(app->settings.forward));
    warn_if(out, app->settings.forward[0] != '\0' && (lacks_issuer ? !uses_oauth : is_unreachable),
            "forward authentication needs the server's public https URL; set the option address, such as "
            "https://id.example.org, to the same value on all nodes");
    warn_if(
        out, app_site_is_on_own_host(&app->settings, server->issuer),
        "the protected site has Herald's own host name, so it receives Herald's session cookie; give one of "
        "the two another host name");
    warn_if(out, settings->tls_self_signed,
            "applications will not trust the certificate of tls = auto; use a certificate from a certificate "
            "authority, or a reverse proxy that has one");
    warn_if(out, flags & APP_EVERYONE && settings->registration == REGISTRATION_OPEN,
            "registration is open, so anybody can create an account, claim any unused name and get into this "
            "application; let only a group sign in, or remove the option open");
    warn_if(out, flags & (APP_DIRECTORY | APP_UNIX) && settings->ldap_port == 0,
            "this server does not listen for LDAP; set the option ldap, such as 0.0.0.0:636");
    warn_if(out, flags & APP_UNIX && settings->tls == NULL,
            "Linux hosts need LDAPS, but this server has no certificate; set tls = file, tls_certificate and "
            "tls_key");
}

static void warn_of_users(struct warnings *out, int count, bool is_exact, const char *what) {
    char warning[320];
    (void)snprintf(warning, sizeof warning, "%s%d %s %s", is_exact ? "" : "at least ", count,
                   count == 1 ? "user who can sign in has" : "users who can sign in have", what);
    warn_if(out, count > 0, warning);
}

struct address_counts {
    struct warnings *out;
    struct app app; // without its own account, which store_app_unverified does not count
    int all, with_address;
};

static int add_if_unverified(struct address_counts *counts, const struct planned *planned,
                             const struct account *account, int sign) {
    int admits =
        account->verified ? 0 : planned_app_admits(planned, counts->out->store, &counts->app, account, NULL);
    if (admits != 1) return admits;
    counts->all += sign;
    if (account->email[0] != '\0') counts->with_address += sign;
    return 0;
}

static int count_planned_account(const struct account *before, const struct account *after, void *context) {
    struct address_counts *counts = context;
    if (before != NULL && add_if_unverified(counts, NULL, before, -1) != 0) return -1;
    return add_if_unverified(counts, counts->out->planned, after, 1);
}

static void warn_of_addresses(struct warnings *out, const struct app *app) {
    uint64_t accounts = 0;
    if (app->settings.redirects[0] == '\0' && !(app->settings.flags & APP_DIRECTORY)) return;
    struct address_counts counts = {.out = out, .app = *app};
    counts.app.settings.account = (struct uuid){0};
    counts.all =
        store_app_unverified(out->store, &app->settings, ACCOUNTS_EXAMINED, &counts.with_address, NULL);
    out->failed |= counts.all < 0;
    int left_out = planned_each_account(out->planned, out->store, count_planned_account, &counts, NULL);
    out->failed |= left_out < 0 || (counts.all > 0 && store_count(out->store, &accounts, NULL) != 0);
    bool is_exact = accounts <= ACCOUNTS_EXAMINED && left_out == 0;
    if (out->failed) return;
    warn_of_users(out, counts.with_address, is_exact,
                  "an unverified e-mail address, which applications do not receive; mark it as verified "
                  "under Users in the web UI, or with herald user modify LOGIN --email-verified yes");
    warn_of_users(out, counts.all - counts.with_address, is_exact,
                  "no e-mail address; add one if the application requires it");
}

struct admitted_visitors {
    const struct warnings *out;
    const struct app *app;
    unsigned count;
    char first[LOGIN_MAX_BYTES + 1];
};

static bool count_visitor(const struct account *stored, void *context) {
    struct admitted_visitors *found = context;
    const struct warnings *out = found->out;
    struct account account = *stored;
    if (out->planned != NULL)
        (void)planned_account(out->planned, out->store, str_of(stored->login), &account, NULL);
    if (!account.admin && planned_app_admits(out->planned, out->store, found->app, &account, NULL) == 1 &&
        found->count++ == 0)
        str_copy(str_of(account.login), found->first, sizeof found->first);
    return true;
}

// An import that ran before the application existed had no reason to refuse these accounts.
static void warn_of_chosen_logins(struct warnings *out, const struct app *app, enum creator creator) {
    struct admitted_visitors found = {.out = out, .app = app};
    char warning[LOGIN_MAX_BYTES + 200];
    uint64_t all;
    if (app->settings.flags & APP_EVERYONE || app->settings.group_count == 0) return;
    out->failed |=
        store_created_by(out->store, creator, &all, VISITORS_EXAMINED, count_visitor, &found, NULL) < 0;
    if (out->failed || found.count == 0) return;
    bool by_link = creator == CREATOR_LINK;
    (void)snprintf(warning, sizeof warning, "%s%u %s%s %s, can sign in; %s",
                   all > VISITORS_EXAMINED ? "at least " : "", found.count,
                   by_link ? "invited user" : "self-registered account",
                   found.count == 1 ? "," : "s, such as", found.first,
                   by_link ? "users of sign-up links choose their logins, so check that none matches another "
                             "person's account in the application"
                           : "check that each such account belongs to the right person");
    warn_if(out, true, warning);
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

static void warn_of_overridden_rule(struct warnings *out, const struct app_claims *claims) {
    struct str rules = app_claims_rules(claims), earlier = {rules.ptr, 0};
    char warning[APP_CLAIM_NAME_MAX + 200];
    for (struct app_claim rule; next_rule(out, &rules, &rule); earlier.len = claims->len - rules.len) {
        if (!is_overridden(earlier, &rule)) continue;
        (void)snprintf(
            warning, sizeof warning,
            "a rule for the claim %s never applies, because an earlier rule matches first; remove the "
            "claim's rules, and add the most specific rule first",
            rule.name);
        warn_if(out, true, warning);
        return;
    }
}

static void warn_of_settings(struct warnings *out, const struct app_settings *settings, bool admits_any,
                             unsigned rules) {
    bool has_token_rules = settings->forward[0] != '\0' ? (rules & RULES_FOR_OTHERS) != 0 : rules != 0;
    bool gets_tokens = settings->redirects[0] != '\0' || !uuid_is_nil(&settings->account);
    bool has_other_use = settings->forward[0] != '\0' || settings->flags & (APP_DIRECTORY | APP_UNIX);
    bool directory = (settings->flags & APP_DIRECTORY) != 0, everyone = (settings->flags & APP_EVERYONE) != 0;
    warn_if(
        out, directory && !everyone,
        "the groups restrict this application only if it searches for the user before it binds; if it binds "
        "directly, it also accepts the users of other LDAP applications");
    warn_if(out, directory && everyone && note_found(out, store_has_enabled_guests(out->store, NULL)),
            "guests stay out of this application only if it searches for the user before it binds; if it "
            "binds directly, it also accepts the guests of other LDAP applications");
    warn_if(out, !gets_tokens && !has_other_use,
            "nobody can sign in yet, because the application has no redirect URI");
    warn_if(out, !gets_tokens && has_other_use && (has_token_rules || settings->scopes != 0),
            "claim rules and scopes apply only to OpenID Connect; remove them, or add a redirect URI");
    warn_if(out, strchr(settings->redirects, '*') != NULL || strchr(settings->after_logout, '*') != NULL,
            "* is not a wildcard, because redirect and after-logout URIs must match exactly; register each "
            "complete URI that the application sends");
    warn_if(out, !everyone && !admits_any,
            "the application admits nobody, because its groups or its account were deleted; use --group "
            "GROUP, --everyone or --account LOGIN");
}

static void warn_of_guest_account(struct warnings *out, const struct app_settings *settings) {
    struct account account;
    if (out->planned != NULL || uuid_is_nil(&settings->account)) return;
    warn_if(out,
            note_found(out, store_find_uuid(out->store, &settings->account, &account, NULL, NULL)) &&
                account.guest,
            "the application gets no token for its account, which has become a guest; choose another account "
            "with --account LOGIN");
}

static void warn_of_rooms(struct warnings *out, const struct room_limit *limit, unsigned existing) {
    warn_if(out, limit->applies && existing == 0,
            "the application cannot use any room, because its list of rooms is empty or they were deleted; "
            "name a room in the web UI, or with --room ROOM");
}

static void warn_of_chosen_groups(struct warnings *out, const struct app_settings *settings, unsigned rules) {
    warn_if(out, (rules & RULES_FOR_GROUPS) == 0,
            "the application gets no groups, because it has no rule for the claim groups; add a rule, or "
            "send all groups by turning off \"Groups only from rules\" in the web UI or with herald app "
            "modify NAME --unset groups-from-rules");
    warn_if(out,
            (settings->flags & (APP_DIRECTORY | APP_UNIX)) != 0 ||
                (settings->flags & APP_STREAM && !settings->rooms.applies),
            "rules for the claim groups do not hide groups in LDAP or the messaging API; turn off that "
            "access if the application must not see them");
}

static void warn_of_same_site(struct warnings *out, const struct app *app) {
    char other[APP_NAME_MAX + 1], warning[APP_NAME_MAX + 200];
    if (app->settings.forward[0] == '\0' ||
        !note_found(out, planned_same_site(out->planned, out->store, app, other, NULL)))
        return;
    (void)snprintf(warning, sizeof warning,
                   "the application %s protects the same site, but only the application that the reverse "
                   "proxy names decides who can sign in; delete the one that it does not name",
                   other);
    warn_if(out, true, warning);
}

int app_append_warnings(struct buf *lines, const struct app_server *server, const struct app *app,
                        unsigned rooms, bool is_detailed) {
    const struct app_settings *settings = &app->settings;
    struct warnings out = {.lines = lines, .store = server->store, .planned = server->planned};
    unsigned rules = find_rules(&out, &settings->claims);
    warn_of_server(&out, server, app);
    warn_of_settings(&out, settings, admits_somebody(&out, settings), rules);
    warn_of_guest_account(&out, settings);
    if (settings->flags & APP_STREAM) warn_of_rooms(&out, &settings->rooms, rooms);
    if (settings->flags & APP_GROUPS_FROM_RULES) warn_of_chosen_groups(&out, settings, rules);
    warn_of_overridden_rule(&out, &settings->claims);
    if (is_detailed) {
        warn_of_same_site(&out, app);
        warn_of_addresses(&out, app);
        warn_of_chosen_logins(&out, app, CREATOR_SELF);
        warn_of_chosen_logins(&out, app, CREATOR_LINK);
    }
    return out.failed ? -1 : 0;
}
