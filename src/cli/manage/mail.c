// `herald mail`: sends a test e-mail, shows the mail queue and unsent invitations, invites a group and verifies an address.
#include "cli/manage/mail.h"

#include "cli/manage/pages.h"
#include "render/plain.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define JSON_TYPE "Content-Type: application/json"

static enum exits out_of_memory(void) {
    say("out of memory");
    return EXIT_REFUSED;
}

// Prints `text` and then `value`, or with --json the whole response.
static enum exits print_result(struct api *api, const struct value *response, const char *text,
                               struct str value) {
    struct buf line = {0};
    int status = api->args->json ? value_write(api->parser, response, &line)
                                 : plain_append(&line, str_of(text)) || plain_append_after(&line, " ", value);
    bool printed = api_print(&line, status);
    buf_free(&line);
    return printed ? EXIT_DONE : EXIT_REFUSED;
}

// Sends a request whose body has one text field.
static enum exits post_field(struct api *api, struct ask *ask, const char *name, const char *value) {
    struct buf body = {0};
    int status = buf_printf(&body, "{\"%s\":", name) || value_write_text(&body, str_of(value)) ||
                 buf_append_text(&body, "}");
    ask->body = buf_str(&body);
    ask->type = JSON_TYPE;
    enum exits outcome = status ? out_of_memory() : api_ask(api, ask);
    buf_wipe(&body);
    return outcome;
}

// `collection` is "invitations" or "verifications", with an optional query. Sets *skipped if the server saw no need for
// an e-mail.
static enum exits mail_link(struct api *api, const char *login, const char *uuid, const char *collection,
                            bool *skipped) {
    struct ask ask;
    char path[128], text[LOGIN_MAX_BYTES + 64];
    (void)snprintf(path, sizeof path, "/v1/identities/%s/%s", uuid, collection);
    (void)snprintf(text, sizeof text, "%s: e-mail queued for", login);
    api_fill(api, &ask, "POST", path, STR(""));
    ask.changes = true;
    enum exits outcome = api_ask(api, &ask);
    if (outcome == EXIT_DONE && skipped != NULL && ask.status == 204) {
        *skipped = true;
    } else if (outcome == EXIT_DONE) {
        const struct value *queued = api_value(api, &ask);
        outcome = queued ? print_result(api, queued, text, value_member_text(queued, "to")) : EXIT_REFUSED;
    }
    ask_fini(&ask);
    return outcome;
}

enum exits mail_invite(struct api *api, const char *login, const char *uuid) {
    return mail_link(api, login, uuid, "invitations", NULL);
}

// --- test and status --------------------------------------------------------------------------------------

static enum exits send_test(struct api *api) {
    struct ask ask;
    api_fill(api, &ask, "POST", "/v1/mail/test", STR(""));
    ask.timeout_ms =
        (unsigned)api->args->timeout_ms; // The server limits how long it waits for the mail server.
    enum exits outcome = post_field(api, &ask, "to", api->args->words[1]);
    if (outcome == EXIT_DONE && !api->args->json)
        outcome = print_result(api, NULL, "the mail server accepted a test e-mail for",
                               str_of(api->args->words[1]));
    ask_fini(&ask);
    return outcome;
}

static int add_field(struct buf *out, const char *before, const struct value *object, const char *name) {
    struct str text = value_member_text(object, name);
    return text.len > 0 ? plain_append_after(out, before, text) : 0;
}

static int describe_status(struct buf *out, const struct value *status) {
    const struct value *failure = value_member(status, "last_failure");
    if (!value_is_true(value_member(status, "enabled")))
        return buf_append_text(out, "mail is off; set the server options smtp and mail_from");
    return add_field(out, "server:       ", status, "server") ||
           add_field(out, "\nfrom:         ", status, "from") ||
           add_field(out, "\nqueued:       ", status, "queued") ||
           add_field(out, "\nsent:         ", status, "sent") ||
           add_field(out, "\nfailed:       ", status, "failed") ||
           add_field(out, "\nproblem:      ", status, "trouble") ||
           add_field(out, "\nlast failure: ", failure, "at") || add_field(out, " to ", failure, "to") ||
           add_field(out, ": ", failure, "error");
}

