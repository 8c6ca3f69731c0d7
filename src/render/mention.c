// Finds mentions. See mention.h.
//
//   text ──► code blocks are skipped ──► paragraphs and quotes ──► escapes, code and links are skipped ──► @word
#include "render/mention.h"

#include "base/glyph.h"
#include "render/activity.h"
#include "render/mention_private.h"
#include "wire/activity_fields.h"

#include <stdlib.h>
#include <string.h>

#define EVERYONE_MAX    8    // characters of the longest name in MENTION_EVERYONE
#define CODE_MAX        1000 // characters between two backticks
#define WORD_MAX        64   // characters of a word after an @ sign
#define PATH_LOOK_BACK  120
#define LONG_VOWEL_MARK 0x30fc // It continues a word of any Japanese script.
#define NON_JOINER      "\u200c"

// --- what hides an @ sign. Each function returns the position after it, or `i` if it does not start at `i` ------

// A backslash in a Windows path or in ¯\_(ツ)_/¯ is text.
static bool is_in_path(struct span text, size_t backslash) {
    for (size_t i = backslash; backslash - i < PATH_LOOK_BACK && !is_space(at(text, i - 1)); i--) {
        uint32_t before = at(text, i - 1), earlier = at(text, i - 2);
        bool drive = before == ':' && at(text, i) == '\\' && earlier < 0x80 &&
                     character_script(earlier) == SCRIPT_LATIN && !is_ascii_word(at(text, i - 3));
        if (drive || before == 0xaf || (earlier == '\\' && is_alphanumeric(before))) return true;
    }
    return false;
}

size_t mention_skip_escape(struct span text, size_t i) {
    uint32_t next = at(text, i + 1);
    bool escapes = at(text, i) == '\\' && (character_is_in(next, "*_~`") || is_at_sign(next));
    return escapes && !is_in_path(text, i) ? i + 2 : i;
}

size_t mention_skip_code(struct span text, size_t i) {
    if (at(text, i) != '`') return i;
    size_t end = i + 1;
    while (end - i <= CODE_MAX && !character_is_in(at(text, end), "`\n")) end++;
    return at(text, end) == '`' && end > i + 1 ? end + 1 : i;
}

// A link ends at whitespace, at a control of the text's direction, and at most punctuation outside ASCII.
bool mention_ends_link(uint32_t character) {
    if (is_space(character) || character_is_in(character, "<>\"") || character == 0xff5e) return true;
    if ((character >= 0x202a && character <= 0x202e) || (character >= 0x2066 && character <= 0x2069))
        return true;
    bool occurs_in_words = character == 0xb7 || character == 0x30fb || character == 0x2019;
    return character >= 0x80 && !occurs_in_words && character_class(character) == CHARACTER_PUNCTUATION;
}

static bool ends_host(struct span text, size_t i) {
    uint32_t character = at(text, i), before = at(text, i - 1);
    return mention_ends_link(character) || character_is_in(character, "/?#") ||
           (character_script(character) >= SCRIPT_HAN && before < 0x80 && is_alphanumeric(before));
}

size_t mention_skip_link(struct span text, size_t i) {
    size_t host = i;
    if (has_prefix(text, i, "https://", true)) host += strlen("https://");
    if (has_prefix(text, i, "http://", true)) host += strlen("http://");
    if (has_prefix(text, i, "www.", false)) host += strlen("www.");
    if (host == i || is_latin_or_number(at(text, i - 1)) || character_is_in(at(text, i - 1), "@.")) return i;
    size_t end = host;
    while (!ends_host(text, end)) end++;
    if (end == host) return i;
    if (character_is_in(at(text, end), "/?#"))
        while (!mention_ends_link(at(text, end))) end++;
    return end;
}

static size_t skip_hidden(struct span text, size_t i) {
    size_t next = mention_skip_escape(text, i);
    if (next == i) next = mention_skip_code(text, i);
    return next == i ? mention_skip_link(text, i) : next;
}

// --- the word after an @ sign -------------------------------------------------------------------------------

