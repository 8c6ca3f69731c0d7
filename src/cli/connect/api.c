// One command's talk with the servers of a roll.
#include "cli/connect/api.h"

#include "base/clock.h"
#include "base/secret.h"
#include "cli/connect/known_nodes.h"
#include "cli/connect/server_version.h"
#include "cli/connect/sign_in.h"
#include "cli/local/known.h"
#include "cli/local/password.h"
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

// A key that an option has given is known from now on.
static void keep_keys(const struct api *api) {
    const char *given = api->args->target->security.fingerprint;
    char key[HTTP_KEY_SIZE];
    struct err err = {0};
    for (size_t i = 0; i < api->named && given; i++)
        if (is_sealed(api->urls[i]) && api->servers.list[i].reached &&
            known_find(api->urls[i], key, &err) == 0)
            (void)known_add(api->urls[i], given, &err);
}

static void take_route(const struct route *route, struct server_known *server) {
    if (route->security.fingerprint)
        (void)str_copy(str_of(route->security.fingerprint), server->key, HTTP_KEY_SIZE);
    server->proxy_header = route->local.proxy_header;
}

static bool find_keys(struct api *api, struct err *err) {
    const struct route *route = api->args->route;
    for (size_t i = 0; i < api->named; i++) {
        take_route(route, &api->servers.list[i]);
        if (!route->security.fingerprint && !route->security.ca && is_sealed(api->urls[i]) &&
            known_find(api->urls[i], api->servers.list[i].key, err) < 0)
            return false;
    }
    return true;
}

// --- life -----------------------------------------------------------------------------------------------

// Whom to ask first, of all; and what they have to have.
static void use_memory(struct api *api, const struct ranking *ranking) {
    struct servers_options *options = &api->servers.options;
    struct stamp clock;
    ranking_order(ranking, api->urls, options->count, api->named, clock_wall_ms() / 1000, options->order);
    if (ranking_clock(ranking, api->urls, options->count, &clock)) api->servers.clock = clock;
}

static void report_rollback(void *context, const char *from, const char *to) {
    (void)context; // The saved revision stays, so that other commands still refuse the server.
    say("the server has gone back from revision %s to %s, and has lost recent changes", from, to);
    say("to accept that for later commands, run `herald rooms --forget` with the same servers");
}

static bool refresh_local(void *context, struct server_known *server, struct err *err) {
    struct api *api = context;
    if (!local_admin_refresh(api->args, err)) return false;
    take_route(api->args->route, server);
    return true;
}

// The command may still use a value of api->parser, so this function has its own parser.
static bool supports(const char *url, const struct client_request *response) {
    struct err err;
    if (response->version[0] != '\0') return server_version_accept(url, str_of(response->version));
    if (response->status / 100 != 2) return true; // A reverse proxy may have sent this error.
    if (strcmp(response->url + strlen(url), API_ABOUT) != 0) return server_version_accept(url, STR(""));
    struct parser *parser = parser_open(response->answer.len + 1, DEPTH);
    const struct value *about = parser != NULL ? value_read(parser, buf_str(&response->answer), &err) : NULL;
    bool accepted = server_version_accept(url, value_member_text(about, "version"));
    if (parser != NULL) parser_close(parser);
    return accepted;
}

static bool start(struct api *api, bool refreshes, struct err *err) {
    struct args *args = api->args;
    // These commands run for a long time or unattended, and have no --forget. The others must not act on outdated accounts.
    bool continues = cli_in_stream(args->command) && args->command != CLI_login;
    const struct servers_options options = {.urls = api->urls,
                                            .count = api->named,
                                            .ca = args->route->security.ca,
                                            .floating =
                                                !args->target->directory && known_nodes_may_float(api),
                                            .prepare = refreshes ? refresh_local : NULL,
                                            .meet = meet,
                                            .rolled_back = continues ? report_rollback : NULL,
                                            .supports = supports,
                                            .context = api};
    api->parser = parser_open(HTTP_BODY_MAX, DEPTH);
    if (!api->parser) return err_set(err, ERR_MEMORY, "out of memory") == 0;
    if (secret_init(err) != 0 || servers_open(&api->servers, &options, err) != 0 || !find_keys(api, err))
        return false;
    struct ranking *ranking = malloc(sizeof *ranking);
    if (!ranking) return err_set(err, ERR_MEMORY, "out of memory") == 0;
    if (args->forget) memory_forget(api->urls, api->named);
    memory_read(ranking);
    if (!api->one_node) known_nodes_recall(api);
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
    const char *url = args->target->doubtful_url;
    if (!url || !isatty(STDIN_FILENO) || getpgrp() != getpid() || memory_reached(url)) return true;
    bool meant = buf_printf(&question, "-s is the server here, not the password; connect to %s? y or n: %c",
                            url, 0) == 0 &&
                 prompt_secret(question.data, "--server", &answer, &err) == 0 &&
                 (answer.data[0] == 'y' || answer.data[0] == 'Y');
    if (!meant) say("nothing was sent; use -p to give a password");
    buf_free(&question);
    buf_free(&answer);
    return meant;
}

static bool open_urls(struct api *api, struct args *args, const char *url, bool refreshes,
                      enum exits *outcome) {
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    const struct route *route = args->route;
    struct err err = {0};
    *api = (struct api){.args = args, .signals = -1, .one_node = url != NULL || args->target->one_node};
    api->named = url != NULL ? 1 : route->servers.urls.count;
    for (size_t i = 0; i < api->named; i++) api->urls[i] = url != NULL ? url : route->servers.urls.items[i];
    *outcome = EXIT_USAGE;
    if (!is_meant(args) || (route->security.ca && !check_ca(route->security.ca))) return false;
    *outcome = EXIT_REFUSED;
    if (!start(api, refreshes, &err)) {
        say("%s", err.text);
        api_close(api);
        return false;
    }
    api->signals = signals_open(signals, sizeof signals / sizeof *signals);
    return true;
}

bool api_open(struct api *api, struct args *args, enum exits *outcome) {
    bool is_local = args->target->directory != NULL;
    *api = (struct api){.args = args, .signals = -1};
    *outcome = is_local ? local_admin_open(args) : EXIT_DONE;
    return *outcome == EXIT_DONE && open_urls(api, args, NULL, is_local, outcome);
}

bool api_open_beside(struct api *api, struct args *args, const char *url, enum exits *outcome) {
    return open_urls(api, args, url, false, outcome);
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

// --- answers --------------------------------------------------------------------------------------------

const struct value *api_value(struct api *api, const struct ask *ask) {
    struct err err = {0};
    const struct value *value = value_read(api->parser, buf_str(&ask->answer), &err);
    if (value_kind(value) == VALUE_OBJECT) return value;
    say("%s: cannot parse the response; check that this is a Herald server", api->urls[ask->server]);
    return NULL;
}

bool api_has_code(struct api *api, const struct ask *ask, const char *code) {
    struct err err;
    if (ask->end != ASK_ANSWERED || ask->status < 400) return false;
    return str_equal_text(value_member_text(value_read(api->parser, buf_str(&ask->answer), &err), "code"),
                          code);
}
