// Downloads a database snapshot ("image") from another node in pieces. This happens at startup if there is no
// usable database, and later if this node has fallen so far behind that the log entries it needs have been
// compacted. The files that the snapshot names are fetched before it is installed.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "base/startup_step.h"
#include "cluster/files/snapshot_files.h"
#include "cluster/members/recover_compare.h"
#include "cluster/merge/conflicts.h"
#include "cluster/merge/merge_messages.h"
#include "etcd/member_client.h"
#include "net/thread.h"
#include "store/backup/image.h"
#include "store/damage.h"
#include "store/files/file_unlink.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PIECE_MOST  (2u << 20)
#define MAKING_MS   600000u       // time allowed for the other node to create the snapshot
#define PROGRESS_MS 5000u         // interval between log lines during a download
#define SILENCE_MS  10000u        // time allowed for another node to respond to a request for a file
#define RETRY_MS    500u          // pause between two attempts to replace a damaged database at startup
#define TAKEN       "image.taken" // the downloaded snapshot
#define INSTALLING  "checking and installing a database snapshot"

static int write_piece(int fd, const struct buf *piece, struct err *err) {
    for (size_t at = 0; at < piece->len;) {
        ssize_t put = write(fd, piece->data + at, piece->len - at);
        if (put < 0 && errno == EINTR) continue;
        if (put < 0) return err_system(err, errno, "cannot write the database snapshot");
        at += (size_t)put;
    }
    return 0;
}

// Discards the partial download, because the next piece belongs to a different snapshot.
static int begin_anew(int fd, struct err *err) {
    if (ftruncate(fd, 0) == 0 && lseek(fd, 0, SEEK_SET) == 0) return 0;
    return err_system(err, errno, "cannot write the database snapshot");
}

static bool is_stopping(void *context) {
    struct member *member = context;
    pthread_mutex_lock(&member->mutex);
    bool stopping = member->left || member->stopping;
    pthread_mutex_unlock(&member->mutex);
    return stopping;
}

// Logs the first piece, the last piece, and a piece every PROGRESS_MS in between.
static void report_progress(uint64_t received, uint64_t total, uint64_t *due_ms) {
    startup_step_set_progress("downloading a database snapshot", received, total);
    if (clock_monotonic_ms() < *due_ms && received < total) return;
    *due_ms = clock_monotonic_ms() + PROGRESS_MS;
    log_info(L_MSG("snapshot download progress"), L_UINT("received_bytes", received),
             L_UINT("total_bytes", total));
}

static int take_pieces(struct member *member, struct member_client *ask, struct image_minimum minimum, int fd,
                       struct err *err) {
    uint64_t from = 0, end_ms = clock_monotonic_ms() + MAKING_MS, progress_ms = 0;
    struct member_whole whole = {.size = 1};
    while (from < whole.size) {
        struct buf piece = {0};
        char path[160];
        unsigned status;
        if (is_stopping(member)) return err_set(err, ERR_BUSY, "this server is stopping");
        (void)snprintf(path, sizeof path,
                       "/cluster/1/image?from=%" PRIu64 "&of=%" PRIu64 "&clock=%" PRIu64 "&revision=%" PRIu64,
                       from, whole.image, minimum.clock, minimum.revision);
        int rc =
            member_client_ask(ask, "GET", path, (struct str){0}, PIECE_MOST, &piece, &status, &whole, err);
        if (rc == 0 && status != 200 && status != 206 && status != 202)
            rc = err_set(err, ERR_BUSY, "the other node refused to send a snapshot: %.*s",
                         (int)(piece.len < 160 ? piece.len : 160), piece.data);
        if (rc == 0 && status == 202) {
            struct timespec pause = {.tv_nsec = 20 * 1000000};
            (void)clock_nanosleep(CLOCK_MONOTONIC, 0, &pause, NULL);
            if (from > 0) rc = begin_anew(fd, err);
            from = 0;
            whole = (struct member_whole){.size = 1};
            if (rc == 0 && clock_monotonic_ms() > end_ms)
                rc = err_set(err, ERR_BUSY, "timed out waiting for the other node to create a snapshot");
        } else if (rc == 0) {
            rc = write_piece(fd, &piece, err);
            from += piece.len;
            report_progress(from, whole.size, &progress_ms);
        }
        buf_wipe(&piece);
        if (rc != 0) return -1;
    }
    return fsync(fd) == 0 ? 0 : err_system(err, errno, "cannot write the database snapshot");
}

