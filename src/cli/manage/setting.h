// settings get, set, delete, list, watch.
#pragma once

#include "cli/args.h"
#include "cli/say.h"
#include "wire/known_settings.h"

#define SETTINGS_PATH     "/v1/settings"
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

// --- setting_table.c ---------------------------------------------------------------------------------------

const struct known_setting *setting_find_own(struct str key); // Returns NULL if Herald does not read the key.
// Prints the value that applies while the setting is not set to standard error.
void setting_say_default(struct api *api, const struct known_setting *setting);
// Prints the settings whose keys start with `prefix` as a table. *printed is false if there is none.
enum exits setting_print_table(struct api *api, const char *prefix, bool *printed);
