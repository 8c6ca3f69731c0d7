// Files of the user's own.
#include "cli/local/place.h"

#include "base/config_syntax.h"
#include "base/secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCAL_UNIT "/usr/local/lib/systemd/system/herald.service" // systemd prefers it to the package's unit.

static const char *home(void) {
    const char *home = getenv("HOME");
    if (home && home[0] == '/') return home;
    const struct passwd *entry = getpwuid(getuid());
    return entry && entry->pw_dir && entry->pw_dir[0] == '/' ? entry->pw_dir : NULL;
}

static int make_directories(char *path, struct err *err) {
    for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        int failed = mkdir(path, 0700) != 0 && errno != EEXIST;
        if (failed) err_system(err, errno, "cannot create %s", path);
        *slash = '/';
        if (failed) return -1;
    }
    return 0;
}

static int path_of(const char *variable, const char *fallback, const char *name, int make,
                   char path[PLACE_MAX], struct err *err) {
    const char *base = getenv(variable);
    int len = -1;
    if (base && base[0] == '/')
        len = snprintf(path, PLACE_MAX, "%s/herald/%s", base, name);
    else if (home())
        len = snprintf(path, PLACE_MAX, "%s/%s/herald/%s", home(), fallback, name);
    if (len < 0) return err_set(err, ERR_ABSENT, "cannot find the home directory; set HOME");
    if (len >= PLACE_MAX) return err_set(err, ERR_INVALID, "the path of the home directory is too long");
    return make ? make_directories(path, err) : 0;
}

int place_config(const char *name, int make, char path[PLACE_MAX], struct err *err) {
    return path_of("XDG_CONFIG_HOME", ".config", name, make, path, err);
}
int place_state(const char *name, int make, char path[PLACE_MAX], struct err *err) {
    return path_of("XDG_STATE_HOME", ".local/state", name, make, path, err);
}

// Reads a path as the service does: relative to /, and literally if a file has the quotes or comment in its name.
static bool read_path(struct str written, char path[PLACE_MAX]) {
    path[0] = '/';
    if (!str_copy(written, path + 1, PLACE_MAX - 1)) return false;
    if (access(path, F_OK) != 0) (void)config_unquote(path + 1);
    if (path[1] == '/') memmove(path, path + 1, strlen(path));
    return path[1] != '\0';
}

// Other errors in the file do not matter here, because `herald status` must be able to report them.
static int service_data(char path[PLACE_MAX], struct err *err) {
    const char *file =
        access(LOCAL_UNIT, F_OK) == 0 ? "/usr/local/etc/herald/herald.conf" : "/etc/herald/herald.conf";
    char named[PLACE_MAX];
    struct buf bytes = {0};
    struct err why = {0};
    int rc = 0;
    (void)str_copy(STR(PLACE_SERVICE), path, PLACE_MAX);
    if (atomic_file_read(file, false, &bytes, &why) != 0 && why.code != ERR_ABSENT)
        rc = err_set(err, why.code, "%s; name the data directory with --data DIR", why.text);
    struct str text = buf_str(&bytes), written;
    for (bool is_first = true; rc == 0 && config_take_option(&text, "data", &written); is_first = false) {
        if (read_path(written, named) && (is_first || strcmp(named, path) == 0))
            (void)str_copy(str_of(named), path, PLACE_MAX);
        else
            rc = err_set(err, ERR_INVALID, "%s: data must name one directory; correct it, or use --data DIR",
                         file);
    }
    buf_wipe(&bytes);
    return rc;
}

int place_data(int make, char path[PLACE_MAX], struct err *err) {
    if (getuid() == 0) return service_data(path, err);
    if (place_state("", make, path, err) != 0) return -1;
    path[strlen(path) - 1] = '\0'; // "herald/"
    return 0;
}

bool place_has_service(void) {
    return access("/usr/lib/systemd/system/herald.service", F_OK) == 0 || access(LOCAL_UNIT, F_OK) == 0 ||
           access("/etc/systemd/system/herald.service", F_OK) == 0;
}

bool place_is_of_service(const char *directory) {
    struct stat given, service;
    char data[PLACE_MAX];
    if (!place_has_service() || service_data(data, NULL) != 0) return false;
    return strcmp(directory, data) == 0 || (stat(directory, &given) == 0 && stat(data, &service) == 0 &&
                                            given.st_dev == service.st_dev && given.st_ino == service.st_ino);
}

