// Followers of a worker, whatever they follow. See follow.h.
#include "http/messaging/follow.h"

#include "auth/uses.h"
#include "base/clock.h"
#include "base/expiry_date.h"
#include "base/liveness.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/handlers.h"
#include "http/messaging/websocket.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "http/signin/extension.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define PROBES 10 // checks for a dead peer within its timeout

static bool is_log(const struct follow *follow) {
    return follow->route->handle == changes_follow;
}

// --- the timer wheel ------------------------------------------------------------------------------------
// Each follower waits in the slot of its next check. Reading all followers at every tick would be a third of an idle
// server's work, because their memory is no longer in the CPU's cache.

static struct follow **slot_of(struct http_worker *worker, uint64_t tick) {
    return &worker->wheel[tick % WORKER_WHEEL_SLOTS];
}

static void unschedule(struct follow *follow) {
    if (follow->slot != NULL) DL_DELETE2(*follow->slot, follow, slot_prev, slot_next);
}

// `due_ms` must not be in the past. The follower goes to the front, which a running walk of the slot has passed.
static void schedule(struct follow *follow, uint64_t due_ms) {
    unschedule(follow);
    follow->slot = slot_of(follow->conn->worker, due_ms / WORKER_TICK_MS);
    DL_PREPEND2(*follow->slot, follow, slot_prev, slot_next);
}

// --- beginning ------------------------------------------------------------------------------------------

// A browser that comes again asks with the same address, and tells how far it got in the header; a script that does its
// work there, in `lastEventId`.
bool follow_since(struct call *call, struct str *since, const char **field) {
    static const char *const parameters[] = {"lastEventId", "since"};
    bool found;
    *field = "Last-Event-ID";
    if (!call_header(call, *field, &found, since)) return false;
    for (int i = 0; i < 2 && !found; i++) {
        *field = parameters[i];
        if (!call_parameter(call, *field, &found, since)) return false;
    }
    if (!found) *field = NULL;
    return true;
}

