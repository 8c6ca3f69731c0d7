// Coordinator election (member_election.h) and etcd leadership. The coordinator's etcd should be the leader,
// so that the coordinator's writes need the fewest hops. This file also checks whether etcd can run on this
// machine.
#include "base/log.h"
#include "cluster/members/member_private.h"
#include "cluster/members/recover_decide.h"

#include <string.h>

#define SLOW_MS       100u // a disk is slow if a write takes this long
#define SLOW_LEAST_MS 60000u
#define SLOW_MOST_MS  3600000u

// --- the coordinator and the etcd leader -------------------------------------------------------------------

// Reloads the election setting if the database has changed. An unreadable setting leaves the rule unchanged.
void member_read_election(struct member *member, struct proposer *proposer) {
    struct setting setting;
    struct election election = {0};
    struct buf value = {0};
    struct err err = {0};
    uint64_t clock = proposer_clock(proposer), epoch = proposer_epoch(proposer);
    if (member->election.reader && clock == member->election.read[1] && epoch == member->election.read[0])
        return;
    if (!member->election.reader) member->election.reader = store_open_reader(member->data, &err);
    int found = member->election.reader
                    ? store_setting(member->election.reader, ELECTION_SETTING, &setting, &value, &err)
                    : -1;
    bool right = found == 0 || (found == 1 && election_read(buf_str(&value), &election, &err) == 0);
    buf_free(&value);
    bool said = found == 1 && setting.version == member->election.refused;
    if (!right && !said)
        log_warn(L_MSG("cannot read the election setting; keeping the previous rule"),
                 L_STR("why", err.text));
    if (!right && found == 1) member->election.refused = setting.version;
    if (found < 0) return; // retry in the next iteration
    member->election.read[0] = epoch;
    member->election.read[1] = clock;
    if (!right || election_same(&election, &member->election.rule)) return;
    member->election.rule = election;
    log_info(L_MSG("the coordinator election rule has changed"), L_STR("election", election_name(&election)));
}

// Detects a slow local disk. Every write waits for the etcd leader's fsync, but not for a slow follower's
// while a majority is faster. So if writes stay slow while the local etcd leads, the disk counts as slow for
// a period that doubles each time.
void member_time_write(struct member *member, uint64_t took_ms, uint64_t now_ms) {
    struct etcd_state state;
    struct err err;
    member_time_request(member, took_ms);
    member->slow.writes = took_ms >= SLOW_MS ? member->slow.writes + 1 : 0;
    if (member->slow.writes < MEMBER_SLOW_WRITES || member->local.mode != LOCAL_VOTER ||
        member->local.is_mismatched || now_ms < member->slow.until_ms ||
        etcd_status(member->etcd, &state, &err) != 0 || state.leader != state.member)
        return;
    member->slow.for_ms = member->slow.for_ms == 0 ? SLOW_LEAST_MS : 2 * member->slow.for_ms;
    if (member->slow.for_ms > SLOW_MOST_MS) member->slow.for_ms = SLOW_MOST_MS;
    member->slow.until_ms = now_ms + member->slow.for_ms;
    member->last.reported_ms = 0; // report the slow disk now, or the next leader hands leadership back
    log_warn(L_MSG("writes are slow on this node, so etcd leadership moves to another node: check this disk"),
             L_UINT("ms", took_ms));
}

// Returns true if the etcd of node `one` is fit to be the leader. For this node, it uses the current state of
// the disk instead of the last status report.
static bool can_lead(const struct member *member, const struct roster_member *one, uint64_t now_ms) {
    if (!one || one->role != ROSTER_VOTER || !one->ready) return false;
    if (strcmp(one->id, member->state.id) == 0) return now_ms >= member->slow.until_ms;
    return !one->unfit && one->problems[LISTED_SLOW_DISK] == 0 &&
           presence_is_there(&member->presence, one->id, now_ms);
}

// Returns the node whose etcd should lead: the coordinator if it can, otherwise this node, otherwise any node
// that can. Returns NULL if none can.
static const struct roster_member *find_leader(const struct member *member, uint64_t now_ms) {
    const struct roster *roster = &member->view.roster;
    const struct roster_member *coordinator = roster_find(roster, roster->coordinator);
    const struct roster_member *own = roster_find(roster, member->state.id);
    if (can_lead(member, coordinator, now_ms)) return coordinator;
    if (can_lead(member, own, now_ms)) return own;
    for (size_t i = 0; i < roster->count; i++)
        if (can_lead(member, &roster->members[i], now_ms)) return &roster->members[i];
    return NULL;
}

