// Removes the formatting marks from the start of a text. See excerpt.h.
//
//   text ──► code blocks, quoted lines and paragraphs ──► tokens, which can be nested ──► one short line
#include "render/excerpt.h"

#include "base/glyph.h"
#include "render/mention_private.h"
#include "render/plain.h"

#define SOURCE_MAX (4 * EXCERPT_LENGTH) // UTF-16 code units that are examined
#define MARKED_MAX 501                  // characters between two marks
#define FENCE      "```"
// A word after the opening fence is hidden only if it is one of these languages.
#define LANGUAGES                                                                                            \
    "bash c c# c++ console cpp cs csharp css csv diff dockerfile go haskell html ini java javascript js "    \
    "json jsx kotlin latex lua makefile markdown md perl php plaintext powershell py python rb ruby rust "   \
    "scala sh shell sql swift text toml ts tsx txt typescript xml yaml yml zsh"

static bool ends_line(uint32_t character) {
    return character_is_in(character, "\n\r") || character == 0x2028 || character == 0x2029;
}

// --- pairs of marks -----------------------------------------------------------------------------------------
// Marks beside certain characters belong to paths, patterns and formulas, such as count(*) and 2**8.

static bool may_open(struct span text, size_t i, size_t width) {
    uint32_t first = at(text, i + width);
    return !is_space(first) && !character_is_in(first, "*,;)]") && at(text, i - 1) != '/' &&
           !(character_is_in(at(text, i - 1), "\"'") && character_is_in(first, "\"'"));
}

static bool may_close(struct span text, size_t i) {
    return !is_space(at(text, i - 1)) && !character_is_in(at(text, i - 1), "\\([");
}

static size_t next_asterisk(struct span text, size_t i) {
    while (i < text.len && at(text, i) != '*') i++;
    return i;
}

// Recognizes x**2 and (a)**n + (b)**n.
static bool is_power(struct span text, size_t i) {
    bool after_bracket = character_is_in(at(text, i - 1), ")]");
    if (character_is_in(at(text, i + 2), "0123456789"))
        return after_bracket || is_ascii_word(at(text, i - 1));
    size_t next = next_asterisk(text, i + 2);
    return after_bracket && character_is_in(at(text, next - 1), ")]") &&
           has_prefix(text, next, "**", false) && is_ascii_word(at(text, next + 2));
}

static bool opens_bold(struct span text, size_t i) {
    return has_prefix(text, i, "**", false) && may_open(text, i, 2) && !is_power(text, i);
}

static bool closes_bold(struct span text, size_t first, size_t i) {
    if (!has_prefix(text, i, "**", false) || at(text, i + 2) == '*') return false;
    bool slash_before = at(text, i - 1) == '/', slash_after = at(text, i + 2) == '/';
    if (at(text, first) != '/') return !slash_before || !slash_after;
    return !slash_before && !slash_after && next_asterisk(text, first) == i;
}

static bool opens_strikethrough(struct span text, size_t i) {
    return has_prefix(text, i, "~~", false) && !is_space(at(text, i + 2));
}

static bool closes_strikethrough(struct span text, size_t first, size_t i) {
    (void)first;
    return has_prefix(text, i, "~~", false);
}

static bool opens_italic(struct span text, size_t i) {
    uint32_t before = at(text, i - 1), first = at(text, i + 1);
    return character_is_in(at(text, i), "*_") && may_open(text, i, 1) && !is_alphanumeric(before) &&
           !character_is_in(before, "*_\\)]") && !character_is_in(first, "/:_") &&
           (first != '.' || at(text, i + 2) == '.');
}

static bool is_in_url(struct span text, size_t slash) {
    for (size_t i = slash - 1; i >= 3 && !is_space(at(text, i)) && !character_is_in(at(text, i), "*_"); i--)
        if (has_prefix(text, i - 3, "://", false)) return true;
    return false;
}

static bool closes_italic(struct span text, size_t first, size_t i) {
    uint32_t before = at(text, i - 1), after = at(text, i + 1);
    if (at(text, i) != at(text, first - 1) || is_alphanumeric(after) || character_is_in(after, "*_"))
        return false;
    return before == '/' ? is_in_url(text, i - 1) : !character_is_in(before, "*_") || at(text, i - 2) == '\\';
}

