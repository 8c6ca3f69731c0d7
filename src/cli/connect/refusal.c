// Explains why a request has failed, and what to do next. api.h declares these functions.
#include "cli/connect/api.h"

#include "cli/connect/control.h"
#include "cli/connect/lookup.h"
#include "cli/connect/saved.h"
#include "cli/local/known.h"
#include "cli/local/place.h"
#include "wire/known_settings.h"

#include <string.h>

// Remedies for the errors whose text from the server names no command.
static const struct {
    const char *code, *next;
} advice[] = {
    {"identity_absent", "to list the users: herald user list, or as a guest: herald room members NAME"},
    {"setting_absent", "to list the settings: herald settings list"},
    {"login_taken", "to see who has this login: herald user show LOGIN"},
    {"version_mismatch", "to see the current version: herald settings get KEY --json"},
    {"changes_gone", "to see the current settings: herald settings list"},
    {"no_such_resource", "the server may be older than this client; compare with herald --version"},
};
// This advice depends on the credentials that were sent.
static const char wrong_password[] = "check the login and the password; an admin can reset a forgotten "
                                     "password: herald user modify LOGIN --new-password";
static const char no_password[] =
    "use --user LOGIN --password, or an admin token with --token-file or HERALD_TOKEN";

// Cuts the server's text before the first clause that names a header, a route or a parameter, which only programs need.
static struct str for_people(struct str text) {
    static const char *const words[] = {"(Basic)",      "(Bearer)",   "Basic with",    "GET /",
                                        "Herald-Clock", "If-Match",   "If-None-Match", "Idempotency-Key",
                                        "Retry-After",  "this route", "this parameter"};
    size_t len = text.len;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        const char *at = text.len > 0 ? memmem(text.ptr, len, words[i], strlen(words[i])) : NULL;
        if (at) len = (size_t)(at - text.ptr);
    }
    if (len == text.len) return text;
    while (len > 0 && !strchr(";:", text.ptr[len])) len--;
    return (struct str){text.ptr, len};
}

const char *refusal_words(struct parser *parser, const struct ask *ask, struct buf *room) {
    struct err err = {0};
    const struct value *problem = value_read(parser, buf_str(&ask->answer), &err);
    struct str title = value_member_text(problem, "title"),
               detail = for_people(value_member_text(problem, "detail")),
               field = value_member_text(problem, "field");
    // For an invalid field, its name says more than the title.
    if (ask->status == 422 && for_people(field).len > 0 && detail.len > 0) title = field;
    int status;
    if (title.len == 0 && ask->status / 100 == 3)
        status =
            buf_printf(room, "HTTP status %u redirects elsewhere; try the server's https URL", ask->status);
    else if (title.len == 0)
        status = buf_printf(room, "unexpected HTTP status %u; this may not be a Herald server", ask->status);
    else
        status = buf_append_str(room, title) || lookup_append_missing(room, ask, problem) ||
                 (detail.len > 0 && buf_append_text(room, ": ")) || buf_append_str(room, detail);
    if (status || buf_append(room, "", 1)) return "out of memory";
    return room->data;
}

static const char *clock_of(const struct ask *ask) {
    return ask->clock[0] ? ask->clock + strlen("Herald-Clock: ") : "?";
}

// No server has responded, possibly because each waits for the revision in Herald-Clock.
static void say_held(const struct ask *ask) {
    say("a server waits up to 5 s to reach the last revision that this client saw (%s); %sincrease --timeout",
        clock_of(ask),
        ask->servers->options.rolled_back ? "" : "if its data was replaced, add --forget; otherwise ");
}

static bool contains(struct str text, const char *words) {
    return text.len > 0 && memmem(text.ptr, text.len, words, strlen(words)) != NULL;
}

// Returns true if the request needs an admin with a second factor. The server has no separate code for that.
static bool needs_factor(const struct ask *ask, const struct value *problem) {
    bool refused =
        ask->status == 403 || str_equal_text(value_member_text(problem, "code"), "credentials_missing");
    bool changes_policy = strcmp(ask->method, "GET") != 0 &&
                          str_starts_with(str_of(ask->path), "/v1/settings/") &&
                          known_setting_requires_factor(ask->path + strlen("/v1/settings/"));
    return refused && (changes_policy ||
                       contains(value_member_text(problem, "detail"), "requires a second factor for admins"));
}

static void advise_token(const struct api *api, const struct ask *ask) {
    enum cli_command command = api->args->command;
    say("create an admin token on the server's machine: %s",
        control_token(known_nodes_is_here(api->urls[ask->server])));
    if (command == CLI_backup) say("for this command, add --scope backup");
    if (command == CLI_token) say("for this command, add --act-for GROUP");
}

static void advise_missing(const struct api *api, const struct ask *ask) {
    enum cli_command command = api->args->command;
    if (CLI_IN(app) | CLI_IN(unix)) {
        say("use an admin's --user LOGIN, or --data DIR on the server's machine");
    } else if (api->args->target->channel == CHANNEL_STREAM) {
        say("this needs a user, because the server's stream port is not open; add --user LOGIN");
    } else if (strcmp(ask->method, "GET") == 0 && command != CLI_backup) {
        say("%s", no_password);
    } else {
        say("pass an admin token with --token-file or HERALD_TOKEN");
        advise_token(api, ask);
    }
}

