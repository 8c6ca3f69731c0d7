// An index in memory for substring terms, such as (sn=*mey*). There is no I/O here.
//
// Each entry has a signature of TEXT_BITS bits, which is a Bloom filter of every two and three consecutive characters in
// its values. An entry is a candidate if its signature has all bits of the term. A block stores the signatures of many
// entries bit by bit, so a search reads one cache line for each bit of the term, and compares no text.
//
//             entry 0  1  2 ... 511
//   bit 0           0  1  0
//   bit 1           1  1  0           the term's bits 0 and 1 leave entry 1
//
// Bits are never cleared. Those of a former value only add candidates, and the caller tests every candidate.
#pragma once

#include "base/text.h"
#include "ldap/window.h"

#define TEXT_BITS        1024
#define TEXT_BLOCK       512                // entries, which take 68 KiB
#define TEXT_ENTRIES_MAX (240 * TEXT_BLOCK) // They take 16 MiB. Later entries have no index.

// Addresses have bits of their own, because their domain would make everyone a candidate for some names.
enum text_field { TEXT_NAME, TEXT_ADDRESS };

// A zeroed index is empty.
struct text_index {
    struct text_block *first, *last;
    unsigned count;
    uint64_t last_key; // the greatest key, or 0
};
void text_index_clear(struct text_index *index); // Frees the memory, and leaves the index empty.

// Adds a normalized value to an entry. A key above `last_key` adds a new entry, which the index must have room for. Any
// other unknown key is ignored. Returns -1 when out of memory, and the index is then unchanged.
int text_index_add(struct text_index *index, uint64_t key, enum text_field field, struct str value);

// A zeroed query has no bits. Texts of one character add none.
struct text_query {
    unsigned count;
    uint16_t bits[32]; // Further bits would exclude hardly any entry, and are dropped.
};
void text_query_add(struct text_query *query, enum text_field field, struct str text);
// Adds at least the entries whose values contain all texts of the query. The query must have a bit.
void text_index_find(const struct text_index *index, const struct text_query *query, struct window *window);