static int take_from(struct member *member, const char *address, struct image_minimum minimum,
                     struct err *err) {
    struct member_papers papers = member_papers(member);
    struct member_path path = member_path(member, TAKEN);
    int fd = open(path.text, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return err_system(err, errno, "cannot write %s", path.text);
    startup_step_set("waiting for another node to create a database snapshot");
    struct member_client *ask = member_client_open(address, &papers, err);
    int rc = ask ? take_pieces(member, ask, minimum, fd, err) : -1;
    member_client_close(ask);
    close(fd);
    return rc;
}

// Validates a downloaded database snapshot. A newer release may send one that this version cannot read. A
// node that lags, or that now follows another replicated log, may send one that is of no use here.
static int check_image(const struct member *member, struct image_minimum minimum, struct err *err) {
    struct store_image image;
    startup_step_set(INSTALLING);
    if (store_image_check(member_path(member, TAKEN).text, &image, err) != 0) return -1;
    if (strcmp(image.journal.identity, member->state.journal) == 0 && image.clock >= minimum.clock &&
        image.journal.revision >= minimum.revision)
        return 0;
    return err_set(err, ERR_BUSY,
                   "the other node's snapshot is older than this database, or from another generation");
}

// One attempt to replace the database. It has its own copy of what this node knows about the others, because the
// cluster thread keeps updating that during the download.
struct replacement {
    struct member *member;
    struct source {
        char address[STATE_ADDRESS_SIZE];
        bool may_send; // It may send the snapshot. Every node may send files.
        struct image_minimum minimum;
    } sources[STATE_OTHERS];
    size_t count;
    bool continues;     // The snapshot is a later state of the local database.
    struct buf skipped; // see snapshot_files_fetch
};

// The snapshot must not be older than the revision of `proposer`, which is NULL during startup.
static struct replacement plan_replacement(struct member *member, struct proposer *proposer) {
    struct replacement replacement = {.member = member, .count = member->state.count};
    for (size_t i = 0; i < replacement.count; i++) {
        struct source *source = &replacement.sources[i];
        memcpy(source->address, member->state.others[i].address, sizeof source->address);
        source->may_send = member_may_take_from(member, proposer, source->address, &source->minimum);
    }
    return replacement;
}

static int take_files(struct replacement *replacement, const char *sender, struct err *err) {
    struct member *member = replacement->member;
    struct file_peers peers = {.papers = member_papers(member), .patience_ms = SILENCE_MS};
    struct member_path path = member_path(member, TAKEN);
    file_peers_add(&peers, sender);
    for (size_t i = 0; i < replacement->count; i++) file_peers_add(&peers, replacement->sources[i].address);
    const struct snapshot_files how = {.directory = member->data,
                                       .snapshot = path.text,
                                       .peers = &peers,
                                       .continues = replacement->continues,
                                       .is_stopping = is_stopping,
                                       .context = member};
    buf_truncate(&replacement->skipped, 0);
    int rc = snapshot_files_fetch(&how, &replacement->skipped, err);
    file_peers_fini(&peers);
    startup_step_set(INSTALLING);
    return rc;
}

// Tries to download a database snapshot and its files from each other node in turn. Whatever the result,
// end_replacement must follow.
static int take_any(struct replacement *replacement, struct err *err) {
    struct member *member = replacement->member;
    struct err more;
    bool asked = false;
    file_unlink_hold(); // The snapshot may name a file that the local database has deleted.
    (void)err_set(err, ERR_ABSENT, "no other node can provide a database snapshot");
    for (size_t i = 0; i < replacement->count; i++) {
        const struct source *source = &replacement->sources[i];
        // Keep the first error, because the nodes that are tried later may belong to the cluster from before
        // or after a recovery.
        struct err *why = asked ? &more : err;
        if (!source->may_send) continue;
        if (!asked) log_info(L_MSG("downloading a database snapshot from another node"));
        asked = true;
        if (take_from(member, source->address, source->minimum, why) == 0 &&
            check_image(member, source->minimum, why) == 0 &&
            take_files(replacement, source->address, why) == 0)
            return 0;
    }
    return -1;
}

static void end_replacement(struct replacement *replacement, bool is_installed) {
    if (is_installed) snapshot_files_end(&replacement->skipped);
    buf_free(&replacement->skipped);
    file_unlink_release();
    (void)unlink(member_path(replacement->member, TAKEN).text);
}

static void tell_missing_messages(const struct member *member, const char *path) {
    struct err err;
    uint64_t count;
    if (message_merge_count(path, member->data, &count, &err) == 0 && count > 0)
        log_warn(
            L_MSG("room messages that this node accepted are missing from the cluster's database: to read "
                  "them, restore the saved state.db into another directory and start a server there"),
            L_UINT("messages", count), L_STR("before", path));
}

// Logs the changes that only one saved old database has. Returns true if there may be another saved database.
static bool tell_conflicts(const struct member *member, bool merges) {
    char path[CONFLICTS_PATH];
    struct err err;
    uint64_t count;
    int rc = conflicts_note(member->home, member->state.began, path, &count, &err);
    if (rc != 0)
        log_warn(L_MSG("cannot determine which local changes are missing from the cluster's database"),
                 L_STR("why", err.text), L_STR("before", path));
    else if (count > 0 && merges)
        log_info(L_MSG("merging changes that only this node accepted into the cluster's database"),
                 L_UINT("changes", count), L_STR("before", path));
    else if (count > 0)
        log_warn(L_MSG("changes that this node accepted are missing from the "
                       "cluster's database: run herald cluster conflicts"),
                 L_UINT("changes", count), L_STR("before", path));
    if (rc == 0 && path[0] && !merges) tell_missing_messages(member, path);
    return rc == 0 && path[0];
}

struct fetch {
    struct replacement replacement;
    // One of these two installs the snapshot. If both are NULL, the caller installs it and calls end_replacement.
    struct proposer *proposer;
    struct store *writer;
    atomic_bool done;
    int rc;
    struct err err;
};

static void *download_and_install(void *context) {
    struct fetch *fetch = context;
    struct member_path path = member_path(fetch->replacement.member, TAKEN);
    bool installs = fetch->proposer != NULL || fetch->writer != NULL;
    fetch->rc = take_any(&fetch->replacement, &fetch->err);
    if (fetch->rc == 0 && installs)
        fetch->rc = fetch->proposer != NULL ? proposer_take_image(fetch->proposer, path.text, &fetch->err)
                                            : store_image_take(fetch->writer, path.text, &fetch->err);
    if (fetch->rc != 0 || installs) end_replacement(&fetch->replacement, fetch->rc == 0);
    atomic_store(&fetch->done, true);
    return NULL;
}

// A snapshot with many files takes hours, during which the cluster needs this node's vote. Another thread therefore
// does the work, while the cluster thread keeps the node online.
static int fetch_while_online(struct member *member, struct proposer *proposer, struct fetch *fetch,
                              struct err *err) {
    const struct timespec pause = {.tv_nsec = 10 * 1000000};
    pthread_t thread;
    fetch->replacement = plan_replacement(member, proposer);
    fetch->replacement.continues = fetch->proposer != NULL && !member_has_diverged(member);
    int errnum = thread_start(&thread, "fetch snapshot", download_and_install, fetch);
    if (errnum != 0) return err_system(err, errnum, "cannot start a thread");
    // Reports are a second apart, so a report during a short first download would only delay the node's readiness.
    uint64_t delay_ms = fetch->proposer != NULL ? MEMBER_TURN_MS : UINT64_C(2) * MEMBER_REPORT_MS;
    for (uint64_t due_ms = clock_monotonic_ms() + delay_ms; !atomic_load(&fetch->done);) {
        (void)clock_nanosleep(CLOCK_MONOTONIC, 0, &pause, NULL);
        if (clock_monotonic_ms() < due_ms) continue;
        member_stay_online(member, proposer, clock_monotonic_ms());
        due_ms = clock_monotonic_ms() + MEMBER_TURN_MS;
    }
    (void)pthread_join(thread, NULL);
    *err = fetch->err;
    return fetch->rc;
}

void member_fetch_image(struct member *member, struct proposer *proposer) {
    struct err err;
    int rc = fetch_while_online(member, proposer, &(struct fetch){.proposer = proposer}, &err);
    // No other node has a snapshot as recent as this database yet.
    if (rc != 0 && err.code == ERR_ABSENT) return;
    if (rc == 0)
        log_info(L_MSG("installed a database snapshot from another node"));
    else
        log_warn(L_MSG("cannot get a database snapshot from another node"), L_STR("why", err.text));
    while (rc == 0 && tell_conflicts(member, false)) { // A diverged database is never merged.
    }
}

void member_tell_conflicts(struct member *member) {
    member->merging.wanted = true;
    while (tell_conflicts(member, true)) {
    }
}

static int put_image(void *context, struct store *store, struct err *err) {
    return store_image_take(store, member_path(context, TAKEN).text, err);
}

// The database is moved only once its replacement is here, because it may be the last copy. A crash after the move
// leaves a node without a database, which downloads one.
static int replace_unusable(struct member *member, struct err *err) {
    struct fetch fetch = {0};
    struct err why;
    uint64_t end_ms = clock_monotonic_ms() + STANDING_PATIENCE_MS; // The other nodes may be starting too.
    if (member->state.count == 0) return -1;
    log_error(L_MSG("this node's database is unusable, so it fetches a copy"), L_STR("why", err->text));
    while (fetch_while_online(member, NULL, &fetch, &why) != 0) {
        if (clock_monotonic_ms() >= end_ms || is_stopping(member)) {
            log_warn(L_MSG("cannot get a database snapshot from another node"), L_STR("why", why.text));
            return -1;
        }
        member_pause(RETRY_MS);
        fetch = (struct fetch){0};
    }
    int rc = conflicts_keep_damaged(member->home, member->data, member->state.generation,
                                    member->state.journal, err);
    struct store *store = rc == 0 ? store_open_writer(member->data, err) : NULL;
    rc = store ? put_image(member, store, err) : -1;
    store_close(store);
    end_replacement(&fetch.replacement, rc == 0);
    if (rc == 0) log_info(L_MSG("installed a database snapshot from another node"));
    return rc;
}

int member_first_image(struct member *member, struct err *err) {
    struct store_journal journal;
    struct store *store = store_open_writer(member->data, err);
    int rc = store && store_check_essentials(store, err) == 0 ? store_journal(store, &journal, err) : -1;
    bool is_damaged = rc != 0 && store_reports_damage(err);
    bool another = rc == 0 && strcmp(journal.identity, member->state.journal) != 0;
    member->reach.last_ms = clock_monotonic_ms();
    if (another) rc = fetch_while_online(member, NULL, &(struct fetch){.writer = store}, err);
    store_close(store);
    if (is_damaged) rc = replace_unusable(member, err);
    if (rc == 0 && (another || is_damaged)) member_tell_conflicts(member);
    return rc;
}

int member_take_over(struct member *member, struct proposer *proposer, struct err *err) {
    struct fetch fetch = {0};
    if (fetch_while_online(member, proposer, &fetch, err) != 0) return -1;
    // This replaces the connection to the log, so member_stay_online must not run meanwhile.
    int rc = proposer_change_order(proposer, member_order, put_image, member, err);
    end_replacement(&fetch.replacement, rc == 0);
    return rc;
}
