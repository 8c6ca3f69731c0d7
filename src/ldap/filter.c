// Search filters. See filter.h. FILTER_DEPTH_MAX bounds the recursion of every function here.
#include "ldap/filter.h"

#define RULE_ALL_BITS "1.2.840.113556.1.4.803"
#define RULE_ANY_BIT  "1.2.840.113556.1.4.804"
#define LOCK_BITS     UINT64_C(0x12) // "disabled" and "locked out" in userAccountControl

#define FOR_CHILDREN(child, parent)                                                                          \
    for (const struct filter_node *(child) = (parent) + 1; (child) < (parent) + (parent)->size;              \
         (child) += (child)->size)

void filter_free(struct filter *filter) {
    buf_free(&filter->nodes);
    buf_free(&filter->values);
}

const struct filter_node *filter_root(const struct filter *filter) {
    return (const void *)filter->nodes.data;
}

struct str filter_value(const struct filter *filter, const struct filter_node *node) {
    return (struct str){node->value_len > 0 ? filter->values.data + node->value_at : "", node->value_len};
}

struct str filter_prefix(const struct filter *filter, const struct filter_node *term) {
    if (term->type == FILTER_SUBSTRINGS && term[1].type == FILTER_INITIAL)
        return filter_value(filter, term + 1);
    return term->type == FILTER_EQUAL ? filter_value(filter, term) : STR("");
}

// --- parsing ----------------------------------------------------------------------------------------------

static uint32_t node_count(const struct filter *filter) {
    return (uint32_t)(filter->nodes.len / sizeof(struct filter_node));
}

static struct filter_node *node_at(struct filter *filter, uint32_t index) {
    struct filter_node *nodes = (void *)filter->nodes.data;
    return nodes + index;
}

// The node's value is what was appended to filter->values since `value_at`.
static enum filter_parsed add_node(struct filter *filter, enum filter_type type, enum attribute attribute,
                                   size_t value_at) {
    struct filter_node node = {.type = type,
                               .attribute = attribute,
                               .size = 1,
                               .value_at = (uint32_t)value_at,
                               .value_len = (uint32_t)(filter->values.len - value_at)};
    if (type == FILTER_EQUAL) filter->equated |= attribute_bit(attribute);
    if (type != FILTER_EQUAL && type != FILTER_UNDEFINED) filter->listed |= attribute_bit(attribute);
    return buf_append(&filter->nodes, &node, sizeof node) == 0 ? FILTER_PARSED : FILTER_NO_MEMORY;
}

// Returns whether a term on Active Directory's userAccountControl can match only locked accounts. Such a term is
// FALSE, because every visible user is enabled. `rule` is empty for equality.
static bool needs_lock(struct str rule, struct str value) {
    uint64_t bits;
    if (!text_parse_u64(value, &bits) || (bits & LOCK_BITS) == 0) return false;
    if (str_equal_text(rule, RULE_ANY_BIT)) return (bits & ~LOCK_BITS) == 0;
    return rule.len == 0 || str_equal_text(rule, RULE_ALL_BITS);
}

static enum filter_parsed add_valueless(struct filter *filter, enum attribute attribute, struct str rule,
                                        struct str value) {
    bool is_false = attribute == ATTRIBUTE_userAccountControl ? needs_lock(rule, value)
                                                              : !attribute_is_undefined(attribute);
    return add_node(filter, is_false ? FILTER_EQUAL : FILTER_UNDEFINED, attribute, filter->values.len);
}

static enum filter_parsed add_comparison(struct filter *filter, enum filter_type type, struct str description,
                                         struct str value) {
    enum attribute attribute = attribute_find(description, filter->in_unix);
    size_t value_at = filter->values.len;
    enum normalized result = NORMALIZED_INVALID;
    if (type == FILTER_EQUAL && attribute_is_valueless(attribute))
        return add_valueless(filter, attribute, STR(""), value);
    if (attribute_supports(attribute, type == FILTER_EQUAL ? MATCH_EQUALITY : MATCH_ORDERING))
        result = attribute_normalize(attribute, value, &filter->values);
    if (result == NORMALIZED_NO_MEMORY) return FILTER_NO_MEMORY;
    return add_node(filter, result == NORMALIZED ? type : FILTER_UNDEFINED, attribute, value_at);
}

static enum filter_parsed parse_comparison(struct filter *filter, struct codec *codec, enum filter_type type,
                                           struct str body) {
    struct str description, value;
    if (!codec_get(codec, &body, TAG_STRING, &description) || !codec_get(codec, &body, TAG_STRING, &value))
        return FILTER_MALFORMED;
    return add_comparison(filter, type, description, value);
}

static enum filter_parsed parse_presence(struct filter *filter, struct str description) {
    enum attribute attribute = attribute_find(description, filter->in_unix);
    if (attribute_is_undefined(attribute))
        return add_node(filter, FILTER_UNDEFINED, attribute, filter->values.len);
    return add_node(filter, FILTER_PRESENT, attribute, filter->values.len);
}

