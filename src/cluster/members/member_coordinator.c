// Membership decisions. Rule numbers refer to member_coordinator.h.
#include "cluster/members/member_coordinator.h"

#include <string.h>

// --- comparing --------------------------------------------------------------------------------------------

// Hashes are comparable only at the same revision and compaction point; otherwise a difference is not
// corruption.
static bool can_compare(const struct etcd_holding *one, const struct etcd_holding *other) {
    return one->answers && other->answers && one->hash.revision == other->hash.revision &&
           one->hash.compacted == other->hash.compacted;
}

uint64_t odd_one(const struct etcd_holding *holdings, size_t count, bool *differ) {
    uint64_t odd = 0;
    *differ = false;
    for (size_t i = 0; i < count; i++) {
        uint64_t other = 0;
        size_t same = 0;
        for (size_t j = 0; j < count; j++) {
            if (!can_compare(&holdings[i], &holdings[j])) continue;
            if (holdings[i].hash.hash == holdings[j].hash.hash)
                same++;
            else
                other = holdings[j].etcd;
        }
        *differ |= other != 0;
        if (same > count / 2 && other != 0) odd = other;
    }
    return odd;
}

// --- deciding ---------------------------------------------------------------------------------------------

static struct decision of(enum membership_change change, const struct roster_member *member) {
    return (struct decision){.change = change, .member = member};
}

static bool decides(const struct roster_member *member) {
    return member->role == ROSTER_VOTER || member->role == ROSTER_LEARNER;
}

// Rule 1: decides whether this node takes or releases the etcd key that marks the coordinator, so that the
// elected node ends up holding it.
static struct decision lead(const struct election *election, const struct roster *roster,
                            const struct presence *presence, const char *self, uint64_t now_ms) {
    const struct roster_member *own = roster_find(roster, self);
    const struct roster_member *first = election_first(election, roster, presence, self, now_ms);
    if (!first) return of(MEMBERSHIP_NONE, NULL);
    bool ours = strcmp(first->id, self) == 0;
    if (!roster->coordinator[0]) return of(ours ? MEMBERSHIP_COORDINATE : MEMBERSHIP_NONE, first);
    if (strcmp(roster->coordinator, self) != 0 || ours) return of(MEMBERSHIP_NONE, NULL);
    bool settled = presence_ms(presence, first->id, now_ms) > COORDINATOR_SETTLE_MS || !own ||
                   own->role == ROSTER_LEAVING;
    return of(settled ? MEMBERSHIP_HAND_OVER : MEMBERSHIP_NONE, first);
}

// A summary of the nodes that vote in etcd, and of the nodes that could be promoted to vote.
struct staff {
    const struct roster_member *learner, *next, *last,
        *lost; // lost: the voter that has been offline longest
    const struct roster_member *odd;
    bool has_spare; // A standby could vote, perhaps only after the voter at its address has been demoted.
    size_t voters, there, staying; // there: online voters, except one whose etcd data diverged
    uint64_t lost_ms;
};

// A replacement can join at the address of a dead node. etcd identifies its members by their addresses, so the
// replacement would inherit that node's vote without its data.
static bool is_address_in_etcd(const struct roster *roster, const char *address) {
    for (size_t i = 0; i < roster->count; i++)
        if (roster->members[i].etcd != 0 && strcmp(roster->members[i].address, address) == 0) return true;
    return false;
}

static struct staff count_staff(const struct roster *roster, const struct presence *presence,
                                const char *self, uint64_t now_ms) {
    struct staff staff = {0};
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        uint64_t away_ms = presence_away_ms(presence, member->id, now_ms);
        if (member->role == ROSTER_LEARNER) staff.learner = member;
        // Ignore an `unfit` flag that the node reported before its role last changed. From a voting node, the
        // flag may only have meant a slow disk, not that etcd cannot run.
        bool unable = member->unfit && member->report > member->record;
        if (member->role == ROSTER_VOTER || (member->role != ROSTER_LEAVING && !unable)) staff.staying++;
        bool is_spare = member->role == ROSTER_STANDBY && away_ms == 0 && member->ready && !member->unfit;
        staff.has_spare |= is_spare;
        if (is_spare && !staff.next && !is_address_in_etcd(roster, member->address)) staff.next = member;
        if (!decides(member)) continue;
        staff.voters++;
        if (strcmp(member->id, self) != 0) staff.last = member;
        if (member->odd)
            staff.odd = member;
        else if (away_ms == 0)
            staff.there++;
        if (away_ms > staff.lost_ms) staff.lost = member, staff.lost_ms = away_ms;
    }
    return staff;
}

size_t policy_voters(const struct policy *policy, size_t nodes) {
    if (policy->voters == 2 && nodes >= 3) return 3;
    return nodes >= policy->voters ? policy->voters : nodes >= 3 ? 3 : 1;
}

// Rule 6. A node sends no report while it runs `etcd --version`, which takes seconds on a busy machine.
// Demoting it as soon as it is offline would interrupt every attempt.
static struct decision decide_on_learner(const struct roster_member *learner, const struct presence *presence,
                                         uint64_t now_ms) {
    if (learner->unfit || presence_away_ms(presence, learner->id, now_ms) >= LEARNER_SILENCE_MS)
        return of(MEMBERSHIP_DEMOTE, learner);
    if (!presence_is_there(presence, learner->id, now_ms)) return of(MEMBERSHIP_NONE, NULL);
    return of(MEMBERSHIP_PROMOTE, learner);
}

// Rules 5 to 8: adjusts the number of nodes that vote in etcd, and replaces a voting node that is offline,
// cannot run etcd or has diverged etcd data.
static struct decision choose_voters(const struct policy *policy, const struct roster *roster,
                                     const struct presence *presence, const char *self, uint64_t now_ms) {
    struct staff staff = count_staff(roster, presence, self, now_ms);
    if (staff.learner) return decide_on_learner(staff.learner, presence, now_ms);
    bool enough = staff.there > (staff.voters - 1) / 2; // a majority remains after one demotion
    if (staff.odd && enough)
        return of(MEMBERSHIP_DEMOTE, staff.odd); // rule 8: demote a diverged voter before any other
    size_t wanted = policy_voters(policy, staff.staying);
    if (staff.voters < wanted && staff.next) return of(MEMBERSHIP_ADD, staff.next);
    if (staff.voters > wanted && staff.last) return of(MEMBERSHIP_DEMOTE, staff.last);
    bool replaced =
        policy->replace_after_ms > 0 && staff.lost_ms >= policy->replace_after_ms && staff.has_spare;
    if (replaced && enough) return of(MEMBERSHIP_DEMOTE, staff.lost);
    return of(MEMBERSHIP_NONE, NULL);
}

struct decision decide(const struct policy *policy, const struct election *election,
                       const struct roster *roster, const struct presence *presence, const char *self,
                       uint64_t now_ms) {
    struct decision decision = lead(election, roster, presence, self, now_ms);
    if (decision.change != MEMBERSHIP_NONE || strcmp(roster->coordinator, self) != 0)
        return decision;                            // rule 2: only the coordinator changes the membership
    for (size_t i = 0; i < roster->join_count; i++) // rule 3: admit waiting machines
        if (!roster->joins[i].member[0] && roster->count < ROSTER_MEMBERS)
            return (struct decision){.change = MEMBERSHIP_ADMIT, .join = &roster->joins[i]};
    for (size_t i = 0; i < roster->count; i++) // rule 4: remove leaving nodes
        if (roster->members[i].role == ROSTER_LEAVING) return of(MEMBERSHIP_DISMISS, &roster->members[i]);
    return choose_voters(policy, roster, presence, self, now_ms);
}
