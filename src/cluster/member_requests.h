// What a member does for others: its thread's part of it (member_requests.c). Loops call what stands in member.h.
#pragma once

#include "base/buf.h"
#include "cluster/member_roster.h"

struct member;
struct member_view;
struct member_write;

void member_write_free(struct member_write *one);
void member_write_noted(struct member *member);                // to etcd
uint64_t member_holds(struct member *member, uint64_t now_ms); // for an image; 0: nothing

// --- join tokens --------------------------------------------------------------------------------------------
int member_write_token(struct member *member, const struct member_view *view, unsigned uses, struct buf *text,
                       struct err *err);
// When they end, by our own clock: etcd grants a lease anew whenever it has another leader.
struct token_times {
    struct {
        char print[ROSTER_PRINT];
        uint64_t end_ms;
    } tokens[ROSTER_TOKENS]; // as roster.tokens
    size_t count;
};
void member_time_tokens(struct member *member, const struct roster *roster, uint64_t now_ms);
void member_tend_tokens(struct member *member, uint64_t now_ms); // the coordinator's: those that are over go
