// Merges the connections to the upstream provider (store/directory/subjects.h). The rules of merge.h apply, and in
// addition:
//
//  1. Lapses and returns do not count as changes of an account, so they cause no conflict.
//  2. If both sides have the same connection, the later confirmation applies. The merge itself confirms nobody.
//  3. A lapse applies unless the other side has a later confirmation that is not overdue yet. An account that either
//     side has disabled for another reason neither lapses nor returns.
//  4. A disconnection is a restriction. It applies unless the cluster has changed that connection too.
//  5. A connection applies even if the cluster has changed the account. It is a conflict if the cluster has set a
//     password, made the user an admin, connected the account, or given the subject to another account.
//  6. A connection without a link is no new password for rule 3 of merge_signin.h, so app passwords and SSH keys stay.
#pragma once

#include "cluster/merge/merge.h"
#include "cluster/merge/merge_messages.h"
#include "store/directory/subjects.h"

// An account on one side. It is all zeros if that side lacks the account. Wipe it after use.
struct merge_person {
    struct account account; // By rule 1, `disabled` and `version` disregard lapses and returns.
    uint64_t stored_version;
    struct credential credential;
    struct stored_subject subject; // It is all zeros for a local account.
};

// `person` must be zeroed. Returns 1, 0 if the account does not exist, or -1.
int merge_read_person(const struct merge *merge, struct store *side, const struct uuid *uuid,
                      struct merge_person *person, struct err *err);

// Makes a CREATE or MODIFY give the account this subject, which it borrows. An empty subject disconnects.
void merge_set_subject(const struct stored_subject *subject, struct change *change);

// What the cluster can do about the connection that an account has on the abandoned side.
struct subject_plan {
    bool is_blocked; // The cluster would refuse that connection now, and with it the rest of the same change.
    // Rules 4 and 5: the subject to set even if the rest of the account is a conflict, or NULL.
    const struct stored_subject *subject;
};
// Returns 0 or -1.
int merge_plan_subject(const struct merge *merge, const struct merge_person *had,
                       const struct merge_person *has, struct subject_plan *plan, struct err *err);

// Applies rules 2 and 3, after the change log has been merged. It works like message_merge_step, and *position starts
// at 0. `period_ms` is the option provider_lapse.
int merge_confirmations_step(const struct merge *merge, uint64_t *position, int64_t now_ms, int64_t period_ms,
                             merge_emit *emit, void *context, struct err *err);
