// Decides whether a room message matches a search. The caller filters a page query with this, so a search obeys
// the same permissions as history. With `probe`, that query skips most other messages (message_index.h).
//
// A message matches if each word or quoted phrase of the query is a substring of its text, ignoring case,
// accents, width and equivalent spellings such as ' and ’. Its text consists of all strings in the activity, except
// those of technical fields such as `type`, and references such as `inReplyTo`. A message of an unknown type also
// has the text that users see (wire/activity_fields.h).
#pragma once

#include "base/buf.h"
#include "store/messages/signature.h"

#define MESSAGE_SEARCH_MAX 256 // bytes of a query

struct message_search { // zero-initialised
    struct buf words;   // the folded query
    struct buf text;    // the folded text of the last message
    struct buf fields, scratch;
    struct parser *parser;
    struct folded *cache;
    struct probe probe;
};

// Returns -1 if out of memory. Call message_search_fini in either case.
int message_search_init(struct message_search *search, struct str query);
void message_search_fini(struct message_search *search);
// Gets the activity's folded text, which is valid until the next call. Returns 1, 0 if the activity is not JSON,
// and -1 if out of memory.
int message_search_text(struct message_search *search, struct str activity, struct str *text);
// Returns 1 if the activity matches, 0 if not, and -1 if out of memory.
int message_search_matches(struct message_search *search, struct str activity);
