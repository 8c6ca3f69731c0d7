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
void client_check_factor(
    struct client *client);                // Ends it if the server now refuses its login (required_factor.h).
void client_depart(struct client *client); // sends the REDIRECT that was held
void client_beat(
    struct client *client); // says that we are there, if it wants to hear it and has taken all before
void client_finish(struct client *client, enum close_reason reason);
// Its part of a pass; tail and head are the pass's. May doom it, never closes it.
void client_flush(struct client *client, reel_pos head, reel_pos tail);
void client_close(struct client *client, enum close_reason reason);
struct buf *client_lane(struct client *client); // for a line to it alone, which goes out in this turn

void client_heard_all(struct client *client); // The client sends no more, but may still read.

// --- in client_tls.c
// Detects TLS from the first bytes, and replaces *input with its plaintext. Returns false if the connection is ending.
bool client_decrypt(struct client *client, struct str *input);
// Returns why this connection must not carry its first message, or NULL.
const char *client_transport_fault(const struct client *client, const struct message *message);

// --- in client_publish.c
extern const struct publisher_ops client_publisher_ops;
// Takes a request for publish(), as session_ops.publish and session_ops.take_back. `context` is the client.
bool client_publish(void *context, const struct message *message, struct str user);
// Closes the connection if a request got a result that the client cannot be told in another way.
void client_close_if_refused(struct client *client);
// Returns whether requests are outstanding or, with `until_sent`, their results are not sent yet. The client is
// then not read, and client_retry is called when that may have changed.
bool client_awaits_results(struct client *client, bool until_sent);

// --- in client_subscribe.c
// Notes what a LOGIN line asks to receive. Returns -1 if out of memory.
int client_note_subscription(struct client *client, const struct message *login, struct str line);
// Starts sending messages to a client that has logged in. Returns false if it has refused the subscription.
bool client_subscribe(struct client *client);

// --- in client_input.c
// The longest line before a login on a private server. A LOGIN with a cursor fits.
#define LOGIN_LINE_MAX 16384u
size_t client_read_size(const struct client *client);
size_t client_line_max(const struct client *client);
void client_charge_input(struct client *client); // Counts the input that it holds now (serve/input_budget.h).
void client_evict(struct input_charge *charge);  // the callback of input_owner_init
