// HTTP/2 requests for gRPC. Each request has its own connection, which is kept for the next request. A
// request runs either alone and blocking, or concurrently with others on one thread.
//
//   http2_aim ──► http2_begin ──► http2_perform (blocks), or http2_add ──► http2_next ... ──► result
//
// A request is sent at most once. By default libcurl resends an unanswered request on a new connection, and
// the caller could then no longer be sure that a failed request had no effect. This module prevents the
// retry. That leaves the libcurl handle unusable, so the request after an aborted one gets a new handle.
#pragma once

#include "net/http_client.h"

struct http2_place {
    // Unix socket of a local server; if NULL, TLS is used with the files below.
    const char *socket;
    const char *authority, *certificate, *key; // PEM files of the CA, client certificate and key
};

struct http2 {
    // The caller sets these fields before a request:

    // Called before more response data is delivered. Returning false pauses until http2_resume. May be NULL.
    bool (*may_come)(void *context);
    bool (*take)(void *context, struct str bytes);     // receives response data; returns false to abort
    void (*take_line)(void *context, struct str line); // receives a header or trailer, with its line ending
    void *context;
    // The results of a finished request:
    size_t sent;     // bytes of the request body sent
    const char *why; // libcurl's description of the result
    // The remaining fields are private to http2.c.
    void *handle, *lines;
    struct str body;
    bool broken; // the last request was aborted
};

void http2_fini(struct http2 *http); // accepts a zeroed struct
// Sets the server for the following requests. Returns -1 if out of memory.
int http2_aim(struct http2 *http, const struct http2_place *place);
// Prepares a request. `headers` is NULL-terminated. The URL is copied, but `body` must outlive the request.
// Returns -1 if out of memory.
int http2_begin(struct http2 *http, const char *url, const char *const *headers, struct str body,
                uint32_t connect_ms);
enum http_fault http2_perform(struct http2 *http, uint32_t timeout_ms);
void http2_resume(struct http2 *http);

struct http2_many;
struct http2_many *http2_open(void);       // returns NULL if out of memory
void http2_close(struct http2_many *many); // no request may be in progress; accepts NULL
int http2_add(struct http2_many *many, struct http2 *http);
// Cancels an unfinished request and closes its connection, which may be dead.
void http2_drop(struct http2_many *many, struct http2 *http);
// Returns the next finished request, or NULL if there is none.
struct http2 *http2_next(struct http2_many *many, enum http_fault *fault);
void http2_work(struct http2_many *many);
void http2_wait(struct http2_many *many, int timeout_ms); // blocks until there is work or the timeout expires
void http2_wake(struct http2_many *many);                 // interrupts http2_wait; thread-safe
