// Which accounts other servers know (tree/peer_accounts.h), kept in DIRECTORY/neighbours while this server is stopped. The file
// is written at an orderly end and taken away at the start, so that after a crash nobody relies on what is old.
#pragma once

#include "tree/peer_accounts.h"

#define PEER_CACHE_FILE "neighbours"

// `clock`: the roll's event clock now. What cannot be read or written is as good as absent; the log says why.
void peer_cache_take(const char *directory, uint64_t clock, struct peer_accounts *acquaint);
void peer_cache_leave(const char *directory, uint64_t clock, const struct peer_accounts *acquaint);
