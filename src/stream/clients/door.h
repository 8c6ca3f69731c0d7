// The door: accepting clients within the limits, giving them to the shards, counting them out again. On the core thread.
#pragma once

#include "net/sock.h"
#include "serve/conn_limits.h"
#include "stream/hub.h"
#include "stream/settings.h"

struct door;
struct shard;

// Gives what comes to hub->shard_count `shards`, in turn. `settings` stays the caller's and may change between calls.
struct door *door_open(struct loop *loop, struct hub *hub, struct shard *shards, struct conn_limits *visitors,
                       const struct stream_settings *settings, struct err *err);
void door_shut(struct door *door);                                                 // stops listening
void door_close(struct door *door);                                                // NULL is fine
bool door_address(const struct door *door, size_t index, struct address *address); // as stream_address
const struct address *door_local_address(const struct door *door);                 // as stream_local_address

void door_client_gone(struct mail *mail, void *stream);             // hub->client_gone
void door_link_gone(struct door *door, const struct address *from); // the same for a link that was accepted
