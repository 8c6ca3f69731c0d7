// Requests: memory only. See request.h.
#include "auth/request.h"

#include <stdatomic.h>
#include <stdlib.h>

// A delayed login outlives its connection, and over TCP its name and password can fill a whole message. Only a few
// requests at a time may therefore be larger than any real credentials.
#define LARGE_REQUEST      4096u
#define LARGE_REQUESTS_MAX 4u
static atomic_uint large_requests;

struct request *request_new(enum request_kind kind, const struct address *from, struct str username,
                            struct str secret) {
    struct request *request = calloc(1, sizeof *request);
    if (request == NULL) return NULL;
    request->kind = kind;
    request->from = *from;
    request->is_large = username.len + secret.len > LARGE_REQUEST;
    bool admitted = !request->is_large || atomic_fetch_add(&large_requests, 1) < LARGE_REQUESTS_MAX;
    if (admitted && buf_append_str(&request->username, username) == 0 &&
        buf_append_str(&request->secret, secret) == 0)
        return request;
    request_free(request);
    return NULL;
}

void request_free(struct request *request) {
    if (request->is_large) atomic_fetch_sub(&large_requests, 1);
    buf_free(&request->username);
    buf_wipe(&request->secret);
    secret_wipe(&request->credential, sizeof request->credential);
    secret_wipe(&request->renewed, sizeof request->renewed);
    free(request);
}
