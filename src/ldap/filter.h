// Search filters (RFC 4511, section 4.5.1.7): parsing, three-valued evaluation, and the combination of indexes.
// There is no I/O here. A parsed filter is an array of nodes in prefix order, with the root first.
#pragma once

#include "ldap/attributes.h"
#include "ldap/codec.h"
#include "ldap/window.h"

#define FILTER_DEPTH_MAX 32 // levels of nesting, including the innermost term

// The BER tags of a filter and of its parts.
enum {
    TAG_AND = 0xa0,
    TAG_OR = 0xa1,
    TAG_NOT = 0xa2,
    TAG_EQUAL = 0xa3,
    TAG_SUBSTRINGS = 0xa4,
    TAG_AT_LEAST = 0xa5,
    TAG_AT_MOST = 0xa6,
    TAG_PRESENT = 0x87,
    TAG_APPROXIMATE = 0xa8,
    TAG_EXTENSIBLE = 0xa9,
    TAG_RULE = 0x81,
    TAG_TYPE = 0x82,
    TAG_VALUE = 0x83,
    TAG_DN_ATTRIBUTES = 0x84,
    TAG_INITIAL = 0x80,
    TAG_ANY = 0x81,
    TAG_FINAL = 0x82,
};

enum filter_type {
    FILTER_AND,
    FILTER_OR,
    FILTER_NOT,
    FILTER_UNDEFINED, // attribute_is_undefined, an invalid value, or a kind of match that the attribute lacks
    FILTER_PRESENT,
    FILTER_EQUAL,
    FILTER_AT_LEAST,
    FILTER_AT_MOST,
    FILTER_SUBSTRINGS, // Its children have the next three types.
    FILTER_INITIAL,
    FILTER_ANY,
    FILTER_FINAL,
};

struct filter_node {
    enum filter_type type;
    enum attribute attribute;
    uint32_t size;                // the number of nodes in its subtree, including itself
    uint32_t value_at, value_len; // the normalized value, in filter.values
};

// A zeroed filter is valid. Parsing reuses its memory.
struct filter {
    struct buf nodes, values;
    uint64_t listed;  // the attributes in terms other than equality, which need the list of all values
    uint64_t equated; // the attributes in equality terms
    bool in_unix;     // The caller sets it before parsing, if the filter is for the entries below ou=unix.
};
void filter_free(struct filter *filter);

enum filter_parsed { FILTER_PARSED, FILTER_MALFORMED, FILTER_TOO_DEEP, FILTER_NO_MEMORY };
enum filter_parsed filter_parse(struct filter *filter, struct codec *codec, struct str element);
// Builds a filter that is a single equality term.
enum filter_parsed filter_equality(struct filter *filter, struct str attribute, struct str value);

const struct filter_node *filter_root(const struct filter *filter);
struct str filter_value(const struct filter *filter, const struct filter_node *node);
// Returns the text with which every value that satisfies the term starts, which may be empty.
struct str filter_prefix(const struct filter *filter, const struct filter_node *term);

// A term is a node that tests an attribute. Returns whether a normalized value satisfies it.
bool filter_term_accepts(const struct filter *filter, const struct filter_node *term, struct str value);
// Returns whether the filter is TRUE, and neither FALSE nor Undefined. `holds` decides each term for the entry.
bool filter_matches(const struct filter *filter, bool (*holds)(const struct filter_node *term, void *context),
                    void *context);

// Adds at least the keys of the entries that satisfy a term to the window. Returns false if the term has no index.
typedef bool filter_index(const struct filter_node *term, struct window *window, void *context);
// Adds at least the keys of the entries that match the filter to the window, or closes it if the indexes cannot tell.
void filter_narrow(const struct filter *filter, filter_index *index, void *context, struct window *window);
