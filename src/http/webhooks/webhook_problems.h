// Reports the outgoing webhooks that were paused without an admin asking for it, as the problem `webhook_paused`,
// and the webhooks that fail, skip events or cannot post, as `webhook_failing`.
#pragma once

#include "store/store.h"

// Sets or clears the problems. Any thread may call this with its own `store`.
void webhook_problems_check(struct store *store);
