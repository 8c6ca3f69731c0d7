// Username reservations. A username is reserved for a pending registration while federated servers are asked
// whether it is free. CHANGE_RESERVE creates a reservation. It ends on CHANGE_RELEASE, when the account is
// created, or when it expires (store_tick).
#pragma once

#include "store/store.h"

struct reservation {
    struct uuid uuid;                   // the UUID that the account will get
    char server[CHANGE_SERVER_MAX + 1]; // the server id of the node that holds the reservation
};
// Finds a username reservation by case-folded login. Returns 1 if found, 0 if not found, and -1 on a database
// error.
int store_reserved(struct store *store, const char *fold, struct reservation *reservation, struct err *err);

// Deletes all username reservations. It uses a transaction of its own. If that fails, they expire later.
void store_forget_reserved(struct store *store);
