// A shard: the clients of the stream on one worker, and what they share: the lists that they stand in, what is said by them, and
// the passes over the reel that send to them. One client's conversation is client.h's.
#pragma once

#include "base/timing.h"
#include "serve/input_budget.h"
#include "serve/workers.h"
#include "stream/clients/former.h"
#include "stream/clients/session.h"
#include "stream/clients/subscriber.h"
#include "stream/clients/veil.h"
#include "stream/hub.h"
#include "stream/publish.h"
#include "stream/ring/reader.h"
#include "stream/rooms/feed.h"
#include "stream/say.h"
#include "wire/frame.h"

#include <pthread.h>
#include <stdatomic.h>

struct request;
struct shard;

#define SHARD_INPUT        (256 * 1024) // bytes read from one client in one turn
#define LINGER_STOPPING_MS 500u         // in place of LINGER_MS while the server stops

enum client_phase { CLIENT_OPEN, CLIENT_FINISHING, CLIENT_LINGERING };
enum client_place { PLACE_NONE, PLACE_READY, PLACE_BLOCKED }; // among the shard's listeners

struct client {
    struct mail mail; // core thread to shard at the start, back at the end
    struct address from;
    int fd; // until the shard has it in `sock`
    struct shard *shard;
    struct sock *sock;
    struct session session;
    struct reader reader;
    struct framer framer;
    struct input_charge charge;
    struct veil *veil;           // it speaks TLS; NULL: it does not, or that is not known yet
    struct request *request;     // at the desk
    struct buf stalled;          // a line that the reel had no room for
    struct departure *departure; // it will be redirected as soon as it is expected there
    enum client_phase phase;
    struct uuid account; // logged in as; zero: as nobody in particular
    uint64_t as_of;      // of the login (request.h)
    uint64_t credential; // the account's credential version at the login
    uint64_t created;    // event clock of that account
    enum client_place place;
    enum close_reason doom; // why it is in the shard's list of the doomed
    bool in_clear;          // it does not speak TLS: its first bytes have told
    bool paused;            // waits, and is not read meanwhile
    bool refused;           // the last reply was a refusal
    bool ended;             // its account has changed
    bool eof;               // the client closed its side
    bool counted;           // in the load
    bool beats;             // it wants to hear every heartbeat_ms that we are there
    bool tallies;           // it wants to know where in the reel it begins to hear
    bool goes_on;           // it wants cursors
    bool in_rooms;          // and rooms
    bool rooms_only;        // It has subscribed to a single room, or is a guest.
    bool guest;             // Its first LOGIN was a guest's.
    bool by_password;       // It has logged in with a password, and is no bot.
    bool awaits_results;    // Its next line, or its end, waits for the results of its requests.
    bool line_too_long;     // The refusal of that line follows the results of the earlier requests.
    bool resets;            // The connection must end with a reset, because a normal close means success.
    enum publish_status fatal_refusal; // a result that closes the connection, or PUBLISH_DONE
    struct publisher publisher;
    struct subscribe_request *wish;     // what its LOGIN asked for, until it subscribes; NULL: the defaults
    struct subscriber *listen;          // it hears with cursors
    bool touched, doomed;               // in the shard's lists of that name
    bool waits_for_reel;                // in the shard's list of stalled clients
    bool resting;                       // has said more than its share: not read until that is paid
    uint64_t paid_us;                   // what it has said is paid by then, at publish_limit
    size_t thrown;                      // bytes, while FINISHING or LINGERING (net/sock.h)
    uint64_t deadline_ms;               // in the shard's list of `phase`, or of the resting; 0: in none
    struct client *prev, *next;         // place
    struct client *due_prev, *due_next; // deadlines
    struct client *all_prev, *all_next; // every client of the shard
    struct client *touched_next, *doomed_next, *stalled_next;
};

struct departure {
    struct balance_target target;
    struct departure *prev, *next; // in the shard's list, by round
    struct client *client;
};

