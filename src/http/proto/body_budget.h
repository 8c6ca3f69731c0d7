// The memory that the bodies of all requests share. Any thread may call these functions.
//
// A client address may hold at most as much as is still free. One address therefore gets half of the budget, the
// next one a quarter, and so on, and some memory is left for a client that holds none.
//
// Uploads are slow and many, so the same rule applies to them with half of the budget. They cannot displace a large
// message or an import, even one from the same address.
#pragma once

#include "base/address.h"

// These first bytes of each body do not count. Only routes that need credentials accept a longer body.
#define BODY_FREE       (16u * 1024)
#define BODY_BUDGET_MIN (64u << 20)

struct body_charge { // the share of one request; zero-initialised
    struct body_holder *holder;
    size_t bytes;
};

// Raises the charge to cover a body of `size` bytes. The budget is BODY_BUDGET_MIN, or four times `max_message` if
// that is more. Returns false, and leaves the charge as it was, if `client` may not hold that much.
bool body_charge_raise(struct body_charge *charge, const struct address *client, size_t size, bool is_upload,
                       size_t max_message);
void body_charge_release(struct body_charge *charge);
