// A sample of every kind of change, with the answers that a cluster's nodes must agree on.
#pragma once

#include "wire/change.h"

#include <stddef.h>

struct kind_sample {
    uint8_t level;                 // of this change, which optional fields can raise above that of its kind
    enum change_queue queue;       // of its kind
    enum change_audience audience; // of its kind
    struct change change;          // It sets every field that it encodes, and no other.
    const char *hex;               // its encoding
};

extern const struct kind_sample kind_samples[];
extern const size_t kind_sample_count;
