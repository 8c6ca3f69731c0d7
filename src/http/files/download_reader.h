// The part of a download that uses the disk. Each step may block, and runs on a thread of the pool. A step opens the
// file and closes it again, so a slow client holds neither a descriptor nor the disk space of a deleted file.
//
// A download that includes the file's last byte verifies the CRC of the whole file, also if it resumes in the middle.
// The verification runs ahead of the sending, so the last bytes are sent only when the CRC is known to be right:
//
//   0 ───────────── range.start ───────────── checked ───────────── size
//     sent or skipped        may be sent              not read yet
//
// Reading a file for its CRC costs about as much as sending it. The server therefore remembers a verified file for a while.
#pragma once

#include "http/files/download_headers.h"
#include "store/files/file_check.h"

#include <pthread.h>

#define DOWNLOAD_PIECE ((size_t)128 * 1024) // bytes that a download holds in memory
#define DOWNLOAD_STEP  (UINT64_C(4) << 20)  // bytes that one step verifies, and that it sends
// A download that starts further into a file is not verified, because a proxy would not wait for that.
#define VERIFIED_PREFIX_MAX (UINT64_C(1) << 30)
#define VERIFIED_FILES_MAX  1024
#define VERIFIED_MS         (5 * 60 * UINT64_C(1000))

// The files that were verified recently. Zero it and initialize `lock`.
struct verified_files {
    pthread_mutex_t lock;
    struct verified_file {
        struct uuid id;
        struct file_stamp stamp;
        uint64_t until_ms;
    } slots[VERIFIED_FILES_MAX]; // A file's ID selects its slot.
};

enum read_task {
    READ_ONLY_CHECK, // Send nothing.
    READ_INTO_PIECE, // Replace `piece` with the next bytes, of which there may be none yet.
    READ_TO_SOCKET,  // Write the next bytes to `socket`, which does not block.
};

enum read_result {
    READ_OK,
    READ_SOCKET_FULL,
    READ_SOCKET_LOST,
    READ_ABSENT,  // The file does not exist, or is too short.
    READ_DAMAGED, // Its CRC is wrong, or it cannot be opened or read.
    READ_CHANGED, // It was modified or replaced since the first step.
    READ_FAILED,  // `errnum` is the cause, which says nothing about the file.
};

// Set the first six fields and zero the others. Free `piece` at the end.
struct file_reader {
    const char *directory;
    struct verified_files *verified;
    struct stored_file file; // complete and not empty
    struct byte_range range; // the bytes that later steps have to deliver
    enum read_task task;
    int socket;

    struct buf piece;
    const char *media_type; // After the first step, the result of media_type_of.
    int errnum;

    // Private to download_reader.c.
    bool has_begun;
    struct file_stamp stamp;
    uint64_t checked; // It is the file's size if there is nothing more to verify.
    uint32_t crc;     // of the bytes before `checked`
};

// Before the first step, returns whether that step is certain to put the whole range into `piece`.
bool file_reader_needs_one_step(const struct file_reader *reader);
// Performs `task` and advances range.start. After a result other than the first two, the reader cannot continue.
enum read_result file_reader_step(struct file_reader *reader);
