// Writes stored messages as JSON, in the form that GET /v1/messages returns and outgoing webhooks send.
#pragma once

#include "store/messages/messages.h"
#include "wire/json_writer.h"

// Writes the fields `to` and `group`, or `with` and `peer`. It uses only the view's `ref` and `name`.
void room_write_fields(struct json_writer *json, const struct room_view *view);

// Writes the fields of a message into the open object. For an edit notice, they describe the edited message,
// except that `at` is the time of the edit. A deletion notice or a tombstone gets no `activity`.
//
// `room` is as for room_write_fields. `reader` is the account that will see the result, or NULL. The function
// may be called from a message_callback. Returns -1 if the database fails, and otherwise 0.
int message_write_fields(struct store *store, struct json_writer *json, const struct stored_message *message,
                         const struct room_view *room, const struct uuid *reader, struct err *err);
