// Watches the size of the replicated log and the nodes' disks. See member_space.h.
#include "cluster/members/member_private.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define MEASURE_BYTES (1u << 20) // growth of the replicated log after which its size is measured again
#define DRIFT_BYTES   (16 << 20)
#define DRIFT_DIVISOR 16

static_assert(SPACE_NAME_SIZE == ROSTER_NAME, "node names must have the same size");

// --- the replicated log -----------------------------------------------------------------------------------

const struct trim_settings member_trim_settings = {.away_ms = 60000,
                                                   .keep_ms = 3600000,
                                                   .keep_bytes = 128u << 20,
                                                   .crowded_bytes = SPACE_UPLOAD_LOG_BYTES - (32u << 20),
                                                   .most_bytes = 512u << 20};

// The proposer adds the growth since the measurement, so it can pause uploads up to MEASURE_BYTES earlier.
bool member_log_is_large(const struct member *member) {
    return member->log_size.used + MEASURE_BYTES > SPACE_UPLOAD_LOG_BYTES;
}

// An idle node does not ask etcd again unless the log is large.
void member_measure_log(struct member *member, struct proposer *proposer) {
    struct etcd_state state;
    struct err err;
    uint64_t applied;
    (void)proposer_revision(proposer, &applied);
    bool fits = member->log_size.used > 0 && !member_log_is_large(member);
    if (fits && applied - member->log_size.applied < MEASURE_BYTES) return;
    if (etcd_status(member->etcd, &state, &err) != 0) return;
    member->log_size.used = state.used;
    member->log_size.applied = applied;
    proposer_note_log_size(proposer, state.used);
}

void member_trim_log(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    const struct roster *roster = &member->view.roster;
    uint64_t keys[ROSTER_MEMBERS];
    struct trim_member members[ROSTER_MEMBERS];
    struct etcd_state state;
    struct err err;
    if (member->leads.comparison.revision != 0 || now_ms - member->leads.trimmed_ms < 1000 ||
        etcd_status(member->etcd, &state, &err) != 0)
        return;
    member->leads.trimmed_ms = now_ms;
    for (size_t i = 0; i < roster->count; i++) {
        keys[i] = strtoull(roster->members[i].id, NULL, 16);
        bool leased = roster_is_leased(roster, &roster->members[i]);
        members[i] = (struct trim_member){.report = leased ? now_ms : roster->members[i].report,
                                          .applied = roster->members[i].synced,
                                          .holds = roster->members[i].holds,
                                          .standby = roster->members[i].role != ROSTER_VOTER};
    }
    struct trim_journal journal = {.revision = roster->revision, .used = state.used};
    (void)proposer_revision(proposer, &journal.written);
    uint64_t to =
        trim_to(&member->leads.trim, &member_trim_settings, keys, members, roster->count, &journal, now_ms);
    if (to == 0) return;
    if (etcd_compact(member->etcd, to, &err) == 0)
        member->leads.trim.compacted = to;
    else
        log_warn(L_MSG("cannot compact the replicated log"), L_STR("why", err.text));
}

// --- the disks --------------------------------------------------------------------------------------------

struct cluster_space space_of_cluster(const struct roster *roster, const struct presence *presence,
                                      const char *self, uint64_t now_ms) {
    struct cluster_space space = {0};
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *node = &roster->members[i];
        if (strcmp(node->id, self) == 0) {
            memcpy(space.own_name, node->name, sizeof space.own_name);
        } else if (presence_is_there(presence, node->id, now_ms) &&
                   file_space_spare(&node->space) < file_space_spare(&space.other)) {
            memcpy(space.other_name, node->name, sizeof space.other_name);
            space.other = node->space;
        }
    }
    return space;
}

bool space_has_drifted(const struct file_space *reported, const struct file_space *current) {
    if (!reported->is_known || !current->is_known) return reported->is_known != current->is_known;
    if (reported->is_down != current->is_down) return true;
    int64_t spare = file_space_spare(current), drift = llabs(spare - file_space_spare(reported));
    return drift > DRIFT_BYTES && drift > llabs(spare) / DRIFT_DIVISOR;
}
