// What Activity Streams 2.0 and 1.0 write in so many ways, read in one.
//
//            2.0                          1.0
//   kind     type                         verb, objectType
//   name     name, nameMap                displayName, title
//   text     content, contentMap, summary content, summary
#include "render/activity.h"

#include "render/excerpt.h"
#include "render/plain.h"

#include <string.h>
#include <strings.h>

#define DEEPEST 3   // of objects within objects
#define MOST    3   // of several objects, so many are named
#define COLUMNS 100 // of a text that stands for a name

// A text or a number, also as the first of an array.
static struct str text_of(const struct value *value) {
    if (value_kind(value) == VALUE_ARRAY) {
        struct value_walk walk = value_walk(value);
        value = value_next(&walk);
    }
    return value_text(value);
}

static struct str member_text(const struct value *object, const char *name) {
    return text_of(value_member(object, name));
}

// --- kinds ----------------------------------------------------------------------------------------------

struct str activity_kind(const struct value *object) {
    static const char *const members[] = {"type", "verb", "objectType", "@type"};
    struct str kind = {0};
    for (size_t i = 0; i < sizeof members / sizeof *members && kind.len == 0; i++)
        if (value_kind(value_member(object, members[i])) != VALUE_NUMBER)
            kind = member_text(object, members[i]);
    for (size_t i = kind.len; i > 0; i--) {
        char c = kind.ptr[i - 1];
        if (c == '#' || c == '/' || c == ':') return (struct str){kind.ptr + i, kind.len - i};
    }
    return kind;
}

bool activity_is(const struct value *object, const char *kind) {
    struct str said = activity_kind(object);
    return said.len == strlen(kind) && strncasecmp(said.ptr, kind, said.len) == 0;
}

// --- languages ------------------------------------------------------------------------------------------

static size_t primary_len(const char *tag, size_t len) {
    size_t i = 0;
    while (i < len && tag[i] != '-' && tag[i] != '_') i++;
    return i;
}

// How well a language tag answers the one asked for: 2 the same, 1 the same language, 0 another one.
static int fit(struct str tag, const char *wanted) {
    size_t len = strlen(wanted);
    if (len == 0) return 0;
    if (tag.len == len && strncasecmp(tag.ptr, wanted, len) == 0) return 2;
    size_t primary = primary_len(wanted, len);
    return primary_len(tag.ptr, tag.len) == primary && strncasecmp(tag.ptr, wanted, primary) == 0;
}

static struct str of_language(const struct value *map, const char *wanted) {
    struct str best = {0};
    int best_fit = 0;
    struct value_walk walk = value_walk(value_kind(map) == VALUE_OBJECT ? map : NULL);
    for (const struct value *each; (each = value_next(&walk));) {
        int this_fit = fit(walk.name, wanted);
        if (this_fit <= best_fit || value_kind(each) != VALUE_TEXT) continue;
        best = value_text(each);
        best_fit = this_fit;
    }
    return best;
}

// In the reader's language, or as it stands, or in English, or in the first there is.
static struct str in_language(const struct activity_reader *reader, const struct value *object,
                              const char *name, const char *map_name) {
    const struct value *map = value_member(object, map_name);
    struct str text = of_language(map, reader->language);
    if (text.len == 0) text = member_text(object, name);
    if (text.len == 0) text = of_language(map, "en");
    if (text.len == 0 && value_kind(map) == VALUE_OBJECT) {
        struct value_walk walk = value_walk(map);
        text = value_text(value_next(&walk));
    }
    return text;
}

// --- names and texts ------------------------------------------------------------------------------------

static int append_html(struct activity_reader *reader, struct str html, bool is_html, struct buf *out) {
    if (reader->verbatim) return is_html ? plain_html(out, html) : buf_append_str(out, html);
    if (!is_html) return excerpt_append_whole(out, html);
    reader->scratch.len = 0;
    return plain_html(&reader->scratch, html) || excerpt_append_whole(out, buf_str(&reader->scratch)) ? -1
                                                                                                      : 0;
}

