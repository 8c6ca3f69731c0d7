// What the questions to etcd (etcd/etcd.h) have in common.
#pragma once

#include "etcd/rpc.h"

struct etcd {
    struct etcd_place place;
    struct rpc rpc;
    unsigned url; // the one that answers, or is to be tried next
    uint32_t patience_ms;
};

enum etcd_effect {
    READS,        // that it was asked changes nothing: it may always be asked again
    READS_HERE,   // the same, also of one that has no leader
    CHANGES,      // it may have happened when no answer comes
    CHANGES_HERE, // the same, also of one that has no leader
};

// Asks, and waits for the answer: one message, which lives until the next question. Where nobody answers, the next
// of its places is tried while there is time. -1: `err`, as etcd.h says.
int etcd_ask(struct etcd *etcd, const struct proto *question, const char *method, enum etcd_effect effect,
             struct str *answer, struct err *err);

int etcd_malformed(struct err *err); // -1: the answer is none of ours
