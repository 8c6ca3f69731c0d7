// Looks up emoji codes. See emoji_codes.h.
#include "render/emoji_codes.h"

#include "render/emoji_table.h"

#include <stdlib.h>
#include <string.h>

static int compare_code(const void *code, const void *offset) {
    return strcmp(code, (const char *)emoji_texts + *(const uint32_t *)offset);
}

const char *emoji_of_code(struct str code) {
    char key[EMOJI_CODE_MAX + 1];
    if (!str_copy(code, key, sizeof key) || strlen(key) != code.len) return NULL;
    // Slack writes man-shrugging for man_shrugging, but the sign of -1 stays.
    for (size_t i = 1; i < code.len; i++)
        if (key[i] == '-') key[i] = '_';
    const uint32_t *offset = bsearch(key, emoji_offsets, emoji_count, sizeof *emoji_offsets, compare_code);
    return offset != NULL ? (const char *)emoji_texts + *offset + code.len + 1 : NULL;
}
