// Asks the control socket for its server's addresses and for a token. See local_admin.h.
#include "cli/connect/local_admin.h"

#include "base/address.h"
#include "base/clock.h"
#include "cli/connect/control.h"
#include "cli/connect/route.h"
#include "net/sock.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

// An import sends thousands of requests a second. They share a token for less time than a restart takes.
#define REUSE_MS 10u
#define RETRY_MS 50

// A host can open the socket in a container's volume, but may have another program at the container's address.
static bool is_in_other_network(const struct value *result) {
    uint64_t theirs, ours = sock_network_namespace();
    return text_parse_u64(value_member_text(result, "network"), &theirs) && theirs != 0 && ours != 0 &&
           theirs != ours;
}

static bool take_address(const struct value *result, const char *name, const char *scheme,
                         struct address_list *list) {
    struct str text = value_member_text(result, name);
    const char *rest = scheme != NULL && text.len > 0 ? memchr(text.ptr, ':', text.len) : NULL;
    if (rest != NULL) text = (struct str){rest, text.len - (size_t)(rest - text.ptr)};
    list->count = text.len > 0;
    return text.len == 0 || snprintf(list->items[0], sizeof list->items[0], "%s%.*s",
                                     rest != NULL ? scheme : "", (int)text.len, text.ptr) <= ARGS_SERVER_MAX;
}

static int take_offer(const struct args *args, const struct value *response, struct err *err) {
    struct route *route = args->route;
    struct local_admin *local = &route->local;
    const struct security *chosen = &args->target->security;
    const struct value *result = value_member(response, "result"),
                       *anonymous = value_member(result, "anonymous");
    struct str why = value_member_text(response, "error"), token = value_member_text(result, "token");
    if (!control_accept_version(response)) return err_set(err, ERR_VERSION, "the server is too old");
    if (why.len > 0) return err_set(err, ERR_INVALID, "%.*s", (int)why.len, why.ptr);
    if (is_in_other_network(result))
        return err_set(err, ERR_INVALID,
                       "the server runs in another network namespace; run the command in its container, or "
                       "name the server with --server URL");
    if (route->uses_http && token.len == 0)
        return err_set(err, ERR_INVALID, "this server has no HTTP API; set the option http in herald.conf");
    // The socket's URL has http for a loopback address, although the server may offer TLS there too.
    if (value_member(result, "stream") == NULL ||
        !take_address(result, "address", chosen->tls ? "https" : NULL, &route->servers.urls) ||
        !take_address(result, "stream", NULL, &route->servers.streams) ||
        !str_copy(value_member_text(result, "fingerprint"), local->key, sizeof local->key))
        return err_set(err, ERR_INVALID, "its response is invalid; use the herald of the server's version");
    if (chosen->ca == NULL && chosen->fingerprint == NULL && local->key[0] != '\0')
        route->security = (struct security){.tls = true, .fingerprint = local->key};
    else if (chosen->ca == NULL &&
             !chosen->tls) // The default already permits loopback, and protects a redirect.
        route->security.plaintext |= !address_text_is_loopback(str_of(route->servers.streams.items[0]));
    (void)snprintf(local->authorization, sizeof local->authorization, "Authorization: Bearer %.*s",
                   (int)token.len, token.ptr);
    local->proxy_header = value_is_true(value_member(result, "proxy_protocol"));
    local->public_parts = (value_is_true(value_member(anonymous, "directory")) ? PUBLIC_DIRECTORY : 0u) |
                          (value_is_true(value_member(anonymous, "metrics")) ? PUBLIC_METRICS : 0u);
    local->fetched_ms = clock_monotonic_ms();
    return 0;
}

// Returns -1 after it has set `err`, and *unreachable to the errno of a failed connection.
static int fetch(const struct args *args, int *unreachable, struct err *err) {
    struct control_response response = {0};
    int rc = control_try(args, "{\"command\":\"local_token\",\"stream\":true}", &response, unreachable, err);
    if (rc == 0) rc = take_offer(args, response.value, err);
    control_response_fini(&response);
    return rc;
}

enum exits local_admin_open(const struct args *args) {
    const struct local_admin *local = &args->route->local;
    uint64_t until_ms = clock_monotonic_ms() + args->timeout_ms;
    struct err err = {0};
    int unreachable;
    for (bool is_first = true; fetch(args, &unreachable, &err) != 0; is_first = false) {
        if (unreachable == 0) {
            if (err.code != ERR_VERSION) say("cannot use the control socket: %s", err.text);
            return err.code == ERR_BUSY ? EXIT_UNREACHABLE : EXIT_REFUSED;
        }
        if (!control_is_stopped(unreachable) || (!local->waits_forever && clock_monotonic_ms() >= until_ms))
            return control_say_unreachable(args, unreachable);
        if (is_first && local->waits_forever) say("waiting for the server: %s", err.text);
        (void)poll(NULL, 0, RETRY_MS);
    }
    return EXIT_DONE;
}

bool local_admin_refresh(const struct args *args, struct err *err) {
    int unreachable;
    return clock_monotonic_ms() - args->route->local.fetched_ms < REUSE_MS ||
           fetch(args, &unreachable, err) == 0;
}