// What is behind a warning is not for everybody who reads along.
static int append_warning(struct activity_reader *reader, struct str warning, struct buf *out) {
    return append_html(reader, warning, plain_is_html(warning), out) || buf_append_text(out, " […]") ? -1 : 0;
}

int activity_content(struct activity_reader *reader, const struct value *object, struct buf *out) {
    struct str summary = in_language(reader, object, "summary", "summaryMap");
    if (summary.len > 0 && value_is_true(value_member(object, "sensitive")))
        return append_warning(reader, summary, out);
    struct str text = in_language(reader, object, "content", "contentMap");
    if (text.len == 0) return append_html(reader, summary, plain_is_html(summary), out);
    // Activity Streams makes HTML the default, but most programs that omit mediaType send plain text.
    struct str media = member_text(object, "mediaType");
    bool is_html =
        media.len == 0 ? plain_is_html(text) : media.len == 9 && strncasecmp(media.ptr, "text/html", 9) == 0;
    return append_html(reader, text, is_html, out);
}

int activity_name(struct activity_reader *reader, const struct value *object, struct buf *out) {
    static const char *const others[] = {"displayName", "title",     "preferredUsername",
                                         "login",       "full_name", "tag_name"}; // the latter at GitHub
    if (value_kind(object) != VALUE_OBJECT) return plain_append(out, text_of(object));
    struct str name = in_language(reader, object, "name", "nameMap");
    for (size_t i = 0; i < sizeof others / sizeof *others && name.len == 0; i++)
        name = member_text(object, others[i]);
    return plain_append(out, name);
}

// --- altogether -----------------------------------------------------------------------------------------

struct str activity_address(const struct value *object) {
    static const char *const members[] = {"id", "url", "href"};
    struct str address = {0};
    for (size_t i = 0; i < sizeof members / sizeof *members && address.len == 0; i++) {
        const struct value *value = value_member(object, members[i]);
        struct value_walk several = value_walk(value_kind(value) == VALUE_ARRAY ? value : NULL);
        if (several.left > 0) value = value_next(&several);
        address = value_kind(value) == VALUE_OBJECT ? member_text(value, "href") : value_text(value);
    }
    return address;
}

// The kind of a file is that of what is in it.
static struct str kind_to_show(const struct value *object) {
    static const struct {
        const char *media, *kind;
    } files[] = {{"image/", "Image"}, {"video/", "Video"}, {"audio/", "Audio"}};
    struct str media = member_text(object, "mediaType");
    for (size_t i = 0; i < sizeof files / sizeof *files && activity_is(object, "Document"); i++)
        if (media.len > 6 && strncasecmp(media.ptr, files[i].media, 6) == 0) return str_of(files[i].kind);
    return activity_kind(object);
}

// Kinds that say nothing that a name does not.
static bool is_common(struct str kind) {
    static const char *const common[] = {"Note", "Object", "Person", "Place", "Link", "Mention", "comment"};
    for (size_t i = 0; i < sizeof common / sizeof *common; i++)
        if (kind.len == strlen(common[i]) && strncasecmp(kind.ptr, common[i], kind.len) == 0) return true;
    return false;
}

static int describe(struct activity_reader *reader, const struct value *object, unsigned depth,
                    struct buf *out);

static int describe_several(struct activity_reader *reader, const struct value *array, unsigned depth,
                            struct buf *out) {
    size_t count = value_count(array), named = 0;
    struct value_walk walk = value_walk(array);
    for (const struct value *each; named < MOST && (each = value_next(&walk)); named++)
        if ((named > 0 && buf_append_text(out, ", ")) || describe(reader, each, depth + 1, out)) return -1;
    return count > named ? buf_printf(out, " and %zu more", count - named) : 0;
}

