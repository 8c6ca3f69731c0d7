// Limits the memory of a TCP client's unfinished input. See client.h.
#include "stream/clients/client.h"

static bool is_authenticated(const struct client *client) {
    return client->session.entered && !client->session.anonymous;
}

// Small reads leave the input behind a LOGIN in the kernel while the password is checked.
size_t client_read_size(const struct client *client) {
    return client->session.entered ? input_read_size(is_authenticated(client), SHARD_INPUT) : INPUT_FREE;
}

size_t client_line_max(const struct client *client) {
    size_t most = client->shard->settings.max_message;
    return client->shard->settings.is_private && !client->session.entered && most > LOGIN_LINE_MAX
               ? LOGIN_LINE_MAX
               : most;
}

void client_charge_input(struct client *client) {
    struct shard *shard = client->shard;
    if (client->phase != CLIENT_OPEN) framer_fini(&client->framer);
    size_t bytes = client->framer.held.cap + client->stalled.cap;
    if (client->veil != NULL) bytes += veil_unfinished_size(client->veil);
    input_charge_update(&client->charge, &shard->input_owner, bytes, &client->from, is_authenticated(client),
                        loop_now(shard->loop));
}

// Clients take a normal close for success and INVALID_MESSAGE for a permanent error. After a reset they try again.
void client_evict(struct input_charge *charge) {
    struct client *client = (struct client *)((char *)charge - offsetof(struct client, charge));
    client->resets = true;
    shard_doom(client->shard, client, CLOSE_MEMORY);
}
