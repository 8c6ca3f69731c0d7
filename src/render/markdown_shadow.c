// The exceptions that Herald's dialect makes to Markdown. See markdown_shadow.h.
#include "render/markdown_shadow.h"

#define PUNCTUATION    ',' // It stands for punctuation that has no meaning, and LETTER for a part of a word.
#define LETTER         'x'
#define FACE_EYES      "-+<=>^"
#define PATH_LOOK_BACK 120
#define BACKTICKS_MAX  2 // around inline code
// Markers of lists and quotes count only in the first columns, because md4c walks all open lists for each line.
#define MARKER_COLUMNS 40

// Each cast_ function reads the element at `i`, and returns the position after it.
struct casting {
    struct span text;
    uint8_t *roles;
    char *bytes;
    size_t line;         // the start of the current line
    size_t link_end;     // of the last link without a label
    size_t word_end;     // of the word that this link starts
    size_t unclosed_end; // of the last address that lacks its closing parenthesis
    size_t path_end;     // of the last Windows path before `examined`
    size_t examined;
    size_t labels; // open square brackets
    // For each number of backticks, the end of the last line that has not closed them.
    size_t no_closer[BACKTICKS_MAX + 1];
};

static size_t mask(struct casting *casting, size_t from, size_t to, enum markdown_role role) {
    memset(casting->bytes + from, PUNCTUATION, to - from);
    memset(casting->roles + from, (int)role, to - from);
    return to;
}

static size_t keep(struct casting *casting, size_t from, size_t to, enum markdown_role role) {
    memset(casting->bytes + from, (int)at(casting->text, from), to - from);
    memset(casting->roles + from, (int)role, to - from);
    return to;
}

// --- backslashes and code -----------------------------------------------------------------------------------

// A backslash in a Windows path or in ¯\_(ツ)_/¯ is text.
static bool is_in_path(struct casting *casting, size_t backslash) {
    struct span text = casting->text;
    for (size_t i = casting->examined; i <= backslash; i++) {
        uint32_t before = at(text, i - 1), earlier = at(text, i - 2);
        bool drive = before == ':' && at(text, i) == '\\' && earlier < 0x80 &&
                     character_script(earlier) == SCRIPT_LATIN && !is_ascii_word(at(text, i - 3));
        if (drive || before == 0xaf || (earlier == '\\' && is_alphanumeric(before)))
            casting->path_end = i + PATH_LOOK_BACK;
        if (is_space(before)) casting->path_end = 0;
    }
    casting->examined = backslash + 1;
    return backslash < casting->path_end;
}

static bool occurs_again(struct span text, size_t i) {
    for (size_t distance = 1; distance < text.len; distance++)
        if (at(text, i - distance) == at(text, i) || at(text, i + distance) == at(text, i)) return true;
    return false;
}

// A backslash stays visible where it changes nothing, as in dir\*.txt.
static size_t cast_backslash(struct casting *casting, size_t i) {
    struct span text = casting->text;
    uint32_t next = at(text, i + 1);
    bool is_mark = character_is_in(next, "*_~`");
    bool is_marker = i == casting->line && character_is_in(next, ">#") && at(text, i + 2) == ' ';
    if (next == '|') return mask(casting, i, i + 2, MARKDOWN_TEXT);
    if (!(is_mark || is_marker || is_at_sign(next)) || is_in_path(casting, i))
        return mask(casting, i, i + 1, MARKDOWN_TEXT);
    bool is_needed = is_mark ? occurs_again(text, i + 1) : !is_ascii_word(at(text, i - 1));
    mask(casting, i, i + 1, is_needed ? MARKDOWN_MARK : MARKDOWN_TEXT);
    return mask(casting, i + 1, i + 2, MARKDOWN_LITERAL);
}

// Code stays within a line, so a stray backtick hides no mention.
static size_t cast_code(struct casting *casting, size_t i) {
    struct span text = casting->text;
    size_t first = end_of_run(text, i), width = first - i, closer = first;
    if (width > BACKTICKS_MAX || i < casting->no_closer[width]) return mask(casting, i, first, MARKDOWN_TEXT);
    for (size_t end; at(text, closer) != '\n'; closer = end) {
        end = end_of_run(text, closer);
        if (at(text, closer) != '`' || end - closer != width) continue;
        mask(casting, i, end, MARKDOWN_BACKTICK);
        mask(casting, first, closer, MARKDOWN_CODE);
        return end;
    }
    casting->no_closer[width] = closer;
    return mask(casting, i, first, MARKDOWN_TEXT);
}

// --- links without a label ----------------------------------------------------------------------------------

// A link ends at whitespace, at a control of the text's direction, and at most punctuation outside ASCII.
bool markdown_ends_link(uint32_t character) {
    if (character > '>' && character < 0x80) return false;
    if (is_space(character) || character_is_in(character, "<>\"") || character == 0xff5e) return true;
    if ((character >= 0x202a && character <= 0x202e) || (character >= 0x2066 && character <= 0x2069))
        return true;
    bool occurs_in_words = character == 0xb7 || character == 0x30fb || character == 0x2019;
    return character >= 0x80 && !occurs_in_words && character_class(character) == CHARACTER_PUNCTUATION;
}

