// Shared parts of the commands that handle stored room messages.
#pragma once

#include "cli/connect/api.h"
#include "wire/message_change.h"

#define MESSAGE_NOT_STORED "the message was delivered but not stored, so it has no ID and --key has no effect"

// Opens the API with the credentials of a user or with a token. Prints the cause, sets *outcome and returns false on failure.
bool message_api_open(struct api *api, struct args *args, enum exits *outcome);
// Does the same for `herald post`, whose password the parser has stored for the message stream.
bool message_api_open_for_post(struct api *api, struct args *args, enum exits *outcome);
// Calls `action` between message_api_open and api_close.
enum exits message_api_run(struct args *args, enum exits (*action)(struct api *api));

bool message_key_is_valid(const char *key); // The key must also work as an HTTP header.
// Reports the messages that `herald post` has posted. `id` is that of the only message, or 0 if it has none. A pipe gets
// only the ID, and only with --key.
enum exits message_report_post(const struct args *args, uint64_t count, uint64_t id);
// Publishes to args->to on behalf of `user`, with an admin token. With --thread, a note gains the fields of a reply.
enum exits message_post_as(struct args *args, const char *user, struct buf *activity);
// Returns "+" if the server has stopped counting at this number of unread messages, and otherwise "".
const char *unread_suffix(struct str count);
