// `herald mail`: sends a test e-mail, shows the mail queue and unsent invitations, invites a group and verifies an address.
#include "cli/manage/mail.h"

#include "cli/connect/exchange.h"
#include "cli/connect/pages.h"
#include "render/plain.h"

#include <stdio.h>
#include <string.h>

static enum exits print_queued(struct api *api, const char *login, const struct value *queued) {
    struct buf line = {0};
    if (api->args->json) return output_json(api->parser, queued);
    return output_line(
        &line, plain_append(&line, str_of(login)) ||
                   plain_append_after(&line, ": e-mail queued for ", value_member_text(queued, "to")));
}

// `collection` is "invitations" or "verifications", with an optional query. Sets *skipped if the server saw no need for
// an e-mail.
static enum exits mail_link(struct api *api, const char *login, const char *uuid, const char *collection,
                            bool *skipped) {
    struct ask ask;
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/identities/%s/%s", uuid, collection);
    api_fill(api, &ask, "POST", path, STR(""));
    ask.changes = true;
    enum exits outcome = api_ask(api, &ask);
    if (outcome == EXIT_DONE && skipped != NULL && ask.status == 204) {
        *skipped = true;
    } else if (outcome == EXIT_DONE) {
        const struct value *queued = api_value(api, &ask);
        outcome = queued ? print_queued(api, login, queued) : EXIT_REFUSED;
    }
    ask_fini(&ask);
    return outcome;
}

enum exits mail_invite(struct api *api, const char *login, const char *uuid) {
    return mail_link(api, login, uuid, "invitations", NULL);
}

// --- test and status --------------------------------------------------------------------------------------

static enum exits send_test(struct api *api) {
    const struct args *args = api->args;
    struct ask ask;
    struct buf body = {0};
    struct json_writer json = json_begin(&body);
    json_put_text(&json, "to", args->words[0]);
    int status = json_end(&json);
    api_fill(api, &ask, "POST", "/v1/mail/test", STR(""));
    ask.body = buf_str(&body);
    ask.type = JSON_TYPE;
    ask.timeout_ms = (unsigned)args->timeout_ms; // The server limits how long it waits for the mail server.
    ask.fails_fast = true;                       // A retry could send another e-mail.
    enum exits outcome = status ? output_out_of_memory() : exchange_send(api, &ask, NULL);
    buf_free(&body);
    if (outcome != EXIT_DONE) return outcome;
    return output_sentence(args, "to", "the mail server accepted a test e-mail for ", str_of(args->words[0]),
                           "");
}

static int add_field(struct buf *out, const char *before, const struct value *object, const char *name) {
    struct str text = value_member_text(object, name);
    return text.len > 0 ? plain_append_after(out, before, text) : 0;
}

static int describe_status(struct buf *out, const struct value *status) {
    const struct value *failure = value_member(status, "last_failure");
    const struct value *missed = value_member(status, "missed");
    if (!value_is_true(value_member(status, "enabled")))
        return buf_append_text(out, "mail is off; set the server options smtp and mail_from") ||
               add_field(out, "\n", missed, "trouble");
    return add_field(out, "server:       ", status, "server") ||
           add_field(out, "\nfrom:         ", status, "from") ||
           add_field(out, "\nqueued:       ", status, "queued") ||
           add_field(out, "\nsent:         ", status, "sent") ||
           add_field(out, "\nfailed:       ", status, "failed") ||
           add_field(out, "\nmissed:       limit ", missed, "limit") ||
           add_field(out, "; in the last 24 hours: sent ", missed, "sent") ||
           add_field(out, ", dropped ", missed, "dropped") ||
           add_field(out, "\nproblem:      ", missed, "trouble") ||
           add_field(out, "\nproblem:      ", status, "trouble") ||
           output_time(out, "\nlast failure: ", value_member_text(failure, "at")) ||
           add_field(out, " to ", failure, "to") || add_field(out, ": ", failure, "error");
}

static enum exits show_status(struct api *api) {
    const struct value *status;
    enum exits outcome = exchange_get(api, "/v1/mail", "", &status);
    return outcome == EXIT_DONE ? output_value(api->args, api->parser, status, describe_status) : outcome;
}

static int describe_invitation(struct buf *out, const struct value *invitation) {
    return add_field(out, "", invitation, "login") || add_field(out, "\t", invitation, "state") ||
           plain_append_after(out, "\t", value_member_text(invitation, "email")) ||
           add_field(out, "\t", invitation, "error");
}

static enum exits list_invitations(struct api *api) {
    static const struct table_column columns[] = {
        {"LOGIN", "login"}, {"STATE", "state"}, {"E-MAIL", "email"}, {"ERROR", "error"}, {0}};
    return pages_print(api, "/v1/mail/invitations?" PAGES_LIMIT, NULL, "invitations", describe_invitation,
                       columns);
}

// --- inviting a group -------------------------------------------------------------------------------------

struct tally {
    bool only_unsent;
    unsigned invited, skipped, with_password, connected, unreachable;
};

// Appends the member's UUID to a buffer, as UUID_TEXT_SIZE bytes.
static int collect_member(void *context, struct buf *out, const struct value *member) {
    char uuid[UUID_TEXT_SIZE] = "";
    (void)out;
    str_copy(value_member_text(member, "uuid"), uuid, sizeof uuid);
    return buf_append(context, uuid, sizeof uuid);
}

