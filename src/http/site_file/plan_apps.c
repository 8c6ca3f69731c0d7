// Plans the applications of a site file. Each body is read like that of a new application, so an omitted field has its
// default, and names and URLs are compared in their stored form. See site_entry.h.
#include "http/site_file/site_entry.h"

#include "http/apps/app_fields.h"
#include "http/server_private.h"
#include "wire/webhook.h"

#define APP_JSON_DEPTH (3 + APP_CLAIM_DEPTH_MAX)

#define HOSTS_REMOVED "its Linux hosts refuse all users of Herald after this change"
#define HOSTS_NEED_SECRET                                                                                    \
    "Linux hosts that lack the new secret refuse all users of Herald after this change, and the old secret " \
    "cannot return; give the hosts the new secret first (see \"Replacing the secret\" in "                   \
    "docs/admin/linux-logins.md)"

static bool same_uuids(const struct uuid *a, unsigned a_count, const struct uuid *b, unsigned b_count) {
    return a_count == b_count && memcmp(a, b, a_count * sizeof *a) == 0;
}

// `shown` is the stored application as the API describes it.
static void note_fields(struct site_entry *entry, const struct app_settings *a, const struct app_settings *b,
                        struct parser *parser, const struct value *shown) {
    const struct {
        const char *field;
        bool same;
    } fields[] = {
        {"display_name", strcmp(a->display_name, b->display_name) == 0},
        {"url", strcmp(a->url, b->url) == 0},
        {"forward", strcmp(a->forward, b->forward) == 0},
        {"allow_origin", strcmp(a->allowed_origins, b->allowed_origins) == 0},
        {"redirect_uris", strcmp(a->redirects, b->redirects) == 0},
        {"after_logout_uris", strcmp(a->after_logout, b->after_logout) == 0},
        {"groups", same_uuids(a->groups, a->group_count, b->groups, b->group_count)},
        {"scopes", a->scopes == b->scopes},
        {"account", uuid_equal(&a->account, &b->account)},
        {"rooms", a->rooms.applies == b->rooms.applies &&
                      same_uuids(a->rooms.rooms, a->rooms.count, b->rooms.rooms, b->rooms.count)},
        {"claims", str_equal(app_claims_rules(&a->claims), app_claims_rules(&b->claims))},
    };
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const struct value *value = value_member(shown, fields[i].field);
        struct buf was = {0};
        if (fields[i].same) continue;
        bool is_set =
            value != NULL && value_kind(value) != VALUE_NULL && value_write(parser, value, &was) == 0;
        site_note_json(entry, fields[i].field, is_set ? buf_str(&was) : STR("\"\""));
        buf_free(&was);
    }
    // Only servers use this URL, so it may contain a secret.
    if (strcmp(a->backchannel_logout, b->backchannel_logout) != 0)
        site_note_text(entry, "backchannel_logout_uri", NULL);
    for (size_t i = 0; i < sizeof app_flag_fields / sizeof *app_flag_fields; i++)
        if ((a->flags ^ b->flags) & app_flag_fields[i].flag)
            site_note_bool(entry, app_flag_fields[i].name, (a->flags & app_flag_fields[i].flag) != 0);
}

static bool note_differences(struct site_entry *entry, const struct app_server *server,
                             const struct app *before, const struct app *after) {
    struct buf text = {0};
    struct json_writer json = json_begin(&text);
    app_write(&json, server, before, "");
    struct parser *parser = json_end(&json) == 0 ? parser_open(text.len, APP_JSON_DEPTH) : NULL;
    const struct value *shown = parser != NULL ? value_read(parser, buf_str(&text), &entry->err) : NULL;
    bool noted = shown != NULL;
    if (noted) note_fields(entry, &before->settings, &after->settings, parser, shown);
    parser_close(parser);
    buf_free(&text);
    return noted || site_refuse_memory(entry);
}

// Only a new or changed application gets these warnings, as with the commands.
static bool warn_of_app(struct site_entry *entry, const struct app_server *server, const struct app *app) {
    if (planned_add_site(&entry->plan->planned, app->name, app->settings.forward) != 0)
        return site_refuse_memory(entry);
    return app_append_warnings(&entry->warnings, server, app, app->settings.rooms.count, true) == 0 ||
           app_refuse(entry->refusal, PROBLEM_STORAGE, "",
                      "the server cannot check the application; try again later");
}

