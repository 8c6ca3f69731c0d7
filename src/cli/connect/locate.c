// Asks a server's HTTP API for the port of its messaging protocol (the stream port). See locate.h.
//
// A server that is offline does not report its port. The default port is then assumed only for a URL
// with no port or port 3781, because a wrong guess would send the password and the messages to a different server.
// If no URL in HERALD_SERVERS leads to a port, the command also guesses, but warns and uses no password of those URLs.
#include "cli/connect/locate.h"

#include "base/address.h"
#include "base/clock.h"
#include "base/secret.h"
#include "cli/connect/api.h"
#include "cli/local/known.h"
#include "cli/local/place.h"
#include "cli/local/saved.h"
#include "cli/output.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STREAM_PORT 3780u
#define ASK_MS      5000u // timeout for one server
#define PAUSE_MS    250u  // pause before asking all servers again, until --timeout

struct lookup {
    struct args *args;
    struct args request; // the settings for asking one server
    char streams[ARGS_SERVERS][ARGS_SERVER_MAX + 1];
    size_t count;
    uint64_t deadline_ms;
    bool last_round;
    bool is_behind_proxy; // A proxy has responded that its server is stopped.
    unsigned plain_port;  // a stream port that was skipped because it lacks TLS, or 0
    struct buf failures;  // errors of this pass over the servers, shown to the user
};

static const char *add_stream(struct lookup *lookup, const char *url, unsigned port) {
    char *stream = lookup->streams[lookup->count];
    if (!address_join(address_url_host(str_of(url), NULL), port, stream, sizeof lookup->streams[0]))
        return NULL;
    lookup->count++;
    return stream;
}

// The verified response names the self-signed key of the stream port, which differs from a proxy's key. Otherwise the server
// uses one certificate for both ports, so a key that is pinned for the URL also applies to the stream port.
static void inherit_key(const struct api *api, const char *stream, struct str reported) {
    char key[HTTP_KEY_SIZE], wanted[HTTP_KEY_SIZE];
    struct err err = {0};
    bool is_reported = str_starts_with(reported, "SHA256:") && str_copy(reported, wanted, sizeof wanted) &&
                       strpbrk(wanted, " \r\n") == NULL;
    const char *right = is_reported ? wanted : api->servers.list[0].key;
    if (stream && right[0] && known_find(stream, key, &err) == 0) (void)known_add(stream, right, &err);
}

// Returns the port from the response, or 0 if it has none.
static unsigned read_port(const struct value *about) {
    uint64_t port = 0;
    struct str digits = value_member_text(about, "stream_port");
    return text_parse_u64(digits, &port) && port <= UINT16_MAX ? (unsigned)port : 0;
}

static void take_response(struct lookup *lookup, struct api *api, const struct ask *ask) {
    struct err err = {0};
    struct str http_port;
    const char *url = api->urls[0];
    bool answered = ask->end == ASK_ANSWERED && ask->status == 200;
    const struct value *about = answered ? value_read(api->parser, buf_str(&ask->answer), &err) : NULL;
    unsigned port = read_port(about);
    bool https = strncmp(url, "https://", 8) == 0;
    bool lacks_tls = port > 0 && !value_is_true(value_member(about, "stream_tls"));
    bool is_stopped = ask->end == ASK_ANSWERED && servers_is_busy(ask->status);
    lookup->args->api_responded |= ask->end == ASK_ANSWERED && !is_stopped;
    lookup->is_behind_proxy |= is_stopped;
    if (is_stopped && clock_monotonic_ms() < lookup->deadline_ms) {
        lookup->last_round = false; // Only the running server can say whether the command must use HTTP.
        return;
    }
    if (https && lacks_tls && !known_nodes_is_here(url)) {
        lookup->plain_port = port;
        lookup->last_round = true;
        return;
    }
    if (https && !lacks_tls) lookup->args->tls = true;
    (void)address_url_host(str_of(url), &http_port);
    if (port == 0 && (http_port.len == 0 || str_equal_text(http_port, "3781"))) port = STREAM_PORT;
    if (port > 0) {
        const char *stream = add_stream(lookup, url, port);
        if (https && answered && !lacks_tls) inherit_key(api, stream, value_member_text(about, "stream_key"));
    } else if (ask->end != ASK_ANSWERED && ask->why.len > 0) {
        (void)buf_printf(&lookup->failures, "%s; ", ask->why.data);
    } else {
        (void)buf_printf(&lookup->failures, "%s: %s; ", url,
                         is_stopped ? "the proxy cannot reach the server"
                                    : "it does not report its stream port");
    }
}

