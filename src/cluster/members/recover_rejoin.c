// Checks whether a node may rejoin with its data. If it may not, it stops and leaves its data unchanged.
//
// A node must run as only one process. Two processes with the same data ("twins"), such as a machine and its
// clone, would both cast its vote in etcd and write to the same log slots.
//
//   at startup          The node asks its old address and the other nodes. If it is running, it does not start.
//   in each iteration   If its record changes to another address, a twin has started, and this process stops.
//
// So the process at the address that the cluster knows keeps running. A process at a new address waits longer
// than a startup takes, so the one that did not move wins even if both start at once.
//
// A database must belong to only one cluster. An operator who bootstraps a new cluster from a backup wants
// the new one, so the old nodes do not continue beside it unless they already have quorum. They recognize the
// new cluster by the certificate presented at an old node's address, which lists digests of the logs that the
// database followed.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "base/secret.h"
#include "base/startup_step.h"
#include "cluster/members/member_token.h"
#include "cluster/members/recover_decide.h"
#include "store/damage.h"
#include "store/journal.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LOOK_MS     1500u                     // time limit for one round of status requests
#define MOVES_MS    (PRESENCE_AWAY_MS + 500u) // how long a moved node looks for a duplicate of itself
#define THERE_MS    10000u                    // how long a stopped node may still appear online
#define TELL_MS     60000u // how long a rejected duplicate of this node is reported as a problem
#define SURVIVOR_MS 60000u // the longest wait of a voter for a possible survivor
// Number of status reports under this node's ID, written by another process, that prove that a duplicate is
// running. One is not enough, because this node's previous process may have left a write in flight.
#define STRANGE 3u

struct elsewhere {
    bool later;     // the cluster was recovered elsewhere, so this node abstains (rule 6 of recover_decide.h)
    bool responded; // any node has responded
    bool awaited;   // a node on the same replicated log responded, and may need this one for quorum
    struct standing place;
    char anew[ROSTER_ADDRESS]; // address of a new cluster bootstrapped from this database
};

static bool is_elsewhere(const struct member *member, const struct standing *place) {
    return place->place[0] && strcmp(place->place, member->address) != 0;
}

// Requests the status of the node at `address`. Returns true if it is a duplicate of this node, or has quorum
// and no recovery separates it from this node.
static bool ask(struct member *member, const char *address, struct elsewhere *seen) {
    struct standing other;
    if (!member_ask_standing(member, address, &other)) {
        if (other.anew) (void)str_copy(str_of(address), seen->anew, sizeof seen->anew);
        return false;
    }
    bool same = strcmp(other.journal, member->state.journal) == 0;
    seen->awaited |= same;
    seen->later |= other.reached && !same && other.root > member->state.root;
    if (!seen->later && member->state.votes && other.generation > member->state.generation)
        seen->later = member_is_covered_by(member, address, other.journal);
    seen->responded = true;
    if (!other.twin && !(other.reached && same)) return false;
    seen->place = other;
    if (other.twin) (void)str_copy(str_of(address), seen->place.place, sizeof seen->place.place);
    return true;
}

static void look(struct member *member, const char *before, struct elsewhere *seen) {
    uint64_t end_ms = clock_monotonic_ms() + LOOK_MS;
    char place[ROSTER_ADDRESS];
    bool known = strcmp(before, member->address) != 0 && ask(member, before, seen);
    for (size_t i = 0; i < member->state.count && !known && clock_monotonic_ms() < end_ms; i++)
        known = ask(member, member->state.others[i].address, seen);
    if (known) seen->later = false;
    if (seen->place.twin || !is_elsewhere(member, &seen->place)) return;
    memcpy(place, seen->place.place, sizeof place);
    (void)ask(member, place, seen);
}

static int say(const char *name, const char *place, struct err *err) {
    return err_set(err, ERR_EXISTS,
                   "this node%s%s%s is already running at %s, and this is a copy of "
                   "its data: to add a node, run herald cluster reset and use a new join "
                   "token; to move the node, stop it there first",
                   name[0] ? " (" : "", name, name[0] ? ")" : "", place);
}

// Detects that this node's data is older than what the node last reported to the cluster, as after a restore.
// Such data lacks writes that the local etcd has acknowledged, so that etcd must not vote.
static int compare(struct member *member, const struct standing *place, struct err *err) {
    struct store_journal journal;
    struct store *store = store_open_writer(member->data, err);
    int rc = store ? store_journal(store, &journal, err) : -1;
    store_close(store);
    if (rc != 0 && store_reports_damage(err)) return 0; // member_first_image replaces the database.
    if (rc != 0 || strcmp(journal.identity, member->state.journal) != 0 || journal.revision >= place->synced)
        return rc;
    log_warn(L_MSG("this node's data is older than it last reported (a copy, or a disk "
                   "that was rolled back); catching up from the other nodes"));
    (void)member_etcd_event(member, LOCAL_FAILS, NULL);
    return 0;
}

// Starting voters would regain quorum, and displace a survivor that boots more slowly or that a late network hides. Each
// therefore waits for as long as a node waits before it continues alone. A node that responds has already waited.
static bool awaits_survivor(const struct member *member, const struct elsewhere *seen, uint64_t looked_ms) {
    if (seen->responded || !member->state.votes || member->state.count == 0) return false;
    return looked_ms < member->settings.survive_ms && looked_ms < SURVIVOR_MS;
}

