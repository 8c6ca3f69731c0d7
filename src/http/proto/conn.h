// An HTTP connection, on its worker's thread. serve/connection.h provides TLS, buffers and deadlines.
//
//   connection_receive ──► http_next ──► ops->request ──► ... ──► conn_reply ──► connection_flush
//
// One request is served at a time. Until it is answered the socket is not read, and input that followed it waits
// in `transport.held`. A client that does not read its responses is not read either.
//
// Between a complete response and the next request, a new client can evict the connection (serve/conn_limits.h).
#pragma once

#include "http/proto/problem.h"
#include "http/route.h"
#include "http/worker.h"
#include "serve/conn_limits.h"
#include "serve/connection.h"

// The body of a response that its owner sends piece by piece, with connection_send or straight to the socket.
struct conn_body {
    // Called when all earlier output is sent. It sets one of the two flags, leaves output in the transport, dooms the
    // connection or calls conn_end_body.
    void (*send_more)(struct conn_body *body);
    void (*release)(struct conn_body *body); // Called at the end of the body or of the connection.
    bool busy;    // Another thread may use the socket, which stays open. Call conn_settle after clearing it.
    bool blocked; // The socket is full. The connection clears this flag, or closes after its idle timeout.
    unsigned stall_ms; // If it is not 0, it is an upper bound for that timeout.
};

struct conn {
    struct connection transport;
    const struct conn_ops *ops; // whom it serves
    struct tls_context
        *mutual; // of the members' port: who has nothing to show is not even told why. NULL: any other
    struct address
        from; // the client of the current request: the peer, unless that is a trusted reverse proxy
    struct http_worker *worker;
    struct http http;
    struct body_share share; // for the body of the current request
    size_t body_max; // After a refusal, a body of up to this size is discarded before the response is sent.
    struct buf refusal; // the response that waits for the end of that body
    bool checked;       // The credentials of the current request or WebSocket were accepted before its data.
    bool input_lost;    // An eviction has dropped the input that waited behind `call`.
    struct call *call;
    const struct route *route;       // of the request that is arriving
    struct str params[ROUTE_PARAMS]; // of its path, still encoded; in the request's memory
    struct follow *follow;           // it is being sent what happens
    struct conn_body *body;          // the rest of the current response, or NULL
    struct uuid token;               // the admin token that was used on it last
    bool doomed;                     // conn_settle closes the connection without sending more
    bool talks;       // it speaks another protocol than HTTP since its last answer (conn_ops.talk)
    bool rests;       // and is not heard just now: what it said last has to wait
    bool spoken;      // something has come under TLS
    uint64_t paid_us; // what it has said is paid by then
    struct evictable place;
    bool responded; // Nothing has been read since the last response, not even a part of a TLS record.
    bool evictable; // the value that evictable_set was last given
};

// Whom the connections of a worker serve.
struct conn_ops {
    // What came first under TLS. True: it is no HTTP, and the connection has gone elsewhere, or is doomed. NULL: all is HTTP.
    bool (*words)(struct conn *conn, struct str plain);
    // A head has arrived. Returns true to accept a body of at most *body_max bytes. Otherwise it responds or calls
    // conn_admit, now or later.
    bool (*head)(struct conn *conn, size_t *body_max);
    void (*request)(struct conn *conn); // a whole one: answers it, now or later
    // The request is malformed or too large. Returns true if it has responded, in a format other than problem+json.
    bool (*fault)(struct conn *conn);
    // By conn_reply: conn->call and conn->route are to be forgotten. Also when there was no request.
    void (*answered)(struct conn *conn, unsigned status);
    // Returns the origins that may read the response (cors.h). If it is NULL, the option allow_origin decides.
    const char *(*origins)(struct conn *conn);
    bool (*pump)(struct conn *conn);     // conn->follow: says more by conn_stream; false: there is nothing
    void (*unfollow)(struct conn *conn); // forgets conn->follow; fine when there is none
    // conn->talks: takes what has come, all of it or until conn->rests.
    void (*talk)(struct conn *conn, struct str *input);
    void (*part)(struct conn *conn);               // conn->talks: announces that the server is stopping
    size_t (*unfinished)(const struct conn *conn); // conn->talks: returns the memory of its input
    void (*evict)(struct conn *conn); // conn->talks: tells the client that its input has lost its memory
    void (*gone)(struct conn *conn);  // it is closed, and in no list any more: frees it
};

// Prepares a connection from connection_admit for its worker. Call it on the main thread.
void conn_init(struct conn *conn, struct http_worker *worker, struct conn_limits *limits);

void conn_arrived(struct mail *mail, void *context); // mail.deliver

// Continues with the body of the request, which may have `body_max` bytes. Outside of conn_ready, conn_settle must
// follow.
void conn_admit(struct conn *conn, size_t body_max);

// Answers the request that is being served and forgets it: what lies in its memory is then gone. Outside of
// conn_ready, conn_settle must follow.
void conn_reply(struct conn *conn, const struct http_reply *reply);
void conn_problem(struct conn *conn, enum problem problem, const char *detail, const char *field,
                  struct str headers);
// Begins an answer whose bytes follow by conn_stream, until conn_finish.
void conn_reply_stream(struct conn *conn, const char *type, struct str headers);
// Responds with 101. From then on the connection `talks` another protocol, whose output goes to conn_write.
void conn_reply_upgrade(struct conn *conn, struct str headers);
// Sends the head of a response whose reply->length bytes come from `body`. The request must not be a HEAD.
void conn_reply_body(struct conn *conn, const struct http_reply *reply, struct conn_body *body);
void conn_end_body(struct conn *conn); // Releases the body after its last byte, and allows the next request.
// Bytes of an answer without a length; conn_settle sends them. False: memory is out, and it is doomed.
bool conn_stream(struct conn *conn, struct str piece);
bool conn_write(struct conn *conn, struct str bytes); // Like conn_stream, for bytes that are already framed.
void conn_stream_last(struct conn *conn);             // that was all
// Sends what there is to send, goes on with what is held, arms the deadline, closes if it is doomed: the last
// thing that is done with a connection in any callback, for it may be gone afterwards.
void conn_settle(struct conn *conn);
void conn_finish(struct conn *conn); // close once everything is sent
void conn_close(struct conn *conn);
void conn_late(struct conn *conn, enum connection_wait wait); // its deadline is over
void conn_drain(struct conn *conn);                           // the server is stopping
void conn_evict(struct connection *transport);                // the callback of connection_set_init
