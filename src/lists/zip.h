// Reads the entries of a ZIP archive of any size as streams. It extracts nothing, so no name reaches the file system.
//
// The index takes 24 bytes for each entry. An entry never yields more bytes than the archive's directory states, and
// one that would is refused. Functions return -1 with ERR_INVALID for a damaged or unsupported archive.
#pragma once

#include "base/err.h"
#include "base/text.h"

#include <sys/types.h>

#define ZIP_ENTRIES_MAX 10000000 // It bounds the index.

struct zip;
struct zip_stream;

struct zip_entry {
    uint64_t position; // in the archive's directory
    uint64_t size;     // when it is unpacked
};

// Gets each entry once. In `name`, a slash replaces each backslash, which some Windows programs write.
typedef void zip_callback(void *context, struct str name, const struct zip_entry *entry);
// Reads the directory of the regular file `fd`, which stays the caller's. Returns NULL on failure.
struct zip *zip_open(int fd, zip_callback *each, void *context, struct err *err);
void zip_close(struct zip *zip); // It accepts NULL. Close the streams first.

// Finds an entry by the bytes of its name, in which a backslash equals a slash. Returns 1, 0 or -1.
int zip_find(struct zip *zip, struct str name, struct zip_entry *entry, struct err *err);

// Several streams can be open at once. Returns NULL on failure.
struct zip_stream *zip_stream_open(struct zip *zip, const struct zip_entry *entry, struct err *err);
// Reads up to `capacity` bytes. Returns their number, or 0 at the end if the size and the checksum are right, or -1.
ssize_t zip_stream_read(struct zip_stream *stream, char *bytes, size_t capacity, struct err *err);
void zip_stream_close(struct zip_stream *stream); // It accepts NULL.