static bool ends_word(struct span text, size_t i) {
    return markdown_ends_link(at(text, i)) || has_prefix(text, i, "](", false);
}

static bool ends_host(struct span text, size_t i) {
    return ends_word(text, i) || character_is_in(at(text, i), "/?#") ||
           (character_script(at(text, i)) >= SCRIPT_HAN && is_ascii_alphanumeric(at(text, i - 1)));
}

static size_t scheme_len(struct span text, size_t i) {
    if (has_prefix(text, i, "https://", true)) return strlen("https://");
    return has_prefix(text, i, "http://", true) ? strlen("http://") : 0;
}

static bool starts_link(struct span text, size_t i, size_t *host) {
    *host = i + (has_prefix(text, i, "www.", false) ? strlen("www.") : scheme_len(text, i));
    return *host > i && !is_latin_or_number(at(text, i - 1)) && !character_is_in(at(text, i - 1), "@.") &&
           !ends_host(text, *host);
}

static size_t end_of_word(struct span text, size_t host) {
    size_t end = host;
    while (!ends_host(text, end)) end++;
    if (character_is_in(at(text, end), "/?#"))
        while (!ends_word(text, end)) end++;
    return end;
}

// A link ends at a bracket that it has not opened, and before final punctuation and marks.
static size_t cast_link(struct casting *casting, size_t i, size_t host) {
    struct span text = casting->text;
    if (i >= casting->word_end) casting->word_end = end_of_word(text, host);
    casting->link_end = host;
    for (size_t k = host, open = 0; k < casting->word_end; k++) {
        uint32_t character = at(text, k);
        if (character == '(' || character == '[') open++;
        if ((character == ')' || character == ']') && open-- == 0) break;
        if (!character_is_in(character, ".,;:!?'*_~") && character != 0x2019) casting->link_end = k + 1;
    }
    return mask(casting, i, casting->link_end, MARKDOWN_LINK);
}

// --- links with a label -------------------------------------------------------------------------------------

static bool starts_address(struct span text, size_t i) {
    return has_prefix(text, i, "](", false) &&
           (scheme_len(text, i + 2) > 0 || has_prefix(text, i + 2, "mailto:", true));
}

// Returns the position of the parenthesis that closes the address after the `](` at `i`, or else of the next space.
static size_t end_of_address(struct span text, size_t i) {
    size_t end = i + strlen("](");
    for (size_t open = 0; at(text, end) != ' ' && at(text, end) != '\t' && at(text, end) != '\n'; end++) {
        if (at(text, end) == '\\' && at(text, end + 1) > ' ')
            end++;
        else if (at(text, end) == '(')
            open++;
        else if (at(text, end) == ')' && open-- == 0)
            break;
    }
    return end;
}

static size_t cast_closing_bracket(struct casting *casting, size_t i) {
    if (casting->labels == 0) return mask(casting, i, i + 1, MARKDOWN_TEXT);
    casting->labels--;
    if (i < casting->unclosed_end || !starts_address(casting->text, i))
        return keep(casting, i, i + 1, MARKDOWN_TEXT);
    size_t end = end_of_address(casting->text, i);
    if (at(casting->text, end) != ')') {
        casting->unclosed_end = end;
        return keep(casting, i, i + 1, MARKDOWN_TEXT);
    }
    mask(casting, i, end, MARKDOWN_ADDRESS);
    memcpy(casting->bytes + i, "](", strlen("]("));
    return keep(casting, end, end + 1, MARKDOWN_ADDRESS);
}

void shadow_guard_addresses(struct shadow shadow) {
    for (size_t i = 0; i < shadow.text.len; i++) {
        if (!starts_address(shadow.text, i)) continue;
        for (size_t end = end_of_address(shadow.text, i); i + 1 < end; i++)
            if (shadow.roles[i + 1] == MARKDOWN_TEXT) shadow.roles[i + 1] = MARKDOWN_LITERAL;
    }
}

// --- emphasis and headings ----------------------------------------------------------------------------------

static bool is_word(uint32_t character, size_t width) {
    return width == 1 ? is_alphanumeric(character) : is_ascii_alphanumeric(character);
}

static bool may_open(struct span text, size_t i, size_t end) {
    uint32_t before = at(text, i - 1), after = at(text, end);
    if (end - i == 1 && (character_is_in(after, "/:") || (after == '.' && at(text, end + 1) != '.')))
        return false;
    return !is_word(before, end - i) && !character_is_in(before, "/\\)]%") && !is_space(after) &&
           !character_is_in(after, ",;)]") && !(before == after && character_is_in(after, "\"'"));
}

