// This server's persistent id and sequence numbers. See server_id.h.
#include "stream/links/server_id.h"

#include "base/atomic_file.h"
#include "base/log.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_MOST  4096
#define PLACE_SIZE SERVER_PLACE_SIZE

bool server_id_place(const char *directory, char place[SERVER_PLACE_SIZE]) {
    char path[PATH_MOST];
    struct statx status;
    if (snprintf(path, sizeof path, "%s/lock", directory) >= (int)sizeof path) return false;
    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &status) != 0) return false;
    if ((status.stx_mask & STATX_BTIME) == 0) return false;
    snprintf(place, PLACE_SIZE, "%" PRIu64 ".%" PRId64 ".%" PRIu32, (uint64_t)status.stx_ino,
             (int64_t)status.stx_btime.tv_sec, (uint32_t)status.stx_btime.tv_nsec);
    return true;
}

#define LINKED    "linked\n"
#define ENDED     "ended "
#define STAMP     "stamp "
#define LINE_SIZE 256

// Writes the STAMP line, which holds the time of the lock file's last status change. Restoring files from a
// copy cannot set that time back. If `renew` is set, the time is advanced first.
static bool stamp_of(const char *directory, bool renew, char stamp[PLACE_SIZE]) {
    char path[PATH_MOST];
    struct stat status;
    snprintf(path, sizeof path, "%s/lock", directory);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false;
    bool done = (!renew || (futimens(fd, NULL) == 0 && fsync(fd) == 0)) && fstat(fd, &status) == 0;
    close(fd);
    if (done)
        snprintf(stamp, PLACE_SIZE, STAMP "%" PRId64 ".%09ld\n", (int64_t)status.st_ctim.tv_sec,
                 status.st_ctim.tv_nsec);
    return done;
}

// Returns true if `text`, the contents of server.id, was put back from an earlier copy.
static bool was_restored(const char *directory, struct str text) {
    char stamp[PLACE_SIZE];
    const char *saved = memmem(text.ptr, text.len, STAMP, sizeof STAMP - 1);
    return saved != NULL && stamp_of(directory, false, stamp) &&
           memmem(text.ptr, text.len, stamp, strlen(stamp)) == NULL;
}

// Parses the file. Its first line is "ID PLACE NUMBER". A STAMP line, a LINKED line and an ENDED line with a
// number may follow.
static bool ident_parse(struct str text, const char *place, int64_t wall_ms, struct server_id *ident) {
    char line[LINE_SIZE], was[PLACE_SIZE];
    uint64_t last;
    if (!str_copy(text, line, sizeof line)) return false;
    if (sscanf(line, "%26s %63s %" SCNu64, ident->id, was, &last) != 3) return false;
    if (strlen(ident->id) != SECRET_TOKEN_SIZE - 1 || strcmp(was, place) != 0) return false;
    if (last > INT64_MAX - 2 * SERVER_ID_STEP) return false;
    // The run number (the upper half of this process's sequence numbers) comes from the wall clock. It must
    // exceed the previous one even if the clock was set back or the restart was immediate. If the previous
    // process did not count from position 1, which only early releases did, it may have overflowed into the next run
    // number, so skip that number too.
    uint64_t run = (wall_ms > 0 ? (uint64_t)wall_ms * 1000 : 0) / SERVER_ID_STEP;
    uint64_t next = last / SERVER_ID_STEP + (last % SERVER_ID_STEP > 1 ? 2 : 1);
    ident->before = last;
    ident->linked = strstr(line, "\n" LINKED) != NULL;
    const char *ended = strstr(line, "\n" ENDED);
    if (ended == NULL || sscanf(ended, "\n" ENDED "%" SCNu64 "\n", &ident->ended) != 1) ident->ended = 0;
    ident->first = (run > next ? run : next) * SERVER_ID_STEP + 1;
    return true;
}

static void ident_new(struct server_id *ident) {
    secret_token(ident->id);
    ident->first = 1;
    ident->linked = false;
    ident->before = ident->ended = 0;
}

static void ident_add(const char *directory, struct str line) {
    char path[PATH_MOST];
    snprintf(path, sizeof path, "%s/" SERVER_ID_FILE, directory);
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd < 0) return; // without the file, each start gets a new id anyway
    if (write(fd, line.ptr, line.len) < 0)
        log_debug(L_MSG("cannot update the server id file"), L_STR("path", path));
    close(fd);
}

void server_id_take(const char *directory, int64_t wall_ms, struct server_id *ident) {
    char path[PATH_MOST], place[PLACE_SIZE], stamp[PLACE_SIZE], line[SECRET_TOKEN_SIZE + PLACE_SIZE + 32];
    struct buf bytes = {0};
    struct err err = {0};
    ident_new(ident);
    if (!server_id_place(directory, place)) {
        log_info(L_MSG("this server gets a new id at each start"),
                 L_STR("why", "the file system does not report file creation times"));
        return;
    }
    snprintf(path, sizeof path, "%s/" SERVER_ID_FILE, directory);
    int rc = atomic_file_read(path, false, &bytes, &err);
    if (rc == 0 && !ident_parse(buf_str(&bytes), place, wall_ms, ident)) {
        log_info(L_MSG("this server has a new id"),
                 L_STR("why", SERVER_ID_FILE " was written for another directory"));
        ident_new(ident);
    } else if (rc == 0 && was_restored(directory, buf_str(&bytes))) {
        log_info(L_MSG("this server has a new id"),
                 L_STR("why", "the data directory may have been restored from a copy"));
        ident_new(ident);
    }
    int len = snprintf(line, sizeof line, "%s %s %" PRIu64 "\n", ident->id, place, ident->first);
    if ((rc != 0 && err.code != ERR_ABSENT) ||
        atomic_file_write(path, 0600, (struct str){line, (size_t)len}, &err) != 0) {
        log_warn(L_MSG("this server has a new id"), L_STR("why", err.text));
        ident_new(ident);
    } else if (stamp_of(directory, true, stamp)) {
        ident_add(directory, str_of(stamp));
    }
    buf_free(&bytes);
}

void server_id_linked(const char *directory) {
    ident_add(directory, STR(LINKED));
}

void server_id_ended(const char *directory, uint64_t last) {
    char line[32];
    int len = snprintf(line, sizeof line, ENDED "%" PRIu64 "\n", last);
    ident_add(directory, (struct str){line, (size_t)len});
}
