// The routes that show the cluster status, create join tokens and remove nodes.
#include "base/timing.h"
#include "cluster/members/member.h"
#include "cluster/members/member_redundancy.h"
#include "http/api_section.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/handlers.h"
#include "http/server_private.h"
#include "http/signin/local_token.h"
#include "store/signin/apps.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

// Returns true if this server is a cluster node. Otherwise it sends an error response.
static bool is_member(struct call *call) {
    if (call->worker->server->member != NULL) return true;
    return call_refuse(call, PROBLEM_ALONE, "to create a cluster, start this server with heraldd --cluster",
                       NULL);
}

static void refuse(struct call *call, const struct err *err) {
    enum problem problem = err->code == ERR_ABSENT    ? PROBLEM_NO_MEMBER
                           : err->code == ERR_INVALID ? PROBLEM_MEMBER
                                                      : PROBLEM_BUSY;
    call_problem(call, problem, err->text, NULL);
}

// --- status -----------------------------------------------------------------------------------------------

const char *member_state(const struct member_view *view, size_t i) {
    const struct roster_member *member = &view->roster.members[i];
    if (!view->there[i] && (view->reached || !view->answers[i])) return "away";
    if (view->reached && strcmp(view->roster.coordinator, member->id) == 0) return "coordinator";
    return member->ready || member->role == ROSTER_LEAVING ? "follower" : "joining";
}

static int put_text(struct buf *out, const char *name, const char *text) {
    return buf_printf(out, ",\"%s\":", name) | value_write_text(out, str_of(text));
}

// The number is a string, because a JSON parser may round an integer of 64 bits.
static int put_candidacy(struct buf *out, const struct roster_member *member) {
    return put_text(out, "fitness", fitness_name(member->fitness)) ||
           buf_printf(out, ",\"number\":\"%" PRIu64 "\"", member->number);
}

static int put_chain(struct buf *out, const struct election *election) {
    int rc = buf_append_text(out, ",\"chain\":[");
    for (size_t i = 0; !rc && i < election->count; i++)
        rc = (i > 0 && buf_append_text(out, ",")) || value_write_text(out, str_of(election->chain[i]));
    return rc || buf_append_text(out, "]");
}

static int put_member(struct buf *out, const struct member_view *view, size_t i) {
    const struct roster_member *member = &view->roster.members[i];
    const char *trouble = view->outside[i][0] ? view->outside[i] : member->trouble;
    const char *role = roster_votes(member) ? "voter" : "standby";
    return buf_printf(out, "%s{\"rank\":%u,\"clock\":%" PRIu64 ",\"lag_ms\":%" PRIu64, i > 0 ? "," : "",
                      member->rank, member->clock, view->lag_ms[i]) |
           put_text(out, "name", member->name) | put_text(out, "role", role) |
           put_text(out, "state", member_state(view, i)) | put_text(out, "address", member->address) |
           put_text(out, "http", member->http) | put_text(out, "stream", member->stream) |
           put_text(out, "version", member->version) | put_candidacy(out, member) |
           (trouble[0] ? put_text(out, "trouble", trouble) : 0) | buf_append_text(out, "}");
}

static int put_redundancy(struct buf *out, const struct member_view *view) {
    struct redundancy redundancy;
    redundancy_of(&view->roster, view->there, &redundancy);
    return buf_printf(out, ",\"redundancy\":{\"copies\":%zu,\"tolerated_failures\":%zu", redundancy.copies,
                      redundancy.tolerated_failures) ||
           put_text(out, "summary", redundancy.summary) || buf_append_text(out, "}");
}

static int put_cluster(struct buf *out, const struct member_view *view, struct proposer *proposer) {
    const struct roster_member *coordinator = roster_find(&view->roster, view->roster.coordinator);
    int rc = buf_printf(out, "{\"id\":\"%s\",\"epoch\":%" PRIu64 ",\"clock\":%" PRIu64 ",\"majority\":%s",
                        view->journal, proposer_epoch(proposer), proposer_clock(proposer),
                        view->reached ? "true" : "false") |
             put_text(out, "election", election_name(&view->election)) |
             put_text(out, "coordinator", coordinator != NULL && view->reached ? coordinator->name : "") |
             buf_append_text(out, ",\"members\":[");
    for (size_t i = 0; i < view->roster.count; i++) rc |= put_member(out, view, i);
    rc |= buf_append_text(out, "]");
    if (view->election.kind == ELECTION_CHAIN) rc |= put_chain(out, &view->election);
    if (view->knows_presence) rc |= put_redundancy(out, view);
    if (view->trouble[0]) rc |= put_text(out, "trouble", view->trouble);
    return rc | buf_append_text(out, "}");
}

