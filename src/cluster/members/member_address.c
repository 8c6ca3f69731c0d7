// Handles address changes, both of this node and of the others.
//
//   this node moved     It updates its record once there is quorum (move_to in member_actions.h).
//   another node moved  The roster has the new address. A node that missed it and reaches nobody learns it from
//                       status requests: each carries the sender's address, and the coordinator probes offline nodes.
//
// If all addresses change at once, the operator passes one node's new address to the others in a join token.
// A server that is already a node uses only the addresses in the token.
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "base/secret.h"
#include "cluster/members/member_actions.h"
#include "cluster/members/member_token.h"
#include "cluster/members/recover_decide.h"
#include "etcd/member_client.h"
#include "net/tls_certificate.h"
#include "wire/value.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ASK_MS     500u
#define GREET_MS   5000u // interval between status requests to offline nodes
#define TELLS_MOST 6u
#define SPLIT_MS   60000u // how long a split-cluster warning stays before it is checked again

// --- status requests between nodes -------------------------------------------------------------------------

static bool read_standing(struct member *member, const char *address, struct str text,
                          struct standing *standing) {
    struct err err;
    const struct value *object = value_read(member->parser, text, &err);
    *standing = (struct standing){.address = address,
                                  .reached = str_equal_text(value_member_text(object, "reached"), "1"),
                                  .member = str_equal_text(value_member_text(object, "member"), "1")};
    bool read = object &&
                str_copy(value_member_text(object, "journal"), standing->journal, sizeof standing->journal) &&
                text_parse_u64(value_member_text(object, "generation"), &standing->generation);
    holdings_read(value_member(object, "holdings"), &standing->holdings);
    (void)text_parse_u64(value_member_text(object, "root"), &standing->root);
    standing->survives = str_equal_text(value_member_text(object, "automatic"), "1");
    standing->there = str_equal_text(value_member_text(object, "there"), "1");
    standing->twin = str_equal_text(value_member_text(object, "twin"), "1");
    (void)text_parse_u64(value_member_text(object, "synced"), &standing->synced);
    (void)text_parse_u64(value_member_text(object, "time"), &standing->wall_ms);
    (void)str_copy(value_member_text(object, "name"), standing->name, sizeof standing->name);
    (void)str_copy(value_member_text(object, "place"), standing->place, sizeof standing->place);
    parser_forget(member->parser);
    return read;
}

// Builds a status request, which carries this process's ID, its address and the addresses it learned
// recently.
static int write_path(const struct member *member, struct buf *path) {
    const struct state *state = &member->state;
    size_t first = state->count - (member->reach.learned < TELLS_MOST ? member->reach.learned : TELLS_MOST);
    int rc =
        buf_printf(path, MEMBER_STANDING_ROUTE "?run=%" PRIu64 "&at=%s", member->number, member->address);
    for (size_t i = first; i < state->count; i++) rc |= buf_printf(path, ",%s", state->others[i].address);
    return rc | buf_append(path, "", 1);
}

// Requests the status of the node at `address`. If `host` is not NULL, it receives this machine's local
// address on that connection.
static bool ask_standing(struct member *member, const char *address, struct standing *standing,
                         char host[64]) {
    struct member_papers papers = member_papers(member);
    struct buf answer = {0}, path = {0};
    char successor[MEMBER_AFTER_SIZE];
    member_name_after(member->state.journal, successor);
    int rc = write_path(member, &path);
    struct member_get get = {.path = path.data,
                             .most = 4096,
                             .patience_ms = ASK_MS,
                             .response = &answer,
                             .foreign_name = successor};
    bool told = rc == 0 && member_client_get(address, &papers, &get, NULL) == 0 && get.status == 200 &&
                read_standing(member, address, buf_str(&answer), standing) &&
                (!host || (get.here[0] != '\0' && str_copy(str_of(get.here), host, 64)));
    if (!told) *standing = (struct standing){.anew = get.has_foreign_name};
    buf_free(&answer);
    buf_free(&path);
    return told;
}

bool member_ask_standing(struct member *member, const char *address, struct standing *standing) {
    return ask_standing(member, address, standing, NULL);
}

// Queues node addresses from a status request, for the cluster thread to store. The caller holds the mutex.
static void hear(struct member *member, struct str at) {
    size_t len = strlen(member->asked.heard);
    if (at.len == 0 || at.len + len + 2 > sizeof member->asked.heard ||
        memmem(member->asked.heard, len, at.ptr, at.len))
        return;
    memcpy(member->asked.heard + len, at.ptr, at.len);
    memcpy(member->asked.heard + len + at.len, ",", 2);
}

void member_hear_of(struct member *member, struct str address) {
    pthread_mutex_lock(&member->mutex);
    if (!member->view.reached) hear(member, address);
    pthread_mutex_unlock(&member->mutex);
}

static bool is_twin(const struct member *member, const char *who, uint64_t run) {
    return run != 0 && run != member->number && strcmp(who, member->view.self) == 0;
}

