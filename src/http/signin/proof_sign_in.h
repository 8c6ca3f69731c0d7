// Signs a user in with a proof from the upstream provider (http/upstream/proof.h), and connects an account first if the
// request asks for that. A sign-up shares the reading of the proof.
//
//   proof ─────────────────────► the subject's account ─► code ───────────┬─► SESSION_ADD, which spends the proof
//   proof with link or connect ─► the link's or cookie's account ─► code ─► MODIFY ┘
//
// The authenticator app's code is needed unless the provider enforces a second factor. Connecting always needs that
// code, because the provider says nothing about the account that is to be connected.
#pragma once

#include "http/steps.h"
#include "http/upstream/proof.h"

struct value;

// These functions return false after they have sent an error response.

// Keeps the proof in call->edit until step_open_proof.
bool proof_keep(struct call *call, struct str text);
// Reads the fields of POST /v1/sessions. `link` may be NULL.
bool proof_sign_in_read(struct call *call, struct str proof, const struct value *link, bool connects);

step_function step_has_proof; // Jumps if the request has a proof.
// Fills call->edit->proof, unless a session has spent it. It needs step_current_keys.
step_function step_open_proof;
extern const struct step proof_sign_in_steps[];

// Makes the pending write connect its account to the proof's subject.
void proof_connect(struct call *call);
// Responds and returns true if the outcome of the session's write means that the proof is no longer good.
bool proof_sign_in_refuses(struct call *call, enum outcome outcome);
