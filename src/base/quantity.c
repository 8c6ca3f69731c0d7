// Parses and spells durations and sizes. See quantity.h.
#include "base/quantity.h"

#include <inttypes.h>
#include <stdio.h>

#define KIB          UINT64_C(1024)
#define DAY_MS       UINT64_C(86400000)
#define DECIMALS_MAX 6 // With more digits, the fraction times the largest unit would overflow.

struct unit {
    const char *names; // separated by spaces
    uint64_t factor;
};

// Removes the leading characters from `first` to `last` from *text, and returns them.
static struct str take(struct str *text, char first, char last) {
    struct str taken = {text->ptr, 0};
    while (text->len > 0 && text->ptr[0] >= first && text->ptr[0] <= last)
        text->ptr++, text->len--, taken.len++;
    return taken;
}

static bool parse(struct str text, const struct unit *unit, uint64_t *number) {
    uint64_t whole = UINT64_MAX, fraction = 0, scale = 1;
    struct str digits = take(&text, '0', '9');
    if (digits.len == 0) return false;
    (void)text_parse_u64(digits, &whole);
    if (text.len > 0 && text.ptr[0] == '.') {
        text.ptr++, text.len--;
        struct str decimals = take(&text, '0', '9');
        if (decimals.len > DECIMALS_MAX || !text_parse_u64(decimals, &fraction)) return false;
        for (size_t i = 0; i < decimals.len; i++) scale *= 10;
    }
    (void)take(&text, '\0', ' ');
    while (unit->names && !text_has_caseless(unit->names, text)) unit++;
    if (!unit->names) return false;
    uint64_t part = fraction * unit->factor / scale;
    *number = whole > (UINT64_MAX - part) / unit->factor ? UINT64_MAX : whole * unit->factor + part;
    return *number > 0 || fraction == 0; // 0 often means "off", so nothing is rounded down to it.
}

bool quantity_parse_size(struct str text, uint64_t *bytes) {
    // A single letter is a binary unit, as it is in a stored value.
    static const struct unit units[] = {{"b byte bytes", 1},
                                        {"k ki kib", KIB},
                                        {"m mi mib", KIB << 10},
                                        {"g gi gib", KIB << 20},
                                        {"t ti tib", KIB << 30},
                                        {"kb", 1000},
                                        {"mb", 1000000},
                                        {"gb", 1000000000},
                                        {"tb", UINT64_C(1000000000000)},
                                        {NULL, 0}};
    return text_parse_u64(text, bytes) || parse(text, units, bytes);
}

bool quantity_parse_duration(struct str text, uint64_t *ms) {
    static const struct unit units[] = {{"ms", 1},
                                        {"s sec second seconds", 1000},
                                        {"m min minute minutes", 60000},
                                        {"h hour hours", 3600000},
                                        {"d day days", DAY_MS},
                                        {"w week weeks", 7 * DAY_MS},
                                        {"y year years", 365 * DAY_MS},
                                        {NULL, 0}};
    if (str_equal_text(text, "0")) text = STR("0s");
    return parse(text, units, ms) && text.ptr[text.len - 1] != 'M';
}

bool quantity_parse_duration_within(struct str text, uint64_t least_ms, uint64_t most_ms, uint64_t *ms) {
    return quantity_parse_duration(text, ms) && *ms >= least_ms && *ms <= most_ms;
}

const char *quantity_duration_hint(struct str text) {
    if (quantity_parse_duration(text, &(uint64_t){0})) return "";
    (void)take(&text, '\0', ' ');
    struct str number = take(&text, '0', '9');
    if (take(&text, '.', '.').len > 0) (void)take(&text, '0', '9');
    (void)take(&text, '\0', ' ');
    struct str unit = take(&text, 'A', 'z');
    (void)take(&text, '\0', ' ');
    if (number.len == 0 || text.len > 0) return "";
    if (unit.len == 0) return "; the unit is missing: add ms, s, min, h or d";
    return str_equal_text(unit, "M") || text_has_caseless("mo mon month months", unit)
               ? "; M and months are not units: write min for minutes, or d for days, as in 180d"
               : "";
}

// The last unit has the factor 1.
static const char *spell(const struct unit *unit, uint64_t number, char text[QUANTITY_TEXT_SIZE]) {
    while (number % unit->factor != 0) unit++;
    (void)snprintf(text, QUANTITY_TEXT_SIZE, "%" PRIu64 "%s", number / unit->factor, unit->names);
    return text;
}

const char *quantity_spell_size(uint64_t bytes, char text[QUANTITY_TEXT_SIZE]) {
    static const struct unit units[] = {{"GiB", KIB << 20}, {"MiB", KIB << 10}, {"KiB", KIB}, {"", 1}};
    return spell(units, bytes, text);
}

const char *quantity_spell_duration(uint64_t ms, char text[QUANTITY_TEXT_SIZE]) {
    static const struct unit units[] = {{"d", DAY_MS}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};
    return spell(units, ms, text);
}
