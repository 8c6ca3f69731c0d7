// Finds the users that a message mentions: by `@login` or `@all` in its text, or by a tag of the type Mention,
// which a reply has. Code, addresses and a backslash hide an @ sign. In a message that is shown as its fields, only
// the name or title counts as text, because programs forward data that anyone can write.
//
// `@channel`, `@everyone` and `@here` count as `@all` throughout. A user with such a login does not change that,
// because anybody could otherwise turn the word off by registering it. A tag still mentions only that user.
//
// src/web/chat/chat_markdown.js has the same rules, and tests/data/mentions.json has the cases for both.
#pragma once

#include "wire/value.h"

#define MENTION_TAGS_MAX 100 // tags of one message that are examined
#define MENTION_NAMES_MAX                                                                                    \
    500 // possible logins in a text that are examined. `@ann, hi` has two: `ann,` and `ann`.

#define MENTION_EVERYONE       "all channel everyone here"
#define MENTION_EVERYONE_WORDS 4

struct mention_search {
    // Receives each text that could be a mentioned login. Returns 1 if that user exists and is therefore
    // mentioned, 0 if not, and -1 to end the search with a failure. It can receive a login more than once.
    int (*visit)(const struct login *login, void *context);
    void *context;
    bool everyone;  // The search sets this if the text has `@all`.
    unsigned names; // The search counts the possible logins that it has examined in the text.
};

// `text` is the result of activity_render with a verbatim reader. Returns -1 if out of memory or if `visit` fails.
int mentions_find(struct mention_search *search, const struct value *activity, struct str text);
// These are the two halves of mentions_find.
int mentions_find_in_tags(struct mention_search *search, const struct value *activity);
int mentions_find_in_text(struct mention_search *search, const struct value *activity, struct str text);
// Searches a text that is not yet part of a message.
int mentions_search_text(struct mention_search *search, struct str text);
// Returns whether the text has an @ sign of either width.
bool mentions_have_sign(struct str text);

// Returns 1 if the text mentions everyone, 0 if not, and -1 if out of memory. MENTION_NAMES_MAX does not apply.
int mentions_everyone(struct str text);
// Puts a zero-width non-joiner after the sign of each `@all` in a UTF-8 text that this module or the web UI may take
// for a mention. The text then looks the same in every client and to a search, which a backslash would not achieve.
// Returns -1 if out of memory, and the text may then be incomplete.
int mentions_silence_everyone(struct buf *text);
