// Delivers the tokens of OpenID Connect Back-Channel Logout 1.0, as a transport of the sender (sender.h).
//
//   due rows ──► logout_queue.h ──► sign, POST ──► LOGOUTS_FINISH removes the rows
//                                              └─► the application's status ──► logout_health.h
//
// The transport is used only while a logout is due. The applications take turns, and each step signs at most one
// token, so a backlog holds up a webhook, a push or another application for about a millisecond at a time.
#pragma once

#include "notify/sender.h"

#define LOGOUT_REQUESTS_PER_APP 4u
// Half of these requests are reserved for applications without a failure, and three quarters for applications without
// a running request. The total stays below HTTP_POST_CROWDED, which would slow down pushes.
#define LOGOUT_REQUESTS_MAX 256u

struct logout_transport;

// Adds the transport to a sender that has not started yet.
struct logout_transport *logout_transport_open(struct sender *sender, struct err *err);
void logout_transport_close(struct logout_transport *transport); // Call it after sender_close. Accepts NULL.
// Sets the issuer of the tokens. Nothing is sent before the first call. Any thread may call this.
void logout_transport_set_issuer(struct logout_transport *transport, const char *issuer);
