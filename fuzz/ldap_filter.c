// Search filters. The input is one BER element. Each term gets an arbitrary truth value and cost, and a filter that
// matches must then have a true term in its plan, or a search would miss the entry.
#include "ldap/filter.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(bool holds) {
    if (!holds) abort();
}

static uint32_t cost(const struct filter_node *term, void *context) {
    (void)context;
    static const uint32_t costs[] = {FILTER_COST_NOTHING, FILTER_COST_LOOKUP, FILTER_COST_LIST,
                                     FILTER_COST_SCAN};
    return costs[term->attribute % 4];
}

static bool holds(const struct filter_node *term, void *context) {
    const struct filter *filter = context;
    if (term->type != FILTER_SUBSTRINGS) check(filter_term_accepts(filter, term, filter_value(filter, term)));
    return filter_term_accepts(filter, term, STR("ann")) && cost(term, NULL) != FILTER_COST_NOTHING;
}

static bool has_true_term(struct filter *filter, const struct buf *terms) {
    for (size_t at = 0; at < terms->len; at += sizeof(uint32_t)) {
        uint32_t offset;
        memcpy(&offset, terms->data + at, sizeof offset);
        check(offset < filter_root(filter)->size);
        if (holds(filter_root(filter) + offset, filter)) return true;
    }
    return false;
}

static void check_filter(struct str element, bool in_unix) {
    struct codec *codec = codec_open();
    struct filter filter = {.in_unix = in_unix};
    struct buf terms = {0};
    check(codec != NULL);
    if (filter_parse(&filter, codec, element) == FILTER_PARSED) {
        check(filter_root(&filter)->size * sizeof(struct filter_node) == filter.nodes.len);
        bool indexed = filter_plan(&filter, cost, NULL, &terms) == 1;
        if (filter_matches(&filter, holds, &filter) && indexed) check(has_true_term(&filter, &terms));
    }
    buf_free(&terms);
    filter_free(&filter);
    codec_close(codec);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str element = {(const char *)data, size};
    check_filter(element, false);
    check_filter(element, true);
    return 0;
}
