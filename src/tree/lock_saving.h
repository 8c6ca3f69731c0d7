// The functions of locks.c with which the owner saves and reloads locks (rule 10 of locks.h).
#pragma once

#include "tree/locks.h"

struct lock *locks_find(struct locks *locks, const char *fold); // NULL if the login has no lock

// Returns the oldest RECORDED lock that has a password but no hash. Returns NULL if there is none, or while that lock waits
// for its reservation, which decides its UUID.
struct lock *locks_unsaved(struct locks *locks);

// Records a lock that was saved before a restart. Returns NULL if the login is taken or memory runs out.
struct lock *locks_reload(struct locks *locks, const struct login *login, const struct lock_account *account,
                          uint64_t now_ms);
// Reports that `secret` matches the hash of a reloaded lock. locks_login accepts that password from now on.
void locks_confirm(struct locks *locks, struct lock *lock, struct str secret);
// Reports that the password of a denial matches the hash of a reloaded lock. This removes the lock unless it is SETTLING.
void locks_cancel(struct locks *locks, struct lock *lock);
