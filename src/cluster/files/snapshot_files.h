// Gets the files that a downloaded snapshot names, before the snapshot is installed.
//
//   for each file:  the local copy is good ──► it is staged already ──► fetch it ──► skip it
//   then:           add the deletions to the snapshot ──► move the staged files into place ──► install
//
// A local copy is read and verified unless the old database has the same length and CRC for it. A file is skipped only if
// the folder is down or has no space for it, or if the snapshot's sender and all reachable nodes lack it.
//
// This can take hours, and the replicated log is not kept that long. The node then needs a second snapshot, for which it
// fetches only the newer files. The staged files also outlast a failed attempt and a restart.
#pragma once

#include "cluster/files/file_transfer.h"

struct snapshot_files {
    const char *directory;    // the data directory
    const char *snapshot;     // the path of a snapshot that has passed store_image_check
    struct file_peers *peers; // The snapshot's sender comes first.
    // The old database is an earlier state of the snapshot. Otherwise it may have files that the cluster never had.
    bool continues;
    bool (*is_stopping)(void *context);
    void *context;
};

// Call it while nothing is applied and unlinking is held. Appends the IDs of the skipped files to `skipped`. Returns 0, or
// -1 if the snapshot must not be installed.
int snapshot_files_fetch(const struct snapshot_files *how, struct buf *skipped, struct err *err);
// Call it once the snapshot is installed. It lists the skipped files as missing.
void snapshot_files_end(const struct buf *skipped);
