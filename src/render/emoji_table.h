// The table of emoji codes, which emoji_codes.py generates from the web UI's data.
#pragma once

#include <stddef.h>
#include <stdint.h>

// Each offset leads to a code and its emoji in emoji_texts, both with a terminator. The offsets are in the order of the
// codes. Pointers would slow down every start of the program.
extern const uint32_t emoji_offsets[];
extern const size_t emoji_count;
extern const unsigned char emoji_texts[];
