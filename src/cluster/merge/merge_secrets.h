// Merges the revoked secrets (store/signin/revoked_secrets.h). A secret that either side has revoked stays revoked.
//
// The change log cannot decide this, because a site file can give one secret to different objects on the two sides. It
// also does not say whether a deletion kept its secret. Merged deletions therefore have `keeps_secret`, and this stage
// follows them. It revokes the cluster's token or webhook with such a secret, and gives an application an unknown one.
#pragma once

#include "cluster/merge/merge_messages.h"

// Works like message_merge_step. `had` is the abandoned database, and *position starts as zeros.
int merge_secrets_step(struct store *had, struct store *has, struct secret_digest *position, merge_emit *emit,
                       void *context, struct err *err);
