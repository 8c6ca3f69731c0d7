// Starting, restarting and removing a node. Cluster thread only. See member_private.h.
#pragma once

#include "base/err.h"
#include "cluster/members/local_etcd.h"

#include <stdbool.h>
#include <stdint.h>

struct member;
struct state;
struct store;

int member_start(struct member *member, struct err *err);
// Fails if the machine lacks this node's address, which the cluster would otherwise record (member_address.c).
int member_check_address(const struct member *member, struct err *err);
const char *member_etcd_series(const struct member *member); // the cluster's major.minor version of etcd
// Checks for a supported etcd executable. Once this node is in a cluster, etcd must have the cluster's minor version.
// It blocks, so call it only during startup.
int member_check_etcd(const struct member *member, struct err *err);
bool member_keep_state(struct member *member); // saves the cluster state to disk; true if it changed
// Deletes all cluster files except saved old databases (conflicts.h). Returns -1 if the server is still a
// node.
int member_forget(struct member *member, struct err *err);
void member_mark_left(struct member *member);         // prevents an automatic rejoin
void member_go(struct member *member);                // stops a removed node permanently
void member_remove_etcd(const struct member *member); // deletes etcd's data; it must be stopped
int member_make_papers(struct member *member, struct err *err);
void member_name_journal(struct state *state); // assigns a new random log ID
// Bootstraps a single-member etcd and creates in it the replicated log whose ID is in `state`.
int member_found_etcd(struct member *member, struct err *err);
// A replica_prepare callback. Makes the current database the starting point of the new replicated log, and
// starts a new epoch (history of revisions) if order_begin requires one.
int member_begin_journal(void *context, struct store *store, struct err *err);
int member_tell_founded(struct member *member, struct err *err); // writes and logs a join token
void member_pause(unsigned ms);                                  // sleeps for less than a second

// --- the node's own etcd (member_etcd.c) -------------------------------------------------------------------
// Applies an event of local_etcd.h, and connects to another etcd if necessary. Returns -1 if an action has failed.
int member_etcd_event(struct member *member, enum local_event event, struct err *err);
// Starts a new etcd if `founding`, and otherwise sends LOCAL_STARTS. It waits for the check of etcd's version.
int member_start_etcd(struct member *member, bool founding, struct err *err);
void member_retry_etcd(struct member *member); // LOCAL_RETRIES, and LOCAL_FAILS if etcd cannot start
void member_play_role(struct member *member);  // saves the roster, and follows this node's role in it
void member_tend_etcd(struct member *member, uint64_t now_ms); // supervises the process
bool member_has_etcd_log(const struct member *member);
bool member_uses_own_etcd(const struct member *member);
int member_place(struct member *member, struct err *err); // sets the etcd endpoints from the saved state
void member_connect(struct member *member);               // replaces the connection to etcd

// --- joining (member_join.c) -------------------------------------------------------------------------------
int member_join(struct member *member, struct err *err); // joins with the token, and downloads the database
// Asks the node at `address` to readmit this node after a recovery. `epoch` and `clock` are the position of
// this node's database. On success member->state holds the new state, which is not saved yet.
int member_ask_in_again(struct member *member, const char *address, uint64_t epoch, uint64_t clock,
                        struct err *err);

// The self-signed TLS key and certificate that clients see. All nodes use the same pair, so that a client
// that has pinned one node's key accepts the others. `name` is a field of the join response, and `file` is a
// file in the data directory.
#define MEMBER_SHOWN_COUNT 2
extern const struct member_shown {
    const char *name, *file;
    unsigned mode;
} member_shown[MEMBER_SHOWN_COUNT];

// --- downloading a database snapshot (member_image.c) ------------------------------------------------------
struct proposer;
void member_fetch_image(struct member *member, struct proposer *proposer);
// At startup, replaces a database that is missing, follows another log, or is too damaged to start with. Without a
// snapshot, a damaged database stays in place, and `err` reports the damage.
int member_first_image(struct member *member, struct err *err);
// Replaces the database with a snapshot from the cluster that this node rejoins after a recovery, and
// switches the proposer (the database writer) to that cluster's replicated log.
int member_take_over(struct member *member, struct proposer *proposer, struct err *err);
void member_tell_conflicts(struct member *member); // logs changes that only this node accepted
