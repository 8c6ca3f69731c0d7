// `herald app`: administers the applications that use OpenID Connect, LDAP or forward authentication.
//
// Each action is one request, which goes to the control socket on the server's machine or to the HTTP API.
// Both take the same body and return the same result.
#include "cli/args.h"

#include "cli/manage/api.h"
#include "cli/manage/app_claim.h"
#include "cli/manage/control.h"
#include "render/plain.h"
#include "wire/app.h"
#include "wire/json_writer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

// --- options -----------------------------------------------------------------------------------------------

enum field_type { FIELD_LIST, FIELD_TEXT, FIELD_FLAG };

static const struct app_field {
    enum cli_option option;
    enum field_type type;
    const char *name; // in JSON
} fields[] = {
    {CLI_OPTION_display_name, FIELD_TEXT, "display_name"},
    {CLI_OPTION_app_url, FIELD_TEXT, "url"},
    {CLI_OPTION_forward, FIELD_TEXT, "forward"},
    {CLI_OPTION_allow_origin, FIELD_LIST, "allow_origin"},
    {CLI_OPTION_redirect, FIELD_LIST, "redirect_uris"},
    {CLI_OPTION_after_logout, FIELD_LIST, "after_logout_uris"},
    {CLI_OPTION_app_group, FIELD_LIST, "groups"},
    {CLI_OPTION_app_scope, FIELD_LIST, "scopes"},
    {CLI_OPTION_app_account, FIELD_TEXT, "account"},
    {CLI_OPTION_everyone, FIELD_FLAG, "everyone"},
    {CLI_OPTION_public_client, FIELD_FLAG, "public"},
    {CLI_OPTION_stream, FIELD_FLAG, "stream"},
    {CLI_OPTION_directory, FIELD_FLAG, "directory"},
    {CLI_OPTION_require_pkce, FIELD_FLAG, "require_pkce"},
    {CLI_OPTION_allow_http, FIELD_FLAG, "allow_http"},
    {CLI_OPTION_second_factor, FIELD_FLAG, "second_factor"},
};
#define FIELDS (sizeof fields / sizeof *fields)

// Returns the name of a field's option without its dashes, which is how --unset and `show` spell it.
static const char *label_of(const struct app_field *field) {
    return cli_option(field->option)->long_form + 2;
}

// Returns the first argument after the subcommand: an application's name, or the login to release.
static const char *name_of(const struct args *args) {
    return args->words[subcommand_length(args->subcommand)];
}

static bool is_unset(const struct args *args, const char *label) {
    for (size_t i = 0; i < args->listed_count; i++)
        if (args->listed[i].option == CLI_OPTION_unset && strcmp(args->listed[i].value, label) == 0)
            return true;
    return false;
}

static bool check_unset(const struct args *args, const char *label) {
    for (size_t i = 0; i < FIELDS; i++) {
        if (strcmp(label, label_of(&fields[i])) != 0) continue;
        if (args_listed(args, fields[i].option) == NULL) return true;
        say("--%s and --unset %s contradict each other; use only one", label, label);
        return false;
    }
    say("--unset needs the name of an option without its dashes, such as: --unset everyone");
    return false;
}

static bool check_once(const struct args *args, enum cli_option option) {
    size_t count = 0;
    for (size_t i = 0; i < args->listed_count; i++) count += args->listed[i].option == option;
    if (count > 1) say("%s takes only one value here; give it once", cli_option(option)->long_form);
    return count <= 1;
}

// The API clears these fields with an empty string, but an empty shell variable must not do that.
static bool check_not_empty(enum cli_option option, const char *value) {
    const char *name = cli_option(option)->long_form;
    if (value[0] == '\0')
        say("%s needs a value; to clear it, use: herald app modify NAME --unset %s", name, name + 2);
    return value[0] != '\0';
}

// Commas and spaces separate scopes. A value without any scope is sent as it is, and the server refuses it.
static void put_items(struct json_writer *json, enum cli_option option, const char *value) {
    const char *item = value + strspn(value, ", ");
    if (option != CLI_OPTION_app_scope || item[0] == '\0') {
        json_put_text(json, NULL, value);
        return;
    }
    while (item[0] != '\0') {
        size_t len = strcspn(item, ", ");
        json_put_str(json, NULL, (struct str){item, len});
        item += len + strspn(item + len, ", ");
    }
}

