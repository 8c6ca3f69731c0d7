// One command's talk with the servers of a roll.
#include "cli/manage/api.h"

#include "ask/basic.h"
#include "base/clock.h"
#include "base/secret.h"
#include "cli/local/access_token.h"
#include "cli/local/known.h"
#include "cli/local/password.h"
#include "cli/local/place.h"
#include "cli/manage/control.h"
#include "cli/manage/known_nodes.h"
#include "cli/manage/sign_in.h"
#include "cli/signals.h"
#include "net/tls.h"
#include "render/plain.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH       1024 // A page of history nests whole messages.
#define PAUSE_FIRST 250u // ms

// --- servers that nobody vouches for --------------------------------------------------------------------

static bool meet(void *context, struct server_known *server, struct err *err) {
    char key[HTTP_KEY_SIZE];
    (void)context;
    if (http_client_meet(server->url, SERVERS_CONNECT_MS, key, err)) return false;
    if (known_add(server->url, key, err)) return false;
    say("first connection to %s: trusting its key %s from now on; compare it with the fingerprint that "
        "heraldd prints at startup",
        server->url, key);
    str_copy(str_of(key), server->key, sizeof server->key);
    return true;
}

static bool is_sealed(const char *url) {
    return strncmp(url, "https://", 8) == 0;
}

// What was given for this command is known from now on.
static void keep_keys(const struct api *api) {
    char key[HTTP_KEY_SIZE];
    struct err err = {0};
    for (size_t i = 0; i < api->args->server_count && api->args->fingerprint; i++)
        if (is_sealed(api->urls[i]) && api->servers.list[i].reached &&
            known_find(api->urls[i], key, &err) == 0)
            (void)known_add(api->urls[i], api->args->fingerprint, &err);
}

static bool find_keys(struct api *api, struct err *err) {
    const char *given = api->args->fingerprint;
    for (size_t i = 0; i < api->args->server_count && given; i++)
        (void)str_copy(str_of(given), api->servers.list[i].key, HTTP_KEY_SIZE);
    if (given) return true;
    for (size_t i = 0; i < api->args->server_count && !api->args->ca; i++)
        if (is_sealed(api->urls[i]) && known_find(api->urls[i], api->servers.list[i].key, err) < 0)
            return false;
    return true;
}

// --- life -----------------------------------------------------------------------------------------------

// Whom to ask first, of all; and what they have to have.
static void use_memory(struct api *api, const struct ranking *ranking) {
    struct servers_options *options = &api->servers.options;
    struct stamp clock;
    ranking_order(ranking, api->urls, options->count, api->args->server_count, clock_wall_ms() / 1000,
                  options->order);
    if (ranking_clock(ranking, api->urls, options->count, &clock)) api->servers.clock = clock;
}

static void report_rollback(void *context, const char *from, const char *to) {
    (void)context; // The saved revision stays, so that other commands still refuse the server.
    say("the server has gone back from revision %s to %s, and has lost recent changes", from, to);
    say("to accept that for later commands, run `herald rooms --forget` with the same servers");
}

static bool start(struct api *api, struct err *err) {
    struct args *args = api->args;
    // These commands run unattended, and have no --forget. The others must not act on outdated accounts.
    bool continues = args->command == CLI_post || args->command == CLI_follow;
    const struct servers_options options = {.urls = api->urls,
                                            .count = args->server_count,
                                            .ca = args->ca,
                                            .floating = known_nodes_may_float(api),
                                            .meet = meet,
                                            .rolled_back = continues ? report_rollback : NULL,
                                            .context = api};
    api->parser = parser_open(HTTP_BODY_MAX, DEPTH);
    if (!api->parser) return err_set(err, ERR_MEMORY, "out of memory") == 0;
    if (secret_init(err) != 0 || servers_open(&api->servers, &options, err) != 0 || !find_keys(api, err))
        return false;
    struct ranking *ranking = malloc(sizeof *ranking);
    if (!ranking) return err_set(err, ERR_MEMORY, "out of memory") == 0;
    if (args->forget) memory_forget(api->urls, args->server_count);
    memory_read(ranking);
    if (!args->named_only) known_nodes_recall(api);
    use_memory(api, ranking);
    free(ranking);
    return true;
}