static bool ask_about(struct api *api, struct ask *ask, const char *path, uint64_t timeout_ms) {
    api_fill(api, ask, "GET", path, (struct str){0});
    ask->timeout_ms = timeout_ms > 0 && timeout_ms < ASK_MS ? (unsigned)timeout_ms : ASK_MS;
    return api_wait(api, ask) && ask->end != ASK_DISTRUSTED;
}

static enum exits ask_server(struct lookup *lookup, const char *url) {
    const struct args *args = lookup->args;
    struct args *request = &lookup->request;
    struct api api;
    struct ask ask;
    enum exits outcome;
    bool https = strncmp(url, "https://", 8) == 0;
    *request = (struct args){.command = CLI_top,
                             .source = SOURCE_OPTION,
                             .named_only = true,
                             .server_count = 1,
                             .ca = https ? args->ca : NULL,
                             .fingerprint = https ? args->fingerprint : NULL};
    (void)str_copy(str_of(url), request->servers[0], sizeof request->servers[0]);
    if (!api_open(&api, request, &outcome)) return outcome;
    api.servers.clock = (struct stamp){0}; // The port does not depend on the database revision.
    bool usable = ask_about(&api, &ask, https ? "/v1/about?stream_key=true" : "/v1/about", args->timeout_ms);
    if (usable) take_response(lookup, &api, &ask);
    outcome = usable ? EXIT_DONE : refusal_say(&api, &ask);
    if (outcome == EXIT_DONE && lookup->count == 0 && !lookup->last_round && api_rest(&api, PAUSE_MS)) {
        say("interrupted");
        outcome = EXIT_REFUSED;
    }
    ask_fini(&ask);
    api_close(&api);
    return outcome;
}

static enum exits ask_all(struct lookup *lookup) {
    const struct args *args = lookup->args;
    enum exits outcome = EXIT_DONE;
    buf_truncate(&lookup->failures, 0);
    lookup->is_behind_proxy = false;
    for (size_t i = 0; i < args->server_count && outcome == EXIT_DONE; i++) {
        if (args_is_url(args->servers[i]))
            outcome = ask_server(lookup, args->servers[i]);
        else
            memcpy(lookup->streams[lookup->count++], args->servers[i], sizeof args->servers[i]);
    }
    return outcome;
}

#define CAN_USE_HTTP (CLI_IN(post) | CLI_IN(follow) | CLI_IN(login) | CLI_IN(logout) | CLI_IN(chat))

// The password must not travel over plain HTTP if the stream would have had TLS.
static bool can_use_http(const struct args *args) {
    enum cli_command command = args->command;
    return CAN_USE_HTTP && args->api_urls.len > 0 &&
           (!(args->tls || args->ca) || strstr(args->api_urls.data, "http://") == NULL);
}

bool locate_fall_back(struct args *args) {
    struct err err;
    if (!args->may_use_http) return false;
    args->may_use_http = false;
    args->falls_back = true;
    args->server_count = 0;
    // locate_streams has taken these URLs from a valid list.
    (void)args_settle_servers(args, NULL, NULL, NULL, args->api_urls.data, &err);
    buf_free(&args->api_urls);
    return true;
}

void locate_advise(const struct args *args) {
    enum cli_command command = args->command;
    if (CAN_USE_HTTP) {
        say("the stream port cannot be reached, and the options for TLS rule out an http URL; use an https "
            "URL");
        return;
    }
    say("%s needs the server's stream port, which a reverse proxy does not forward; an admin can open "
        "it in the firewall, and in herald.conf with tls = auto and the host 0.0.0.0 in the option listen",
        command == CLI_course ? "herald without a command" : cli_command(command)->name);
    say("herald post and herald follow work without that port");
}

static enum exits report_no_port(const struct lookup *lookup) {
    if (lookup->plain_port != 0) {
        say("the server has no TLS on its stream port %u", lookup->plain_port);
        locate_advise(lookup->args);
        return EXIT_REFUSED;
    }
    say("cannot connect to %.*scheck the URL, or give the stream's address as --server HOST:PORT",
        (int)lookup->failures.len, lookup->failures.len > 0 ? lookup->failures.data : "");
    return EXIT_UNREACHABLE;
}

