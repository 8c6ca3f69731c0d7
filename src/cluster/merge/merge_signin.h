// Merges applications, credentials and key withdrawals. The rules of merge.h apply, and in addition:
//
//  1. Deleting an application or a credential, using a recovery code, replacing a client secret and withdrawing
//     a key are restrictions, and apply if either side made them. If both sides replaced a secret, the cluster's
//     secret stays.
//  2. New keys and grants are not merged, and neither is the release of a reserved login.
//  3. A credential is not merged if the other side gave its account a new password, or deleted its application.
//  4. If a password reset on the abandoned side has left a passkey suspended, the merge suspends all passkeys of
//     that account.
//  5. An account's SSH key has the same ID whenever it is added. A removal on one side wins even if the other
//     side added the key, or removed it and added it again.
//  6. If both sides changed an application's settings, it has APP_GROUPS_FROM_RULES if either side has that flag.
//     It keeps only the rooms that both sides allow.
//  7. If the cluster cannot store a limit to rooms, the application loses APP_STREAM instead.
#pragma once

#include "cluster/merge/merge.h"

// Like merge_advise, for one family each. `change` must be zeroed.
int merge_advise_app(const struct merge *merge, const struct logged *logged, struct change *change,
                     struct buf *value, struct err *err);
int merge_advise_keys(const struct merge *merge, const struct logged *logged, struct change *change,
                      struct err *err);
int merge_advise_credential(const struct merge *merge, const struct logged *logged, struct change *change,
                            struct buf *value, struct err *err);
// Adjusts the advice for a change of an account, so that a new password removes the same credentials as it did
// in the abandoned database. Returns the new advice, or -1.
int merge_adjust_account(const struct merge *merge, const struct logged *logged, int advice,
                         struct change *change, struct buf *value, struct err *err);
// Adds the users that an admin token acts for to the change that merges the token. Returns -1 on error.
int merge_token_users(const struct merge *merge, struct change *change, struct err *err);

// Returns 1 if the cluster has given the account's login or verified address to another account since the split, and
// would therefore refuse the whole account. Returns 0 if not, or -1.
int merge_is_displaced(const struct merge *merge, const struct account *had, struct err *err);
