// A window is a bounded part of a set of keys. It contains every key of the set that is greater than `after` and at most
// `until`, and it says nothing about later keys. A small set fits into one window, and a large set is read in many.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define WINDOW_KEYS 128
#define WINDOW_END  UINT64_MAX // the value of `until` if the set has no further keys

struct window {
    uint64_t after, until;
    unsigned count;
    uint64_t keys[WINDOW_KEYS]; // in ascending order
};

void window_init(struct window *window, uint64_t after); // Makes it the empty set.
void window_close(struct window *window);                // Makes it an unknown set: `until` equals `after`.
void window_shorten(struct window *window, uint64_t until); // Lowers `until`, to no less than `after`.
// Adds a key, and lowers `until` if the window is full. Returns false if no greater key can be added.
bool window_add(struct window *window, uint64_t key);

// Both windows must have the same `after`.
void window_unite(struct window *window, const struct window *other);
// The result reaches as far as the window that reaches further, which is that of the smaller set. Beyond the other
// window, it may have keys that are not in both sets.
void window_intersect(struct window *window, const struct window *other);
