// Elects the coordinator. The setting `cluster.election` selects the rule, and every node applies it to its
// own view of the cluster. A node's rank is the number that it got when it joined. The coordinator key in
// etcd, which only one node can hold, is authoritative (member_coordinator.h).
//
// Rules:
//  1. A candidate is online, has caught up, is not too old to apply the log, and is not leaving the cluster.
//  2. stable: the coordinator keeps its role; when it is gone, the candidate with the lowest rank wins.
//  3. bully: the candidate with the highest rank wins.
//  4. random: the candidate with the highest number wins. Each node draws a random number when it starts.
//  5. rank: the candidate with the lowest rank wins.
//  6. chain NAME...: the first candidate in the list wins. Unlisted candidates follow, lowest rank first.
//  7. A better candidate takes over from the coordinator once it has been online for COORDINATOR_SETTLE_MS.
//     It has caught up by then, so its database has every change that was acknowledged in its absence.
//  8. Rules 2 to 6 choose among the fit candidates (member_fitness.h). If there is none, they choose among the recovering
//     candidates, or else among all.
#pragma once

#include "cluster/members/member_presence.h"
#include "cluster/members/member_roster.h"

#define ELECTION_SETTING "cluster.election"

enum election_kind { ELECTION_STABLE, ELECTION_BULLY, ELECTION_RANDOM, ELECTION_RANK, ELECTION_CHAIN };

struct election { // zero-initialised, it is the rule `stable`
    enum election_kind kind;
    char chain[ROSTER_MEMBERS][ROSTER_NAME];
    size_t count;
};

// Parses the setting's value. If it is invalid, returns -1, leaves `election` unchanged and lists the valid
// values in `err`.
int election_read(struct str text, struct election *election, struct err *err);
bool election_same(const struct election *one, const struct election *other);
const char *election_name(const struct election *election); // the first word of the setting

// Returns the node that should be the coordinator in the view of node `self`, or NULL if there is no
// candidate.
const struct roster_member *election_first(const struct election *election, const struct roster *roster,
                                           const struct presence *presence, const char *self,
                                           uint64_t now_ms);
