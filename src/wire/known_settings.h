// The herald.* settings that Herald itself reads, and the values that a write may give them.
//
// The parsers of stored values (store/messages/history.c, http/ops/site_name.c, known_setting_is_on and
// known_setting_limit) never change, because nodes of different releases must agree. Instead, the node that takes a
// write translates the value into a spelling that those parsers understand.
#pragma once

#include "base/quantity.h"

#define KNOWN_SPELLING_SIZE QUANTITY_TEXT_SIZE
// While the first is on, an admin without a second factor has the rights of an ordinary user. While the second is on,
// no user has access without a second factor (cluster/log/required_factor.h).
#define ADMIN_FACTOR_SETTING "herald.admin_second_factor"
#define FACTOR_SETTING       "herald.second_factor"

enum known_type {
    KNOWN_SWITCH,
    KNOWN_LINE_SWITCH, // The stored value's first line must be exactly "on" or "off".
    KNOWN_DIRECT,
    KNOWN_CREATORS,
    KNOWN_SIZE,
    KNOWN_AGE,
    KNOWN_COUNT,
    KNOWN_LINE,
    KNOWN_PROBLEMS, // names from base/problem_list.h
};

struct known_setting {
    const char *key;
    enum known_type type;
    bool retains;         // Lowering the value deletes messages or files.
    uint64_t least, most; // bytes, milliseconds or a count
    const char *values;   // the valid values, for error messages and the manual
    const char *fallback; // the default in a new database; empty if there is none
    const char *controls; // the summary in `herald help settings`
};

// Returns NULL past the last row.
const struct known_setting *known_setting_at(size_t index);
// Returns NULL if Herald does not read `key`.
const struct known_setting *known_setting_find(struct str key);
// For an unknown key under "herald.", returns the most similar known key. Returns NULL for any other key.
const char *known_setting_nearest(struct str key);
#define KNOWN_SETTING_MISSPELLED "Herald does not read this setting; did you mean %s?"

// Sets *stored to the value to store: `typed` if the parsers understand it, or else a translation that may
// point into `spelling`. Returns false if the value must be refused.
bool known_setting_accept(const struct known_setting *setting, struct str typed,
                          char spelling[KNOWN_SPELLING_SIZE], struct str *stored);
// Returns true if the parsers understand a stored value and it is in range.
bool known_setting_is_valid(const struct known_setting *setting, struct str stored);
// Returns the number that a stored size, age or count puts in force. UINT64_MAX means no limit.
uint64_t known_setting_limit(const struct known_setting *setting, struct str stored);
// Returns whether a stored value of the type KNOWN_LINE_SWITCH is on.
bool known_setting_is_on(struct str stored);
// Returns whether `key` is one of the two settings that require a second factor. No admin token may change them.
bool known_setting_requires_factor(const char *key);
// Reads the set of problems in a value of herald.ignore. Returns false, and leaves *problems, if the value is invalid.
bool known_setting_problems(struct str stored, uint64_t *problems);