// What stands in for a name: a text, what it is about, or where it is to be found.
static int append_other(struct activity_reader *reader, const struct value *object, unsigned depth,
                        struct buf *out) {
    size_t start = out->len;
    if (activity_content(reader, object, out)) return -1;
    struct str text = {out->data + start, out->len - start};
    size_t fits = excerpt_cut(text, plain_fit(text, COLUMNS));
    if (start + fits < out->len) {
        buf_truncate(out, start + fits);
        if (buf_append_text(out, "…")) return -1;
    }
    if (out->len == start && describe(reader, value_member(object, "object"), depth + 1, out)) return -1;
    return out->len == start ? plain_append(out, activity_address(object)) : 0;
}

static int describe(struct activity_reader *reader, const struct value *object, unsigned depth,
                    struct buf *out) {
    if (depth > DEEPEST) return buf_append_text(out, "…");
    if (value_kind(object) == VALUE_ARRAY) return describe_several(reader, object, depth, out);
    if (value_kind(object) != VALUE_OBJECT) return plain_append(out, value_text(object));
    struct str kind = kind_to_show(object);
    size_t start = out->len;
    if (!is_common(kind) && plain_append(out, kind)) return -1;
    size_t blank = out->len;
    if (blank > start && buf_append_text(out, " ")) return -1;
    size_t before = out->len;
    if (buf_append_text(out, "\"") || activity_name(reader, object, out)) return -1;
    if (out->len > before + 1) return buf_append_text(out, "\"");
    buf_truncate(out, before);
    if (append_other(reader, object, depth, out)) return -1;
    if (out->len > before) return 0;
    buf_truncate(out, blank);
    return blank > start ? 0 : plain_append(out, kind);
}

int activity_describe(struct activity_reader *reader, const struct value *object, struct buf *out) {
    return describe(reader, object, 0, out);
}

// --- events of GitHub --------------------------------------------------------------------------------------

// "refs/heads/main" ──► "main"
static struct str short_ref(struct str ref) {
    static const char *const before[] = {"refs/heads/", "refs/tags/"};
    for (size_t i = 0; i < sizeof before / sizeof *before; i++) {
        size_t len = strlen(before[i]);
        if (ref.len > len && memcmp(ref.ptr, before[i], len) == 0)
            return (struct str){ref.ptr + len, ref.len - len};
    }
    return ref;
}

// `before` and the text, if there is one.
static int append(struct buf *out, const char *before, struct str text) {
    return text.len == 0 ? 0 : plain_append_after(out, before, text);
}

// What was said: a comment, a review, or the first of the commits that were pushed.
static struct str words_of(const struct value *payload) {
    struct value_walk commits = value_walk(value_member(payload, "commits"));
    struct str words = value_member_text(value_member(payload, "comment"), "body");
    if (words.len == 0) words = value_member_text(value_member(payload, "review"), "body");
    return words.len > 0 ? words : value_member_text(value_next(&commits), "message");
}

int github_describe(struct activity_reader *reader, const struct value *event, struct buf *out) {
    static const char *const about[] = {"issue", "pull_request", "discussion", "release", "forkee", "member"};
    const struct value *payload = value_member(event, "payload"), *repo = value_member(event, "repo");
    if (value_kind(payload) != VALUE_OBJECT || value_kind(repo) != VALUE_OBJECT) return 0;
    if (append(out, " ", value_member_text(payload, "action")) ||
        append(out, " ", value_member_text(payload, "ref_type")) ||
        append(out, " ", short_ref(value_member_text(payload, "ref"))))
        return -1;
    for (size_t i = 0; i < sizeof about / sizeof *about; i++) {
        const struct value *object = value_member(payload, about[i]);
        if (value_kind(object) != VALUE_OBJECT) continue;
        if (buf_append_text(out, " ") || activity_describe(reader, object, out)) return -1;
    }
    return append(out, " in ", value_member_text(repo, "name")) || append(out, ": ", words_of(payload)) ? -1
                                                                                                        : 0;
}
