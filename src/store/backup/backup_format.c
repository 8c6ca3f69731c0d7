// Encodes, decodes and verifies the parts of a backup. See backup_format.h.
#include "store/backup/backup_format.h"

#include "store/files/file_bytes.h"
#include "wire/file_change.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NUMBER_SIZE   8u
#define SUMMARY_MARK  "herald files end" // It is not a random UUID, so no file has this ID.
#define PAGE_SIZE_MIN 512u               // A database consists of whole pages.

static uint64_t read_number(const char *bytes, size_t len) {
    uint64_t number = 0;
    for (size_t i = 0; i < len; i++) number = number << 8 | (uint8_t)bytes[i];
    return number;
}

static void write_number(uint64_t number, char bytes[NUMBER_SIZE]) {
    for (unsigned i = 0; i < NUMBER_SIZE; i++) bytes[i] = (char)(number >> (56 - 8 * i));
}

uint64_t backup_database_size(const char head[BACKUP_HEAD_SIZE]) {
    uint64_t page_size = read_number(head + 16, 2);
    return (page_size == 1 ? 65536 : page_size) * read_number(head + 28, 4);
}

// --- uploaded files ------------------------------------------------------------------------------------------

static void encode(const void *name, uint64_t first, uint64_t second, char bytes[BACKUP_RECORD_SIZE]) {
    memcpy(bytes, name, BACKUP_MARK_SIZE);
    write_number(first, bytes + 16);
    write_number(second, bytes + 24);
}

void backup_record_encode(const struct backup_record *record, char bytes[BACKUP_RECORD_SIZE]) {
    encode(record->id.bytes, record->size, record->crc, bytes);
}

void backup_summary_encode(const struct backup_summary *summary, char bytes[BACKUP_RECORD_SIZE]) {
    encode(SUMMARY_MARK, summary->saved, summary->missing, bytes);
}

bool backup_record_decode(const char bytes[BACKUP_RECORD_SIZE], struct backup_record *record) {
    uint64_t crc = read_number(bytes + 24, 8);
    *record = (struct backup_record){.size = read_number(bytes + 16, 8), .crc = (uint32_t)crc};
    memcpy(record->id.bytes, bytes, sizeof record->id.bytes);
    return memcmp(bytes, SUMMARY_MARK, BACKUP_MARK_SIZE) != 0 && record->size > 0 &&
           record->size <= FILE_SIZE_MAX && crc <= UINT32_MAX;
}

bool backup_summary_decode(const char bytes[BACKUP_RECORD_SIZE], struct backup_summary *summary) {
    if (memcmp(bytes, SUMMARY_MARK, BACKUP_MARK_SIZE) != 0) return false;
    *summary = (struct backup_summary){read_number(bytes + 16, 8), read_number(bytes + 24, 8)};
    return true;
}

void backup_record_name(const struct backup_record *record, char name[BACKUP_RECORD_NAME_SIZE]) {
    char id[UUID_TEXT_SIZE];
    uuid_format(&record->id, id);
    (void)snprintf(name, BACKUP_RECORD_NAME_SIZE, "%s-%" PRIu64 "-%08" PRIx32, id, record->size, record->crc);
}

bool backup_record_parse_name(struct str name, struct backup_record *record) {
    char text[BACKUP_RECORD_NAME_SIZE], *end;
    if (name.len < UUID_TEXT_SIZE || !str_copy(name, text, sizeof text) ||
        !uuid_parse((struct str){text, UUID_TEXT_SIZE - 1}, &record->id))
        return false;
    record->size = strtoull(text + UUID_TEXT_SIZE, &end, 10);
    if (*end != '-') return false;
    record->crc = (uint32_t)strtoul(end + 1, NULL, 16);
    backup_record_name(record, text);
    return str_equal_text(name, text);
}

// --- the list of a shared backup -----------------------------------------------------------------------------

int backup_list_encode(const struct backup_list *list, struct buf *out) {
    char crc[NUMBER_SIZE];
    const struct str folder = {list->folder, BACKUP_FOLDER_SIZE};
    write_number(file_crc_add(file_crc_add(0, folder), list->records), crc);
    if (buf_append_text(out, BACKUP_LIST_MARK) != 0 || buf_append_str(out, folder) != 0 ||
        buf_append_str(out, list->records) != 0)
        return -1;
    return buf_append(out, crc, sizeof crc);
}

