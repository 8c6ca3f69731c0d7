// Signs in to the HTTP API for a messaging command. See http_login.h.
#include "cli/live/http_login.h"

#include "cli/connect/exchange.h"
#include "cli/live/room_messages.h"

// With --thread, the server judges any token.
static bool open_api(struct api *api, struct args *args, enum exits *outcome) {
    if (args->target->identity == AS_NOBODY && args->target->channel == CHANNEL_STREAM)
        return api_open(api, args, outcome);
    if (!message_api_open_for_post(api, args, outcome)) return false;
    if (!api->is_token || api->is_access_token || args_needs(args) != FOR_STREAM) return true;
    say("%s: needs a user's access token; an admin token works only with post --as%s",
        args->token_file ? "--token-file" : "HERALD_TOKEN",
        args->token_file ? "" : ", so unset the variable, or add -u USER");
    api_close(api);
    *outcome = EXIT_USAGE;
    return false;
}

static enum exits check_anonymous(struct api *api) {
    const struct value *about;
    enum exits outcome = exchange_get(api, API_ABOUT, "", &about);
    if (outcome != EXIT_DONE || str_equal_text(value_member_text(about, "anonymous"), "accept"))
        return outcome;
    say("refused: this server accepts no anonymous users; name a user");
    return EXIT_REFUSED;
}

// The claims of a token need not contain the login, so the account is looked up by its UUID.
static enum exits find_token_user(struct api *api, const struct value **account) {
    char uuid[UUID_TEXT_SIZE] = "";
    // Unlike userinfo, the API's own routes give the remedy for a token that they refuse.
    enum exits outcome = exchange_try(api, "/v1/identities?login=", LOGIN_ANONYMOUS, account);
    if (outcome == EXIT_DONE) outcome = exchange_get(api, "/oauth/userinfo", "", account);
    (void)str_copy(value_member_text(*account, "sub"), uuid, sizeof uuid);
    return outcome == EXIT_DONE ? exchange_get(api, "/v1/identities/", uuid, account) : outcome;
}

static enum exits check_user(struct api *api, struct args *args, struct login *login) {
    const struct value *account;
    enum exits outcome = api->is_access_token
                             ? find_token_user(api, &account)
                             : exchange_get(api, "/v1/identities?login=", args->target->user, &account);
    if (outcome != EXIT_DONE) return outcome;
    (void)str_copy(value_member_text(account, "login"), login->name, sizeof login->name);
    if (api->is_access_token) {
        args->route->token_user = *login;
        return EXIT_DONE;
    }
    if (args->save && api->has_session) {
        say("the password of an account with a second factor cannot be saved; save an app password: herald "
            "credential add");
        return EXIT_REFUSED;
    }
    return args_set_secret(args, str_of(args->password.text.data)) == 0 ? EXIT_DONE : output_out_of_memory();
}

enum exits http_login(struct api *api, struct args *args, struct login *login) {
    enum exits outcome;
    if (!open_api(api, args, &outcome)) return outcome;
    if (args->command == CLI_post || args->command == CLI_follow) return EXIT_DONE;
    outcome = api_authorization(api) == NULL ? check_anonymous(api) : check_user(api, args, login);
    if (outcome == EXIT_DONE) return outcome;
    api->interrupted = true; // After a refusal, api_close must not ask for the cluster's nodes.
    api_close(api);
    return outcome;
}
