// Runs the node's own etcd, and chooses the etcd that the node uses. Only this file changes `local` and `child`.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "base/secret.h"
#include "cluster/members/member_actions.h"
#include "etcd/wal.h"

#include <stdio.h>
#include <string.h>

static int port_after(const char *address, unsigned more, char text[ROSTER_ADDRESS], struct err *err) {
    if (roster_etcd_at(address, more, text) == 0) return 0;
    return err_set(err, ERR_INVALID,
                   "%s must be HOST:PORT with a port of at most 65533, because etcd uses the next two ports",
                   address);
}

static bool others_vote(const struct member *member) {
    bool others = false;
    for (size_t i = 0; i < member->state.count; i++) others |= member->state.others[i].votes;
    return others;
}

// --- the connection ---------------------------------------------------------------------------------------

bool member_uses_own_etcd(const struct member *member) {
    return local_etcd_is_used(&member->local, others_vote(member));
}

// Returns the address of a leaving voter whose etcd the standbys should avoid, or an empty text.
static const char *address_to_avoid(const struct member *member) {
    const struct roster_member *leaver = roster_leaving_voter(&member->view.roster);
    bool has_choice = member->view.reached && roster_sole_voter(&member->view.roster) == NULL;
    return leaver != NULL && has_choice ? leaver->address : "";
}

int member_place(struct member *member, struct err *err) {
    struct etcd_place *place = &member->place;
    char address[ROSTER_ADDRESS];
    size_t count = 0;
    *place = (struct etcd_place){
        .authority = member->papers[0], .certificate = member->papers[1], .key = member->papers[2]};
    if (member_uses_own_etcd(member)) return child_socket(member->home, place->socket, err);
    const char *avoided = address_to_avoid(member);
    member->reach.avoids_leaver = avoided[0] != '\0';
    for (size_t i = 0; i < member->state.count && count < ETCD_URLS_MAX; i++) {
        if (!member->state.others[i].votes || strcmp(member->state.others[i].address, avoided) == 0) continue;
        if (port_after(member->state.others[i].address, 2, address, err) != 0) return -1;
        (void)snprintf(place->urls[count++], sizeof place->urls[0], "https://%s", address);
    }
    // Also try the most recently learned node address, because the cluster state in etcd may not show a moved
    // node's new address yet.
    if (count > 0 && count < ETCD_URLS_MAX && roster_etcd_at(member->reach.found, 2, address) == 0)
        (void)snprintf(place->urls[count++], sizeof place->urls[0], "https://%s", address);
    return count > 0 ? 0 : err_set(err, ERR_ABSENT, "no other voter is known");
}

void member_connect(struct member *member) {
    struct err err;
    etcd_close(member->etcd);
    pthread_mutex_lock(&member->mutex); // member_order may be reading the endpoints on another thread.
    int rc = member_place(member, &err);
    struct journal *journal = atomic_load(&member->journal);
    if (journal) etcd_journal_move(journal, &member->place);
    pthread_mutex_unlock(&member->mutex);
    member->etcd = rc == 0 ? etcd_open(&member->place, &err) : NULL;
    if (!member->etcd) log_error(L_MSG("cannot connect to etcd"), L_STR("why", err.text));
}

// --- the process ------------------------------------------------------------------------------------------

bool member_has_etcd_log(const struct member *member) {
    return wal_exists(member_path(member, "etcd").text);
}

