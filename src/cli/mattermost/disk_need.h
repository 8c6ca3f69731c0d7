// Estimates the disk space that an import needs, so that the server still accepts messages afterwards.
//
// The database's growth counts twice: the write-ahead log holds it until the checkpoint, and the server then refuses
// messages unless a copy of the database fits (store_image_fits). docs/benchmarks/README.md has measurements.
#pragma once

#include "cli/mattermost/posts.h"
#include "store/backup/image.h"

struct disk_need {    // The sizes are in bytes.
    uint64_t rows;    // the growth of the database until the commit
    uint64_t index;   // the search index, which the server builds at its next start
    uint64_t spool;   // the temporary file of spool.h
    uint64_t files;   // the attached files, in whole blocks
    uint64_t history; // the history's size after the import, as herald.history.size counts it
    struct image_space before;
    bool has_own_volume;  // The files do not share the database's disk.
    uint64_t volume_free; // on the disk of the files
};

// Measures the disks before the import has written anything. A disk that cannot be measured counts as unlimited.
struct disk_need disk_need_begin(struct store *store, const char *directory, uint64_t history_bytes);
void disk_need_add(struct disk_need *need, const struct post *post);
// Adds the rooms and memberships. Call it after the last post, because the posts name the conversations.
void disk_need_add_places(struct disk_need *need, const struct catalog *catalog);
// Replaces the estimate in `rows` with the growth of the open transaction, if that is larger.
void disk_need_correct(struct disk_need *need, struct store *store);

// Returns the bytes that the database's disk needs.
uint64_t disk_need_total(const struct disk_need *need);
// Returns 0, or -1 with the missing space in `err`, which may be NULL.
int disk_need_check(const struct disk_need *need, struct err *err);
// Returns false if the server would accept messages after the import, but no uploads.
bool disk_need_allows_uploads(const struct disk_need *need);
