// Recognizes a single emoji, and gives all spellings of it one form.
//
// This checks the structure of Unicode Technical Standard #51 and not its list of recommended emoji, so emoji that are
// newer than the server's Unicode tables work too:
//
//   keycap     0-9, # or *, followed by U+20E3
//   flag       two regional indicators, or U+1F3F4 with tag characters
//   sequence   pictographs that U+200D joins, each with an optional skin tone
#pragma once

#include "base/buf.h"

#include <stdbool.h>

#define EMOJI_MAX 64 // bytes

// Copies the fully qualified form of `text` to `emoji`. That form has U+FE0F exactly where a character would otherwise
// be drawn as text. Returns false unless `text` is one emoji, and both forms have at most EMOJI_MAX bytes.
bool emoji_parse(struct str text, char emoji[EMOJI_MAX + 1]);