// Builds etcd's NAME=URL list of members. An etcd that bootstraps or has a log needs only its own entry.
static int list_cluster(struct member *member, const char *peer, bool is_new, struct buf *list,
                        struct err *err) {
    struct etcd_member others[ETCD_MEMBERS_MAX];
    size_t count = 0;
    if (is_new && member->etcd && etcd_members(member->etcd, others, ETCD_MEMBERS_MAX, &count, err) != 0)
        return -1;
    int rc = buf_printf(list, "%s=https://%s", member->state.id, peer);
    for (size_t i = 0; i < count; i++)
        if (others[i].name[0] && strcmp(others[i].name, member->state.id) != 0)
            rc |= buf_printf(list, ",%s=%s", others[i].name, others[i].peer);
    return rc == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

static int start(struct member *member, bool founding, struct err *err) {
    char peer[ROSTER_ADDRESS], client[ROSTER_ADDRESS], token[SECRET_TOKEN_SIZE];
    struct buf list = {0};
    secret_token(token);
    if (port_after(member->state.address, 1, peer, err) != 0 ||
        port_after(member->state.address, 2, client, err) != 0)
        return -1;
    int rc = list_cluster(member, peer, !founding && !member_has_etcd_log(member), &list, err);
    struct child_settings settings = {
        .program = member->settings.etcd,
        .series = founding ? NULL : member_etcd_series(member),
        .directory = member->home,
        .name = member->state.id,
        .cluster = list.data,
        .founding = founding,
        .token = token,
        .peer = peer,
        .client = client,
        .authority = member->papers[0],
        .certificate = member->papers[1],
        .key = member->papers[2],
        .heartbeat_ms = 50,
        .election_ms = 500,
        .quota = 1u << 30,
    };
    if (rc == 0) member->child = child_open(&settings, err);
    buf_free(&list);
    return member->child ? 0 : -1;
}

// --- events -----------------------------------------------------------------------------------------------

int member_etcd_event(struct member *member, enum local_event event, struct err *err) {
    const struct roster_member *own = roster_find(&member->view.roster, member->state.id);
    struct local_facts facts = {member_has_etcd_log(member), others_vote(member), own ? own->etcd : 0};
    bool was_used = member_uses_own_etcd(member), was_ousted = member->local.mode == LOCAL_OUSTED;
    unsigned actions = local_etcd_next(&member->local, event, facts);
    // SIGKILL loses nothing, and a slowly exiting leader stalls the others.
    if (actions & LOCAL_STOP) child_close(member->child, 0), member->child = NULL;
    if (actions & LOCAL_DELETE) member_remove_etcd(member);
    if (member->local.mode == LOCAL_OUSTED && !was_ousted && (!own || own->role != ROSTER_LEAVING))
        log_warn(
            L_MSG("abandoning this node's etcd data; it will be resynced once the other voters have quorum"));
    int rc = actions & LOCAL_START && !member->child ? start(member, false, err) : 0;
    if (actions & LOCAL_RESIGN && member->etcd) rc = stand_by(member->etcd, own, err);
    if (member->etcd && !member->gone && was_used != member_uses_own_etcd(member)) member_connect(member);
    return rc;
}

int member_start_etcd(struct member *member, bool founding, struct err *err) {
    if (founding) member_remove_etcd(member);
    if ((founding ? start(member, true, err) : member_etcd_event(member, LOCAL_STARTS, err)) != 0) return -1;
    if (!member->child) return 0;
    enum child_state state = child_await_start(member->child, clock_monotonic_ms());
    if (state == CHILD_ABSENT) {
        (void)err_set(err, ERR_ABSENT, "%s", child_why(member->child));
        (void)member_etcd_event(member, LOCAL_HALTS, NULL);
        return -1;
    }
    (void)str_copy(str_of(child_series(member->child)), member->state.etcd, sizeof member->state.etcd);
    return state == CHILD_OTHER ? member_etcd_event(member, LOCAL_MISMATCHES, err) : 0;
}

void member_retry_etcd(struct member *member) {
    if (member_etcd_event(member, LOCAL_RETRIES, NULL) != 0)
        (void)member_etcd_event(member, LOCAL_FAILS, NULL);
}

void member_play_role(struct member *member) {
    const struct roster_member *own = roster_find(&member->view.roster, member->state.id);
    struct err err;
    if (!own) return;
    bool voted = local_etcd_votes(&member->local), has_news = member_keep_state(member);
    has_news |= member->reach.avoids_leaver != (address_to_avoid(member)[0] != '\0');
    if (has_news && !member_uses_own_etcd(member) && !roster_votes(own)) member_connect(member);
    if (member->child && member->local.mode == LOCAL_VOTER && roster_votes(own)) return; // Nothing changes.
    enum local_event role = roster_votes(own)             ? LOCAL_IS_VOTER
                            : own->role == ROSTER_LEARNER ? LOCAL_IS_LEARNER
                                                          : LOCAL_IS_STANDBY;
    int rc = member_etcd_event(member, role, &err);
    bool is_ousted = member->local.mode == LOCAL_OUSTED;
    const char *failure = is_ousted ? "cannot write to the cluster state in etcd" : "etcd failed to start";
    if (rc != 0) log_error(L_MSG(failure), L_STR("why", err.text));
    if (rc != 0 && !is_ousted) member->able.why = err;
    if (voted != local_etcd_votes(&member->local) && !is_ousted)
        log_info(L_MSG(voted ? "this node is now a standby" : "this node is now a voter"));
}

void member_tend_etcd(struct member *member, uint64_t now_ms) {
    if (member->child) (void)member_etcd_event(member, LOCAL_IS_CHECKED, NULL); // before any restart
    if (!member->child) return;
    enum child_state state = child_step(member->child, now_ms);
    bool waits = state == CHILD_OTHER;
    if ((state == CHILD_WAITS || state == CHILD_ABSENT) && member->able.stumbled_ms == 0)
        member->able.stumbled_ms = now_ms;
    if (state == CHILD_RUNS ? child_uptime_ms(member->child, now_ms) >= ETCD_STEADY_MS && !member->able.fails
                            : state != CHILD_REMOVED) // A demotion is no fault.
        (void)err_set(&member->able.why, ERR_SYSTEM, "%s", child_why(member->child)); // empty while etcd runs
    if (waits != member->local.is_mismatched)
        (void)member_etcd_event(member, waits ? LOCAL_MISMATCHES : LOCAL_RUNS, NULL);
    if (state == CHILD_REMOVED || state == CHILD_DAMAGED) (void)member_etcd_event(member, LOCAL_FAILS, NULL);
    if (state == CHILD_RUNS || state == CHILD_WAITS || !member->child) return;
    if (now_ms - member->last.told_ms >= 60000 || member->last.told_ms == 0)
        log_error(L_MSG(waits ? "etcd was not started" : "etcd has exited"),
                  L_STR("why", child_why(member->child)));
    member->last.told_ms = now_ms;
}