static size_t word_end(struct span text, size_t from) {
    size_t end = from;
    while (end - from < WORD_MAX && !is_space(at(text, end)) && !character_is_in(at(text, end), "*`") &&
           !is_at_sign(at(text, end)))
        end++;
    return end;
}

// A login can be an e-mail address, so the word may contain one more @ sign.
struct span mention_word_after(struct span text, size_t sign) {
    size_t end = word_end(text, sign + 1);
    if (end > sign + 1 && at(text, end) == '@' && word_end(text, end + 1) > end + 1)
        end = word_end(text, end + 1);
    return span_part(text, sign + 1, end);
}

// Returns whether the punctuation at `i` joins two words, as in ann.lee or all/core.
static bool joins_words(struct span word, size_t i) {
    size_t next = i;
    while (character_is_in(at(word, next), "._@+-")) next++;
    if (next == i && at(word, i) == '/') next++;
    return next > i && is_alphanumeric(at(word, next));
}

// Returns whether the honorific さん, 様, 님 or 씨 starts at `i`.
static bool is_honorific(struct span word, size_t i) {
    uint32_t character = at(word, i);
    return (character == 0x3055 && at(word, i + 1) == 0x3093) || character == 0x69d8 || character == 0xb2d8 ||
           character == 0xc528;
}

// A login can end before punctuation, before an honorific, and where the script changes.
static bool may_end_login(struct span word, size_t i) {
    uint32_t character = at(word, i), before = at(word, i - 1);
    enum script script = character_script(character);
    if (!is_alphanumeric(character) && character_class(character) != CHARACTER_MARK)
        return !joins_words(word, i);
    if (is_honorific(word, i)) return true;
    if (is_latin_or_number(before) && character_class(character) == CHARACTER_LETTER &&
        script != SCRIPT_LATIN)
        return true;
    return script >= SCRIPT_HAN &&
           script != character_script(before == LONG_VOWEL_MARK ? at(word, i - 2) : before);
}

// Returns 1 if `name` is a login or stands for everyone, 0 if not, and -1 on failure.
static int try_name(struct mention_search *search, struct str name) {
    struct login login;
    if (login_parse(name, &login, NULL) != 0) return 0;
    if (!text_has(MENTION_EVERYONE, str_of(login.fold)))
        return search->visit ? search->visit(&login, search->context) : 0;
    search->everyone = true;
    return 1;
}

// Also tries the name in NFKC, because East Asian keyboards type fullwidth letters.
static int try_spellings(struct mention_search *search, struct span name) {
    char bytes[(2 * WORD_MAX + 1) * GLYPH_MAX_BYTES];
    struct str typed = {bytes, 0};
    struct buf narrow = {0};
    for (size_t i = 0; i < name.len; i++) typed.len += glyph_encode(name.characters[i], bytes + typed.len);
    int found = try_name(search, typed);
    if (found != 0 || normal_is_ascii(typed)) return found;
    if (normal_write(typed, NORMAL_COMPATIBLE, &narrow) != 0) return -1;
    if (!str_equal(buf_str(&narrow), typed)) found = try_name(search, buf_str(&narrow));
    buf_free(&narrow);
    return found;
}

// Returns 1 if the word mentions everyone, 0 if not, or -1. It tries few names, and so needs no limit. Every length
// is tried, because NFKC turns some characters into several letters.
static int try_everyone(struct mention_search *search, struct span word) {
    int found = 0;
    for (size_t len = 1; found == 0 && len <= word.len && len <= EVERYONE_MAX; len++)
        if (may_end_login(word, len)) found = try_spellings(search, span_part(word, 0, len));
    return found;
}

// A login can contain any character, so each possible end is tried, starting with the longest name.
int mention_try_word(struct mention_search *search, struct span word, size_t *len) {
    if (search->visit == NULL) return try_everyone(search, word) < 0 ? -1 : 0;
    for (*len = word.len; *len > 0; --*len) {
        if (search->names == MENTION_NAMES_MAX || !may_end_login(word, *len)) continue;
        search->names++;
        int found = try_spellings(search, span_part(word, 0, *len));
        if (found != 0) return found < 0 ? -1 : 0;
    }
    return 0;
}

