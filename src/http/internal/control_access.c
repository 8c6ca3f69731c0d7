// The control socket's command `local_token`, which tells `herald` how to reach and administer this server.
#include "http/internal/control_private.h"

#include "base/clock.h"
#include "http/server_private.h"
#include "http/signin/local_token.h"
#include "net/tls_certificate.h"
#include "stream/stream.h"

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

static void put_http(struct json_writer *json, const struct http_server *server) {
    char token[LOCAL_TOKEN_SIZE];
    local_token_make(&server->local_key, clock_monotonic_ms(), token);
    json_put_text(json, "address", server->listener_url);
    json_put_text(json, "token", token);
    json_put_bool(json, "proxy_protocol", expects_proxy_header(server));
    put_anonymous_rights(json, &server->settings);
    secret_wipe(token, sizeof token);
}

void control_local_token(struct talk *talk, const struct value *line) {
    const struct http_server *server = talk->control->server;
    const struct address *stream = stream_local_address(server->stream);
    char fingerprint[TLS_FINGERPRINT_SIZE], address[ADDRESS_TEXT_SIZE];
    bool with_stream = value_is_true(value_member(line, "stream"));
    if (server->listener == NULL && !with_stream) {
        talk_refuse(talk, "refused", "this server has no HTTP API; set the option http in herald.conf");
        return;
    }
    bool needs_tls = str_starts_with(str_of(server->listener_url), "https:") ||
                     (with_stream && server->settings.tls != NULL && !address_is_loopback(stream));
    if (needs_tls && tls_context_fingerprint(server->settings.tls, fingerprint) != 0) {
        talk_refuse(talk, "memory", "out of memory");
        return;
    }
    address_format(stream, address);
    struct json_writer json = talk_begin_result(talk);
    if (server->listener != NULL) put_http(&json, server);
    if (with_stream) json_put_text(&json, "stream", address);
    json_put_text(&json, "fingerprint", needs_tls ? fingerprint : NULL);
    json_put_int(&json, "network", (int64_t)sock_network_namespace());
    talk_end_result(talk, &json);
}
