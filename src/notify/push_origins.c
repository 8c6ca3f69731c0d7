// Matches endpoints against the permitted push services. See push_origins.h.
#include "notify/push_origins.h"

#include "wire/push_change.h"

#include <string.h>

#define LABEL_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

static struct str after(struct str text, size_t len) {
    return (struct str){text.ptr + len, text.len - len};
}

static bool starts_with_one_of(struct str text, const char *characters) {
    return text.len > 0 && text.ptr[0] != '\0' && strchr(characters, text.ptr[0]) != NULL;
}

// Returns whether there was at least one such character.
static bool take_run(struct str *text, const char *characters) {
    size_t len = text->len;
    while (starts_with_one_of(*text, characters)) *text = after(*text, 1);
    return text->len < len;
}

// Takes the next entry off the list, without the spaces around it. *list becomes NULL after the last entry.
static struct str take_entry(const char **list) {
    const char *start = *list + strspn(*list, " ");
    struct str entry = {start, strcspn(start, ",")};
    *list = start[entry.len] == ',' ? start + entry.len + 1 : NULL;
    while (entry.len > 0 && entry.ptr[entry.len - 1] == ' ') entry.len--;
    return entry;
}

static bool take_label(struct str *text) {
    size_t len = text->len;
    (void)take_run(text, LABEL_CHARACTERS);
    if (str_take_prefix(text, "*")) (void)take_run(text, LABEL_CHARACTERS);
    return text->len < len;
}

static bool is_valid_entry(struct str entry) {
    if (entry.len > PUSH_ORIGIN_MAX ||
        (!str_take_prefix(&entry, "https://") && !str_take_prefix(&entry, "http://")))
        return false;
    do {
        if (!take_label(&entry)) return false;
    } while (str_take_prefix(&entry, "."));
    if (str_take_prefix(&entry, ":") && !take_run(&entry, "0123456789")) return false;
    return entry.len == 0;
}

bool push_origins_are_valid(const char *list) {
    if (list[0] == '\0') return true;
    while (list != NULL)
        if (!is_valid_entry(take_entry(&list))) return false;
    return true;
}

// A label has at most one `*`, so the rest of the label determines how much the `*` matches.
static bool matches(struct str entry, struct str origin) {
    while (entry.len > 0 && origin.len > 0) {
        if (str_take_prefix(&entry, "*")) {
            struct str entry_end = entry, origin_end = origin;
            (void)take_run(&entry_end, LABEL_CHARACTERS);
            (void)take_run(&origin_end, LABEL_CHARACTERS);
            size_t suffix = entry.len - entry_end.len, label = origin.len - origin_end.len;
            if (label <= suffix) return false;
            origin = after(origin, label - suffix);
        } else if (entry.ptr[0] == origin.ptr[0]) {
            entry = after(entry, 1);
            origin = after(origin, 1);
        } else {
            return false;
        }
    }
    return entry.len == 0 && origin.len == 0;
}

struct str push_origins_match(const char *list, struct str endpoint) {
    struct str rest = endpoint, none = {0};
    if (!push_endpoint_is_well_formed(endpoint) ||
        (!str_take_prefix(&rest, "https://") && !str_take_prefix(&rest, "http://")))
        return none;
    const char *slash = memchr(rest.ptr, '/', rest.len);
    if (slash == NULL || slash - endpoint.ptr > PUSH_ORIGIN_MAX) return none;
    struct str origin = {endpoint.ptr, (size_t)(slash - endpoint.ptr)};
    while (list != NULL)
        if (matches(take_entry(&list), origin)) return origin;
    return none;
}