static enum filter_parsed parse_substrings(struct filter *filter, struct codec *codec, struct str body) {
    struct str description, pieces, piece;
    if (!codec_get(codec, &body, TAG_STRING, &description) ||
        !codec_get(codec, &body, TAG_SEQUENCE, &pieces) || pieces.len == 0)
        return FILTER_MALFORMED;
    enum attribute attribute = attribute_find(description, filter->in_unix);
    bool defined = attribute_supports(attribute, MATCH_SUBSTRINGS);
    uint32_t parent = node_count(filter);
    enum filter_parsed parsed = add_node(filter, FILTER_SUBSTRINGS, attribute, filter->values.len);
    for (bool first = true; parsed == FILTER_PARSED && pieces.len > 0; first = false) {
        unsigned long tag;
        if (!codec_next(codec, &pieces, &tag, &piece)) return FILTER_MALFORMED;
        bool initial = tag == TAG_INITIAL && first, final = tag == TAG_FINAL && pieces.len == 0;
        if (!initial && !final && tag != TAG_ANY) return FILTER_MALFORMED;
        size_t value_at = filter->values.len;
        enum normalized result = substring_normalize(
            attribute, piece, (initial ? TRIM_START : 0) | (final ? TRIM_END : 0), &filter->values);
        if (result == NORMALIZED_NO_MEMORY) return FILTER_NO_MEMORY;
        defined = defined && result == NORMALIZED;
        enum filter_type type = final ? FILTER_FINAL : FILTER_ANY;
        parsed = add_node(filter, initial ? FILTER_INITIAL : type, attribute, value_at);
    }
    if (parsed != FILTER_PARSED) return parsed;
    node_at(filter, parent)->size = node_count(filter) - parent;
    if (!defined) node_at(filter, parent)->type = FILTER_UNDEFINED;
    return FILTER_PARSED;
}

// No matching rule is implemented for attributes that have values.
static enum filter_parsed parse_extensible(struct filter *filter, struct codec *codec, struct str body) {
    struct str rule = STR(""), type, value, in_dn = {0};
    (void)codec_get(codec, &body, TAG_RULE, &rule);
    if (codec_get(codec, &body, TAG_TYPE, &type) && codec_get(codec, &body, TAG_VALUE, &value) &&
        attribute_is_valueless(attribute_find(type, filter->in_unix)) &&
        (!codec_get(codec, &body, TAG_DN_ATTRIBUTES, &in_dn) || (in_dn.len == 1 && in_dn.ptr[0] == 0)))
        return add_valueless(filter, attribute_find(type, filter->in_unix), rule, value);
    return add_node(filter, FILTER_UNDEFINED, ATTRIBUTE_UNKNOWN, filter->values.len);
}

// NOLINTBEGIN(misc-no-recursion)
static enum filter_parsed parse_next(struct filter *filter, struct codec *codec, struct str *input,
                                     unsigned depth);

// An empty AND is TRUE and an empty OR is FALSE (RFC 4526).
static enum filter_parsed parse_operator(struct filter *filter, struct codec *codec, enum filter_type type,
                                         struct str body, unsigned depth) {
    uint32_t parent = node_count(filter), children = 0;
    enum filter_parsed parsed = add_node(filter, type, ATTRIBUTE_UNKNOWN, filter->values.len);
    for (; parsed == FILTER_PARSED && body.len > 0; children++)
        parsed = parse_next(filter, codec, &body, depth + 1);
    if (parsed != FILTER_PARSED) return parsed;
    node_at(filter, parent)->size = node_count(filter) - parent;
    return type == FILTER_NOT && children != 1 ? FILTER_MALFORMED : FILTER_PARSED;
}

static enum filter_parsed parse_next(struct filter *filter, struct codec *codec, struct str *input,
                                     unsigned depth) {
    struct str body;
    unsigned long tag;
    if (depth > FILTER_DEPTH_MAX) return FILTER_TOO_DEEP;
    if (!codec_next(codec, input, &tag, &body)) return FILTER_MALFORMED;
    switch (tag) {
    case TAG_AND: return parse_operator(filter, codec, FILTER_AND, body, depth);
    case TAG_OR: return parse_operator(filter, codec, FILTER_OR, body, depth);
    case TAG_NOT: return parse_operator(filter, codec, FILTER_NOT, body, depth);
    case TAG_EQUAL:
    case TAG_APPROXIMATE: return parse_comparison(filter, codec, FILTER_EQUAL, body);
    case TAG_AT_LEAST: return parse_comparison(filter, codec, FILTER_AT_LEAST, body);
    case TAG_AT_MOST: return parse_comparison(filter, codec, FILTER_AT_MOST, body);
    case TAG_SUBSTRINGS: return parse_substrings(filter, codec, body);
    case TAG_PRESENT: return parse_presence(filter, body);
    case TAG_EXTENSIBLE: return parse_extensible(filter, codec, body);
    default: // Future kinds of filter are not implemented.
        return add_node(filter, FILTER_UNDEFINED, ATTRIBUTE_UNKNOWN, filter->values.len);
    }
}
// NOLINTEND(misc-no-recursion)

