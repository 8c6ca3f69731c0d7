// The route that lists what happened to an account (store/directory/account_history.h).
#pragma once

#include "http/api_section.h"

extern const struct api_section account_history_api;
