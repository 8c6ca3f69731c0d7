// The options of the server that Web Push depends on.
#pragma once

#include "notify/push_origins.h"

struct push_settings {
    char origins[PUSH_ORIGINS_MAX + 1]; // the option push_origins
    char address[256];                  // the issuer URL
    bool private_directory;             // The option `directory` is `admin`.
};