// etcd drops all writes during a transfer of its leadership, which lasts for an election timeout if the target
// is down. A starting etcd that loses its first write serves nobody until it retries, six seconds later.
// A node counts as online for a while after it stops, so this function asks each voter directly.
static bool voters_are_settled(struct member *member, uint64_t now_ms) {
    const struct roster *roster = &member->view.roster;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *one = &roster->members[i];
        uint64_t away_ms = presence_away_ms(&member->presence, one->id, now_ms);
        struct standing standing;
        if (one->role != ROSTER_VOTER || strcmp(one->id, member->state.id) == 0 ||
            away_ms >= MEMBER_RESTART_MS)
            continue;
        if (away_ms > 0 || !member_ask_standing(member, one->address, &standing) || !standing.reached)
            return false;
    }
    return true;
}

void member_lead_along(struct member *member, uint64_t now_ms) {
    struct etcd_state state;
    struct err err;
    if (member->local.mode != LOCAL_VOTER || member->local.is_mismatched ||
        now_ms - member->election.led_ms < MEMBER_REPORT_MS)
        return;
    const struct roster_member *leader = find_leader(member, now_ms);
    if (!leader || strcmp(leader->id, member->state.id) == 0) return;
    member->election.led_ms = now_ms;
    if (etcd_status(member->etcd, &state, &err) == 0 && state.leader != 0 && state.leader == state.member &&
        voters_are_settled(member, now_ms))
        (void)etcd_lead(member->etcd, leader->etcd, &err); // retried later if it fails
}

bool leader_changes_note(struct leader_changes *changes, const struct roster *roster, uint64_t now_ms) {
    uint64_t voters = 0, *until_ms = changes->counts_until_ms;
    bool is_slow = false;
    for (size_t i = 0; i < roster->count; i++) {
        if (!roster_votes(&roster->members[i])) continue;
        voters += roster->members[i].number;
        is_slow |= roster_is_slowed(roster, &roster->members[i]);
    }
    if (voters != changes->voters || is_slow) {
        *changes = (struct leader_changes){.voters = voters};
    } else if (roster->term != changes->term && now_ms >= changes->planned_until_ms) {
        memmove(until_ms, until_ms + 1, (LEADER_CHANGES - 1) * sizeof *until_ms);
        until_ms[LEADER_CHANGES - 1] = now_ms + LEADER_WINDOW_MS;
    }
    if (roster->coordinator_since != changes->coordinator_since)
        changes->planned_until_ms = now_ms + LEADER_FOLLOWS_MS;
    changes->coordinator_since = roster->coordinator_since;
    changes->term = roster->term;
    return now_ms < until_ms[0];
}

// Every node counts, because the elections can also move the coordinator's role.
void member_check_leader_changes(struct member *member, uint64_t now_ms) {
    bool is_frequent = leader_changes_note(&member->election.changes, &member->view.roster, now_ms);
    (void)member_trouble(member, TROUBLE_LEADER,
                         !is_frequent || !member->leads.now
                             ? ""
                             : "etcd's leader has changed five times within five minutes, and each election "
                               "delays or fails writes: "
                               "check the voters for disks that stall, overloaded CPUs and packet loss");
}

void member_miss_coordinator(struct member *member) {
    pthread_mutex_lock(&member->mutex);
    member->asked.misses = true;
    pthread_cond_broadcast(&member->changed);
    pthread_mutex_unlock(&member->mutex);
}

// Revokes the etcd lease of a coordinator that does not respond, so that another node can take over. A false
// alarm is harmless: the old coordinator's writes fail without its key, and it gets the role back.
void member_look_after_coordinator(struct member *member, uint64_t now_ms) {
    const struct roster *roster = &member->view.roster;
    const struct roster_member *coordinator = roster_find(roster, roster->coordinator);
    struct standing standing;
    struct err err;
    pthread_mutex_lock(&member->mutex);
    bool misses = member->asked.misses;
    member->asked.misses = false;
    pthread_mutex_unlock(&member->mutex);
    if (!misses || !coordinator || strcmp(coordinator->id, member->state.id) == 0 ||
        member_ask_standing(member, coordinator->address, &standing))
        return;
    log_info(L_MSG("the coordinator has stopped responding"), L_STR("member", coordinator->name));
    presence_lose(&member->presence, coordinator->id, now_ms);
    (void)etcd_lease_end(member->etcd, roster->coordinator_lease, &err); // another node may have done this
    member->hurries = true;
}

