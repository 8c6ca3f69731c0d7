// Sorts the messages of an import by their time. The messages wait in a file without a name, and each takes 16 bytes of
// memory. Inserting them in random order would rewrite the same pages of the database again and again.
#pragma once

#include "cli/mattermost/posts.h"

struct spool {
    int fd;
    uint64_t size;
    struct buf order, pending; // an array of times and positions; the bytes that are not written yet
    struct buf current;
};

// These functions return 0 or -1. Call spool_close whatever the result of spool_open.
int spool_open(struct spool *spool, const char *directory, struct err *err);
int spool_add(struct spool *spool, const struct post *post, struct err *err);
// Ends the additions. Messages with the same time keep their order.
int spool_sort(struct spool *spool, struct err *err);
void spool_close(struct spool *spool);

size_t spool_count(const struct spool *spool);
// Returns the message with this position in the sorted order, which lasts until the next call, or NULL on failure.
const struct post *spool_read(struct spool *spool, size_t position, struct err *err);
