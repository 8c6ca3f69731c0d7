// One gRPC call to etcd at a time, over HTTP/2. The caller performs the transfer through the `http` field,
// either blocking or concurrently with other calls.
//
//   rpc_question ──► encode with proto.h ──► rpc_begin ──► perform `http` ──► rpc_end ──► rpc_next, ...
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "etcd/etcd.h"
#include "etcd/proto.h"
#include "net/http2.h"

#include <stdbool.h>
#include <stdint.h>

struct rpc {
    struct http2 http;
    char base[ETCD_URL_MAX + 1]; // the URL without the method
    // Request and response bodies. Each gRPC message in them follows a zero byte and a 4-byte length.
    struct buf asked, told;
    size_t taken;    // bytes of the response that rpc_next has consumed
    size_t most;     // size limit of a response message, in bytes
    int status;      // grpc-status, or -1 if none has arrived
    char words[160]; // etcd's error text, from the grpc-message header
    // Called when response data arrives, to read it with rpc_next. Returns false to abort. If NULL, the
    // caller reads the response after the transfer.
    bool (*has_come)(void *context);
    void *context;
};

void rpc_init(struct rpc *rpc, size_t most); // `rpc` must not be moved afterwards
void rpc_fini(struct rpc *rpc);              // accepts a zeroed struct

// Selects the endpoint: the Unix socket of `place`, or its URL with index `url`. Returns -1 and sets `err` on
// failure.
int rpc_aim(struct rpc *rpc, const struct etcd_place *place, unsigned url, struct err *err);
// Returns the index of the next non-empty URL after `url`, wrapping around, or 0 if there is none.
unsigned rpc_next_url(const struct etcd_place *place, unsigned url);

// Starts a new request for the caller to encode, and discards the previous response.
struct proto rpc_question(struct rpc *rpc);

enum rpc_manner {
    RPC_ANY,    // the etcd member need not have a leader
    RPC_LED,    // the etcd member must have a leader
    RPC_STREAM, // like RPC_LED, but the response is an endless stream
};
// rpc_begin prepares a call of `method`, such as "KV/Txn". `patience_ms` is the deadline given to etcd, and
// half of it is the connect timeout. The caller enforces its own timeout. Returns -1 and sets `err` on
// failure.
#define RPC_QUESTION_MAX (3u << 19) // 1.5 MiB, etcd's request size limit
int rpc_begin(struct rpc *rpc, const struct proto *question, const char *method, enum rpc_manner manner,
              uint32_t patience_ms, struct err *err);

// Interprets the finished transfer. Returns 0 on success, or -1 with the errors listed in etcd.h.
int rpc_end(struct rpc *rpc, enum http_fault fault, struct err *err);
bool rpc_was_sent(const struct rpc *rpc); // if false, the request cannot have had any effect

// Takes the next complete response message, which is valid until more data arrives. Returns 1 for a message,
// 0 if none is complete yet, and -1 if the message is too long or is not gRPC.
int rpc_next(struct rpc *rpc, struct str *message);
