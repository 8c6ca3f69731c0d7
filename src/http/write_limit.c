// The rate limit for the writes of one account. See write_limit.h.
#include "http/write_limit.h"

#include "auth/rate_table.h"
#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"

// Ten connections stay within WRITE_LIMIT at this pace. Refusals wait too, because a client that ignores Retry-After
// would keep the event loop busier with immediate refusals than with writes.
#define DELAY_MS          500u
#define UUID_VERSION_BYTE 6 // Even imported accounts with consecutive UUIDs do not differ in this byte alone.

static bool is_limited(struct call *call) {
    enum change_kind kind = call->edit->proposal.change.kind;
    if (call->asker != ASKER_ACCOUNT || call_is_admins(call) || call->edit->hashes) return false;
    return kind == CHANGE_MODIFY || change_is_of_group(kind) || change_is_of_user_room(kind) ||
           change_family(kind) == FAMILY_PREFERENCE || change_family(kind) == FAMILY_PUSH;
}

// Returns an ID for the request's credential, which differs from the account's UUID.
static struct uuid credential_id(const struct call *call) {
    struct uuid id = call->account.uuid;
    for (size_t i = 0; i < sizeof id.bytes; i++)
        id.bytes[i] ^= call->principal.source.bytes[i] ^ call->principal.session.bytes[i];
    id.bytes[UUID_VERSION_BYTE] ^= (uint8_t)(0x80u | call->principal.method);
    return id;
}

static uint64_t take(const struct call *call, struct uuid id) {
    return rate_table_take(call->worker->server->account_writes, &id, clock_monotonic_ms());
}

enum step_result write_limit_apply(struct call *call) {
    struct edit *edit = call->edit;
    if (edit->retry_after_ms > 0)
        return step_refuse_wait(
            call, PROBLEM_WAIT,
            TRANSLATABLE("this client has made too many changes; wait a minute, and send fewer at once"),
            edit->retry_after_ms);
    if (edit->counted || !is_limited(call)) return STEP_DONE;
    edit->counted = true;
    if (take(call, call->account.uuid) == 0) return STEP_DONE;
    edit->retry_after_ms = take(call, credential_id(call));
    steps_park(call, UINT64_MAX, DELAY_MS);
    return STEP_WAITING;
}
