// `herald user disconnect`: makes a connected account local again, and prints a password link for it.
#include "cli/manage/user.h"

#include "cli/connect/lookup.h"
#include "cli/manage/password_report.h"

static enum exits find_connected(struct api *api, char uuid[UUID_TEXT_SIZE]) {
    const char *login = api->args->words[0];
    const struct value *user;
    enum exits outcome = lookup_require_admin(api, "herald user disconnect");
    if (outcome == EXIT_DONE) outcome = exchange_get(api, "/v1/identities?login=", login, &user);
    if (outcome != EXIT_DONE) return outcome;
    (void)str_copy(value_member_text(user, "uuid"), uuid, UUID_TEXT_SIZE);
    if (value_member(user, "provider_subject") != NULL) return EXIT_DONE;
    say("%s is not connected to a provider; for a password link, run herald user link LOGIN", login);
    return EXIT_REFUSED;
}

// The server creates no link for a disabled account.
static enum exits print_disabled(struct api *api, const struct value *user) {
    const struct args *args = api->args;
    enum exits outcome =
        args->json ? output_json(api->parser, user) : output_done(args, "disconnected", args->words[0]);
    say("the account stays disabled, and has no password; to let the user sign in, run herald user enable "
        "LOGIN, and then herald user link LOGIN");
    return outcome;
}

static enum exits disconnect(struct api *api) {
    const struct value *user;
    struct buf removed = {0};
    char uuid[UUID_TEXT_SIZE] = "";
    enum exits outcome = find_connected(api, uuid);
    if (outcome != EXIT_DONE) return outcome;
    password_report_prepare(api, uuid, &removed);
    // Disconnecting a local account changes nothing, so the request needs no idempotency key.
    outcome = exchange_write(api, "PATCH", "/v1/identities/", uuid, "{\"provider_subject\":null}", &user);
    if (outcome == EXIT_DONE) {
        password_report_say(api, &removed);
        bool disabled = value_is_true(value_member(user, "disabled"));
        outcome = disabled ? print_disabled(api, user) : account_print_link(api, uuid);
        if (outcome != EXIT_DONE && !disabled)
            say("the account is disconnected, but has no password; run herald user link LOGIN");
    }
    buf_free(&removed);
    return outcome;
}

enum exits user_disconnect_run(struct args *args) {
    return exchange_run(args, CREDENTIALS_REQUIRED, disconnect);
}
