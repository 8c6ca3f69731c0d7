// Conflicts: changes that this node accepted while other nodes continued without it in another generation
// (the cluster as it exists between two recoveries). When the node rejoins, it saves its old ("abandoned")
// account database:
//
//   DATA/cluster/abandoned-NUMBER/state.db     the whole abandoned database
//                                /journal      ID of the replicated log that the database followed
//                                /reason       why it was saved (saved.h); earlier releases wrote no reason
//                                /since        last revision up to which both sides may have the same changes; absent
//                                              if the database was too damaged to open
//                                /shared       revision up to which they do; found once the cluster's database is here
//                                /merging      progress of the merge into the cluster's database (merge.h)
//                                /left         revisions of unmerged changes; if absent, all after `shared`
//
// NUMBER is the generation that the node left, or the next free number. The directory is deleted when all its
// changes have been merged; otherwise only an operator deletes it. A database that
// diverged from the majority within the same replicated log (recover_compare.h) is saved in the same way, as evidence.
// Only the last CONFLICTS_WRONG of those are kept, because a faulty disk would otherwise fill up.
#pragma once

#include "cluster/merge/saved.h"
#include "store/store.h"

#define CONFLICTS_WRONG 3

// Saves the database in `data` before it is replaced. With SAVED_REJOIN, its changes will be merged into the replacement.
int conflicts_keep(const char *home, const char *data, uint64_t number, uint64_t since,
                   enum saved_reason reason, struct err *err);
// Moves the files of a closed database that cannot be read. `identity` is the ID of the node's replicated log.
int conflicts_keep_damaged(const char *home, const char *data, uint64_t number, const char *identity,
                           struct err *err);
// Finds and records the last revision that the cluster's database shares with this node's saved old database.
// Call it after the cluster's database has been installed. `since` is the upper bound to assume if the saved
// database has no `since` file. Sets `path` to the saved database (empty if there is none) and *count to the
// number of its changes after the shared revision.
int conflicts_note(const char *home, uint64_t since, char path[CONFLICTS_PATH], uint64_t *count,
                   struct err *err);

// Progress of merging a node's saved old ("abandoned") database into the cluster's database.
struct merging {
    char path[CONFLICTS_PATH];
    uint64_t shared, at; // all changes up to revision `at` are merged, except those in `left`
    uint64_t *left;      // revisions of the changes that could not be merged
    size_t left_count;
};
// Loads an unfinished merge. Returns 1 if there is one, 0 if not, and -1 if out of memory.
int merging_find(const char *home, struct merging *merging);
int merging_leave(struct merging *merging, uint64_t clock); // returns -1 if out of memory
// Saves the progress of a merge to disk. `over` means that the merge is finished.
int merging_keep(const struct merging *merging, bool over, struct err *err);
void merging_free(struct merging *merging);

struct conflict_side {
    bool there;
    struct account account; // set if the change concerns an account
    struct setting setting; // set, with its value, if the change concerns a setting
};
struct conflict {
    const struct logged *logged;
    struct conflict_side had, has;
    // `had` is the object's last state on this node, and `has` is its state in the cluster's
    // database. For groups and group memberships only `there` (whether it exists) is set. Both are
    // empty for all other families.
};
// Calls `each` for every conflict, oldest first, until it returns false. `home` is DATA/cluster. Sets *epoch
// to the epoch of the reported revisions.
int conflicts_read(const char *home, bool (*each)(const struct conflict *conflict, void *context),
                   void *context, uint64_t *epoch, struct err *err);
