// A connection: bytes in, requests to whom it serves (conn_ops), answers out. On its worker's thread.
//
//   socket ──recv──► (tls_receive ──►) http_next ──► ops->request ──► ... ──► conn_reply ──► scratch
//      ▲                                                                                   │
//      └───────────────── send ◄─── out, what the socket did not take ◄─── (tls_send ◄───) ┘
//
//   phase:  OPEN ──conn_finish──► LEAVING ──all sent──► LINGERING ──the other side closed, or too long──► gone
//
// One request at a time is served; while it is being answered the socket is not read, and what was read
// behind it waits in `held`. A client that does not read its answers is not read either.
#pragma once

#include "http/proto/problem.h"
#include "http/route.h"
#include "http/worker.h"
#include "net/sock.h"

#define CONN_OUT_MAX (64u * 1024) // answers not sent yet: over it no request is taken

struct tls;
struct body_file;

enum conn_phase { CONN_OPEN, CONN_LEAVING, CONN_LINGERING };

struct conn {
    struct mail mail;           // core thread to worker at the start, back at the end
    const struct conn_ops *ops; // whom it serves
    struct tls_context
        *mutual; // of the members' port: who has nothing to show is not even told why. NULL: any other
    struct address peer; // the other end of the connection
    struct address from; // the client of the current request: `peer`, unless that is a trusted reverse proxy
    int fd;              // until the worker has it in `sock`
    struct http_worker *worker;
    struct sock *sock;
    struct http http;
    struct buf held; // read, not yet looked at
    struct buf out;  // not yet sent; with TLS, records
    struct tls *tls; // NULL: in the clear
    struct call *call;
    const struct route *route;       // of the request that is arriving
    struct str params[ROUTE_PARAMS]; // of its path, still encoded; in the request's memory
    struct follow *follow;           // it is being sent what happens
    struct body_file *file;          // it is being sent a file
    struct uuid token;               // the admin token that was used on it last
    enum conn_phase phase;
    enum conn_wait wait;
    bool eof, doomed;
    bool talks;               // it speaks another protocol than HTTP since its last answer (conn_ops.talk)
    bool rests;               // and is not heard just now: what it said last has to wait
    bool spoken;              // something has come under TLS
    bool unveiled;            // its first bytes have told whether it speaks TLS
    bool farewell;            // its last record is written
    bool fresh;               // something was answered or sent: its wait begins anew
    uint64_t due_ms;          // of `wait`
    uint64_t paid_us;         // what it has said is paid by then
    size_t thrown;            // bytes that nobody listened to (net/sock.h)
    struct conn *prev, *next; // wait
    struct conn *all_prev, *all_next; // every connection of the worker
};

// Whom the connections of a worker serve.
struct conn_ops {
    // What came first under TLS. True: it is no HTTP, and the connection has gone elsewhere, or is doomed. NULL: all is HTTP.
    bool (*words)(struct conn *conn, struct str plain);
    // A head is here. True: a body of at most *body_max bytes is taken; false: it is answered already.
    bool (*head)(struct conn *conn, size_t *body_max);
    void (*request)(struct conn *conn); // a whole one: answers it, now or later
    // By conn_reply: conn->call and conn->route are to be forgotten. Also when there was no request.
    void (*answered)(struct conn *conn, unsigned status);
    bool (*pump)(struct conn *conn);     // conn->follow: says more by conn_stream; false: there is nothing
    void (*unfollow)(struct conn *conn); // forgets conn->follow; fine when there is none
    // conn->talks: takes what has come, all of it or until conn->rests.
    void (*talk)(struct conn *conn, struct str *input);
    void (*part)(struct conn *conn); // conn->talks: the server is stopping, which it is told
    void (*gone)(struct conn *conn); // it is closed, and in no list any more: frees it
};

struct conn *conn_new(int fd, const struct address *from, struct http_worker *worker); // core thread
void conn_free(struct conn *conn); // core thread, when its worker is done with it

void conn_arrived(struct mail *mail, void *context); // mail.deliver

// Answers the request that is being served and forgets it: what lies in its memory is then gone. Outside of
// conn_ready, conn_settle must follow.
void conn_reply(struct conn *conn, const struct http_reply *reply);
void conn_problem(struct conn *conn, enum problem problem, const char *detail, const char *field,
                  struct str headers);
// Begins an answer whose bytes follow by conn_stream, until conn_finish.
void conn_reply_stream(struct conn *conn, const char *type, struct str headers);
// Answers 101: from here on it talks, and conn_stream sends bytes as they are.
void conn_reply_upgrade(struct conn *conn, struct str headers);
// Answers 200 with a file, whatever its length; file->done is called in any case.
void conn_reply_file(struct conn *conn, const char *type, struct str headers, struct body_file *file);
// Bytes of an answer without a length; conn_settle sends them. False: memory is out, and it is doomed.
bool conn_stream(struct conn *conn, struct str piece);
void conn_stream_last(struct conn *conn); // that was all
// Sends what there is to send, goes on with what is held, arms the deadline, closes if it is doomed: the last
// thing that is done with a connection in any callback, for it may be gone afterwards.
void conn_settle(struct conn *conn);
void conn_finish(struct conn *conn); // close once everything is sent
void conn_close(struct conn *conn);
void conn_late(struct conn *conn);  // its deadline is over
void conn_drain(struct conn *conn); // the server is stopping
