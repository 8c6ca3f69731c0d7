// The control socket's command `local_token`, which tells `herald` how to administer this server over HTTP.
#include "http/internal/control_private.h"

#include "base/clock.h"
#include "http/ops/privacy.h"
#include "http/server_private.h"
#include "http/signin/local_token.h"
#include "net/tls_certificate.h"

#include <string.h>

// A local connection comes from the address that it goes to, except that all of 127.0.0.0/8 is reached from 127.0.0.1.
static bool expects_proxy_header(const struct http_server *server) {
    struct address from;
    listener_local_address(server->listener, &from);
    if (from.storage.any.sa_family == AF_INET && address_is_loopback(&from))
        (void)address_parse("127.0.0.1", 0, &from);
    return networks_hold(&server->settings.proxy_from, &from);
}

static void put_anonymous_rights(struct json_writer *json, const struct http_settings *settings) {
    json_begin_object(json, "anonymous");
    json_put_bool(json, "directory", settings->directory == DIRECTORY_PUBLIC);
    json_put_bool(json, "registration", settings->registration == REGISTRATION_OPEN);
    json_put_bool(json, "metrics", settings->metrics == DIRECTORY_PUBLIC);
    json_end_object(json);
}

void control_local_token(struct talk *talk, const struct value *line) {
    const struct http_server *server = talk->control->server;
    char token[LOCAL_TOKEN_SIZE], fingerprint[TLS_FINGERPRINT_SIZE];
    (void)line;
    if (server->listener == NULL) {
        talk_refuse(talk, "refused", "this server has no HTTP API; set the option http in herald.conf");
        return;
    }
    bool https = strncmp(server->listener_url, "https:", strlen("https:")) == 0;
    if (https && tls_context_fingerprint(server->settings.tls, fingerprint) != 0) {
        talk_refuse(talk, "memory", "out of memory");
        return;
    }
    local_token_make(&server->local_key, clock_monotonic_ms(), token);
    struct json_writer json = talk_begin_result(talk);
    json_put_text(&json, "address", server->listener_url);
    json_put_text(&json, "fingerprint", https ? fingerprint : NULL);
    json_put_text(&json, "token", token);
    json_put_int(&json, "network", (int64_t)sock_network_namespace());
    json_put_bool(&json, "proxy_protocol", expects_proxy_header(server));
    put_anonymous_rights(&json, privacy_settings(server));
    talk_end_result(talk, &json);
    secret_wipe(token, sizeof token);
}
