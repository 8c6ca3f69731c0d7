// One connection of a session: a name looked up, its addresses dialled one after the other, then lines.
//
//   FINDING ──► DIALLING (each address its share of the time) ──┬──────────────────────► OPEN ──► closed
//                                                               └─► GREETING (with TLS) ──┘
//
// The caller knows when, by epoll and the clock; `state` says what has become of it.
#pragma once

#include "base/buf.h"
#include "client/cloak.h"
#include "client/finder.h"
#include "client/where.h"
#include "wire/frame.h"

#include <stdbool.h>
#include <stdint.h>

#define CONN_SLOT_BITS 8
#define CONN_SLOT      0xFFu // of a tag

#define CONN_INPUT_LEAST (32u * 1024) // with TLS

enum conn_state { CONN_NONE, CONN_FINDING, CONN_DIALLING, CONN_GREETING, CONN_OPEN, CONN_FAILED };

struct client_conn {
    enum conn_state state;
    int fd, epoll;
    uint32_t wanted; // what epoll watches for
    uint32_t serial; // of this use of the struct: what was begun for an earlier one finds that it is over
    uint64_t tag;    // slot and serial: epoll_data, and the finder's ticket
    struct spot spots[FINDER_SPOTS];
    unsigned spot_count, spot_next; // the next one may be set before conn_found
    uint64_t deadline;              // of this address
    uint64_t give_up;               // of all
    char why[128];                  // CONN_FAILED
    bool announced;                 // the plan knows that it is open
    bool broken;                    // sending has failed
    bool heard_tls;                 // the server's first byte began a TLS record
    struct trust *trust;            // of the session; NULL: HERALD_TLS_OFF
    struct where server;            // with TLS: whose certificate it must be
    struct cloak *cloak;            // from GREETING on
    char met[TLS_FINGERPRINT_SIZE]; // the key of a server met for the first time; "": none, or it was told
    struct framer framer;
    uint64_t received, received_before; // bytes; of the last conn_moves
    int untaken_before;                 // bytes that the other side had not acknowledged then
    uint64_t heard_ms;                  // when the server last said anything
    uint64_t beat_ms, beat_gap_ms; // its last heartbeat; the longest time between two, 0: there were none
    struct buf out;                // our own words; publications follow them
    size_t out_sent;
};

void conn_init(struct client_conn *conn, int epoll, unsigned slot);
void conn_close(struct client_conn *conn); // to CONN_NONE; wipes

// CONN_FINDING: conn_found is to follow.
void conn_begin(struct client_conn *conn, size_t max_message, uint64_t give_up);
// With TLS: after conn_begin. The trust outlives the connection.
void conn_cloak(struct client_conn *conn, struct trust *trust, const struct where *server);
// Begins to dial; CONN_FAILED when none can be.
void conn_found(struct client_conn *conn, const struct spot *spots, unsigned count, const char *why,
                uint64_t now);
bool conn_is_opening(const struct client_conn *conn); // DIALLING or GREETING
// The descriptor is ready, or the deadline has passed: goes on with dialling and greeting.
void conn_dial_step(struct client_conn *conn, bool ready, uint64_t now);
void conn_fail(struct client_conn *conn, const char *why);

void conn_want(struct client_conn *conn, bool input, bool output);
// The other side has taken or said something since this was asked last.
bool conn_moves(struct client_conn *conn);
// Heartbeats: lines with nothing but a tab, of a server that knows that we want them.
void conn_beat(struct client_conn *conn, uint64_t now);
uint64_t
conn_patience(const struct client_conn *conn);   // when a server that stays silent hangs; UINT64_MAX: never
bool conn_holds(const struct client_conn *conn); // sealed words wait for the socket

enum conn_result { CONN_DONE, CONN_BLOCKED, CONN_OVER };
// Sends what is in `out`. CONN_OVER: the connection is broken, conn->why says how.
enum conn_result conn_flush(struct client_conn *conn);
// Sends part of `bytes`; *sent is how much was taken.
enum conn_result conn_send(struct client_conn *conn, struct str bytes, size_t *sent);
// Reads into `bytes`, of CONN_INPUT_LEAST at least. CONN_DONE with *got > 0; CONN_OVER with *in_order: the
// other side has closed, and not before all that was sent had arrived.
enum conn_result conn_receive(struct client_conn *conn, char *bytes, size_t capacity, size_t *got,
                              bool *in_order);
