// Asks a server for the port of its TCP protocol (the stream port). See route.h.
//
// No port is ever assumed, because another server could listen there and would get the password and the messages.
#include "cli/connect/route.h"

#include "base/address.h"
#include "base/clock.h"
#include "cli/connect/api.h"
#include "cli/connect/discover.h"
#include "cli/local/known.h"

#include <string.h>

#define ASK_MS   5000u // timeout for one server
#define PAUSE_MS 250u  // pause before asking all servers again, until --timeout

struct lookup {
    struct args *args;
    struct buf failures; // the errors of this pass over the servers
};

// The verified response names the self-signed key of the stream port, which differs from a proxy's key. Otherwise the server
// uses one certificate for both ports, so a key that is pinned for the URL also applies to the stream port.
static void inherit_key(const struct api *api, const char *stream, struct str reported) {
    char key[HTTP_KEY_SIZE], wanted[HTTP_KEY_SIZE];
    struct err err = {0};
    bool is_reported = str_starts_with(reported, "SHA256:") && str_copy(reported, wanted, sizeof wanted) &&
                       strpbrk(wanted, " \r\n") == NULL;
    const char *right = is_reported ? wanted : api->servers.list[0].key;
    if (right[0] && known_find(stream, key, &err) == 0) (void)known_add(stream, right, &err);
}

static void take_port(struct route *route, const struct api *api, const struct value *about, unsigned port) {
    char stream[ARGS_SERVER_MAX + 1];
    const char *url = api->urls[0];
    bool https = str_starts_with(str_of(url), "https://");
    bool has_tls = value_is_true(value_member(about, "stream_tls"));
    route->has_live_url = true;
    if (!has_tls && https && !known_nodes_is_here(url)) return;
    if (!address_join(address_url_host(str_of(url), NULL), port, stream, sizeof stream) ||
        !address_list_add(&route->servers.streams, stream) || !https || !has_tls)
        return;
    route->security.tls = true;
    route->security.plaintext = false;
    inherit_key(api, stream, value_member_text(about, "stream_key"));
}

static void take_response(struct lookup *lookup, struct api *api, const struct ask *ask) {
    struct err err = {0};
    uint64_t port = 0;
    bool answered = ask->end == ASK_ANSWERED;
    const struct value *about =
        answered && ask->status == 200 ? value_read(api->parser, buf_str(&ask->answer), &err) : NULL;
    if (text_parse_u64(value_member_text(about, "stream_port"), &port) && port > 0 && port <= UINT16_MAX)
        take_port(lookup->args->route, api, about, (unsigned)port);
    else if (!answered && ask->why.len > 0)
        (void)buf_printf(&lookup->failures, "%s; ", ask->why.data);
    else
        (void)buf_printf(&lookup->failures, "%s: %s; ", api->urls[0],
                         !answered                      ? "timed out"
                         : servers_is_busy(ask->status) ? "the proxy cannot reach the server"
                                                        : "it does not report its stream port");
}

static bool has_way(const struct route *route) {
    return route->servers.streams.count > 0 || route->has_live_url;
}

static enum exits ask_server(struct lookup *lookup, const char *url, bool may_pause) {
    struct args *args = lookup->args;
    struct api api;
    struct ask ask;
    enum exits outcome;
    if (!api_open_beside(&api, args, url, &outcome)) return outcome;
    api.servers.clock = (struct stamp){0}; // The port does not depend on the database revision.
    api_fill(&api, &ask, "GET", API_ABOUT, STR(""));
    ask.timeout_ms = args->timeout_ms > 0 && args->timeout_ms < ASK_MS ? (unsigned)args->timeout_ms : ASK_MS;
    ask.patient = false;
    bool usable = api_wait(&api, &ask) && ask.end != ASK_DISTRUSTED;
    if (usable) take_response(lookup, &api, &ask);
    // HTTP fails over to the other nodes of a cluster.
    if (usable && ask.end != ASK_ANSWERED && !args_row(args)->needs_port) known_nodes_recall(&api);
    args->route->has_live_url |= api.members.count > 0;
    outcome = usable ? EXIT_DONE : refusal_say(&api, &ask);
    if (outcome == EXIT_DONE && !has_way(args->route) && may_pause && api_rest(&api, PAUSE_MS)) {
        say("interrupted");
        outcome = EXIT_REFUSED;
    }
    ask_fini(&ask);
    api_close(&api);
    return outcome;
}

static enum exits find_ports(struct args *args) {
    struct lookup lookup = {.args = args};
    const struct address_list *urls = &args->route->servers.urls;
    uint64_t deadline_ms = clock_monotonic_ms() + args->timeout_ms;
    enum exits outcome = EXIT_DONE;
    bool has_time;
    do {
        has_time = clock_monotonic_ms() < deadline_ms;
        buf_truncate(&lookup.failures, 0);
        for (size_t i = 0; i < urls->count && outcome == EXIT_DONE; i++)
            outcome = ask_server(&lookup, urls->items[i], has_time && i + 1 == urls->count);
    } while (outcome == EXIT_DONE && !has_way(args->route) && has_time);
    if (outcome == EXIT_DONE && !has_way(args->route)) {
        say("cannot connect to %.*scheck the URL, or give the stream's address as --server HOST:PORT",
            (int)lookup.failures.len, lookup.failures.len > 0 ? lookup.failures.data : "");
        outcome = EXIT_UNREACHABLE;
    } else if (outcome == EXIT_DONE && args->route->servers.streams.count == 0 && !route_use_http(args)) {
        say("the server has no TLS on its stream port");
        route_advise(args);
        outcome = EXIT_REFUSED;
    }
    buf_free(&lookup.failures);
    return outcome;
}

enum exits route_find(struct args *args) {
    const struct target *target = args->target;
    struct route *route = args->route;
    *route = (struct route){.servers = target->servers,
                            .security = target->security,
                            .uses_http = target->channel == CHANNEL_HTTP};
    if (args->discover) return discover_servers(args);
    if (target->channel != CHANNEL_STREAM) return EXIT_DONE;
    if (target->directory == NULL) return target->finds_ports ? find_ports(args) : EXIT_DONE;
    route->has_live_url = true;
    enum exits outcome = local_admin_open(args);
    if (outcome != EXIT_DONE && args_needs(args) == FOR_ADDRESS)
        say("to log out without the server, name its address with --server");
    return outcome;
}

const char *route_user(const struct args *args) {
    return args->route->token_user.name[0] != '\0' ? args->route->token_user.name : args->target->user;
}

bool route_has_api(const struct args *args) {
    const struct address_list *urls = &args->route->servers.urls;
    const struct security *chosen = &args->target->security;
    for (size_t i = 0; i < urls->count && (chosen->tls || chosen->ca != NULL); i++)
        if (!str_starts_with(str_of(urls->items[i]), "https://")) return false;
    return urls->count > 0;
}

bool route_may_use_http(const struct args *args) {
    return !args_row(args)->needs_port && args->route->has_live_url && route_has_api(args);
}

bool route_use_http(const struct args *args) {
    args->route->uses_http = route_may_use_http(args);
    return args->route->uses_http;
}

void route_advise(const struct args *args) {
    const char *name = args_row(args)->name;
    if (!args_row(args)->needs_port) {
        say("the stream port cannot be reached, and the options for TLS rule out an http URL; use an https "
            "URL");
        return;
    }
    say("%s needs the server's stream port, which a reverse proxy does not forward; an admin can open "
        "it in the firewall, and in herald.conf with tls = auto and the host 0.0.0.0 in the option listen",
        name[0] != '\0' ? name : "herald without a command");
    say("herald chat, post and follow work without that port");
}
