// Recognizes the lines of Mattermost's bulk export by their first bytes, so that a reader can skip a line of any length
// without storing it.
//
//   {"type":"version","version":1,"info":{...}}
//   {"type":"user","user":{"username":"ann",...}}
//   {"type":"post","post":{"message":"...","replies":[...]}}
#pragma once

#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

enum bulk_line { BULK_LINE_NONE, BULK_LINE_VERSION, BULK_LINE_USER, BULK_LINE_OTHER };

// Returns BULK_LINE_NONE unless the first line of `text` begins with {"type":T,T:{ within 256 bytes. The version line
// has a digit in place of the second brace.
enum bulk_line bulk_line_kind(struct str text);

// Follows the quotes and brackets of a line, which reveal that an export was cut off. Start with a zeroed struct.
struct bulk_scan {
    uint64_t depth;
    uint64_t commas; // between the fields of the outermost object
    bool quoted, escaped;
    bool closed;   // The outermost object has ended.
    bool trailing; // More than whitespace follows that object.
};

// Adds the next piece of a line that begins with an object.
void bulk_scan_add(struct bulk_scan *scan, struct str piece);
// Returns true if the pieces form exactly one object. The JSON inside that object is not validated.
bool bulk_scan_is_complete(const struct bulk_scan *scan);
