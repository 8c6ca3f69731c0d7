// What the files behind webhook_routes.h share.
#pragma once

#include "http/call.h"
#include "store/messages/webhooks.h"
#include "wire/json_writer.h"

// The state of a write, in call->kept.
struct webhook_edit {
    struct buf value;             // the storage of change.value
    char secret[TOKEN_TEXT_SIZE]; // the secret of a new webhook as the response shows it, or empty
};

// --- webhook_request.c: the `prepare` functions of the routes ------------------------------------------------

bool webhook_prepare_add(struct call *call);
bool webhook_prepare_modify(struct call *call);
bool webhook_prepare_delete(struct call *call);

// --- webhook_response.c ------------------------------------------------------------------------------------

struct webhook_room {
    char to[LOGIN_MAX_BYTES + 1]; // what the parameter `to` calls the room
    bool live_only, is_private;
    const char *obstacle; // why the room stores no new messages, or NULL
};
// Describes a room regardless of its members. Returns 1, 0 if it does not exist, or -1.
int webhook_find_room(struct store *store, const struct uuid *uuid, struct webhook_room *room,
                      struct err *err);
// Sets *obstacle to the reason why the webhook's room or bot lets no message through, or to NULL. Returns 0 or -1.
int webhook_find_obstacle(struct store *store, const struct webhook *webhook, const char **obstacle,
                          struct err *err);

void webhook_respond_absent(struct call *call);
void webhook_respond_taken(struct call *call);
void webhook_respond_list(struct call *call);
step_function webhook_step_respond; // Responds to a write.
