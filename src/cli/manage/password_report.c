// Lists the credentials that a new password removes. See password_report.h.
#include "cli/manage/password_report.h"

#include "render/plain.h"

#include <stdio.h>
#include <string.h>

#define SIGNED_OUT "%s ended any sessions, sign-ins to applications and unused links of this user"

enum kind { APP_PASSWORD, SSH_KEY, PASSKEY, KIND_COUNT };
static const struct {
    const char *in_api, *title;
} kinds[KIND_COUNT] = {{"app_password", "app password"}, {"ssh_key", "SSH key"}, {"passkey", "passkey"}};

static const char *cause(const struct api *api) {
    return api->args->new_password.given ? "the new password" : "disconnecting";
}

static bool is_own_change(const struct api *api) {
    struct login actor, target;
    if (api->is_token) return false;
    if (api->args->target->user == NULL) return true;
    return login_parse(str_of(api->args->target->user), &actor, NULL) == 0 &&
           login_parse(str_of(api->args->words[0]), &target, NULL) == 0 &&
           strcmp(actor.fold, target.fold) == 0;
}

// This must agree with the server's credentials_follow_password.
static bool is_removed(const struct api *api, enum kind kind) {
    return kind == APP_PASSWORD || !is_own_change(api) ||
           (kind == SSH_KEY && args_listed(api->args, CLI_OPTION_remove_ssh_keys) != NULL);
}

// Returns nonzero if out of memory.
static int append_lines(struct buf *report, const struct api *api, const struct value *credentials) {
    struct value_walk walk = value_walk(credentials);
    int status = buf_printf(report, SIGNED_OUT "\n", cause(api));
    for (const struct value *one; (one = value_next(&walk)) != NULL;)
        for (enum kind kind = 0; kind < KIND_COUNT; kind++) {
            if (!str_equal_text(value_member_text(one, "kind"), kinds[kind].in_api) || !is_removed(api, kind))
                continue;
            struct str label = value_member_text(one, "label");
            status |= buf_printf(report, "removed the %s", kinds[kind].title) ||
                      (label.len > 0 &&
                       (plain_append_after(report, " \"", label) || buf_append_text(report, "\""))) ||
                      buf_append_text(report, "\n");
        }
    return status;
}

void password_report_prepare(struct api *api, const char *uuid, struct buf *report) {
    char path[sizeof "/v1/identities//credentials" + UUID_TEXT_SIZE];
    const struct value *credentials = NULL;
    struct ask ask;
    struct err err;
    buf_free(report);
    (void)snprintf(path, sizeof path, "/v1/identities/%s/credentials", uuid);
    api_fill(api, &ask, "GET", path, (struct str){0});
    if (api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 200)
        credentials = value_member(value_read(api->parser, buf_str(&ask.answer), &err), "credentials");
    if (credentials != NULL && append_lines(report, api, credentials) != 0) buf_free(report);
    ask_fini(&ask);
}

void password_report_say(const struct api *api, const struct buf *report) {
    for (struct str rest = buf_str(report), line; text_line(&rest, &line);)
        say("%.*s", (int)line.len, line.ptr);
    if (report->len > 0) return;
    say(SIGNED_OUT, cause(api));
    for (enum kind kind = 0; kind < KIND_COUNT; kind++)
        if (is_removed(api, kind)) say("removed any %ss", kinds[kind].title);
}
