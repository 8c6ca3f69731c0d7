// What other commands share with `herald room`.
#pragma once

#include "cli/connect/api.h"

// Finds the UUID of the user who runs the command. Prints the cause unless it returns EXIT_DONE.
enum exits user_room_find_self(struct api *api, char uuid[UUID_TEXT_SIZE]);
