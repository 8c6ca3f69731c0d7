// Fetches the credentials of the identity that the target has chosen for the HTTP API. api.h declares these functions.
#include "cli/connect/api.h"

#include "ask/basic.h"
#include "cli/connect/control.h"
#include "cli/connect/saved.h"
#include "cli/connect/sign_in.h"
#include "cli/local/password.h"
#include "cli/local/place.h"
#include "wire/short_password.h"
#include "wire/signin_change.h"

#include <stdlib.h>
#include <string.h>

static bool set_token(struct api *api, struct str token) {
    if (buf_reserve(&api->authorization, token.len + 64) ||
        buf_append_text(&api->authorization, "Authorization: Bearer ") ||
        buf_append_str(&api->authorization, token) || buf_append(&api->authorization, "", 1)) {
        say("out of memory");
        return false;
    }
    api->is_token = api->is_admin = true;
    api->is_access_token = access_token_is(token);
    return true;
}

static bool identify_token(struct api *api) {
    char path[PLACE_MAX] = "";
    struct buf line = {0};
    const char *from = api->args->token_file, *given = getenv("HERALD_TOKEN");
    if (!from && given && given[0]) {
        if (strpbrk(given, "\r\n") == NULL) return set_token(api, str_of(given));
        say("HERALD_TOKEN must be one line");
        return false;
    }
    if (!from) (void)place_config("token", 0, path, NULL);
    bool done =
        password_file(from ? from : path, from ? "--token-file" : "the saved admin token", &line) == 0 &&
        set_token(api, buf_str(&line));
    buf_wipe(&line);
    return done;
}

static bool identify_password(struct api *api, const char *login) {
    struct args_password *password = &api->args->password;
    const struct target *target = api->args->target;
    struct buf question = {0};
    bool done = false, prompts = !password->given && !password->file && !password->line;
    if (!login) {
        say("the password needs a user; add --user LOGIN");
    } else if (strchr(login, ':')) {
        say("%s: a login with a colon cannot be used with a password over HTTP; use an admin token", login);
    } else if (buf_printf(&question, "password for %s: %c", login, 0) == 0) {
        done = password_settle(password, "--password", question.data, false);
        if (!done && prompts && target->identity == AS_OWNER && args_needs(api->args) != FOR_OWNER)
            say("if the account has no password, use an admin token (--token-file, HERALD_TOKEN)");
        done = done && basic_header(&api->authorization, str_of(login), str_of(password->text.data)) == 0;
    }
    buf_free(&question);
    return done && sign_in_with_code(api, login, prompts);
}

// --- the saved password -----------------------------------------------------------------------------------

static bool is_app_password(struct str password) {
    return str_starts_with(password, APP_PASSWORD_PREFIX) || short_password_is_well_formed(password);
}

// A command that can prompt skips an app password that the server would refuse.
static bool take_saved(struct api *api, const char *user, bool can_prompt) {
    struct args *args = api->args;
    struct buf password = {0};
    struct err err;
    int found = saved_find(args, &password, &err);
    if (found < 0) say("warning: cannot use a saved password: %s", err.text);
    bool taken =
        found > 0 && strchr(user, ':') == NULL &&
        (!can_prompt || args->target->accepts_app_password || !is_app_password(buf_str(&password))) &&
        args_set_password(&args->password, buf_str(&password)) == 0 &&
        basic_header(&api->authorization, str_of(user), buf_str(&password)) == 0;
    buf_wipe(&password);
    return taken;
}

static bool is_refused(struct api *api, const char *user) {
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/identities?login=", str_of(user));
    if (!api_wait(api, &ask) || ask.end != ASK_ANSWERED) {
        api->failed_sign_in = ask;
        return false;
    }
    bool refused = ask.status == 401;
    ask_fini(&ask);
    return refused;
}

static bool identify_user(struct api *api, const char *user) {
    struct args *args = api->args;
    bool can_prompt = password_can_prompt();
    api->has_saved_password = user != NULL && !args_has_password(&args->password) &&
                              !args_has_password(&args->code) && take_saved(api, user, can_prompt);
    if (api->has_saved_password) {
        if (!can_prompt || !is_refused(api, user)) return true;
        saved_say_refused(args);
        api->has_saved_password = args->password.given = false;
        buf_wipe(&api->authorization);
    }
    return identify_password(api, user);
}

// --- the target's identity --------------------------------------------------------------------------------

bool api_identify(struct api *api, enum api_credentials credentials) {
    const struct args *args = api->args;
    const struct target *target = args->target;
    switch (target->identity) {
    case AS_USER: return identify_user(api, target->user);
    case AS_TOKEN: return identify_token(api);
    case AS_LOCAL_ADMIN:
        api->has_local_token = api->is_token = api->is_admin =
            (target->stays_anonymous & args->route->local.public_parts) == 0;
        return true;
    case AS_OWNER:
        if (identify_password(api, args->words[0])) return true;
        break;
    case AS_NOBODY:
        if (credentials == CREDENTIALS_OPTIONAL) return true;
        say("this command needs credentials; add --user LOGIN, or pass an admin token with --token-file or "
            "HERALD_TOKEN");
        break;
    }
    api_advise_directory(api);
    return false;
}

const char *api_authorization(const struct api *api) {
    if (api->has_local_token) return api->args->route->local.authorization;
    return api->authorization.len > 0 ? api->authorization.data : NULL;
}

void api_advise_directory(const struct api *api) {
    const struct args *args = api->args;
    const struct target *target = args->target;
    if (target->source != SOURCE_DEFAULT_ADDRESS || !target->accepts_admin || target->identity == AS_TOKEN ||
        target->user != NULL || args_gives_password(args))
        return;
    if (control_needs_sudo())
        say("on this machine, the server's user and root need no credentials; run the command with sudo");
    else
        say("on the machine of a running server, --data DIR with its data directory replaces credentials");
}