static const struct style {
    size_t width;
    bool (*opens)(struct span text, size_t i);
    bool (*closes)(struct span text, size_t first, size_t i); // The marked text starts at `first`.
} styles[] = {{2, opens_bold, closes_bold},
              {2, opens_strikethrough, closes_strikethrough},
              {1, opens_italic, closes_italic}};

// Returns the position after the closing mark, or `i` if no text of this style starts there.
static size_t skip_styled(struct span text, size_t i, const struct style *style) {
    size_t first = i + style->width;
    if (!style->opens(text, i)) return i;
    for (size_t end = first + 1; end - first <= MARKED_MAX && !ends_line(at(text, end)); end++)
        if (style->closes(text, first, end) && may_close(text, end)) return end + style->width;
    return i;
}

// --- tokens -------------------------------------------------------------------------------------------------

struct token {
    enum { LITERAL, ESCAPE, CODE, MENTION, STYLED } kind;
    size_t from, to, end; // The content is between `from` and `to`, and marks fill the rest of the token.
};

static bool is_escape(struct span text, size_t i) {
    return mention_skip_escape(text, i) > i ||
           (ends_line(at(text, i - 1)) && has_prefix(text, i, "\\> ", false));
}

static struct token token_at(struct span text, size_t i) {
    if (is_escape(text, i)) return (struct token){ESCAPE, i + 1, i + 2, i + 2};
    size_t end = mention_skip_code(text, i);
    if (end > i) return (struct token){CODE, i + 1, end - 1, end};
    end = mention_skip_link(text, i);
    if (end > i) return (struct token){LITERAL, i, end, end};
    if (may_start_mention(text, i)) {
        end = i + 1 + mention_word_after(text, i).len;
        if (end > i + 1) return (struct token){MENTION, i + 1, end, end};
    }
    for (const struct style *style = styles; style < styles + sizeof styles / sizeof *styles; style++) {
        end = skip_styled(text, i, style);
        if (end > i) return (struct token){STYLED, i + style->width, end - style->width, end};
    }
    return (struct token){LITERAL, i, i + 1, i + 1};
}

// Sets `active` at the positions of the marks that format the text.
static void find_marks(struct span text, bool *active) {
    for (size_t i = 0; i < text.len;) {
        struct token token = token_at(text, i);
        for (; i < token.end; i++) active[i] = token.kind != ESCAPE && (i < token.from || i >= token.to);
        if (token.kind == MENTION || token.kind == STYLED)
            find_marks(span_part(text, token.from, token.to), active + token.from);
    }
}

// Sets `hidden` at the backslashes whose marks would format without them. Other backslashes are text.
static void find_escapes(struct span text, bool *hidden) {
    uint32_t unescaped[SOURCE_MAX] = {0};
    bool active[SOURCE_MAX] = {0};
    size_t len = 0;
    for (size_t i = 0; i < text.len; i++) {
        hidden[i] = is_escape(text, i);
        if (!hidden[i]) unescaped[len++] = at(text, i);
    }
    if (len < text.len) find_marks((struct span){unescaped, len}, active);
    for (size_t i = 0, removed = 0; i < text.len; i++)
        if (hidden[i]) hidden[i] = active[i - removed++] || at(text, i + 1) == '>';
}

// --- writing ------------------------------------------------------------------------------------------------

struct writing {
    struct buf text, name;
    excerpt_lookup *lookup;
    void *context;
    struct mention_search search;
    bool failed;
};

static void put_bytes(struct writing *writing, struct str bytes) {
    writing->failed |= buf_append_str(&writing->text, bytes) != 0;
}

static void put_span(struct writing *writing, struct span text) {
    char bytes[GLYPH_MAX_BYTES];
    for (size_t i = 0; i < text.len; i++)
        put_bytes(writing, (struct str){bytes, glyph_encode(at(text, i), bytes)});
}

static int find_name(const struct login *login, void *context) {
    struct writing *writing = context;
    int found = writing->lookup(login, &writing->name, writing->context);
    return found == 1 && writing->name.len == 0 && buf_append_text(&writing->name, login->name) != 0 ? -1
                                                                                                     : found;
}

