// Replaces files that others read too, and writes the output files of commands. See place.h.
#include "cli/local/place.h"

#include "store/backup/server_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

// --- what is written in a file's place ------------------------------------------------------------------

#define LINKS_MOST 40

// A user who may write to one of the parent directories could replace it with a link.
static int check_directories(const char *target, struct err *err) {
    char directory[PLACE_MAX + 8], real[PLACE_MAX];
    struct stat stat;
    (void)snprintf(directory, sizeof directory, "%s", target);
    char *slash = strrchr(directory, '/');
    if (slash) slash[slash == directory] = '\0';
    if (!realpath(slash ? directory : ".", real))
        return err_system(err, errno, "cannot follow the symbolic link to %s", target);
    for (char *end;; *end = '\0') {
        if (lstat(real[0] ? real : "/", &stat) != 0) return err_system(err, errno, "cannot access %s", real);
        if (stat.st_uid != 0 || (stat.st_mode & 022 && !(stat.st_mode & S_ISVTX)))
            return err_set(err, ERR_INVALID,
                           "refusing to follow the symbolic link %s as root, because other users can write "
                           "to %s; run this as the owner",
                           target, real);
        end = strrchr(real, '/');
        if (!end || !real[0]) return 0;
    }
}

static int follow(const char *path, char target[PLACE_MAX], struct err *err) {
    char to[PLACE_MAX], from[PLACE_MAX];
    struct stat link;
    bool fits = str_copy(str_of(path), target, PLACE_MAX);
    for (int links = 0; fits; links++) {
        if (lstat(target, &link) != 0 || !S_ISLNK(link.st_mode))
            return links > 0 && geteuid() == 0 ? check_directories(target, err) : 0;
        if (link.st_uid != 0 && link.st_uid != geteuid())
            return err_set(err, ERR_INVALID,
                           "refusing to follow the symbolic link %s, which another user created; remove it",
                           target);
        ssize_t len = readlink(target, to, sizeof to - 1);
        if (len < 0 || links == LINKS_MOST)
            return err_system(err, len < 0 ? errno : ELOOP, "cannot follow the symbolic link %s", path);
        to[len] = '\0';
        (void)str_copy(str_of(target), from, sizeof from);
        const char *slash = strrchr(from, '/');
        int folder = to[0] == '/' || !slash ? 0 : (int)(slash - from) + 1;
        fits = snprintf(target, PLACE_MAX, "%.*s%s", folder, from, to) < PLACE_MAX;
    }
    return err_set(err, ERR_INVALID, "%s: the path is too long", path);
}

// Services are often ended for trying (systemd's @privileged): then it is a child that ends.
static bool give(int fd, uid_t user, gid_t group) {
    int status = -1;
    pid_t child = fork();
    if (child == 0) _exit(fchown(fd, user, group) != 0);
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) continue;
    return status == 0;
}

// The new file gets what the old one has, as far as we may give it: nobody else can read it.
static void resemble(int fresh, int old, bool secret) {
    static const char list[] = "system.posix_acl_access";
    char rights[4096];
    struct stat was, is;
    if (fstat(old, &was) != 0 || fstat(fresh, &is) != 0) return;
    bool grouped = was.st_gid == is.st_gid;
    if (was.st_uid != is.st_uid || !grouped)
        grouped = give(fresh, was.st_uid, was.st_gid) || grouped || give(fresh, (uid_t)-1, was.st_gid);
    if (secret) return; // 0600
    ssize_t len = fgetxattr(old, list, rights, sizeof rights);
    if (len < 0 && errno == ERANGE) grouped = false;
    // With a list, the group's mode is what all that are named in it may do at most: alone it would say too much.
    if (len > 0 && (!grouped || fsetxattr(fresh, list, rights, (size_t)len, 0) != 0)) grouped = false;
    (void)fchmod(fresh, was.st_mode & (grouped ? 0777 : 0707));
}

int place_begin(struct atomic_file *whole, const char *path, const char *fresh, struct err *err) {
    char target[PLACE_MAX], beside[PLACE_MAX];
    if (server_files_protect(path, err) != 0 || follow(path, target, err) != 0) return -1;
    const char *name = fresh ? strrchr(fresh, '/') : NULL, *slash = strrchr(target, '/');
    if (name && slash && strcmp(path, target) != 0) {
        int len = snprintf(beside, sizeof beside, "%.*s%s", (int)(slash - target), target, name);
        if (len >= PLACE_MAX) return err_set(err, ERR_INVALID, "%s: the path is too long", path);
        fresh = beside;
    }
    return atomic_file_begin(whole, target, fresh, err);
}

// --- unless it is the same --------------------------------------------------------------------------------

// Reads until the piece is full, or the file is over.
static ssize_t read_piece(int fd, char *piece, size_t size, off_t at) {
    size_t have = 0;
    while (have < size) {
        ssize_t got = pread(fd, piece + have, size - have, at + (off_t)have);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return -1;
        if (got == 0) break;
        have += (size_t)got;
    }
    return (ssize_t)have;
}

