// The election's setting, etcd's leadership, and whether etcd can run on this machine. Cluster thread only.
#pragma once

#include "etcd/find_program.h"

struct member;
struct proposer;
struct roster;

struct etcd_ability { // It starts zeroed.
    bool fails;
    struct err why;                       // the latest failure of etcd, until it has run for ETCD_STEADY_MS
    struct version_check check;           // of a standby's etcd program
    uint64_t look_ms, pause_ms, added_ms; // next check; last backoff delay; when it became a learner
    uint64_t stumbled_ms, learner_ms;     // since when a new etcd keeps exiting, or 0; last time as a learner
};
#define ETCD_STEADY_MS 3000u // An etcd that cannot work exits sooner.

#define LEADER_CHANGES    5u      // This many unplanned changes of etcd's leader are a problem,
#define LEADER_WINDOW_MS  300000u // if they happen within this time.
#define LEADER_FOLLOWS_MS 3000u   // The leadership follows a new coordinator within this time.

struct leader_changes { // It starts zeroed.
    uint64_t term, coordinator_since,
        voters; // from the previous roster; `voters` is a sum of process numbers
    uint64_t planned_until_ms;
    uint64_t counts_until_ms[LEADER_CHANGES]; // one for each of the latest changes, oldest first
};
// Returns true while etcd's leader changes often. A restart, a change of the voters or a disk that is known to be slow
// explains the earlier changes, and a new coordinator explains the next one. It performs no I/O.
bool leader_changes_note(struct leader_changes *changes, const struct roster *roster, uint64_t now_ms);
void member_check_leader_changes(struct member *member, uint64_t now_ms); // updates TROUBLE_LEADER

void member_read_election(struct member *member, struct proposer *proposer);
void member_time_write(struct member *member, uint64_t took_ms, uint64_t now_ms); // for each report
void member_lead_along(struct member *member, uint64_t now_ms);
void member_look_after_coordinator(struct member *member, uint64_t now_ms);
void member_judge_etcd(struct member *member, uint64_t now_ms);
