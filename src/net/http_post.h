// Concurrent POST and GET requests to other services, on an event loop. http_client.h is the client for Herald's own API.
//
//   http_post_start ──► [the origin's queue] ──► a new or reused connection ──► done
//
// A request accepts TLS 1.2 and later, and verifies the server with the system's CAs. It follows no redirect and uses
// no proxy. Each DNS lookup has its own thread, for which nothing waits. Everything here belongs to the loop's thread.
#pragma once

#include "base/buf.h"
#include "net/loop.h"

#define HTTP_POST_TIMEOUT_MS   10000       // for a whole request, without its time in the queue
#define HTTP_POST_RESPONSE_MAX (64u << 10) // A longer response body closes the connection.
#define HTTP_POST_PER_ORIGIN   32u         // concurrent requests with `queued` to one scheme, host and port
#define HTTP_POST_HEADERS      8
#define HTTP_POST_ERROR_SIZE   128
// While this many requests run, each origin gets only one. Users choose the hosts of their push services, and each
// request can need a socket and a thread.
#define HTTP_POST_CROWDED 512u

#define HTTP_POST_EXPLANATION_MAX   4096u // bytes
#define HTTP_POST_RETRY_AFTER_MAX_S 3600u // A wrong header must not stop the deliveries for days.

struct http_post {
    // The request. The caller owns the strings. They and this struct must stay valid until `done` or http_post_cancel.
    const char *url;                            // It can contain a secret, so it appears in no error.
    const char *headers[HTTP_POST_HEADERS + 1]; // "Name: value"; ends with NULL
    struct str body;
    // This optional function is called when a queued request's turn has come, and may replace the URL's path, the
    // headers and the body. If it returns false, the request ends without `done`. It may then free the request.
    bool (*prepare)(struct http_post *post);
    void (*done)(struct http_post *post); // It may free the request, and start or cancel any request.
    void *context;
    // Set it for bursts. The request then waits until fewer than HTTP_POST_PER_ORIGIN such requests run to its
    // origin. Other requests start at once, so the caller must limit their number.
    bool queued;
    bool get; // Sends GET without a body.
    // With this flag, `explanation` has the whole body for every status. An incomplete or too long body gives status 0.
    bool keeps_body;

    // The result.
    unsigned status; // 0 if no response arrived
    // The cause of a failure or of a status other than 2xx, or empty. Equal causes have equal texts.
    char error[HTTP_POST_ERROR_SIZE];
    // The next two fields are set only for a status from 400 on.
    unsigned retry_after_ms; // 0 if Retry-After is absent, invalid or in the past
    // The start of the body, or else Microsoft's error header. These untrusted bytes are valid only during `done`.
    struct buf explanation;

    // Private to the poster.
    struct http_poster *poster; // NULL unless the request is pending
    struct post_origin *origin;
    void *handle, *lines;
    size_t received;
    struct http_post *prev, *next;
};

struct http_poster;
struct http_poster *http_poster_open(struct loop *loop, struct err *err);
// Calls `done` for each pending request with the error "the server is stopping". Accepts NULL.
void http_poster_close(struct http_poster *poster);
// Returns the number of requests that have left the queue.
unsigned http_poster_running(const struct http_poster *poster);
// While the poster is paused, queued requests do not start.
void http_poster_pause(struct http_poster *poster, bool paused);

// On 0, `done` is called once, and never before this returns. Returns -1 and sets post->error if memory runs out or
// the poster is closing.
int http_post_start(struct http_poster *poster, struct http_post *post);
// Abandons a request without calling `done`. Does nothing if the request is not pending.
void http_post_cancel(struct http_post *post);
static inline bool http_post_is_pending(const struct http_post *post) {
    return post->poster != NULL;
}
