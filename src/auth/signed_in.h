// Who is signed in by the secret of a session: of the roll (store/directory.h), and of this server alone, where the roll could not
// be written. Those end with it. Any thread.
#pragma once

#include "store/directory.h"

#define SIGNED_IN_MS        (12u * 3600 * 1000)
#define SIGNED_IN_KEEP_MS   (30u * 24 * 3600 * 1000) // on a device of one's own
#define SIGNED_IN_LINK_MS   (7u * 24 * 3600 * 1000)  // to set a password by a link
#define SIGNED_IN_HELD      4096u                    // here alone, of all accounts: one more ends the oldest
#define SIGNED_IN_RECENT_MS 600000 // For this long after sign-in, the cookie alone can change the password.

struct signed_in;
struct signed_in *signed_in_open(void); // NULL: memory is out
void signed_in_close(struct signed_in *all);

// Whose it is, looked up with `store`: of a browser, or a link. 1 found, 0 not there (any more), -1.
int signed_in_find(struct signed_in *all, struct store *store, const struct secret_digest *secret,
                   int64_t now_ms, struct stored_session *session, struct account *account, struct err *err);
// What the roll could not be told: that somebody has signed in (a SESSION_ADD), or out. -1: memory is out.
int signed_in_hold(struct signed_in *all, const struct change *change);
int signed_in_leave(struct signed_in *all, const struct secret_digest *secret, const struct uuid *account);

// Browsers by which an account is signed in: of the roll, then those that are held here. -1: the store failed.
int signed_in_each(struct signed_in *all, struct store *store, const struct uuid *account, int64_t now_ms,
                   bool (*each)(const struct stored_session *session, void *context), void *context,
                   struct err *err);
// Ends those that are held here: the one of that id, or (NULL) all but `spared`. False: there was none.
bool signed_in_end(struct signed_in *all, const struct uuid *account, const struct uuid *id,
                   const struct uuid *spared);