static bool are_same(int one, int other) {
    char pieces[2][16384];
    for (off_t at = 0;;) {
        ssize_t got = read_piece(one, pieces[0], sizeof pieces[0], at);
        if (got < 0 || read_piece(other, pieces[1], sizeof pieces[1], at) != got) return false;
        if (memcmp(pieces[0], pieces[1], (size_t)got) != 0) return false;
        if (got < (ssize_t)sizeof pieces[0]) return true;
        at += got;
    }
}

// Who could read the old one can read the new one. True: they are the same.
static bool is_same(struct atomic_file *whole) {
    struct stat old, fresh;
    bool same = false;
    int fd = open(whole->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) return false;
    if (fstat(fd, &old) == 0 && S_ISREG(old.st_mode) && fstat(whole->fd, &fresh) == 0) {
        same = old.st_size == fresh.st_size && are_same(fd, whole->fd);
        if (!same) resemble(whole->fd, fd, false);
    }
    close(fd);
    return same;
}

// True: it is to be put in its place. Otherwise it is over, and `status` says how.
static bool is_news(struct atomic_file *whole, int *status, struct err *err) {
    bool hasty = whole->hasty;
    whole->hasty = true; // what is to be compared need not be on the disk
    *status = atomic_file_sync(whole, err);
    whole->hasty = hasty;
    if (*status == 0 && !is_same(whole)) return true;
    atomic_file_drop(whole);
    return false;
}

int place_commit(struct atomic_file *whole, bool *changed, struct err *err) {
    int status;
    *changed = is_news(whole, &status, err);
    return *changed ? atomic_file_commit(whole, err) : status;
}

// Exchanges the new file and what lies in its place, if anything does. There is a file at any moment, but for file systems that
// know neither this nor links.
static bool exchange(const char *fresh, const char *place, bool *displaced) {
    char old[PLACE_MAX + 8];
    do {
        *displaced = renameat2(AT_FDCWD, fresh, AT_FDCWD, place, RENAME_EXCHANGE) == 0;
        if (*displaced) return true;
        if (errno == ENOENT && renameat2(AT_FDCWD, fresh, AT_FDCWD, place, RENAME_NOREPLACE) == 0)
            return true;
    } while (errno == EEXIST); // somebody has just made one
    (void)snprintf(old, sizeof old, "%s.old", fresh);
    (void)unlink(old);
    *displaced = link(place, old) == 0 || rename(place, old) == 0;
    if (rename(fresh, place) == 0) return !*displaced || rename(old, fresh) == 0;
    int why = errno;
    if (*displaced) (void)rename(old, place);
    *displaced = false;
    errno = why;
    return false;
}

int place_swap(struct atomic_file *whole, bool *changed, bool *displaced, struct err *err) {
    int status;
    *displaced = false;
    *changed = is_news(whole, &status, err);
    if (!*changed) return status;
    status = atomic_file_sync(whole, err);
    if (status == 0 &&
        (!exchange(whole->fresh, whole->path, displaced) || atomic_file_sync_name(whole->path) != 0))
        status = err_system(err, errno, "cannot write %s", whole->path);
    (void)close(whole->fd);
    buf_free(&whole->pending);
    if (status != 0 && !*displaced) (void)unlink(whole->fresh);
    return status;
}

// --- what a command writes --------------------------------------------------------------------------------

bool place_is_permitted(const char *path) {
    struct err err = {0};
    if (server_files_protect(path, &err) == 0) return true;
    say("%s", err.text);
    return false;
}

enum exits place_output(struct atomic_file *whole, const char *path) {
    struct err err = {0};
    struct stat there;
    *whole = (struct atomic_file){.fd = STDOUT_FILENO};
    if (!path || strcmp(path, "-") == 0) return EXIT_DONE;
    if (strlen(path) > PLACE_MAX) {
        say("%s: the path is too long", path);
        return EXIT_USAGE;
    }
    if (stat(path, &there) == 0 && !S_ISREG(there.st_mode)) { // it would be replaced: /dev/null, too
        say("%s is not a regular file; use - for standard output", path);
        return EXIT_USAGE;
    }
    if (place_begin(whole, path, NULL, &err) == 0) return EXIT_DONE;
    say("%s", err.text);
    return EXIT_REFUSED;
}

enum exits place_deliver(struct atomic_file *whole, bool secret, enum exits outcome) {
    struct err err = {0};
    if (!whole->path[0]) return outcome;
    if (outcome != EXIT_DONE) {
        atomic_file_drop(whole);
        return outcome;
    }
    int old = open(whole->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (old >= 0) {
        resemble(whole->fd, old, secret);
        close(old);
    }
    if (atomic_file_commit(whole, &err) == 0) return outcome;
    say("%s", err.text);
    return EXIT_REFUSED;
}
