// Converts a message in Slack's format into the chat's Markdown, for incoming webhooks and the import. It does no I/O.
//
// Each part of a block or an attachment becomes a line. Unknown fields and kinds of block are ignored, because senders add
// what only Slack can show. slack_text.h converts the markup within a part.
//
// An attachment also becomes a card. A card has no text of its own, so it cannot show anything that a search or a push
// lacks. It has a colour, and the lines of the text at which its parts start. A part ends where the next part starts:
//
//   {"color":"#d00000","title":0,"text":1,"fields":[5,6],"labels":[1,0],"footer":7,"end":8}
//
// `labels` says at which of its colons each field's label ends, or 0 for no label. An offset would not survive the characters
// that slack_text.h inserts later.
#pragma once

#include "render/slack_text.h"
#include "wire/value.h"

// A message with more has no cards. This keeps the cards small beside the text, and within what the web UI draws.
#define SLACK_CARDS_MAX  50
#define SLACK_FIELDS_MAX 250 // of all cards together

struct slack_message {
    struct buf text;      // UTF-8 without NUL bytes, and without whitespace at its end
    struct buf cards;     // a JSON array, or empty
    struct buf addressed; // See struct slack_text.
};

// Replaces the contents of `out` with `markup`, followed by the `blocks` and `attachments` of `parts`. `parser` has read
// `parts`, and both may be NULL. Returns -1 if out of memory. The caller frees `out` in any case.
int slack_message_convert(enum slack_source source, struct str markup, struct parser *parser,
                          const struct value *parts, struct slack_message *out);
void slack_message_fini(struct slack_message *message);