// --- whether this node can become a voter ------------------------------------------------------------------
//
// A node without a working etcd cannot vote, and reports itself as unfit. The coordinator then skips it
// instead of waiting for it (member_coordinator.h).
//
//   standby ── etcd is missing or of another release series ──► unfit until the right one is installed
//   learner ── its etcd fails to start or to catch up ──► unfit for a period that doubles each time

#define STUMBLE_MS 15000u // how long a new etcd may keep failing for lack of a port or disk space
#define SYNC_MS    60000u // how long a new etcd may take to catch up in the first attempt
#define LOOK_MS    60000u // interval between checks of the etcd executable
#define LEAST_MS   10000u // initial delay before trying to start etcd again
#define MOST_MS    3600000u

static bool fails(const struct member *member, uint64_t now_ms) {
    return member->local.is_mismatched ||
           (member->able.stumbled_ms > 0 && now_ms - member->able.stumbled_ms >= STUMBLE_MS);
}

// A running etcd may never catch up. A firewall can separate it from the leader. An etcd that restarts with
// an empty log knows no peer, so it does not learn that it has been removed and added again under a new ID.
// The limit grows with each attempt, so that a slow transfer completes in the end.
static bool is_stalled(const struct member *member, uint64_t now_ms) {
    return now_ms - member->able.added_ms >= SYNC_MS + member->able.pause_ms;
}

static void give_up(struct member *member, uint64_t now_ms) {
    member->able.pause_ms = member->able.pause_ms == 0 ? LEAST_MS : 2 * member->able.pause_ms;
    if (member->able.pause_ms > MOST_MS) member->able.pause_ms = MOST_MS;
    member->able.fails = true;
    member->able.look_ms = now_ms + member->able.pause_ms;
    member->last.reported_ms = 0; // report at once: the coordinator is waiting
    log_warn(L_MSG("etcd does not work on this node, so another node should become a voter"),
             L_STR("why", member->able.why.text), L_UINT("again_s", member->able.pause_ms / 1000));
}

static void look_at_program(struct member *member, uint64_t now_ms) {
    struct version_check *check = &member->able.check;
    struct err err = {0};
    char version[16];
    int rc = version_check_is_running(check) ? version_check_poll(check, 0, version, &err)
                                             : version_check_start(check, member->settings.etcd, &err);
    if (rc == 0) return;
    bool fits = rc > 0 && child_check(version, member_etcd_series(member), &err) == 0;
    member->able.why = err;
    if (!fits && !member->able.fails)
        log_warn(L_MSG("this node stays a standby and cannot become a voter"), L_STR("why", err.text));
    member->able.fails = !fits;
    member->able.look_ms = fits ? UINT64_MAX : now_ms + LOOK_MS;
}

void member_judge_etcd(struct member *member, uint64_t now_ms) {
    const struct roster_member *own = roster_find(&member->view.roster, member->state.id);
    if (!own) return;
    if (own->role != ROSTER_LEARNER) member->able.added_ms = 0;
    if (own->role != ROSTER_STANDBY) version_check_cancel(&member->able.check);
    if (own->role == ROSTER_VOTER) {
        member->able.fails = false;
        member->able.pause_ms = 0;
    } else if (own->role == ROSTER_LEARNER) {
        // This function does not run without quorum, and etcd cannot catch up then either.
        if (member->able.added_ms == 0 || now_ms - member->able.learner_ms >= STUMBLE_MS)
            member->able.added_ms = now_ms;
        member->able.learner_ms = now_ms;
        if (!member->child && member->able.stumbled_ms == 0) member->able.stumbled_ms = now_ms;
        bool stalls = !member->able.fails && !fails(member, now_ms) && is_stalled(member, now_ms);
        if (stalls)
            (void)err_set(&member->able.why, ERR_BUSY,
                          "etcd does not catch up: check that the nodes reach each other's etcd ports");
        if (stalls || (!member->able.fails && fails(member, now_ms))) give_up(member, now_ms);
    } else if (own->role == ROSTER_STANDBY && now_ms >= member->able.look_ms) {
        look_at_program(member, now_ms);
    }
    if (own->role == ROSTER_STANDBY && !member->able.fails) member->able.why = (struct err){0};
    // A learner whose etcd keeps exiting abandons its data, and is a standby until the coordinator adds it
    // again. That moment must not restart the count, or the coordinator would choose this node forever.
    if (own->role == ROSTER_VOTER || member->able.fails || now_ms - member->able.learner_ms >= STUMBLE_MS)
        member->able.stumbled_ms = 0;
}
