// The routes of avatars and of the site's logo.
#pragma once

#include "http/api_section.h"

// Each new avatar costs up to 64 KiB of the replicated log and a database revision. Admins are exempt from this limit.
#define AVATAR_CHANGES_MAX       20
#define AVATAR_CHANGES_WINDOW_MS (3600 * UINT64_C(1000))

extern const struct api_section avatars_api;
