// POST /v1/links/check: tells the web UI whether a password reset link is still valid, without using it up.
#pragma once

#include "http/api_section.h"

extern const struct api_section link_check_api;
