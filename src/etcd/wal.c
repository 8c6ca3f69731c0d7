// Reads etcd's write-ahead log (see its server/storage/wal, raftpb/raft.proto and
// etcdserverpb/raft_internal.proto).
//
// The files are named NUMBER-INDEX.wal and read in that order. Each holds a series of records, followed by
// zeros. A record is a length and then {type, checksum, data}, padded to 8 bytes.
//
// An entry that repeats an earlier Raft index replaces the earlier entry and all entries after it.
//
// The files are read through a small window. A memory mapping would crash the server if a starting etcd truncated a
// file, or if the disk failed.
#include "etcd/wal.h"

#include "etcd/proto.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { RECORD_ENTRY = 2, RECORD_CHECKSUM = 4, RECORD_LAST = 5 };
#define SECTOR      512
#define RECORD_MOST ((size_t)2 << 20) // etcd refuses a request above 1.5 MiB.
#define WINDOW      (3 * RECORD_MOST)
#define PATH_MOST   4400
enum { ENTRY_PLAIN = 0 }; // the other entry types are membership changes
enum { ASKED_TXN = 6, TXN_IF = 1, TXN_DO = 2, DO_PUT = 2 };

struct file {
    int fd;
    size_t size;
};

struct entry {
    uint64_t index, term;
    struct file *file;
    size_t at, len; // where the file has the entry's data
    bool damaged;
};

struct log {
    struct file *files;
    size_t file_count;
    struct entry *entries;
    size_t count, capacity;
    uint32_t checksum; // running checksum over all write-ahead log records so far
    uint32_t table[256];
    struct {
        const struct file *file;
        size_t at, len;
        char *bytes;
    } window;
    int errnum; // of a failed read
};

// Returns up to RECORD_MOST bytes from offset `at`, which stay valid until the next call. A failed read ends the file.
static struct str view(struct log *log, struct file *file, size_t at) {
    size_t end = at + RECORD_MOST < file->size ? at + RECORD_MOST : file->size;
    assert(log->window.bytes != NULL);
    if (at >= end) return STR("");
    if (log->window.file != file || at < log->window.at || end > log->window.at + log->window.len) {
        log->window.file = file;
        log->window.at = at;
        for (log->window.len = 0; at + log->window.len < end;) {
            size_t len = log->window.len;
            ssize_t got = pread(file->fd, log->window.bytes + len, WINDOW - len, (off_t)(at + len));
            if (got < 0 && errno == EINTR) continue;
            if (got < 0) log->errnum = errno;
            if (got <= 0)
                end = file->size = at + len;
            else
                log->window.len += (size_t)got;
        }
    }
    return (struct str){log->window.bytes + (at - log->window.at), end - at};
}

// --- checksums: CRC-32C, least significant bit first -------------------------------------------------------

static void make_table(uint32_t table[256]) {
    for (uint32_t i = 0; i < 256; i++) {
        table[i] = i;
        for (int bit = 0; bit < 8; bit++) table[i] = table[i] >> 1 ^ (0x82f63b78u & -(table[i] & 1));
    }
}

static uint32_t sum_up(const struct log *log, uint32_t before, struct str bytes) {
    uint32_t sum = ~before;
    for (size_t i = 0; i < bytes.len; i++) sum = sum >> 8 ^ log->table[(uint8_t)sum ^ (uint8_t)bytes.ptr[i]];
    return ~sum;
}

// --- records ------------------------------------------------------------------------------------------------

static int keep_entry(struct log *log, const struct entry *entry, struct err *err) {
    while (log->count > 0 && log->entries[log->count - 1].index >= entry->index) log->count--;
    if (log->count == log->capacity) {
        size_t capacity = log->capacity ? log->capacity * 2 : 1024;
        struct entry *more = realloc(log->entries, capacity * sizeof *more);
        if (!more) return err_set(err, ERR_MEMORY, "out of memory");
        log->entries = more;
        log->capacity = capacity;
    }
    log->entries[log->count++] = *entry;
    return 0;
}

