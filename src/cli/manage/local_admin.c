// Fetches and renews the control socket's token. See local_admin.h.
#include "cli/manage/local_admin.h"

#include "base/clock.h"
#include "cli/manage/control.h"
#include "net/sock.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

// An import sends thousands of requests a second. They share a token for less time than a restart takes.
#define REUSE_MS 10u

struct offer {
    char url[ARGS_SERVER_MAX + 1];
    unsigned permitted; // the LOCAL_... needs that the server grants to anonymous clients
};

// A host can open the socket in a container's volume, but may have another program at the container's address.
static bool is_in_other_network(const struct value *result) {
    uint64_t theirs, ours = sock_network_namespace();
    return text_parse_u64(value_member_text(result, "network"), &theirs) && theirs != 0 && ours != 0 &&
           theirs != ours;
}

static int read_offer(struct local_admin *local, const struct value *response, struct offer *offer,
                      struct err *err) {
    const struct value *result = value_member(response, "result"),
                       *anonymous = value_member(result, "anonymous");
    struct str why = value_member_text(response, "error"), token = value_member_text(result, "token");
    if (str_equal_text(why, CONTROL_UNKNOWN_COMMAND)) return err_set(err, ERR_VERSION, CONTROL_IS_OLDER);
    if (why.len > 0) return err_set(err, ERR_INVALID, "%.*s", (int)why.len, why.ptr);
    if (is_in_other_network(result))
        return err_set(err, ERR_INVALID,
                       "the server runs in another network namespace; run the command in its container");
    if (token.len == 0 || !str_copy(value_member_text(result, "address"), offer->url, sizeof offer->url) ||
        !args_is_url(offer->url) ||
        !str_copy(value_member_text(result, "fingerprint"), local->key, sizeof local->key))
        return err_set(err, ERR_INVALID, "its response is invalid; use the herald of the server's version");
    (void)snprintf(local->authorization, sizeof local->authorization, "Authorization: Bearer %.*s",
                   (int)token.len, token.ptr);
    local->proxy_header = value_is_true(value_member(result, "proxy_protocol"));
    offer->permitted = (value_is_true(value_member(anonymous, "directory")) ? LOCAL_DIRECTORY : 0u) |
                       (value_is_true(value_member(anonymous, "metrics")) ? LOCAL_METRICS : 0u);
    return 0;
}

// Returns -1 after it has set local->unreachable or `err`.
static int fetch(struct local_admin *local, const struct args *args, struct offer *offer, struct err *err) {
    struct control_response response = {0};
    int rc = control_try(args, "local_token", &response, &local->unreachable, err);
    if (rc == 0) rc = read_offer(local, response.value, offer, err);
    if (rc == 0) local->fetched_ms = clock_monotonic_ms();
    control_response_fini(&response);
    return rc;
}

static bool responds(const char *address) {
    char url[ARGS_SERVER_MAX + 32];
    (void)snprintf(url, sizeof url, "%s/health/live", address);
    struct client_request request = {
        .method = "GET", .url = url, .connect_ms = SERVERS_CONNECT_MS, .answer_ms = SERVERS_CONNECT_MS};
    struct err err;
    struct http_client *client = http_client_open(&err);
    bool sent = client != NULL && http_client_send(client, &request, &err) == 0, ended = false;
    // http_client_wait also returns when the request has only made progress.
    for (uint64_t until = clock_monotonic_ms() + SERVERS_CONNECT_MS;
         sent && !ended && clock_monotonic_ms() < until;)
        ended = http_client_wait(client, SERVERS_CONNECT_MS, -1) != NULL;
    bool responded = ended && request.status != 0;
    http_client_close(client);
    buf_wipe(&request.answer);
    return responded;
}

static enum exits check_data_option(const struct args *args, unsigned need) {
    if (need == 0)
        say("--data is for administrative commands, but this command acts as a user; use --server URL");
    else if (local_is_overridden(args))
        say("--data uses the control socket on this machine; it cannot be combined with a server or "
            "credentials, whether from options, HERALD_SERVERS, HERALD_TOKEN or ~/.config/herald/token");
    else
        return EXIT_DONE;
    return EXIT_USAGE;
}

enum exits local_admin_open(struct local_admin *local, struct args *args) {
    struct offer offer = {0};
    unsigned need = local_need(args);
    // Released versions accept --data with `cluster` next to any server, so there it only locates the socket.
    bool required = args->data != NULL && args->command != CLI_cluster;
    *local = (struct local_admin){0};
    if (required && check_data_option(args, need) != EXIT_DONE) return EXIT_USAGE;
    if (need == 0 || local_is_overridden(args)) return EXIT_DONE;
    if (fetch(local, args, &offer, &local->refusal) != 0) {
        if (!required) return EXIT_DONE;
        if (local->unreachable != 0) return control_say_unreachable(args, local->unreachable);
        local_admin_explain(local, args);
        return EXIT_REFUSED;
    }
    if (!required && need != LOCAL_ADMIN) {
        bool is_default = strcmp(offer.url, args->servers[0]) == 0;
        // A command that may work anonymously at the default address must not move to another server.
        if (!is_default && responds(args->servers[0])) {
            say("warning: this command uses the server at %s, but admin commands use the server at %s; "
                "choose one with --server URL or --data DIR",
                args->servers[0], offer.url);
            return EXIT_DONE;
        }
        local->anonymous = (need & ~offer.permitted) == 0;
        if (is_default && local->anonymous && !local->proxy_header) return EXIT_DONE;
    }
    local->active = args->named_only = true;
    args->server_count = 1;
    memcpy(args->servers[0], offer.url, sizeof offer.url);
    return EXIT_DONE;
}

bool local_admin_refresh(struct local_admin *local, struct args *args, struct server_known *server,
                         struct err *err) {
    struct offer offer = {0};
    if (clock_monotonic_ms() - local->fetched_ms >= REUSE_MS) {
        if (fetch(local, args, &offer, err) != 0) return false;
        memcpy(args->servers[0], offer.url, sizeof offer.url);
    }
    memcpy(server->key, local->key, sizeof server->key);
    server->proxy_header = local->proxy_header;
    return true;
}

void local_admin_explain(const struct local_admin *local, const struct args *args) {
    if (local->active) return;
    if (local->unreachable == EACCES || (local->unreachable != 0 && !args->data && control_needs_sudo()))
        say("on this machine, the server's user and root need no credentials; run the command with sudo");
    else if (local->unreachable != 0)
        say("%s; on the machine of a running server, --data DIR with its data directory replaces credentials",
            local->refusal.text);
    else if (local->refusal.text[0] != '\0')
        say("cannot use the control socket: %s", local->refusal.text);
}