static void put_field(struct json_writer *json, const struct args *args, const struct app_field *field) {
    const char *value = args_listed(args, field->option);
    if (value == NULL && !is_unset(args, label_of(field))) return;
    if (field->type == FIELD_FLAG) json_put_bool(json, field->name, value != NULL);
    if (field->type == FIELD_TEXT) json_put_text(json, field->name, value);
    if (field->type != FIELD_LIST) return;
    json_begin_array(json, field->name);
    for (size_t i = 0; i < args->listed_count; i++)
        if (args->listed[i].option == field->option) put_items(json, field->option, args->listed[i].value);
    json_end_array(json);
}

// --- output ------------------------------------------------------------------------------------------------

static int add_label(struct buf *out, const char *label) {
    return buf_printf(out, "%s%-15s", out->len > 0 ? "\n" : "", label);
}

static int add_row(struct buf *out, const char *label, struct str value) {
    return value.len > 0 && (add_label(out, label) || plain_append(out, value));
}

static int add_field(struct buf *out, const struct app_field *field, const struct value *app) {
    const struct value *value = value_member(app, field->name), *item;
    struct value_walk walk = value_walk(value);
    int status = add_row(out, label_of(field), value_is_true(value) ? STR("yes") : value_text(value));
    while (!status && (item = value_next(&walk)) != NULL)
        status = add_row(out, label_of(field), value_text(item));
    return status;
}

static void say_warnings(const struct value *app) {
    struct value_walk walk = value_walk(value_member(app, "warnings"));
    for (const struct value *warning; (warning = value_next(&walk)) != NULL;)
        say("warning: %.*s", (int)value_text(warning).len, value_text(warning).ptr);
}

// Appends the values that an admin copies into the application's configuration.
static int add_credentials(struct buf *out, const struct value *app, bool as_json) {
    static const char *const names[] = {"client_id", "client_secret", "issuer", "bind_dn"};
    struct json_writer json = as_json ? json_begin(out) : (struct json_writer){0};
    int status = 0;
    for (size_t i = 0; i < sizeof names / sizeof *names && !status; i++) {
        struct str value = value_member_text(app, names[i]);
        if (!as_json)
            status = add_row(out, names[i], value);
        else if (value.len > 0)
            json_put_str(&json, names[i], value);
    }
    return as_json ? json_end(&json) : status;
}

// Such an application has no use for a client ID or a secret.
static bool is_only_a_site(const struct value *app) {
    return value_member(app, "forward") != NULL && value_count(value_member(app, "redirect_uris")) == 0 &&
           value_member_text(app, "account").len == 0 && !value_is_true(value_member(app, "directory"));
}

static bool admits_nobody(const struct value *app) {
    return value_count(value_member(app, "groups")) == 0 && !value_is_true(value_member(app, "everyone")) &&
           value_member_text(app, "account").len == 0;
}

// The response to an action, and the buffer for its output.
struct result {
    const struct args *args;
    struct parser *parser;
    const struct value *value;
    struct buf out;
};

static bool show_credentials(struct result *result) {
    bool has_secret = value_member(result->value, "client_secret") != NULL;
    bool shown = api_print(&result->out, add_credentials(&result->out, result->value, result->args->json));
    if (has_secret && (!shown || say_unread())) {
        say("the secret could not be printed; create another with: herald app secret %s",
            name_of(result->args));
        return false;
    }
    if (has_secret && !result->args->json)
        say("the secret is shown only once; copy it into the application now");
    say_warnings(result->value);
    return shown;
}

static int add_settings(struct result *result) {
    const struct value *app = result->value;
    struct value_walk rules = value_walk(value_member(app, "claims"));
    struct buf *out = &result->out;
    int status = is_only_a_site(app) ? add_row(out, "name", value_member_text(app, "name"))
                                     : add_credentials(out, app, false);
    if (!status) status = add_row(out, "ldap_url", value_member_text(app, "ldap_url"));
    for (size_t i = 0; i < FIELDS && !status; i++) status = add_field(out, &fields[i], app);
    if (!status && admits_nobody(app)) status = add_row(out, "admits", STR("nobody"));
    for (const struct value *rule; !status && (rule = value_next(&rules)) != NULL;)
        status = add_label(out, "claim") || claim_describe(out, result->parser, rule);
    return status;
}