// --- paragraphs and blocks ----------------------------------------------------------------------------------

static int search_paragraph(struct span text, void *search) {
    for (size_t i = 0, next; i < text.len; i = next) {
        size_t login_len = 0;
        next = skip_hidden(text, i);
        if (next > i) continue;
        if (may_start_mention(text, i) &&
            mention_try_word(search, mention_word_after(text, i), &login_len) != 0)
            return -1;
        next = i + 1 + login_len;
    }
    return 0;
}

size_t mention_skip_code_block(struct span text, size_t i) {
    if (!has_prefix(text, i, "```", false) || at(text, i - 1) == '\\') return i;
    for (size_t end = i + strlen("```x"); end < text.len; end++)
        if (has_prefix(text, end, "```", false)) return end + strlen("```");
    return i;
}

// A fence in a quoted line does not start a code block.
static size_t skip_quoted_line(struct span text, size_t i) {
    if (at(text, i - 1) != '\n' || !has_prefix(text, i, "> ", false)) return i;
    while (at(text, i) != '\n') i++;
    return i;
}

static int each_paragraph(struct span text, int (*visit)(struct span paragraph, void *context),
                          void *context) {
    size_t paragraph = 0;
    for (size_t i = 0; i < text.len;) {
        size_t next = mention_skip_code_block(text, i);
        if (next > i) {
            if (visit(span_part(text, paragraph, i), context) != 0) return -1;
            paragraph = next;
        } else {
            next = skip_quoted_line(text, i);
        }
        i = next > i ? next : i + 1;
    }
    return visit(span_part(text, paragraph, text.len), context);
}

// Returns the characters of a text that is not empty, or NULL if out of memory. The caller frees them.
static uint32_t *decode(struct str text, size_t *count) {
    uint32_t *characters = calloc(text.len, sizeof *characters);
    *count = 0;
    for (size_t i = 0; characters != NULL && i < text.len;) {
        struct glyph glyph = glyph_next((struct str){text.ptr + i, text.len - i});
        characters[(*count)++] = glyph.character;
        i += glyph.len;
    }
    return characters;
}

static int search_text(struct mention_search *search, struct str text) {
    if (text.len == 0 || text.len > 3 * (size_t)MENTION_TEXT_MAX) return 0;
    size_t count, units = 0;
    uint32_t *characters = decode(text, &count);
    if (characters == NULL) return -1;
    bool has_sign = false;
    for (size_t i = 0; i < count; i++) {
        units += characters[i] > 0xffff ? 2 : 1;
        has_sign |= is_at_sign(characters[i]);
    }
    int rc = has_sign && units <= MENTION_TEXT_MAX
                 ? each_paragraph((struct span){characters, count}, search_paragraph, search)
                 : 0;
    free(characters);
    return rc;
}

// --- everyone -----------------------------------------------------------------------------------------------

int mentions_everyone(struct str text) {
    struct mention_search search = {0};
    return search_text(&search, text) == 0 ? search.everyone : -1;
}

struct silencing {
    struct buf *out;
    const uint32_t *unwritten;
    bool everywhere; // Code, links and backslashes do not protect an @all.
    bool changed;
};

static int write_until(struct silencing *silencing, const uint32_t *end) {
    char bytes[GLYPH_MAX_BYTES];
    while (silencing->unwritten < end)
        if (buf_append(silencing->out, bytes, glyph_encode(*silencing->unwritten++, bytes)) != 0) return -1;
    return 0;
}

// The word also ends at an underscore that may close italic text, as in _@all_.x.
static int silence_word(struct silencing *silencing, struct span text, size_t sign) {
    size_t end = sign + 1, limit = word_end(text, end);
    while (end < limit && (at(text, end) != '_' || is_alphanumeric(at(text, end + 1)))) end++;
    int found = try_everyone(&(struct mention_search){0}, span_part(text, sign + 1, end));
    if (found != 1) return found;
    silencing->changed = true;
    if (write_until(silencing, text.characters + sign + 1) != 0) return -1;
    return buf_append_text(silencing->out, NON_JOINER);
}

