// What a member does when the others are lost, or were. The member's thread.
#pragma once

#include "base/err.h"
#include "store/journal.h"

#include <stdbool.h>
#include <stddef.h>

struct member_client;
struct member;
struct proposer;
struct token;

// --- going on without them (recover.c) ------------------------------------------------------------------------
// What a turn does when no majority answers, and what was begun then.
void member_renew(struct member *member, struct proposer *proposer, uint64_t now_ms);
// When the last member was asked to leave: it is a server by itself from the next start on. False: it stays.
bool member_end(struct member *member, struct proposer *proposer);
// In a generation that a member has founded by itself: whether it is left, for one that goes before it.
bool member_give_way(struct member *member, struct proposer *proposer, uint64_t now_ms);

// --- what was accepted here alone comes into their roll (recover_merge.c) -------------------------------------
void member_merge(struct member *member, struct proposer *proposer); // a part of it, in each turn
void member_merge_end(struct member *member);                        // no answer comes any more

// --- whether it may come back with what it has (recover_rejoin.c) ----------------------------------------------
// Before it touches etcd. `before`: where it was last. -1: it runs elsewhere, or its cluster was founded anew; `err` says
// where. Finds out whether our etcd is surpassed.
int member_may_return(struct member *member, const char *before, struct err *err);
bool member_has_twin(struct member *member); // in each turn: then it stops, or tells the others nothing yet

// A cluster that was founded with the roll of another one shows which journals the roll had followed: one name for each.
#define MEMBER_AFTER_SIZE 40
size_t member_names_before(const struct member *member, char names[STORE_JOURNALS_BEFORE][MEMBER_AFTER_SIZE]);
bool member_is_anew(const struct member *member,
                    struct member_client *ask); // whom `ask` could not ask is of such a cluster
int member_check_cluster(const struct member *member, const struct token *token,
                         struct err *err); // it is of this one
int member_refuse_old(const struct member *member, const char *address,
                      struct err *err);                         // -1: that one is elsewhere now
void member_stop(struct member *member, const struct err *err); // without a change to what it has
