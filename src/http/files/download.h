// Sends an uploaded file as the response to a request, with constant memory. A pool of threads does all the work on
// the disk, one step of a download at a time (download_reader.h), so an event loop never waits for the disk.
//
//   download_respond ──► pool: first step ──► worker: the head ──► pool: next step ◄──► worker: wait for the socket
//
// Without TLS, the pool's thread writes to the socket itself with sendfile. With TLS, it reads a piece for the worker
// to encrypt. A download that fails after its head closes the connection short of its Content-Length.
#pragma once

#include "http/api_section.h"
#include "http/files/download_headers.h"
#include "net/pool.h"
#include "store/files/files.h"

// A download that needs only one step does not count, and is sent like any other response.
#define DOWNLOADS_MAX      512
#define USER_DOWNLOADS_MAX 64

#define DOWNLOAD_REVALIDATE "private, no-cache" // the usual value of Cache-Control

// Responds to a GET or HEAD with a complete file, now or later, and handles If-None-Match, Range and If-Range. The
// caller has checked the permission, and must not use `call` afterwards: a step returns STEP_OVER. `cache_control` must
// be a static string, and may continue with a line for Vary. A user's download ends early if the credentials are revoked
// or the file becomes unreadable.
void download_respond(struct call *call, const struct stored_file *file, const char *cache_control);

extern const struct api_section download_api; // GET /v1/files/ID

// The state that all downloads share. `directory` must outlive it.
struct downloads *downloads_open(const char *directory, struct err *err);
// Runs a job on the threads that read files. Returns false if the server is stopping.
bool downloads_submit(struct downloads *downloads, struct job *job);
// Returns the waiting steps to their workers as failed. Call it after the worker threads have ended. Accepts NULL.
void downloads_stop(struct downloads *downloads);
void downloads_close(struct downloads *downloads); // Call it after the connections are closed. Accepts NULL.
