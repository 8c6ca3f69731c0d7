// The door. See door.h.
//
//   listener ──accept──► limits ──► client_new ──mail──► a shard ... ──mail──► door_client_gone ──► counted out
#include "stream/clients/door.h"

#include "base/log.h"
#include "stream/clients/client.h"
#include "stream/stream_private.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct door {
    struct hub *hub;
    struct shard *shards; // hub->shard_count of them
    struct conn_limits *visitors;
    const struct stream_settings *settings;
    struct listener *listeners[SETTINGS_MAX_LISTEN]; // settings->listen_count of them; NULL: shut
    struct address addresses[SETTINGS_MAX_LISTEN];
    struct address local;
    size_t count;
    unsigned next_shard;
    uint64_t turned_away;
};

// --- accepting ---------------------------------------------------------------------------------------------

static void door_turn_away(struct door *door, int fd, const struct address *from, const char *why) {
    struct buf line = {0};
    if (message_write_info(&line, COMMAND_INVALID_MESSAGE, why) == 0)
        (void)!send(fd, line.data, line.len, MSG_NOSIGNAL | MSG_DONTWAIT); // a courtesy
    buf_free(&line);
    close(fd);
    char text[ADDRESS_TEXT_SIZE];
    address_format(from, text);
    // In a storm one line in a thousand is enough.
    if (door->turned_away++ % 1000 == 0)
        log_warn(L_MSG("connection refused"), L_STR("client", text), L_STR("why", why));
}

static void on_accepted(void *context, int fd, const struct address *from) {
    struct door *door = context;
    const char *why = conn_limits_enter(door->visitors, from);
    if (why != NULL) {
        door_turn_away(door, fd, from, why);
        return;
    }
    struct shard *shard = &door->shards[door->next_shard++ % door->hub->shard_count];
    struct client *client = client_new(fd, from, shard);
    if (client == NULL) {
        conn_limits_leave(door->visitors, from);
        door_turn_away(door, fd, from, "the server is out of memory");
        return;
    }
    mailbox_post(shard->mailbox, &client->mail);
}

void door_client_gone(struct mail *mail, void *context) {
    struct stream *stream = context;
    struct client *client = (struct client *)mail;
    door_link_gone(stream->door, &client->from);
    client_free(client);
}

void door_link_gone(struct door *door, const struct address *from) {
    conn_limits_leave(door->visitors, from);
    for (size_t i = 0; i < door->count; i++) // a descriptor is free
        if (door->listeners[i] != NULL) listener_retry(door->listeners[i]);
}

// --- life --------------------------------------------------------------------------------------------------

static const struct address *listen_at(const struct stream_settings *settings, size_t index) {
    return index == 0 ? &settings->listen : &settings->listen_more[index - 1];
}

// IPv4 first: [::] takes what is left of its port.
static int door_listen(struct door *door, struct loop *loop, struct err *err) {
    const sa_family_t families[] = {AF_INET, AF_INET6};
    bool has_local = false;
    for (size_t pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < door->count; i++) {
            const struct address *address = listen_at(door->settings, i);
            if (address->storage.any.sa_family != families[pass]) continue;
            door->listeners[i] = listener_open(loop, address, on_accepted, door, err);
            if (door->listeners[i] == NULL ||
                listener_trust(door->listeners[i], &door->settings->proxy_from,
                               door->settings->first_message_timeout_ms, err) != 0)
                return -1;
            listener_address(door->listeners[i], &door->addresses[i]);
            if (!has_local) listener_local_address(door->listeners[i], &door->local);
            has_local = address_is_loopback(&door->local);
        }
    }
    return 0;
}

struct door *door_open(struct loop *loop, struct hub *hub, struct shard *shards, struct conn_limits *visitors,
                       const struct stream_settings *settings, struct err *err) {
    struct door *door = calloc(1, sizeof *door);
    if (door == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    door->hub = hub;
    door->shards = shards;
    door->visitors = visitors;
    door->settings = settings;
    door->count = settings->listen_count;
    if (door_listen(door, loop, err) == 0) return door;
    door_close(door);
    return NULL;
}

void door_shut(struct door *door) {
    for (size_t i = 0; i < door->count; i++) listener_close(door->listeners[i]);
    memset(door->listeners, 0, sizeof door->listeners);
}

void door_close(struct door *door) {
    if (door == NULL) return;
    door_shut(door);
    free(door);
}

const struct address *door_local_address(const struct door *door) {
    return &door->local;
}

bool door_address(const struct door *door, size_t index, struct address *address) {
    if (index >= door->count) return false;
    *address = door->addresses[index];
    return true;
}
