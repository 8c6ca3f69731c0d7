// A client's connection on its shard: bytes in, lines to the session, replies and the reel out.
//
//   socket ──recv──► framer ──line──► parser ──message──► session ──► publish: the reel
//      ▲                                                     │  └───► ask: the desk (core thread)
//      └────────── reader_flush, in the shard's turn ◄───────┴─ reply: the lane
//
//   Who begins with a ClientHello has a veil between the socket and the rest: veil_receive, veil_flush.
//
//   phase:  OPEN ──finish──► FINISHING ──all sent──► LINGERING ──the other side closed, or too long──► gone
//
// A client that waits for the desk, for the reel, or because it has said more than its share, is not read.
#pragma once

#include "stream/clients/shard.h"

// On the core thread: takes `fd`. NULL: memory is out, `fd` is still the caller's.
struct client *client_new(int fd, const struct address *from, struct shard *shard);
void client_free(struct client *client); // after its shard has closed it, or before it arrived

// On the shard.
void client_arrived(struct mail *mail, void *shard); // mail.deliver
void client_retry(struct client *client);            // the reel may have room again
void client_resume(struct client *client);           // whatever made it wait may be over
void client_stop(struct client *client);             // the server is stopping: to another, if there is one
void client_ended(struct client *client);            // its account has changed: it must log in again
void client_depart(struct client *client);           // sends the REDIRECT that was held
void client_beat(
    struct client *client); // says that we are there, if it wants to hear it and has taken all before
void client_finish(struct client *client, enum close_reason reason);
// Its part of a pass; tail and head are the pass's. May doom it, never closes it.
void client_flush(struct client *client, reel_pos head, reel_pos tail);
void client_close(struct client *client, enum close_reason reason);
struct buf *client_lane(struct client *client); // for a line to it alone, which goes out in this turn

// In client_publish.c, as session_ops have them; `context` is the client.
bool client_publish(void *context, const struct message *message, struct str user);
bool client_take_back(void *context, const struct message *message, struct str user);
