// What webhooks.c shares with the rest of the store. These functions run in the writer's transaction, which must be
// rolled back after -1.
#pragma once

#include "store/internal.h"

apply_function apply_webhook_add, apply_webhook_change, apply_webhook_post;

// Pauses the outgoing webhooks that this admin token or admin account last configured. Returns 0 or -1.
int webhooks_revoke(struct store *store, const struct uuid *author, struct err *err);
// Calls webhooks_revoke if the account loses its admin rights. `after` is NULL if it was deleted.
int webhooks_follow_account(struct store *store, const struct account *before, const struct account *after,
                            struct err *err);
// Pauses the outgoing webhooks of a private user room, except those that a member last configured. Returns 0 or -1.
int webhooks_follow_private_room(struct store *store, const struct uuid *room, struct err *err);
// Pauses the active outgoing webhooks of a restored database. Returns their number, or -1.
int webhooks_pause_restored(struct store *store, struct err *err);