// Writes what this node knows about the requesting node.
static int write_known(const struct member *member, const char *who, uint64_t run, struct buf *out) {
    const struct member_view *view = &member->view;
    const struct roster_member *known = roster_find(&view->roster, who);
    bool twin = is_twin(member, who, run);
    int rc = buf_printf(out, ",\"member\":%d,\"twin\":%d", known != NULL, twin);
    if (!known) return rc;
    return rc |
           buf_printf(out, ",\"there\":%d,\"synced\":%" PRIu64 ",\"name\":",
                      view->there[known - view->roster.members], known->synced) |
           value_write_text(out, str_of(known->name)) | buf_append_text(out, ",\"place\":") |
           value_write_text(out, str_of(known->address));
}

// Writes what the other nodes need to judge this node's ports, and to explain why it is offline (member_ports.h).
static int write_health(const struct member_view *view, struct buf *out) {
    bool has_cause = view->trouble[0] != '\0' && view->cause[0] != '\0';
    return buf_printf(out, ",\"id\":\"%s\",\"etcd_runs\":%d,\"trouble\":", view->self, view->etcd_runs) |
           value_write_text(out, str_of(has_cause ? view->cause : view->trouble));
}

int member_host_standing(struct member *member, const char *who, uint64_t run, struct str at,
                         struct buf *out) {
    pthread_mutex_lock(&member->mutex);
    const struct member_view *view = &member->view;
    if (is_twin(member, who, run)) {
        const char *end = at.len > 0 ? memchr(at.ptr, ',', at.len) : NULL;
        if (end) at.len = (size_t)(end - at.ptr);
        (void)str_copy(at, member->asked.twin, sizeof member->asked.twin);
        member->asked.twin_ms = clock_monotonic_ms();
    } else if (!view->reached || view->root < view->generation) {
        hear(member, at);
    }
    int rc = buf_printf(out,
                        "{\"journal\":\"%s\",\"generation\":%" PRIu64 ",\"root\":%" PRIu64
                        ",\"reached\":%d,\"automatic\":%d",
                        view->journal, view->generation, view->root, view->reached,
                        member->settings.survive_ms > 0) |
             write_known(member, who, run, out) | write_health(view, out) |
             holdings_write(&member->holdings, out) |
             buf_printf(out, ",\"time\":%" PRId64 "}", clock_system_ms());
    pthread_mutex_unlock(&member->mutex);
    return rc;
}

// --- addresses of the other nodes --------------------------------------------------------------------------

// Adds an address to the list of other nodes, and assumes that the node there runs a voting etcd until a
// request shows otherwise. Returns false if the address is already known or invalid.
static bool learn(struct member *member, struct str text) {
    struct state *state = &member->state;
    char host[ADDRESS_HOST_MAX + 1], address[STATE_ADDRESS_SIZE];
    uint16_t port;
    if (!address_split(text, host, &port) || !str_copy(text, address, sizeof address)) return false;
    if (strcmp(address, state->address) == 0) return false;
    for (size_t i = 0; i < state->count; i++)
        if (strcmp(state->others[i].address, address) == 0) return false;
    size_t at = state->count < STATE_OTHERS ? state->count++ : STATE_OTHERS - 1;
    state->others[at].votes = true;
    memcpy(state->others[at].address, address, sizeof address);
    member->reach.learned++;
    (void)str_copy(text, member->reach.found, sizeof member->reach.found);
    return true;
}

static void take_heard(struct member *member, char heard[HEARD_MOST]) {
    pthread_mutex_lock(&member->mutex);
    memcpy(heard, member->asked.heard, HEARD_MOST);
    member->asked.heard[0] = '\0';
    pthread_mutex_unlock(&member->mutex);
}

void member_look_for_lost(struct member *member) {
    char heard[HEARD_MOST], *rest = heard;
    take_heard(member, heard);
    for (char *one; (one = strsep(&rest, ",")) != NULL;)
        if (one[0]) state_lose(&member->state, one);
}

void member_take_heard(struct member *member) {
    char heard[HEARD_MOST], *rest = heard;
    bool news = false;
    take_heard(member, heard);
    for (char *one; (one = strsep(&rest, ",")) != NULL;) {
        if (!learn(member, str_of(one))) continue;
        log_info(L_MSG("learned a new address of another node"), L_STR("address", one));
        news = true;
    }
    if (!news || member_uses_own_etcd(member)) return;
    etcd_close(member->etcd); // the next iteration reconnects, trying the new addresses too
    member->etcd = NULL;
}

// Warns that the cluster has split into two clusters that both run. Neither stops automatically, because only
// an operator knows which one is right. It is most likely the newer one.
static void tell_split(struct member *member, const char *address, const struct standing *other,
                       uint64_t now_ms) {
    char text[ROSTER_TROUBLE] = "";
    bool recovered = other->reached && other->root > member->state.root;
    if (!recovered && !other->anew && member->last.split_ms > 0 && now_ms - member->last.split_ms < SPLIT_MS)
        return;
    member->last.split_ms = now_ms;
    if (recovered)
        (void)snprintf(text, sizeof text,
                       "the cluster was recovered elsewhere (%s) while this part of it "
                       "kept running: stop all servers of this part, then start them "
                       "again, and they will join the recovered cluster",
                       address);
    if (other->anew)
        (void)snprintf(text, sizeof text,
                       "another cluster (%s) was created from an earlier copy of this database while "
                       "this cluster is still running: stop the servers of one of the two clusters",
                       address);
    if (member_trouble(member, TROUBLE_ANEW, text) && text[0]) log_error(L_MSG(text));
}

