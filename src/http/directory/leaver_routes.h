// The routes that show admins which access outlives a user (store/signin/remaining_access.h), and the admin tokens.
#pragma once

#include "http/api_section.h"

extern const struct api_section leavers_api;
