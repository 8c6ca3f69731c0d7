// Asks the control socket for its server's addresses and for a token. See local_admin.h.
#include "cli/connect/local_admin.h"

#include "base/clock.h"
#include "cli/local/place.h"
#include "cli/connect/control.h"
#include "cli/connect/server_version.h"
#include "net/sock.h"

#include <errno.h>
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

static bool take_field(const struct value *result, const char *name, char *text, size_t size) {
    return str_copy(value_member_text(result, name), text, size);
}

// ERR_VERSION means that the server gives no address that this command can use.
static int read_offer(struct local_admin *local, const struct value *response, bool uses_http,
                      struct err *err) {
    const struct value *result = value_member(response, "result"),
                       *anonymous = value_member(result, "anonymous");
    struct str why = value_member_text(response, "error"), token = value_member_text(result, "token");
    if (str_equal_text(why, CONTROL_UNKNOWN_COMMAND) ||
        (!uses_http && value_member(result, "stream") == NULL))
        return err_set(err, ERR_INVALID, "the server" SERVER_VERSION_REFUSAL);
    if (why.len > 0) return err_set(err, ERR_INVALID, "%.*s", (int)why.len, why.ptr);
    if (is_in_other_network(result))
        return err_set(err, ERR_VERSION,
                       "the server runs in another network namespace; run the command in its container");
    if (!take_field(result, "address", local->url, sizeof local->url) ||
        !take_field(result, "fingerprint", local->key, sizeof local->key) ||
        !take_field(result, "stream", local->stream, sizeof local->stream) ||
        (uses_http && (token.len == 0 || !args_is_url(local->url))))
        return err_set(err, ERR_INVALID, "its response is invalid; use the herald of the server's version");
    (void)snprintf(local->authorization, sizeof local->authorization, "Authorization: Bearer %.*s",
                   (int)token.len, token.ptr);
    local->proxy_header = value_is_true(value_member(result, "proxy_protocol"));
    local->permitted = (value_is_true(value_member(anonymous, "directory")) ? LOCAL_DIRECTORY : 0u) |
                       (value_is_true(value_member(anonymous, "metrics")) ? LOCAL_METRICS : 0u);
    return 0;
}

// Returns -1 after it has set `err`, and local->unreachable if it could not connect.
static int fetch(struct local_admin *local, const struct args *args, struct err *err) {
    struct control_response response = {0};
    bool uses_http = args_uses_http(args);
    const char *line =
        uses_http ? "{\"command\":\"local_token\"}" : "{\"command\":\"local_token\",\"stream\":true}";
    int rc = control_try(args, line, &response, &local->unreachable, err);
    if (rc == 0) rc = read_offer(local, response.value, uses_http, err);
    if (rc == 0) local->fetched_ms = clock_monotonic_ms();
    control_response_fini(&response);
    return rc;
}

// With --timeout, a command waits for the server of a named directory as it waits for any other server.
static int await_offer(struct local_admin *local, const struct args *args) {
    uint64_t until_ms = clock_monotonic_ms() + args->timeout_ms;
    for (bool is_first = true; fetch(local, args, &local->refusal) != 0; is_first = false) {
        if (!args_names_directory(args) || !control_is_stopped(local->unreachable) ||
            (!args->awaits_server && clock_monotonic_ms() >= until_ms))
            return -1;
        if (is_first && args->awaits_server) say("waiting for the server: %s", local->refusal.text);
        (void)poll(NULL, 0, RETRY_MS);
    }
    return 0;
}

// Cases 1 and 3 of local_admin.h. `logout` contacts no server, so it also works while the server is stopped.
static bool may_use_default(const struct local_admin *local, const struct args *args) {
    if (args->source == SOURCE_DEFAULT) return true;
    if (args->source == SOURCE_DATA_OPTION) return false;
    if (control_is_stopped(local->unreachable)) return args->command == CLI_logout;
    return local->unreachable != 0 || local->refusal.code == ERR_VERSION;
}

static enum exits report_failure(const struct local_admin *local, const struct args *args) {
    if (local->unreachable != 0) return control_say_unreachable(args, local->unreachable);
    local_admin_explain(local, args);
    return local->refusal.code == ERR_BUSY ? EXIT_UNREACHABLE : EXIT_REFUSED;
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

// The socket's URL has http for a loopback address, although the server may offer TLS there too.
static void take_address(const struct local_admin *local, struct args *args) {
    const char *rest = args->tls || local->key[0] != '\0' ? strstr(local->url, "://") : NULL;
    args->server_count = local->url[0] != '\0';
    (void)snprintf(args->servers[0], sizeof args->servers[0], "%s%.270s", rest ? "https" : "",
                   rest ? rest : local->url);
}

enum exits local_admin_open(struct local_admin *local, struct args *args) {
    *local = (struct local_admin){0};
    if (args->source == SOURCE_OPTION || args->source == SOURCE_VARIABLE) return EXIT_DONE;
    unsigned need = local_need(args);
    if (args->source == SOURCE_DEFAULT) place_warn_of_missing_data();
    if (args->source == SOURCE_DEFAULT && need == 0) return EXIT_DONE;
    if (await_offer(local, args) != 0)
        return may_use_default(local, args) ? EXIT_DONE : report_failure(local, args);
    // Scripts keep getting what an anonymous client sees, unless they have --data.
    local->gives_token = need != 0 && (args->source == SOURCE_DATA_OPTION || (need & ~local->permitted) != 0);
    if (args->source == SOURCE_DEFAULT && need != LOCAL_ADMIN) {
        bool is_default = strcmp(local->url, args->servers[0]) == 0;
        if (is_default && !local->gives_token && !local->proxy_header) return EXIT_DONE;
        if (!is_default && responds(args->servers[0])) {
            say("warning: this command uses the server at %s, but admin commands use the server at %s; "
                "choose one with --server URL or --data DIR",
                args->servers[0], local->url);
            local->gives_token = false;
            return EXIT_DONE;
        }
    }
    local->active = args->named_only = true;
    take_address(local, args);
    return EXIT_DONE;
}

bool local_admin_refresh(struct local_admin *local, struct args *args, struct server_known *server,
                         struct err *err) {
    if (clock_monotonic_ms() - local->fetched_ms >= REUSE_MS) {
        if (fetch(local, args, err) != 0) return false;
        take_address(local, args);
    }
    if (local->key[0] != '\0' && args->ca == NULL && args->fingerprint == NULL)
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
