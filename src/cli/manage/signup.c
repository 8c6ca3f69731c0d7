// `herald signup`: manages sign-up links, and the requests that await approval.
#include "cli/args.h"

#include "base/boolean.h"
#include "cli/manage/exchange.h"
#include "cli/manage/pages.h"
#include "cli/manage/server_features.h"
#include "render/plain.h"
#include "wire/signup_change.h"

#include <string.h>

#define SIGNUPS  "/v1/signups"
#define REQUESTS "/v1/signup-requests"

// --- add ---------------------------------------------------------------------------------------------------

// Returns 0 if the value of --uses is invalid.
static uint64_t uses_of(const struct args *args) {
    const char *text = args_listed(args, CLI_OPTION_signup_uses);
    uint64_t uses = 1;
    return text == NULL || (text_parse_u64(str_of(text), &uses) && uses <= SIGNUP_USES_MAX) ? uses : 0;
}

static bool check_options(const struct args *args) {
    const char *expires = args_listed(args, CLI_OPTION_signup_expires);
    const char *approve = args_listed(args, CLI_OPTION_signup_approve);
    if (uses_of(args) == 0)
        say("--uses must be a number from 1 to %u", SIGNUP_USES_MAX);
    else if (expires != NULL && !signup_parse_lifetime(str_of(expires), &(uint64_t){0}))
        say("--" SIGNUP_LIFETIME_RULE);
    else if (approve != NULL && boolean_parse(str_of(approve)) == BOOLEAN_INVALID)
        say("--approve must be yes or no");
    else
        return true;
    return false;
}

static enum exits put_group(struct api *api, struct json_writer *json, const char *name) {
    const struct value *group;
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/groups?name=", str_of(name));
    if (api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 404) {
        say("group %s does not exist; create it with herald group create", name);
        ask_fini(&ask);
        return EXIT_REFUSED;
    }
    enum exits outcome = exchange_finish(api, &ask, &group);
    if (outcome == EXIT_DONE) json_put_str(json, NULL, value_member_text(group, "uuid"));
    return outcome;
}

static enum exits add(struct api *api) {
    const struct args *args = api->args;
    const char *expires = args_listed(args, CLI_OPTION_signup_expires);
    const char *approve = args_listed(args, CLI_OPTION_signup_approve);
    const struct value *link = NULL;
    enum exits outcome = EXIT_DONE;
    struct buf body = {0};
    struct json_writer json = json_begin(&body);
    json_put_int(&json, "uses", (int64_t)uses_of(args));
    if (expires != NULL) json_put_text(&json, "expires", expires);
    if (approve != NULL) json_put_bool(&json, "approve", boolean_parse(str_of(approve)) == BOOLEAN_YES);
    json_begin_array(&json, "groups");
    for (size_t i = 0; i < args->listed_count && outcome == EXIT_DONE; i++)
        if (args->listed[i].option == CLI_OPTION_signup_group)
            outcome = put_group(api, &json, args->listed[i].value);
    json_end_array(&json);
    if (outcome == EXIT_DONE) outcome = exchange_write_json(api, "POST", SIGNUPS, &json, &link);
    buf_free(&body);
    if (outcome != EXIT_DONE) return outcome;
    if (!args->json)
        say("anyone with this link can %s; it is not shown again",
            value_is_true(value_member(link, "needs_approval"))
                ? "request an account (see herald signup requests)"
                : "create an account");
    return output_field(args, api->parser, link, "", "url");
}

// --- lists -------------------------------------------------------------------------------------------------

// Appends `before` and the field, unless the field is empty.
static int write_field(struct buf *out, const char *before, const struct value *object, const char *field) {
    struct str text = value_member_text(object, field);
    return text.len > 0 && plain_append_after(out, before, text);
}

static int write_groups(struct buf *out, const struct value *object) {
    struct value_walk walk = value_walk(value_member(object, "groups"));
    const char *before = "  groups: ";
    for (const struct value *group; (group = value_next(&walk)) != NULL; before = ", ")
        if (write_field(out, before, group, "name")) return -1;
    return 0;
}

static int write_link(struct buf *out, const struct value *link) {
    return write_field(out, "", link, "id") || write_field(out, "  ", link, "state") ||
           write_field(out, "  used ", link, "used") || write_field(out, " of ", link, "uses") ||
           write_field(out, "  until ", link, "expires_at") ||
           (value_is_true(value_member(link, "needs_approval")) &&
            buf_append_text(out, "  needs approval")) ||
           write_groups(out, link);
}

