// Looks up browser sessions and password reset links by their secret token. Sessions are normally stored in
// the account database (store/directory/directory.h). When the database cannot be written, this module holds them in
// memory instead; such a session is valid only on this server, is never extended, and ends when the server
// stops. These functions may be called on any thread.
#pragma once

#include "store/signin/lifetimes.h"

#define SIGNED_IN_LINK_MS   (7u * 24 * 3600 * 1000) // lifetime of a password reset link
#define SIGNED_IN_HELD      4096u                   // in-memory sessions and sign-outs in total
#define SIGNED_IN_RECENT_MS 600000 // For this long after sign-in, the cookie alone can change the password.

struct signed_in;
struct signed_in *signed_in_open(void); // Returns NULL if out of memory.
void signed_in_close(struct signed_in *all);
// Reads the unwritten sign-outs of the last run from DIRECTORY/sign_outs, and keeps that file current from now on. The
// file's space is reserved in advance. Call it once, before any other use. Returns -1 if out of memory.
int signed_in_load(struct signed_in *all, const char *directory);

// Finds the session or reset link with this token digest, and its account, in memory or through `store`.
// Returns 1 if found, 0 if it does not exist or has ended, and -1 on error.
int signed_in_find(struct signed_in *all, struct store *store, const struct secret_digest *secret,
                   int64_t now_ms, struct stored_session *session, struct account *account, struct err *err);
// Records in memory a sign-in (SESSION_ADD) or sign-out that could not be written to the database. Returns -1
// if out of memory. `enabled` is that field of the account that was authenticated.
int signed_in_hold(struct signed_in *all, const struct change *change, uint64_t enabled, int64_t lasts_ms);
int signed_in_leave(struct signed_in *all, const struct secret_digest *secret,
                    const struct stored_session *session);
// Returns whether signed_in_leave has recorded a sign-out of the session with this ID.
bool signed_in_has_left(struct signed_in *all, const struct uuid *id);
// Counts the calls of signed_in_leave, so that a cache notices them. It takes no lock.
uint64_t signed_in_sign_outs(struct signed_in *all);
// Returns whether such a sign-out still has to be written to the database.
bool signed_in_has_unwritten(struct signed_in *all);
// Gets the session ID of an unwritten sign-out. The caller writes it and then calls signed_in_finish_write. Returns
// false if there is none, during another such write, and for a second after a failed write.
bool signed_in_begin_write(struct signed_in *all, struct uuid *id);
void signed_in_finish_write(struct signed_in *all, const struct uuid *id, bool written);
// Shortens the in-memory sessions that exceed the settings in `store`, which must hold no older snapshot.
void signed_in_shorten(struct signed_in *all, struct store *store);
bool signed_in_is_empty(struct signed_in *all); // Returns whether nothing is held in memory.

// Lists an account's browser sessions: first those in the database, then those in memory. Returns -1 on a
// database error.
int signed_in_each(struct signed_in *all, struct store *store, const struct uuid *account, int64_t now_ms,
                   bool (*each)(const struct stored_session *session, void *context), void *context,
                   struct err *err);
// Ends the account's in-memory session `id` or, if `id` is NULL, all of them except `spared`. Returns false
// if there was no such session.
bool signed_in_end(struct signed_in *all, const struct uuid *account, const struct uuid *id,
                   const struct uuid *spared);
