// The record of damaged files. See damaged_files.h.
#include "store/files/damaged_files.h"

#include "base/atomic_file.h"
#include "store/files/file_bytes.h"
#include "store/files/missing_files.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define RECORD       "%s/damaged_files"
#define RECORD_BYTES ((size_t)10000 * UUID_TEXT_SIZE) // It stays below ATOMIC_FILE_MAX.

void damaged_files_load(const char *directory, struct buf *saved) {
    char path[FILE_PATH_SIZE];
    struct uuid id;
    (void)snprintf(path, sizeof path, RECORD, directory);
    if (atomic_file_read(path, false, saved, NULL) != 0) return;
    for (size_t at = 0; at + UUID_TEXT_SIZE <= saved->len; at += UUID_TEXT_SIZE)
        if (uuid_parse((struct str){saved->data + at, UUID_TEXT_SIZE - 1}, &id))
            (void)missing_files_report(&id);
}

static int list_ids(struct buf *text) {
    struct buf copies = {0};
    char id[UUID_TEXT_SIZE];
    int rc = missing_files_copy(&copies);
    const struct missing_file *entries = (const struct missing_file *)copies.data;
    for (size_t i = 0; rc == 0 && i < copies.len / sizeof *entries && text->len < RECORD_BYTES; i++) {
        uuid_format(&entries[i].id, id);
        rc = buf_printf(text, "%s\n", id);
    }
    buf_free(&copies);
    return rc;
}

static int write_record(const char *directory, struct str text, struct err *err) {
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, RECORD, directory);
    if (text.len > 0) return atomic_file_write(path, 0600, text, err);
    return unlink(path) == 0 || errno == ENOENT ? 0 : err_system(err, errno, "cannot remove %s", path);
}

int damaged_files_save(const char *directory, struct buf *saved, struct err *err) {
    struct buf text = {0};
    int rc = list_ids(&text) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
    if (rc == 0 && !str_equal(buf_str(&text), buf_str(saved)))
        rc = write_record(directory, buf_str(&text), err);
    buf_free(rc == 0 ? saved : &text);
    if (rc == 0) *saved = text;
    return rc;
}