static bool may_close(struct span text, size_t i, size_t end, bool ends_link) {
    uint32_t before = at(text, i - 1), after = at(text, end);
    bool ends_folder = after == '/' && (at(text, i) == '_' || character_is_in(before, ",\"'"));
    return !is_word(after, end - i) && !ends_folder &&
           (ends_link || !(is_space(before) || character_is_in(before, "/\\([")));
}

// A single mark is text beside a single mark of the other kind, as in *_test.go, and in a face such as -_-.
static bool is_pattern_or_face(struct span text, size_t i) {
    uint32_t before = at(text, i - 1), after = at(text, i + 1);
    return (character_is_in(before, "*_") && at(text, i - 2) != before && at(text, i - 2) != '\\') ||
           (character_is_in(after, "*_") && at(text, i + 2) != after) ||
           (at(text, i) == '_' && character_is_in(before, FACE_EYES) && character_is_in(after, FACE_EYES));
}

// Returns whether the line has marks that can pair with `width` marks, from `i` on or backwards. Three pair with any.
static bool has_partner(struct span text, size_t i, bool forwards, size_t width) {
    uint32_t mark = at(text, forwards ? i - 1 : i + 1);
    for (size_t run = 0;; i = forwards ? i + 1 : i - 1) {
        if (at(text, i) != mark && run > 0 && (run == width || run == 3 || width == 3)) return true;
        if (at(text, i) == '\n') return false;
        run = at(text, i) == mark ? run + 1 : 0;
    }
}

// Marks in paths, patterns and formulas are text: /srv/*/cache/*, count(*), x**2 and __init__.
static size_t cast_emphasis(struct casting *casting, size_t i) {
    struct span text = casting->text;
    size_t end = end_of_run(text, i);
    bool formats = end - i > 1 ? end - i <= 3 && at(text, i) != '_' : !is_pattern_or_face(text, i);
    bool opens = formats && may_open(text, i, end) && has_partner(text, end, true, end - i);
    bool closes = formats && may_close(text, i, end, i > 0 && i == casting->link_end) &&
                  has_partner(text, i - 1, false, end - i);
    if (!opens && !closes) {
        bool is_bullet = has_prefix(text, i, "* ", false) && is_space(at(text, i - 1)) &&
                         i - casting->line < MARKER_COLUMNS;
        return is_bullet ? keep(casting, i, end, MARKDOWN_TEXT) : mask(casting, i, end, MARKDOWN_TEXT);
    }
    // md4c lets a mark between punctuation both open and close, and a mark beside a letter only face that letter.
    if (!opens && casting->bytes[i - 1] == PUNCTUATION) casting->bytes[i - 1] = LETTER;
    if (!closes) casting->bytes[end] = LETTER;
    return keep(casting, i, end, MARKDOWN_MARK);
}

static size_t cast_hashes(struct casting *casting, size_t i) {
    struct span text = casting->text;
    size_t end = end_of_run(text, i);
    bool is_indented = i >= 4 && has_prefix(text, i - 4, "    ", false);
    return is_space(at(text, i - 1)) && is_space(at(text, end)) && !is_indented
               ? keep(casting, i, end, MARKDOWN_TEXT)
               : mask(casting, i, end, MARKDOWN_TEXT);
}

// --- the whole text -----------------------------------------------------------------------------------------

static char shadow_of(const struct casting *casting, size_t i) {
    uint32_t character = at(casting->text, i);
    if (character - '0' < 10 || character == ' ' || character == '\t' || character == '|')
        return (char)character;
    if (is_ascii_alphanumeric(character)) return LETTER;
    bool is_marker = at(casting->text, i + 1) == ' ' && i - casting->line < MARKER_COLUMNS &&
                     character_is_in(character, ">-+.)");
    if (is_marker) return (char)character;
    return casting->bytes[i] == LETTER ? LETTER : PUNCTUATION;
}

static size_t cast_element(struct casting *casting, size_t i) {
    size_t host;
    switch (at(casting->text, i)) {
    case '\\': return cast_backslash(casting, i);
    case '`': return cast_code(casting, i);
    case '*':
    case '_': return cast_emphasis(casting, i);
    case '#': return cast_hashes(casting, i);
    case '[': casting->labels++; return keep(casting, i, i + 1, MARKDOWN_LABEL);
    case ']': return cast_closing_bracket(casting, i);
    case '\n': return casting->line = keep(casting, i, i + 1, MARKDOWN_TEXT);
    case 'H':
    case 'h':
    case 'w':
        if (starts_link(casting->text, i, &host)) return cast_link(casting, i, host);
        break;
    default: break;
    }
    casting->bytes[i] = shadow_of(casting, i);
    if (i < casting->word_end) casting->roles[i] = MARKDOWN_LITERAL;
    return i + 1;
}

void shadow_cast(struct shadow shadow) {
    struct casting casting = {.text = shadow.text, .roles = shadow.roles, .bytes = shadow.bytes};
    for (size_t i = 0; i < shadow.text.len;) i = cast_element(&casting, i);
}
