// Sends one HTTP request and parses its response, which is all that most commands need from api.h.
//
// Each function has printed the cause and the remedy unless it returns EXIT_DONE. `tail` is percent-encoded and
// appended to `path`. *response is a JSON object that lives until the next request, or NULL after a failure. Pass
// NULL for `response` to ignore the body.
#pragma once

#include "cli/connect/api.h"
#include "cli/output.h"
#include "wire/json_writer.h"

#define JSON_TYPE "Content-Type: application/json"

// Opens the API, authenticates (api_identify), calls `action`, and closes the API.
enum exits exchange_run(struct args *args, enum api_credentials credentials,
                        enum exits (*action)(struct api *api));

// Sends a request that api_fill has prepared, and releases it.
enum exits exchange_send(struct api *api, struct ask *ask, const struct value **response);
// Like exchange_send, for a request that api_wait has already sent.
enum exits exchange_finish(struct api *api, struct ask *ask, const struct value **response);
enum exits exchange_get(struct api *api, const char *path, const char *tail, const struct value **response);
// Like exchange_get, but silently returns EXIT_DONE and a NULL response if the object does not exist, the client may
// not read it, or `tail` cannot be the name of such an object.
enum exits exchange_try(struct api *api, const char *path, const char *tail, const struct value **response);
// Like exchange_try, for a GET that api_fill has prepared. It releases the request.
enum exits exchange_try_send(struct api *api, struct ask *ask, const struct value **response);
// Reads /v1/about, and fails only if the server is too old (server_version.h) or the command is interrupted. After any
// other failure, *about is NULL, and the command's next request reports the cause if it has the same one.
enum exits exchange_check_version(struct api *api, const struct value **about);
// Sends a change without an idempotency key. `body` is JSON, or NULL.
enum exits exchange_write(struct api *api, const char *method, const char *path, const char *tail,
                          const char *body, const struct value **response);
// Like exchange_write. Ends `json`, sends it, and then wipes and frees its buffer.
enum exits exchange_write_json(struct api *api, const char *method, const char *path,
                               struct json_writer *json, const struct value **response);
