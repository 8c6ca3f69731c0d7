// The memory that the unfinished input of all TCP, WebSocket, HTTP and LDAP connections shares. It covers partial
// messages, partial TLS records, and pipelined input that waits for an earlier request. Server links do not count.
//
//   a worker reads ──► input_charge_update ──over the budget──► picks another connection, on any worker
//                                                                            │
//                       that worker's input_owner calls evict ◄──── wakes ───┘
//
// The connection that has just received data is never the one that is evicted. Stalled clients therefore cannot keep
// others out, and a message of the maximum size always fits. Unauthenticated input gets a quarter of the budget.
//
// The budget belongs to the process. A charge is used only on its owner's thread.
#pragma once

#include "base/address.h"
#include "net/loop.h"

#define INPUT_BUDGET_MIN ((size_t)64 << 20)
// A connection that holds at most this much does not count, so small requests take no lock and are never evicted.
#define INPUT_FREE ((size_t)8 * 1024)
// A connection that has been silent for this long is evicted first. If there is none, the address that holds the most
// loses a connection, so that a flood of active senders cannot displace the clients of other addresses.
#define INPUT_STALLED_MS 5000u
// These first bytes of an HTTP body need no share. Only routes that need credentials accept a longer body.
#define BODY_FREE ((size_t)16 * 1024)

// The part of the budget that one connection uses. It starts zeroed. Only `received` is public.
struct input_charge {
    bool received; // Set this when data arrives. The next update then counts the connection as active.
    bool authenticated, evicted;
    size_t bytes;
    uint64_t received_ms;
    struct input_owner *owner;
    struct input_holder *holder;
    struct input_charge *prev, *next; // in the budget's list, or in the owner's after an eviction
};

// The connections of one protocol on one event loop. The fields are private.
struct input_owner {
    struct wake *wake;
    void (*evict)(struct input_charge *charge);
    struct input_charge *evicted;
};

// Sets the budget to INPUT_BUDGET_MIN, or to four times `max_message` if that is more.
void input_budget_configure(size_t max_message);

// `evict` runs on `loop` and gets a released charge. It must free that connection's input. Returns -1 on failure.
int input_owner_init(struct input_owner *owner, struct loop *loop,
                     void (*evict)(struct input_charge *charge));
void input_owner_fini(struct input_owner *owner); // Release its charges first. Accepts a zeroed owner.

// Records that the input of the connection from `client` now occupies `bytes`.
void input_charge_update(struct input_charge *charge, struct input_owner *owner, size_t bytes,
                         const struct address *client, bool authenticated, uint64_t now_ms);
void input_charge_release(struct input_charge *charge); // This also cancels a pending eviction.

// Returns how many bytes a connection should read at a time: `most`, or INPUT_FREE while more than half of its part of
// the budget is in use. Pipelined input then waits in the kernel, and little arrives before an eviction takes effect.
size_t input_read_size(bool authenticated, size_t most);

// An HTTP body also needs a share, which it keeps until the response. The bodies of an address may take at most as
// much as all bodies leave free. One address therefore gets half of the budget, the next one a quarter, and so on.
// Uploads are slow and many, so the same rule applies to them with half of the budget.
struct body_share { // It starts zeroed.
    struct input_holder *holder;
    size_t bytes;
};

// Raises the share to cover a body of `size` bytes. Returns false, and changes nothing, if `client` may not hold that
// much.
bool body_share_raise(struct body_share *share, const struct address *client, size_t size, bool is_upload);
void body_share_release(struct body_share *share);