int member_may_return(struct member *member, const char *before, struct err *err) {
    uint64_t began_ms = clock_monotonic_ms();
    bool moves = strcmp(before, member->address) != 0;
    for (;;) {
        struct elsewhere seen = {0};
        look(member, before, &seen);
        const struct standing *place = &seen.place;
        bool elsewhere = is_elsewhere(member, place), there = elsewhere && place->there;
        uint64_t looked_ms = clock_monotonic_ms() - began_ms;
        if (place->twin || (there && looked_ms >= THERE_MS)) return say(place->name, place->place, err);
        if (seen.anew[0] && !seen.awaited) return member_refuse_old(member, seen.anew, err);
        member->own_record.asked = place->place[0] != '\0';
        if (awaits_survivor(member, &seen, looked_ms)) {
            startup_step_set("waiting for the other nodes, which may have continued alone");
        } else if (!there && (looked_ms >= MOVES_MS || !(moves || elsewhere))) {
            // The local etcd could form a quorum of the old generation, so recover.c joins the recovered cluster instead.
            if (seen.later) (void)member_etcd_event(member, LOCAL_IS_SURPASSED, NULL);
            return compare(member, place, err);
        }
        member_pause(100);
    }
}

void member_stop(struct member *member, const struct err *err) {
    log_error(L_MSG("this server is stopping"), L_STR("why", err->text));
    member->gone = true;
    (void)member_etcd_event(member, LOCAL_HALTS, NULL);
    (void)kill(getpid(), SIGTERM);
}

static void tell_twin(struct member *member, uint64_t now_ms) {
    char text[ROSTER_TROUBLE] = "";
    pthread_mutex_lock(&member->mutex);
    if (member->asked.twin_ms > 0 && now_ms - member->asked.twin_ms < TELL_MS)
        (void)snprintf(text, sizeof text,
                       "a copy of this node's data was started at %s and was refused: a "
                       "new node needs herald cluster reset and a join token",
                       member->asked.twin);
    pthread_mutex_unlock(&member->mutex);
    if (member_trouble(member, TROUBLE_TWIN, text) && text[0]) log_warn(L_MSG(text));
}

// Detects a second process that runs as this node. If both have the same address, such as two machines from
// one disk image, the process that drew the higher random number at startup keeps running.
bool member_has_twin(struct member *member) {
    const struct roster_member *own = roster_find(&member->view.roster, member->state.id);
    struct err err;
    if (!own) return false;
    tell_twin(member, clock_monotonic_ms());
    bool here = strcmp(own->address, member->state.address) == 0,
         news = own->report != member->own_record.report;
    if (news && member->own_record.report > 0 && own->number != member->number) member->own_record.strange++;
    member->own_record.report = own->report;
    bool displaced =
        !here && member->own_record.place[0] && strcmp(own->address, member->own_record.place) != 0;
    bool yields = member->own_record.strange >= STRANGE && own->number > member->number;
    // If no node responded before startup, a duplicate of this node may be running at the recorded address.
    // Take over the node's record only once the status reports from that address have stopped.
    bool unsure = !here && !member->own_record.place[0] && !member->own_record.asked;
    displaced |= unsure && member->own_record.strange > 1;
    // An idle duplicate only renews its lease.
    displaced |= unsure && presence_ms(&member->presence, own->id, clock_monotonic_ms()) > THERE_MS;
    if (here) memcpy(member->own_record.place, own->address, sizeof member->own_record.place);
    if (!displaced && !yields)
        return unsure && presence_is_there(&member->presence, own->id, clock_monotonic_ms());
    (void)say(own->name, own->address, &err);
    member_stop(member, &err);
    return true;
}

// --- a database that belongs to another cluster ------------------------------------------------------------

int member_refuse_old(const struct member *member, const char *address, struct err *err) {
    char line[sizeof member->data + 64];
    (void)snprintf(line, sizeof line, "herald cluster reset --data '%s'", member->data);
    log_error(L_MSG("to join the other cluster, stop this server and set its data aside, then start "
                    "it with --join-file and a token from that cluster: a copy of its "
                    "cluster.token, or the output of herald cluster token"),
              L_STR("type", line));
    return err_set(err, ERR_INVALID,
                   "%s is in another cluster, and this server's data belongs to "
                   "the previous cluster: the two cannot be mixed",
                   address);
}

int member_check_cluster(const struct member *member, const struct token *token, struct err *err) {
    struct str secret = {(const char *)member->state.secret, sizeof member->state.secret};
    struct tls_certificate *authority = tls_authority_of_cluster(secret, err);
    bool same = authority && strcmp(tls_certificate_fingerprint(authority), token->authority) == 0;
    tls_certificate_close(authority);
    return same || !authority ? same - 1 : member_refuse_old(member, token->addresses[0], err);
}

void member_name_after(const char *journal, char name[MEMBER_AFTER_SIZE]) {
    const struct secret_key none = {0};
    struct secret_digest digest;
    secret_digest(&none, str_of(journal), &digest);
    size_t len = (size_t)snprintf(name, MEMBER_AFTER_SIZE, "after-");
    hex_write(digest.bytes, 16, name + len);
}

size_t member_names_before(const struct member *member,
                           char names[STORE_JOURNALS_BEFORE][MEMBER_AFTER_SIZE]) {
    char journals[STORE_JOURNALS_BEFORE][STORE_JOURNAL_ID_SIZE];
    size_t count = 0;
    struct store *store = store_open_reader(member->data, NULL);
    if (store && store_journals_before(store, journals, &count, NULL) != 0) count = 0;
    store_close(store);
    for (size_t i = 0; i < count; i++) member_name_after(journals[i], names[i]);
    return count;
}
