// Membership decisions. Rule numbers refer to member_coordinator.h.
#include "cluster/members/member_coordinator.h"

#include <string.h>

#define REMEDY "first repair %s or remove it"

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

bool keeps_majority(const struct roster *roster, const bool *online, const struct roster_member *without) {
    size_t voters = 0, working = 0;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        if (member == without) continue;
        voters += roster_votes(member) || (member->role == ROSTER_LEARNER && (!online[i] || member->unfit));
        working += voter_works(member, online[i]);
    }
    return working * 2 > voters;
}

static size_t count_votes(const struct roster *roster) {
    size_t votes = 0;
    for (size_t i = 0; i < roster->count; i++) votes += roster_votes(&roster->members[i]);
    return votes;
}

static bool can_take_vote(const struct roster_member *member, bool online) {
    return online && member->ready && !member->unfit;
}

bool node_catches_up(const struct roster_member *member, bool online) {
    return online && !member->ready && !member->unfit && member->fitness <= FITNESS_CATCHING_UP;
}

size_t policy_voters(const struct policy *policy, const struct roster *roster,
                     const struct roster_member *leaver) {
    size_t nodes = 0;
    for (size_t i = 0; i < roster->count; i++)
        nodes += &roster->members[i] != leaver && roster->members[i].role != ROSTER_LEAVING;
    if (policy->voters == 1 || nodes < 2) return 1;
    if (nodes == 2) return policy->voters == 2 || count_votes(roster) >= 2 ? 2 : 1;
    return policy->voters == 5 && nodes >= 5 ? 5 : 3;
}

// The nodes that stay when `leaver` and the leaving nodes have gone.
struct rest {
    size_t voters, working, spares; // A spare is a standby or a learner that can become a voter.
    size_t down, hindered;          // the index of a voter that does not work, and of a node that is no spare
};

static struct rest count_rest(const struct roster *roster, const bool *online,
                              const struct roster_member *leaver) {
    struct rest rest = {0};
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        if (member == leaver || member->role == ROSTER_LEAVING) continue;
        rest.voters += member->role == ROSTER_VOTER;
        if (voter_works(member, online[i]))
            rest.working++;
        else if (member->role == ROSTER_VOTER)
            rest.down = i;
        else if (can_take_vote(member, online[i]))
            rest.spares++;
        else
            rest.hindered = i;
    }
    return rest;
}

int check_removal(const struct policy *policy, const struct roster *roster, const bool *online,
                  const struct roster_member *leaver, struct err *err) {
    if (leaver->role == ROSTER_LEARNER) // Whether it has a vote is unknown until it is promoted or demoted.
        return err_set(err, ERR_BUSY,
                       "%s is being promoted to a voter: try again in a minute, or stop it first",
                       leaver->name);
    struct rest rest = count_rest(roster, online, leaver);
    if (rest.voters == 0)
        return err_set(err, ERR_INVALID,
                       "%s is the only voter, so all writes would stop: first give another node a vote, with "
                       "voters = 2 on every node",
                       leaver->name);
    const struct roster_member *faulty = &roster->members[rest.down];
    if (rest.working * 2 <= rest.voters)
        return err_set(err, ERR_INVALID, "%s %s, so the remaining voters would have no quorum: " REMEDY,
                       faulty->name, online[rest.down] ? "has no working etcd" : "is offline", faulty->name);
    size_t wanted = policy_voters(policy, roster, leaver), possible = rest.voters + rest.spares;
    if (possible > 1 || wanted == 1 || !voter_works(leaver, online[leaver - roster->members]))
        return (wanted < possible ? wanted : possible) == 2;
    faulty = &roster->members[rest.hindered];
    const char *why = faulty->unfit ? "cannot vote, because its etcd is missing or fails" : "is not ready";
    bool catches_up = node_catches_up(faulty, online[rest.hindered]);
    return err_set(err, catches_up ? ERR_BUSY : ERR_INVALID, "%s %s, so only one voter would remain: " REMEDY,
                   faulty->name, online[rest.hindered] ? why : "is offline", faulty->name);
}

// Rules 4 and 9, for a leaving node.
static enum membership_change settle_removal(const struct policy *policy, const struct roster *roster,
                                             const bool *online, const struct roster_member *leaver) {
    size_t votes = count_votes(roster);
    if (roster_votes(leaver) && votes <= 2 && votes <= policy_voters(policy, roster, leaver))
        return count_rest(roster, online, leaver).spares == 0 ? MEMBERSHIP_RETAIN : MEMBERSHIP_NONE;
    return keeps_majority(roster, online, leaver) ? MEMBERSHIP_DISMISS : MEMBERSHIP_NONE;
}

// --- choosing the voters ----------------------------------------------------------------------------------

// A summary of the nodes that are not leaving.
struct staff {
    const struct roster_member *learner, *next, *weakest, *odd;
    bool has_spare; // A standby could vote, perhaps only after the voter at its address has been demoted.
    size_t voters;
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
        if (member->role == ROSTER_LEARNER) staff.learner = member;
        bool is_spare = member->role == ROSTER_STANDBY && can_take_vote(member, away_ms == 0);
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

// Rules 5 to 8: adjusts the number of voters, and replaces a voter that is offline or has diverged etcd data.
static struct decision choose_voters(const struct policy *policy, const struct roster *roster,
                                     const struct presence *presence, const bool *online, const char *self,
                                     uint64_t now_ms) {
    struct staff staff = count_staff(roster, presence, self, now_ms);
    size_t wanted = policy_voters(policy, roster, NULL);
    if (staff.learner) {
        bool works = !staff.learner->unfit && presence_is_there(presence, staff.learner->id, now_ms);
        if (works && staff.voters < wanted) return of(MEMBERSHIP_PROMOTE, staff.learner);
        bool is_safe = keeps_majority(roster, online, staff.learner);
        return of(is_safe ? MEMBERSHIP_DEMOTE : MEMBERSHIP_NONE, staff.learner);
    }
    if (staff.odd && staff.voters > 2 && keeps_majority(roster, online, staff.odd))
        return of(MEMBERSHIP_DEMOTE, staff.odd);
    if (staff.voters < wanted && staff.next) return of(MEMBERSHIP_ADD, staff.next);
    if (!staff.weakest) return of(MEMBERSHIP_NONE, NULL);
    bool replaced = policy->replace_after_ms > 0 && staff.has_spare &&
                    presence_away_ms(presence, staff.weakest->id, now_ms) >= policy->replace_after_ms;
    if ((staff.voters > wanted || replaced) && keeps_majority(roster, online, staff.weakest))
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
    bool online[ROSTER_MEMBERS];
    for (size_t i = 0; i < roster->count; i++)
        online[i] = presence_is_there(presence, roster->members[i].id, now_ms);
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        if (member->role == ROSTER_LEAVING)
            decision = of(settle_removal(policy, roster, online, member), member);
        if (decision.change != MEMBERSHIP_NONE) return decision;
    }
    return choose_voters(policy, roster, presence, online, self, now_ms);
}
