// What the files of sign-up links share with the rest of src/store.
#pragma once

#include "store/signin/signin_private.h"
#include "store/signin/signups.h"

// --- signup_links.c ----------------------------------------------------------------------------------------
apply_function apply_signup_add, apply_signup_delete, apply_signups_end;
#define AS_SIGNUP_LIST(list) AS_BYTES((list)->uuids, signup_list_bytes(list).len)
bool row_signup_list(struct row *row, int column, struct signup_list *list);
// Runs a statement that counts rows at a time. Returns the count, or -1.
int signup_count_at(struct store *store, enum statement which, int64_t now_ms, struct err *err);

// --- signup_requests.c -------------------------------------------------------------------------------------
apply_function apply_signup_use, apply_signup_decision;
int signup_requests_expire(struct store *store, int64_t now_ms, struct err *err);
// Deletes the requests that have expired at this elapsed time. Returns 1 if any request was ageing, 0 if not, or -1.
int signup_requests_age(struct store *store, int64_t elapsed_ms, struct err *err);