static bool show_app(struct result *result) {
    struct buf *out = &result->out;
    bool shown = api_print(out, result->args->json ? value_write(result->parser, result->value, out)
                                                   : add_settings(result));
    say_warnings(result->value);
    return shown;
}

static bool show_details(struct result *result) {
    struct str name = value_member_text(result->value, "name");
    bool shown = show_app(result);
    if (!result->args->json && value_member(result->value, "forward") != NULL)
        say("to print the configuration for your reverse proxy: herald app show %.*s --proxy "
            "nginx|caddy|traefik",
            (int)name.len, name.ptr);
    return shown;
}

// The text keeps its lines and indentation, so it is refused if it could control the terminal.
static bool print_configuration(const struct args *args, struct str text) {
    bool is_plain = text.len > 0 && text.ptr[text.len - 1] == '\n';
    for (size_t i = 0; i < text.len; i++)
        is_plain &= (text.ptr[i] >= ' ' && text.ptr[i] <= '~') || text.ptr[i] == '\n' || text.ptr[i] == '\t';
    if (!is_plain) {
        say("the response is not a proxy's configuration; check that --server names a Herald server");
        return false;
    }
    struct buf out = {0};
    struct json_writer json = args->json ? json_begin(&out) : (struct json_writer){0};
    if (args->json) json_put_str(&json, "configuration", text);
    bool shown = api_print(&out, args->json ? json_end(&json) : buf_append(&out, text.ptr, text.len - 1));
    buf_free(&out);
    return shown;
}

static bool show_configuration(struct result *result) {
    return print_configuration(result->args, value_member_text(result->value, "configuration"));
}

static void say_proxy_step(const struct result *result, const char *step) {
    if (!result->args->json && args_listed(result->args, CLI_OPTION_forward) != NULL)
        say("next, %s: herald app show %s --proxy nginx|caddy|traefik", step, name_of(result->args));
}

static void warn_of_old_url(const struct args *args, const struct value *app) {
    struct str url = value_member_text(app, "url"), site = value_member_text(app, "forward");
    if (!args_listed(args, CLI_OPTION_forward) || args_listed(args, CLI_OPTION_app_url) || url.len == 0)
        return;
    if (url.len >= site.len && strncasecmp(url.ptr, site.ptr, site.len) == 0 &&
        (url.len == site.len || strchr("/?#", url.ptr[site.len]) != NULL))
        return;
    say("warning: the application's url is still %.*s; if the site has moved, change it with --url URL or "
        "remove it with --unset url",
        (int)url.len, url.ptr);
}

static bool show_added(struct result *result) {
    bool shown =
        !result->args->json && is_only_a_site(result->value) ? show_app(result) : show_credentials(result);
    say_proxy_step(result, "print the configuration for your reverse proxy");
    return shown;
}

static bool show_modified(struct result *result) {
    const struct args *args = result->args;
    const struct value *app = result->value;
    bool shown = show_app(result);
    bool uses_secret = args_listed(args, CLI_OPTION_redirect) || args_listed(args, CLI_OPTION_directory) ||
                       args_listed(args, CLI_OPTION_app_account);
    if (!args->json && uses_secret && value_member(app, "forward") &&
        !value_is_true(value_member(app, "public")))
        say("if the application has no client secret yet, create one with: herald app secret %s",
            name_of(args));
    warn_of_old_url(args, app);
    say_proxy_step(result, "update your reverse proxy with the new configuration");
    if (!args->json && is_unset(args, "forward"))
        say("next, update your reverse proxy: it refuses all requests for the site while it still asks "
            "Herald");
    return shown;
}

static bool show_rules(struct result *result) {
    struct value_walk walk = value_walk(value_member(result->value, "claims"));
    struct buf *out = &result->out;
    bool shown = true;
    for (const struct value *rule; shown && (rule = value_next(&walk)) != NULL;)
        shown = api_print(out, result->args->json ? value_write(result->parser, rule, out)
                                                  : claim_describe(out, result->parser, rule));
    return shown;
}

