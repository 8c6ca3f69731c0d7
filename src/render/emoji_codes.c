// Looks up emoji codes. See emoji_codes.h.
#include "render/emoji_codes.h"

#include "render/emoji_table.h"

#include <stdio.h>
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
    // Mattermost writes light_skin_tone_dark_skin_tone for light_and_dark_skin_tone.
    char *joint = strstr(key, "_skin_tone_");
    if (joint != NULL) {
        const char *second = joint + strlen("_skin_tone_");
        memmove(stpcpy(joint, "_and_"), second, strlen(second) + 1);
    }
    const uint32_t *offset = bsearch(key, emoji_offsets, emoji_count, sizeof *emoji_offsets, compare_code);
    return offset != NULL ? (const char *)emoji_texts + *offset + strlen(key) + 1 : NULL;
}

const char *emoji_with_skin_tone(struct str code, unsigned tone) {
    static const char *const tones[] = {[2] = "light", "medium_light", "medium", "medium_dark", "dark"};
    char toned[EMOJI_CODE_MAX + sizeof "_medium_light_skin_tone"];
    const char *plain = emoji_of_code(code);
    if (plain == NULL || tone >= sizeof tones / sizeof *tones || tones[tone] == NULL) return plain;
    (void)snprintf(toned, sizeof toned, "%.*s_%s_skin_tone", (int)code.len, code.ptr, tones[tone]);
    const char *emoji = emoji_of_code(str_of(toned));
    return emoji != NULL ? emoji : plain;
}
