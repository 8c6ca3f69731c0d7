// Sends HTTP requests to servers that share one account database, with failover and retries. A request is a
// `struct ask`.
//
//   servers_start ──► a server ──► answered ────────────────────────────────► servers_wait
//                     │  ▲
//                     └──┴── next server, if this one is unreachable, busy, or did not respond
//
//  1. Servers are tried in ranking order. Those that just failed, or responded as in rule 2, come last.
//  2. A response is final, except for 502, 503 and 504, after which the next server is tried.
//  3. The next server is also tried if a server is unreachable or fails TLS verification.
//  4. The next server is also tried if a request got no response. Retrying is safe, because reads change
//     nothing and writes have an idempotency key. Until a server responds, the outcome of a write is unknown.
//  5. After the last server, a new round starts if `patient` is set and time remains. Otherwise the result is
//     the first that applies of: unknown (rule 4), a busy server's response (rule 2), untrusted (rule 3),
//     unreachable.
//  6. Each request carries the latest database revision (clock) seen so far, so that what was read or written
//     on one server is visible on the next. A lagging server waits for the revision before it reports that it
//     lacks it.
//  7. A server that lacked the revision is retried only if there is time for it to wait again. A timeout
//     during that wait would turn a known outcome into an unknown one.
//  8. A server discovered through another server must authenticate in the same way, with the same key or a
//     trusted certificate. Trust on first use never applies to it.
//  9. A streaming request (on_bytes, no timeout) that goes silent moves to another server. If there is none,
//     it retries the same server once before it fails, because a proxy or firewall may have dropped the
//     connection.
// 10. With `rolled_back`, if no server has the revision, one that lacked it gets the request again as a
//     linearizable request. A lagging node then catches up or refuses. A success with an earlier revision proves
//     a rollback, and that revision replaces the latest one.
// 11. With `floating`, the first server's address can move to another machine, which takes a few seconds. A request
//     without `fails_fast` then starts new rounds for a limited time, unless that server has failed in a way that no
//     move corrects. Discovered servers are often unusable from outside, so they neither delay nor end a request.
// 12. A server whose response fails `supports` is treated as in rule 3, and gets no further request. Only a write that
//     the server has accepted keeps its response, so that nobody repeats that write.
#pragma once

#include "ask/ranking.h"
#include "net/http_client.h"

#define SERVERS_MAX        64
#define SERVERS_CONNECT_MS 3000u
#define SERVERS_ANSWER_MS  6000u // timeout before failover; a server may take 5 s to catch up
#define SERVERS_PATH_MAX   2048

#define SERVERS_LINEARIZABLE "Herald-Consistency: linearizable" // A node first catches up with its cluster.

enum ask_end { ASK_ANSWERED, ASK_UNREACHED, ASK_DISTRUSTED, ASK_UNKNOWN };

struct ask {
    // The request. Its strings must outlive it. Each header is a complete "Name: value" line, or NULL.
    const char *method;
    char path[SERVERS_PATH_MAX];
    struct str body;
    const char *type, *authorization, *fetch_site, *key, *condition;
    unsigned timeout_ms; // for all attempts together; 0 means no limit
    bool changes;
    bool patient;    // start over after the last server has failed (rule 5)
    bool fails_fast; // See rule 11.
    bool (*on_bytes)(struct ask *ask,
                     struct str bytes); // see struct client_request; restarts after a lost connection
    unsigned silence_s;                 // see struct client_request
    void *context;

    // The result.
    enum ask_end end;
    unsigned status, retry_after_s;
    bool replayed;     // see struct client_request
    struct buf answer; // the body, NUL-terminated; the caller wipes it
    char etag[32];
    size_t server;  // index of the server that responded
    struct buf why; // "URL: reason" per failed server; NUL-terminated; the caller frees it
    bool was_cut;   // The first server in `why` had begun to respond.
    bool strange;   // a server's certificate is untrusted, or its key has changed
    bool misnamed;  // a server's certificate is trusted but is for another name
    bool too_old;   // a server has failed the check of rule 12
    bool silent;    // a silent stream was retried and has sent nothing since (rule 9)
    bool held;      // a server's database was out of date, or may have been catching up at the timeout

    // Private to servers.c.
    struct servers *servers;
    struct client_request request;
    char url[RANKING_URL_MAX + SERVERS_PATH_MAX], clock[64];
    struct stamp sent;         // the database revision that the request required, or 0.0 for none
    uint64_t tried, behind;    // server bitmasks: tried in this pass; database was out of date
    bool verifies;             // the attempt is linearizable instead of requiring `sent` (rule 10)
    bool doubt;                // a request was sent and got no response
    uint64_t begin_ms, due_ms; // due_ms is 0 if there is no deadline
    uint64_t move_until_ms;    // Rule 11 starts no round after this time.
    struct ask *next;
};

struct server_known {
    const char *url;
    char key[HTTP_KEY_SIZE]; // the pinned key of an https server, or ""
    bool proxy_header;       // see struct client_request
    bool told_of;            // discovered through another server (rule 8)
    // What this process has observed about the server.
    bool reached, failed;
    bool busy;           // its last response was 502, 503 or 504 (rule 2)
    bool behind;         // the server refused because its database was out of date
    bool too_old;        // See rule 12.
    uint32_t connect_us; // 0 if not measured
    struct stamp clock;
};

struct servers_options {
    const char *const *urls; // must outlive the struct servers
    size_t count;
    const char *ca;
    bool floating;      // See rule 11.
    struct stamp clock; // the database revision to require at first, or 0.0 for none
    size_t order[SERVERS_MAX];
    // Called for a server with an untrusted certificate and no pinned key. Fills server->key, or returns
    // false to reject the server.
    bool (*meet)(void *context, struct server_known *server, struct err *err);
    // Called before each attempt, unless it is NULL. If it returns false, the server counts as unreachable.
    bool (*prepare)(void *context, struct server_known *server, struct err *err);
    // Called after a rollback (rule 10). If it is NULL, the requests fail instead.
    void (*rolled_back)(void *context, const char *from, const char *to);
    // Judges the version in a response (rule 12), and reports a refusal. If it is NULL, no version is checked.
    bool (*supports)(const char *url, const struct client_request *response);
    void *context;
};

struct servers {
    struct servers_options options;
    struct server_known list[SERVERS_MAX];
    struct http_client *client;
    struct ask *resting; // requests that wait for their first attempt or for a retry
    struct ask *over;
    struct stamp clock; // the latest database revision seen in a response
    unsigned asks;      // requests started and not yet returned
};

int servers_open(struct servers *servers, const struct servers_options *options, struct err *err);
// Adds a server that was discovered through server number `by`. `url` must outlive `servers`, which must hold
// fewer than SERVERS_MAX servers.
void servers_add(struct servers *servers, const char *url, size_t by);
void servers_close(struct servers *servers); // cancels pending requests; accepts a zeroed struct

// Starts a request. The caller must not touch `ask` until servers_wait returns it.
void servers_start(struct servers *servers, struct ask *ask, unsigned delay_ms);
// Returns a finished request. Returns NULL on timeout, or when the descriptor `also` (-1 for none) is
// readable.
struct ask *servers_wait(struct servers *servers, int timeout_ms, int also);
bool servers_is_busy(unsigned status); // Returns true for the statuses of rule 2.
// Cancels a pending request.
void servers_drop(struct servers *servers, struct ask *ask);
// Frees the response and the error text of a request. `ask` can then be reused.
void ask_fini(struct ask *ask);
