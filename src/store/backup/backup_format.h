// The format of a backup. This module does no I/O.
//
//   an SQLite database │ the uploaded files, if there are any │ "herald backup 1\n" │ a digest of all preceding bytes
//
//   the files:  "herald files v1\n" │ record │ contents │ record │ contents │ ... │ summary
//   a record:   the file's ID (16 bytes) │ the size of the contents (8) │ their CRC-32 (8)
//   summary:    "herald files end" │ the number of saved files (8) │ the number of missing files (8)
//
// A shared backup (shared_copies.h) has a list instead of the files. The list has its own CRC, so that rotation can trust
// it without reading the database.
//
//   the list:   "herald shared 1\n" │ the folder's name (48, padded with zeros) │ record │ ... │ CRC-32 of name and records (8)
//
// Numbers are big-endian. The database ends where its own header says, and SQLite ignores what follows, so any SQLite
// tool can read a backup. The last two parts are the trailer, or seal.
//
// The size of a backup is announced before its files are read. A file that then proves to be damaged therefore keeps
// its record, whose CRC does not match the contents, and counts as missing.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/secret.h"
#include "base/uuid.h"

#define BACKUP_FILES_MARK  "herald files v1\n"
#define BACKUP_LIST_MARK   "herald shared 1\n"
#define BACKUP_SEAL_MARK   "herald backup 1\n"
#define BACKUP_MARK_SIZE   16u
#define BACKUP_HEAD_SIZE   32u // the part of SQLite's header that gives the size of the database
#define BACKUP_RECORD_SIZE 32u // also of the summary
#define BACKUP_SEAL_SIZE   (BACKUP_MARK_SIZE + SECRET_DIGEST_SIZE)
#define BACKUP_BLOCK       65536u // Each block's digest is keyed with the digest of the blocks before it.
#define BACKUP_INVALID     "the file is damaged, truncated, or not a Herald backup"

// Returns the size that a database with this header claims to have.
uint64_t backup_database_size(const char head[BACKUP_HEAD_SIZE]);

// --- uploaded files ------------------------------------------------------------------------------------------

struct backup_record {
    struct uuid id;
    uint64_t size;
    uint32_t crc;
};
struct backup_summary {
    uint64_t saved, missing;
};
void backup_record_encode(const struct backup_record *record, char bytes[BACKUP_RECORD_SIZE]);
void backup_summary_encode(const struct backup_summary *summary, char bytes[BACKUP_RECORD_SIZE]);
// These two return false for anything that the matching encoder would not have written. A size is 1 to FILE_SIZE_MAX.
bool backup_record_decode(const char bytes[BACKUP_RECORD_SIZE], struct backup_record *record);
bool backup_summary_decode(const char bytes[BACKUP_RECORD_SIZE], struct backup_summary *summary);

// The name of a file with a record's contents is ID-SIZE-CRC.
#define BACKUP_RECORD_NAME_SIZE 80
void backup_record_name(const struct backup_record *record, char name[BACKUP_RECORD_NAME_SIZE]);
bool backup_record_parse_name(struct str name, struct backup_record *record);

// --- the list of a shared backup -----------------------------------------------------------------------------

#define BACKUP_FOLDER_PREFIX "files-"
#define BACKUP_FOLDER_SIZE   48u
#define BACKUP_LIST_MAX      (1u << 30) // bytes, enough for 33 million files
struct backup_list {
    const char *folder; // BACKUP_FOLDER_SIZE bytes
    struct str records; // encoded, in byte order and without repeats
};
// Appends the list with its mark. Returns -1 if out of memory.
int backup_list_encode(const struct backup_list *list, struct buf *out);
// Decodes the bytes between the mark and the trailer, into which *list then points. Returns false if they are damaged,
// or if the folder's name could be a path.
bool backup_list_decode(struct str bytes, struct backup_list *list);

// --- the checksum --------------------------------------------------------------------------------------------

// Computes the trailer of a backup that is being written. Zero it before its first use.
struct backup_seal {
    struct secret_digest digest;
    size_t len;
    char block[BACKUP_BLOCK];
};
void backup_seal_add(struct backup_seal *seal, struct str bytes);
void backup_seal_end(struct backup_seal *seal, char trailer[BACKUP_SEAL_SIZE]);

// Verifies a backup as it arrives, in pieces of any size. Zero it before its first use.
struct backup_check {
    uint64_t size; // the number of bytes so far
    // Private.
    char head[BACKUP_HEAD_SIZE], tail[BACKUP_RECORD_SIZE + BACKUP_SEAL_SIZE];
    size_t tail_len;
    struct backup_seal seal;
};
void backup_check_add(struct backup_check *check, struct str bytes);
// Returns 1 if the checksum matches, 0 if the bytes have no trailer but could be a database, and otherwise -1 with
// ERR_INVALID. The summary is zero unless the result is 1 and the backup has files. Call it only once.
int backup_check_end(struct backup_check *check, struct backup_summary *summary, struct err *err);
