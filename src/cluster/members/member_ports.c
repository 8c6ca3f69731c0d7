// Probes the ports of the other nodes. Rule numbers refer to member_ports.h.
#include "cluster/members/member_private.h"

#include "net/http_client.h"
#include "net/thread.h"
#include "wire/value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBE_MS      3000u  // the timeout of a probe
#define SHORT_WAIT_MS 3000u  // between two rounds while something fails or changes
#define LONG_WAIT_MS  15000u // between two rounds otherwise
#define BLOCKED_MS    10000u // rule 3; a node that waits for a slow disk gets PRESENCE_SLOWED_MS more
#define CANCEL_MS     100    // A round notices within this time that the server stops.
#define LIST_MOST     300u   // the length after which the report names no further node

// Each round has its own client, because a firewall may still let an established connection pass. The round's thread
// owns the client and the probes until it sets `has_ended`.
struct probe_round {
    pthread_t thread;
    atomic_bool has_ended, is_cancelled;
    struct http_client *http;
    uint64_t began_ms;
    size_t pending;
    struct probe {
        struct client_request request;
        char url[ROSTER_ADDRESS + 32];
    } probes[][NODE_PORTS]; // indexed like port_check.nodes
};

// Rule 2. Returns how many ports of the node the roster requires to be open, starting with the cluster port.
static unsigned required_ports(const struct roster_member *node, bool online) {
    return !online || !node->ready ? 0 : voter_works(node, online) ? NODE_PORTS : 1;
}

// --- starting a round -------------------------------------------------------------------------------------

// Makes the list of nodes match the saved addresses, which are known without quorum too.
static void list_nodes(struct port_check *check, const struct state *state) {
    for (size_t i = 0; i < state->count; i++) {
        struct probed_node *node = &check->nodes[i];
        if (i < check->count && strcmp(node->address, state->others[i].address) == 0) continue;
        *node = (struct probed_node){0};
        memcpy(node->address, state->others[i].address, sizeof node->address);
    }
    check->count = state->count;
}

static void send_probe(const struct member *member, struct probe_round *round, size_t at, unsigned port) {
    struct member_papers papers = member_papers(member);
    struct probe *probe = &round->probes[at][port];
    char address[ROSTER_ADDRESS];
    if (roster_etcd_at(member->ports.nodes[at].address, port, address) != 0) return;
    (void)snprintf(probe->url, sizeof probe->url, "https://%s%s", address,
                   port == 0 ? MEMBER_STANDING_ROUTE : "/version");
    probe->request = (struct client_request){.method = "GET",
                                             .url = probe->url,
                                             .ca = papers.authority,
                                             .certificate = papers.certificate,
                                             .private_key = papers.key,
                                             .any_name = true,
                                             .notes_handshake = true,
                                             .connect_ms = PROBE_MS,
                                             .answer_ms = PROBE_MS,
                                             .most = 4096};
    if (http_client_send(round->http, &probe->request, NULL) == 0) round->pending++;
}

// A dead node and its replacement can have the same address.
static bool is_repeated(const struct member *member, size_t at) {
    const struct probed_node *nodes = member->ports.nodes;
    for (size_t i = 0; i < at; i++)
        if (strcmp(nodes[i].address, nodes[at].address) == 0) return true;
    return strcmp(nodes[at].address, member->state.address) == 0;
}

static void *run_round(void *context) {
    struct probe_round *round = context;
    while (round->pending > 0 && !atomic_load(&round->is_cancelled))
        round->pending -= http_client_wait(round->http, CANCEL_MS, -1) != NULL;
    atomic_store(&round->has_ended, true);
    return NULL;
}

static void free_round(struct probe_round *round, size_t count) {
    http_client_close(round->http);
    for (size_t i = 0; i < count; i++)
        for (unsigned port = 0; port < NODE_PORTS; port++) buf_free(&round->probes[i][port].request.answer);
    free(round);
}

// After a failure, the next iteration tries again.
static void begin_round(struct member *member, uint64_t now_ms) {
    struct port_check *check = &member->ports;
    list_nodes(check, &member->state);
    struct probe_round *round = calloc(1, sizeof *round + check->count * sizeof round->probes[0]);
    if (round == NULL) return;
    round->http = http_client_open(NULL);
    round->began_ms = now_ms;
    for (size_t i = 0; round->http != NULL && i < check->count; i++) {
        unsigned ports = member->state.others[i].votes || check->nodes[i].etcd_runs ? NODE_PORTS : 1;
        for (unsigned port = 0; port < ports && !is_repeated(member, i); port++)
            send_probe(member, round, i, port);
    }
    if (round->http != NULL && thread_start(&round->thread, "ports", run_round, round) == 0)
        check->round = round;
    else
        free_round(round, check->count);
}

// --- judging a round --------------------------------------------------------------------------------------

// Rule 4.
static void read_status(struct parser *parser, const struct client_request *request,
                        struct probed_node *node) {
    const struct value *status =
        request->status == 200 ? value_read(parser, buf_str(&request->answer), NULL) : NULL;
    node->id[0] = node->trouble[0] = '\0';
    (void)str_copy(value_member_text(status, "id"), node->id, sizeof node->id);
    (void)str_copy(value_member_text(status, "trouble"), node->trouble, sizeof node->trouble);
    node->etcd_runs = str_equal_text(value_member_text(status, "etcd_runs"), "1");
    parser_forget(parser);
}

// Rule 1. A probe that was not sent has no fault, and an unreadable certificate says nothing about the port.
static bool has_failed(const struct client_request *request) {
    return request->fault == HTTP_NOBODY || request->fault == HTTP_LATE || request->fault == HTTP_NO_NAME;
}

