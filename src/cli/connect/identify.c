// Chooses the credentials of a command that uses the HTTP API. api.h declares these functions. The order is:
//
//  1. A password or a code that an option gives.
//  2. A token, unless the command has --user and is one of those in acts_as_user.
//  3. The saved password of --user.
//  4. A prompt, for --user or for the account that the command names.
#include "cli/connect/api.h"

#include "ask/basic.h"
#include "base/secret.h"
#include "cli/local/access_token.h"
#include "cli/local/password.h"
#include "cli/local/place.h"
#include "cli/local/saved.h"
#include "cli/connect/locate.h"
#include "cli/connect/sign_in.h"
#include "wire/short_password.h"
#include "wire/signin_change.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void api_warn_plain(const struct api *api) {
    if (api->local.active) return; // The connection does not leave this machine.
    for (size_t i = 0; i < api->args->server_count; i++)
        if (!str_starts_with(str_of(api->urls[i]), "https://") && !known_nodes_is_here(api->urls[i]))
            say("%s is not encrypted: anyone on the network path can read passwords and tokens",
                api->urls[i]);
}

static bool set_token(struct api *api, struct str token) {
    buf_wipe(&api->authorization);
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

// The order is the control socket, --token-file, HERALD_TOKEN and ~/.config/herald/token.
bool api_identify_token(struct api *api) {
    char path[PLACE_MAX];
    struct buf line = {0};
    const char *from = api->args->token_file, *given = getenv("HERALD_TOKEN");
    bool done = true;
    if (api->local.gives_token) {
        api->is_token = api->is_admin = true;
        return true;
    }
    if (!from && given && given[0]) {
        if (strpbrk(given, "\r\n")) {
            say("HERALD_TOKEN must be one line");
            return false;
        }
        return set_token(api, str_of(given));
    }
    if (!from && (place_config("token", 0, path, NULL) || access(path, F_OK) != 0)) return true;
    if (password_file(from ? from : path, from ? "--token-file" : "the saved admin token", &line))
        done = false;
    else
        done = set_token(api, buf_str(&line));
    buf_wipe(&line);
    return done;
}

static bool is_messaging(enum cli_command command) {
    return CLI_IN_STREAM | CLI_IN(rooms) | CLI_IN(room) | CLI_IN(history) | CLI_IN(message) | CLI_IN(file);
}

// These commands act as a user, or make changes that no admin token may make.
static bool acts_as_user(enum cli_command command) {
    return is_messaging(command) || (CLI_IN(credential) | CLI_IN(app) | CLI_IN(unix));
}

static bool identify_password(struct api *api, const char *login) {
    struct args_password *password = &api->args->password;
    struct buf question = {0};
    bool done = false, prompts = !password->given && !password->file && !password->line;
    if (!login) {
        say("the password needs a user; add --user LOGIN");
    } else if (strchr(login, ':')) {
        say("%s: a login with a colon cannot be used with a password over HTTP; use an admin token", login);
    } else if (buf_printf(&question, "password for %s: %c", login, 0) == 0) {
        done = password_settle(password, "--password", question.data, false);
        if (!done && !password->file && !password->line && !acts_as_user(api->args->command))
            say("if the account has no password, use an admin token (--token-file, HERALD_TOKEN)");
        done = done && basic_header(&api->authorization, str_of(login), str_of(password->text.data)) == 0;
    }
    buf_free(&question);
    if (done && api->args->token_file) say("warning: --token-file is ignored, because a password is used");
    if (done) api_warn_plain(api);
    return done && sign_in_with_code(api, login, prompts);
}

// --- the saved password -----------------------------------------------------------------------------------

// A password that was saved for the stream port serves the same server's API. That does not apply to a URL in an option,
// which may lead through a tunnel to another server with the same port number.
static int find_saved(const struct args *args, struct buf *password, struct err *err) {
    int found = saved_find(args, password, err);
    if (found != 0 || args->source == SOURCE_OPTION || !saved_has_user(args)) return found;
    struct args *stream = malloc(sizeof *stream);
    if (stream == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    *stream = (struct args){.command = CLI_login,
                            .source = args->source,
                            .data = args->data,
                            .user = args->user,
                            .ca = args->ca,
                            .fingerprint = args->fingerprint};
    const char *servers = args->source == SOURCE_VARIABLE ? getenv("HERALD_SERVERS") : NULL;
    if (args_settle_servers(stream, NULL, NULL, NULL, servers, err) == 0 &&
        locate_streams(stream) == EXIT_DONE && !stream->guesses_port)
        found = saved_find(stream, password, err);
    args_fini(stream);
    free(stream);
    return found;
}

static bool is_app_password(struct str password) {
    return str_starts_with(password, APP_PASSWORD_PREFIX) || short_password_is_well_formed(password);
}

// The server refuses an app password for anything but messaging, so a command that can prompt or work anonymously skips it.
static bool take_saved(struct api *api, bool has_other_way) {
    struct args *args = api->args;
    struct buf password = {0};
    struct err err;
    int found = find_saved(args, &password, &err);
    if (found < 0) say("warning: cannot use a saved password: %s", err.text);
    bool taken = found > 0 && strchr(args->user, ':') == NULL &&
                 (!has_other_way || is_messaging(args->command) || !is_app_password(buf_str(&password))) &&
                 args_set_password(&args->password, buf_str(&password)) == 0 &&
                 basic_header(&api->authorization, str_of(args->user), buf_str(&password)) == 0;
    buf_wipe(&password);
    if (taken) api_warn_plain(api);
    return taken;
}

static bool is_refused(struct api *api) {
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/identities?login=", str_of(api->args->user));
    if (!api_wait(api, &ask) || ask.end != ASK_ANSWERED) {
        api->failed_sign_in = ask;
        return false;
    }
    bool refused = ask.status == 401;
    ask_fini(&ask);
    return refused;
}

static bool identify_user(struct api *api, bool must) {
    struct args *args = api->args;
    bool can_prompt = password_can_prompt();
    api->has_saved_password = take_saved(api, can_prompt || !must);
    if (api->has_saved_password) {
        if ((must && !can_prompt) || !is_refused(api)) return true;
        saved_say_refused(args);
        api->has_saved_password = args->password.given = false;
        buf_wipe(&api->authorization);
    }
    if (must || can_prompt) return identify_password(api, args->user);
    say("warning: --user is ignored, because there is no terminal to prompt for the password; use "
        "--password-file FILE");
    return true;
}

// --- the choice -------------------------------------------------------------------------------------------

bool api_identify(struct api *api, const char *login, bool must) {
    const struct args *args = api->args;
    if (args_has_password(&args->password) || args_has_password(&args->code))
        return identify_password(api, login);
    if (args->user != NULL && acts_as_user(args->command)) return identify_user(api, true);
    if (!api_identify_token(api)) return false;
    if (api->is_token) {
        if (args->user != NULL && isatty(STDERR_FILENO))
            say("warning: this command uses your token; to use --user instead, add --password");
        api_warn_plain(api);
        return true;
    }
    if (args->user != NULL && (must || !args_is_anonymous(args))) {
        if (identify_user(api, must)) return true;
    } else if (!must || (login != NULL && identify_password(api, login))) {
        return true;
    } else if (login == NULL) {
        say("this command needs credentials; add --user LOGIN, or pass an admin token with --token-file or "
            "HERALD_TOKEN");
    }
    local_admin_explain(&api->local, args);
    return false;
}

const char *api_authorization(const struct api *api) {
    if (api->local.gives_token && api->is_token) return api->local.authorization;
    return api->authorization.len > 0 ? api->authorization.data : NULL;
}
