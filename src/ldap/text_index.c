// Signatures of entries for substring terms. See text_index.h.
#include "ldap/text_index.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define WORDS (TEXT_BLOCK / 64)

struct text_block {
    uint64_t rows[TEXT_BITS][WORDS]; // A row has one bit of each entry.
    uint64_t keys[TEXT_BLOCK];       // in ascending order
    unsigned count;
    struct text_block *next;
};

void text_index_clear(struct text_index *index) {
    for (struct text_block *block = index->first, *next; block != NULL; block = next) {
        next = block->next;
        free(block);
    }
    *index = (struct text_index){0};
}

// --- the bits of a text -----------------------------------------------------------------------------------

// Returns the bytes of the first UTF-8 character as a number.
static uint64_t take_character(struct str *text) {
    uint64_t bytes = 0;
    do {
        bytes = bytes << 8 | (unsigned char)*text->ptr++;
    } while (--text->len > 0 && (*text->ptr & 0xc0) == 0x80);
    return bytes;
}

static uint64_t mix(uint64_t hash, uint64_t character) {
    hash = (hash ^ character) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

static void each_bit(enum text_field field, struct str text, void (*take)(unsigned bit, void *context),
                     void *context) {
    uint64_t one = 0, two = 0; // the hashes of the last character and of the last two
    for (size_t taken = 0; text.len > 0; taken++) {
        uint64_t character = take_character(&text);
        if (taken >= 2) take(mix(two, character) % TEXT_BITS, context);
        two = mix(one, character);
        if (taken >= 1) take(two % TEXT_BITS, context);
        one = mix((uint64_t)field << 32, character);
    }
}

// --- adding -----------------------------------------------------------------------------------------------

struct column {
    struct text_block *block;
    unsigned at;
};

static void set_bit(unsigned bit, void *context) {
    const struct column *column = context;
    column->block->rows[bit][column->at / 64] |= UINT64_C(1) << column->at % 64;
}

static int append(struct text_index *index, uint64_t key) {
    assert(index->count < TEXT_ENTRIES_MAX);
    if (index->count % TEXT_BLOCK == 0) {
        struct text_block *block = calloc(1, sizeof *block);
        if (block == NULL) return -1;
        *(index->last != NULL ? &index->last->next : &index->first) = block;
        index->last = block;
    }
    index->last->keys[index->last->count++] = index->last_key = key;
    index->count++;
    return 0;
}

// Returns the first block that has this key or a greater one, or NULL.
static struct text_block *block_from(const struct text_index *index, uint64_t key) {
    if (key >= index->last_key) return key == index->last_key ? index->last : NULL;
    struct text_block *block = index->first;
    while (block->keys[block->count - 1] < key) block = block->next;
    return block;
}

int text_index_add(struct text_index *index, uint64_t key, enum text_field field, struct str value) {
    if (key > index->last_key && append(index, key) != 0) return -1;
    struct column column = {.block = block_from(index, key)};
    column.at = column.block->count - 1;
    while (column.at > 0 && column.block->keys[column.at] > key) column.at--;
    if (column.block->keys[column.at] == key) each_bit(field, value, set_bit, &column);
    return 0;
}

// --- searching --------------------------------------------------------------------------------------------

static void want_bit(unsigned bit, void *context) {
    struct text_query *query = context;
    if (query->count < sizeof query->bits / sizeof *query->bits) query->bits[query->count++] = (uint16_t)bit;
}

void text_query_add(struct text_query *query, enum text_field field, struct str text) {
    each_bit(field, text, want_bit, query);
}

// Returns false if the window takes no further key.
static bool find_in_block(const struct text_block *block, const struct text_query *query,
                          struct window *window) {
    uint64_t found[WORDS];
    memcpy(found, block->rows[query->bits[0]], sizeof found);
    for (unsigned i = 1; i < query->count; i++)
        for (unsigned word = 0; word < WORDS; word++) found[word] &= block->rows[query->bits[i]][word];
    for (unsigned word = 0; word < WORDS; word++)
        for (uint64_t rest = found[word]; rest != 0; rest &= rest - 1)
            if (!window_add(window, block->keys[word * 64 + (unsigned)__builtin_ctzll(rest)])) return false;
    return true;
}

void text_index_find(const struct text_index *index, const struct text_query *query, struct window *window) {
    assert(query->count > 0);
    const struct text_block *block = block_from(index, window->after + 1);
    while (block != NULL && block->keys[0] <= window->until && find_in_block(block, query, window))
        block = block->next;
}
