// Signs in to the HTTP API for a command that would otherwise log in at the stream port.
#pragma once

#include "base/text.h"
#include "cli/connect/api.h"

// Opens the API with the command's credentials. Unless the command is `post` or `follow`, the server also checks
// them and supplies *login, which is otherwise left empty. With an access token, route_user then returns that login.
// Prints the cause and leaves the API closed unless it returns EXIT_DONE.
enum exits http_login(struct api *api, struct args *args, struct login *login);
