// Cleans names and topics. See post_text.h.
#include "cli/mattermost/post_text.h"

#include "base/glyph.h"

int text_append_line(struct buf *out, struct str text, size_t most) {
    bool has_gap = true;
    for (size_t at = 0; at < text.len;) {
        struct glyph glyph = glyph_next((struct str){text.ptr + at, text.len - at});
        const struct str bytes = {text.ptr + at, glyph.len};
        at += glyph.len;
        if (glyph.kind == GLYPH_SPACE || !text_is_one_line(bytes)) {
            has_gap = true;
            continue;
        }
        size_t space = has_gap && out->len > 0;
        if (out->len + space + bytes.len > most) return 1;
        if (buf_append(out, " ", space) != 0 || buf_append_str(out, bytes) != 0) return -1;
        has_gap = false;
    }
    return 0;
}