static bool is_folder_name(const char name[BACKUP_FOLDER_SIZE]) {
    const size_t prefix = strlen(BACKUP_FOLDER_PREFIX);
    return name[BACKUP_FOLDER_SIZE - 1] == '\0' && strncmp(name, BACKUP_FOLDER_PREFIX, prefix) == 0 &&
           name[prefix + strspn(name + prefix, "0123456789abcdef-")] == '\0';
}

bool backup_list_decode(struct str bytes, struct backup_list *list) {
    struct backup_record record;
    if (bytes.len < BACKUP_FOLDER_SIZE + NUMBER_SIZE) return false;
    bytes.len -= NUMBER_SIZE;
    *list = (struct backup_list){bytes.ptr, {bytes.ptr + BACKUP_FOLDER_SIZE, bytes.len - BACKUP_FOLDER_SIZE}};
    if (!is_folder_name(list->folder) || list->records.len % BACKUP_RECORD_SIZE != 0) return false;
    for (size_t at = 0; at < list->records.len; at += BACKUP_RECORD_SIZE) {
        const char *encoded = list->records.ptr + at;
        if (!backup_record_decode(encoded, &record) ||
            (at > 0 && memcmp(encoded - BACKUP_RECORD_SIZE, encoded, BACKUP_RECORD_SIZE) >= 0))
            return false;
    }
    return file_crc_add(0, bytes) == read_number(bytes.ptr + bytes.len, NUMBER_SIZE);
}

// --- the checksum --------------------------------------------------------------------------------------------

static void digest_block(struct backup_seal *seal) {
    struct secret_key before;
    memcpy(before.bytes, seal->digest.bytes, sizeof before.bytes);
    secret_digest(&before, (struct str){seal->block, seal->len}, &seal->digest);
    seal->len = 0;
}

void backup_seal_add(struct backup_seal *seal, struct str bytes) {
    for (size_t at = 0; at < bytes.len;) {
        size_t len = bytes.len - at < BACKUP_BLOCK - seal->len ? bytes.len - at : BACKUP_BLOCK - seal->len;
        memcpy(seal->block + seal->len, bytes.ptr + at, len);
        seal->len += len;
        at += len;
        if (seal->len == BACKUP_BLOCK) digest_block(seal);
    }
}

void backup_seal_end(struct backup_seal *seal, char trailer[BACKUP_SEAL_SIZE]) {
    if (seal->len > 0) digest_block(seal);
    const struct str mark = STR(BACKUP_SEAL_MARK);
    memcpy(trailer, mark.ptr, mark.len);
    memcpy(trailer + BACKUP_MARK_SIZE, seal->digest.bytes, sizeof seal->digest.bytes);
}

// The latest bytes wait in `tail`, because they may be the summary and the trailer.
void backup_check_add(struct backup_check *check, struct str bytes) {
    if (bytes.len == 0) return;
    for (size_t i = 0; check->size + i < BACKUP_HEAD_SIZE && i < bytes.len; i++)
        check->head[check->size + i] = bytes.ptr[i];
    check->size += bytes.len;
    size_t fresh = bytes.len < sizeof check->tail ? bytes.len : sizeof check->tail;
    size_t kept = check->tail_len < sizeof check->tail - fresh ? check->tail_len : sizeof check->tail - fresh;
    backup_seal_add(&check->seal, (struct str){check->tail, check->tail_len - kept});
    backup_seal_add(&check->seal, (struct str){bytes.ptr, bytes.len - fresh});
    memmove(check->tail, check->tail + check->tail_len - kept, kept);
    memcpy(check->tail + kept, bytes.ptr + bytes.len - fresh, fresh);
    check->tail_len = kept + fresh;
}

int backup_check_end(struct backup_check *check, struct backup_summary *summary, struct err *err) {
    char expected[BACKUP_SEAL_SIZE];
    const char *trailer = check->tail + BACKUP_RECORD_SIZE;
    *summary = (struct backup_summary){0};
    if (check->tail_len < sizeof check->tail) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    if (memcmp(trailer, BACKUP_SEAL_MARK, BACKUP_MARK_SIZE) != 0)
        return check->size % PAGE_SIZE_MIN == 0 ? 0 : err_set(err, ERR_INVALID, BACKUP_INVALID);
    backup_seal_add(&check->seal, (struct str){check->tail, BACKUP_RECORD_SIZE});
    backup_seal_end(&check->seal, expected);
    if (memcmp(trailer, expected, sizeof expected) != 0) return err_set(err, ERR_INVALID, BACKUP_INVALID);
    if (check->size - sizeof check->tail > backup_database_size(check->head))
        (void)backup_summary_decode(check->tail, summary);
    return 1;
}
