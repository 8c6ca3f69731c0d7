// Text of strangers, made fit for a terminal: character by character, by what base/glyph.h says of each.
#include "render/plain.h"

#include "base/glyph.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int append_spelled(struct buf *out, struct glyph glyph) {
    if (glyph.kind == GLYPH_BROKEN) return buf_printf(out, "\\x%02x", glyph.character);
    return buf_printf(out, glyph.character > 0xFFFF ? "\\u{%x}" : "\\u%04x", glyph.character);
}

int plain_append(struct buf *out, struct str text) {
    size_t start = out->len;
    unsigned marks = 0;
    bool blank = false; // one is due before the next character
    while (text.len > 0) {
        struct glyph glyph = glyph_next(text);
        struct str bytes = {text.ptr, glyph.len};
        text.ptr += glyph.len;
        text.len -= glyph.len;
        marks = glyph.kind == GLYPH_SHOWN && glyph.width == 0 ? marks + 1 : 0;
        if (glyph.kind == GLYPH_SPACE) {
            blank = out->len > start;
            continue;
        }
        if (marks > PLAIN_MARKS) continue;
        if (blank && buf_append(out, " ", 1)) return -1;
        blank = false;
        if (glyph.kind == GLYPH_SHOWN ? buf_append_str(out, bytes) : append_spelled(out, glyph)) return -1;
    }
    return 0;
}

size_t plain_width(struct str plain) {
    size_t columns = 0;
    for (size_t i = 0; i < plain.len;) {
        struct glyph glyph = glyph_next((struct str){plain.ptr + i, plain.len - i});
        columns += glyph.width;
        i += glyph.len;
    }
    return columns;
}

size_t plain_fit(struct str plain, size_t columns) {
    size_t i = 0;
    while (i < plain.len) {
        struct glyph glyph = glyph_next((struct str){plain.ptr + i, plain.len - i});
        if (glyph.width > columns) break;
        columns -= glyph.width;
        i += glyph.len;
    }
    return i;
}

int plain_append_after(struct buf *out, const char *before, struct str text) {
    return buf_append_text(out, before) || plain_append(out, text) ? -1 : 0;
}

// --- html ----------------------------------------------------------------------------------------------------
// The text of HTML, as simply as a line on a terminal needs it.
//
//   <p>Cut it &lt; 5&nbsp;mm.</p>  ──►  Cut it < 5 mm.
//
// Never slower than in proportion to the length: a search that has failed once is not made again.

struct html {
    struct str left;
    bool no_tag_ends, no_comment_ends; // from here on
    struct buf *out;
};

static void skip(struct html *html, size_t len) {
    html->left.ptr += len;
    html->left.len -= len;
}

static bool begins(struct str text, const char *with) {
    size_t len = strlen(with);
    return text.len >= len && strncasecmp(text.ptr, with, len) == 0;
}

static bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

// --- tags -----------------------------------------------------------------------------------------------

static bool is_tag(struct str tag, const char *name) {
    size_t len = strlen(name);
    return begins(tag, name) && (tag.len == len || !is_letter(tag.ptr[len]));
}

