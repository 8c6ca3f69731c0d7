// What a test needs to run an etcd as heraldd does: a folder, certificates of a cluster, ports.
#pragma once

#include "etcd/child.h"
#include "net/tls_authority.h"

#include "machine.h"

struct keep {
    struct machine machine; // its folder and socket; no process of its own
    char authority[128], certificate[128], key[128];
    char name[32], peer[32], client[32], cluster[512];
    struct child_settings settings;
    struct child *child;
    uint64_t ahead; // milliseconds of the child's clock before ours
};

// `secret`: that of the cluster. What `settings` say may be changed before keep_open.
static inline void keep_make(struct keep *keep, const char *secret, const char *name) {
    struct err err = {0};
    struct str local = STR("127.0.0.1");
    machine_make(&keep->machine);
    const char *root = keep->machine.scratch.root;
    struct tls_certificate *cluster = tls_authority_of_cluster(str_of(secret), &err);
    struct tls_certificate *own =
        cluster ? tls_member_papers(root, cluster, "00112233445566aa", &local, 1, &err) : NULL;
    if (!own) fail_msg("%s", err.text);
    tls_certificate_close(own);
    tls_certificate_close(cluster);
    snprintf(keep->authority, sizeof keep->authority, "%s/%s", root, TLS_AUTHORITY_FILE);
    snprintf(keep->certificate, sizeof keep->certificate, "%s/%s", root, TLS_NODE_FILE);
    snprintf(keep->key, sizeof keep->key, "%s/%s", root, TLS_NODE_KEY_FILE);
    snprintf(keep->name, sizeof keep->name, "%s", name);
    snprintf(keep->peer, sizeof keep->peer, "127.0.0.1:%u", free_port());
    snprintf(keep->client, sizeof keep->client, "127.0.0.1:%u", free_port());
    snprintf(keep->cluster, sizeof keep->cluster, "%s=https://%s", name, keep->peer);
    keep->settings = (struct child_settings){
        .program = machine_need(),
        .directory = root,
        .name = keep->name,
        .cluster = keep->cluster,
        .founding = true,
        .token = root,
        .peer = keep->peer,
        .client = keep->client,
        .authority = keep->authority,
        .certificate = keep->certificate,
        .key = keep->key,
        .heartbeat_ms = 50,
        .election_ms = 500,
        .quota = 1u << 30,
    };
}

static inline void keep_open(struct keep *keep) {
    struct err err = {0};
    keep->child = child_open(&keep->settings, &err);
    if (!keep->child) fail_msg("%s", err.text);
    (void)child_await_start(keep->child, clock_monotonic_ms());
}

static inline enum child_state keep_step(struct keep *keep) {
    return child_step(keep->child, clock_monotonic_ms() + keep->ahead);
}

// Steps until it is in that state.
static inline void keep_until(struct keep *keep, enum child_state state) {
    for (struct soon then = soon(); keep_step(keep) != state;) soon_wait(then, child_why(keep->child));
}

// The time has come when it is started again.
static inline void keep_again(struct keep *keep) {
    keep->ahead += 20000;
    (void)keep_step(keep);
    assert_int_equal(child_await_start(keep->child, clock_monotonic_ms() + keep->ahead), CHILD_RUNS);
}

// Steps until it answers and has a leader.
static inline void keep_ready(struct keep *keep) {
    struct etcd *etcd = etcd_open(&keep->machine.place, NULL);
    struct etcd_state state = {0};
    for (struct soon ready = soon(); etcd_status(etcd, &state, NULL) != 0 || state.leader == 0;) {
        if (keep_step(keep) != CHILD_RUNS) fail_msg("%s", child_why(keep->child));
        soon_wait(ready, "etcd answers");
    }
    etcd_close(etcd);
}
