// The subset of Protocol Buffers that etcd's messages need. Callers encode and decode each message by hand,
// with the field numbers from etcd's api/etcdserverpb/rpc.proto and api/mvccpb/kv.proto.
#pragma once

#include "base/buf.h"
#include "base/text.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// --- writing: after a failure, further writes do nothing ---------------------------------------------------
struct proto {
    struct buf *out;
    bool failed; // set when out of memory
};

// Zero and empty values are omitted, as usual in proto3, because they are the reader's defaults.
void proto_number(struct proto *proto, unsigned field, uint64_t number);
void proto_bytes(struct proto *proto, unsigned field, struct str bytes);
void proto_text(struct proto *proto, unsigned field, const char *text);
// Fields written between proto_begin and proto_end form a nested message of at most PROTO_INNER_MAX bytes.
#define PROTO_INNER_MAX ((1u << 28) - 1)
size_t proto_begin(struct proto *proto, unsigned field);
void proto_end(struct proto *proto, size_t begun);

// --- reading ------------------------------------------------------------------------------------------------
struct proto_field {
    unsigned field;
    uint64_t number;  // value of a varint field; otherwise 0
    struct str bytes; // value of a bytes, string or nested message field; otherwise empty
};
// Consumes the next field of `message`. Returns 1 for a field, 0 at the end, and -1 if the message is
// malformed.
int proto_next(struct str *message, struct proto_field *field);