// Appends a line such as "wiki  staff, guests".
static int add_summary(struct buf *out, const struct value *app) {
    struct value_walk walk = value_walk(value_member(app, "groups"));
    struct str account = value_member_text(app, "account"), site = value_member_text(app, "forward");
    const char *separator = "  ";
    int status = plain_append(out, value_member_text(app, "name"));
    for (const struct value *group; !status && (group = value_next(&walk)) != NULL; separator = ", ")
        status = plain_append_after(out, separator, value_text(group));
    if (!status && value_is_true(value_member(app, "everyone"))) status = buf_append_text(out, "  everyone");
    if (!status && admits_nobody(app)) status = buf_append_text(out, "  admits nobody");
    if (!status && site.len > 0) status = plain_append_after(out, "  protects ", site);
    return status || (account.len > 0 && plain_append_after(out, "  acts as ", account));
}

static bool show_list(struct result *result) {
    struct value_walk walk = value_walk(value_member(result->value, "apps"));
    struct buf *out = &result->out;
    bool shown = true;
    for (const struct value *app; shown && (app = value_next(&walk)) != NULL;)
        shown = api_print(out,
                          result->args->json ? value_write(result->parser, app, out) : add_summary(out, app));
    return shown;
}

static bool show_done(struct result *result, const char *done, const char *name) {
    struct buf *out = &result->out;
    if (!result->args->json)
        return api_print(out, buf_append_text(out, done) || plain_append_after(out, " ", str_of(name)));
    struct json_writer json = json_begin(out);
    json_put_text(&json, done, name);
    return api_print(out, json_end(&json));
}

static bool show_deleted(struct result *result) {
    struct str site = value_member_text(result->value, "forward");
    bool shown = show_done(result, "deleted", name_of(result->args));
    if (!result->args->json && site.len > 0)
        say("next, remove %.*s from your reverse proxy, which now refuses all requests for it", (int)site.len,
            site.ptr);
    return shown;
}

static bool show_released(struct result *result) {
    return show_done(result, "released", name_of(result->args));
}

static bool show_rule_added(struct result *result) {
    bool shown = show_done(result, "added", claim_name(result->args));
    say_warnings(result->value);
    return shown;
}

static bool show_rules_removed(struct result *result) {
    return show_done(result, "removed", claim_name(result->args));
}

static bool show_rotated(struct result *result) {
    struct buf *out = &result->out;
    if (result->args->json) return api_print(out, value_write(result->parser, result->value, out));
    if (args_listed(result->args, CLI_OPTION_now) == NULL)
        return api_print(out, buf_append_text(out, "published a new key, which starts signing in two days"));
    say("all tokens are now invalid; restart the applications that cache keys");
    return api_print(out, buf_append_text(out, "replaced the keys"));
}

// --- actions -----------------------------------------------------------------------------------------------

// Over HTTP, BODY_SELECTION is sent as query parameters, and BODY_PROXY as the end of the path.
enum body { BODY_NONE, BODY_NEW_APP, BODY_CHANGES, BODY_ROTATION, BODY_RULE, BODY_SELECTION, BODY_PROXY };

static const struct action {
    const char *word, *command; // on the command line; on the control socket
    const char *method, *path;  // over HTTP; the name follows a path that ends with a slash
    const char *suffix;         // what follows the name in the path
    size_t words;               // 2 if a name follows the subcommand, and otherwise 1
    enum body body;
    bool (*show)(struct result *result);
} actions[] = {
    {"add", "app_add", "POST", "/v1/apps", "", 2, BODY_NEW_APP, show_added},
    {"list", "app_list", "GET", "/v1/apps", "", 1, BODY_NONE, show_list},
    {"show", "app_show", "GET", "/v1/apps/", "", 2, BODY_NONE, show_details},
    {"show", "app_proxy", "GET", "/v1/apps/", "/proxies/", 2, BODY_PROXY, show_configuration},
    {"modify", "app_modify", "PATCH", "/v1/apps/", "", 2, BODY_CHANGES, show_modified},
    {"secret", "app_secret", "POST", "/v1/apps/", "/secret", 2, BODY_NONE, show_credentials},
    {"delete", "app_delete", "DELETE", "/v1/apps/", "", 2, BODY_NONE, show_deleted},
    {"claim add", "app_claim_add", "POST", "/v1/apps/", "/claims", 2, BODY_RULE, show_rule_added},
    {"claim list", "app_show", "GET", "/v1/apps/", "", 2, BODY_NONE, show_rules},
    {"claim remove", "app_claim_remove", "DELETE", "/v1/apps/", "/claims", 2, BODY_SELECTION,
     show_rules_removed},
    {"rotate-key", "keys_rotate", "POST", "/v1/keys", "", 1, BODY_ROTATION, show_rotated},
    {"release", "login_release", "DELETE", "/v1/reserved-logins/", "", 2, BODY_NONE, show_released},
};

