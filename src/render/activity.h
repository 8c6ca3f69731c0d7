// Reads messages in the many forms of Activity Streams 1.0 and 2.0 through one interface.
#pragma once

#include "base/buf.h"
#include "wire/value.h"

#include <stdbool.h>

#define ACTIVITY_LANGUAGE_SIZE 16

struct activity_reader {
    // The language to pick from nameMap, contentMap and summaryMap, such as "de" or "pt-BR"; "" for none.
    char language[ACTIVITY_LANGUAGE_SIZE];
    // Content keeps its Markdown, line breaks and control characters. The caller sanitizes it before showing it.
    bool verbatim;
    struct buf scratch;
};

// Returns an object's type without its namespace, from `type` (a string, or an array's first element), `verb`
// or `objectType`. The result is empty if the object has no type.
struct str activity_kind(const struct value *object);
bool activity_is(const struct value *object, const char *kind); // case-insensitive

// Returns the object's id, url or href, or an empty string if it has none.
struct str activity_address(const struct value *object);

// These functions append sanitized text: an object's name (in the reader's language, or a substitute); its
// content or summary (for a sensitive object only the summary, which is the content warning); or a
// description such as `Image "The breakwater at dawn"`. They append nothing if the text is absent, and return
// -1 if out of memory.
int activity_name(struct activity_reader *reader, const struct value *object, struct buf *out);
int activity_content(struct activity_reader *reader, const struct value *object, struct buf *out);
int activity_describe(struct activity_reader *reader, const struct value *object, struct buf *out);

// --- github --------------------------------------------------------------------------------------------------
// GitHub events are not Activity Streams, but are common in feeds.
//
//   {"type":"IssuesEvent","repo":{"name":"bo/map"},"payload":{"action":"opened","issue":{"title":"No scale"}}}
//     ──► opened "No scale" in bo/map

// Appends a space and the details of a GitHub event, or nothing for other objects. Returns -1 if out of
// memory.
int github_describe(struct activity_reader *reader, const struct value *event, struct buf *out);
