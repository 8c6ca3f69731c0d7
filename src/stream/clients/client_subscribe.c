// Subscribes a TCP client to what its LOGIN asked for. See client.h.
#include "stream/clients/client.h"

#include "stream/ring/cursor.h"

#include <stdlib.h>
#include <string.h>

// The fields of a LOGIN, which are kept while its password is checked.
struct subscribe_request {
    struct str since;
    struct room_selection selection;
    char text[];
};

// Copies `field` to *next. A value that is too long to be valid is replaced by another invalid one.
static struct str keep_field(struct str field, char **next) {
    if (field.ptr == NULL) return field;
    if (field.len > CURSOR_MAX) return STR("\t");
    struct str kept = {memcpy(*next, field.ptr, field.len), field.len};
    *next += field.len;
    return kept;
}

static size_t kept_size(struct str field) {
    return field.len <= CURSOR_MAX ? field.len : 0;
}

// Tabs at the end of a LOGIN are whitespace to third-party servers. One asks for heartbeats, two for the stream
// position, three for cursors and four for rooms.
int client_note_subscription(struct client *client, const struct message *login, struct str line) {
    if (line.ptr[line.len - 1] == '\t') {
        client->beats = true;
        client->tallies = line.ptr[line.len - 2] == '\t'; // A valid LOGIN is longer than four bytes.
        client->goes_on = client->tallies && line.ptr[line.len - 3] == '\t';
        if (!client->reader.listening) client->in_rooms = client->goes_on && line.ptr[line.len - 4] == '\t';
    }
    if (!client->goes_on || client->reader.listening) return 0;
    free(client->wish);
    client->wish = malloc(sizeof *client->wish + kept_size(login->since) + kept_size(login->to) +
                          kept_size(login->with));
    if (client->wish == NULL) return -1;
    char *next = client->wish->text;
    client->wish->since = keep_field(login->since, &next);
    client->wish->selection = (struct room_selection){
        .scope = str_equal_text(login->subscription, "all") ? ROOMS_ALL : ROOMS_GROUPS};
    client->wish->selection.to = keep_field(login->to, &next);
    client->wish->selection.with = keep_field(login->with, &next);
    return 0;
}

static int write_line(struct buf *out, const struct subscriber_thing *thing) {
    const struct client *client = thing->context;
    return hub_say(client != NULL ? client->shard->hub : NULL, out, thing);
}

static void on_events(void *context) {
    struct client *client = context;
    shard_touch(client->shard, client);
}

// Sets *position to where the client starts in the public ring buffer.
static enum subscribe_result subscribe_with_cursors(struct client *client, reel_pos *position) {
    struct shard *shard = client->shard;
    struct room_selection *selection = &client->wish->selection;
    selection->guest = client->guest;
    struct subscriber_ask ask = {
        .since = client->wish->since, .write = write_line, .more = on_events, .context = client};
    enum subscribe_result result = client->in_rooms ? room_subscription_open(&shard->rooms, &ask, selection,
                                                                             &client->account, client->as_of)
                                                    : SUBSCRIBE_DONE;
    if (result == SUBSCRIBE_NO_ROOM &&
        publish_write_no_room(client_lane(client), selection->to.ptr == NULL) != 0)
        return SUBSCRIBE_FAILED;
    if (result != SUBSCRIBE_DONE) return result;
    client->rooms_only = ask.rooms_only;
    client->listen = subscriber_begin(&shard->listeners, &ask, position, client_lane(client));
    client->reader.listen = client->listen;
    return client->listen != NULL ? SUBSCRIBE_DONE : SUBSCRIBE_FAILED;
}

// The position follows LOGIN_SUCCESS, which still waits in the client's send queue, and precedes all messages.
static enum subscribe_result subscribe(struct client *client) {
    struct hub *hub = client->shard->hub;
    enum subscribe_result result = SUBSCRIBE_DONE;
    uint64_t count, sequence;
    reel_pos position = 0;
    if (client->goes_on) {
        result = client->wish != NULL ? subscribe_with_cursors(client, &position) : SUBSCRIBE_FAILED;
    } else {
        position = reel_here(hub->reel, &count, &sequence);
        if (client->tallies &&
            hub_say_place(hub, client_lane(client), count + 1, (struct str){0}, false) != 0)
            result = SUBSCRIBE_FAILED;
    }
    if (result == SUBSCRIBE_DONE) reader_listen(&client->reader, position);
    return result;
}

bool client_subscribe(struct client *client) {
    struct room_subscription *rooms = room_subscription_of(client->listen);
    enum subscribe_result result = SUBSCRIBE_DONE;
    if (!client->reader.listening)
        result = subscribe(client);
    else if (rooms != NULL && room_subscription_switch(rooms, &client->account, client->as_of) != 0)
        result = SUBSCRIBE_FAILED;
    free(client->wish);
    client->wish = NULL;
    if (result == SUBSCRIBE_FAILED) shard_doom(client->shard, client, CLOSE_MEMORY);
    client->refused = result == SUBSCRIBE_NO_ROOM;
    return !client->refused;
}