// `text` is an @ sign and a word. Returns the number of characters that it has used.
static size_t put_mention(struct writing *writing, struct span text) {
    size_t len = 0;
    buf_truncate(&writing->name, 0);
    writing->failed |= mention_try_word(&writing->search, span_part(text, 1, text.len), &len) != 0;
    if (writing->name.len == 0) {
        put_span(writing, span_part(text, 0, 1));
        return 1;
    }
    put_bytes(writing, STR("@"));
    put_bytes(writing, buf_str(&writing->name));
    return 1 + len;
}

static void put_tokens(struct writing *writing, struct span text, const bool *hidden) {
    for (size_t i = 0; i < text.len && !writing->failed;) {
        struct token token = token_at(text, i);
        struct str kept_mark = token.kind == STYLED && at(text, i) == '~' ? STR("~~") : STR("");
        put_bytes(writing, kept_mark);
        if (token.kind == MENTION)
            token.end = i + put_mention(writing, span_part(text, i, token.end));
        else if (token.kind == STYLED)
            put_tokens(writing, span_part(text, token.from, token.to), hidden + token.from);
        else
            put_span(writing, span_part(text, token.kind == ESCAPE && !hidden[i] ? i : token.from, token.to));
        put_bytes(writing, kept_mark);
        i = token.end;
    }
}

static void put_paragraph(struct writing *writing, struct span text) {
    bool hidden[SOURCE_MAX] = {0};
    find_escapes(text, hidden);
    while (text.len > 0 && is_space(at(text, text.len - 1))) text.len--;
    put_tokens(writing, text, hidden);
    put_bytes(writing, STR(" "));
}

static void put_code_block(struct writing *writing, struct span code) {
    char word[16];
    size_t len = 0;
    for (; len < sizeof word && at(code, len) > ' ' && at(code, len) < 0x80; len++)
        word[len] = (char)(is_alphanumeric(at(code, len)) ? at(code, len) | 0x20 : at(code, len));
    bool has_language =
        len + 1 < code.len && at(code, len) == '\n' && text_has(LANGUAGES, (struct str){word, len});
    put_span(writing, span_part(code, has_language ? len : 0, code.len));
    put_bytes(writing, STR(" "));
}

static void put_blocks(struct writing *writing, struct span text) {
    size_t paragraph = 0;
    for (size_t i = 0; i < text.len; i++) {
        size_t end = mention_skip_code_block(text, i);
        bool quoted = ends_line(at(text, i - 1)) && has_prefix(text, i, "> ", false);
        while (quoted && !ends_line(at(text, end))) end++;
        if (end == i) continue;
        put_paragraph(writing, span_part(text, paragraph, i));
        if (quoted)
            put_paragraph(writing, span_part(text, i, end));
        else
            put_code_block(writing, span_part(text, i + strlen(FENCE), end - strlen(FENCE)));
        paragraph = end;
        i = end - 1;
    }
    put_paragraph(writing, span_part(text, paragraph, text.len));
}

int excerpt_shorten(struct buf *text, size_t length) {
    size_t end = 0;
    for (; length > 0 && end < text->len; length--)
        end += glyph_next((struct str){text->data + end, text->len - end}).len;
    if (end == text->len) return 0;
    buf_truncate(text, end);
    return buf_append_text(text, "…");
}

int excerpt_write(struct buf *out, struct str text, excerpt_lookup *lookup, void *context) {
    struct writing writing = {
        .lookup = lookup, .context = context, .search = {.visit = find_name, .context = &writing}};
    uint32_t characters[SOURCE_MAX] = {0};
    size_t count = 0;
    for (size_t i = 0, units = 0; i < text.len && units < SOURCE_MAX;) {
        struct glyph glyph = glyph_next((struct str){text.ptr + i, text.len - i});
        characters[count++] = glyph.character;
        units += glyph.character > 0xffff ? 2 : 1;
        i += glyph.len;
    }
    put_blocks(&writing, (struct span){characters, count});
    buf_truncate(out, 0);
    int rc = writing.failed ? -1 : plain_append(out, buf_str(&writing.text));
    buf_free(&writing.text);
    buf_free(&writing.name);
    return rc == 0 ? excerpt_shorten(out, EXCERPT_LENGTH) : -1;
}
