// Follows each invitation until the mail server has accepted it, also across restarts.
//
//   request ──► record ──► link ──► mailer ──► sent: the record is removed
//                           ▲          ├─────► failed: the link is ended, and the record keeps the error
//                           └──────────┴────── restart or rename: a new link replaces the old link
//
// The record is local to the node (invitation_file.h) and grants nothing. Only the link in the database does, so every
// event that ends a link (store/signin/links.c) also cancels its e-mail. Because a failure ends the link, any node can
// tell from the database alone whether a user still needs an invitation.
//
// The first worker thread replaces and ends the links.
#pragma once

#include "notify/mailer.h"
#include "store/store.h"

struct http_worker;
struct invitations;

// --- on the main thread, while the worker threads do not run ----------------------------------------------
// Loads the records. The worker resumes their invitations when its thread starts.
struct invitations *invitations_open(struct http_worker *worker, struct err *err);
void invitations_stop(struct invitations *invitations);  // Call it after mailer_stop. Accepts NULL.
void invitations_close(struct invitations *invitations); // Call it after worker_close. Accepts NULL.

// --- on any worker thread ---------------------------------------------------------------------------------
// Records an invitation before its link is proposed. Freeing the e-mail then updates the record according to its `fate`.
int invitations_track(struct invitations *invitations, struct outgoing_email *email,
                      const struct account *account, const struct uuid *link, struct err *err);
// Notes that the link of the e-mail is stored. It ignores an e-mail that is not tracked.
void invitations_confirm(struct outgoing_email *email);
// Returns 1 if the account has a valid link from an admin, mailed or not, 0 if it has none, and -1 on error.
int invitation_exists(struct store *store, const struct uuid *account, struct err *err);

struct unsent_invitation {
    const struct account *account;
    int64_t requested_ms;
    const char *error; // NULL while the invitation waits
};
// Examines at most `limit` records from *cursor on, and calls back for those that still matter. Returns 1 and advances
// *cursor if more records follow, 0 at the end, and -1 on error.
int invitations_list(struct invitations *invitations, struct store *store, uint64_t *cursor, unsigned limit,
                     void (*each)(const struct unsent_invitation *unsent, void *context), void *context,
                     struct err *err);
