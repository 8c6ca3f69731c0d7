// Parses yes and no. See boolean.h.
#include "base/boolean.h"

enum boolean boolean_parse(struct str text) {
    static const struct {
        const char *yes, *no;
    } spellings[] = {{"yes", "no"}, {"true", "false"}, {"on", "off"}, {"enabled", "disabled"}, {"1", "0"}};
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
        if (str_equal_caseless(text, str_of(spellings[i].yes))) return BOOLEAN_YES;
        if (str_equal_caseless(text, str_of(spellings[i].no))) return BOOLEAN_NO;
    }
    return BOOLEAN_INVALID;
}
