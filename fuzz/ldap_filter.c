// Search filters. The input is one BER element. Each term holds for an arbitrary set of keys, and may have an index. Every
// key that matches the filter must then be in one of the windows, or a search would miss its entry.
#include "ldap/filter.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(bool holds) {
    if (!holds) abort();
}

#define KEYS (2 * WINDOW_KEYS + 9)

static bool holds(const struct filter_node *term, void *context) {
    return (*(const uint64_t *)context * 7 + term->value_len) % (1 + term->attribute % 5 * term->value_len) ==
           0;
}

// Terms of one attribute in four have no index, and those of another add their keys in descending order.
static bool add_term(const struct filter_node *term, struct window *window, void *context) {
    const struct filter *filter = context;
    struct str prefix = filter_prefix(filter, term), value = filter_value(filter, term);
    if (term->type != FILTER_SUBSTRINGS) check(filter_term_accepts(filter, term, value));
    if (prefix.len > 0) check(!filter_term_accepts(filter, term, (struct str){prefix.ptr, prefix.len - 1}));
    if (term->attribute % 4 == 0) return false;
    for (uint64_t i = 1; i <= KEYS; i++) {
        uint64_t key = term->attribute % 4 == 1 ? KEYS + 1 - i : i;
        if (holds(term, &key) && !window_add(window, key) && term->attribute % 4 != 1) break;
    }
    return true;
}

static void check_windows(struct filter *filter) {
    struct window window = {0};
    do {
        window_init(&window, window.until);
        filter_narrow(filter, add_term, filter, &window);
        unsigned at = 0;
        for (uint64_t key = window.after + 1; key <= window.until && key <= KEYS; key++) {
            bool is_listed = at < window.count && window.keys[at] == key;
            check(is_listed || !filter_matches(filter, holds, &key));
            at += is_listed;
        }
        check(at == window.count);
    } while (window.until != window.after && window.until != WINDOW_END);
}

static void check_filter(struct str element, bool in_unix) {
    struct codec *codec = codec_open();
    struct filter filter = {.in_unix = in_unix};
    check(codec != NULL);
    if (filter_parse(&filter, codec, element) == FILTER_PARSED) {
        check(filter_root(&filter)->size * sizeof(struct filter_node) == filter.nodes.len);
        check_windows(&filter);
    }
    filter_free(&filter);
    codec_close(codec);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct str element = {(const char *)data, size};
    check_filter(element, false);
    check_filter(element, true);
    return 0;
}
