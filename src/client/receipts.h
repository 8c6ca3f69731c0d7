// Keeps a copy of each keyed room message until the server acknowledges or refuses it.
//
// The message travels through the outbox like any other, which preserves the order of publishing. If the
// connection is lost first, the session resends the copy directly after the next login, ahead of the outbox.
// The key makes the server store the message only once.
#pragma once

#include "base/buf.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define RECEIPT_KEY_MAX 255 // bytes

struct receipt {
    struct receipt *prev, *next;
    uint64_t number; // the message's position among all that the session has queued, from 1
    bool resent;     // An earlier connection may have delivered it.
    struct str line;
    const char *key;
    char text[];
};

struct receipts {
    struct receipt *first; // in ascending order of `number`
    size_t bytes;
    uint64_t resent; // the number of lines that preceded the outbox on this connection
};

void receipts_fini(struct receipts *receipts); // Wipes the lines, which contain the password.
// Copies the key and the line. Returns NULL if out of memory.
struct receipt *receipts_add(struct receipts *receipts, uint64_t number, const char *key, struct str line);
void receipts_remove(struct receipts *receipts, struct receipt *receipt);
// These return the oldest match, or NULL.
struct receipt *receipts_find_key(const struct receipts *receipts, struct str key);
struct receipt *receipts_find_number(const struct receipts *receipts, uint64_t number);
// Counts the messages with a number above `after` and up to `last`.
uint64_t receipts_count(const struct receipts *receipts, uint64_t after, uint64_t last);
// Removes the messages up to the number `last`, and returns how many there were.
uint64_t receipts_drop(struct receipts *receipts, uint64_t last);
// Appends the lines up to the number `last` to `out`. Returns -1 if out of memory.
int receipts_resend(struct receipts *receipts, uint64_t last, struct buf *out);
