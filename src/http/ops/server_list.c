// GET /v1/servers: lists the federated servers that the messaging layer knows, together with the cluster's
// nodes.
#include "cluster/members/member.h"
#include "http/call_answer.h"
#include "http/handlers.h"
#include "http/server_private.h"
#include "wire/value.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct asked_servers {
    struct stream_servers all; // must be the first field
    struct call *call;
};

static void forget(void *kept) {
    struct asked_servers *asked = kept;
    free(asked->all.servers);
    free(asked);
}

static void on_known(struct mail *mail, void *context) {
    (void)context;
    call_again(((struct asked_servers *)mail)->call);
}

static int put_text(struct buf *out, const char *name, const char *text) {
    return buf_printf(out, ",\"%s\":", name) | value_write_text(out, str_of(text));
}

static int put_server(struct buf *out, const struct stream_server *one, const char *address, const char *name,
                      const char *state, const char *version) {
    bool follows = out->len > 0 && out->data[out->len - 1] == '}'; // It is empty after a failed allocation.
    return buf_printf(out, "%s{\"clients\":%" PRIu64, follows ? "," : "", one->clients) |
           put_text(out, "id", one->id) | put_text(out, "parent", one->parent) |
           put_text(out, "name", name[0] ? name : address) | put_text(out, "state", state) |
           put_text(out, "address", address) | put_text(out, "version", version) | buf_append_text(out, "}");
}

// Adds this server's subscribers, as the load history counts them, to the entry that was written last. Servers
// exchange only their numbers of TCP clients, so the subscribers of other servers are unknown.
static int put_subscribers(struct http_worker *worker) {
    struct stream_gauges gauges;
    stream_gauges(worker->stream, &gauges);
    buf_truncate(&worker->body, worker->body.len - 1); // the closing brace
    return buf_printf(&worker->body, ",\"subscribers\":%" PRIu64 "}", (uint64_t)gauges.listeners);
}

// Writes the federated servers as JSON, and marks in `seen` those that are also nodes of this cluster.
static int put_known(struct http_worker *worker, const struct stream_servers *all,
                     const struct member_view *view, bool seen[ROSTER_MEMBERS]) {
    int rc = 0;
    for (size_t i = 0; i < all->count; i++) {
        const char *name = i == 0 ? worker->settings.name : "";
        // After its start, a node has an empty roster until it has reached a quorum.
        const char *state = i == 0 && view != NULL ? "joining" : "linked";
        const char *version = i == 0 ? HERALD_VERSION : "";
        const struct stream_server *one = &all->servers[i];
        char address[ADDRESS_HOST_MAX + 16];
        (void)snprintf(address, sizeof address, strchr(one->hostname, ':') ? "[%s]:%u" : "%s:%u",
                       one->hostname, one->port);
        for (size_t m = 0; view != NULL && m < view->roster.count; m++) {
            const struct roster_member *member = &view->roster.members[m];
            // A node's first report after its start lacks the server ID.
            if (i == 0 ? strcmp(member->id, view->self) != 0 : strcmp(member->server, one->id) != 0) continue;
            seen[m] = true;
            name = member->name;
            state = member_state(view, m);
            version = member->version;
        }
        rc |= put_server(&worker->body, one, address, name, state, version);
        if (i == 0 && rc == 0) rc = put_subscribers(worker);
    }
    return rc;
}

static int put_others(struct buf *out, const struct member_view *view, const bool seen[ROSTER_MEMBERS]) {
    int rc = 0;
    for (size_t m = 0; view != NULL && m < view->roster.count; m++) {
        const struct roster_member *member = &view->roster.members[m];
        struct stream_server one = {.port = 0};
        if (seen[m]) continue;
        str_copy(str_of(member->server), one.id, sizeof one.id);
        rc |= put_server(out, &one, member->stream, member->name, member_state(view, m), member->version);
    }
    return rc;
}

static void answer(struct call *call, const struct stream_servers *all) {
    struct http_worker *worker = call->worker;
    struct member *member = worker->server->member;
    struct member_view *view = member != NULL ? malloc(sizeof *view) : NULL;
    bool seen[ROSTER_MEMBERS] = {false};
    call_fresh(call);
    if (view != NULL) member_look(member, view);
    int rc = buf_append_text(&worker->body, "{\"servers\":[") | put_known(worker, all, view, seen) |
             put_others(&worker->body, view, seen) | buf_append_text(&worker->body, "]}");
    if (rc != 0 || (member != NULL && view == NULL)) call->conn->doomed = true;
    free(view);
    call_json(call, 200);
}

void servers_get(struct call *call) {
    struct asked_servers *asked = call->kept;
    if (asked != NULL && asked->all.servers != NULL) {
        answer(call, &asked->all);
        return;
    }
    if (asked == NULL) asked = calloc(1, sizeof *asked);
    if (asked == NULL || call->kept != NULL) {
        call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
        return;
    }
    call->kept = asked;
    call->forget = forget;
    asked->call = call;
    asked->all.home = call->worker->mailbox;
    asked->all.done = on_known;
    stream_look(call->worker->stream, &asked->all);
}