static void advise_wrong(const struct api *api, const struct ask *ask, const struct value *problem) {
    if (api->is_access_token || str_equal_text(value_member_text(problem, "field"), "code")) return;
    if (api->is_token) {
        advise_token(api, ask);
    } else if (api->has_saved_password) {
        saved_say_refused(api->args);
    } else {
        say("%s", wrong_password);
        if (!api->args->code.given && strcmp(ask->path, "/v1/sessions") != 0)
            say("if the account has an authenticator app, %s",
                cli_in_stream(api->args->command) ? "use an app password" : "add --code");
    }
}

// The server's own explanation needs no advice, except where the remedy is an option or a command.
static void advise_forbidden(const struct api *api, const struct ask *ask, const struct value *problem) {
    struct str detail = value_member_text(problem, "detail");
    bool has_admin_token = api->is_token && !api->is_access_token;
    if (has_admin_token && str_starts_with(str_of(ask->path), "/v1/files"))
        say("an admin token has no files; use --user LOGIN, or an access token from herald user token LOGIN");
    else if (has_admin_token && contains(detail, "an admin token cannot"))
        say("use an admin's --user LOGIN --password instead of the token");
    else if (api->args->command == CLI_group && !api->is_admin)
        say("for user rooms, see herald room --help");
    else if (has_admin_token && (api->args->command == CLI_rooms || api->args->command == CLI_history))
        say("an admin token has no rooms; use --user LOGIN");
    else if (api->args->command == CLI_token || (has_admin_token && for_people(detail).len == 0))
        advise_token(api, ask);
    else if (for_people(detail).len == 0)
        say("this command needs an admin");
}

static void say_next(const struct api *api, const struct ask *ask) {
    struct err err = {0};
    const struct value *problem = value_read(api->parser, buf_str(&ask->answer), &err);
    struct str code = value_member_text(problem, "code");
    if (str_equal_text(code, "clock_not_reached")) {
        say("no server has reached the last revision that this client saw (%s); if the data was replaced, "
            "add --forget",
            clock_of(ask));
        return;
    }
    if (ask->retry_after_s > 0) say("retry in %u s", ask->retry_after_s);
    if (api->has_local_token && ask->status == 403) return; // No token has more rights.
    if (str_equal_text(code, "credentials_missing")) api_advise_directory(api);
    if (str_equal_text(code, "second_factor_required"))
        say("set up an authenticator app with herald credential totp LOGIN, and then %s",
            cli_in_stream(api->args->command) ? "use an app password" : "add --code");
    else if (needs_factor(ask, problem))
        say("use an admin's --user LOGIN --password; if admins need a second factor, set it up with herald "
            "credential totp LOGIN, and then add --code");
    else if (str_equal_text(code, "credentials_missing"))
        advise_missing(api, ask);
    else if (str_equal_text(code, "credentials_wrong"))
        advise_wrong(api, ask, problem);
    else if (str_equal_text(code, "forbidden"))
        advise_forbidden(api, ask, problem);
    else if (api->args->command == CLI_file && str_equal_text(code, "identity_absent"))
        say("for a deleted user, give the UUID from herald file usage");
    for (size_t i = 0; i < sizeof advice / sizeof *advice; i++)
        if (str_equal_text(code, advice[i].code)) say("%s", advice[i].next);
}

static void say_strangers(const struct api *api, const struct ask *ask) {
    char path[PLACE_MAX];
    if (ask->misnamed)
        say("nothing was sent; connect with a name or address that is in the server's certificate, or add "
            "this name to the certificate");
    if (!ask->strange) return;
    if (api->args->target->security.ca) {
        say("--ca must name the CA that signed the server's certificate; without --ca, the server's key is "
            "trusted on first use");
        return;
    }
    if (api->args->target->security.fingerprint) {
        say("nothing was sent; --tls-fingerprint must match the fingerprint that heraldd prints at startup");
        return;
    }
    if (known_path(path, NULL) == 0)
        say("nothing was sent; the connection may be intercepted. If the server's key was changed on "
            "purpose, remove its line from %s",
            path);
}

enum exits refusal_say(const struct api *api, const struct ask *ask) {
    struct buf words = {0};
    const char *why = ask->why.len > 0 ? ask->why.data : "";
    switch (ask->end) {
    case ASK_ANSWERED:
        if ((ask->status == 502 || ask->status == 504) && !str_starts_with(buf_str(&ask->answer), "{")) {
            say("cannot connect to %s: the reverse proxy cannot reach the server; check that heraldd runs "
                "there",
                api->urls[ask->server]);
            return EXIT_UNREACHABLE;
        }
        say("refused: %s", refusal_words(api->parser, ask, &words));
        buf_free(&words);
        say_next(api, ask);
        return EXIT_REFUSED;
    case ASK_DISTRUSTED:
        if (ask->too_old) return EXIT_REFUSED; // server_version_accept has printed the cause.
        say("%s", why);
        say_strangers(api, ask);
        return EXIT_REFUSED;
    case ASK_UNKNOWN:
        say("outcome unknown: %s", api->interrupted ? "interrupted" : why);
        say("it is safe to run the same command again: the change is applied only once");
        if (ask->held) say_held(ask);
        return EXIT_UNKNOWN;
    case ASK_UNREACHED: break;
    }
    if (api->interrupted) {
        say("interrupted");
        return EXIT_REFUSED;
    }
    say("%s %s%s", why[0] && ask->was_cut ? "lost the connection to" : "cannot connect to",
        why[0] ? why : api->urls[0], why[0] ? "" : ": timed out");
    if (ask->held) say_held(ask);
    if (api->args->short_port && api->args->command != CLI_history)
        say("-n sets the port for this command, and is not a count");
    say("%s, or choose another server with --server URL", place_start_advice());
    return EXIT_UNREACHABLE;
}
