// Passes a TCP client's requests to publish(), and sends the results. See client.h.
#include "stream/clients/client.h"

#include <stddef.h>

#define FAILED_DELETE_PAUSE_MS 20 // A failed delete may have searched the whole ring buffer.

static struct client *client_of(struct publisher *publisher) {
    return (struct client *)((char *)publisher - offsetof(struct client, publisher));
}

// Stops reading from the client for this long.
static void pause_client(struct client *client, uint64_t pause_ms) {
    if (pause_ms == 0 || client->resting || client->phase != CLIENT_OPEN) return;
    client->resting = true;
    shard_deadline(client->shard, client, &client->shard->resting, pause_ms);
}

static void on_report(struct publisher *publisher, const struct publish_result *result) {
    struct client *client = client_of(publisher);
    struct buf line = {0};
    int rc = publish_respond(publisher, client->listen, result, &line);
    if (rc == 0 && line.len > 0 && client->phase == CLIENT_OPEN)
        rc = buf_append_str(client_lane(client), buf_str(&line));
    if (result->status == PUBLISH_IN_DOUBT) {
        client->resets = true;
        shard_doom(client->shard, client, CLOSE_REFUSED);
    } else if (rc < 0 || result->status == PUBLISH_NO_MEMORY) {
        shard_doom(client->shard, client, CLOSE_MEMORY);
    } else if (rc > 0) {
        client->fatal_refusal = result->status;
    }
    buf_free(&line);
    if (result->status == PUBLISH_NO_MESSAGE) pause_client(client, FAILED_DELETE_PAUSE_MS);
}

static void on_resume(struct publisher *publisher) {
    struct client *client = client_of(publisher);
    client_close_if_refused(client);
    if (client->awaits_results) shard_stall(client->shard, client);
}

const struct publisher_ops client_publisher_ops = {.report = on_report, .resume = on_resume};

void client_close_if_refused(struct client *client) {
    if (client->fatal_refusal == PUBLISH_REVOKED)
        client_ended(client);
    else if (client->fatal_refusal == PUBLISH_NO_SPEAKER && client->phase == CLIENT_OPEN)
        // This refusal has no error code, so `herald` recognizes it by the words "may not speak".
        session_ended(&client->session,
                      "you may not speak there: you are muted, or it is read-only for you; ask an admin");
    else if (client->fatal_refusal != PUBLISH_DONE && client->phase == CLIENT_OPEN)
        session_ended(&client->session, publish_reason(client->fatal_refusal));
}

bool client_publish(void *context, const struct message *message, struct str user) {
    struct client *client = context;
    struct sender sender = {.publisher = &client->publisher,
                            .account = client->account,
                            .credential = client->credential,
                            .user = user,
                            .guest = client->guest,
                            .from = &client->from,
                            .paid_us = &client->paid_us,
                            .subscriber = client->listen};
    enum publish_progress progress = publish(client->shard, &sender, message);
    client->awaits_results = progress == PUBLISH_WAIT;
    if (progress == PUBLISH_TAKEN) pause_client(client, shard_rest_ms(client->shard, client->paid_us));
    return progress == PUBLISH_TAKEN;
}

bool client_awaits_results(struct client *client, bool until_sent) {
    client->awaits_results = client->publisher.outstanding > 0 ||
                             (until_sent && room_subscription_owes(room_subscription_of(client->listen)));
    return client->awaits_results;
}
