// Loads a user's groups and evaluates an application's claim rules. See user_claims.h.
#include "http/oauth/user_claims.h"

#include "http/worker.h"
#include "oauth/claim_rules.h"

// The rules that apply to a user.
struct applicable {
    bool is_member[APP_CLAIMS_MAX];
    bool copies_groups, gives_username;
};

static int find_applicable(struct store *store, const struct app_settings *app, const struct account *account,
                           struct applicable *rules, struct err *err) {
    struct str rest = app_claims_rules(&app->claims);
    struct app_claim rule;
    *rules = (struct applicable){0};
    for (size_t i = 0; i < APP_CLAIMS_MAX && app_claim_next(&rest, &rule); i++) {
        int found = uuid_is_nil(&rule.group) ? 1 : store_is_member(store, &rule.group, account, err);
        if (found < 0) return -1;
        if (found == 0) continue;
        rules->is_member[i] = true;
        rules->copies_groups |= rule.source == APP_CLAIM_GROUPS;
        rules->gives_username |= app_claim_gives_username(&rule);
    }
    return 0;
}

static bool add_group(struct str name, void *context) {
    json_put_str(context, NULL, name);
    return true;
}

static int write_all_groups(struct store *store, const struct account *account, struct buf *out,
                            struct err *err) {
    struct json_writer json = {.out = out};
    json_begin_array(&json, NULL);
    if (store_group_names_of(store, account, add_group, &json, err) < 0) return -1;
    json_end_array(&json);
    return json.failed ? err_set(err, ERR_MEMORY, "out of memory") : 0;
}

static int write_groups(struct http_worker *worker, const struct app_settings *app,
                        const struct account *account, const struct applicable *rules, struct buf *out,
                        struct err *err) {
    struct store *store = worker_store(worker);
    struct buf all = {0};
    if ((app->flags & APP_GROUPS_FROM_RULES) == 0) return write_all_groups(store, account, out, err);
    int rc = rules->copies_groups ? write_all_groups(store, account, &all, err) : 0;
    if (rc == 0 &&
        oauth_claim_rules_groups(&app->claims, rules->is_member, buf_str(&all), worker->parser, out) != 0)
        rc = err_set(err, ERR_MEMORY, "out of memory");
    buf_free(&all);
    return rc;
}

int oauth_load_groups(struct http_worker *worker, const struct app_settings *app,
                      const struct account *account, struct buf *out, struct err *err) {
    struct applicable rules;
    if (find_applicable(worker_store(worker), app, account, &rules, err) != 0) return -1;
    return write_groups(worker, app, account, &rules, out, err);
}

int oauth_load_user(struct call *call, unsigned scopes, struct oauth_user *user) {
    struct oauth_call *state = oauth_call_of(call);
    const struct account *account = &state->token.account;
    const struct app_settings *app = &state->app.settings;
    struct applicable rules;
    if (find_applicable(worker_store(call->worker), app, account, &rules, NULL) != 0) return -1;
    *user = (struct oauth_user){.uuid = account->uuid,
                                .login = account->login,
                                .name = account->name,
                                .attributes = account->attributes,
                                .verified_email = account->verified ? account->email : NULL,
                                .groups_from_rules = (app->flags & APP_GROUPS_FROM_RULES) != 0,
                                .username_from_rules = rules.gives_username};
    bool needs_groups = (scopes & SCOPE_GROUPS) != 0 || rules.copies_groups || user->groups_from_rules;
    if (needs_groups && write_groups(call->worker, app, account, &rules, &state->groups, NULL) != 0)
        return -1;
    user->groups = buf_str(&state->groups);
    int rc = oauth_claim_rules_write(&app->claims, rules.is_member, user, call->worker->parser,
                                     &state->rule_claims);
    user->rule_claims = buf_str(&state->rule_claims);
    return rc;
}
