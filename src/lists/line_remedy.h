// Explains the refusals of the gate, with commands that the admin can paste.
//
// A refusal has several lines. The last one begins with the login, and may end with a command. The others give the cause
// and the advice. They do not depend on the user, so a caller prints them once for all users who share them:
//
//   the login belonged to a deleted or renamed user
//   remove that user from the file, or correct the login
//   to create a new account, run the command below
//   tim, deleted: herald app release tim
//
// Each function replaces the contents of `out` and returns that text, or returns "out of memory".
#pragma once

#include "lists/line_plan.h"

// The recipe for another person. It works for every kind of list, and also for a namesake.
#define LINE_FREE_LOGIN                                                                                      \
    "if the account's owner has left, free the login with herald user modify LOGIN --login LOGIN.former1 "   \
    "--disabled yes --email '' and then herald app release LOGIN; if LOGIN.former1 exists, use the next "    \
    "free number"

// For a plan that line_plan or line_gate has refused. It returns NULL unless the refusal is LINE_UNCLEAR_OWNER or
// LINE_OTHER_ACCOUNT.
const char *line_remedy(const struct line_plan *plan, const struct line_user *user,
                        const struct line_account *account, struct buf *out);
// These two give a refusal of one line, for an address or a UUID that the account `holder` has. `cause` comes first.
// `holder` is empty if it is unknown. `is_new` says that no account has the line's login.
const char *line_remedy_address(const char *cause, const struct line_plan *plan, struct str login,
                                const char *holder, bool is_new, struct buf *out);
const char *line_remedy_uuid(struct str login, const char *holder, struct buf *out);
// For a login that another account has given up. `holder` is that account's present login, or NULL if it was deleted.
const char *line_remedy_former(struct str login, const char *holder, bool reserved, struct buf *out);
// For the UUID of a deleted account. `release` is the argument of `herald app release`.
const char *line_remedy_deleted(struct str login, const char *release, struct buf *out);
// `gain` says what the self-registered account would get.
const char *line_remedy_self_registered(const char *login, const char *gain, struct buf *out);
