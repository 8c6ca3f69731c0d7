// Consistency check of the voters' etcd data. See member_compare_etcd.h.
#include "cluster/members/member_private.h"

#include <stdio.h>

#define COMPARE_MS 600000u // interval between comparisons of the voting nodes' etcd data
#define AGAIN_MS   60000u  // interval while the data differs

static struct etcd *open_at(struct member *member, const struct roster_member *voter, struct err *err) {
    struct etcd_place place = {
        .authority = member->papers[0], .certificate = member->papers[1], .key = member->papers[2]};
    if (roster_etcd_url(voter, 2, place.urls[0]) == 0) return etcd_open(&place, err);
    (void)err_set(err, ERR_INVALID, "no etcd address can be derived from the node's address");
    return NULL;
}

// --- querying the voters -----------------------------------------------------------------------------------

static size_t count_voters(const struct roster *roster) {
    size_t count = 0;
    for (size_t i = 0; i < roster->count; i++) count += roster->members[i].role == ROSTER_VOTER;
    return count;
}

static bool is_asked(const struct comparison *comparison, const struct roster_member *voter) {
    for (size_t i = 0; i < comparison->count; i++)
        if (comparison->holdings[i].etcd == voter->etcd) return true;
    return false;
}

// Returns the next voting node to ask for the hash of its etcd data, or NULL if all have been asked.
static const struct roster_member *next_voter(const struct comparison *comparison,
                                              const struct roster *roster) {
    for (size_t i = 0; i < roster->count && comparison->count < ROSTER_MEMBERS; i++)
        if (roster->members[i].role == ROSTER_VOTER && !is_asked(comparison, &roster->members[i]))
            return &roster->members[i];
    return NULL;
}

static void ask(struct member *member, const struct roster_member *voter, uint64_t now_ms) {
    struct comparison *comparison = &member->leads.comparison;
    struct etcd_holding *holding = &comparison->holdings[comparison->count++];
    struct err err = {.text = "the node is offline"};
    *holding = (struct etcd_holding){.etcd = voter->etcd};
    struct etcd *etcd =
        presence_is_there(&member->presence, voter->id, now_ms) ? open_at(member, voter, &err) : NULL;
    holding->answers = etcd && etcd_hash(etcd, comparison->revision, &holding->hash, &err) == 0;
    etcd_close(etcd);
    if (!holding->answers)
        log_debug(L_MSG("postponed the etcd consistency check of a node"), L_STR("member", voter->name),
                  L_STR("why", err.text));
}

// Returns the delay before the next comparison of etcd data if a voting node did not respond, or 0 if all
// did. The silent node may be the corrupt one, so the first retry is soon. The delay then grows, because the
// node may stay offline for a long time.
static uint64_t pause_for_silent(const struct comparison *comparison) {
    uint64_t pause_ms = comparison->pause_ms ? 2 * comparison->pause_ms : COORDINATOR_SETTLE_MS;
    for (size_t i = 0; i < comparison->count; i++)
        if (!comparison->holdings[i].answers) return pause_ms < COMPARE_MS ? pause_ms : COMPARE_MS;
    return 0;
}

// --- evaluating the hashes ---------------------------------------------------------------------------------

static const char *name_of(const struct roster *roster, uint64_t etcd) {
    for (size_t i = 0; i < roster->count; i++)
        if (roster->members[i].etcd == etcd) return roster->members[i].name;
    return "a removed node";
}

static void tell(struct member *member, uint64_t odd, bool differ) {
    char text[ROSTER_TROUBLE] = "";
    if (odd != 0)
        (void)snprintf(text, sizeof text,
                       "the etcd data of %s differs from that of the other voters "
                       "and will be resynced from them: if this happens again, the "
                       "disk or memory of that machine is faulty",
                       name_of(&member->view.roster, odd));
    else if (differ)
        (void)snprintf(text, sizeof text,
                       "the voters' etcd data differs, and there is no majority to show "
                       "which copy is corrupt: start the nodes that are offline");
    if (member_trouble(member, TROUBLE_DIFFERS, text) && text[0]) log_error(L_MSG(text));
}

void member_compare(struct member *member, uint64_t now_ms) {
    struct comparison *comparison = &member->leads.comparison;
    const struct roster *roster = &member->view.roster;
    bool differ;
    if (comparison->next_ms == 0) comparison->next_ms = now_ms + COORDINATOR_SETTLE_MS;
    if (now_ms < comparison->next_ms) return;
    if (count_voters(roster) < 2) { // nothing to compare, so do not delay log compaction
        *comparison = (struct comparison){.next_ms = now_ms + COMPARE_MS};
        return;
    }
    if (comparison->revision == 0) comparison->revision = roster->revision;
    const struct roster_member *voter = next_voter(comparison, roster);
    member->hurries |= voter != NULL;
    if (voter) {
        ask(member, voter, now_ms);
        return;
    }
    uint64_t odd = odd_one(comparison->holdings, comparison->count, &differ);
    bool sure = odd == comparison->suspect; // discard a node's etcd data only if it differs twice in a row
    uint64_t pause_ms = pause_for_silent(comparison), wait_ms = odd != 0 || differ ? AGAIN_MS : COMPARE_MS;
    if (pause_ms != 0 && pause_ms < wait_ms) wait_ms = pause_ms;
    *comparison = (struct comparison){.suspect = odd, .odd = sure ? odd : 0, .pause_ms = pause_ms};
    comparison->next_ms = now_ms + (sure ? wait_ms : 0);
    if (sure) tell(member, odd, differ);
}

// --- before a voter is demoted -----------------------------------------------------------------------------

void member_unseat(struct member *member, const struct roster_member *leader, uint64_t now_ms) {
    const struct roster *roster = &member->view.roster;
    const struct roster_member *next = NULL;
    struct etcd_state state;
    struct err err;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *one = &roster->members[i];
        if (one != leader && one->role == ROSTER_VOTER && !one->unfit && !one->odd &&
            presence_is_there(&member->presence, one->id, now_ms))
            next = one;
    }
    struct etcd *etcd = next ? open_at(member, leader, &err) : NULL;
    if (etcd && etcd_status(etcd, &state, &err) == 0 && state.leader == leader->etcd)
        (void)etcd_lead(etcd, next->etcd, &err); // on failure, etcd elects a leader later
    etcd_close(etcd);
}
