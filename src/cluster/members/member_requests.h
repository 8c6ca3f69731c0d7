// The cluster thread's part of serving requests (member_requests.c). Event loops use member.h instead.
#pragma once

#include "base/buf.h"
#include "cluster/members/member_roster.h"

struct member;
struct member_view;
struct member_write;

void member_write_free(struct member_write *one);
void member_write_noted(struct member *member); // sends the queued writes to etcd
// Returns the log revision after which entries must be kept for a node that downloads a snapshot, or 0.
uint64_t member_holds(struct member *member, uint64_t now_ms);

// --- join tokens --------------------------------------------------------------------------------------------
int member_write_token(struct member *member, const struct member_view *view, unsigned uses, struct buf *text,
                       struct err *err);
// Expiry times of the join tokens, by the local clock. etcd leases alone are not enough, because etcd renews
// them on every leader change.
struct token_times {
    struct {
        char print[ROSTER_PRINT];
        uint64_t end_ms;
    } tokens[ROSTER_TOKENS]; // indexed like roster.tokens
    size_t count;
};
void member_time_tokens(struct member *member, const struct roster *roster, uint64_t now_ms);
void member_tend_tokens(struct member *member, uint64_t now_ms); // coordinator only: deletes expired tokens
// Deletes the snapshot files, which later deletions would not reach. They must not be in use.
void member_remove_snapshots(const struct member *member);
