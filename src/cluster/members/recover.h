// Recovery after the loss of quorum, and rejoining afterwards. Cluster thread only.
#pragma once

#include "base/err.h"
#include "store/journal.h"

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct holdings;
struct member;
struct outlook;
struct proposer;
struct standing;
struct token;
struct value;

// --- continuing without the other nodes (recover.c) --------------------------------------------------------
// Call this in each iteration of the cluster thread without quorum. It continues recovering the cluster, or
// joining a cluster that continued without this node.
void member_renew(struct member *member, struct proposer *proposer, uint64_t now_ms);
// Handles a request for the last node to leave. It runs as a single server from its next start. Returns false
// if the node stays.
bool member_end(struct member *member, struct proposer *proposer);
// After an automatic recovery (--survive), looks for another running part of the cluster that takes
// precedence (recover_decide.h), and tries to join it. Returns true if it found one.
bool member_give_way(struct member *member, struct proposer *proposer, uint64_t now_ms);

// --- where to recover (recover_advice.c) -------------------------------------------------------------------
// Updates member->holdings, which the other nodes request. It reads etcd's log only if that or the database has changed.
void member_read_holdings(struct member *member, struct proposer *proposer);
// These convert the field "holdings" of a status response, and any thread may call them. `object` may be NULL.
int holdings_write(const struct holdings *holdings, struct buf *out);
void holdings_read(const struct value *object, struct holdings *holdings);
// Publishes the responses of the other nodes and their verdict: as the remedy in the status, and as member->refusal.
void member_advise(struct member *member, const struct standing *others, size_t count,
                   const struct outlook *outlook, uint64_t now_ms);

// --- merging changes that only this node accepted (recover_merge.c) ----------------------------------------
void member_merge(struct member *member, struct proposer *proposer); // does one step per iteration
void member_merge_end(struct member *member); // ends the merge; no write result may arrive afterwards

// --- where an automatic recovery left the old log (recover_fork.c) -----------------------------------------
// Saves the database's position in its current log, before this node begins the log `journal`.
int member_save_fork(const struct member *member, const char *journal, struct err *err);
// Returns true if the node at `address` began its log `journal` with every write that this node has. The local etcd
// must be stopped. Returns false if that is unknown.
bool member_is_covered_by(struct member *member, const char *address, const char *journal);

// --- checking whether this node may rejoin with its data (recover_rejoin.c) --------------------------------
// Call this before starting etcd. `before` is the node's previous address. Returns -1 if the node is running
// elsewhere or its cluster was replaced by a new one; `err` gives the address. It also detects whether a
// recovery on other nodes has made the local etcd obsolete.
int member_may_return(struct member *member, const char *before, struct err *err);
// Checks whether a second process runs as this node. Call it in each iteration of the cluster thread. Returns
// true if this node is stopping for that reason, or must not write its status report yet.
bool member_has_twin(struct member *member);

// A cluster that was bootstrapped from another cluster's database lists, in its certificates, one name for
// each log that the database followed before.
#define MEMBER_AFTER_SIZE 40
size_t member_names_before(const struct member *member, char names[STORE_JOURNALS_BEFORE][MEMBER_AFTER_SIZE]);
void member_name_after(const char *journal, char name[MEMBER_AFTER_SIZE]); // the name for one log
int member_check_cluster(const struct member *member, const struct token *token,
                         struct err *err); // fails if the token belongs to another cluster
// Logs how to join the new cluster at `address`, and returns -1.
int member_refuse_old(const struct member *member, const char *address, struct err *err);
void member_stop(struct member *member, const struct err *err); // stops the server; its data is unchanged
