// Incoming and outgoing webhooks. wire/webhook.h describes their changes. Lookups return 1 if found, 0 if not, and -1
// on error, and lists work as in store.h.
//
// Every change of a webhook advances the database revision, so a copy of the list stays current while the revision
// and the epoch do. A webhook outlives its room and its bot, so that the list can show an admin why it is silent.
//
// An outgoing webhook is paused by an admin, by the server (webhook_pause_change), by a restore, and by the change
// that revokes the token, or disables, demotes or deletes the admin, in `configured_by`. Its cursor
// (store/send_cursors.h) has the webhook's UUID, and starts at the newest message or revision when it is created.
#pragma once

#include "store/store.h"
#include "wire/webhook.h"

#define WEBHOOKS_MOST 200 // incoming and outgoing webhooks in one database

#define WEBHOOKS_ARE_FULL "the limit is 200 webhooks; delete one first"

struct webhook {
    struct uuid uuid;
    char name[WEBHOOK_NAME_MAX + 1];
    uint64_t created, version; // the database revisions of its creation and of its last change
    int64_t created_ms;
    // The admin token or admin account that created it, or last changed its URL or resumed it. It is nil after a merge.
    struct uuid configured_by;
    struct webhook_settings settings;
};

// The webhook is valid only during the call. Returning false ends the list.
typedef bool webhook_callback(const struct webhook *webhook, void *context);

int store_webhook(struct store *store, const struct uuid *uuid, struct webhook *webhook, struct err *err);
// Names are unique without regard to case, and this lookup ignores case.
int store_webhook_named(struct store *store, struct str name, struct webhook *webhook, struct err *err);
// Finds the incoming webhook whose URL ends with `secret`.
int store_webhook_incoming(struct store *store, struct str secret, struct webhook *webhook, struct err *err);

// These list all webhooks, and those of one room, in order of creation.
int store_webhooks(struct store *store, webhook_callback *each, void *context, struct err *err);
int store_webhooks_of_room(struct store *store, const struct uuid *room, webhook_callback *each,
                           void *context, struct err *err);
int store_count_webhooks(struct store *store, struct err *err); // Returns -1 on error.

// Returns whether an incoming webhook may post as this account.
bool webhook_may_post_as(const struct account *account);

// These explain to the sender why an incoming webhook refuses a post.
#define WEBHOOK_IS_PAUSED "this webhook is paused; ask an admin to resume it"
#define WEBHOOK_HAS_NO_BOT                                                                                   \
    "the account of this webhook is disabled, was deleted or has become an admin; ask an admin to restore "  \
    "it or to create a new webhook"
