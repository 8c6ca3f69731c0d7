// settings get, set, delete, list, watch.
#pragma once

#include "cli/args.h"
#include "cli/say.h"

#define SETTING_MOST      (64u * 1024) // bytes of a value
#define SETTING_TOO_LARGE "a value can be at most 64 KiB; split it across several settings"

struct setting_change {
    const char *method, *key; // PUT or DELETE
    struct str value;
    bool expects;      // only if
    uint64_t expected; // ... this is its version; PUT, and 0: it is not there
};
struct api;
struct ask;
// As of api_change, with an intent of its own.
enum exits setting_change(struct api *api, const struct setting_change *change, struct ask *ask);

bool setting_version(const char *etag, uint64_t *version); // of "\"12\"": 12
