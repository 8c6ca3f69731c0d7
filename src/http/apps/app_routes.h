// The routes that administer applications.
#pragma once

#include "http/api_section.h"

extern const struct api_section apps_api;