// Tags inside a line; all others separate what stands before and behind.
static bool is_inline(struct str tag) {
    static const char *const names[] = {"a",     "abbr", "b",   "bdi", "bdo",    "cite", "code", "del",
                                        "em",    "i",    "ins", "kbd", "mark",   "q",    "s",    "samp",
                                        "small", "span", "sub", "sup", "strong", "tt",   "u",    "var"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (is_tag(tag, names[i])) return true;
    return false;
}

// Past the end of an element whose content is not text; past everything when it has none.
static void skip_element(struct html *html, const char *end) {
    while (html->left.len > 0 && !begins(html->left, end)) skip(html, 1);
    const char *close = html->left.len > 0 ? memchr(html->left.ptr, '>', html->left.len) : NULL;
    skip(html, close ? (size_t)(close - html->left.ptr) + 1 : html->left.len);
}

static int take_comment(struct html *html) {
    const char *end = html->no_comment_ends ? NULL : memmem(html->left.ptr, html->left.len, "-->", 3);
    if (end) {
        skip(html, (size_t)(end - html->left.ptr) + 3);
        return 0;
    }
    html->no_comment_ends = true;
    skip(html, 1);
    return buf_append(html->out, "<", 1);
}

// At a `<`.
static int take_tag(struct html *html) {
    struct str text = html->left;
    if (begins(text, "<!--")) return take_comment(html);
    bool closing = text.len > 1 && text.ptr[1] == '/';
    size_t name = closing ? 2 : 1;
    char first = name < text.len ? text.ptr[name] : ' ';
    bool is_one = is_letter(first) || (!closing && (first == '!' || first == '?'));
    const char *end = is_one && !html->no_tag_ends ? memchr(text.ptr, '>', text.len) : NULL;
    html->no_tag_ends |= is_one && !end;
    if (!end) {
        skip(html, 1);
        return buf_append(html->out, "<", 1);
    }
    struct str tag = {text.ptr + name, (size_t)(end - text.ptr) - name};
    skip(html, (size_t)(end - text.ptr) + 1);
    if (!closing && is_tag(tag, "script")) skip_element(html, "</script");
    if (!closing && is_tag(tag, "style")) skip_element(html, "</style");
    return is_inline(tag) ? 0 : buf_append(html->out, " ", 1);
}

// --- character references -------------------------------------------------------------------------------

#define REFERENCE_MAX 31 // bytes of the longest

// Sorted by name: what Python's html.entities knows (references.py).
static const struct reference {
    char name[REFERENCE_MAX + 1], text[8];
} references[] = {
#include "render/references.h"
};

static uint32_t digit_of(char c) {
    if (c >= '0' && c <= '9') return (uint32_t)(c - '0');
    return is_letter(c) ? (uint32_t)((c | 0x20) - 'a') + 10 : 36;
}

// "#65" and "#x41"; 0 when it is none. What no character has becomes the replacement character.
static uint32_t number_of(struct str name) {
    uint32_t base = 10, number = 0;
    size_t i = 1;
    if (name.len > 1 && (name.ptr[1] | 0x20) == 'x') base = 16, i = 2;
    if (i == name.len) return 0;
    for (; i < name.len; i++) {
        uint32_t digit = digit_of(name.ptr[i]);
        if (digit >= base) return 0;
        number = number * base + digit;
        if (number > 0x10FFFF) number = 0x110000; // stays so, and does not wrap
    }
    return number == 0 || number > 0x10FFFF || (number >= 0xD800 && number <= 0xDFFF) ? 0xFFFD : number;
}

static int compare(const void *name, const void *reference) {
    return strcmp(name, ((const struct reference *)reference)->name);
}

// What "amp" or "#65" stands for, written to `bytes`; its length, 0: for nothing.
static size_t resolve(struct str name, char bytes[8]) {
    char wanted[REFERENCE_MAX + 1];
    if (name.len > 1 && name.ptr[0] == '#') {
        uint32_t character = number_of(name);
        return character ? glyph_encode(character, bytes) : 0;
    }
    if (memchr(name.ptr, '\0', name.len) || !str_copy(name, wanted, sizeof wanted)) return 0;
    const struct reference *found =
        bsearch(wanted, references, sizeof references / sizeof *references, sizeof *references, compare);
    if (!found) return 0;
    memcpy(bytes, found->text, sizeof found->text);
    return strlen(found->text);
}

// At a `&`.
static int take_reference(struct html *html) {
    size_t near = html->left.len < REFERENCE_MAX + 2 ? html->left.len : REFERENCE_MAX + 2;
    const char *end = memchr(html->left.ptr, ';', near);
    size_t len = end ? (size_t)(end - html->left.ptr) : 0;
    char bytes[8] = "";
    size_t count = len > 1 ? resolve((struct str){html->left.ptr + 1, len - 1}, bytes) : 0;
    skip(html, count > 0 ? len + 1 : 1);
    return buf_append(html->out, count > 0 ? bytes : "&", count > 0 ? count : 1);
}

int plain_html(struct buf *out, struct str text) {
    struct html html = {.left = text, .out = out};
    int status = 0;
    while (html.left.len > 0 && !status) {
        size_t plain = 0;
        while (plain < html.left.len && html.left.ptr[plain] != '<' && html.left.ptr[plain] != '&') plain++;
        status = buf_append(out, html.left.ptr, plain);
        skip(&html, plain);
        if (status || html.left.len == 0) break;
        status = html.left.ptr[0] == '<' ? take_tag(&html) : take_reference(&html);
    }
    return status;
}

// --- recognizing HTML -----------------------------------------------------------------------------------

// The elements that need a closing tag, and those that may lack it.
static const char paired_elements[] =
    "a abbr article b bdi bdo blockquote body caption cite code dd del details div dl dt em figcaption "
    "figure "
    "font footer h1 h2 h3 h4 h5 h6 head header html i ins kbd mark ol pre q rp rt ruby s samp script section "
    "small span strong style sub summary sup table tbody td tfoot th thead time title tr tt u ul var";
static const char unpaired_elements[] = "br hr img li meta p wbr";

struct markup {
    size_t tags, references;
    long unclosed;       // opening tags minus closing tags of paired elements
    bool closes;         // There is a closing tag or a line break.
    bool bare_ampersand; // An ampersand starts no character reference.
    bool code;           // There is a script or style element.
    bool page;           // There is an html element.
};

static bool is_alphanumeric(char c) {
    return is_letter(c) || (c >= '0' && c <= '9');
}

// Takes the text after a `<`. Returns false if it starts like a tag, but is not a complete tag of a known element.
static bool count_tag(struct str text, struct markup *markup) {
    bool closing = begins(text, "/"), declaration = begins(text, "!") || begins(text, "?");
    size_t start = closing, end = start, len = 0;
    char name[16];
    if (!declaration && (start == text.len || !is_letter(text.ptr[start]))) return true;
    while (end < text.len && text.ptr[end] != '<' && text.ptr[end] != '>') end++;
    if (end == text.len || text.ptr[end] != '>') return false;
    markup->tags++;
    if (declaration)
        return begins(text, "!doctype html") ||
               (begins(text, "!--") && end >= 5 && memcmp(text.ptr + end - 2, "--", 2) == 0);
    for (; len < sizeof name && is_alphanumeric(text.ptr[start + len]); len++)
        name[len] = (char)(text.ptr[start + len] | 0x20);
    if (!memchr(" \t\r\n/>", text.ptr[start + len], 6)) return false;
    struct str element = {name, len};
    if (text_has(paired_elements, element))
        markup->unclosed += closing ? -1 : 1;
    else if (!text_has(unpaired_elements, element))
        return false;
    markup->closes |= closing ? markup->tags > 1 : str_equal_text(element, "br");
    markup->code |= str_equal_text(element, "script") || str_equal_text(element, "style");
    markup->page |= !closing && str_equal_text(element, "html");
    return markup->unclosed >= 0;
}

// Takes the text after an ampersand.
static void count_reference(struct str text, struct markup *markup) {
    size_t start = begins(text, "#"), end = start;
    while (end < text.len && is_alphanumeric(text.ptr[end])) end++;
    if (end > start && end < text.len && text.ptr[end] == ';')
        markup->references++;
    else
        markup->bare_ampersand = true;
}

bool plain_is_html(struct str text) {
    struct markup markup = {0};
    for (size_t i = 0; i < text.len; i++) {
        struct str rest = {text.ptr + i + 1, text.len - i - 1};
        if (text.ptr[i] == '`') return false; // Backticks quote code, which may be HTML.
        if (text.ptr[i] == '<' && !count_tag(rest, &markup)) return false;
        if (text.ptr[i] == '&') count_reference(rest, &markup);
    }
    if (markup.code && !markup.page) return false; // Stripping a quoted script would hide its content.
    if (markup.tags > 0) return markup.closes && markup.unclosed == 0;
    return markup.references > 0 && !markup.bare_ampersand;
}
