// Discovers servers on the local network and chooses among them. See discover.h.
#include "cli/connect/discover.h"

#include "base/address.h"
#include "base/clock.h"
#include "cli/connect/known_nodes.h"
#include "cli/connect/route.h"
#include "cli/local/known.h"
#include "net/multicast.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EARS     16    // maximum number of network interfaces
#define CALL_MS  2000u // how long to wait for a response
#define AGAIN_MS 250u  // resend interval, because a datagram may be lost
#define MORE_MS  100u  // how long to wait for more responses after the first

// --- collecting responses ---------------------------------------------------------------------------------

bool discover_read(const struct args *args, const struct beacon *answer, bool here, struct find *find) {
    bool http = args->route->uses_http, seals = !here || args->fingerprint || (http && args->tls);
    char url[KNOWN_NODES_URL_SIZE], host[ADDRESS_HOST_MAX + 1];
    const char *at = http ? answer->http : answer->stream, *teller = !here   ? "https://0.0.0.0"
                                                                     : seals ? "https://127.0.0.1"
                                                                             : "http://127.0.0.1";
    struct address parsed;
    uint16_t port;
    *find = (struct find){.here = here};
    if (answer->word != BEACON_RANK || !address_split(str_of(at), host, &port) || port == 0 ||
        !address_parse(host, port, &parsed) ||
        !known_nodes_url(teller, str_of(at), str_of(answer->address), url))
        return false;
    memcpy(find->cluster, answer->cluster, sizeof find->cluster);
    (void)snprintf(find->server, sizeof find->server, "%s", http ? url : strstr(url, "://") + 3);
    return true;
}

struct hearing {
    const struct args *args;
    struct parser *parser;
    struct pollfd ears[EARS];
    bool here[EARS];
    size_t ear_count;
    struct find finds[ARGS_SERVERS];
    size_t count;
    bool closed; // a node responded that accepts only clients on its own machine
};

static void take(struct hearing *hearing, struct str text, bool here) {
    struct beacon answer;
    struct find *find = &hearing->finds[hearing->count];
    if (hearing->count == ARGS_SERVERS || !beacon_read(hearing->parser, text, &answer)) return;
    if (!discover_read(hearing->args, &answer, here, find)) {
        hearing->closed = hearing->closed || answer.http[0] || answer.stream[0];
        return;
    }
    for (size_t i = 0; i < hearing->count; i++)
        if (strcmp(hearing->finds[i].server, find->server) == 0) return;
    hearing->count++;
}

static void hear(struct hearing *hearing, uint64_t until_ms) {
    char text[MULTICAST_MAX];
    size_t len;
    for (uint64_t now_ms; (now_ms = clock_monotonic_ms()) < until_ms;) {
        size_t before = hearing->count;
        (void)poll(hearing->ears, hearing->ear_count, (int)(until_ms - now_ms));
        for (size_t i = 0; i < hearing->ear_count; i++)
            while (multicast_hear(hearing->ears[i].fd, text, &len))
                take(hearing, (struct str){text, len}, hearing->here[i]);
        now_ms = clock_monotonic_ms();
        if (before == 0 && hearing->count > 0 && now_ms + MORE_MS < until_ms) until_ms = now_ms + MORE_MS;
    }
}

static void ask_all(struct hearing *hearing, struct err *err) {
    const struct beacon question = {.word = BEACON_GETRANK};
    struct address places[EARS];
    struct buf text = {0};
    size_t count = multicast_places(places, EARS);
    for (size_t i = 0; i < count; i++) {
        int fd = multicast_open(&places[i], BEACON_PORT, err);
        if (fd < 0) continue;
        hearing->here[hearing->ear_count] = address_is_loopback(&places[i]);
        hearing->ears[hearing->ear_count++] = (struct pollfd){.fd = fd, .events = POLLIN};
    }
    if (beacon_write(&question, &text) != 0) (void)err_set(err, ERR_MEMORY, "out of memory");
    for (uint64_t ms = 0; ms < CALL_MS && hearing->count == 0 && hearing->ear_count > 0; ms += AGAIN_MS) {
        for (size_t i = 0; i < hearing->ear_count; i++)
            multicast_say(hearing->ears[i].fd, BEACON_PORT, buf_str(&text));
        hear(hearing, clock_monotonic_ms() + AGAIN_MS);
    }
    for (size_t i = 0; i < hearing->ear_count; i++) close(hearing->ears[i].fd);
    buf_free(&text);
}

// --- choosing servers -------------------------------------------------------------------------------------

static bool is_same(const struct find *a, const struct find *b) {
    return a->here == b->here &&
           strcmp(a->here ? a->cluster : a->known, b->here ? b->cluster : b->known) == 0;
}

static enum exits say_choice(const struct find *finds, size_t count, bool known) {
    for (size_t i = 0; i < count; i++) {
        const struct find *find = &finds[i];
        if (known && !find->here && !find->known[0]) continue;
        say("found %s, %s%s", find->server,
            !known       ? "not yet trusted"
            : find->here ? "on this machine"
                         : "trusted by its key, ",
            known ? find->known : "");
    }
    say(known ? "found several clusters; choose one with --tls-fingerprint SHA256:..., or name a server with "
                "--server"
              : "pass the fingerprint that heraldd prints at startup: --tls-fingerprint SHA256:...; for a "
                "server without TLS, use --server");
    return EXIT_USAGE;
}

enum exits discover_choose(const struct args *args, const struct find *finds, size_t count) {
    const struct find *first = NULL;
    struct route *route = args->route;
    struct address_list *servers = route->uses_http ? &route->servers.urls : &route->servers.streams;
    servers->count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct find *find = &finds[i];
        if (!args->fingerprint && !find->here && !find->known[0]) continue;
        if (!args->fingerprint && first && !is_same(first, find)) return say_choice(finds, count, true);
        if (!first) first = find;
        (void)address_list_add(servers, find->server);
    }
    if (!first) return say_choice(finds, count, false);
    for (size_t i = 0; args->target->guards_token && i < servers->count; i++) {
        if (address_host_is_loopback(address_url_host(str_of(servers->items[i]), NULL))) continue;
        say(TARGET_FOREIGN_TOKEN, servers->items[i]);
        return EXIT_USAGE;
    }
    route->security.tls |= !first->here;
    return EXIT_DONE;
}

enum exits discover_servers(const struct args *args) {
    struct hearing *hearing = calloc(1, sizeof *hearing);
    struct err err = {0};
    enum exits outcome = EXIT_UNREACHABLE;
    if (hearing) hearing->parser = parser_open(MULTICAST_MAX, 4);
    if (!hearing || !hearing->parser) {
        free(hearing);
        say("out of memory");
        return EXIT_REFUSED;
    }
    hearing->args = args;
    ask_all(hearing, &err);
    bool readable = true;
    for (size_t i = 0; i < hearing->count && readable; i++)
        readable = known_find(hearing->finds[i].server, hearing->finds[i].known, &err) >= 0;
    if (!readable) {
        say("%s", err.text);
        outcome = EXIT_REFUSED;
    } else if (hearing->count > 0) {
        outcome = discover_choose(args, hearing->finds, hearing->count);
    } else if (hearing->closed) {
        say("found a cluster that accepts only local clients; start its nodes with --http, --listen and "
            "--tls auto");
    } else {
        say("no server found on this network%s%s", err.text[0] ? ": " : "", err.text);
        say("discovery finds cluster nodes that run with --discover and have UDP port %d open; for other "
            "servers, use --server",
            BEACON_PORT);
    }
    parser_close(hearing->parser);
    free(hearing);
    return outcome;
}
