// Gives the files that a restore keeps to the owner of the data directory. See restore_private.h.
//
// That owner controls the directory's entries, so root gives away nothing that a symbolic or hard link leads to.
#include "store/backup/restore_private.h"

#include "store/files/staged_files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

// Returns true if the entry is absent, or has the right owner afterwards.
static bool give_entry(int folder, const char *name, const struct stat *owner) {
    struct stat found;
    if (fstatat(folder, name, &found, 0) != 0) return errno == ENOENT;
    if (found.st_uid == owner->st_uid) return true;
    int fd = openat(folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return false;
    bool is_given = fstat(fd, &found) == 0 &&
                    (S_ISDIR(found.st_mode) || (S_ISREG(found.st_mode) && found.st_nlink == 1)) &&
                    fchownat(fd, "", owner->st_uid, owner->st_gid, AT_EMPTY_PATH) == 0;
    close(fd);
    return is_given;
}

// This includes the files that the database does not name, because another backup may need them.
static bool give_uploads(int directory, const struct stat *owner) {
    char name[UUID_TEXT_SIZE];
    struct stat found;
    struct uuid id;
    int more, fd = openat(directory, FILES_FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return errno == ENOENT;
    DIR *listing = fstat(fd, &found) == 0 && found.st_uid == owner->st_uid ? fdopendir(fd) : NULL;
    if (listing == NULL) {
        close(fd);
        return false;
    }
    bool are_given = give_entry(fd, STAGING_SNAPSHOT, owner) && give_entry(fd, STAGING_REPAIR, owner);
    while ((more = file_folder_next(listing, &id)) == 1) {
        uuid_format(&id, name);
        are_given &= give_entry(fd, name, owner);
    }
    closedir(listing);
    return are_given && more == 0;
}

bool restore_owner_set(int directory) {
    static const char *const kept[] = {FILES_FOLDER,     "node.id",       "server.id",      "unnamed_files",
                                       "invitations",    "problems",      "reel",           "neighbours",
                                       "server_secret",  "damaged_files", "backup_volume",  "last_running",
                                       "signup_summary", "registrations", "imported_files", "sign_outs"};
    struct stat owner;
    bool are_given = true;
    if (fstat(directory, &owner) != 0) return false;
    if (owner.st_uid == 0) return true; // A server that runs as root can read every file.
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++)
        are_given &= give_entry(directory, kept[i], &owner);
    for (size_t i = 0; i < STORE_PAPERS; i++) are_given &= give_entry(directory, store_papers[i], &owner);
    return give_uploads(directory, &owner) && are_given;
}