// The web UI parses emphasis first, which can end within a link or code, as in **http://a/b**@all. Nothing protects
// an @all on the rest of such a line.
static int silence_paragraph(struct span text, void *context) {
    struct silencing *silencing = context;
    bool after_mark = false, ambiguous = false;
    for (size_t i = 0, next; i < text.len; i = next) {
        if (at(text, i) == '\n') after_mark = ambiguous = false;
        next = ambiguous || silencing->everywhere ? i : skip_hidden(text, i);
        for (size_t k = i; after_mark && k < next; k++) ambiguous |= character_is_in(at(text, k), "*_~\\");
        if (next > i && !ambiguous) continue;
        after_mark |= character_is_in(at(text, i), "*_~") && !is_space(at(text, i + 1));
        if (may_start_mention(text, i) && silence_word(silencing, text, i) != 0) return -1;
        next = i + 1;
    }
    return 0;
}

// The web UI spells out controls and starts lines at Unicode's separators, which moves the ends of links and code.
static bool has_controls(struct span text) {
    for (size_t i = 0; i < text.len; i++) {
        uint32_t character = at(text, i);
        if ((character < ' ' && !character_is_in(character, "\t\r\n")) ||
            (character >= 0x7f && character < 0xa0) || character == 0x2028 || character == 0x2029)
            return true;
    }
    return false;
}

// Returns 1 if it has changed the text, 0 if not, and -1 if out of memory.
static int silence(struct buf *text, bool everywhere) {
    size_t count;
    uint32_t *characters = decode(buf_str(text), &count);
    if (characters == NULL) return -1;
    struct span whole = {characters, count};
    struct silencing silencing = {text, characters, everywhere || has_controls(whole), false};
    buf_truncate(text, 0);
    int rc = silencing.everywhere ? silence_paragraph(whole, &silencing)
                                  : each_paragraph(whole, silence_paragraph, &silencing);
    if (rc == 0) rc = write_until(&silencing, characters + count);
    free(characters);
    return rc == 0 ? silencing.changed : -1;
}

int mentions_silence_everyone(struct buf *text) {
    int changed = text->len > 0 && text_is_utf8(buf_str(text)) ? silence(text, false) : 0;
    // An added character can expose another @all, because some rules depend on lengths.
    if (changed == 1) changed = silence(text, false);
    if (changed == 1) changed = silence(text, true);
    return changed < 0 ? -1 : 0;
}

// --- tags ---------------------------------------------------------------------------------------------------

static int try_tag(struct mention_search *search, const struct value *tag) {
    struct str name = value_member_text(tag, "name");
    struct login login;
    if (!str_equal_text(value_member_text(tag, "type"), "Mention") || name.len < 2 || name.ptr[0] != '@' ||
        login_parse((struct str){name.ptr + 1, name.len - 1}, &login, NULL) != 0)
        return 0;
    return search->visit(&login, search->context) < 0 ? -1 : 0;
}

int mentions_find_in_tags(struct mention_search *search, const struct value *activity) {
    const struct value *object = value_member(activity, "object");
    const struct value *tags = value_member(value_kind(object) > VALUE_NULL ? object : activity, "tag");
    if (value_kind(tags) != VALUE_ARRAY) return try_tag(search, tags);
    struct value_walk walk = value_walk(tags);
    for (size_t i = 0; i < MENTION_TAGS_MAX && walk.left > 0; i++)
        if (try_tag(search, value_next(&walk)) != 0) return -1;
    return 0;
}

static int search_name(struct mention_search *search, const struct value *activity) {
    struct activity_reader reader = {.verbatim = true};
    struct buf name = {0};
    int rc = activity_name(&reader, activity, &name) == 0 ? search_text(search, buf_str(&name)) : -1;
    buf_free(&reader.scratch);
    buf_free(&name);
    return rc;
}

int mentions_find_in_text(struct mention_search *search, const struct value *activity, struct str text) {
    return activity_shows_fields(activity) ? search_name(search, activity) : search_text(search, text);
}

int mentions_find(struct mention_search *search, const struct value *activity, struct str text) {
    return mentions_find_in_tags(search, activity) != 0 ? -1 : mentions_find_in_text(search, activity, text);
}
