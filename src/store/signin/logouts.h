// The sessions that applications may have, and the back-channel logouts that are due for them.
//
//   a grant, or its refresh ──► OPEN ── the user loses that access ──► DUE ──► the sender delivers and removes the row
//                                └── 400 newer rows exist ──► removed
//
// A row names an account, an application and a `sid`. It outlives its grant, because an application's own session
// often does. Only applications with a logout URL have rows.
//
// Whatever a user or an admin does to end a session, or to make a grant stop working, marks rows as due in the same
// transaction:
//
//   the end of a browser session, or another user's sign-in in its place   that `sid`
//   the removal of a passkey                                               each `sid` that may have begun with it
//   the removal of the authenticator app                                   the rows that needed its code
//   disabling, deletion, a new password, a new authenticator app           all rows of the account
//   leaving or deleting a group                                            the rows that are no longer admitted
//   new settings of an application                                         the same, and those without a needed factor
//   turning on herald.second_factor                                        the rows without a factor, except those of bots
//   a SESSION_END with extension.logs_out                                  the rows that it selects
//   a SESSIONS_MERGE                                                       each `sid` that it ends or names
//
// The expiry or eviction of a session marks nothing. Neither does the end of a grant by itself, because some
// applications revoke their tokens as soon as they have started their own session. A new grant never cancels a due
// row: it adds an open row beside it.
//
// Before batch level 25, a row expires after 400 days, does not know how the user signed in, and is spared by a
// sign-out if it is `offline`. Rows are still inserted in that form. From that level on, an "upgrade" then removes these
// three exceptions from the row itself, so that both levels share the other statements.
#pragma once

#include "store/signin/apps.h"
#include "wire/session_end_change.h"

#define LOGOUTS_MOST    400                       // rows for each account and application
#define LOGOUT_OPEN_MS  (400 * INT64_C(86400000)) // the elapsed time for which a row lasts without an upgrade
#define LOGOUT_RETRY_MS (7 * INT64_C(86400000))   // the elapsed time for which a due row is retried

struct logout_counts {
    unsigned open, due;
};

struct app_session { // one row
    struct uuid account, app, sid;
    bool due, offline;
    int64_t at_ms;
};

// Counts the rows of an account, which may have been deleted, for one application. Returns 0 or -1.
int store_logouts_of(struct store *store, const struct uuid *account, const struct uuid *app,
                     struct logout_counts *counts, struct err *err);
// These functions return 1 if there is such a row, 0 if not, and -1 on error.
int store_has_open_logouts(struct store *store, const struct logout_selection *selection, struct err *err);
int store_has_logouts(struct store *store, struct err *err);
// Advances *session to the next row. A zeroed *session yields the first row.
int store_next_app_session(struct store *store, struct app_session *session, struct err *err);
// Looks for a due row with the same account, application and `sid`.
int store_logout_is_pending(struct store *store, const struct app_session *session, struct err *err);

// --- while a change is applied; each returns 0 or -1 ---------------------------------------------------------

// Call it before the changes of each batch. With `upgrades`, it also upgrades some of the oldest rows.
int store_choose_logout_rules(struct store *store, bool upgrades, struct err *err);
// Adds or renews the row of the grant in a GRANT_ADD or GRANT_REFRESH.
int logouts_record(struct store *store, const struct change *change, const struct app *app,
                   const struct account *account, struct err *err);
int logouts_mark(struct store *store, const struct change *change, struct logout_selection selection,
                 struct err *err);
// Call it for each end in a SESSIONS_MERGE, except those of END_ONE.
int logouts_follow_merge(struct store *store, const struct change *change, const struct session_end *end,
                         struct err *err);
// Call it before the account's sessions and grants lose the `removed` factors (FACTOR_...).
int logouts_follow_factors(struct store *store, const struct change *change, uint64_t account,
                           unsigned removed, struct err *err);
// Call it before a SETTING_PUT stores its value.
int logouts_follow_setting(struct store *store, const struct change *change, struct err *err);
// Call these after the account has left a group, after a GROUP_DELETE, and after an application has changed or gone.
int logouts_follow_member(struct store *store, const struct change *change, const struct account *account,
                          struct err *err);
int logouts_follow_group(struct store *store, const struct change *change, struct err *err);
int logouts_follow_app(struct store *store, const struct change *change, const struct app *before,
                       struct err *err);

// Removes open rows that have expired by `elapsed_ms`. Returns 1 if the table had rows, 0 if not, and -1 on error.
int logouts_age(struct store *store, int64_t elapsed_ms, struct err *err);