static bool plan_settings(struct site_entry *entry, const struct app_server *server, const struct app *before,
                          const struct app_edit *edit) {
    struct buf stored = {0};
    if (app_settings_encode(&before->settings, &stored) != 0) return site_refuse_memory(entry);
    bool same = str_equal(buf_str(&stored), buf_str(&edit->encoded));
    buf_free(&stored);
    if (before->settings.flags & ~edit->app.settings.flags & APP_UNIX) site_warn(entry, HOSTS_REMOVED);
    struct change change = {.kind = CHANGE_APP_MODIFY,
                            .uuid = before->uuid,
                            .expects = true,
                            .expected = before->version,
                            .value = buf_str(&edit->encoded)};
    return same || (note_differences(entry, server, before, &edit->app) &&
                    site_add_step(entry, &change, "changed", NULL) && warn_of_app(entry, server, &edit->app));
}

static bool plan_secret(struct site_entry *entry, const struct app *before,
                        const struct secret_digest *secret) {
    struct change change = {.kind = CHANGE_APP_SECRET, .uuid = before->uuid, .token = *secret};
    if (secret_equal(&before->secret, secret, sizeof *secret)) return true;
    site_note_text(entry, "client_secret", NULL);
    if (before->settings.flags & APP_UNIX) site_warn(entry, HOSTS_NEED_SECRET);
    return site_take_secret(entry, "client_secret", secret) &&
           site_add_step(entry, &change, "changed", NULL) && site_end_secret(entry, &before->secret);
}

static bool needs_secret(const struct app_settings *settings) {
    return !(settings->flags & APP_PUBLIC) &&
           (settings->redirects[0] != '\0' || !uuid_is_nil(&settings->account) ||
            settings->flags & (APP_DIRECTORY | APP_UNIX));
}

// The user can read whatever the application does with the account.
static bool check_account(struct site_entry *entry, const struct app *before) {
    struct account account;
    if (value_member(entry->body, "account") == NULL) return true;
    if (!site_find_account(entry, "account", &account)) return false;
    if (before != NULL && uuid_equal(&before->settings.account, &account.uuid)) return true;
    if (site_is_marked(entry, SITE_ONLY_DISABLED, SITE_BYTES(account.uuid)))
        return SITE_REFUSE(
            entry, "account",
            "this user's entry could mean another person; choose another account, or first change "
            "the name and address with herald user modify");
    return site_gate_gain(entry, &account);
}

// `before` is NULL for a new application.
static bool plan_present(struct site_entry *entry, const struct app *before, struct app_edit *edit) {
    struct site_plan *plan = entry->plan;
    char issuer[HTTP_HOME_SIZE];
    struct app_server server = app_server_describe(plan->server, plan->store, issuer);
    const struct app_request request = {.parser = entry->parser, .body = entry->body};
    struct change change = {.kind = CHANGE_APP_ADD};
    bool has_secret = value_member(entry->body, "client_secret") != NULL;
    server.planned = &plan->planned;
    (void)str_copy(entry->name, edit->app.name, sizeof edit->app.name);
    if (!check_account(entry, before) || !app_prepare(&server, &request, edit, &change, entry->refusal))
        return false;
    if (!has_secret && needs_secret(&edit->app.settings))
        return SITE_REFUSE(entry, "client_secret",
                           "this application needs a secret; supply its current secret, or create one with: "
                           "openssl rand -hex 32");
    if (before == NULL && !site_take_secret(entry, "client_secret", &change.token)) return false;
    if (before == NULL)
        return plan->apps++ < APPS_MOST
                   ? site_add_step(entry, &change, "created", NULL) && warn_of_app(entry, &server, &edit->app)
                   : SITE_REFUSE(entry, "", "the limit is %d applications; delete one first", APPS_MOST);
    if (strcmp(before->name, edit->app.name) != 0)
        return SITE_REFUSE(entry, "", "the name is the client ID, so its case cannot change; write %s",
                           before->name);
    return plan_settings(entry, &server, before, edit) &&
           (!has_secret || plan_secret(entry, before, &change.token));
}

static bool plan_absent(struct site_entry *entry, const struct app *app) {
    entry->plan->apps--;
    if (app->settings.flags & APP_UNIX) site_warn(entry, HOSTS_REMOVED);
    if (planned_add_site(&entry->plan->planned, app->name, "") != 0) return site_refuse_memory(entry);
    return site_add_step(entry, &(struct change){.kind = CHANGE_APP_DELETE, .uuid = app->uuid}, "deleted",
                         NULL) &&
           site_end_secret(entry, &app->secret);
}

bool site_plan_app(struct site_entry *entry) {
    struct app before;
    if (!app_name_valid(entry->name)) return SITE_REFUSE(entry, "", WEBHOOK_NAME_RULE);
    int found = store_app_named(entry->plan->store, entry->name, &before, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    if (entry->absent) return found == 0 || plan_absent(entry, &before);
    struct app_edit edit = {0};
    bool planned = plan_present(entry, found == 1 ? &before : NULL, &edit);
    app_edit_fini(&edit);
    return planned;
}
