// Slices, numbers with units, and login names.
//
//   raw login ──► UTF-8? ──► decompose, compose (NFC) ──► 1..64 characters? none forbidden? ──► name
//                                                    └──► fold case, compose again ──────────► fold
//
// All in bounded memory on the stack: whatever has more than 64 characters after composing had at most four
// times as many before it, so longer input is refused unread.
#include "base/text.h"

#include "base/translatable.h"

#include <assert.h>
#include <string.h>
#include <strings.h>
#include <utf8proc.h>

struct str str_of(const char *text) {
    return (struct str){.ptr = text, .len = text ? strlen(text) : 0};
}

bool str_equal(struct str a, struct str b) {
    return a.len == b.len && (a.len == 0 || memcmp(a.ptr, b.ptr, a.len) == 0);
}

bool str_equal_text(struct str a, const char *text) {
    return str_equal(a, str_of(text));
}

bool str_starts_with(struct str text, const char *prefix) {
    size_t len = strlen(prefix);
    return text.len >= len && str_equal((struct str){text.ptr, len}, (struct str){prefix, len});
}

bool str_take_prefix(struct str *text, const char *prefix) {
    size_t len = strlen(prefix);
    if (!str_starts_with(*text, prefix)) return false;
    if (len > 0) *text = (struct str){text->ptr + len, text->len - len};
    return true;
}

static int ascii_lower(char c) {
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

bool str_equal_caseless(struct str a, struct str b) {
    if (a.len != b.len) return false;
    for (size_t i = 0; i < a.len; i++)
        if (ascii_lower(a.ptr[i]) != ascii_lower(b.ptr[i])) return false;
    return true;
}

bool str_starts_caseless(struct str text, const char *prefix) {
    size_t len = strlen(prefix);
    return text.len >= len && str_equal_caseless((struct str){text.ptr, len}, (struct str){prefix, len});
}

bool str_copy(struct str from, char *to, size_t capacity) {
    assert(capacity > 0);
    size_t len = from.len < capacity ? from.len : capacity - 1;
    if (len > 0) memcpy(to, from.ptr, len);
    to[len] = '\0';
    return len == from.len;
}

bool text_is_utf8(struct str text) {
    const utf8proc_uint8_t *at = (const utf8proc_uint8_t *)text.ptr;
    size_t left = text.len;
    while (left > 0) {
        if (*at < 0x80) {
            at++, left--;
            continue;
        }
        utf8proc_int32_t character;
        utf8proc_ssize_t len = utf8proc_iterate(at, left < 4 ? (utf8proc_ssize_t)left : 4, &character);
        if (len <= 0) return false;
        at += len;
        left -= (size_t)len;
    }
    return true;
}

bool text_line(struct str *text, struct str *line) {
    if (text->len == 0) return false;
    const char *end = memchr(text->ptr, '\n', text->len);
    size_t len = end ? (size_t)(end - text->ptr) : text->len, taken = end ? len + 1 : len;
    *line = (struct str){text->ptr, len};
    *text = (struct str){text->ptr + taken, text->len - taken};
    return true;
}

static bool has_word(const char *words, struct str word, bool (*equal)(struct str, struct str)) {
    while (words && *words) {
        size_t len = strcspn(words, " ");
        if (equal((struct str){words, len}, word)) return true;
        words += len + strspn(words + len, " ");
    }
    return false;
}

bool text_has(const char *words, struct str word) {
    return has_word(words, word, str_equal);
}

bool text_has_caseless(const char *words, struct str word) {
    return has_word(words, word, str_equal_caseless);
}

void hex_write(const void *bytes, size_t len, char *text) {
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < len; i++) {
        *text++ = digits[((const uint8_t *)bytes)[i] >> 4];
        *text++ = digits[((const uint8_t *)bytes)[i] & 15];
    }
    *text = '\0';
}

bool hex_read(struct str text, void *bytes, size_t len) {
    if (text.len != 2 * len) return false;
    for (size_t i = 0; i < text.len; i++)
        if (!((text.ptr[i] >= '0' && text.ptr[i] <= '9') || (text.ptr[i] >= 'a' && text.ptr[i] <= 'f')))
            return false;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t *byte = (uint8_t *)bytes + i / 2, digit = (uint8_t)text.ptr[i];
        *byte = (uint8_t)((i % 2 ? *byte << 4 : 0) | (digit <= '9' ? digit - '0' : digit - 'a' + 10));
    }
    return true;
}

// --- numbers ----------------------------------------------------------------------------------------------

bool text_parse_u64(struct str text, uint64_t *value) {
    uint64_t sum = 0;
    if (text.len == 0) return false;
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] < '0' || text.ptr[i] > '9') return false;
        uint64_t digit = (uint64_t)(text.ptr[i] - '0');
        if (sum > (UINT64_MAX - digit) / 10) return false;
        sum = sum * 10 + digit;
    }
    *value = sum;
    return true;
}

struct unit {
    const char *name;
    uint64_t factor;
};