static int write_request(struct buf *out, const struct value *request) {
    return write_field(out, "", request, "id") || write_field(out, "  ", request, "login") ||
           write_field(out, "  ", request, "name") || write_field(out, "  ", request, "email") ||
           write_groups(out, request);
}

static enum exits list_links(struct api *api) {
    return pages_print(api, SIGNUPS "?" PAGES_LIMIT, NULL, "signups", write_link);
}

static enum exits list_requests(struct api *api) {
    return pages_print(api, REQUESTS "?" PAGES_LIMIT, NULL, "requests", write_request);
}

// --- delete, approve and reject ----------------------------------------------------------------------------

// The error does not quote the argument, which may be a link with its secret.
static bool check_ids(const struct args *args) {
    for (size_t i = 0; i < args->word_count; i++) {
        if (uuid_parse(str_of(args->words[i]), &(struct uuid){0})) continue;
        say("an ID must be a UUID from the first column of herald signup %s",
            subcommand_is(args->subcommand, "delete") ? "list" : "requests");
        return false;
    }
    return true;
}

// Continues after a refusal that concerns only one ID.
static enum exits write_each(struct api *api, const char *method, const char *path, const char *done) {
    enum exits result = EXIT_DONE;
    for (size_t i = 0; i < api->args->word_count; i++) {
        const char *id = api->args->words[i];
        struct ask ask;
        api_fill(api, &ask, method, path, str_of(id));
        ask.changes = true;
        bool skipped =
            api_wait(api, &ask) && ask.end == ASK_ANSWERED && (ask.status == 404 || ask.status == 409);
        if (skipped) say("%s was not %s", id, done);
        enum exits outcome = exchange_finish(api, &ask, NULL);
        if (outcome == EXIT_DONE) outcome = output_done(api->args, done, id);
        if (outcome != EXIT_DONE && !skipped) return outcome;
        if (skipped) result = outcome;
    }
    return result;
}

static enum exits delete_link(struct api *api) {
    return write_each(api, "DELETE", SIGNUPS "/", "deleted");
}

static enum exits approve_requests(struct api *api) {
    return write_each(api, "POST", REQUESTS "/", "approved");
}

static enum exits reject_requests(struct api *api) {
    return write_each(api, "DELETE", REQUESTS "/", "rejected");
}

// --- the command -------------------------------------------------------------------------------------------

static enum exits run_action(struct api *api) {
    enum exits outcome = server_features_require(api, "signups", "sign-up links");
    return outcome == EXIT_DONE ? api->args->subcommand->action(api) : outcome;
}

static enum exits signup_run(struct args *args) {
    return exchange_run(args, args->user, CREDENTIALS_REQUIRED, run_action);
}

static const struct cli_row subcommands[] = {
    {"add", "", 0, 0, "create a sign-up link, and print it once", .check = check_options, .action = add,
     .options = "--group --uses --expires --approve",
     .more = "  herald signup add --group choir --uses 30\n\n" NEEDS_ADMIN,
     .manual = "The link ends when the token that created it is revoked, or when its admin is demoted, "
               "disabled, deleted or given a new password."},
    {"list", "", 0, 0, "list the links and their uses", .action = list_links, .more = NEEDS_ADMIN},
    {"delete", "ID", 1, 1, "delete a link", .check = check_ids, .action = delete_link,
     .more = "Its accounts and its waiting requests remain.\n" NEEDS_ADMIN},
    {"requests", "", 0, 0, "list the requests that await approval", .action = list_requests,
     .more = NEEDS_ADMIN},
    {"approve", "ID...", 1, -1, "create the accounts of these requests", .check = check_ids,
     .action = approve_requests, .more = NEEDS_ADMIN},
    {"reject", "ID...", 1, -1, "delete these requests", .check = check_ids, .action = reject_requests,
     .more = NEEDS_ADMIN},
    {0},
};

const struct cli_row signup_command = {
    .name = "signup",
    .words = "SUBCOMMAND",
    .does = "let users create their own accounts with a link",
    .section = CLI_ADMINISTRATION,
    .run = signup_run,
    .subcommands = subcommands,
    .more = NEEDS_ADMIN,
};
