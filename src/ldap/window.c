// Windows of keys. See window.h.
#include "ldap/window.h"

#include <string.h>

void window_shorten(struct window *window, uint64_t until) {
    if (until < window->until) window->until = until;
    while (window->count > 0 && window->keys[window->count - 1] > until) window->count--;
}

void window_init(struct window *window, uint64_t after) {
    window->after = after;
    window->until = WINDOW_END;
    window->count = 0;
}

void window_close(struct window *window) {
    window_shorten(window, window->after);
}

bool window_add(struct window *window, uint64_t key) {
    if (key <= window->after || key > window->until) return key < window->until;
    unsigned at = window->count;
    while (at > 0 && window->keys[at - 1] > key) at--;
    if (at > 0 && window->keys[at - 1] == key) return true;
    if (window->count == WINDOW_KEYS) {
        window_shorten(window, (at == WINDOW_KEYS ? key : window->keys[WINDOW_KEYS - 1]) - 1);
        if (at == WINDOW_KEYS) return false;
    }
    memmove(window->keys + at + 1, window->keys + at, (window->count - at) * sizeof key);
    window->keys[at] = key;
    window->count++;
    return true;
}

void window_unite(struct window *window, const struct window *other) {
    window_shorten(window, other->until);
    for (unsigned i = 0; i < other->count; i++) (void)window_add(window, other->keys[i]);
}

void window_intersect(struct window *window, const struct window *other) {
    const struct window *far = window->until >= other->until ? window : other;
    const struct window *near = far == window ? other : window;
    uint64_t kept[WINDOW_KEYS];
    unsigned count = 0;
    for (unsigned i = 0, at = 0; i < far->count; i++) {
        uint64_t key = far->keys[i];
        while (at < near->count && near->keys[at] < key) at++;
        if (key > near->until || (at < near->count && near->keys[at] == key)) kept[count++] = key;
    }
    memcpy(window->keys, kept, count * sizeof *kept);
    window->count = count;
    window->until = far->until;
}