struct deadlines { // clients that share one length of wait, oldest first
    struct client *list;
};

struct shard {
    struct hub *hub;
    struct loop *loop;
    struct mailbox *mailbox;
    struct timer *timer;
    struct tls_tunnel *pipes; // of links that members have opened
    struct parser *parser;
    struct buf frame;                // scratch: the frame being encoded
    char *input;                     // SHARD_INPUT bytes
    struct veil_scratch veil;        // for those who speak TLS
    struct stream_settings settings; // a copy; the shard's own
    struct input_owner input_owner;
    struct client *all;
    struct client *ready, *blocked; // listeners, by whether their socket takes more
    struct client *touched, *doomed, *stalled;
    struct departure *departing;
    atomic_uint departing_count;
    struct deadlines newcomers, resting,
        finishing;              // first message; share of talking; finishing and lingering
    struct listeners listeners; // with cursors
    struct room_feed rooms;     // for those that asked for rooms
    reel_pos flushed, tail;     // as of the last pass
    uint64_t losses;            // likewise: known.lost
    bool appended;              // something went into the reel in this turn
    bool has_passwords;         // A client may have `by_password`.
    bool core_news;             // the load changed or somebody was redirected
    uint64_t beat_ms;           // when it is said next that we are there; 0: to nobody
    uint64_t stranded_ms;       // the earliest time of the next search for stranded room subscriptions
    uint64_t overdue_ms;        // the earliest time of the next search for clients of overdue accounts
    int64_t active_day;         // the day for which the open connections have been noted as uses
    uint64_t look_ms;           // when who owes us an acknowledgement is looked at; 0: nobody may
    uint64_t weighed_ms;        // when it was last looked at who is behind
    bool unweighed;             // that may have changed since
    bool draining;
    uint64_t drain_until_ms;
    struct mail *drained; // to be posted to the core when the last client is gone
    struct watch *watch;  // of the roll
    uint64_t told;        // the event clock that it was told of last
    struct former former;
    struct timing fanout;  // from an append to its having been sent to all of ours that take it
    struct hub_shard seen; // by the others, who write to it: apart from what only this thread needs
};

// How long who has paid by `paid_us` is to be silent: a flood from one takes no more of the server than a second's
// share at once, and the others are heard. 0: not at all.
uint64_t shard_rest_ms(const struct shard *shard, uint64_t paid_us);
// Has the account changed so since the event clock `as_of`? Also when that is too long ago to be known.
bool shard_has_ended(const struct shard *shard, const struct uuid *account, uint64_t as_of);

void shard_touch(struct shard *shard, struct client *client); // it has something to send in this turn
void shard_doom(struct shard *shard, struct client *client,
                enum close_reason reason); // close it after the pass
void shard_departs(struct shard *shard, struct departure *departure);
void shard_departs_not(struct shard *shard, struct departure *departure);
void shard_stall(struct shard *shard, struct client *client);
void shard_place(struct shard *shard, struct client *client, enum client_place place);
void shard_deadline(struct shard *shard, struct client *client, struct deadlines *list, uint64_t after_ms);
void shard_no_deadline(struct shard *shard, struct client *client);

// --- on its worker's loop ---------------------------------------------------------------------------------
// One turn of the loop: read from everyone who has something (each read appends to the reel), then in
// shard_turn retry who was stalled, wake the other loops once, and send to every listener in one pass.

// On that worker, whose thread does not run yet. -1: nothing was left behind.
int shard_open(struct shard *shard, struct hub *hub, struct workers *workers, unsigned worker,
               const struct stream_settings *settings, struct err *err);
// From the core thread.
void shard_reload(struct shard *shard, const struct stream_settings *settings);
void shard_drain(struct shard *shard, struct mail *drained); // posted to the core mailbox when done
// When the thread has ended: what is mailed to it from now on waits for shard_settle. Once or more.
void shard_stop(struct shard *shard);
void shard_settle(struct shard *shard); // delivers that; closes everyone at once
void shard_close(struct shard *shard);  // frees