// `message` is a part of the current view.
static struct entry read_entry(const struct log *log, struct file *file, struct str message, bool damaged) {
    struct proto_field field;
    struct entry entry = {.file = file, .damaged = damaged};
    struct str data = {0};
    uint64_t type = 0;
    while (proto_next(&message, &field) > 0) {
        if (field.field == 1) type = field.number;
        if (field.field == 2) entry.term = field.number;
        if (field.field == 3) entry.index = field.number;
        if (field.field == 4) data = field.bytes;
    }
    if (type == ENTRY_PLAIN && data.len > 0) {
        entry.at = log->window.at + (size_t)(data.ptr - log->window.bytes);
        entry.len = data.len;
    }
    if (damaged) entry.index = log->count > 0 ? log->entries[log->count - 1].index + 1 : 0;
    if (damaged) entry.term = 0;
    return entry;
}

struct record {
    uint64_t type;
    uint32_t checksum; // covers the data of all records up to and including this one
    struct str data;
    size_t end; // size of the record in bytes; 0 if unknown
};

// The next record starts at a multiple of 8 bytes.
static size_t padded_size(const struct record *record) {
    return (record->end + 7) / 8 * 8;
}

static uint64_t natural_at(const char *at) {
    uint64_t value = 0;
    for (unsigned i = 0; i < 8; i++) value |= (uint64_t)(uint8_t)at[i] << (8 * i);
    return value;
}

// Parses a record's fields up to and including the data, which is the last field.
static bool read_fields(struct str *message, struct record *record) {
    struct proto_field field;
    int more = 1;
    while (!record->data.ptr && (more = proto_next(message, &field)) > 0) {
        if (field.field == 1) record->type = field.number;
        if (field.field == 2) record->checksum = (uint32_t)field.number;
        if (field.field == 3) record->data = field.bytes;
    }
    return more >= 0 && record->type > 0 && record->type <= RECORD_LAST;
}

// Parses the record at the start of `rest`. Returns false if it is incomplete, and fills in the readable
// parts.
static bool read_record(struct str rest, struct record *record) {
    struct record own = {0};
    *record = own;
    if (rest.len < 8) return false;
    // The top byte holds the padding length.
    uint64_t length = natural_at(rest.ptr) & UINT64_C(0x00ffffffffffffff);
    struct str message = {rest.ptr + 8, (size_t)length};
    if (length > 0 && length <= rest.len - 8) {
        record->end = (size_t)(8 + length);
        if (read_fields(&message, record) && message.len == 0) return true;
    }
    // The record's length field may be damaged, so try parsing the record without it.
    message = (struct str){rest.ptr + 8, rest.len - 8};
    if (!read_fields(&message, &own) || !own.data.ptr) return false;
    own.end = (size_t)(message.ptr - rest.ptr);
    *record = own;
    return true;
}

static bool follows(const struct log *log, const struct record *record, uint32_t before) {
    return sum_up(log, before, record->data) == record->checksum;
}

// Finds the next readable record after the damaged one at `at`, and sets log->checksum to the checksum that it
// continues. Returns its offset, or the size of the file if there is none. A record is accepted if it continues the
// damaged record's stored or computed checksum. Otherwise two consecutive consistent records are needed, and the
// first is discarded.
static size_t find_next(struct log *log, struct file *file, size_t at, const struct record *damaged) {
    uint32_t has = sum_up(log, log->checksum, damaged->data);
    static const char zeros[SECTOR]; // etcd preallocates each file as 64 MB of zeros
    struct record next, after;
    for (struct str rest; (rest = view(log, file, at)).len >= 16;) {
        at += rest.len >= SECTOR && memcmp(rest.ptr, zeros, SECTOR) == 0 ? SECTOR - 8 : 8;
        if (!read_record(view(log, file, at), &next)) continue;
        log->checksum = follows(log, &next, has) ? has : damaged->checksum;
        if (follows(log, &next, log->checksum)) return at;
        log->checksum = next.checksum;
        size_t then = at + padded_size(&next);
        if (read_record(view(log, file, then), &after) && follows(log, &after, log->checksum)) return then;
    }
    return file->size;
}