// Whether a file can vouch for servers is known before one of them is asked. A pipe is left to libcurl, for
// it can be read only once.
static bool check_ca(const char *path) {
    const struct tls_authorities authorities = {.file = path};
    struct err err = {0};
    struct stat file;
    if (stat(path, &file) == 0 && S_ISFIFO(file.st_mode)) return true;
    struct tls_context *context = tls_context_client(&authorities, &err);
    if (!context) say("--ca: %s", err.text);
    tls_context_close(context);
    return context != NULL;
}

// A password that was taken for a server must not be asked of DNS, which tells it to the network. Only who types at a
// shell is asked: it makes each command the leader of a group, and a script does not.
static bool is_meant(const struct args *args) {
    struct buf question = {0}, answer = {0};
    struct err err = {0};
    if (!args->unsure || !isatty(STDIN_FILENO) || getpgrp() != getpid()) return true;
    const char *url = args->servers[args->unsure - 1];
    if (memory_reached(url)) return true;
    bool meant = buf_printf(&question, "-s is the server here, not the password; connect to %s? y or n: %c",
                            url, 0) == 0 &&
                 prompt_secret(question.data, "--server", &answer, &err) == 0 &&
                 (answer.data[0] == 'y' || answer.data[0] == 'Y');
    if (!meant) say("nothing was sent; use -p to give a password");
    buf_free(&question);
    buf_free(&answer);
    return meant;
}

bool api_open(struct api *api, struct args *args, enum exits *outcome) {
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct err err = {0};
    *api = (struct api){.args = args, .signals = -1};
    *outcome = EXIT_REFUSED;
    for (size_t i = 0; i < args->server_count; i++) api->urls[i] = args->servers[i];
    if (!is_meant(args) || (args->ca && !check_ca(args->ca))) {
        *outcome = EXIT_USAGE;
        return false;
    }
    if (!start(api, &err)) {
        say("%s", err.text);
        api_close(api);
        return false;
    }
    api->signals = signals_open(signals, sizeof signals / sizeof *signals);
    return true;
}

void api_close(struct api *api) {
    if (api->servers.client) known_nodes_learn(api);
    sign_out(api);
    ask_fini(&api->failed_sign_in);
    if (api->servers.client) memory_learn(&api->servers);
    if (api->servers.client) keep_keys(api);
    servers_close(&api->servers);
    buf_wipe(&api->authorization);
    if (api->parser) parser_close(api->parser);
    if (api->signals >= 0) close(api->signals);
    *api = (struct api){.signals = -1};
}

// --- who asks -------------------------------------------------------------------------------------------