struct follow *follow_begin(struct call *call) {
    struct follow *follow = calloc(1, sizeof *follow);
    if (follow == NULL) {
        call_problem(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
        return NULL;
    }
    *follow = (struct follow){.conn = call->conn,
                              .route = call->route,
                              .spoke_ms = loop_now(call->worker->loop),
                              .asker = call->asker,
                              .admin = call_is_admins(call),
                              .principal = call->principal,
                              .looked_ms = loop_now(call->worker->loop),
                              .probed_ms = loop_now(call->worker->loop)};
    if (call->rooms.applies) (void)uuid_parse(str_of(call->checked_room), &follow->limited_room);
    if (is_log(follow))
        DL_PREPEND(call->worker->followers, follow);
    else
        DL_APPEND(call->worker->followers, follow);
    schedule(follow, loop_now(call->worker->loop));
    call->conn->follow = follow;
    if (is_log(follow)) atomic_fetch_add_explicit(&call->worker->metrics.followers, 1, memory_order_relaxed);
    return follow;
}

bool follow_answer(struct call *call) {
    struct conn *conn = call->conn;
    struct buf *header = &call->worker->header;
    bool follows = call->request->method != METHOD_HEAD;
    call_fresh(call);
    call_put_clock(call);
    // nginx would keep what is said here until it fills a buffer.
    if (buf_append_text(header, "Cache-Control: no-store\r\nX-Accel-Buffering: no\r\n") != 0)
        conn->doomed = true;
    if (!follows) follow_end(conn);
    conn_reply_stream(conn, "text/event-stream", buf_str(header));
    return follows;
}

void follow_later(struct call *call, const char *why) {
    call_fresh(call);
    if (buf_printf(&call->worker->body, "retry: 1000\n: %s; reconnect\n\n", why) != 0)
        call->conn->doomed = true;
    call_reply(call, 200, "text/event-stream");
}

// --- following ------------------------------------------------------------------------------------------

bool follow_pump(struct conn *conn) {
    struct follow *follow = conn->follow;
    struct buf *body = &conn->worker->body;
    buf_truncate(body, 0);
    if (!(is_log(follow) ? changes_pump : activities_pump)(conn) || body->len == 0) return false;
    follow->spoke_ms = loop_now(conn->worker->loop);
    return (is_log(follow) ? conn_stream : conn_write)(conn, buf_str(body));
}

void follow_end(struct conn *conn) {
    struct follow *follow = conn->follow;
    if (follow == NULL) return;
    if (is_log(follow)) atomic_fetch_sub_explicit(&conn->worker->metrics.followers, 1, memory_order_relaxed);
    DL_DELETE(conn->worker->followers, follow);
    unschedule(follow);
    subscriber_end(follow->listen);
    websocket_free(follow->socket);
    free(follow);
    conn->follow = NULL;
}

// Who it is may not follow any more.
static void dismiss(struct conn *conn, const char *reason) {
    if (conn->talks)
        websocket_dismiss(conn, reason);
    else
        conn->doomed = true;
    conn_settle(conn);
}

static uint64_t heartbeat_interval_ms(const struct follow *follow) {
    return follow->heartbeat_ms != 0 ? follow->heartbeat_ms : FOLLOW_HEARTBEAT_MS;
}

// Sends a heartbeat if the stream has been silent for long enough. Returns true if it sent one.
static bool send_heartbeat(struct follow *follow, uint64_t now) {
    struct conn *conn = follow->conn;
    bool visible = follow->heartbeat_ms != 0;
    if (now - follow->spoke_ms < heartbeat_interval_ms(follow)) return false;
    follow->spoke_ms = now;
    if (conn->transport.out.len > 0) return false; // it does not even take what it is sent
    room_subscription_heartbeat(room_subscription_of(follow->listen));
    if (!conn->talks)
        (void)conn_stream(conn, visible ? STR("event: heartbeat\ndata: true\n\n") : STR(": still here\n\n"));
    else if (visible)
        websocket_heartbeat(conn);
    return true;
}

// An admin loses the rights without a notification when the server starts to require a second factor.
static bool polls_credentials(const struct follow *follow) {
    return principal_needs_polling(&follow->principal) || (follow->admin && follow->asker == ASKER_ACCOUNT);
}

// A change of an application must reach its streams within PRINCIPAL_POLL_MS, also on another node and at a late tick.
static uint64_t poll_interval_ms(const struct follow *follow) {
    return uuid_is_nil(&follow->principal.app) ? PRINCIPAL_POLL_MS : PRINCIPAL_POLL_MS - 1000;
}

// Deleting a room narrows an application's limit without changing the application.
static bool has_lost_room(const struct follow *follow) {
    struct room_view view;
    return !uuid_is_nil(&follow->limited_room) &&
           store_whole_room(worker_store(follow->conn->worker), &follow->limited_room, &view, NULL) == 0;
}

// An open page learns of new admin rights when its subscription reconnects.
static bool is_promoted(const struct follow *follow, const struct account *account) {
    return follow->principal.method == PRINCIPAL_SESSION && !follow->conn->talks && !follow->admin &&
           account->admin;
}

// Polls the database for credentials that end without a notification. A database error does not end them.
static bool is_revoked(struct follow *follow, uint64_t now) {
    struct account account;
    if (expiry_has_passed(follow->principal.expires_ms, clock_wall_ms())) return true;
    if (!polls_credentials(follow) || now - follow->looked_ms < poll_interval_ms(follow)) return false;
    follow->looked_ms = now;
    int valid = credentials_check(follow->conn->worker, &follow->principal, &account, NULL);
    if (valid == 1) extension_note_stream(follow->conn, &follow->principal, &follow->extends_ms);
    return valid == 0 || (valid == 1 && follow->admin && !account.admin) ||
           (valid == 1 && is_promoted(follow, &account)) || has_lost_room(follow);
}

static uint64_t least(uint64_t one_ms, uint64_t other_ms) {
    return one_ms < other_ms ? one_ms : other_ms;
}

static uint64_t vanishing_ms(const struct conn *conn) {
    return least(conn->worker->settings.idle_timeout_ms, LIVENESS_GONE_MS);
}

// An SSE client never sends, but its kernel acknowledges the heartbeats. Without this check, the server's kernel
// would repeat them for about 15 minutes.
static bool has_vanished(struct follow *follow, uint64_t now) {
    const struct conn *conn = follow->conn;
    uint64_t timeout_ms = vanishing_ms(conn);
    if (conn->talks || now - follow->probed_ms < timeout_ms / PROBES) return false;
    follow->probed_ms = now;
    return liveness_gone(sock_fd(conn->transport.sock), (unsigned)timeout_ms);
}

// Returns the time before which check() has nothing to do for a follower that it has just checked.
static uint64_t next_check_ms(const struct follow *follow, uint64_t now) {
    const struct conn *conn = follow->conn;
    uint64_t due_ms = (polls_credentials(follow) ? follow->looked_ms : now) + poll_interval_ms(follow);
    // A WebSocket has deadlines of its own, and the wall clock of an expiry can jump.
    if (conn->talks || conn->doomed || follow->principal.expires_ms != 0 ||
        room_subscription_is_stranded(room_subscription_of(follow->listen), due_ms))
        return now;
    due_ms = least(due_ms, follow->probed_ms + vanishing_ms(conn) / PROBES);
    return least(due_ms, follow->spoke_ms + heartbeat_interval_ms(follow));
}

// Does the periodic work for a follower, which may be freed afterwards.
static void check(struct follow *follow, uint64_t now) {
    struct conn *conn = follow->conn;
    struct desk *desk = conn->worker->server->on.desk;
    if (is_revoked(follow, now)) {
        schedule(follow, now);
        dismiss(
            conn,
            follow->principal.method == PRINCIPAL_SESSION
                ? "your session has ended; sign in again"
                : "your credentials have expired, or were revoked or changed; reconnect with current ones");
        return;
    }
    if (active_users_has_new_day(uses_table(desk), &follow->active_day))
        uses_note_principal(desk, &follow->principal);
    bool is_stranded = room_subscription_is_stranded(room_subscription_of(follow->listen), now);
    if (is_stranded && conn->talks) {
        schedule(follow, now);
        websocket_close_stranded(conn);
        conn_settle(conn);
        return;
    }
    if (is_stranded || has_vanished(follow, now)) conn->doomed = true;
    bool changed = conn->doomed || send_heartbeat(follow, now) || conn->rests;
    if (conn->follow != NULL) schedule(follow, next_check_ms(follow, now));
    if (conn->talks && websocket_tick(conn)) changed = true;
    if (conn->rests && conn->follow != NULL) websocket_retry(conn);
    if (changed) conn_settle(conn);
}

// The slot of the previous tick is included, because it holds the followers that were not quite due. The newest slot
// comes first, so that a follower that moves into it is not checked twice.
void follow_tick(struct http_worker *worker) {
    uint64_t now = loop_now(worker->loop), tick = now / WORKER_TICK_MS;
    for (uint64_t age = 0; age <= tick - worker->wheel_tick && age < WORKER_WHEEL_SLOTS; age++) {
        struct follow *follow, *next;
        DL_FOREACH_SAFE2(*slot_of(worker, tick - age), follow, next, slot_next) check(follow, now);
    }
    worker->wheel_tick = tick;
}

void follow_told(struct http_worker *worker, const struct ended *ended) {
    uint64_t epoch = proposer_epoch(worker->proposer);
    struct follow *follow, *next;
    // This runs after every commit, and most commits concern only the followers of the change log.
    bool concerns_all = ended != NULL || worker->has_paused_followers;
    worker->has_paused_followers = false;
    DL_FOREACH_SAFE(worker->followers, follow, next) {
        if (!concerns_all && !is_log(follow)) break;
        struct conn *conn = follow->conn;
        bool paused = follow->awaits_revocation;
        follow->awaits_revocation = false;
        // Of another history it is told when it comes again.
        if (principal_is_ended(&follow->principal, ended) || (is_log(follow) && follow->epoch != epoch))
            dismiss(conn, FOLLOW_ACCOUNT_CHANGED);
        else if (is_log(follow) || paused)
            conn_settle(conn);
    }
}

void follow_reload(struct http_worker *worker) {
    const struct http_settings *settings = &worker->settings;
    struct follow *follow, *next;
    DL_FOREACH_SAFE(worker->followers, follow, next) {
        struct conn *conn = follow->conn;
        if (is_log(follow) ? permit_readers(settings, follow->asker, follow->admin)
                           : permit_listeners(settings, follow->asker))
            continue;
        dismiss(conn, "the server no longer accepts anonymous clients; sign in");
    }
}

void follow_stop(struct http_worker *worker) {
    struct follow *follow;
    DL_FOREACH(worker->followers, follow) {
        subscriber_end(follow->listen);
        follow->listen = NULL;
        follow->conn->doomed = true;
        schedule(follow, loop_now(worker->loop));
    }
}
