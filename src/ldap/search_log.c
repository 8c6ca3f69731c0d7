// Describes searches in the debug log. See search_log.h.
#include "ldap/search_log.h"

#include "base/log.h"

#include <stdlib.h>

#define FIELD_MAX 1000 // bytes; longer fields are cut, so that all of them fit into one line

struct search_log {
    const char *role, *scope;
    struct buf name, base, filter, unknown;
    uint64_t entries;
    bool in_unix;
    int code; // -1 until the search has a response
};

// A field that is too long, or for which there is no memory, stays incomplete.
static void add(struct buf *field, struct str text) {
    if (text.len > FIELD_MAX - field->len) text.len = FIELD_MAX - field->len;
    (void)buf_append_str(field, text);
}

// Returns whether values of the attribute may be logged. An unknown attribute could hold a password.
static bool note_attribute(struct search_log *line, struct str name) {
    enum attribute attribute = attribute_find(name, line->in_unix);
    if (attribute != ATTRIBUTE_UNKNOWN) return attribute != ATTRIBUTE_userPassword;
    if (line->unknown.len > 0) add(&line->unknown, STR(","));
    add(&line->unknown, name);
    return false;
}

// Escapes a value as in RFC 4515.
static void add_value(struct search_log *line, struct str value, bool shown) {
    if (!shown) value = STR("...");
    for (size_t i = 0; i < value.len && line->filter.len < FIELD_MAX; i++) {
        switch (value.ptr[i]) {
        case '\0': add(&line->filter, STR("\\00")); break;
        case '(': add(&line->filter, STR("\\28")); break;
        case ')': add(&line->filter, STR("\\29")); break;
        case '*': add(&line->filter, STR("\\2a")); break;
        case '\\': add(&line->filter, STR("\\5c")); break;
        default: add(&line->filter, (struct str){value.ptr + i, 1}); break;
        }
    }
}

static void add_substrings(struct search_log *line, struct codec *codec, struct str pieces, bool shown) {
    unsigned long tag = TAG_ANY;
    for (struct str piece; codec_next(codec, &pieces, &tag, &piece);) {
        if (tag != TAG_INITIAL) add(&line->filter, STR("*"));
        add_value(line, piece, shown);
    }
    if (tag != TAG_FINAL) add(&line->filter, STR("*"));
}

static void add_extensible(struct search_log *line, struct codec *codec, struct str body) {
    struct str rule = STR(""), type = STR(""), value = STR("");
    (void)codec_get(codec, &body, TAG_RULE, &rule);
    bool shown = codec_get(codec, &body, TAG_TYPE, &type) && note_attribute(line, type);
    (void)codec_get(codec, &body, TAG_VALUE, &value);
    add(&line->filter, type);
    if (codec_get(codec, &body, TAG_DN_ATTRIBUTES, &type) && type.len == 1 && type.ptr[0] != 0)
        add(&line->filter, STR(":dn"));
    if (rule.len > 0) add(&line->filter, STR(":"));
    add(&line->filter, rule);
    add(&line->filter, STR(":="));
    add_value(line, value, shown);
}

static void add_term(struct search_log *line, struct codec *codec, unsigned long tag, struct str body) {
    struct str name = body, value;
    if (tag != TAG_PRESENT && !codec_get(codec, &body, TAG_STRING, &name)) return;
    bool shown = note_attribute(line, name);
    add(&line->filter, name);
    if (tag == TAG_AT_LEAST) add(&line->filter, STR(">"));
    if (tag == TAG_AT_MOST) add(&line->filter, STR("<"));
    if (tag == TAG_APPROXIMATE) add(&line->filter, STR("~"));
    add(&line->filter, STR("="));
    if (tag == TAG_PRESENT)
        add(&line->filter, STR("*"));
    else if (tag == TAG_SUBSTRINGS && codec_get(codec, &body, TAG_SEQUENCE, &value))
        add_substrings(line, codec, value, shown);
    else if (codec_get(codec, &body, TAG_STRING, &value))
        add_value(line, value, shown);
}

// Appends a series of filters in their text form. Malformed parts are left out.
// NOLINTNEXTLINE(misc-no-recursion)
static void add_filters(struct search_log *line, struct codec *codec, struct str input, unsigned depth) {
    unsigned long tag;
    for (struct str body; depth <= FILTER_DEPTH_MAX && codec_next(codec, &input, &tag, &body);) {
        add(&line->filter, STR("("));
        if (tag >= TAG_AND && tag <= TAG_NOT) {
            add(&line->filter, (struct str){&"&|!"[tag - TAG_AND], 1});
            add_filters(line, codec, body, depth + 1);
        } else if (tag == TAG_EXTENSIBLE) {
            add_extensible(line, codec, body);
        } else {
            add_term(line, codec, tag, body);
        }
        add(&line->filter, STR(")"));
    }
}

struct search_log *search_log_begin(const struct view *view, struct codec *codec,
                                    const struct ldap_request *request) {
    static const char *const scopes[] = {"base", "one", "sub", "children"};
    int scope = request->search.scope;
    struct search_log *line = malloc(sizeof *line);
    if (line == NULL) return NULL;
    *line = (struct search_log){.role = view->app != NULL ? "app" : "login",
                                .scope = scope >= SCOPE_BASE && scope <= SCOPE_CHILDREN ? scopes[scope]
                                                                                        : "unknown",
                                .in_unix = view->sees_unix,
                                .code = -1};
    if (view->app != NULL) add(&line->name, str_of(view->app->name));
    if (view->user != NULL) add(&line->name, str_of(view->user->login));
    add(&line->base, request->name);
    add_filters(line, codec, request->search.filter, 1);
    for (struct str rest = request->search.attributes, item; codec_get(codec, &rest, TAG_STRING, &item);)
        if (attribute_selection(item, line->in_unix) == 0 && !str_equal_text(item, "1.1"))
            (void)note_attribute(line, item);
    return line;
}

void search_log_step(struct search_log *line, unsigned entries, const struct ldap_response *response) {
    if (line == NULL) return;
    line->entries += entries;
    if (response != NULL) line->code = (int)response->code;
}

void search_log_end(struct search_log *line, const struct address *client) {
    char address[ADDRESS_TEXT_SIZE];
    if (line == NULL) return;
    address_format(client, address);
    log_debug(L_MSG("LDAP search"), L_STR("client", address), L_STRN(line->role, buf_str(&line->name)),
              line->code >= 0 ? L_INT("result", line->code) : L_STR("result", "abandoned"),
              L_UINT("entries", line->entries), L_STRN("base", buf_str(&line->base)),
              L_STR("scope", line->scope), L_STRN("filter", buf_str(&line->filter)),
              L_STRN("unknown_attributes", buf_str(&line->unknown)));
    buf_free(&line->name);
    buf_free(&line->base);
    buf_free(&line->filter);
    buf_free(&line->unknown);
    free(line);
}