void api_warn_plain(const struct api *api) {
    for (size_t i = 0; i < api->args->server_count; i++)
        if (!is_sealed(api->urls[i]) && !known_nodes_is_here(api->urls[i]))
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

// --token-file, else HERALD_TOKEN, else ~/.config/herald/token.
bool api_identify_token(struct api *api) {
    char path[PLACE_MAX];
    struct buf line = {0};
    const char *from = api->args->token_file, *given = getenv("HERALD_TOKEN");
    bool done = true;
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

// These commands ask for a password only if an admin token cannot take its place.
static bool needs_password(const struct args *args) {
    return args->password.ask &&
           (args->command == CLI_credential || args->command == CLI_app || args->command == CLI_unix);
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
        if (!done && !password->file && !password->line && !needs_password(api->args))
            say("if the account has no password, use an admin token (--token-file, HERALD_TOKEN)");
        done = done && basic_header(&api->authorization, str_of(login), str_of(password->text.data)) == 0;
    }
    buf_free(&question);
    if (done && api->args->token_file) say("warning: --token-file is ignored, because a password is used");
    if (done) api_warn_plain(api);
    return done && sign_in_with_code(api, login, prompts);
}

bool api_identify(struct api *api, const char *login, bool must) {
    const struct args_password *password = &api->args->password;
    const struct args_password *code = &api->args->code;
    if (password->given || password->ask || password->line || password->file || code->given || code->ask ||
        code->line)
        return identify_password(api, login);
    if (!api_identify_token(api)) return false;
    if (api->is_token) api_warn_plain(api);
    if (api->is_token || !must) return true;
    if (login) return identify_password(api, login);
    say("this command needs credentials; add --user LOGIN, or pass an admin token with --token-file or "
        "HERALD_TOKEN");
    return false;
}

const char *api_authorization(const struct api *api) {
    return api->authorization.len > 0 ? api->authorization.data : NULL;
}

// --- asking ---------------------------------------------------------------------------------------------

bool api_rest(struct api *api, unsigned ms) {
    if (!api->interrupted) api->interrupted = signals_rest(api->signals, ms);
    return api->interrupted;
}

void api_pause(struct api *api, unsigned *pause_ms, unsigned most_ms) {
    unsigned chance;
    *pause_ms = clock_backoff(*pause_ms, PAUSE_FIRST, most_ms);
    secret_random(&chance, sizeof chance);
    (void)api_rest(api, *pause_ms / 2 + chance % (*pause_ms / 2 + 1));
}

static void append_encoded(char *path, struct str text) {
    static const char hex[] = "0123456789ABCDEF";
    size_t at = strlen(path);
    for (size_t i = 0; i < text.len && at + 4 < SERVERS_PATH_MAX; i++) {
        unsigned char byte = (unsigned char)text.ptr[i];
        bool plain = (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
                     (byte >= '0' && byte <= '9') || byte == '-' || byte == '.' || byte == '_' || byte == '~';
        if (!plain) {
            path[at++] = '%';
            path[at++] = hex[byte >> 4];
            byte = (unsigned char)hex[byte & 15];
        }
        path[at++] = (char)byte;
    }
    path[at] = '\0';
}

void api_fill(const struct api *api, struct ask *ask, const char *method, const char *path, struct str tail) {
    *ask =
        (struct ask){.method = method,
                     .authorization = api_authorization(api),
                     // The server accepts a cookie only with this proof that no web page sent the request.
                     .fetch_site = api->has_session ? "Sec-Fetch-Site: none" : NULL,
                     .timeout_ms = api->args->timeout_ms ? (unsigned)api->args->timeout_ms : API_TIMEOUT_MS,
                     .patient = api->args->timeout_ms > 0};
    str_copy(str_of(path), ask->path, sizeof ask->path);
    append_encoded(ask->path, tail);
}

void api_add_parameter(struct ask *ask, const char *name, const char *value) {
    size_t len = strlen(ask->path);
    if (value == NULL) return;
    (void)snprintf(ask->path + len, sizeof ask->path - len, "%c%s=", strchr(ask->path, '?') ? '&' : '?',
                   name);
    append_encoded(ask->path, str_of(value));
}

bool api_wait(struct api *api, struct ask *ask) {
    if (api->failed_sign_in.method != NULL) {
        ask_fini(ask);
        *ask = api->failed_sign_in;
        api->failed_sign_in = (struct ask){0};
        return !api->interrupted;
    }
    servers_start(&api->servers, ask, 0);
    for (;;) {
        if (servers_wait(&api->servers, -1, api->signals)) return true;
        if (signals_take(api->signals) == 0) continue;
        api->interrupted = true;
        servers_drop(&api->servers, ask);
        ask->end = ask->changes ? ASK_UNKNOWN : ASK_UNREACHED;
        return false;
    }
}

static bool is_done(const struct ask *ask) {
    return ask->end == ASK_ANSWERED && ask->status >= 200 && ask->status < 300;
}

enum exits api_ask(struct api *api, struct ask *ask) {
    api_wait(api, ask);
    return is_done(ask) ? EXIT_DONE : refusal_say(api, ask);
}

void api_try(struct api *api, struct ask *ask, const struct intent *intent, struct str password) {
    char key[INTENT_HEADER_SIZE];
    intent_header(intent, password, key);
    ask->key = key;
    ask->changes = true;
    api_wait(api, ask);
    ask->key = NULL;
}

enum exits api_settle(struct api *api, const struct ask *ask, struct intent *intent) {
    bool known = ask->end != ASK_UNKNOWN, again = intent->again, kept = intent->kept;
    if (known) intent_end(intent);
    if (is_done(ask)) return EXIT_DONE;
    enum exits outcome = refusal_say(api, ask);
    if (!known && !kept)
        say("the request could not be recorded for a safe retry; check whether it took effect before you "
            "repeat it");
    else if (ask->status == 409 && again)
        say("an earlier command with an unknown outcome may already have made this change");
    return outcome;
}

enum exits api_change(struct api *api, struct ask *ask, struct intent *intent, struct str password) {
    api_try(api, ask, intent, password);
    return api_settle(api, ask, intent);
}

enum exits api_find_admin(struct api *api, const char *login) {
    struct ask ask = {0};
    struct err err;
    if (api->is_token || !api_authorization(api)) return EXIT_DONE;
    api_fill(api, &ask, "GET", "/v1/identities?login=", str_of(login));
    ask.patient = true;
    enum exits outcome = api_ask(api, &ask);
    api->is_admin = outcome == EXIT_DONE &&
                    value_is_true(value_member(value_read(api->parser, buf_str(&ask.answer), &err), "admin"));
    ask_fini(&ask);
    return outcome;
}

enum exits api_find_uuid(struct api *api, const char *login, char uuid[UUID_TEXT_SIZE]) {
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/identities?login=", str_of(login));
    enum exits outcome = api_ask(api, &ask);
    const struct value *identity = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    bool found = identity && str_copy(value_member_text(identity, "uuid"), uuid, UUID_TEXT_SIZE) && uuid[0];
    ask_fini(&ask);
    return outcome == EXIT_DONE && !found ? EXIT_REFUSED : outcome;
}

bool api_knows_groups(struct api *api) {
    struct ask ask = {0};
    if (!api->is_admin) return false;
    api_fill(api, &ask, "GET", "/v1/groups?limit=1", (struct str){0});
    bool knows = api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 200;
    ask_fini(&ask);
    return knows;
}

// --- answers --------------------------------------------------------------------------------------------

const struct value *api_value(struct api *api, const struct ask *ask) {
    struct err err = {0};
    const struct value *value = value_read(api->parser, buf_str(&ask->answer), &err);
    if (value_kind(value) == VALUE_OBJECT) return value;
    say("%s: cannot parse the response; check that this is a Herald server", api->urls[ask->server]);
    return NULL;
}

// --- refusals: what an ask that was not done has come to, and what to do next ---------------------------

// What to do next where the server's words do not say it in terms of this command.
static const struct {
    const char *code, *next;
} advice[] = {
    {"identity_absent", "to list the users: herald user list"},
    {"setting_absent", "to list the settings: herald settings list"},
    {"login_taken", "to see who has this login: herald user show LOGIN"},
    {"version_mismatch", "to see the current version: herald settings get KEY --json"},
    {"changes_gone", "to see the current settings: herald settings list"},
    {"no_such_resource", "the server may be older than this client; compare with herald --version"},
};
// By who has asked.
static const char wrong_password[] = "check the login and the password; an admin can reset a forgotten "
                                     "password: herald user modify LOGIN --new-password";
static const char no_password[] =
    "use --user LOGIN --password, or an admin token with --token-file or HERALD_TOKEN";

// The server speaks to everybody who uses its API. What names a header or an address there is for programs: it is left out, from
// where its part of the sentence begins.
static struct str for_people(struct str text) {
    static const char *const words[] = {"(Basic)",       "(Bearer)",        "Basic with",
                                        "GET /",         "Herald-Clock",    "If-Match",
                                        "If-None-Match", "Idempotency-Key", "Retry-After"};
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
    // Of what was given, its name says more than the kind of problem.
    if (ask->status == 422 && field.len > 0 && detail.len > 0) title = field;
    int status;
    if (title.len == 0)
        status = buf_printf(room, "unexpected HTTP status %u; this may not be a Herald server", ask->status);
    else
        status = buf_append_str(room, title) || (detail.len > 0 && buf_append_text(room, ": ")) ||
                 buf_append_str(room, detail);
    if (status || buf_append(room, "", 1)) return "out of memory";
    return room->data;
}

static const char *clock_of(const struct ask *ask) {
    return ask->clock[0] ? ask->clock + strlen("Herald-Clock: ") : "?";
}

// Nobody has answered, and that may be for the clock.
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
    bool changes_policy =
        strcmp(ask->method, "GET") != 0 && strcmp(ask->path, "/v1/settings/" API_FACTOR_SETTING) == 0;
    return refused && (changes_policy ||
                       contains(value_member_text(problem, "detail"), "requires a second factor for admins"));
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
    if (needs_factor(ask, problem)) {
        say("use an admin's --user LOGIN --password; if admins need a second factor, set it up with herald "
            "credential totp LOGIN, and then add --code");
        return;
    }
    enum cli_command command = api->args->command;
    if ((CLI_IN(app) | CLI_IN(unix)) && str_equal_text(code, "credentials_missing"))
        say("use an admin's --user LOGIN, or --data DIR on the server's machine");
    // An admin token does not help with these refusals.
    bool needs_person = CLI_IN(app) || CLI_IN(unix) || (CLI_IN(cluster) && api->is_token);
    if (CLI_IN(room) | CLI_IN(rooms) | CLI_IN(history) | CLI_IN(message) | CLI_IN(post) | CLI_IN(follow))
        needs_person = ask->status == 403;
    bool is_about_files = strncmp(ask->path, "/v1/files", strlen("/v1/files")) == 0;
    if (is_about_files && ask->status == 403 && api->is_token && !api->is_access_token)
        say("an admin token has no files; use --user LOGIN, or an access token from herald user token LOGIN");
    if (command == CLI_file && str_equal_text(code, "identity_absent"))
        say("for a deleted user, give the UUID from herald file usage");
    needs_person |= is_about_files || (strstr(ask->path, "/avatar") != NULL && ask->status == 403);
    needs_person |= command == CLI_webhook && str_equal_text(value_member_text(problem, "field"), "as");
    if (api->is_access_token && ask->status == 401) return;
    if (command == CLI_group && !api->is_admin && str_equal_text(code, "forbidden")) {
        say("for user rooms, see herald room --help");
        return;
    }
    if (needs_person && !str_equal_text(code, "credentials_wrong") &&
        (ask->status == 401 || ask->status == 403))
        return;
    if (ask->status == 403 && contains(value_member_text(problem, "detail"), " private"))
        return; // The refusal to make a private server open names its own remedy.
    if (ask->status == 403 && contains(value_member_text(problem, "detail"), "an admin token cannot")) {
        say("use an admin's --user LOGIN --password instead of the token");
        return;
    }
    bool admin = strcmp(ask->method, "GET") != 0 || api->args->command == CLI_backup;
    bool missing = str_equal_text(code, "credentials_missing"),
         wrong = str_equal_text(code, "credentials_wrong");
    if (missing && !admin) say("%s", no_password);
    if (str_equal_text(value_member_text(problem, "field"), "code")) return;
    if (wrong && !api->is_token) say("%s", wrong_password);
    if (wrong && !api->is_token && !api->args->code.given && strcmp(ask->path, "/v1/sessions") != 0)
        say("if the account has an authenticator app, add --code");
    if (missing && admin) say("pass an admin token with --token-file or HERALD_TOKEN");
    if ((missing && admin) || (wrong && api->is_token) || str_equal_text(code, "forbidden")) {
        say("create an admin token on the server's machine: %s",
            control_token(known_nodes_is_here(api->urls[ask->server])));
        if (command == CLI_backup) say("for this command, add --scope backup");
        if (command == CLI_token) say("for this command, add --scope act-as --act-for GROUP");
    }
    for (size_t i = 0; i < sizeof advice / sizeof *advice; i++)
        if (str_equal_text(code, advice[i].code)) say("%s", advice[i].next);
}

static void say_strangers(const struct api *api, const struct ask *ask) {
    char path[PLACE_MAX];
    if (ask->misnamed)
        say("nothing was sent; connect with a name or address that is in the server's certificate, or add "
            "this name to the certificate");
    if (!ask->strange) return;
    if (api->args->ca) {
        say("--ca must name the CA that signed the server's certificate; without --ca, the server's key is "
            "trusted on first use");
        return;
    }
    if (api->args->fingerprint) {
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
        say("refused: %s", refusal_words(api->parser, ask, &words));
        buf_free(&words);
        say_next(api, ask);
        return EXIT_REFUSED;
    case ASK_DISTRUSTED:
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
    say("no server reached: %s", why[0] ? why : "timed out");
    if (ask->held) say_held(ask);
    if (api->args->short_port && api->args->command != CLI_history)
        say("-n sets the port for this command, and is not a count");
    say("%s, or choose another server with --server URL", place_start_advice());
    return EXIT_UNREACHABLE;
}
