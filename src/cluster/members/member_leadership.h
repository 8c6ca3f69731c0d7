// The election's setting, etcd's leadership, and whether etcd can run on this machine. Cluster thread only.
#pragma once

#include "etcd/find_program.h"

struct member;
struct proposer;

struct etcd_ability { // It starts zeroed.
    bool fails;
    struct err why;                       // the latest failure of etcd, until it has run for ETCD_STEADY_MS
    struct version_check check;           // of a standby's etcd program
    uint64_t look_ms, pause_ms, added_ms; // next check; last backoff delay; when it became a learner
    uint64_t stumbled_ms, learner_ms;     // since when a new etcd keeps exiting, or 0; last time as a learner
};
#define ETCD_STEADY_MS 3000u // An etcd that cannot work exits sooner.

void member_read_election(struct member *member, struct proposer *proposer);
void member_time_write(struct member *member, uint64_t took_ms, uint64_t now_ms); // for each report
void member_lead_along(struct member *member, uint64_t now_ms);
void member_look_after_coordinator(struct member *member, uint64_t now_ms);
void member_judge_etcd(struct member *member, uint64_t now_ms);
