// Shared parts of the commands that handle stored room messages.
#pragma once

#include "cli/manage/api.h"

#define MESSAGE_KEY_MAX 255

// Opens the API with the credentials of a user or with a token. Prints the cause, sets *outcome and returns false on failure.
bool message_api_open(struct api *api, struct args *args, enum exits *outcome);
// Does the same for `herald post`, whose password the parser has stored for the message stream.
bool message_api_open_for_post(struct api *api, struct args *args, enum exits *outcome);
// Calls `action` between message_api_open and api_close.
enum exits message_api_run(struct args *args, enum exits (*action)(struct api *api));

bool message_key_is_valid(const char *key); // The key must also work as an HTTP header.
// Prints the ID of a stored message. For 0, it explains that the message was only delivered live.
enum exits message_print_id(uint64_t id);
// Publishes to args->to on behalf of `user`, with an admin token. With --thread, a note gains the fields of a reply.
enum exits message_post_as(struct args *args, const char *user, struct buf *activity);
