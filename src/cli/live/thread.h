// The option --thread of `herald post` and `herald history`.
#pragma once

#include "cli/manage/api.h"

const char *thread_option(const struct args *args); // Returns the message ID, or NULL without the option.
// Prints the cause and returns false if the option has no valid ID or no room.
bool thread_check_option(const struct args *args);

// The next two functions do nothing without the option. They print the cause unless they return EXIT_DONE.

// Checks that the server supports threads.
enum exits thread_require(struct api *api);
// Does the same, and appends the fields of a reply's note for note_add_fields: `inReplyTo`, and a `tag` that mentions
// the authors of the root and of the latest replies. A credential that may not read the room mentions nobody.
enum exits thread_prepare_reply(struct api *api, struct buf *fields);