// Rules 2 and 3. Returns a bit for each broken port of the node.
static unsigned judge_node(struct member *member, size_t at) {
    struct port_check *check = &member->ports;
    struct probed_node *node = &check->nodes[at];
    const struct roster *roster = &member->view.roster;
    const struct roster_member *online = roster_at(roster, node->address, member->view.there);
    unsigned required = node->etcd_runs ? NODE_PORTS : required_ports(online, online != NULL), broken = 0;
    uint64_t limit_ms = BLOCKED_MS + (online && roster_is_slowed(roster, online) ? PRESENCE_SLOWED_MS : 0);
    uint64_t began_ms = check->round->began_ms;
    for (unsigned port = 0; port < NODE_PORTS; port++) {
        const struct client_request *probe = &check->round->probes[at][port].request;
        // An etcd that has not caught up with a quorum accepts connections of clients, but does not serve them yet.
        bool is_excused = port == 2 && probe->began_handshake && !(online && voter_works(online, true));
        bool fails = port < required && has_failed(probe) && !is_excused;
        if (!fails || node->failing_ms[port] == 0) node->failing_ms[port] = fails ? began_ms : 0;
        if (!fails) node->silent &= ~(1u << port);
        if (fails && probe->began_handshake && began_ms > node->failing_ms[port]) node->silent |= 1u << port;
        if (fails && began_ms >= node->failing_ms[port] + limit_ms) broken |= 1u << port;
        check->is_failing |= fails;
    }
    return broken;
}

// Appends a text such as "s2 (10.0.0.2) on ports 3782, 3783".
static int add_ports(struct buf *list, const struct member *member, const char *address, unsigned ports) {
    const struct roster_member *node = roster_at(&member->view.roster, address, member->view.there);
    if (node == NULL) node = roster_at(&member->view.roster, address, NULL);
    const char *before = (ports & (ports - 1)) != 0 ? " on ports " : " on port ";
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t first;
    if (ports == 0 || list->len > LIST_MOST || !address_split(str_of(address), host, &first)) return 0;
    int rc = buf_append_text(list, list->len > 0 ? " or " : "");
    rc |= node != NULL ? buf_printf(list, "%s (%s)", node->name, host) : buf_append_text(list, host);
    for (unsigned port = 0; port < NODE_PORTS; port++) {
        if ((ports & 1u << port) == 0) continue;
        rc |= buf_printf(list, "%s%u", before, first + port);
        before = ", ";
    }
    return rc;
}

static void judge_round(struct member *member) {
    struct port_check *check = &member->ports;
    struct buf blocked = {0}, silent = {0};
    char text[ROSTER_TROUBLE] = "";
    int rc = 0;
    check->is_failing = check->is_peer_port_blocked = check->is_peer_port_silent = false;
    for (size_t i = 0; i < check->count; i++) {
        struct probed_node *node = &check->nodes[i];
        read_status(member->parser, &check->round->probes[i][0].request, node);
        unsigned broken = judge_node(member, i);
        check->is_peer_port_blocked |= (broken & ~node->silent & 1u << 1) != 0;
        check->is_peer_port_silent |= (broken & node->silent & 1u << 1) != 0;
        rc |= add_ports(&blocked, member, node->address, broken & ~node->silent) |
              add_ports(&silent, member, node->address, broken & node->silent);
    }
    const struct buf *list = blocked.len > 0 ? &blocked : &silent;
    if (list->len > 0)
        (void)snprintf(
            text, sizeof text, "%s %s %.*s, so %s: %s",
            member->state.name[0] ? member->state.name : "this node",
            blocked.len > 0 ? "cannot reach" : "gets no response from", (int)list->len, list->data,
            check->is_peer_port_blocked || check->is_peer_port_silent
                ? "the cluster may not survive a failure"
                : "messages, files or standby nodes can be cut off",
            blocked.len > 0
                ? "allow the cluster port and the next two TCP ports between all nodes, in both directions"
                : "check for an overloaded or stopped process there, and for a wrong MTU that drops large "
                  "packets");
    if (rc == 0) (void)member_trouble(member, TROUBLE_PORTS, text);
    buf_free(&blocked);
    buf_free(&silent);
}

// --- the interface ----------------------------------------------------------------------------------------

void member_check_ports(struct member *member, uint64_t now_ms) {
    struct port_check *check = &member->ports;
    const struct member_view *view = &member->view;
    if (check->round != NULL) {
        if (!atomic_load(&check->round->has_ended)) return;
        judge_round(member);
        member_stop_checking_ports(member);
        check->ended_ms = now_ms;
        return;
    }
    bool is_calm = view->reached && !check->is_failing;
    size_t expected = 0;
    for (size_t i = 0; i < view->roster.count; i++) {
        expected += required_ports(&view->roster.members[i], view->there[i]);
        is_calm &= view->there[i];
    }
    if (now_ms - check->ended_ms < (is_calm && expected == check->expected ? LONG_WAIT_MS : SHORT_WAIT_MS) ||
        member->state.count + check->count == 0)
        return;
    check->expected = expected;
    begin_round(member, now_ms);
}

const char *member_outside_trouble(const struct member *member, const char *id) {
    for (size_t i = 0; i < member->ports.count; i++) {
        const struct probed_node *node = &member->ports.nodes[i];
        if (strcmp(node->id, id) == 0) return node->trouble;
    }
    return "";
}

void member_stop_checking_ports(struct member *member) {
    struct probe_round *round = member->ports.round;
    if (round == NULL) return;
    atomic_store(&round->is_cancelled, true);
    (void)pthread_join(round->thread, NULL);
    free_round(round, member->ports.count);
    member->ports.round = NULL;
}