static void cluster_get(struct call *call) {
    struct http_worker *worker = call->worker;
    if (!is_member(call)) return;
    struct member_view *view = malloc(sizeof *view);
    call_fresh(call);
    if (view != NULL) member_look(worker->server->member, view);
    if (view == NULL || put_cluster(&worker->body, view, worker->proposer) != 0) call->conn->doomed = true;
    free(view);
    call_json(call, 200);
}

// --- adding and removing nodes ----------------------------------------------------------------------------

#define REPORT_WAIT_US 3000000u // A node reports once a second that it is ready.
#define REPORT_POLL_MS 100u

// A new node receives the signing keys, so a join token would let an admin token sign in as anybody.
static bool permit_join(struct call *call) {
    if (call->asker != ASKER_ADMIN || call_is_local(call)) return true;
    if (store_has_apps(worker_store(call->worker), NULL) == 0) return true;
    return call_refuse(
        call, PROBLEM_FORBIDDEN,
        "an admin token cannot create join tokens once an application exists; sign in as an admin, or run "
        "herald cluster token on a node's machine",
        "Authorization");
}

void cluster_token(struct call *call) {
    struct http_worker *worker = call->worker;
    struct buf token = {0};
    struct err err;
    if (!is_member(call) || !permit_join(call)) return;
    if (member_make_token(worker->server->member, &token, &err) != 0) {
        refuse(call, &err);
    } else {
        call_audit(call, AUDIT_join_token_made, (struct audit){0});
        call_fresh(call);
        if ((buf_append_text(&worker->body, "{\"token\":") |
             value_write_text(&worker->body, buf_str(&token)) | buf_append_text(&worker->body, "}")) != 0)
            call->conn->doomed = true;
        call_json(call, 201);
    }
    buf_wipe(&token);
}

static void cluster_remove(struct call *call) {
    struct err err;
    struct str name = call->conn->params[0];
    if (!is_member(call)) return;
    if (str_equal_text(name, "self")) name = (struct str){0};
    bool may_wait = !call->worker->draining && timing_now_us() - call->begun_us < REPORT_WAIT_US;
    int leaves_two = member_dismiss(call->worker->server->member, name, may_wait, &err);
    if (leaves_two == MEMBER_ASK_AGAIN) {
        steps_park(call, UINT64_MAX, REPORT_POLL_MS);
        return;
    }
    if (leaves_two < 0) {
        refuse(call, &err);
        return;
    }
    call_audit(call, AUDIT_node_removed, (struct audit){.details = {L_STRN("node", call->conn->params[0])}});
    call_fresh(call);
    // A coordinator with `voters = 1` keeps only one voter.
    const char *warning =
        "{\"warning\":\"at most two voters remain, so one failure can stop writes; add a node "
        "with etcd, or set voters = 1 on every node to depend on one machine and one copy\"}";
    if (buf_append_text(&call->worker->body, leaves_two ? warning : "{}") != 0) call->conn->doomed = true;
    call_json(call, 202);
}

// --- the API's description --------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/v1/cluster", WHO_READER, TAKES_NOTHING, JSON_MAX, .handle = cluster_get,
     .ignored = "election redundancy", .operation = "getCluster", .tag = "cluster",
     .summary = "Get the cluster status",
     .about = "Returns the nodes of the cluster in the order in which they joined, as this node sees them.",
     .gives = "200 Cluster,404"},
    {METHOD_POST, "/v1/cluster/tokens", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .handle = cluster_token,
     .operation = "makeJoinToken", .tag = "cluster", .summary = "Create a join token",
     .about =
         "Creates a token with which one new node can join the cluster. The token expires after an hour.",
     .gives = "201 JoinToken,404"},
    {METHOD_DELETE, "/v1/cluster/members/{name}", WHO_ADMIN, TAKES_NOTHING, JSON_MAX,
     .handle = cluster_remove, .operation = "removeMember", .tag = "cluster",
     .summary = "Remove a cluster node",
     .about = "Removes a node from the cluster. The name `self` means the node that receives the request. "
              "The removed node keeps its copy of the database.",
     .gives = "202 Removal,404,409"},
};

