// The routes that administer Unix accounts and groups.
#pragma once

#include "http/api_section.h"

extern const struct api_section unix_api;
