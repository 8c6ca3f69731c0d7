// Writes this node's report. See member_report.h.
#include "cluster/members/member_report.h"

#include "base/clock.h"
#include "cluster/log/order_batch.h"
#include "cluster/members/member_private.h"
#include "cluster/members/recover_compare.h"
#include "store/files/file_volume.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ROOM_MS 10000u // minimum interval between attempts to free space in etcd

static void mark_place(struct member *member, uint64_t revision, uint64_t now_ms) {
    if (member->lag.count > 0 && member->lag.marks[member->lag.count - 1][0] == revision) return;
    if (member->lag.count == 64) {
        memmove(member->lag.marks, member->lag.marks + 1, 63 * sizeof *member->lag.marks);
        member->lag.count--;
    }
    member->lag.marks[member->lag.count][0] = revision;
    member->lag.marks[member->lag.count++][1] = now_ms;
}

// Clears etcd's corruption alarm. The etcd data of an early release can hold one, because its etcd compared
// itself with the others. The alarm blocks all writes.
static void end_alarms(struct member *member) {
    struct err err;
    if (etcd_end_alarms(member->etcd, &err) == 0)
        log_warn(L_MSG("cleared an etcd alarm that blocked all writes"));
    else
        log_error(L_MSG("an etcd alarm blocks all writes"), L_STR("why", err.text));
}

// Frees space in etcd and clears its quota alarm, which would otherwise persist even after compaction.
static void make_room(struct member *member, uint64_t now_ms) {
    struct err err;
    if (member->last.roomed_ms > 0 && now_ms - member->last.roomed_ms < ROOM_MS) return;
    member->last.roomed_ms = now_ms;
    if (etcd_make_room(member->etcd, &err) == 0)
        log_warn(L_MSG("the etcd database was full; freed space in it"));
    else
        log_error(L_MSG("the etcd database is full"), L_STR("why", err.text));
}

static void write_report(struct member *member, const struct roster_member *report, uint64_t now_ms) {
    struct buf value = {0};
    struct err err;
    bool done;
    char key[STORE_MEMBER_SIZE + 8], record[STORE_MEMBER_SIZE + 8], online[STORE_MEMBER_SIZE + 8], term[32];
    (void)snprintf(key, sizeof key, "at/%s", report->id);
    (void)snprintf(record, sizeof record, "member/%s", report->id);
    (void)snprintf(online, sizeof online, "online/%s", report->id);
    (void)snprintf(term, sizeof term, "{\"term\":%" PRIu64 "}", member->view.roster.term);
    int rc = roster_write_report(report, &value);
    if (rc == 0) {
        struct etcd_guard guard = {record, report->record}; // a removed node must leave no report behind
        struct etcd_write writes[] = {{.key = key, .value = buf_str(&value)},
                                      {.key = online, .value = str_of(term), .lease = member->lease.id}};
        uint64_t began_ms = clock_monotonic_ms();
        rc = etcd_commit(member->etcd, &guard, 1, writes, member->lease.id != 0 ? 2 : 1, &done, &err);
        if (rc == 0) member->last.reported_ms = now_ms;
        if (rc != 0 && err.code == ERR_LIMIT) make_room(member, now_ms);
        if (rc != 0 && err.code == ERR_STORAGE) end_alarms(member);
        member_time_write(member, clock_monotonic_ms() - began_ms, now_ms);
    }
    if (rc != 0) member_drop_lease(member, now_ms);
    buf_free(&value);
}

void member_send_report(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    const struct roster_member *own = roster_find(&member->view.roster, member->state.id);
    if (!own) return;
    enum fitness current = proposer ? member_fitness(member, proposer) : FITNESS_CATCHING_UP;
    fitness_history_note(&member->fitness, current, now_ms);
    bool slowed = member->slow.is_patient && roster_is_slowed(&member->view.roster, own);
    if (now_ms - member->last.reported_ms < (slowed ? SLOW_DISK_REPORT_MS : MEMBER_REPORT_MS)) return;
    struct roster_member now = *own;
    now.level = BATCH_LEVEL;
    now.wall_ms = (uint64_t)clock_system_ms();
    now.roll = member_roll(member);
    now.number = member->number;
    now.is_open = member->settings.is_open;
    now.fitness = member->fitness.reported;
    now.space = file_volume_latest().space;
    // Only a voting node reports a slow disk. Any other node must remain eligible for promotion.
    bool slow = local_etcd_votes(&member->local) && now_ms < member->slow.until_ms;
    now.unfit = slow || member->local.is_mismatched || member->able.fails;
    now.etcd_stopped = member->local.is_mismatched || member->local.mode == LOCAL_OUSTED;
    now.peer_port_blocked = member->ports.is_peer_port_blocked;
    now.peer_port_silent = member->ports.is_peer_port_silent;
    now.faults = member->faults;
    if (proposer) {
        if (proposer_level(proposer) >= BATCH_FLOOR) now.floor = BATCH_FLOOR;
        now.applied = proposer_revision(proposer, NULL);
        now.synced = proposer_synced(proposer);
        now.clock = proposer_clock(proposer);
        now.epoch = proposer_epoch(proposer);
        now.ready = proposer_is_current(proposer) && !proposer_needs_image(proposer) && !member->is_drained;
        now.holds = member_holds(member, now_ms);
        member_measure_log(member, proposer);
    } else if (!member->start.done || member->moves) {
        // The node lacks the cluster's database. The others must not elect it, or compare its address or data.
        now.ready = false;
        now.wall_ms = 0;
        now.roll = (struct roster_roll){0};
    }
    pthread_mutex_lock(&member->mutex);
    if (!member->moves) { // Neither clients nor nodes are sent to the database of another generation.
        memcpy(now.http, member->served.http, sizeof now.http);
        memcpy(now.stream, member->served.stream, sizeof now.stream);
        memcpy(now.server, member->served.server, sizeof now.server);
    }
    memcpy(now.url, member->url, sizeof now.url);
    pthread_mutex_unlock(&member->mutex);
    (void)str_copy(str_of(member->settings.version), now.version, sizeof now.version);
    member_check_disk(member); // On a slow disk, reading the roster has taken seconds.
    member_report_problems(member, &now);
    enum lease_result result = member_renew_lease(member, own, &now, now_ms);
    if (result == LEASE_RENEWED) member->last.reported_ms = now_ms;
    if (result != LEASE_WRITE) return;
    if (proposer) mark_place(member, now.applied, now_ms);
    write_report(member, &now, now_ms);
}
