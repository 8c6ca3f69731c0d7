// The transitions of local_etcd.h.
#include "cluster/members/local_etcd.h"

bool local_etcd_votes(const struct local_etcd *etcd) {
    return etcd->mode == LOCAL_VOTER || etcd->mode == LOCAL_SURPASSED;
}

bool local_etcd_is_used(const struct local_etcd *etcd, bool others_vote) {
    return (local_etcd_votes(etcd) || etcd->mode == LOCAL_TRIAL) && !(etcd->is_mismatched && others_vote);
}

static unsigned go(struct local_etcd *etcd, enum local_mode mode, unsigned actions) {
    *etcd =
        (struct local_etcd){.mode = mode, .is_mismatched = etcd->is_mismatched && !(actions & LOCAL_STOP)};
    return actions;
}

static unsigned fail(struct local_etcd *etcd, struct local_facts facts) {
    if (!facts.others_vote || etcd->mode == LOCAL_STANDBY || etcd->mode == LOCAL_OUSTED) return 0;
    *etcd = (struct local_etcd){.mode = LOCAL_OUSTED, .former = facts.id};
    return LOCAL_STOP;
}

static unsigned take_role(struct local_etcd *etcd, enum local_mode role, uint64_t id) {
    if (etcd->mode == LOCAL_SURPASSED) return 0;
    if (role == LOCAL_STANDBY) return etcd->mode == role ? 0 : go(etcd, role, LOCAL_STOP | LOCAL_DELETE);
    if (etcd->mode == LOCAL_OUSTED && (etcd->former == 0 || etcd->former == id)) {
        etcd->former = id;
        return LOCAL_RESIGN;
    }
    bool is_new = etcd->mode == LOCAL_STANDBY || etcd->mode == LOCAL_OUSTED;
    return go(etcd, role, is_new ? LOCAL_DELETE | LOCAL_START : LOCAL_START);
}

static unsigned follow_table(struct local_etcd *etcd, enum local_event event, struct local_facts facts) {
    enum local_mode mode = etcd->mode;
    bool is_running = mode == LOCAL_LEARNER || mode == LOCAL_TRIAL || mode == LOCAL_VOTER;
    switch (event) {
    case LOCAL_BOOTSTRAPS: return go(etcd, LOCAL_VOTER, 0);
    case LOCAL_LEAVES: return go(etcd, LOCAL_STANDBY, LOCAL_STOP | LOCAL_DELETE);
    case LOCAL_IS_SURPASSED: return mode == LOCAL_VOTER ? go(etcd, LOCAL_SURPASSED, LOCAL_STOP) : 0;
    case LOCAL_HALTS: return is_running ? go(etcd, mode, LOCAL_STOP) : 0;
    case LOCAL_STARTS:
        if (!facts.has_log || (!is_running && mode != LOCAL_STANDBY)) return 0;
        return go(etcd, is_running ? mode : LOCAL_LEARNER, LOCAL_START);
    case LOCAL_RETRIES:
        if (mode != LOCAL_SURPASSED && (mode != LOCAL_OUSTED || !facts.has_log)) return 0;
        return go(etcd, LOCAL_VOTER, LOCAL_START);
    case LOCAL_FAILS: return fail(etcd, facts);
    case LOCAL_IS_CHECKED: return 0;
    case LOCAL_RUNS:
    case LOCAL_MISMATCHES:
        etcd->is_mismatched = is_running && event == LOCAL_MISMATCHES;
        return etcd->is_mismatched && mode == LOCAL_TRIAL ? go(etcd, LOCAL_LEARNER, 0) : 0;
    case LOCAL_HAS_NO_QUORUM:
        if (mode == LOCAL_TRIAL) return go(etcd, LOCAL_LEARNER, 0);
        return mode == LOCAL_LEARNER && !etcd->is_mismatched ? go(etcd, LOCAL_TRIAL, 0) : 0;
    case LOCAL_IS_STANDBY: return take_role(etcd, LOCAL_STANDBY, facts.id);
    case LOCAL_IS_LEARNER: return take_role(etcd, LOCAL_LEARNER, facts.id);
    case LOCAL_IS_VOTER: return take_role(etcd, LOCAL_VOTER, facts.id);
    }
    return 0;
}

unsigned local_etcd_next(struct local_etcd *etcd, enum local_event event, struct local_facts facts) {
    unsigned actions = follow_table(etcd, event, facts);
    bool has_log = facts.has_log && !(actions & LOCAL_DELETE);
    if (event == LOCAL_BOOTSTRAPS || has_log || !local_etcd_votes(etcd)) return actions;
    (void)fail(etcd, facts); // Rule 1
    etcd->is_mismatched = false;
    return (actions & LOCAL_DELETE) | LOCAL_STOP;
}
