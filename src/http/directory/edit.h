// Prepares the database change that an HTTP request proposes.
#pragma once

#include "http/call.h"

// --- a change (identities.c)
bool edit_new(struct call *call, enum change_kind kind); // call->edit, with its key. False: has answered
// What is asked, without secrets, for its key: `has` tells which members there are.
void edit_fingerprint(struct call *call, unsigned has);
// To hash the password; its digest's key is made.
void edit_secret(struct edit *edit, struct str secret);
bool edit_password(struct call *call, struct str secret); // as `password` of a body. False: has answered
void edit_free(struct edit *edit);