static void clear(struct filter *filter) {
    buf_truncate(&filter->nodes, 0);
    buf_truncate(&filter->values, 0);
    filter->listed = filter->equated = 0;
}

enum filter_parsed filter_parse(struct filter *filter, struct codec *codec, struct str element) {
    clear(filter);
    return parse_next(filter, codec, &element, 1);
}

enum filter_parsed filter_equality(struct filter *filter, struct str attribute, struct str value) {
    clear(filter);
    return add_comparison(filter, FILTER_EQUAL, attribute, value);
}

// --- evaluation -------------------------------------------------------------------------------------------

static int compare(struct str a, struct str b) {
    size_t common = a.len < b.len ? a.len : b.len;
    int order = common > 0 ? memcmp(a.ptr, b.ptr, common) : 0;
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static bool has_substrings(const struct filter *filter, const struct filter_node *term, struct str value) {
    FOR_CHILDREN(child, term) {
        struct str piece = filter_value(filter, child);
        if (piece.len == 0) continue;
        if (piece.len > value.len) return false;
        struct str range = value;
        if (child->type == FILTER_FINAL) range.ptr += value.len - piece.len;
        if (child->type != FILTER_ANY) range.len = piece.len;
        const char *found = memmem(range.ptr, range.len, piece.ptr, piece.len);
        if (found == NULL) return false;
        size_t used = (size_t)(found - value.ptr) + piece.len;
        value = (struct str){value.ptr + used, value.len - used};
    }
    return true;
}

bool filter_term_accepts(const struct filter *filter, const struct filter_node *term, struct str value) {
    switch (term->type) {
    case FILTER_PRESENT: return true;
    case FILTER_EQUAL: return compare(value, filter_value(filter, term)) == 0;
    case FILTER_AT_LEAST: return compare(value, filter_value(filter, term)) >= 0;
    case FILTER_AT_MOST: return compare(value, filter_value(filter, term)) <= 0;
    case FILTER_SUBSTRINGS: return has_substrings(filter, term, value);
    default: return false;
    }
}

enum truth { IS_FALSE, IS_TRUE, IS_UNDEFINED };

// NOLINTBEGIN(misc-no-recursion)
static enum truth evaluate(const struct filter_node *node,
                           bool (*holds)(const struct filter_node *term, void *context), void *context) {
    if (node->type == FILTER_UNDEFINED) return IS_UNDEFINED;
    if (node->type == FILTER_NOT) {
        enum truth inner = evaluate(node + 1, holds, context);
        if (inner == IS_UNDEFINED) return inner;
        return inner == IS_TRUE ? IS_FALSE : IS_TRUE;
    }
    if (node->type != FILTER_AND && node->type != FILTER_OR) return holds(node, context) ? IS_TRUE : IS_FALSE;
    enum truth decisive = node->type == FILTER_AND ? IS_FALSE : IS_TRUE;
    enum truth result = node->type == FILTER_AND ? IS_TRUE : IS_FALSE;
    FOR_CHILDREN(child, node) {
        enum truth each = evaluate(child, holds, context);
        if (each == decisive) return each;
        if (each == IS_UNDEFINED) result = each;
    }
    return result;
}

bool filter_matches(const struct filter *filter, bool (*holds)(const struct filter_node *term, void *context),
                    void *context) {
    return evaluate(filter_root(filter), holds, context) == IS_TRUE;
}

// --- combining indexes ------------------------------------------------------------------------------------

// Testing this many candidates costs about as much as reading a further index.
#define FEW_CANDIDATES 8

static void narrow(const struct filter_node *node, filter_index *index, void *context, struct window *window);

static bool tests_membership(const struct filter_node *node) {
    for (const struct filter_node *each = node; each < node + node->size; each++)
        if (each->type == FILTER_EQUAL && each->attribute == ATTRIBUTE_memberOf) return true;
    return false;
}

// Applications begin a filter with the large group that they admit, so groups are read after the other indexes.
static void narrow_all(const struct filter_node *node, filter_index *index, void *context,
                       struct window *window) {
    struct window common, each;
    window_init(&common, window->after);
    window_close(&common);
    for (int groups = 0; groups <= 1; groups++) {
        FOR_CHILDREN(child, node) {
            if (common.until == WINDOW_END && common.count <= FEW_CANDIDATES) break;
            if (tests_membership(child) != groups) continue;
            window_init(&each, window->after);
            narrow(child, index, context, &each);
            window_intersect(&common, &each);
        }
    }
    window_unite(window, &common);
}

static void narrow(const struct filter_node *node, filter_index *index, void *context,
                   struct window *window) {
    if (node->type == FILTER_UNDEFINED || window->until == window->after) return;
    if (node->type == FILTER_AND) {
        narrow_all(node, index, context, window);
    } else if (node->type == FILTER_OR) {
        FOR_CHILDREN(child, node) narrow(child, index, context, window);
    } else if (node->type == FILTER_NOT || !index(node, window, context)) {
        window_close(window);
    }
}
// NOLINTEND(misc-no-recursion)

void filter_narrow(const struct filter *filter, filter_index *index, void *context, struct window *window) {
    narrow(filter_root(filter), index, context, window);
}
