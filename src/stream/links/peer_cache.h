// Saves which accounts other servers know (tree/peer_accounts.h) in DIRECTORY/neighbours while this server is
// stopped. The file is written on a clean shutdown and removed at startup, so that stale data is never used
// after a crash.
#pragma once

#include "tree/peer_accounts.h"

#define PEER_CACHE_FILE "neighbours"

// `clock` is the current database revision. If the file cannot be read or written, the reason is logged and
// the file is treated as absent.
void peer_cache_take(const char *directory, uint64_t clock, struct peer_accounts *acquaint);
void peer_cache_leave(const char *directory, uint64_t clock, const struct peer_accounts *acquaint);
