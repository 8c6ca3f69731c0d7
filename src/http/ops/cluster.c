// The routes that show the cluster status, create join tokens and remove nodes.
#include "cluster/members/member.h"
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
    return member->ready ? "follower" : "joining";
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

static int put_member(struct buf *out, const struct member_view *view, size_t i, bool with_election) {
    const struct roster_member *member = &view->roster.members[i];
    const char *role = member->role == ROSTER_VOTER ? "voter" : "standby";
    return buf_printf(out, "%s{\"rank\":%u,\"clock\":%" PRIu64 ",\"lag_ms\":%" PRIu64, i > 0 ? "," : "",
                      member->rank, member->clock, view->lag_ms[i]) |
           put_text(out, "name", member->name) | put_text(out, "role", role) |
           put_text(out, "state", member_state(view, i)) | put_text(out, "address", member->address) |
           put_text(out, "http", member->http) | put_text(out, "stream", member->stream) |
           put_text(out, "version", member->version) | (with_election ? put_candidacy(out, member) : 0) |
           (member->trouble[0] ? put_text(out, "trouble", member->trouble) : 0) | buf_append_text(out, "}");
}

static int put_cluster(struct buf *out, const struct member_view *view, struct proposer *proposer,
                       bool with_election) {
    const struct roster_member *coordinator = roster_find(&view->roster, view->roster.coordinator);
    int rc = buf_printf(out, "{\"id\":\"%s\",\"epoch\":%" PRIu64 ",\"clock\":%" PRIu64 ",\"majority\":%s",
                        view->roster.journal, proposer_epoch(proposer), proposer_clock(proposer),
                        view->reached ? "true" : "false") |
             put_text(out, "election", election_name(&view->election)) |
             put_text(out, "coordinator", coordinator != NULL && view->reached ? coordinator->name : "") |
             buf_append_text(out, ",\"members\":[");
    for (size_t i = 0; i < view->roster.count; i++) rc |= put_member(out, view, i, with_election);
    rc |= buf_append_text(out, "]");
    if (with_election && view->election.kind == ELECTION_CHAIN) rc |= put_chain(out, &view->election);
    if (view->trouble[0]) rc |= put_text(out, "trouble", view->trouble);
    return rc | buf_append_text(out, "}");
}

void cluster_get(struct call *call) {
    struct http_worker *worker = call->worker;
    bool with_election;
    if (!is_member(call) || !call_switch(call, "election", &with_election)) return;
    struct member_view *view = malloc(sizeof *view);
    call_fresh(call);
    if (view != NULL) member_look(worker->server->member, view);
    if (view == NULL || put_cluster(&worker->body, view, worker->proposer, with_election) != 0)
        call->conn->doomed = true;
    free(view);
    call_json(call, 200);
}

// --- adding and removing nodes ----------------------------------------------------------------------------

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

void cluster_remove(struct call *call) {
    struct err err;
    struct str name = call->conn->params[0];
    if (!is_member(call)) return;
    if (str_equal_text(name, "self")) name = (struct str){0};
    if (member_dismiss(call->worker->server->member, name, &err) != 0) {
        refuse(call, &err);
        return;
    }
    call_audit(call, AUDIT_node_removed, (struct audit){.details = {L_STRN("node", call->conn->params[0])}});
    call_fresh(call);
    call_reply(call, 202, NULL);
}
