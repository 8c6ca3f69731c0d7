// Collects what target_choose needs to know of the environment and the file system.
#pragma once

#include "cli/connect/target.h"
#include "cli/local/place.h"

struct probe_results {
    struct probes probes; // Its strings point into the other fields.
    char default_directory[PLACE_MAX];
    struct err directory_failure;
    struct buf login_text;
};

// Returns -1 and sets `err` if the saved login cannot be read. The caller frees login_text in any case.
int probes_take(struct probe_results *results, const struct args *args, struct err *err);
