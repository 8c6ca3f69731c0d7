// Whatever text emoji_parse accepts becomes a form that it accepts unchanged.
#include "base/emoji.h"

#include "base/text.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char emoji[EMOJI_MAX + 1], again[EMOJI_MAX + 1];
    if (!emoji_parse((struct str){(const char *)data, size}, emoji)) return 0;
    assert(text_is_utf8(str_of(emoji)));
    assert(emoji_parse(str_of(emoji), again) && strcmp(emoji, again) == 0);
    return 0;
}