const char *place_start_advice(void) {
    return place_has_service() ? "check the service with systemctl status herald"
                               : "start a server with heraldd";
}

void place_say_failure(const char *directory, const struct err *err) {
    say("%s", err->text);
    if (err->code == ERR_BUSY && place_is_of_service(directory))
        say("to stop the service, run: systemctl stop herald.socket herald");
}

static int check_mode(int fd, const char *path, struct err *err) {
    struct stat stat;
    if (fstat(fd, &stat) != 0) return err_system(err, errno, "cannot access %s", path);
    if (!S_ISREG(stat.st_mode) || !(stat.st_mode & 077) || secret_file_is_managed(path, &stat))
        return 0; // a pipe is as private as its maker makes it
    return err_set(err, ERR_INVALID, "other users can read %s; run: chmod 600 %s", path, path);
}

int place_read(const char *path, size_t most, int secret, struct buf *out, struct err *err) {
    size_t start = out->len;
    int status = -1, fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT) return err_set(err, ERR_ABSENT, "%s does not exist", path);
    if (fd < 0) return err_system(err, errno, "cannot read %s", path);
    if (secret && check_mode(fd, path, err)) goto out;
    for (;;) {
        if (buf_reserve(out, 4096)) {
            err_set(err, ERR_MEMORY, "out of memory");
            goto out;
        }
        ssize_t got = read(fd, out->data + out->len, out->cap - out->len);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) err_system(err, errno, "cannot read %s", path);
        if (got <= 0) {
            status = (int)got;
            break;
        }
        out->len += (size_t)got;
        if (out->len - start <= most) continue;
        err_set(err, ERR_INVALID, "%s is longer than %zu bytes", path, most);
        break;
    }
out:
    if (status) buf_truncate(out, start);
    close(fd);
    return status;
}

static int replace(const char *path, struct str text, bool hasty, struct err *err) {
    struct atomic_file whole;
    if (place_begin(&whole, path, NULL, err) != 0) return -1;
    whole.hasty = hasty;
    atomic_file_piece(&whole, text);
    return atomic_file_commit(&whole, err);
}

int place_write(const char *path, struct str text, struct err *err) {
    return replace(path, text, false, err);
}
int place_note(const char *path, struct str text, struct err *err) {
    return replace(path, text, true, err);
}

// --- what commands remember -------------------------------------------------------------------------------

#define REMEMBERED_MOST (1u << 20) // bytes

static int find(enum place place, const char *name, int make, char path[PLACE_MAX], struct err *err) {
    return (place == PLACE_CONFIG ? place_config : place_state)(name, make, path, err);
}

int place_load(enum place place, const char *name, struct buf *text, struct err *err) {
    char path[PLACE_MAX];
    struct err fault = {0};
    if (find(place, name, 0, path, NULL) != 0 || place_read(path, REMEMBERED_MOST, 1, text, &fault) == 0 ||
        fault.code == ERR_ABSENT || place == PLACE_STATE)
        return 0;
    if (err) *err = fault;
    return -1;
}

// A lock, to be closed; it waits for others.
static int lock(const char *path, struct err *err) {
    char beside[PLACE_MAX + 8];
    snprintf(beside, sizeof beside, "%s.lock", path);
    int fd = open(beside, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0 && flock(fd, LOCK_EX) == 0) return fd;
    err_system(err, errno, "cannot lock %s", beside);
    if (fd >= 0) close(fd);
    return -1;
}

int place_edit(enum place place, const char *name,
               int (*edit)(void *context, struct str old, struct buf *fresh), void *context,
               struct err *err) {
    char path[PLACE_MAX];
    struct buf old = {0}, fresh = {0};
    int locked = find(place, name, 1, path, err) == 0 ? lock(path, err) : -1;
    if (locked < 0) return -1;
    int status = place_load(place, name, &old, err);
    if (status == 0 && edit(context, buf_str(&old), &fresh) != 0)
        status = err_set(err, ERR_MEMORY, "out of memory");
    if (status == 0 && !str_equal(buf_str(&old), buf_str(&fresh)))
        status = replace(path, buf_str(&fresh), place == PLACE_STATE, err);
    close(locked);
    buf_wipe(&old);
    buf_wipe(&fresh);
    return status;
}