static const char *const schemas[] = {
    "    Cluster:",
    "      type: object",
    "      required: [id, epoch, clock, majority, election, coordinator, members]",
    "      properties:",
    "        id: {type: string, description: \"The cluster ID, which is the same on all nodes.\"}",
    "        epoch: {type: integer, format: int64}",
    ("        clock: {type: integer, format: int64, description: \"The database revision of the responding "
     "node.\"}"),
    ("        majority: {type: boolean, description: \"Whether the cluster has quorum and can accept "
     "writes.\"}"),
    ("        election: {enum: [stable, bully, random, rank, chain], description: \"The algorithm that "
     "elects the coordinator.\"}"),
    ("        coordinator: {type: string, description: \"The name of the coordinator. Empty if there is "
     "none.\"}"),
    "        members: {type: array, items: {$ref: '#/components/schemas/Member'}}",
    "        chain: {type: array, items: {type: string}, description: Only with the election `chain`.}",
    "        redundancy:",
    "          type: object",
    "          description: Present once this node has had quorum for three seconds.",
    "          required: [copies, tolerated_failures, summary]",
    "          properties:",
    "            copies:",
    "              type: integer",
    "              format: int32",
    "              description: An acknowledged write is on at least this many nodes.",
    "            tolerated_failures:",
    "              type: integer",
    "              format: int32",
    "              description: How many more voters can fail, whichever they are, without stopping writes.",
    "            summary: {type: string, description: Both figures in one sentence.}",
    ("        trouble: {type: string, description: \"A cluster problem and its remedy. Absent if there is "
     "none.\"}"),
    "    Removal:",
    "      type: object",
    "      properties:",
    "        warning: {type: string, description: Present if at most two voters remain.}",
    "    Member:",
    "      type: object",
    "      required: [name, rank, role, state, clock, lag_ms, address, http, stream, version]",
    "      properties:",
    "        name: {type: string}",
    ("        rank: {type: integer, format: int32, description: \"The node number, which is the lowest that "
     "was unused when "
     "the node joined.\"}"),
    "        role: {enum: [voter, standby], description: \"Voters count towards quorum. Standbys do not.\"}",
    "        state: {enum: [coordinator, follower, joining, away]}",
    "        clock: {type: integer, format: int64}",
    ("        lag_ms: {type: integer, format: int64, description: \"The replication lag behind the "
     "responding node, in "
     "milliseconds.\"}"),
    "        address: {type: string, description: \"The HOST:PORT for traffic between nodes.\"}",
    "        http: {type: string, description: \"The HOST:PORT of the HTTP API. Empty if it is disabled.\"}",
    "        stream: {type: string, description: \"The HOST:PORT of the stream protocol.\"}",
    "        version: {type: string}",
    "        number: {type: string, description: The node's random number.}",
    "        fitness:",
    "          type: string",
    "          description: Whether the node is fit to coordinate, or why not.",
    ("          x-extensible-enum: [fit, recovering, catching_up, behind, failing, hung, slow_disk, "
     "wrong_clock]"),
    ("        trouble: {type: string, description: \"A problem with this node and its remedy. Absent if "
     "there is none.\"}"),
    NULL,
};

static const struct openapi_example examples[] = {
    {"Cluster", NULL,
     "{id: CLUSTER_ID, epoch: 1, clock: 42, majority: true, election: stable, coordinator: node1, members: "
     "[{name: node1, rank: 1, role: voter, state: coordinator, clock: 42, lag_ms: 0, address: "
     "'192.0.2.1:3782', http: '192.0.2.1:3781', stream: '192.0.2.1:3780', version: 0.4.0}]}"},
    {"Removal", NULL, "{}"},
    {"JoinToken", NULL, "{token: TOKEN}"},
    {0},
};

const struct api_section cluster_api = {
    .routes = routes, .count = sizeof routes / sizeof *routes, .schemas = schemas, .examples = examples};
