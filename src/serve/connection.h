// The transport of a request-response protocol: admission, TLS, buffers, deadlines and an orderly close. HTTP
// and LDAP each embed a struct connection as the first field of their own connection type.
//
//   socket ──► connection_receive (decrypts) ──► the protocol ──► connection_output
//      ▲                                                                │
//      └── `out` keeps what the socket did not take ◄── connection_flush (encrypts)
//
//   OPEN ──connection_finish──► CLOSING ──all sent──► LINGERING ──the peer closes, or a timeout──► closed
//
// All connections of a set share its buffers, so an idle connection owns none. The protocol must therefore call
// connection_flush before it returns to the event loop or turns to another connection.
//
// The main thread calls connection_admit and connection_release. Everything else belongs to the worker thread
// that owns the set. A function that returns -1 has found the connection unusable, and the protocol must close it.
#pragma once

#include "base/buf.h"
#include "net/sock.h"
#include "serve/input_budget.h"

#define CONNECTION_INPUT      (64u * 1024) // bytes read from one socket at a time
#define CONNECTION_OUTPUT_MAX (64u * 1024) // unsent bytes above which no further request is served

// The reason that an evicted client is given. It fits into a WebSocket close frame.
#define CONNECTION_EVICTED "the server has too much unfinished input; reconnect, and send without pauses"

struct conn_limits;
struct tls;
struct tls_context;

enum connection_phase { CONNECTION_OPEN, CONNECTION_CLOSING, CONNECTION_LINGERING };

// What a connection waits for. Each kind has one duration, so its list is ordered by deadline.
enum connection_wait {
    CONNECTION_WAIT_IDLE,    // the next request
    CONNECTION_WAIT_REQUEST, // the rest of a request or of the TLS handshake
    CONNECTION_WAIT_SEND,    // the peer to read its responses
    CONNECTION_WAIT_CLOSE,   // the peer to close its side
    CONNECTION_WAIT_NONE,    // the server, which needs no deadline
};

// The connections of one protocol on one worker thread.
struct connection_set {
    struct loop *loop;
    char *input;        // CONNECTION_INPUT bytes
    struct buf plain;   // decrypted input
    struct buf scratch; // output of the connection that is being served
    struct buf sealed;  // its TLS records
    struct connection *all;
    struct input_owner owner;
    void (*evict)(struct connection *connection);
    struct connection *waits[CONNECTION_WAIT_NONE];
};

struct connection {
    struct mail mail; // carries the connection to its worker, and back to the main thread at the end
    struct connection_set *set;
    struct address peer;
    int fd; // the socket until connection_attach, and then -1
    struct sock *sock;
    struct tls *tls; // NULL for plaintext
    struct buf held; // input that the protocol has put aside; wiped at the end
    struct buf out;  // bytes that the socket did not take; with TLS, records
    enum connection_phase phase;
    enum connection_wait wait;
    bool eof;           // The peer sends no more, but it may still read.
    bool detected;      // The first bytes have shown whether the peer uses TLS.
    bool tls_closed;    // The last TLS record, a close_notify or an alert, is in `out` or sent.
    bool progressed;    // Set this to restart the current deadline at the next connection_arm.
    bool authenticated; // as of the last connection_arm
    struct input_charge charge;
    uint64_t due_ms;
    size_t discarded;                       // bytes of input that connection_discard has dropped
    struct connection *prev, *next;         // in set->waits[wait]
    struct connection *all_prev, *all_next; // in set->all
};

// `evict` must free the input of a connection that has lost its memory (input_budget.h). Returns -1 when out of memory.
int connection_set_init(struct connection_set *set, struct loop *loop,
                        void (*evict)(struct connection *connection));
void connection_set_fini(struct connection_set *set); // Wipes the buffers. Accepts a zeroed set.
// Returns a connection whose deadline has passed, and what it waited for, or NULL. The deadline is cancelled.
struct connection *connection_set_expired(struct connection_set *set, enum connection_wait *wait);

// Counts an accepted socket against the limits and allocates `size` zeroed bytes that start with a struct
// connection, which owns `fd`. On refusal it returns NULL and sets *why, and the caller still owns `fd`.
struct connection *connection_admit(struct conn_limits *limits, struct connection_set *set, size_t size,
                                    int fd, const struct address *peer, const char **why);
// Undoes connection_admit after connection_detach, and frees the connection.
void connection_release(struct conn_limits *limits, struct connection *connection);

// Adds the connection to its set and event loop. `ready` gets the connection as its context. The protocol must
// call connection_detach later, even after a failure.
int connection_attach(struct connection *connection, void (*ready)(void *context, unsigned events));
void connection_detach(struct connection *connection); // Closes the socket and wipes the buffers.

// Which peers may connect without TLS, and how the others are served.
struct connection_security {
    struct tls_context *tls; // NULL if TLS is off
    const char *alpn;        // NULL accepts any protocol name
    bool tls_1_2;            // Accept TLS 1.2 in addition to 1.3.
    bool tls_only;           // Refuse plaintext even from this machine.
    bool plaintext;          // Accept plaintext from other machines.
    bool proxied;            // `peer` may come from a PROXY protocol header.
};

enum connection_event {
    CONNECTION_MORE,      // More input may follow.
    CONNECTION_ENDED,     // The peer has closed its side, and `eof` is set.
    CONNECTION_TLS_ERROR, // An alert waits in `out`; call connection_finish.
    CONNECTION_NEEDS_TLS, // The peer may not use plaintext; tell it so, and call connection_finish.
    CONNECTION_LOST,      // Close the connection.
};

// Reads once. *input, which may be empty, is what arrived before the event. It is valid until the next read in
// the set.
enum connection_event connection_receive(struct connection *connection,
                                         const struct connection_security *security, struct str *input);
// Reads once and drops the input, because unread input would turn the close into a reset.
enum connection_event connection_discard(struct connection *connection);

struct buf *connection_output(struct connection *connection); // Returns the buffer to append responses to.
// Returns true while more than CONNECTION_OUTPUT_MAX bytes are unsent.
bool connection_is_backlogged(const struct connection *connection);
// Sends from the caller's memory, unless earlier output is waiting, and advances *bytes past what was taken.
int connection_send(struct connection *connection, struct str *bytes);
int connection_flush(struct connection *connection);   // Sends as much as the socket takes.
void connection_finish(struct connection *connection); // Starts to close once everything is sent.

// What the protocol expects next.
struct connection_interest {
    enum connection_wait wait; // Any but CLOSE; the transport's own waits take precedence
    uint64_t request_timeout_ms;
    uint64_t idle_timeout_ms;     // also the time that a peer may leave its responses unread
    bool read, write;             // whether to report that the socket is readable or writable
    size_t unfinished;            // the memory of the protocol's partial request, without `held`
    const struct address *client; // the client behind a reverse proxy; NULL means the peer
    bool authenticated;
};

// Sets the deadline, the socket events and the charge for unfinished input, after connection_flush. Reading is only
// ever switched on here, which saves two system calls for most requests. Call connection_pause if unwanted input
// does arrive. Also returns -1 when a finished connection is complete.
int connection_arm(struct connection *connection, const struct connection_interest *interest);
void connection_pause(struct connection *connection);