// Detects a torn write. After a power failure, whole sectors of the last record are zero, or the file ends
// early. `rest` starts with the record, at `offset` in its file.
static bool is_torn(struct str rest, size_t offset, const struct record *record) {
    bool torn = record->end == 0;
    for (size_t at = 0; at < record->end && !torn;) {
        size_t next = at + SECTOR - (offset + at) % SECTOR;
        if (next > record->end) next = record->end;
        while (at < next && rest.ptr[at] == 0) at++;
        torn = at == next;
        at = next;
    }
    return torn;
}

static int take_file(struct log *log, struct file *file, struct err *err) {
    size_t at = 0;
    for (struct str rest; (rest = view(log, file, at)).len >= 8;) {
        struct record record;
        // The first record of a file carries the final checksum of the previous file.
        bool whole = read_record(rest, &record) &&
                     (record.type == RECORD_CHECKSUM || follows(log, &record, log->checksum));
        struct entry entry = read_entry(log, file, record.data, !whole);
        if (whole) {
            log->checksum = record.checksum;
            at += padded_size(&record);
        } else {
            bool torn = is_torn(rest, at, &record);
            at = find_next(log, file, at, &record);
            if (at >= file->size && torn) return 0; // A torn last record is a normal end of the log.
        }
        if ((record.type == RECORD_ENTRY || !whole) && keep_entry(log, &entry, err) != 0) return -1;
    }
    return 0;
}

// --- files --------------------------------------------------------------------------------------------------

static int is_log(const struct dirent *entry) {
    size_t len = strlen(entry->d_name);
    return len > 4 && strcmp(entry->d_name + len - 4, ".wal") == 0;
}

static DIR *open_folder(const char *directory) {
    char path[PATH_MOST];
    (void)snprintf(path, sizeof path, "%s/member/wal", directory);
    return opendir(path);
}

bool wal_exists(const char *directory) {
    DIR *folder = open_folder(directory);
    if (folder == NULL) return errno != ENOENT;
    const struct dirent *entry;
    errno = 0;
    while ((entry = readdir(folder)) != NULL && !is_log(entry)) continue; // NOLINT(concurrency-mt-unsafe)
    bool exists = entry != NULL || errno != 0;
    closedir(folder);
    return exists;
}

uint64_t wal_stamp(const char *directory) {
    uint64_t stamp = 0;
    struct stat stat;
    DIR *folder = open_folder(directory);
    if (folder == NULL) return 0;
    int fd = dirfd(folder);
    // NOLINTNEXTLINE(concurrency-mt-unsafe)
    for (const struct dirent *entry; fd >= 0 && (entry = readdir(folder)) != NULL;)
        if (is_log(entry) && fstatat(fd, entry->d_name, &stat, 0) == 0)
            stamp += (uint64_t)stat.st_mtim.tv_sec * 1000000000 + (uint64_t)stat.st_mtim.tv_nsec;
    closedir(folder);
    return stamp;
}

static int open_file(const char *directory, const char *name, struct file *file, struct err *err) {
    char path[PATH_MOST];
    struct stat stat;
    (void)snprintf(path, sizeof path, "%s/member/wal/%s", directory, name);
    file->fd = open(path, O_RDONLY | O_CLOEXEC);
    if (file->fd < 0 || fstat(file->fd, &stat) != 0) return err_system(err, errno, "cannot read %s", path);
    file->size = (size_t)stat.st_size;
    return 0;
}

static int open_all(struct log *log, const char *directory, struct err *err) {
    struct dirent **names = NULL;
    char path[PATH_MOST];
    (void)snprintf(path, sizeof path, "%s/member/wal", directory);
    int found = scandir(path, &names, is_log, alphasort), rc = 0;
    size_t count = found > 0 ? (size_t)found : 0;
    if (count > 0) log->files = calloc(count, sizeof *log->files);
    if (!log->files)
        rc = count > 0 ? err_set(err, ERR_MEMORY, "out of memory")
                       : err_set(err, ERR_ABSENT, "no etcd write-ahead log found in %s", path);
    for (size_t i = 0; i < count; i++) {
        if (log->files && rc == 0)
            rc = open_file(directory, names[i]->d_name, &log->files[log->file_count++], err);
        free(names[i]);
    }
    free((void *)names);
    return rc;
}

