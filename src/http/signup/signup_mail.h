// The e-mail that greets an account from a sign-up link, at once or on approval, and carries its verification link.
//
// A verification link alone proves nothing about the account, because the address may be mistyped or somebody else's.
// The link normally needs the user's credentials. A user who has forgotten the password can send the *receipt* instead,
// which only the client that signed up has. The receipt is not stored, and ends when the password or address changes.
#pragma once

#include "http/steps.h"
#include "store/store.h"

// Follows the write. If that write has created an account with an address, the step stores a link and queues the e-mail.
// It never responds, because the account exists whatever happens to the e-mail. It uses call->kept.
enum step_result step_welcome(struct call *call);
// Adds the field `verification` to the JSON object in worker->body, if the visitor has asked for it.
void signup_add_verification(struct call *call);
// Returns 1 if the account's sign-up got this receipt, 0 if not, and -1 on error.
int signup_check_receipt(struct store *store, const struct account *account, struct str receipt,
                         struct err *err);