// Digits, then a unit's name in any case; no name is a unit too.
static bool parse_with_unit(struct str text, const struct unit *units, size_t count, uint64_t *value) {
    size_t digits = 0;
    while (digits < text.len && text.ptr[digits] >= '0' && text.ptr[digits] <= '9') digits++;
    uint64_t number;
    if (!text_parse_u64((struct str){text.ptr, digits}, &number)) return false;
    struct str name = {text.ptr + digits, text.len - digits};
    for (size_t i = 0; i < count; i++) {
        if (strlen(units[i].name) != name.len || strncasecmp(units[i].name, name.ptr, name.len) != 0)
            continue;
        if (number > UINT64_MAX / units[i].factor) return false;
        *value = number * units[i].factor;
        return true;
    }
    return false;
}

bool text_parse_size(struct str text, uint64_t *bytes) {
    static const struct unit units[] = {
        {"", 1},          {"k", 1 << 10},   {"m", 1 << 20},   {"g", 1 << 30},
        {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30},
    };
    return parse_with_unit(text, units, sizeof units / sizeof *units, bytes);
}

bool text_parse_duration(struct str text, uint64_t *milliseconds) {
    static const struct unit units[] = {{"", 1},      {"ms", 1},      {"s", 1000},
                                        {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    return parse_with_unit(text, units, sizeof units / sizeof *units, milliseconds);
}

// --- logins -----------------------------------------------------------------------------------------------

#define LONGEST_DECOMPOSITION 4 // of one character in NFC, canonical
#define ROOM                  (LOGIN_MAX_CHARS * LONGEST_DECOMPOSITION)

// The rule that a character breaks, or NULL.
static const char *broken_rule(utf8proc_int32_t character) {
    const utf8proc_property_t *property = utf8proc_get_property(character);
    switch ((utf8proc_category_t)property->category) {
    case UTF8PROC_CATEGORY_ZS:
    case UTF8PROC_CATEGORY_ZL:
    case UTF8PROC_CATEGORY_ZP: return TRANSLATABLE("a user name must not contain white space");
    case UTF8PROC_CATEGORY_CC: return TRANSLATABLE("a user name must not contain control characters");
    case UTF8PROC_CATEGORY_CF:
        return TRANSLATABLE("a user name must not contain invisible formatting characters");
    case UTF8PROC_CATEGORY_CN:
    case UTF8PROC_CATEGORY_CS: return TRANSLATABLE("a user name must not contain unassigned characters");
    default: break;
    }
    // Variation selectors, fillers and joiners of other categories: two names would look the same.
    return property->ignorable ? TRANSLATABLE("a user name must not contain invisible characters") : NULL;
}

// Decomposes `raw` into `room` and composes it there. Returns the number of characters, -1 when `raw` is
// not UTF-8, ROOM + 1 when there are too many.
static utf8proc_ssize_t compose(struct str raw, bool fold, utf8proc_int32_t room[ROOM + 1]) {
    utf8proc_option_t options = UTF8PROC_COMPOSE | UTF8PROC_STABLE;
    if (fold) options |= UTF8PROC_CASEFOLD;
    utf8proc_ssize_t count =
        utf8proc_decompose((const utf8proc_uint8_t *)raw.ptr, (utf8proc_ssize_t)raw.len, room, ROOM, options);
    if (count < 0) return -1;
    if (count > ROOM) return ROOM + 1;
    return utf8proc_normalize_utf32(room, count, options);
}

static size_t encode(const utf8proc_int32_t *characters, utf8proc_ssize_t count, char *to, size_t capacity) {
    size_t len = 0;
    for (utf8proc_ssize_t i = 0; i < count; i++) {
        utf8proc_uint8_t bytes[4];
        size_t more = (size_t)utf8proc_encode_char(characters[i], bytes);
        assert(len + more < capacity);
        memcpy(to + len, bytes, more);
        len += more;
    }
    to[len] = '\0';
    return len;
}

// Most logins: of letters, digits and signs of ASCII, which are composed as they are. False: look closer.
static bool parse_ascii(struct str raw, struct login *login) {
    if (raw.len == 0 || raw.len > LOGIN_MAX_CHARS) return false;
    for (size_t i = 0; i < raw.len; i++)
        if (raw.ptr[i] <= ' ' || raw.ptr[i] >= 0x7f) return false;
    struct login parsed = {0}; // no bytes of the stack behind the terminators
    memcpy(parsed.name, raw.ptr, raw.len);
    for (size_t i = 0; i < raw.len; i++)
        parsed.fold[i] =
            (char)(raw.ptr[i] >= 'A' && raw.ptr[i] <= 'Z' ? raw.ptr[i] + ('a' - 'A') : raw.ptr[i]);
    *login = parsed;
    return true;
}

int login_parse(struct str raw, struct login *login, struct err *err) {
    utf8proc_int32_t room[ROOM + 1];
    if (parse_ascii(raw, login)) return 0;
    if (raw.len == 0) return err_set(err, ERR_INVALID, TRANSLATABLE("a user name must not be empty"));
    if (raw.len > ROOM * 4) goto too_long;
    if (!text_is_utf8(raw)) return err_set(err, ERR_INVALID, "a user name must be valid UTF-8");
    utf8proc_ssize_t count = compose(raw, false, room);
    assert(count > 0);
    if (count > LOGIN_MAX_CHARS) goto too_long;
    for (utf8proc_ssize_t i = 0; i < count; i++) {
        const char *rule = broken_rule(room[i]);
        if (rule) return err_set(err, ERR_INVALID, "%s", rule);
    }
    struct login parsed = {0}; // no bytes of the stack behind the terminators
    size_t len = encode(room, count, parsed.name, sizeof parsed.name);

    // Folding may turn one character into three; each of those was decomposed too.
    count = compose((struct str){parsed.name, len}, true, room);
    assert(count > 0);
    if (count > LOGIN_MAX_CHARS * 3) goto too_long;
    (void)encode(room, count, parsed.fold, sizeof parsed.fold);
    *login = parsed;
    return 0;

too_long:
    return translatable_error(err, ERR_INVALID,
                              TRANSLATABLE("a user name must not have more than {number} characters"),
                              LOGIN_MAX_CHARS);
}

bool login_is_anonymous(const struct login *login) {
    return strcmp(login->fold, LOGIN_ANONYMOUS) == 0;
}

// Of letters only: digits and signs stand in names of any script.
static unsigned script_of(utf8proc_int32_t character) {
    static const struct {
        utf8proc_int32_t first, last;
        unsigned script;
    } ranges[] = {{'A', 'z', 1},       {0xc0, 0x24f, 1},   {0x1e00, 0x1eff, 1}, {0x2c60, 0x2c7f, 1},
                  {0xa720, 0xa7ff, 1}, {0x370, 0x3ff, 2},  {0x1f00, 0x1fff, 2}, {0x400, 0x52f, 4},
                  {0x1c80, 0x1c8f, 4}, {0xa640, 0xa69f, 4}};
    utf8proc_category_t category = utf8proc_category(character);
    if (category < UTF8PROC_CATEGORY_LU || category > UTF8PROC_CATEGORY_LO) return 0;
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++)
        if (character >= ranges[i].first && character <= ranges[i].last) return ranges[i].script;
    return 0;
}

#define LONGEST_COMPATIBLE 18 // The longest compatibility decomposition of one character, that of U+FDFA.

// Returns true if NFKC replaces the character with Latin letters, or with ASCII digits or punctuation. Adds the
// scripts of the replacement to *scripts, so that a mathematical alpha counts as Greek.
static bool imitates_latin(utf8proc_int32_t character, unsigned *scripts) {
    utf8proc_int32_t canonical[LONGEST_DECOMPOSITION], parts[LONGEST_COMPATIBLE];
    int boundary = 0;
    utf8proc_ssize_t canonical_count =
        utf8proc_decompose_char(character, canonical, LONGEST_DECOMPOSITION, UTF8PROC_DECOMPOSE, &boundary);
    utf8proc_ssize_t count = utf8proc_decompose_char(character, parts, LONGEST_COMPATIBLE,
                                                     UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT, &boundary);
    if (count < 1 || count > LONGEST_COMPATIBLE || canonical_count > LONGEST_DECOMPOSITION) return true;
    if (count == canonical_count && memcmp(parts, canonical, (size_t)count * sizeof *parts) == 0)
        return false;
    for (utf8proc_ssize_t i = 0; i < count; i++) {
        bool phonetic =
            (parts[i] >= 0x250 && parts[i] <= 0x2af) || (parts[i] >= 0x1d00 && parts[i] <= 0x1dbf) ||
            (parts[i] >= 0xab30 && parts[i] <= 0xab6f) || (parts[i] >= 0x1df00 && parts[i] <= 0x1dfff);
        if ((parts[i] > ' ' && parts[i] < 0x7f) || phonetic || script_of(parts[i]) == script_of('a'))
            return true;
        *scripts |= script_of(parts[i]);
    }
    return false;
}

bool login_deceives(const struct login *login) {
    const utf8proc_uint8_t *at = (const utf8proc_uint8_t *)login->name;
    utf8proc_int32_t character = 0;
    unsigned scripts = 0;
    while (*at != '\0') {
        at += utf8proc_iterate(at, -1, &character);
        if (character >= 0x80 && imitates_latin(character, &scripts)) return true;
        scripts |= script_of(character);
    }
    return (scripts & (scripts - 1)) != 0;
}

// The C1 controls, U+0080 to U+009F, are 0xc2 followed by a byte below 0xa0.
bool text_is_one_line(struct str text) {
    const unsigned char *bytes = (const unsigned char *)text.ptr;
    if (!text_is_utf8(text)) return false;
    for (size_t i = 0; i < text.len; i++)
        if (bytes[i] < ' ' || bytes[i] == 0x7f || (bytes[i] == 0xc2 && bytes[i + 1] < 0xa0)) return false;
    return true;
}
