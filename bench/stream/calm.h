// Logs many clients in at once, and publishes nothing.
#pragma once

#include "crowd.h"
#include "shared/histogram.h"

struct storm_report {
    struct reading before, after;
    uint64_t answered_ns;     // from the first connect() until the last client was logged in for good
    struct histogram latency; // ns from a client's connect() until it was logged in for good
};

// -1: not everyone was logged in; the report tells of those who were.
int storm_run(struct crowd *crowd, const struct options *options, struct storm_report *report,
              struct err *err);