static bool is_about_a_rule(const struct action *action) {
    return action->body == BODY_RULE || action->body == BODY_SELECTION;
}

static bool check_proxy(const char *proxy) {
    if (strcmp(proxy, "nginx") == 0 || strcmp(proxy, "caddy") == 0 || strcmp(proxy, "traefik") == 0)
        return true;
    say("--proxy must be nginx, caddy or traefik");
    return false;
}

// Prints the cause and returns false if the command line does not fit the action.
static bool check_usage(const struct args *args, const struct action *action) {
    for (size_t i = 0; i < args->listed_count; i++) {
        enum cli_option option = args->listed[i].option;
        if (option == CLI_OPTION_unset && !check_unset(args, args->listed[i].value)) return false;
        if (option == CLI_OPTION_proxy && !check_proxy(args->listed[i].value)) return false;
        bool is_text =
            option == CLI_OPTION_forward || option == CLI_OPTION_app_url || option == CLI_OPTION_display_name;
        if (is_text && !check_not_empty(option, args->listed[i].value)) return false;
        bool is_single = is_text || option == CLI_OPTION_proxy || is_about_a_rule(action);
        if (is_single && !check_once(args, option)) return false;
    }
    if (is_about_a_rule(action) && !claim_check_usage(args)) return false;
    if (action->words == 2 && action->show != show_released && !app_name_valid(str_of(name_of(args)))) {
        say("the name must have 1 to 64 ASCII letters, digits, dots, hyphens or underscores, such as wiki");
        return false;
    }
    if (action->words == 2 && !text_is_utf8(str_of(name_of(args)))) {
        say("the login must be UTF-8");
        return false;
    }
    if (action->body == BODY_CHANGES && args->listed_count == 0) {
        say("nothing to change; use an option such as --redirect URI, --group GROUP or --unset everyone");
        return false;
    }
    if (args->data == NULL || (args->user == NULL && !args->servers_given)) return true;
    say("--data uses the control socket on this machine; it cannot be combined with --user or --server");
    return false;
}

static int write_body(const struct args *args, const struct action *action, struct buf *body) {
    if (action->body == BODY_NONE) return 0;
    struct json_writer json = json_begin(body);
    if (action->body == BODY_NEW_APP) json_put_text(&json, "name", name_of(args));
    if (action->body == BODY_ROTATION) json_put_bool(&json, "now", args_listed(args, CLI_OPTION_now) != NULL);
    if (action->body == BODY_PROXY) json_put_text(&json, "proxy", args_listed(args, CLI_OPTION_proxy));
    if (is_about_a_rule(action))
        claim_put_rule(&json, args);
    else
        for (size_t i = 0; i < FIELDS; i++) put_field(&json, args, &fields[i]);
    return json_end(&json);
}

static enum exits show(const struct args *args, const struct action *action, struct parser *parser,
                       const struct value *value) {
    struct result result = {.args = args, .parser = parser, .value = value};
    bool shown = action->show(&result);
    buf_wipe(&result.out);
    return shown ? EXIT_DONE : EXIT_REFUSED;
}

// `server` is a response with the field "registration".
static void warn_if_open(const struct action *action, const struct value *server) {
    if (action->body == BODY_NEW_APP && str_equal_text(value_member_text(server, "registration"), "open"))
        say("warning: this server is open, so anybody who reaches it can register under any unused name; "
            "set private = yes in herald.conf, or turn on herald.private by running on the server: "
            "herald admin private on");
}

static enum exits run_here(const struct args *args, const struct action *action, struct str body) {
    struct control_response response = {0};
    struct buf line = {0};
    enum exits outcome = EXIT_REFUSED;
    if (buf_printf(&line, "{\"command\":\"%s\"", action->command) ||
        (action->words == 2 &&
         (buf_append_text(&line, ",\"name\":") || value_write_text(&line, str_of(name_of(args))))) ||
        (body.len > 0 && (buf_append_text(&line, ",\"body\":") || buf_append_str(&line, body))))
        say("out of memory");
    else
        outcome = control_request(args, &line, &response);
    if (outcome == EXIT_UNKNOWN) control_hint(args, "to check the result", "app list");
    if (outcome == EXIT_DONE)
        outcome = show(args, action, response.parser, value_member(response.value, "result"));
    if (outcome == EXIT_DONE) warn_if_open(action, value_member(response.value, "result"));
    control_response_fini(&response);
    buf_free(&line);
    return outcome;
}

