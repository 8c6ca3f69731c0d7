// The option --thread of `herald post` and `herald history`, and --in-room.
#pragma once

#include "cli/manage/api.h"

const char *thread_option(const struct args *args); // Returns the message ID, or NULL without the option.
// Prints the cause and returns false if the option has no valid ID or no room, or if --in-room lacks it.
bool thread_check_option(const struct args *args);
// Adds the query parameters that make a posted message a reply.
void thread_add_parameters(const struct args *args, struct ask *ask);

// The next two functions do nothing without the option. They print the cause unless they return EXIT_DONE.

// Checks that the server supports threads, and --in-room if it is given.
enum exits thread_require(struct api *api);
// Does the same, and appends the fields of a reply's note for note_add_fields: `inReplyTo`, and a `tag` that mentions
// the authors of the root and of the latest replies. A credential that may not read the room mentions nobody.
enum exits thread_prepare_reply(struct api *api, struct buf *fields);
