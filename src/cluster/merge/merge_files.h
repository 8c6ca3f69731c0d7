// Merges uploaded files for merge_messages.h. The abandoned database has only their descriptions. Their bytes are still
// in this node's data directory, and go through the replicated log again under the same IDs:
//
//   for each file of a message: FILE_ADD ──► FILE_WRITE ... ──► IMPORT of the message ──► delete what it did not attach
//
// Every step starts from the state of the cluster's database, so an upload resumes after a failure or a crash. The
// changes of a step must have their results before the next step.
//
// Rules:
//  1. A file that either side has deleted stays deleted.
//  2. A file that cannot be read, or whose CRC is wrong, is left out of its message.
//  3. Files that no message has are not merged.
//  4. The files of a room that the cluster lacks are not uploaded. Deleting them after the refused IMPORT would unlink
//     the only copy, which the saved database still names.
#pragma once

#include "cluster/merge/merge_messages.h"
#include "store/files/files.h"
#include "store/messages/messages.h"

struct file_merge {
    struct store *had, *has; // readers of the abandoned database and of the cluster's
    const char *data;        // the data directory
    int64_t now_us;
    uint64_t lost; // the number of files that rule 2 has left out

    // Private to merge_files.c.
    struct uuid position; // of the search for deleted files
    enum { FILES_IDLE, FILES_UPLOADING, FILES_CLEANING } phase;
    struct change import; // the message whose files are being merged, with its text in `body`
    struct buf body;
    struct attachments files;
    unsigned next;  // the index of the current file
    bool is_adding; // The last step has emitted the FILE_ADD of the current file.
    bool added;     // The current file has been in the cluster's database, or its FILE_ADD was emitted.
};
void file_merge_fini(struct file_merge *merge);

// Deletes the files of shared messages that the abandoned side has deleted. Returns 1 if there is more to examine, 0 at
// the end, and -1 on error.
int file_merge_deletions(struct file_merge *merge, merge_emit *emit, void *context, struct err *err);

// Takes over the IMPORT of a row of the abandoned database if that row has files to merge. Returns 1 if so, 0 if the
// caller must emit the change itself, and -1 on error. It may be called from a message_callback.
int file_merge_begin(struct file_merge *merge, const struct stored_message *row, const struct change *import,
                     struct err *err);
// Returns true from then on until file_merge_step has finished that message.
bool file_merge_is_busy(const struct file_merge *merge);
// Emits the next changes for that message. Returns 0 or -1.
int file_merge_step(struct file_merge *merge, merge_emit *emit, void *context, struct err *err);
// Call it if a FILE_ADD or FILE_WRITE has failed, so that the next step emits it again.
void file_merge_repeat(struct file_merge *merge);
