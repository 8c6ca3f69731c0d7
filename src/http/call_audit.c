// Audit log lines for HTTP requests. See call_audit.h.
#include "http/call_audit.h"

#include "auth/uses.h"
#include "http/mail/notices.h"
#include "http/server_private.h"
#include "http/signin/local_token.h"

static struct audit with_actor(const struct call *call, struct audit what, char address[ADDRESS_TEXT_SIZE]) {
    address_format_host(&call->conn->from, address);
    what.address = address;
    if (call_is_local(call)) {
        what.via = AUDIT_CONTROL_SOCKET;
        // Any other address stays in the line, because it may reveal a leaked token.
        if (address_is_loopback(&call->conn->from)) what.address = NULL;
        return what;
    }
    if (call->asker == ASKER_ADMIN) what.token = call->label;
    if (call->credentials.kind == CREDENTIALS_LINK)
        what.via = "link"; // Anyone may hold a reset link, not only the account's owner.
    else if (call->asker == ASKER_ACCOUNT)
        what.by = &call->account;
    return what;
}

void call_audit(const struct call *call, enum audit_event event, struct audit what) {
    char address[ADDRESS_TEXT_SIZE];
    what = with_actor(call, what, address);
    audit(event, &what);
}

static const char *sign_in_method(const struct call *call) {
    if (call->account.connected) return sign_in_method_name(FACTOR_PROVIDER);
    return call->credentials.kind == CREDENTIALS_LINK ? "link" : sign_in_method_name(call->principal.factors);
}

void call_audit_sign_in(const struct call *call) {
    char session[UUID_TEXT_SIZE];
    // The session has not set the last activity if it is held in memory.
    uses_note(call->worker->server->on.desk, &call->account.uuid);
    uuid_format(&call->session.id, session);
    audit_from(AUDIT_signed_in, &call->conn->from,
               (struct audit){.login = str_of(call->account.login),
                              .uuid = &call->account.uuid,
                              .details = {L_STR("method", sign_in_method(call)), L_STR("protocol", "http"),
                                          L_STR("session", session)}});
}

void call_audit_change(struct call *call) {
    const struct change *change = &call->edit->proposal.change;
    const struct answer *answer = &call->edit->proposal.answer;
    char address[ADDRESS_TEXT_SIZE], session[UUID_TEXT_SIZE];
    struct account target;
    if (call->edit->unchanged) return;
    // "End all sessions" succeeds even if the last session that it tried to end was already gone.
    if (answer->outcome != OUTCOME_DONE && !(call->edit->all && answer->outcome == OUTCOME_ABSENT)) return;
    struct audit what = with_actor(call, (struct audit){.buffered = call->buffers_audit}, address);
    bool links = change->kind == CHANGE_SESSION_ADD && change->session == SESSION_LINK;
    bool ends =
        change->kind == CHANGE_SESSION_END && call->route->who != WHO_SESSION; // Signing out is not logged.
    if ((links || ends) &&
        store_find_uuid(worker_store(call->worker), &call->target, &target, NULL, NULL) == 1)
        what.login = str_of(target.login);
    if (!ends) {
        audit_change(change, answer, what);
        notices_follow_call(call);
        return;
    }
    uuid_format(&call->member, session);
    what.uuid = &call->target;
    what.details[0] = L_STR("session", call->edit->all ? "all" : session);
    audit(AUDIT_sessions_ended, &what);
}