static enum exits show_status(struct api *api) {
    struct ask ask;
    struct buf out = {0};
    api_fill(api, &ask, "GET", "/v1/mail", STR(""));
    enum exits outcome = api_ask(api, &ask);
    const struct value *status = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    if (outcome == EXIT_DONE &&
        (status == NULL || !api_print(&out, api->args->json ? value_write(api->parser, status, &out)
                                                            : describe_status(&out, status))))
        outcome = EXIT_REFUSED;
    buf_free(&out);
    ask_fini(&ask);
    return outcome;
}

static int describe_invitation(void *context, struct buf *out, const struct value *invitation) {
    const struct api *api = context;
    int status = api->args->json
                     ? value_write(api->parser, invitation, out)
                     : add_field(out, "", invitation, "login") || add_field(out, "\t", invitation, "state") ||
                           plain_append_after(out, "\t", value_member_text(invitation, "email")) ||
                           add_field(out, "\t", invitation, "error");
    return status || buf_append_text(out, "\n");
}

static enum exits list_invitations(struct api *api) {
    return pages_write(&(struct pages){.api = api,
                                       .path = "/v1/mail/invitations?" PAGES_LIMIT,
                                       .things = "invitations",
                                       .fd = STDOUT_FILENO,
                                       .where = "standard output",
                                       .add = describe_invitation,
                                       .context = api});
}

// --- inviting a group -------------------------------------------------------------------------------------

struct tally {
    bool only_unsent;
    unsigned invited, skipped, with_password, unreachable;
};

// Appends the member's UUID to a buffer, as UUID_TEXT_SIZE bytes.
static int collect_member(void *context, struct buf *out, const struct value *member) {
    char uuid[UUID_TEXT_SIZE] = "";
    (void)out;
    str_copy(value_member_text(member, "uuid"), uuid, sizeof uuid);
    return buf_append(context, uuid, sizeof uuid);
}

static enum exits list_members(struct api *api, const char *name, struct buf *uuids) {
    struct ask ask;
    char path[128];
    api_fill(api, &ask, "GET", "/v1/groups?name=", str_of(name));
    enum exits outcome = api_ask(api, &ask);
    const struct value *group = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    char uuid[UUID_TEXT_SIZE] = "";
    if (group != NULL) str_copy(value_member_text(group, "uuid"), uuid, sizeof uuid);
    ask_fini(&ask);
    if (group == NULL) return outcome == EXIT_DONE ? EXIT_REFUSED : outcome;
    (void)snprintf(path, sizeof path, "/v1/groups/%s/members?" PAGES_LIMIT, uuid);
    return pages_write(&(struct pages){.api = api,
                                       .path = path,
                                       .things = "members",
                                       .fd = STDOUT_FILENO,
                                       .where = "standard output",
                                       .add = collect_member,
                                       .context = uuids});
}

// Returns why a member without a password cannot be invited, or NULL.
static const char *obstacle(const struct value *user) {
    if (value_is_true(value_member(user, "disabled"))) return "the account is disabled";
    return value_member_text(user, "email").len == 0 ? "no e-mail address" : NULL;
}

static enum exits invite_member(struct api *api, const char *uuid, struct tally *tally) {
    struct ask ask;
    char path[128], login[LOGIN_MAX_BYTES + 1];
    (void)snprintf(path, sizeof path, "/v1/identities/%s?has_password=true", uuid);
    api_fill(api, &ask, "GET", path, STR(""));
    enum exits outcome = api_ask(api, &ask);
    const struct value *user = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    if (user == NULL) {
        ask_fini(&ask);
        return outcome == EXIT_DONE ? EXIT_REFUSED : outcome;
    }
    str_copy(value_member_text(user, "login"), login, sizeof login);
    if (value_is_true(value_member(user, "has_password"))) {
        tally->with_password++;
    } else if (obstacle(user) != NULL) {
        say("%s was not invited: %s", login, obstacle(user));
        tally->unreachable++;
    } else {
        bool skipped = false;
        outcome = mail_link(api, login, uuid, tally->only_unsent ? "invitations?unsent=true" : "invitations",
                            &skipped);
        tally->skipped += skipped;
        if (outcome == EXIT_DONE && !skipped) tally->invited++;
        if (outcome != EXIT_DONE) say("%s was not invited", login);
    }
    ask_fini(&ask);
    return outcome;
}

