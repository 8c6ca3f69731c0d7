// Detects diverged account databases. A flagged batch in the replicated log marks the point ("moment") at
// which the nodes compare them. Each node digests its database as of that batch and reports the digest
// (member_roster.h). The verdict depends on the cluster state in etcd alone, so all nodes reach the same one.
//
//   coordinator's batch ──► each replica keeps a read snapshot ──► a thread digests it ──► at/ID ──► rolls_judge
//
// Rules:
//  1. Only digests with the same comparison point and schema are compared.
//  2. A majority means a majority of all nodes, whether or not they are online.
//  3. If a majority has the same digest, a node with a different digest or an unreadable database has
//     diverged.
//  4. Without such a majority the wrong node cannot be identified. That is reported only after all online
//     nodes have sent their digests.
//  5. A comparison runs every COMPARE_MS, and soon if a node has had none since it started or installed a
//     snapshot. A new coordinator continues that schedule, because all clients may be reconnecting just then.
//  6. A node whose database is corrupted needs no verdict, because it may be unable to apply the flagged batch. It
//     installs a snapshot that is at least as recent as its database, and keeps its database if it cannot get one.
#pragma once

#include "cluster/members/member_roster.h"

#define COMPARE_MS         600000u
#define COMPARE_SOON_MS    5000u
#define ROLLS_UNREADABLE   "unreadable" // reported instead of a digest
#define ROLLS_DIGEST_BYTES ((ROSTER_DIGEST - 1) / 2)

enum rolls_stand {
    ROLLS_OPEN,  // no verdict yet
    ROLLS_SAME,  // the node agrees with the majority
    ROLLS_APART, // a majority agrees, and the node differs from it
    ROLLS_SPLIT, // some nodes differ, and no majority agrees
};
// Returns whether the database of the node at index `member` agrees with the majority. `there` flags the
// online nodes, indexed like roster->members.
enum rolls_stand rolls_judge(const struct roster *roster, const bool *there, size_t member);
// Returns the index of a node whose digest differs from that of `member`, or roster->count if there is none.
size_t rolls_other(const struct roster *roster, size_t member);
// Returns true if the nodes' databases should be compared again, `since_ms` after the last comparison.
bool rolls_due(const struct roster *roster, const bool *there, uint64_t since_ms);

// --- this node's part in the comparison --------------------------------------------------------------------

struct image_minimum;
struct member;
struct proposer;
// Does one step of comparing the nodes' databases. Call it in each iteration of the cluster thread with
// quorum.
void member_check_roll(struct member *member, struct proposer *proposer, uint64_t now_ms);
struct roster_roll member_roll(const struct member *member); // this node's database digest, for its status
// Returns true from when this node has given up its diverged database until a snapshot has replaced it.
bool member_has_diverged(const struct member *member);
// Returns true if a snapshot may be downloaded from the node at `address`. Sets *minimum to the
// revisions that the snapshot must have, which are normally the local ones.
bool member_may_take_from(const struct member *member, struct proposer *proposer, const char *address,
                          struct image_minimum *minimum);
void member_end_roll(struct member *member); // stops the digest thread