static enum exits list_members(struct api *api, const char *name, struct buf *uuids) {
    const struct value *group;
    char path[128], uuid[UUID_TEXT_SIZE] = "";
    enum exits outcome = exchange_get(api, "/v1/groups?name=", name, &group);
    if (outcome != EXIT_DONE) return outcome;
    str_copy(value_member_text(group, "uuid"), uuid, sizeof uuid);
    (void)snprintf(path, sizeof path, "/v1/groups/%s/members?" PAGES_LIMIT, uuid);
    return pages_visit(api, path, NULL, "members", collect_member, uuids);
}

// Returns why a member without a password cannot be invited, or NULL.
static const char *obstacle(const struct value *user) {
    if (value_is_true(value_member(user, "disabled"))) return "the account is disabled";
    return value_member_text(user, "email").len == 0 ? "no e-mail address" : NULL;
}

static enum exits invite_member(struct api *api, const char *uuid, struct tally *tally) {
    const struct value *user;
    char path[128], login[LOGIN_MAX_BYTES + 1];
    (void)snprintf(path, sizeof path, "/v1/identities/%s?has_password=true", uuid);
    enum exits outcome = exchange_get(api, path, "", &user);
    if (outcome != EXIT_DONE) return outcome;
    str_copy(value_member_text(user, "login"), login, sizeof login);
    if (value_is_true(value_member(user, "has_password"))) {
        tally->with_password++;
    } else if (value_member(user, "provider_subject") != NULL) {
        tally->connected++;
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
    return outcome;
}

// Continues after a refusal, unless several in a row suggest a cause that affects every member.
static enum exits invite_group(struct api *api) {
    enum { REFUSALS_IN_A_ROW = 3 };
    struct buf uuids = {0};
    struct tally tally = {.only_unsent = args_listed(api->args, CLI_OPTION_unsent) != NULL};
    unsigned refusals = 0;
    enum exits worst = list_members(api, api->args->words[0], &uuids);
    size_t count = worst == EXIT_DONE ? uuids.len / UUID_TEXT_SIZE : 0, done = 0;
    bool listed = worst == EXIT_DONE;
    for (; done < count && refusals < REFUSALS_IN_A_ROW && !api->interrupted; done++) {
        enum exits outcome = invite_member(api, uuids.data + done * UUID_TEXT_SIZE, &tally);
        refusals = outcome == EXIT_DONE ? 0 : refusals + 1;
        if (outcome > worst) worst = outcome;
    }
    if (done < count) say("stopped after %zu of %zu members", done, count);
    char skipped[48] = "", connected[48] = "";
    if (tally.connected > 0)
        (void)snprintf(connected, sizeof connected, "%u connected to the provider, ", tally.connected);
    if (tally.only_unsent)
        (void)snprintf(skipped, sizeof skipped, "%u with a valid invitation, ", tally.skipped);
    if (listed)
        say("%u invited, %s%s%u with a password already, %u without an address or disabled", tally.invited,
            skipped, connected, tally.with_password, tally.unreachable);
    buf_free(&uuids);
    return worst;
}

// --- verifying an address ---------------------------------------------------------------------------------

static enum exits confirm_address(struct api *api, const char *link) {
    const char *token = strrchr(link, '='); // The whole link and its token are both accepted.
    const struct value *user;
    struct buf body = {0};
    struct json_writer json = json_begin(&body);
    json_put_text(&json, "link", token != NULL ? token + 1 : link);
    enum exits outcome = exchange_write_json(api, "POST", "/v1/verifications", &json, &user);
    return outcome == EXIT_DONE ? output_field(api->args, api->parser, user, "verified ", "email") : outcome;
}

static enum exits verify_address(struct api *api) {
    const struct args *args = api->args;
    char uuid[UUID_TEXT_SIZE];
    if (args->word_count == 2) return confirm_address(api, args->words[1]);
    enum exits outcome = api_find_uuid(api, args->words[0], uuid);
    return outcome == EXIT_DONE ? mail_link(api, args->words[0], uuid, "verifications", NULL) : outcome;
}

// --- the command ------------------------------------------------------------------------------------------

static enum exits mail_run(struct args *args) {
    return exchange_run(args, CREDENTIALS_REQUIRED, args->subcommand->action);
}

static const struct cli_row subcommands[] = {
    {"test", "ADDRESS", 1, 1, "send a test e-mail", .action = send_test, .one_node = true,
     .more = "If sending fails, the mail server's error is printed.\n" NEEDS_ADMIN,
     .example = "alice@example.org"},
    {"status", "", 0, 0, "show the mail queue and its latest error", .action = show_status, .one_node = true,
     .more = NEEDS_ADMIN, .example = ""},
    {"invite", "GROUP", 1, 1, "mail password links to a group's members", .action = invite_group,
     .options = "--unsent",
     .more = "Each member who has no password gets a link for choosing one, unless the member signs in "
             "through the provider.\n" NEEDS_ADMIN,
     .manual = "Members who are disabled or have no e-mail address are listed and skipped.",
     .example = "newcomers"},
    {"invitations", "", 0, 0, "list the waiting and failed invitations", .action = list_invitations,
     .one_node = true, .more = NEEDS_ADMIN,
     .manual = "Each line has the login, the state, the address and the error.", .example = ""},
    {"verify", "LOGIN [LINK]", 1, 2, "verify a user's e-mail address", .needs = FOR_OWNER_OR_TOKEN,
     .action = verify_address,
     .more =
         "Without LINK, a link is mailed to the user. Open it, or pass it as LINK with the user's password.",
     .example = "alice"},
    {0},
};

const struct cli_row mail_command = {
    .name = "mail",
    .words = "SUBCOMMAND",
    .does = "send test e-mails, invitations and verification links",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_ADMIN,
    .has_names = true,
    .run = mail_run,
    .subcommands = subcommands,
    .more = "The server needs the options smtp and mail_from.",
};
