// Passes a TCP client's publish and delete requests to the worker thread that serves it (struct shard), and
// sends the response. See client.h.
#include "stream/clients/client.h"

#define KEPT    "the message is not yours, was not published here, is already deleted, or is too old"
#define KEPT_MS 20 // pause after a failed delete, which searches the whole ring buffer

static struct speaker speaker_of(struct client *client, struct str user) {
    return (struct speaker){.uuid = client->account,
                            .as_of = client->as_of,
                            .user = user,
                            .paid_us = &client->paid_us,
                            .listen = client->listen};
}

static bool client_said(struct client *client, enum said said) {
    struct shard *shard = client->shard;
    if (said == SAID_BUSY) return false;
    if (said == SAID_MEMORY) shard_doom(shard, client, CLOSE_MEMORY);
    uint64_t rest_ms = said == SAID_INVALID ? KEPT_MS : shard_rest_ms(shard, client->paid_us);
    if (rest_ms > 0 && !client->resting) { // rate limit: stop reading for this long
        client->resting = true;
        shard_deadline(shard, client, &shard->resting, rest_ms);
    }
    return true;
}

bool client_publish(void *context, const struct message *message, struct str user) {
    struct client *client = context;
    struct speaker speaker = speaker_of(client, user);
    // Delay publishing the client's message, because it may reply to one that has not reached this server
    // yet.
    if (client->listen != NULL && subscriber_is_ahead(client->listen)) return false;
    enum said said = shard_publish(client->shard, &speaker, message);
    if (said != SAID_BUSY) client->said++;
    if (said_why(said) != NULL && !client->in_rooms)
        client->silenced = true;
    else if (said_why(said) != NULL && said_write_refused(client_lane(client), said, client->said) != 0)
        said = SAID_MEMORY;
    return client_said(client, said);
}

bool client_take_back(void *context, const struct message *message, struct str user) {
    struct client *client = context;
    struct speaker speaker = speaker_of(client, user);
    enum said said = shard_take_back(client->shard, &speaker, false, &message->name);
    if (said == SAID_INVALID && message_write_delete(client_lane(client), &message->name, KEPT) != 0)
        said = SAID_MEMORY;
    return client_said(client, said);
}
