// Node startup: bootstrap, join or restart. It runs on the cluster thread, before the proposer exists.
//
//   found:      cluster secret, certificates ──► local etcd ──► log keys ──► attach the database ──► save state
//   join:       member_join.c
//   come_back:  saved state ──► certificates ──► local etcd, if this node is a voter
//
// The state is saved last, so a bootstrap or join that is interrupted earlier starts again from scratch.
#include "cluster/members/member_private.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "base/secret.h"
#include "cluster/log/order.h"
#include "cluster/members/member_actions.h"
#include "net/tls_authority.h"
#include "net/tls_certificate.h"
#include "store/backup/reset.h"
#include "store/damage.h"
#include "store/journal.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FOUND_MS 20000u // time allowed for a new etcd to respond

// --- files ------------------------------------------------------------------------------------------------

static int remove_one(const char *path, const struct stat *stat, int type, struct FTW *ftw) {
    (void)stat, (void)type, (void)ftw;
    return remove(path) != 0 && errno != ENOENT;
}

void member_remove_etcd(const struct member *member) {
    (void)nftw(member_path(member, "etcd").text, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

int member_make_papers(struct member *member, struct err *err) {
    char before[STORE_JOURNALS_BEFORE][MEMBER_AFTER_SIZE], host[ADDRESS_HOST_MAX + 1] = "localhost";
    uint16_t port;
    struct str secret = {(const char *)member->state.secret, sizeof member->state.secret};
    struct str names[3 + STORE_JOURNALS_BEFORE] = {{0}, STR("localhost"), STR("127.0.0.1")};
    (void)address_split(str_of(member->state.address), host, &port);
    names[0] = str_of(host);
    size_t count = member_names_before(member, before);
    for (size_t i = 0; i < count; i++) names[3 + i] = str_of(before[i]);
    tls_certificate_close(member->own); // it was issued for another node ID
    member->own = NULL;
    if (!member->authority) member->authority = tls_authority_of_cluster(secret, err); // event loops read it
    if (member->authority)
        member->own =
            tls_member_papers(member->home, member->authority, member->state.id, names, 3 + count, err);
    return member->own ? 0 : -1;
}

// --- etcd -------------------------------------------------------------------------------------------------

const char *member_etcd_series(const struct member *member) {
    return member->state.etcd[0] ? member->state.etcd : "3.5";
}

int member_check_etcd(const struct member *member, struct err *err) {
    char version[16];
    if (child_find(member->settings.etcd, version, err) != 0) return -1;
    return member->state.id[0] ? child_check(version, member_etcd_series(member), err) : 0;
}

// --- bootstrapping -----------------------------------------------------------------------------------------

void member_pause(unsigned ms) {
    struct timespec pause = {.tv_nsec = (long)ms * 1000000};
    (void)clock_nanosleep(CLOCK_MONOTONIC, 0, &pause, NULL);
}

static int await_etcd(struct member *member, struct etcd_state *state, struct err *err) {
    uint64_t end_ms = clock_monotonic_ms() + FOUND_MS;
    while (etcd_status(member->etcd, state, err) != 0 || state->leader == 0) {
        if (child_step(member->child, clock_monotonic_ms()) != CHILD_RUNS)
            return err_set(err, ERR_SYSTEM, "etcd failed to start: %s", child_why(member->child));
        if (clock_monotonic_ms() > end_ms)
            return err_set(err, ERR_SYSTEM, "etcd does not respond: %s", err->text);
        member_pause(20);
    }
    return 0;
}

int member_begin_journal(void *context, struct store *store, struct err *err) {
    const struct member *member = context;
    return order_begin(store, member->state.journal, member->state.founding, err);
}

// Makes the current contents of the database the starting point of the new replicated log.
static int stand_at_beginning(struct member *member, struct err *err) {
    struct store *store = store_open_writer(member->data, err);
    int rc = store ? member_begin_journal(member, store, err) : -1;
    store_close(store);
    return rc;
}

void member_name_journal(struct state *state) {
    uint64_t random[2];
    secret_random(random, sizeof random);
    (void)snprintf(state->journal, sizeof state->journal, "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
}

static void make_names(struct state *state) {
    secret_random(state->secret, sizeof state->secret);
    (void)snprintf(state->id, sizeof state->id, "%016" PRIx64, secret_random_u64());
    member_name_journal(state);
    state->generation = state->root = 1;
    state->votes = true;
}

static int leave_token(struct member *member, unsigned uses, char path[MEMBER_PATH], struct err *err) {
    static const struct member_view nobody;
    struct buf token = {0};
    (void)snprintf(path, MEMBER_PATH, "%s/cluster.token", member->data);
    int rc = member_write_token(member, &nobody, uses, &token, err);
    if (rc == 0 && buf_append_text(&token, "\n") != 0) rc = err_set(err, ERR_MEMORY, "out of memory");
    if (rc == 0) rc = atomic_file_write(path, 0600, buf_str(&token), err);
    buf_wipe(&token);
    return rc;
}

// Writes and logs the first join token. It admits two machines, since three nodes survive the loss of one.
int member_tell_founded(struct member *member, struct err *err) {
    char path[MEMBER_PATH];
    int rc = leave_token(member, 2, path, err);
    if (rc == 0)
        log_info(L_MSG("created a cluster; two machines can join within an hour: copy "
                       "this file to each and run heraldd --cluster ADDRESS --join-file FILE"),
                 L_STR("file", path), L_STR("address", member->state.address));
    return rc;
}

// Bootstraps a single-member etcd, skipping the steps that an earlier attempt has completed.
int member_found_etcd(struct member *member, struct err *err) {
    struct roster_member self = {.rank = member->state.rank ? (unsigned)member->state.rank : 1,
                                 .role = ROSTER_VOTER};
    struct etcd_state etcd;
    (void)member_etcd_event(member, LOCAL_BOOTSTRAPS, NULL);
    if (member_place(member, err) != 0 || (!member->child && member_start_etcd(member, true, err) != 0))
        return -1;
    if (!member->etcd) member->etcd = etcd_open(&member->place, err);
    if (!member->etcd || await_etcd(member, &etcd, err) != 0) return -1;
    if (!str_copy(str_of(member->state.name), self.name, sizeof self.name) || !self.name[0])
        (void)snprintf(self.name, sizeof self.name, "s%u", self.rank);
    memcpy(self.id, member->state.id, sizeof self.id);
    memcpy(self.address, member->state.address, sizeof self.address);
    self.etcd = etcd.member;
    return found_journal(member->etcd, member->state.journal, &self, err);
}

static int found(struct member *member, struct err *err) {
    make_names(&member->state);
    (void)str_copy(str_of(member->address), member->state.address, sizeof member->state.address);
    if (member_make_papers(member, err) != 0 || member_found_etcd(member, err) != 0 ||
        stand_at_beginning(member, err) != 0 || state_write(member->home, &member->state, err) != 0)
        return -1;
    return member_tell_founded(member, err);
}

// --- restarting --------------------------------------------------------------------------------------------

// Completes an interrupted recovery, in which this node was bootstrapping the cluster again.
static int found_again(struct member *member, struct err *err) {
    if (member_found_etcd(member, err) != 0 || stand_at_beginning(member, err) != 0) return -1;
    member->state.founding = false;
    return state_write(member->home, &member->state, err) == 0 ? member_tell_founded(member, err) : -1;
}

// Writes a join token that admits no machine, but tells other nodes that moved this node's address.
static int tell_moved(struct member *member, struct err *err) {
    char path[MEMBER_PATH];
    if (leave_token(member, 0, path, err) != 0) return -1;
    log_info(L_MSG("this node's address has changed; if other nodes cannot find it, "
                   "copy this file to them and run heraldd --cluster ADDRESS --join-file FILE"),
             L_STR("file", path), L_STR("address", member->state.address));
    return 0;
}

static int come_back(struct member *member, struct err *err) {
    if (member->state.votes) (void)member_etcd_event(member, LOCAL_BOOTSTRAPS, NULL);
    int moved = member_settle(member, err);
    if (moved < 0 || member_make_papers(member, err) != 0 || (moved && tell_moved(member, err) != 0))
        return -1;
    if (member->state.founding) return found_again(member, err);
    if (member_start_etcd(member, false, err) != 0 || member_place(member, err) != 0) return -1;
    member->etcd = etcd_open(&member->place, err);
    return member->etcd ? member_first_image(member, err) : -1;
}

static bool knows_same(const struct state *a, const struct state *b) {
    bool same = a->votes == b->votes && a->count == b->count && a->lost_count == b->lost_count &&
                a->rank == b->rank && strcmp(a->name, b->name) == 0;
    for (size_t i = 0; same && i < a->count; i++)
        same = a->others[i].votes == b->others[i].votes &&
               strcmp(a->others[i].address, b->others[i].address) == 0;
    return same;
}

bool member_keep_state(struct member *member) {
    const struct roster *roster = &member->view.roster;
    struct state now = member->state;
    struct err err;
    now.count = 0;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *one = &roster->members[i];
        if (strcmp(one->id, now.id) == 0) {
            now.votes = roster_votes(one);
            now.rank = one->rank;
            memcpy(now.name, one->name, sizeof now.name);
            continue;
        }
        if (strcmp(one->address, member->reach.found) == 0) member->reach.found[0] = '\0';
        memcpy(now.others[now.count].address, one->address, sizeof one->address);
        now.others[now.count++].votes = roster_votes(one);
    }
    state_find(&now);
    bool news = !knows_same(&now, &member->state);
    if (news) {
        if (state_write(member->home, &now, &err) != 0)
            log_warn(L_MSG("cannot save the cluster state"), L_STR("why", err.text));
        state_copy_roster(&member->state, &now);
    }
    secret_wipe(&now, sizeof now);
    return news;
}

static int remove_own(const char *path, const struct stat *stat, int type, struct FTW *ftw) {
    return strstr(path, "/abandoned-") ? 0 : remove_one(path, stat, type, ftw);
}

int member_forget(struct member *member, struct err *err) {
    struct member_path path = member_path(member, "member.json");
    if (unlink(path.text) != 0) return err_system(err, errno, "cannot remove %s", path.text);
    (void)nftw(member->home, remove_own, 8, FTW_DEPTH | FTW_PHYS);
    return 0;
}

void member_mark_left(struct member *member) {
    struct member_path to = member_path(member, "left.json");
    if (rename(member_path(member, "member.json").text, to.text) != 0)
        log_warn(L_MSG("cannot record that this server has left the cluster"), L_STR("file", to.text));
}

// A removed node stops serving, because its data becomes stale from now on.
void member_go(struct member *member) {
    if (member->gone) return;
    member->gone = true;
    log_warn(L_MSG("this server was removed from the cluster and is stopping"));
    member_mark_left(member);
    (void)member_etcd_event(member, LOCAL_LEAVES, NULL);
    (void)kill(getpid(), SIGTERM);
}

// --- common to all kinds of startup ------------------------------------------------------------------------

int member_check_left(const char *data, struct err *err) {
    if (!data_has(data, "cluster/left.json")) return 0;
    return err_set(err, ERR_INVALID,
                   "this server has left its cluster, so its data may be stale: "
                   "run herald cluster reset and join again, or remove %s/cluster to run "
                   "it as a single server with this data",
                   data);
}

bool member_is_there(const char *data) {
    return data_has(data, "cluster/member.json");
}

// Opening the store creates the data directory and checks its permissions. A joining machine gets its database only
// after its admission, because an empty database would be in the way of a restore. etcd needs an absolute path.
static int enter(struct member *member, bool joins, struct err *err) {
    static const char *const files[] = {TLS_AUTHORITY_FILE, TLS_NODE_FILE, TLS_NODE_KEY_FILE};
    struct store *store = joins ? NULL : store_open_writer(member->settings.data, err);
    // member_first_image replaces a node's damaged database.
    bool is_damaged = !joins && !store && member_is_there(member->settings.data) && store_reports_damage(err);
    if (joins ? atomic_file_directory(member->settings.data, err) != 0 : !store && !is_damaged) return -1;
    store_close(store);
    char *whole = realpath(member->settings.data, NULL);
    bool fits = whole && str_copy(str_of(whole), member->data, sizeof member->data);
    free(whole);
    if (!fits)
        return err_system(err, whole ? ENAMETOOLONG : errno, "cannot resolve the path %s",
                          member->settings.data);
    (void)snprintf(member->home, sizeof member->home, "%s/cluster", member->data);
    for (int i = 0; i < 3; i++)
        (void)snprintf(member->papers[i], sizeof member->papers[i], "%s/%s", member->home, files[i]);
    return atomic_file_directory(member->home, err);
}

static void choose_address(struct member *member) {
    const char *given =
        member->settings.address && member->settings.address[0] ? member->settings.address : "127.0.0.1";
    struct str host, port;
    address_cut(str_of(given), &host, &port);
    if (port.len > 0)
        (void)str_copy(str_of(given), member->address, sizeof member->address);
    else
        (void)address_join(host, MEMBER_PORT, member->address, sizeof member->address);
}

// Gives the remedy for a damaged database that no other node has replaced. Its files are still in place.
static int refuse_damaged(const struct member *member, struct err *err) {
    const struct state *state = &member->state;
    if (state->count == 0 && state->lost_count == 0 && !state->founding)
        return err_set(err, ERR_STORAGE,
                       STORE_DAMAGED
                       ", and the cluster has no other node: check the disk, run herald cluster "
                       "reset, and restore a backup");
    return err_set(
        err, ERR_STORAGE,
        STORE_DAMAGED
        ", and no other node has sent a copy: start the other nodes and then this one; if "
        "they already run, use herald cluster reset and join again; only if every node is damaged, "
        "restore the cluster from a backup");
}

int member_start(struct member *member, struct err *err) {
    const struct member_settings *settings = &member->settings;
    bool is_new = !member_is_there(settings->data), has_token = settings->token && settings->token[0];
    choose_address(member);
    if (member_check_address(member, err) != 0) return -1;
    // A new cluster with an unsupported etcd must fail before it creates any files.
    if (is_new && !has_token && member_check_etcd(member, err) != 0) return -1;
    if (enter(member, is_new && has_token, err) != 0 ||
        state_read(member->home, member->parser, &member->state, err) != 0)
        return -1;
    if (!member->state.id[0]) return has_token ? member_join(member, err) : found(member, err);
    if (come_back(member, err) == 0) return 0;
    return store_reports_damage(err) ? refuse_damaged(member, err) : -1;
}