void member_greet(struct member *member, uint64_t now_ms) {
    const struct roster *roster = &member->view.roster;
    struct standing standing;
    if (now_ms - member->leads.greeted_ms < GREET_MS) return;
    member->leads.greeted_ms = now_ms;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *one = &roster->members[member->leads.greets++ % roster->count];
        if (strcmp(one->id, member->state.id) == 0 || presence_is_there(&member->presence, one->id, now_ms))
            continue;
        (void)member_ask_standing(member, one->address, &standing);
        tell_split(member, one->address, &standing, now_ms);
        return;
    }
    (void)member_trouble(member, TROUBLE_ANEW, ""); // no node is offline
}

static int learn_from_token(struct member *member, struct err *err) {
    struct token token;
    struct err why;
    if (!member->settings.token || token_read(str_of(member->settings.token), &token, &why) != 0) return 0;
    int rc = member_check_cluster(member, &token, err);
    for (size_t i = 0; i < token.count && rc == 0; i++) (void)learn(member, str_of(token.addresses[i]));
    secret_wipe(&token, sizeof token);
    return rc;
}

// --- this node's address -----------------------------------------------------------------------------------

// Returns true if the IP address in `text` is no longer assigned to this machine, and false if it still is or
// that cannot be determined.
static bool is_gone(const char *text) {
    struct address address;
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    if (!address_split(str_of(text), host, &port) || !address_parse(host, 0, &address)) return false;
    int fd = socket(address.storage.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool gone = fd >= 0 && bind(fd, &address.storage.any, address.len) != 0 && errno == EADDRNOTAVAIL;
    if (fd >= 0) close(fd);
    return gone;
}

int member_check_address(const struct member *member, struct err *err) {
    if (!is_gone(member->address)) return 0;
    return err_set(
        err, ERR_INVALID,
        "%s is not an address of this machine: correct the option cluster, or wait for the network",
        member->address);
}

// Finds this node's new address: the local address from which it reaches another node, with the old port.
static int find_own(struct member *member, struct err *err) {
    const char *before = member->state.address;
    struct standing standing;
    char host[64], was[ADDRESS_HOST_MAX + 1];
    uint16_t port = MEMBER_PORT;
    (void)address_split(str_of(before), was, &port);
    for (size_t i = 0; i < member->state.count; i++) {
        if (!ask_standing(member, member->state.others[i].address, &standing, host)) continue;
        (void)address_join(str_of(host), port, member->address, sizeof member->address);
        return 0;
    }
    return err_set(err, ERR_INVALID,
                   "this machine no longer has the address %s, which the other nodes use "
                   "to reach it: start with --cluster and the new address",
                   before);
}

int member_settle(struct member *member, struct err *err) {
    struct state *state = &member->state;
    bool given = member->settings.address && member->settings.address[0];
    if (learn_from_token(member, err) != 0) return -1;
    if (!given) (void)str_copy(str_of(state->address), member->address, sizeof member->address);
    if (!given && is_gone(state->address) && find_own(member, err) != 0) return -1;
    if (member_may_return(member, state->address, err) != 0) return -1;
    if (strcmp(member->address, state->address) == 0) return 0;
    (void)str_copy(str_of(member->address), state->address, sizeof state->address);
    return state_write(member->home, state, err) == 0 ? 1 : -1;
}

void member_tell_address(struct member *member, const struct roster_member *own) {
    struct err err;
    if (strcmp(own->address, member->state.address) == 0) return;
    if (move_to(member->etcd, own, member->state.address, &err) != 0)
        log_warn(L_MSG("cannot write to the cluster state in etcd"), L_STR("why", err.text));
}

// --- discovery beacons -------------------------------------------------------------------------------------

_Static_assert(BEACON_CLUSTER == TLS_FINGERPRINT_SIZE && BEACON_ADDRESS == ROSTER_ADDRESS,
               "the buffer sizes must match");

bool beacon_tell(const struct member_view *view, const char *cluster, const char *address,
                 enum beacon_word word, struct beacon *beacon) {
    const struct roster_member *self = roster_find(&view->roster, view->self);
    bool leads = view->reached && strcmp(view->roster.coordinator, view->self) == 0;
    *beacon = (struct beacon){.word = word};
    if (word != BEACON_RANK && !leads) return false;
    (void)str_copy(str_of(cluster), beacon->cluster, sizeof beacon->cluster);
    (void)str_copy(str_of(address), beacon->address, sizeof beacon->address);
    if (!self) return true;
    beacon->rank = self->rank;
    beacon->clock = self->clock;
    memcpy(beacon->http, self->http, sizeof beacon->http);
    memcpy(beacon->stream, self->stream, sizeof beacon->stream);
    return true;
}
