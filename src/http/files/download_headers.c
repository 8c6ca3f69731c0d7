// Computes the headers of a download. See download_headers.h.
#include "http/files/download_headers.h"

#include "base/glyph.h"
#include "oauth/form.h"

// --- Content-Disposition ----------------------------------------------------------------------------------

// Takes the next character off *name, and returns it or its replacement.
static struct str take_safe_character(struct str *name, bool first) {
    struct glyph glyph = glyph_next(*name);
    struct str bytes = {name->ptr, glyph.len};
    *name = (struct str){name->ptr + glyph.len, name->len - glyph.len};
    if (glyph.kind == GLYPH_SPACE) return first ? STR("_") : STR(" ");
    bool is_path = glyph.character == '/' || glyph.character == '\\' || (first && glyph.character == '.');
    return glyph.kind != GLYPH_SHOWN || is_path ? STR("_") : bytes;
}

int disposition_write(struct buf *out, bool is_inline, struct str name) {
    int rc = buf_printf(out, "Content-Disposition: %s; filename=\"", is_inline ? "inline" : "attachment");
    for (struct str rest = name; rest.len > 0;) {
        struct str character = take_safe_character(&rest, rest.len == name.len);
        // Some clients decode percent signs here, and some split the header at every semicolon.
        bool is_plain = character.len == 1 && strchr("\"%;", character.ptr[0]) == NULL;
        rc |= buf_append_str(out, is_plain ? character : STR("_"));
    }
    rc |= buf_append_text(out, "\"; filename*=UTF-8''");
    for (struct str rest = name; rest.len > 0;)
        rc |= oauth_form_encode(take_safe_character(&rest, rest.len == name.len), "", out);
    return rc | buf_append_text(out, "\r\n");
}

// --- Range ------------------------------------------------------------------------------------------------

// A position may have any number of digits. A larger number than 64 bits can hold lies beyond every file.
static bool parse_position(struct str text, uint64_t *position) {
    if (text.len == 0) return false;
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] < '0' || text.ptr[i] > '9') return false;
    if (!text_parse_u64(text, position)) *position = UINT64_MAX;
    return true;
}

enum range_result range_parse(struct str value, uint64_t size, struct byte_range *range) {
    static const char unit[] = "bytes=";
    uint64_t first, last = UINT64_MAX, count;
    *range = (struct byte_range){0, size};
    if (!str_starts_caseless(value, unit) || memchr(value.ptr, ',', value.len) != NULL) return RANGE_WHOLE;
    const char *digits = value.ptr + strlen(unit), *end = value.ptr + value.len;
    const char *dash = memchr(digits, '-', (size_t)(end - digits));
    if (dash == NULL) return RANGE_INVALID;
    struct str before = {digits, (size_t)(dash - digits)}, after = {dash + 1, (size_t)(end - dash - 1)};
    if (before.len == 0) { // the last `count` bytes
        if (!parse_position(after, &count) || count == 0) return RANGE_INVALID;
        if (count < size) range->start = size - count;
        return size > 0 ? RANGE_PART : RANGE_WHOLE; // Content-Range cannot describe an empty range.
    }
    if (!parse_position(before, &first) || (after.len > 0 && !parse_position(after, &last)) || last < first ||
        first >= size)
        return RANGE_INVALID;
    *range = (struct byte_range){first, last < size ? last + 1 : size};
    return RANGE_PART;
}
