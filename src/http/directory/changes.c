// The change log as Server-Sent Events.
//
//   id: 1.42
//   event: modify
//   data: {"clock":"1.42","kind":"modify","at":"2026-...","uuid":"...","login":"alice","name":"...","sets":["login"]}
#include "http/handlers.h"
#include "http/json_entries.h"
#include "http/messaging/follow.h"
#include "http/server_private.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/signin/credentials.h"

#include <inttypes.h>
#include <string.h>

#define CHANGES_PAGE 256u // changes read from the store at a time

struct events {
    struct buf *out;
    const struct follow *follow;
    struct store *store;
    uint64_t epoch, last, until;
    int rc;
};

static bool is_of(const struct follow *follow, const struct uuid *account) {
    return follow->asker == ASKER_ACCOUNT && memcmp(&follow->principal.id, account, sizeof *account) == 0;
}

// Of a group its members and admins are told; who was taken out of it hears that, and no more.
static bool is_told(const struct events *events, const struct logged *logged) {
    const struct follow *follow = events->follow;
    struct membership membership;
    switch (change_audience(logged->kind)) {
    case AUDIENCE_EVERYONE: return true;
    case AUDIENCE_MEMBERS:
        if (room_is_general(&logged->group)) return false;
        return follow->admin || is_of(follow, &logged->member) ||
               (follow->asker == ASKER_ACCOUNT &&
                store_membership(events->store, &logged->group, &follow->principal.id, &membership, NULL) ==
                    1);
    case AUDIENCE_OWNER: return follow->admin || is_of(follow, &logged->member);
    case AUDIENCE_ADMINS: return follow->admin;
    case AUDIENCE_NOBODY:
    case AUDIENCE_NO_EVENT: break;
    }
    return false;
}

static bool add_event(const struct logged *logged, void *context) {
    struct events *events = context;
    const struct follow *follow = events->follow;
    struct buf *out = events->out;
    if (logged->clock > events->until) return false;
    if (!is_told(events, logged)) { // but who comes again begins behind it
        events->rc |= buf_printf(out, "id: %" PRIu64 ".%" PRIu64 "\n\n", events->epoch, logged->clock);
        events->last = logged->clock;
        return events->rc == 0;
    }
    events->rc |= buf_printf(out, "id: %" PRIu64 ".%" PRIu64 "\nevent: %s\ndata: ", events->epoch,
                             logged->clock, change_kind_name(logged->kind)) |
                  change_write(out, events->epoch, logged, follow->admin || is_of(follow, &logged->uuid)) |
                  buf_append_text(out, "\n\n");
    events->last = logged->clock;
    return events->rc == 0;
}

// --- following ------------------------------------------------------------------------------------------

// Nothing is sent that the worker was not told of: whoever lost the right to follow has gone before what came
// after it.
bool changes_pump(struct conn *conn) {
    struct http_worker *worker = conn->worker;
    struct follow *follow = conn->follow;
    struct events events = {.out = &worker->body,
                            .follow = follow,
                            .store = worker_store(worker),
                            .epoch = follow->epoch,
                            .last = follow->clock,
                            .until = worker->told};
    struct err err;
    if (worker->told <= follow->clock) return false;
    int count = store_changes(events.store, follow->clock, CHANGES_PAGE, add_event, &events, &err);
    if (count < 0 || events.rc != 0) { // it was too slow, or the store failed: it comes again, and is told
        conn->doomed = true;
        return false;
    }
    follow->clock = events.last;
    return true;
}

// --- beginning ------------------------------------------------------------------------------------------

// Where to begin: what the client knows, else now; and what says so. False: has answered, or comes again.
static bool take_since(struct call *call, uint64_t *clock, const char **field) {
    uint64_t ours = proposer_epoch(call->worker->proposer), epoch = ours;
    struct str since;
    *clock = proposer_clock(call->worker->proposer);
    if (!follow_since(call, &since, field)) return false;
    if (*field == NULL) return true;
    if (!call_parse_clock(since, &epoch, clock))
        return call_refuse(call, strcmp(*field, "Last-Event-ID") == 0 ? PROBLEM_HEADER : PROBLEM_PARAMETER,
                           "the position must be EPOCH.CLOCK, such as 1.42, or a plain CLOCK number", *field);
    bool others = call->worker->server->member != NULL; // who may be in a later epoch already
    if (epoch == ours && !call_reaches(call, *clock)) return false;
    if (epoch > ours && others && !call_reaches(call, UINT64_MAX)) return false;
    if (epoch == ours && *clock <= proposer_clock(call->worker->proposer)) return true;
    if (epoch >= ours && (others || call->worker->draining))
        follow_later(
            call,
            "this node has not reached that revision yet"); // this member; another one is, and that may last
    else
        call_problem(call, PROBLEM_GONE,
                     "that revision is from another database epoch; fetch the lists again and follow from "
                     "their Herald-Clock",
                     *field);
    return false;
}

static bool none(const struct logged *logged, void *context) {
    (void)logged;
    (void)context;
    return false;
}

void changes_follow(struct call *call) {
    struct conn *conn = call->conn;
    struct http_worker *worker = call->worker;
    uint64_t clock;
    const char *field;
    struct err err;
    if (!take_since(call, &clock, &field) || !credentials_hold(call)) return;
    int rc = store_changes(worker_store(worker), clock, 1, none, NULL, &err);
    if (rc == STORE_CHANGES_GONE) {
        call_problem(call, PROBLEM_GONE,
                     "fetch the lists again, then follow the change feed from their Herald-Clock", field);
        return;
    }
    if (rc < 0) {
        call_broken(call, &err);
        return;
    }
    struct follow *follow = follow_begin(call);
    if (follow == NULL) return;
    follow->clock = clock;
    follow->epoch = proposer_epoch(worker->proposer);
    if (!follow_answer(call)) return;
    // At once, whatever stands between; and who is cut off before the first event comes again with this id.
    buf_truncate(&worker->body, 0);
    if (buf_printf(&worker->body, "id: %" PRIu64 ".%" PRIu64 "\nretry: 1000\n\n",
                   proposer_epoch(worker->proposer), clock) != 0)
        conn->doomed = true;
    (void)conn_stream(conn, buf_str(&worker->body));
}
