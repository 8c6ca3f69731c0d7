// Writes audit log lines for HTTP requests, with the client's address and the authenticated actor.
// Call these functions before the response is sent, because the response frees the call.
#pragma once

#include "auth/audit.h"
#include "http/call.h"

// Logs `event`. The caller puts the target and the details in `what`.
void call_audit(const struct call *call, enum audit_event event, struct audit what);
// Logs the request's database write (call->edit) if it was applied just now, and queues its security notice
// (mail/notices.h). A retried request causes neither.
void call_audit_change(struct call *call);
// Logs that call->session has just been created, and notes a use of its account.
void call_audit_sign_in(const struct call *call);
