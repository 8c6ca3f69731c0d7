// The replicated changes that upload and delete files. They are silent. A MESSAGE attaches
// complete files (message_change.h).
//
// `uuid` is the file's ID, which the proposing node picks at random. `member` is the uploader, and `credential` is its
// credential version or 0. The outcome is CREDENTIAL if that account is disabled, deleted or has another version. A
// change with `machine` comes from a merge: its uploader need not exist, and no limit or quota applies.
//
//   FILE_ADD     value (see file_header_encode), message.restricted. Reserves the file's size. It may have a `request`
//                with an idempotency key. answer.account.uuid is the file's ID, which for a repeated request is that of
//                the first one.
//                  REPEATED  The uploader has a file with this ID. TAKEN: another account has.
//                  FULL      A limit of store/files/files.h is reached, or with answer.over_quota a quota.
//                            answer.refusal names it.
//   FILE_WRITE   file_offset, value (1 to FILE_CHUNK_MAX bytes). Bytes below the file's `received` are ignored.
//                answer.received is the number of bytes that the file has afterwards, unless the outcome is ABSENT.
//                  ABSENT    The uploader has no such file.
//                  REPEATED  The file has all of these bytes.
//                  VERSION   The offset is above `received`.
//                  FORBIDDEN The chunk ends beyond the file's size.
//   FILE_DELETE  message.now_us, message.restricted. Deletes one of the uploader's files, and renews the update notice
//                of its message. With the nil ID, it deletes up to FILE_DELETIONS_MAX of them, and answer.received is
//                their number. An admin needs no credential, and names the uploader. ABSENT: there is no such file.
#pragma once

#include "base/text.h"
#include "base/translatable.h"

#define FILE_CHUNK_MAX     ((size_t)64 * 1024)
#define FILE_NAME_MAX      255                 // bytes
#define FILE_SIZE_MAX      (UINT64_C(1) << 40) // No setting can allow a larger file.
#define FILE_DELETIONS_MAX 256                 // files of one user that one change deletes
#define FILE_NAME_RULE                                                                                       \
    TRANSLATABLE("a file name must be one line of 1 to 255 bytes, without control characters")

// A name is only ever shown. It may contain slashes and markup.
bool file_name_is_valid(struct str name);

struct file_header {
    uint64_t size;
    struct str name;
};
#define FILE_HEADER_SIZE (8 + FILE_NAME_MAX)
// Returns the value of a FILE_ADD, which points into `bytes`. The header must be valid.
struct str file_header_encode(const struct file_header *header, char bytes[FILE_HEADER_SIZE]);
// Returns false for anything that file_header_encode would not have written. The name points into `value`.
bool file_header_decode(struct str value, struct file_header *header);

struct change;
struct coder;
// For change.c: encodes or decodes the fields of the three kinds.
void file_change_code(struct coder *coder, struct change *change);