// Continues after a refusal, unless several in a row suggest a cause that affects every member.
static enum exits invite_group(struct api *api) {
    enum { REFUSALS_IN_A_ROW = 3 };
    struct buf uuids = {0};
    struct tally tally = {.only_unsent = args_listed(api->args, CLI_OPTION_unsent) != NULL};
    unsigned refusals = 0;
    enum exits worst = list_members(api, api->args->words[1], &uuids);
    size_t count = worst == EXIT_DONE ? uuids.len / UUID_TEXT_SIZE : 0, done = 0;
    bool listed = worst == EXIT_DONE;
    for (; done < count && refusals < REFUSALS_IN_A_ROW && !api->interrupted; done++) {
        enum exits outcome = invite_member(api, uuids.data + done * UUID_TEXT_SIZE, &tally);
        refusals = outcome == EXIT_DONE ? 0 : refusals + 1;
        if (outcome > worst) worst = outcome;
    }
    if (done < count) say("stopped after %zu of %zu members", done, count);
    char skipped[48] = "";
    if (tally.only_unsent)
        (void)snprintf(skipped, sizeof skipped, "%u with a valid invitation, ", tally.skipped);
    if (listed)
        say("%u invited, %s%u with a password already, %u without an address or disabled", tally.invited,
            skipped, tally.with_password, tally.unreachable);
    buf_free(&uuids);
    return worst;
}

// --- verifying an address ---------------------------------------------------------------------------------

static enum exits confirm_address(struct api *api, const char *link) {
    const char *token = strrchr(link, '='); // The whole link and its token are both accepted.
    struct ask ask;
    api_fill(api, &ask, "POST", "/v1/verifications", STR(""));
    ask.changes = true;
    enum exits outcome = post_field(api, &ask, "link", token != NULL ? token + 1 : link);
    const struct value *user = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    if (outcome == EXIT_DONE)
        outcome = user ? print_result(api, user, "verified", value_member_text(user, "email")) : EXIT_REFUSED;
    ask_fini(&ask);
    return outcome;
}

static enum exits verify_address(struct api *api) {
    const struct args *args = api->args;
    char uuid[UUID_TEXT_SIZE];
    if (args->word_count == 3) return confirm_address(api, args->words[2]);
    enum exits outcome = api_find_uuid(api, args->words[1], uuid);
    return outcome == EXIT_DONE ? mail_link(api, args->words[1], uuid, "verifications", NULL) : outcome;
}

// --- the command ------------------------------------------------------------------------------------------

static const struct action {
    const char *word;
    bool of_node; // It concerns one node's queue, so it must not fail over.
    enum exits (*run)(struct api *api);
} actions[] = {
    {"test", true, send_test},         {"status", true, show_status},
    {"invite", false, invite_group},   {"invitations", true, list_invitations},
    {"verify", false, verify_address},
};

enum exits mail_run(struct args *args) {
    const struct action *action = actions;
    struct api api;
    enum exits outcome;
    while (!subcommand_is(args->subcommand, action->word)) action++;
    args->named_only = action->of_node;
    if (!api_open(&api, args, &outcome)) return outcome;
    const char *user = args->user == NULL && action->run == verify_address ? args->words[1] : args->user;
    outcome = api_identify(&api, user, true) ? action->run(&api) : EXIT_USAGE;
    api_close(&api);
    return outcome;
}