// --- decoding the logged requests --------------------------------------------------------------------------

// Parses a key of the form "log/MEMBER/SLOT".
static bool read_key(struct str key, struct wal_batch *batch) {
    const size_t prefix = 4, member = JOURNAL_MEMBER_SIZE - 1;
    if (key.len != prefix + member + 2 || memcmp(key.ptr, "log/", prefix) != 0 ||
        key.ptr[prefix + member] != '/')
        return false;
    memcpy(batch->member, key.ptr + prefix, member);
    batch->member[member] = '\0';
    batch->slot = (unsigned)(key.ptr[key.len - 1] - '0');
    return batch->slot < JOURNAL_SLOTS;
}

// Reads a transaction's condition on the version of a key of the replicated log ("log/..."), or on the log's ID. Ignores all
// other conditions.
static void read_condition(struct str message, struct str *key, uint64_t *version, struct str *identity) {
    struct proto_field field;
    struct str about = {0}, value = {0};
    uint64_t what = 0, number = 0;
    while (proto_next(&message, &field) > 0) {
        if (field.field == 2) what = field.number;
        if (field.field == 3) about = field.bytes;
        if (field.field == 4) number = field.number;
        if (field.field == 7) value = field.bytes;
    }
    if (str_equal_text(about, "herald/id")) *identity = value;
    if (what != 0 || about.len < 4 || memcmp(about.ptr, "log/", 4) != 0) return;
    *key = about;
    *version = number;
}

// Reads the key and value of the put operation that appends a batch of database changes to the replicated
// log.
static void read_deed(struct str message, struct str *key, struct str *value) {
    struct proto_field field, inner;
    while (proto_next(&message, &field) > 0) {
        if (field.field != DO_PUT) continue;
        while (proto_next(&field.bytes, &inner) > 0) {
            if (inner.field == 1) *key = inner.bytes;
            if (inner.field == 2) *value = inner.bytes;
        }
    }
}

// Decodes a batch of database changes from an entry of etcd's write-ahead log, or returns false if the entry
// holds something else. In a damaged entry, only the transaction's condition, which comes first, may be
// readable.
static bool read_batch(struct log *log, const struct entry *entry, struct wal_batch *batch) {
    struct proto_field field, part;
    uint64_t version = 0;
    if (entry->len == 0) return false;
    struct str request = view(log, entry->file, entry->at), expected = {0}, key = {0};
    if (request.len > entry->len) request.len = entry->len;
    *batch = (struct wal_batch){.term = entry->term};
    while (proto_next(&request, &field) > 0) {
        if (field.field != ASKED_TXN) continue;
        while (proto_next(&field.bytes, &part) > 0) {
            if (part.field == TXN_IF) read_condition(part.bytes, &expected, &version, &batch->identity);
            if (part.field == TXN_DO) read_deed(part.bytes, &key, &batch->bytes);
        }
    }
    batch->version = version + 1;
    if (entry->damaged) batch->bytes = batch->identity = (struct str){0};
    return expected.len > 0 && read_key(expected, batch) &&
           (entry->damaged || (str_equal(expected, key) && batch->bytes.len > 0));
}

int wal_read(const char *directory,
             int (*each)(void *context, const struct wal_batch *batch, struct err *err), void *context,
             struct err *err) {
    struct log log = {.window.bytes = malloc(WINDOW)};
    struct wal_batch batch;
    if (log.window.bytes == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    make_table(log.table);
    int rc = open_all(&log, directory, err);
    for (size_t i = 0; rc == 0 && i < log.file_count; i++) rc = take_file(&log, &log.files[i], err);
    for (size_t i = 0; rc == 0 && i < log.count; i++)
        if (read_batch(&log, &log.entries[i], &batch)) rc = each(context, &batch, err);
    if (rc == 0 && log.errnum != 0)
        rc = err_system(err, log.errnum, "cannot read etcd's log in %s", directory);
    for (size_t i = 0; i < log.file_count; i++)
        if (log.files[i].fd >= 0) close(log.files[i].fd);
    free(log.window.bytes);
    free(log.files);
    free(log.entries);
    return rc;
}