static enum exits locate(struct lookup *lookup) {
    struct args *args = lookup->args;
    enum exits outcome;
    lookup->deadline_ms = clock_monotonic_ms() + args->timeout_ms;
    do {
        lookup->last_round = args->source != SOURCE_OPTION || clock_monotonic_ms() >= lookup->deadline_ms;
        outcome = ask_all(lookup);
    } while (outcome == EXIT_DONE && lookup->count == 0 && !lookup->last_round);
    if (outcome != EXIT_DONE) return outcome;
    // If only the stream port may come up within --timeout, the command keeps trying that port.
    if (lookup->is_behind_proxy && !args->api_responded)
        args->timeout_ms = 0; // The lookup has used up that time.
    args->may_use_http =
        can_use_http(args) && (args->api_responded || (args->timeout_ms == 0 && !lookup->is_behind_proxy));
    if (lookup->count == 0 && lookup->plain_port != 0 && locate_fall_back(args)) return EXIT_DONE;
    if (lookup->count == 0 && args->command == CLI_logout && saved_find(args, NULL, NULL) > 0)
        return EXIT_DONE; // The password that was saved for the URL leads to that of the stream port.
    // Existing scripts rely on the default port of the hosts in HERALD_SERVERS.
    args->guesses_port = lookup->count == 0 && lookup->plain_port == 0 && args->source != SOURCE_OPTION;
    args->may_use_http &= !args->guesses_port;
    if (args->guesses_port)
        say("warning: %.*strying the default port %u", (int)lookup->failures.len,
            lookup->failures.len > 0 ? lookup->failures.data : "", STREAM_PORT);
    for (size_t i = 0; args->guesses_port && i < args->server_count; i++)
        (void)add_stream(lookup, args->servers[i], STREAM_PORT);
    if (lookup->count == 0) return report_no_port(lookup);
    memcpy(args->servers, lookup->streams, sizeof args->servers);
    args->server_count = lookup->count;
    return EXIT_DONE;
}

// Copies the URLs among the servers to args->api_urls. Returns false if memory runs out.
static bool keep_urls(struct args *args) {
    for (size_t i = 0; i < args->server_count; i++)
        if (args_is_url(args->servers[i]) && buf_printf(&args->api_urls, "%s,", args->servers[i]) != 0)
            return false;
    if (args->api_urls.len > 0) args->api_urls.data[args->api_urls.len - 1] = '\0';
    return true;
}

static enum exits locate_in_directory(struct args *args) {
    struct local_admin local;
    enum exits outcome = local_admin_open(&local, args);
    if (local.active) {
        if (!keep_urls(args)) outcome = output_out_of_memory();
        memcpy(args->servers[0], local.stream, sizeof local.stream);
        args->server_count = 1;
        if (local.key[0] != '\0' && args->ca == NULL && args->fingerprint == NULL) {
            args->fingerprint = memcpy(args->local_key, local.key, sizeof local.key);
            args->tls = true;
        }
        // The control socket shows that this address belongs to this machine.
        args->plaintext |= !args->tls && !args->ca && !address_text_is_loopback(str_of(local.stream));
        args->may_use_http = can_use_http(args);
    }
    if (outcome == EXIT_UNREACHABLE && args->command == CLI_logout)
        say("to log out without the server, name its address with --server");
    secret_wipe(&local, sizeof local);
    return outcome;
}

enum exits locate_streams(struct args *args) {
    if (!cli_in_stream(args->command) || args_uses_http(args)) return EXIT_DONE;
    if (args_names_directory(args)) return locate_in_directory(args);
    if (args->source == SOURCE_DEFAULT) place_warn_of_missing_data();
    if (!keep_urls(args)) return output_out_of_memory();
    if (args->api_urls.len == 0) return EXIT_DONE;
    struct lookup *lookup = calloc(1, sizeof *lookup);
    if (lookup == NULL) return output_out_of_memory();
    lookup->args = args;
    enum exits outcome = locate(lookup);
    buf_free(&lookup->failures);
    free(lookup);
    return outcome;
}
