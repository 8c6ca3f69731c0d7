// Runs the server as a cluster node. See membership.h.
#include "daemon/membership.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/startup_step.h"
#include "cluster/members/member.h"
#include "daemon/discovery.h"
#include "daemon/start_check.h"
#include "http/server.h"
#include "net/tls.h"
#include "stream/stream.h"
#include "tree/cluster_peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool membership_is_node(const struct config *config) {
    return config->cluster.address[0] || config->cluster.join[0] || config->cluster.join_file[0] ||
           member_is_there(config->data);
}

bool membership_awaits_admission(const struct config *config) {
    return (config->cluster.join[0] || config->cluster.join_file[0]) && !member_is_there(config->data);
}

// With a numeric address, the option `cluster` moves the default HTTP port away from loopback.
static bool strands_proxy(const struct config *config) {
    const struct address *http = &config->http.listen;
    return config->origin[OPTION_http].kind == ORIGIN_DEFAULT && http->len > 0 &&
           !address_is_wildcard(http) && config_has_local_proxy(config);
}

int membership_open(const struct config *config, const char *token, struct member **member, struct err *err) {
    static const unsigned voters[] = {[VOTERS_1] = 1, [VOTERS_2] = 2, [VOTERS_3] = 3, [VOTERS_5] = 5};
    *member = NULL;
    if (!membership_is_node(config)) return 0;
    startup_step_set("connecting to the cluster");
    struct member_settings settings = {.data = config->data,
                                       .address = config->cluster.address,
                                       .token = token,
                                       .url = config->http.address,
                                       .is_open = config->open == OPEN_YES,
                                       .etcd = config->cluster.etcd,
                                       .discovers = config->cluster.discover == DISCOVER_YES,
                                       .strands_proxy = strands_proxy(config),
                                       .survive_ms = config->cluster.survive_ms,
                                       .policy = {.voters = voters[config->cluster.voters],
                                                  .replace_after_ms = config->cluster.replace_after_ms},
                                       .version = HERALD_VERSION};
    *member = member_open(&settings, err);
    if (!*member && token[0] && membership_awaits_admission(config)) start_check_log_remedies(config);
    return *member ? 0 : -1;
}

// --- tracking the other nodes
// -------------------------------------------------------------------------------

// Polling interval for the cluster state. It matches that of the cluster module.
#define LOOK_MS 200u
#define UNLINKED_MS                                                                                          \
    10000u // Links to other nodes are briefly down at every start and election, which is not reported.

struct membership {
    struct member *member;
    struct stream *stream;
    struct tls_context *mutual, *visitor;
    struct timer *timer;
    struct member_view view;
    // Multicast discovery of other nodes, or NULL if it is off.
    struct discovery *discovery;
    // The coordinator node's ID while its announcements do not reach this node, or else empty.
    char missed[STORE_MEMBER_SIZE];
    uint64_t linked_ms; // the last time at which no link to another node was missing
};

// Reports an unreachable coordinator to the cluster module, only once per outage, because it may just be
// starting.
static void watch_coordinator(struct membership *membership) {
    const struct member_view *view = &membership->view;
    const struct roster_member *coordinator = roster_find(&view->roster, view->roster.coordinator);
    bool misses = coordinator && strcmp(coordinator->id, view->self) != 0 &&
                  !stream_hears(membership->stream, coordinator->server);
    if (misses && strcmp(membership->missed, coordinator->id) != 0)
        member_miss_coordinator(membership->member);
    (void)str_copy(str_of(misses ? coordinator->id : ""), membership->missed, sizeof membership->missed);
}

static void watch_links(struct membership *membership) {
    const struct member_view *view = &membership->view;
    char names[MEMBER_UNLINKED_SIZE] = "";
    size_t len = 0;
    // A node that rejoins after a recovery opens its links once it has the new database.
    for (size_t i = 0; !view->moves && i < view->roster.count && len < sizeof names; i++) {
        const struct roster_member *node = &view->roster.members[i];
        if (!view->there[i] || node->server[0] == '\0' || strcmp(node->id, view->self) == 0 ||
            stream_reaches_member(membership->stream, node->server))
            continue;
        len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? ", " : "", node->name);
    }
    uint64_t now_ms = clock_monotonic_ms();
    if (len == 0) membership->linked_ms = now_ms;
    member_note_unlinked(membership->member, now_ms - membership->linked_ms >= UNLINKED_MS ? names : "");
}

static void look(struct membership *membership) {
    member_look(membership->member, &membership->view);
    stream_accompany(membership->stream, member_cluster(membership->member), &membership->view);
    stream_hold_logins(membership->stream, member_is_starting(membership->member));
}

static void on_look(void *context) {
    struct membership *membership = context;
    struct cluster_peers cluster;
    look(membership);
    watch_coordinator(membership);
    watch_links(membership);
    if (membership->discovery) discovery_look(membership->discovery, &membership->view);
    if (cluster_peers_of(&membership->view, &cluster))
        stream_meet(membership->stream, membership->visitor, &cluster);
}

static int serve(struct membership *membership, struct loop *loop, struct proposer *proposer,
                 struct http_server *server, bool http, struct err *err) {
    struct address address;
    struct member_served served = {0};
    char text[ADDRESS_TEXT_SIZE];
    membership->mutual = member_context(membership->member, &address, err);
    membership->visitor = member_visitor(membership->member, err);
    membership->timer = timer_open(loop, on_look, membership, err);
    if (!membership->mutual || !membership->visitor || !membership->timer ||
        http_server_listen_members(server, &address, membership->mutual, err) != 0)
        return -1;
    (void)stream_address(membership->stream, 0, &address);
    address_format(&address, text);
    (void)str_copy(str_of(text), served.stream, sizeof served.stream);
    (void)str_copy(str_of(stream_id(membership->stream)), served.server, sizeof served.server);
    if (http) {
        http_server_address(server, &address);
        address_format(&address, text);
        (void)str_copy(str_of(text), served.http, sizeof served.http);
    }
    member_serve(membership->member, proposer, &served);
    // Only the cluster's coordinator connects to the federated servers in the option `connect`, so assume at
    // first that this node is not the coordinator.
    stream_meet(membership->stream, membership->visitor, &(struct cluster_peers){.follows = true});
    membership->linked_ms = clock_monotonic_ms();
    // Load the cluster state before the first client connects.
    look(membership);
    timer_start(membership->timer, LOOK_MS, LOOK_MS);
    return 0;
}

struct membership *membership_serve(struct loop *loop, const struct config *config, struct member *member,
                                    struct proposer *proposer, struct http_server *server,
                                    struct stream *stream, bool http, struct err *err) {
    struct membership *membership = calloc(1, sizeof *membership);
    if (!membership) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    membership->member = member;
    membership->stream = stream;
    bool discovers = config->cluster.discover == DISCOVER_YES;
    if (discovers) membership->discovery = discovery_open(loop, member, err);
    if (discovers && !membership->discovery)
        log_warn(L_MSG("multicast discovery is unavailable on this node"), L_STR("why", err->text));
    if (serve(membership, loop, proposer, server, http, err) == 0) return membership;
    membership_close(membership);
    return NULL;
}

void membership_close(struct membership *membership) {
    if (!membership) return;
    timer_close(membership->timer);
    discovery_close(membership->discovery);
    tls_context_close(membership->mutual);
    tls_context_close(membership->visitor);
    free(membership);
}
