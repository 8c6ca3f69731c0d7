// Decides which connections need TLS, and decrypts their input. See client.h.
#include "stream/clients/client.h"

#include "base/link_key.h"
#include "base/log.h"
#include "net/sock.h"

#include <assert.h>

static_assert(LINK_SECRET_MIN == 16, "a log message names this number");

// A proxy on this machine is assumed to have terminated a client's TLS. It cannot do that for a link.
static bool is_local(const struct client *client, bool is_link) {
    bool is_loopback = address_is_loopback(&client->from);
    if (client->shard->settings.proxy_from.count == 0) return is_loopback;
    return (is_loopback || !is_link) && sock_is_near(sock_fd(client->sock));
}

static void log_refused_link(const struct client *client, const char *why) {
    char from[ADDRESS_TEXT_SIZE];
    address_format(&client->from, from);
    log_info(L_MSG("link refused"), L_STR("peer", from), L_STR("why", why));
}

const char *client_transport_fault(const struct client *client, const struct message *message) {
    bool is_link = message->command == COMMAND_AUTHENTICATE;
    bool allows_plaintext =
        client->veil == NULL && (client->shard->settings.plaintext || is_local(client, is_link));
    if (!is_link)
        return client->veil != NULL || allows_plaintext
                   ? NULL
                   : "this server requires TLS for remote clients; reconnect with TLS";
    if (allows_plaintext || (client->veil != NULL && veil_link_state(client->veil) == TLS_LINK_READY))
        return NULL;
    const char *why =
        client->veil != NULL
            ? "a link's TLS must use the key of the server secret, not a certificate"
            : "this server requires encrypted links; upgrade the child to Herald 0.8.0 or later and "
              "remove plaintext:// there, or set plaintext = yes on the parent; the child has sent its "
              "secret "
              "unencrypted, so replace it";
    log_refused_link(client, why);
    return why;
}

static void refuse_handshake(struct client *client, const char *why) {
    enum tls_link_state state = veil_link_state(client->veil);
    char from[ADDRESS_TEXT_SIZE];
    address_format(&client->from, from);
    if (state == TLS_LINK_OTHER_SECRET) // examples/fail2ban matches this text.
        log_refused_link(client, "the supplied secret is incorrect");
    else if (state == TLS_LINK_SHORT_SECRET)
        log_refused_link(client,
                         "an encrypted link needs a server secret of at least 16 characters; give all "
                         "servers a longer random secret");
    else
        log_debug(L_MSG("client refused"), L_STR("why", why), L_STR("client", from));
    if (client->shard->settings.tls == NULL && state == TLS_LINK_NONE && !client->session.spoken) {
        // A response in plaintext tells a client that this server has no TLS. An alert would not. After the first
        // message, other output could be waiting, which must stay encrypted.
        veil_close(client->veil);
        client->veil = NULL;
        session_invalid(&client->session, "this server has no TLS for clients; connect without TLS");
        return;
    }
    client_finish(client, CLOSE_TLS);
    reader_mute(&client->reader); // Nothing may follow the alert.
}

bool client_decrypt(struct client *client, struct str *input) {
    struct shard *shard = client->shard;
    struct err err;
    if (client->veil == NULL) {
        client->in_clear = !tls_is_hello(input->ptr, input->len);
        if (client->in_clear) return true;
        client->veil = veil_open(shard->hub->tls_links, shard->settings.tls, &err);
        if (client->veil == NULL) shard_doom(shard, client, CLOSE_MEMORY);
        if (client->veil == NULL) return false;
    }
    int rc = veil_receive(client->veil, &shard->veil, *input, SHARD_INPUT, input, &err);
    if (veil_holds(client->veil)) shard_touch(shard, client);
    if (rc == 0 && veil_ended(client->veil)) client_heard_all(client);
    if (rc != 0) refuse_handshake(client, err.text);
    return rc == 0;
}
