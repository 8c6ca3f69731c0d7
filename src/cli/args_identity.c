// Decides whether a messaging command acts as a named user, with an access token, or as anonymous.
#include "cli/args.h"

#include "wire/change.h"

#include <string.h>

bool args_is_anonymous(const struct args *args) {
    struct login login;
    return !args->user || (login_parse(str_of(args->user), &login, NULL) == 0 && login_is_anonymous(&login));
}

bool args_uses_http(const struct args *args) {
    return cli_in_http(args->command) || args->with_token || args->falls_back ||
           args_listed(args, CLI_OPTION_as) != NULL || args_listed(args, CLI_OPTION_attach) != NULL ||
           args_listed(args, CLI_OPTION_thread) != NULL;
}

// To a messaging command, an address that is not a URL is that of the TCP port.
static bool names_tcp_port(const struct args *args, const struct args_addresses *given) {
    if (given->host || given->port) return true;
    for (size_t i = 0; i < args->server_count; i++)
        if (!args_is_url(args->servers[i])) return true;
    if (args->server_count > 0 || args->discover) return false;
    const char *listed = given->environment;
    if (listed != NULL && listed[strspn(listed, ", ")] != '\0') return strstr(listed, "://") == NULL;
    return given->numport != NULL;
}

// A named user takes precedence over a token in the environment, as it does for the other commands.
static int choose_token(struct args *args, const struct args_addresses *given,
                        enum default_token (*find_token)(void), struct err *err) {
    enum cli_command command = args->command;
    if (!(CLI_IN(post) | CLI_IN(follow) | CLI_IN(chat) | CLI_IN(course)) || args_uses_http(args)) return 0;
    if (args->user || args->secret_option || args->secret_file)
        return args->token_file
                   ? err_set(err, ERR_INVALID, "--token-file: cannot be combined with a user or password")
                   : 0;
    enum default_token token = args->token_file ? GIVEN_ACCESS_TOKEN
                               : find_token     ? find_token()
                                                : NO_DEFAULT_TOKEN;
    bool tcp = names_tcp_port(args, given);
    args->with_token = token == GIVEN_ACCESS_TOKEN || (token == SAVED_ACCESS_TOKEN && !tcp);
    if (!args->with_token) args->unused_token = token;
    if (!args->with_token || !tcp) return 0;
    return err_set(err, ERR_INVALID,
                   "an access token works only with the HTTP API, but the address is that of a TCP port; use "
                   "--server URL, such as https://HOST:3781, or -u USER");
}

static const char *why_unused(const struct args *args) {
    switch (args->unused_token) {
    case GIVEN_OTHER_TOKEN: return "HERALD_TOKEN was not used, because it is not a user's access token";
    case SAVED_OTHER_TOKEN: return "the saved token was not used, because it is not a user's access token";
    case SAVED_ACCESS_TOKEN: return "the saved access token was not used, because it needs --server URL";
    default: return NULL;
    }
}

// A saved admin token is meant for other commands, so it gets no warning.
void args_warn_unused_token(const struct args *args) {
    if (why_unused(args) != NULL && args->unused_token != SAVED_OTHER_TOKEN)
        say("posting as anonymous: %s; to post as a user, add -u USER", why_unused(args));
}

static int check_room(const struct args *args, struct err *err) {
    const char *option = args->to                                  ? "--to"
                         : args->with                              ? "--with"
                         : args_listed(args, CLI_OPTION_all_rooms) ? "--all-rooms"
                                                                   : NULL;
    if (args->to && args->with)
        return err_set(err, ERR_INVALID, "--with: cannot be combined with --to; name one room");
    if (option == NULL && args_is_room_position(args->since))
        return err_set(err, ERR_INVALID,
                       "--since: a message ID or start needs a room; add --to GROUP or --with LOGIN");
    if (option == NULL || args_uses_http(args) || !args_is_anonymous(args)) return 0;
    const char *why = why_unused(args);
    bool may_act = args->command == CLI_post && args->to && why && args->unused_token != SAVED_ACCESS_TOKEN;
    return err_set(err, ERR_INVALID, "%s: %s%sanonymous users cannot use rooms; log in with -u USER%s",
                   option, why ? why : "", why ? ", and " : "",
                   may_act ? ", or add --as USER to an admin token" : "");
}

int args_settle_identity(struct args *args, const struct args_addresses *given,
                         enum default_token (*find_token)(void), struct err *err) {
    bool attaches = args_listed(args, CLI_OPTION_attach) != NULL;
    bool replies = args->command == CLI_post && args_listed(args, CLI_OPTION_thread) != NULL &&
                   args_listed(args, CLI_OPTION_as) == NULL;
    if (replies && args->token_file && (args->user || args->secret_option || args->secret_file))
        return err_set(err, ERR_INVALID, "--token-file: cannot be combined with a user or password");
    if ((attaches || replies) && names_tcp_port(args, given))
        return err_set(err, ERR_INVALID,
                       "%s need the HTTP API, but the address is that of a TCP port; use "
                       "--server URL, such as https://HOST:3781",
                       attaches ? "--attach: files" : "--thread: replies");
    return choose_token(args, given, find_token, err) || check_room(args, err) ? -1 : 0;
}
