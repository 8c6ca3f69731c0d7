// The redundancy of a cluster. See member_redundancy.h.
#include "cluster/members/member_redundancy.h"

#include "cluster/members/member_coordinator.h"

#include <stdio.h>
#include <string.h>

static void add_name(char names[ROSTER_TROUBLE / 2], const char *name) {
    size_t len = strlen(names);
    (void)snprintf(names + len, ROSTER_TROUBLE / 2 - len, "%s%s", len > 0 ? " or " : "", name);
}

void redundancy_of(const struct roster *roster, const bool *online, struct redundancy *redundancy) {
    char names[ROSTER_TROUBLE / 2] = "", all[ROSTER_TROUBLE / 2] = "";
    char copies[48] = "may be on only 1 node", failures[ROSTER_TROUBLE - 96];
    size_t voters = 0, working = 0;
    bool is_blocked = false, is_broken = false;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        voters += roster_votes(member);
        if (!voter_works(member, online[i])) continue;
        add_name(all, member->name);
        // A voter whose disk is full or has failed votes only until its etcd needs that disk.
        if (member->problems[LISTED_WRITES] != 0 || member->problems[LISTED_MESSAGES] != 0) continue;
        add_name(names, member->name);
        working++;
        is_blocked |= member->peer_port_blocked;
        is_broken |= member->peer_port_blocked || member->peer_port_silent;
    }
    size_t quorum = voters / 2 + 1, spare = working > quorum ? working - quorum : 0;
    if (quorum > 1) (void)snprintf(copies, sizeof copies, "is on at least %zu nodes", quorum);
    if (spare == 0)
        (void)snprintf(failures, sizeof failures, "and no further failure is safe%s%s",
                       all[0] ? ": writes stop without " : "", working < quorum ? all : names);
    else if (is_broken)
        (void)snprintf(failures, sizeof failures, "but a port %s, so the next failure may stop writes",
                       is_blocked ? "is blocked" : "does not respond");
    else
        (void)snprintf(failures, sizeof failures, "and %zu more %s can fail without stopping writes", spare,
                       spare == 1 ? "node" : "nodes");
    *redundancy = (struct redundancy){.copies = quorum, .tolerated_failures = is_broken ? 0 : spare};
    (void)snprintf(redundancy->summary, sizeof redundancy->summary, "An acknowledged write %s, %s", copies,
                   failures);
}
