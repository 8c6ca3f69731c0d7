// Sets and removes the pictures that a server keeps: the users' avatars and the site's logo.
#pragma once

#include "cli/connect/api.h"

// `path` names an image file. An empty path removes the picture. Both functions print the cause unless they return
// EXIT_DONE.
enum exits picture_set_avatar(struct api *api, const char *login, const char *path);
enum exits picture_set_logo(struct api *api, const char *path);
