// Reports setups that cannot work. See member_problems.h.
#include "cluster/members/member_private.h"

#include <stdio.h>

#define PROMOTION_MS 30000u // A working node that has the database gets its vote in less time.

const struct roster_member *member_find_remote(const struct roster *roster) {
    for (size_t i = 0; i < roster->count; i++)
        if (!address_text_is_loopback(str_of(roster->members[i].address))) return &roster->members[i];
    return NULL;
}

// A join with a loopback address is refused, but a node can have moved there, or have joined under release 0.3.0.
static void check_addresses(struct member *member) {
    const struct roster_member *remote = member_find_remote(&member->view.roster);
    char text[ROSTER_TROUBLE] = "";
    if (remote != NULL && address_text_is_loopback(str_of(member->state.address)))
        (void)snprintf(text, sizeof text,
                       "this node has a loopback address, which other machines cannot reach: set the option "
                       "cluster to an address that %s reaches, and restart this node",
                       remote->name);
    else if (member->settings.strands_proxy)
        (void)snprintf(
            text, sizeof text,
            "forwarded_from names a proxy on this machine, but the option cluster has moved the HTTP "
            "port away from loopback: set the option http to the address that the proxy uses, such as "
            "127.0.0.1:3781, and restart this node");
    (void)member_trouble(member, TROUBLE_ADDRESS, text);
}

// Returns an online node whose vote the cluster needs and lacks, or NULL.
static const struct roster_member *find_missing_voter(const struct member *member) {
    const struct member_view *view = &member->view;
    const struct roster_member *missing = NULL;
    size_t voters = 0, candidates = 0;
    for (size_t i = 0; i < view->roster.count; i++) {
        const struct roster_member *node = &view->roster.members[i];
        voters += node->role == ROSTER_VOTER;
        if (node->role == ROSTER_VOTER || node->role == ROSTER_LEAVING || !view->there[i] || !node->ready)
            continue;
        candidates++;
        if (missing == NULL || node->unfit || node->role == ROSTER_LEARNER) missing = node;
    }
    return voters < policy_voters(&member->settings.policy, voters + candidates) ? missing : NULL;
}

static void check_voters(struct member *member, uint64_t now_ms) {
    const struct roster_member *missing = member->leads.now ? find_missing_voter(member) : NULL;
    char text[ROSTER_TROUBLE] = "";
    if (missing == NULL) member->leads.enough_voters_ms = now_ms;
    if (missing != NULL && now_ms - member->leads.enough_voters_ms >= PROMOTION_MS)
        (void)snprintf(
            text, sizeof text,
            "the cluster has too few voters, because %s does not become one: check that etcd is "
            "installed there and that the nodes reach each other's etcd ports, and look for \"etcd\" "
            "in that node's log",
            missing->name);
    (void)member_trouble(member, TROUBLE_VOTERS, text);
}

void member_check_setup(struct member *member, uint64_t now_ms) {
    check_addresses(member);
    check_voters(member, now_ms);
}
