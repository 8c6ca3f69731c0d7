// The files of a backup and its checksum. The input is what follows the database and the mark of the files.
//
// Unpacking must stay inside its folder, write no more than it reads, and leave nothing after it is cleared. The
// checksum must accept the input with its trailer however it is split, and refuse it if one bit differs.
#include "base/atomic_file.h"
#include "store/backup/restore_private.h"
#include "world.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static size_t staged_bytes(int staged) {
    struct stat file;
    size_t bytes = 0;
    DIR *listing = fdopendir(openat(staged, ".", O_RDONLY | O_DIRECTORY));
    check(listing != NULL);
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;)
        if (fstatat(staged, entry->d_name, &file, 0) == 0 && S_ISREG(file.st_mode))
            bytes += (size_t)file.st_size;
    closedir(listing);
    return bytes;
}

static void unpack(struct str bytes) {
    static struct restore_input input;
    char directory[] = "/dev/shm/herald-fuzz-XXXXXX";
    struct err err = {0};
    check(mkdtemp(directory) != NULL);
    const struct store_restore how = {.directory = directory};
    struct restore_files files = {
        .how = &how, .directory = open(directory, O_RDONLY | O_DIRECTORY), .folder = -1, .staged = -1};
    memset(&input.check, 0, sizeof input.check);
    input.how = &how;
    input.fd = memfd_create("backup", MFD_CLOEXEC);
    check(atomic_file_write_all(input.fd, bytes) == 0 && lseek(input.fd, 0, SEEK_SET) == 0);
    check(restore_files_unpack(&files, &input, &err) == 0 || err.code == ERR_INVALID);
    check(staged_bytes(files.staged) <= bytes.len);
    restore_files_clear(&files);
    close(input.fd);
    close(files.directory);
    check(rmdir(directory) == 0);
}

static int verify(struct str bytes, const char trailer[BACKUP_SEAL_SIZE], size_t step) {
    static struct backup_check checked;
    struct backup_summary summary;
    memset(&checked, 0, sizeof checked);
    for (size_t at = 0; at < bytes.len; at += step)
        backup_check_add(&checked,
                         (struct str){bytes.ptr + at, bytes.len - at < step ? bytes.len - at : step});
    backup_check_add(&checked, (struct str){trailer, BACKUP_SEAL_SIZE});
    return backup_check_end(&checked, &summary, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct backup_seal seal;
    const struct str bytes = {(const char *)data, size};
    char trailer[BACKUP_SEAL_SIZE];
    struct backup_list list;
    unpack(bytes);
    check(!backup_list_decode(bytes, &list) || strchr(list.folder, '/') == NULL);
    if (size < BACKUP_RECORD_SIZE) return 0;
    memset(&seal, 0, sizeof seal);
    backup_seal_add(&seal, bytes);
    backup_seal_end(&seal, trailer);
    check(verify(bytes, trailer, (size_t)data[0] + 1) == 1);
    trailer[data[1] % BACKUP_SEAL_SIZE] ^= 1;
    check(verify(bytes, trailer, size) != 1);
    return 0;
}
