// Measures the disk of a node whose etcd responds slowly. See member_disk.h.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "cluster/log/order_replica.h"
#include "net/thread.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SLOW_SYNC_MS     200u
#define SLOW_SYNCS       4u     // This many slow syncs in a row are a problem.
#define PAUSE_MS         1000u  // between two measurements
#define PROBLEM_PAUSE_MS 10000u // the same while the problem lasts
#define LATE_REQUESTS    2u     // A change of etcd's leader can delay one request.
#define SLOW_PATIENCE_MS 10000u

struct disk_probe {
    char path[MEMBER_PATH];
    pthread_t thread;
    pthread_mutex_t mutex; // guards the two flags
    pthread_cond_t changed;
    bool wanted, stopping;
    atomic_uint slow_syncs; // in a row
};

// Other checks report a disk that refuses the write.
static bool sync_is_slow(const char *path) {
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return false;
    bool is_written = write(fd, "\n", 1) == 1;
    uint64_t began_ms = clock_monotonic_ms();
    bool is_slow = is_written && fdatasync(fd) == 0 && clock_monotonic_ms() - began_ms >= SLOW_SYNC_MS;
    close(fd);
    (void)unlink(path);
    return is_slow;
}

static void *probe_thread(void *context) {
    struct disk_probe *probe = context;
    pthread_mutex_lock(&probe->mutex);
    while (!probe->stopping) {
        if (!probe->wanted) {
            pthread_cond_wait(&probe->changed, &probe->mutex);
            continue;
        }
        pthread_mutex_unlock(&probe->mutex);
        unsigned count = sync_is_slow(probe->path) ? atomic_load(&probe->slow_syncs) + 1 : 0;
        atomic_store(&probe->slow_syncs, count);
        pthread_mutex_lock(&probe->mutex);
        if (!probe->stopping)
            (void)thread_cond_wait(&probe->changed, &probe->mutex,
                                   count < SLOW_SYNCS ? PAUSE_MS : PROBLEM_PAUSE_MS);
        probe->wanted = count > 0;
    }
    pthread_mutex_unlock(&probe->mutex);
    return NULL;
}

static void free_probe(struct disk_probe *probe) {
    pthread_cond_destroy(&probe->changed);
    pthread_mutex_destroy(&probe->mutex);
    free(probe);
}

// After a failure, the next slow request tries again.
static struct disk_probe *open_probe(const char *home) {
    struct disk_probe *probe = calloc(1, sizeof *probe);
    if (probe == NULL) return NULL;
    (void)snprintf(probe->path, sizeof probe->path, "%s/sync-test", home);
    pthread_mutex_init(&probe->mutex, NULL);
    thread_cond_init(&probe->changed);
    if (thread_start(&probe->thread, "disk", probe_thread, probe) == 0) return probe;
    free_probe(probe);
    return NULL;
}

// Setting a flag again does not shorten the thread's pause.
static void set_flag(struct disk_probe *probe, bool *flag) {
    pthread_mutex_lock(&probe->mutex);
    if (!*flag) pthread_cond_signal(&probe->changed);
    *flag = true;
    pthread_mutex_unlock(&probe->mutex);
}

void member_time_request(struct member *member, uint64_t took_ms) {
    struct slow_disk *slow = &member->slow;
    slow->late_requests = took_ms >= REPLICA_FATE_MS ? slow->late_requests + 1 : 0;
    if (took_ms < SLOW_SYNC_MS) return;
    if (slow->probe == NULL) slow->probe = open_probe(member->home);
    if (slow->probe != NULL) set_flag(slow->probe, &slow->probe->wanted);
}

void member_check_disk(struct member *member) {
    struct slow_disk *slow = &member->slow;
    unsigned count = slow->probe != NULL ? atomic_load(&slow->probe->slow_syncs) : 0;
    slow->is_patient = (count > 0 && member->child != NULL) ||
                       clock_monotonic_ms() < slow->delayed_until_ms ||
                       roster_has_slow_quorum(&member->view.roster);
    if (member->etcd != NULL)
        etcd_patience(member->etcd, slow->is_patient ? SLOW_PATIENCE_MS : ETCD_PATIENCE_MS);
    (void)member_trouble(
        member, TROUBLE_DISK,
        count < SLOW_SYNCS
            ? ""
            : "the disk of this node needs more than 200 ms for each sync, so writes are slow and can time "
              "out: stop other programs that load the disk, or move the data directory to a local SSD");
    slow->is_too_slow = count >= SLOW_SYNCS && slow->late_requests >= LATE_REQUESTS &&
                        !roster_has_slow_quorum(&member->view.roster);
}

bool member_is_only_slow(struct member *member, struct proposer *proposer, uint64_t read_ms) {
    struct slow_disk *slow = &member->slow;
    uint64_t before = slow->applied, now_ms = clock_monotonic_ms();
    slow->applied = proposer_revision(proposer, NULL);
    slow->late_reads = read_ms >= ETCD_PATIENCE_MS ? slow->late_reads + 1 : 0;
    bool has_applied = proposer_is_current(proposer) && slow->applied > before;
    // Writes that arrive during the first late read can be older than a loss of quorum.
    if (has_applied && slow->late_reads >= (now_ms < slow->delayed_until_ms ? 1 : LATE_REQUESTS))
        slow->delayed_until_ms = now_ms + PRESENCE_SLOWED_MS;
    return has_applied && (slow->is_patient || now_ms < slow->delayed_until_ms);
}

void member_stop_checking_disk(struct member *member) {
    struct disk_probe *probe = member->slow.probe;
    if (probe == NULL) return;
    set_flag(probe, &probe->stopping);
    if (thread_join_or_abandon(probe->thread, 5)) free_probe(probe);
    member->slow.probe = NULL;
}
