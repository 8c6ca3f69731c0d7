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

// --- the quorum -------------------------------------------------------------------------------------------

bool voter_works(const struct roster_member *member, bool online) {
    return roster_votes(member) && online && !member->etcd_stopped;
}

// Rule 9. Returns true if the working voters are still a majority after the node has left etcd.
static bool keeps_majority(const struct roster *roster, const struct presence *presence,
                           const struct roster_member *without, uint64_t now_ms) {
    size_t voters = 0, working = 0;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        bool online = presence_is_there(presence, member->id, now_ms);
        if (member == without) continue;
        voters += roster_votes(member) || (member->role == ROSTER_LEARNER && (!online || member->unfit));
        working += voter_works(member, online);
    }
    return working * 2 > voters;
}

int check_removal(const struct roster *roster, const bool *online, const struct roster_member *leaver,
                  struct err *err) {
    size_t voters = 0, working = 0, down = 0;
    if (leaver->role == ROSTER_LEARNER) // Whether it has a vote is unknown until it is promoted or demoted.
        return err_set(err, ERR_BUSY,
                       "%s is being promoted to a voter: try again in a minute, or stop it first",
                       leaver->name);
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        if (member == leaver || member->role != ROSTER_VOTER) continue;
        voters++;
        if (voter_works(member, online[i]))
            working++;
        else
            down = i;
    }
    if (working * 2 > voters) return 0;
    if (voters == 0)
        return err_set(err, ERR_INVALID,
                       "%s is the only voter, so all writes would stop: first give another node a vote, with "
                       "voters = 2 on every node",
                       leaver->name);
    const char *name = roster->members[down].name;
    return err_set(err, ERR_INVALID,
                   "%s %s, so the remaining voters would have no quorum, and all writes would stop: first "
                   "repair %s, or add its replacement and then remove it",
                   name, online[down] ? "has no working etcd" : "is offline", name);
}

// --- choosing the voters ----------------------------------------------------------------------------------

// A summary of the nodes that are not leaving.
struct staff {
    const struct roster_member *learner, *next, *weakest, *odd;
    bool has_spare; // A standby could vote, perhaps only after the voter at its address has been demoted.
    size_t voters, nodes;
};

// A replacement can join at the address of a dead node. etcd identifies its members by their addresses, so the
// replacement would inherit that node's vote without its data.
static bool is_address_in_etcd(const struct roster *roster, const char *address) {
    for (size_t i = 0; i < roster->count; i++)
        if (roster->members[i].etcd != 0 && strcmp(roster->members[i].address, address) == 0) return true;
    return false;
}

// Rule 5. The voter with the highest result is demoted first. An offline voter exceeds PRESENCE_AWAY_MS.
static uint64_t weakness(const struct roster_member *voter, uint64_t away_ms, const char *self) {
    if (away_ms > 0) return away_ms;
    if (voter->etcd_stopped) return 3;
    if (voter->unfit || voter->odd || voter->fitness != FITNESS_FIT) return 2;
    return strcmp(voter->id, self) != 0;
}

static struct staff count_staff(const struct roster *roster, const struct presence *presence,
                                const char *self, uint64_t now_ms) {
    struct staff staff = {0};
    uint64_t highest = 0;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        uint64_t away_ms = presence_away_ms(presence, member->id, now_ms);
        staff.nodes += member->role != ROSTER_LEAVING;
        if (member->role == ROSTER_LEARNER) staff.learner = member;
        bool is_spare = member->role == ROSTER_STANDBY && away_ms == 0 && member->ready && !member->unfit;
        staff.has_spare |= is_spare;
        if (is_spare && !staff.next && !is_address_in_etcd(roster, member->address)) staff.next = member;
        if (member->role != ROSTER_VOTER) continue;
        staff.voters++;
        if (member->odd) staff.odd = member;
        uint64_t score = weakness(member, away_ms, self);
        if (score >= highest) staff.weakest = member, highest = score;
    }
    return staff;
}

size_t policy_voters(const struct policy *policy, size_t nodes) {
    if (policy->voters == 2 && nodes >= 3) return 3;
    return nodes >= policy->voters ? policy->voters : nodes >= 3 ? 3 : 1;
}

// Rules 5 to 8: adjusts the number of voters, and replaces a voter that is offline or has diverged etcd data.
static struct decision choose_voters(const struct policy *policy, const struct roster *roster,
                                     const struct presence *presence, const char *self, uint64_t now_ms) {
    struct staff staff = count_staff(roster, presence, self, now_ms);
    size_t wanted = policy_voters(policy, staff.nodes);
    if (staff.learner) {
        bool works = !staff.learner->unfit && presence_is_there(presence, staff.learner->id, now_ms);
        if (works && staff.voters < wanted) return of(MEMBERSHIP_PROMOTE, staff.learner);
        bool is_safe = keeps_majority(roster, presence, staff.learner, now_ms);
        return of(is_safe ? MEMBERSHIP_DEMOTE : MEMBERSHIP_NONE, staff.learner);
    }
    if (staff.odd && staff.voters > 2 && keeps_majority(roster, presence, staff.odd, now_ms))
        return of(MEMBERSHIP_DEMOTE, staff.odd);
    if (staff.voters < wanted && staff.next) return of(MEMBERSHIP_ADD, staff.next);
    if (!staff.weakest) return of(MEMBERSHIP_NONE, NULL);
    bool replaced = policy->replace_after_ms > 0 && staff.has_spare &&
                    presence_away_ms(presence, staff.weakest->id, now_ms) >= policy->replace_after_ms;
    if ((staff.voters > wanted || replaced) && keeps_majority(roster, presence, staff.weakest, now_ms))
        return of(MEMBERSHIP_DEMOTE, staff.weakest);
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
        if (roster->members[i].role == ROSTER_LEAVING &&
            keeps_majority(roster, presence, &roster->members[i], now_ms))
            return of(MEMBERSHIP_DISMISS, &roster->members[i]);
    return choose_voters(policy, roster, presence, self, now_ms);
}
