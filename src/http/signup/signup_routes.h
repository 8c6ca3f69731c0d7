// Sign-up links in the HTTP API. store/signin/signups.h has the rules.
#pragma once

#include "http/api_section.h"
#include "http/fields.h"
#include "store/signin/signups.h"
#include "wire/json_writer.h"

// The number of unknown secrets from one address after which further ones get 429, and no audit line.
#define SIGNUP_GUESSES_MAX 20
// The limit for the refused and unfinished sign-ups of one address with one active link.
#define SIGNUP_ATTEMPTS_MAX 200
#define SIGNUP_WINDOW_MS    60000

extern const struct api_section signups_api;

// --- signup_visitor.c: checking and using a link -----------------------------------------------------------
extern const struct step signup_check_steps[];
extern const struct step create_identity_steps[]; // POST /v1/identities, with or without a link

// Turns the CREATE in call->edit into a SIGNUP_USE. `fields` are those of the body. They include the link's `secret` and
// the `proof`, one of which may be NULL. Returns false after it has sent an error response.
bool signup_begin_use(struct call *call, const struct field *fields, size_t count, const struct value *secret,
                      const struct value *proof);
// Responds with the account that a SIGNUP_USE or a SIGNUP_APPROVE has created.
void signup_respond_account(struct call *call);
// Keeps the user of an account from a link from taking a login such as "admin" later. Returns false after it has sent an
// error response.
bool signup_permit_rename(struct call *call);
// Returns whether the change sets only the address of an account from a link, which has no verified address yet.
bool signup_corrects_address(const struct call *call);
// Counts that address against the limits for the e-mails of sign-ups, because its user can then have it mailed. Returns
// false after it has sent an error response.
bool signup_permit_address(struct call *call);
const char *signup_state_name(enum signup_state state);
// Writes the field `groups` with the groups that still exist.
void signup_put_groups(struct store *store, struct json_writer *json, const struct signup_list *groups);

// --- signup_admin.c: managing links and requests -----------------------------------------------------------
extern const struct step signup_admin_steps[];

bool signup_prepare_add(struct call *call);
bool signup_prepare_delete(struct call *call);
bool signup_prepare_decision(struct call *call);
void signup_list_links(struct call *call);
void signup_list_requests(struct call *call);
