// The review of a private server: who got an account while the server was open.
//
// The option `open` alone decides whether a server is private (daemon/privacy.h). The key herald.private only records
// when an admin has last seen the review, and a write of that key must agree with the option.
#pragma once

#include "http/api_section.h"
#include "http/call.h"

// --- privacy.c --------------------------------------------------------------------------------------------

// Replaces the value of a write of herald.private with "on" or "off". Returns -1 if it means neither.
int privacy_accept_value(struct change *change, struct err *err);
// Returns NULL if a write or the deletion of herald.private agrees with the option `open`, and otherwise the refusal.
const char *privacy_check_change(const struct http_settings *settings, struct change *change);
// Runs just before a write is proposed. Records the creator of a new account, checks a registration again, and checks
// a change of herald.private. Returns false after it has sent an error response.
bool privacy_permit_write(struct call *call);
// Sets or clears the notice `closed`.
void privacy_check_review(const struct http_settings *settings, struct store *store);

// --- privacy_report.c: GET /v1/privacy --------------------------------------------------------------------

// Appends the report as a JSON object. `federation` comes from stream_list_federation. Returns -1 on failure.
int privacy_write(const struct http_settings *settings, struct store *store, struct str federation,
                  struct buf *out, struct err *err);

extern const struct api_section privacy_api;
