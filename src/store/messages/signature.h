// The signature of a text is a small Bloom filter that rules out most searches without reading the text.
//
// It holds the text's n-grams. Alphabets give every three consecutive characters of a word. Chinese and Japanese
// characters, emoji and symbols give each character and each pair, because their words are that short:
//
//   "fjord 北京"  ──►  fjo jor ord fj jo 北 京 北京  ──►  four bits for each
//
// Alphabets also give the pairs with a rare character, as in Q3. A search for a frequent pair fills its page at once.
//
// Every n-gram of a substring is an n-gram of the text, so a signature never rules out a match. Signatures are
// stored, and are the same on every architecture. Increase SIGNATURE_VERSION whenever the signature of any
// message changes, also through the rules of message_search.c.
#pragma once

#include "base/text.h"

#include <stdint.h>

#define SIGNATURE_VERSION 4
#define SIGNATURE_MIN     4 // bytes
#define SIGNATURE_MAX     2047
#define PROBE_GRAMS       32

// Returns the size of the signature for a text of `len` bytes without rare characters.
size_t signature_size(size_t len);
// Returns the size of the signature for a text, which is folded UTF-8 from message_search.h.
size_t signature_size_of(struct str text);
// Writes signature_size_of(text) bytes.
void signature_write(struct str text, uint8_t *signature);

// The n-grams that every match of a query contains.
struct probe {
    unsigned count; // 0 means that the query is too short, and any text can match.
    struct gram {
        uint32_t place, bits;
    } grams[PROBE_GRAMS];
    const struct probe *alternative; // If it is set, a text may match either probe.
};
// The query is folded like the text.
void probe_init(struct probe *probe, struct str query);
// Returns false if the text cannot match. `size` is at least SIGNATURE_MIN.
bool probe_passes(const struct probe *probe, const uint8_t *signature, size_t size);