// The response to DELETE has no body, so the application is read first.
static enum exits send_delete(struct api *api, const struct action *action) {
    struct ask before, ask;
    api_fill(api, &before, "GET", action->path, str_of(name_of(api->args)));
    api_fill(api, &ask, action->method, action->path, str_of(name_of(api->args)));
    ask.changes = true;
    enum exits outcome = api_ask(api, &before);
    if (outcome == EXIT_DONE) outcome = api_ask(api, &ask);
    if (outcome == EXIT_DONE) outcome = show(api->args, action, api->parser, api_value(api, &before));
    ask_fini(&before);
    ask_fini(&ask);
    return outcome;
}

static enum exits send_request(struct api *api, const struct action *action, struct str body) {
    struct ask ask;
    if (action->show == show_deleted) return send_delete(api, action);
    bool named = action->path[strlen(action->path) - 1] == '/';
    api_fill(api, &ask, action->method, action->path, named ? str_of(name_of(api->args)) : STR(""));
    size_t len = strlen(ask.path);
    const char *proxy = args_listed(api->args, CLI_OPTION_proxy);
    (void)snprintf(ask.path + len, sizeof ask.path - len, "%s%s", action->suffix, proxy != NULL ? proxy : "");
    if (action->body == BODY_SELECTION) {
        api_add_parameter(&ask, "claim", claim_name(api->args));
        api_add_parameter(&ask, "group", args_listed(api->args, CLI_OPTION_app_group));
    }
    if (action->body == BODY_SELECTION || action->body == BODY_PROXY) body = (struct str){0};
    ask.changes = strcmp(action->method, "GET") != 0;
    ask.body = body;
    ask.type = body.len > 0 ? "Content-Type: application/json" : NULL;
    enum exits outcome = api_ask(api, &ask);
    if (outcome == EXIT_DONE && action->body == BODY_PROXY) {
        outcome = print_configuration(api->args, buf_str(&ask.answer)) ? EXIT_DONE : EXIT_REFUSED;
    } else if (outcome == EXIT_DONE) {
        const struct value *value = ask.status != 204 ? api_value(api, &ask) : NULL;
        outcome =
            value != NULL || ask.status == 204 ? show(api->args, action, api->parser, value) : EXIT_REFUSED;
    }
    ask_fini(&ask);
    return outcome;
}

static void check_openness(struct api *api, const struct action *action) {
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/about", STR(""));
    if (api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 200)
        warn_if_open(action, api_value(api, &ask));
    ask_fini(&ask);
}

static enum exits run_over_http(struct args *args, const struct action *action, struct str body) {
    struct args_password *password = &args->password;
    struct api api;
    enum exits outcome;
    // A saved admin token must not take the place of --user, because it cannot change applications.
    if (args->user != NULL && !password->given && !password->line && password->file == NULL)
        password->ask = true;
    if (!api_open(&api, args, &outcome)) return outcome;
    outcome = api_identify(&api, args->user, false) ? send_request(&api, action, body) : EXIT_USAGE;
    if (outcome == EXIT_DONE && action->body == BODY_NEW_APP) check_openness(&api, action);
    api_close(&api);
    return outcome;
}

// Without any sign of a remote server, the command uses the default data directory, as `herald admin` does.
static bool is_local(const struct args *args) {
    return args->data != NULL || (args->user == NULL && !args->servers_given && args->token_file == NULL &&
                                  getenv("HERALD_SERVERS") == NULL);
}

enum exits app_run(struct args *args) {
    const struct action *action = actions;
    struct buf body = {0};
    bool has_proxy = args_listed(args, CLI_OPTION_proxy) != NULL;
    while (!subcommand_is(args->subcommand, action->word) || (action->body == BODY_PROXY) != has_proxy)
        action++;
    if (!check_usage(args, action)) return EXIT_USAGE;
    enum exits outcome = EXIT_REFUSED;
    if (write_body(args, action, &body) != 0)
        say("out of memory");
    else if (is_local(args))
        outcome = run_here(args, action, buf_str(&body));
    else
        outcome = run_over_http(args, action, buf_str(&body));
    buf_free(&body);
    return outcome;
}
