// The rate limit for the writes of one account. See write_limit.h.
#include "http/write_limit.h"

#include "auth/rate_table.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "store/signin/grants.h"

// A client that ignores Retry-After would keep the event loop busier with immediate refusals than with writes.
#define REFUSAL_DELAY_MS  500u
#define UUID_VERSION_BYTE 6 // Even imported accounts with consecutive UUIDs do not differ in this byte alone.

// The routes for users have looked the session up, and leave the ID nil if there is none.
static bool ends_existing_session(struct call *call, const struct uuid *id) {
    struct grant grant;
    struct account owner;
    if (call->asker == ASKER_ACCOUNT) return !uuid_is_nil(id);
    return store_grant(worker_store(call->worker), id, &grant, &owner, NULL) != 0;
}

static bool is_counted(struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    // The hash threads limit new passwords, and registers_per_minute limits new accounts.
    if (call_is_admins(call) || call->edit->hashes || change->kind == CHANGE_CREATE) return false;
    if (change->kind == CHANGE_SESSION_END) return !ends_existing_session(call, &change->uuid);
    return change_queue(change->kind) == CHANGE_QUEUE_ACCOUNTS;
}

static enum step_result step_refuse(struct call *call) {
    call_problem_wait(call, PROBLEM_WAIT,
                      "this account has made too many changes or sign-ins; try again in a minute",
                      call->retry_after_s * 1000);
    return STEP_OVER;
}

static const struct step refusal_steps[] = {STEP(step_refuse)};

bool write_limit_permit(struct call *call) {
    bool by_user = call->asker == ASKER_ACCOUNT;
    struct uuid counter = by_user ? call->account.uuid : call->edit->grant_owner;
    if (uuid_is_nil(&counter) || !is_counted(call)) return true;
    counter.bytes[UUID_VERSION_BYTE] ^=
        (uint8_t)(by_user ? (unsigned)call->principal.method : 0x80u | call->edit->proposal.change.kind);
    uint64_t wait_ms = rate_table_take(call->worker->server->account_writes, &counter, clock_monotonic_ms());
    if (wait_ms == 0) return true;
    call->retry_after_s = (wait_ms + 999) / 1000;
    call->step = refusal_steps;
    steps_park(call, UINT64_MAX, REFUSAL_DELAY_MS);
    return false;
}
