// The etcd client: sending requests, and operations on keys and leases. state.c has membership and status.
#include "base/clock.h"
#include "etcd/etcd_request.h"
#include "etcd/txn.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

// Largest response, in bytes. It fits the latest batches of changes from all nodes of a large cluster.
#define ANSWER_MAX (64u << 20)
#define OPERATIONS 128 // etcd's limit on operations per transaction

struct etcd *etcd_open(const struct etcd_place *place, struct err *err) {
    struct etcd *etcd = calloc(1, sizeof *etcd);
    if (!etcd) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    rpc_init(&etcd->rpc, ANSWER_MAX);
    etcd->place = *place;
    etcd->url = rpc_next_url(place, ETCD_URLS_MAX - 1); // start with the first URL
    etcd->patience_ms = ETCD_PATIENCE_MS;
    return etcd;
}

void etcd_close(struct etcd *etcd) {
    if (!etcd) return;
    rpc_fini(&etcd->rpc);
    free(etcd);
}

void etcd_patience(struct etcd *etcd, uint32_t ms) {
    etcd->patience_ms = ms;
}

int etcd_malformed(struct err *err) {
    return err_set(err, ERR_UNKNOWN, "malformed response from etcd");
}

// --- sending a request -------------------------------------------------------------------------------------

static int ask_one(struct etcd *etcd, const struct proto *question, const char *method,
                   enum etcd_effect effect, uint32_t patience_ms, struct err *err) {
    bool led = effect == READS || effect == CHANGES;
    if (rpc_aim(&etcd->rpc, &etcd->place, etcd->url, err) != 0 ||
        rpc_begin(&etcd->rpc, question, method, led ? RPC_LED : RPC_ANY, patience_ms, err) != 0)
        return -1;
    // Wait slightly longer than etcd's own deadline, because its error is more informative than a local
    // timeout.
    if (rpc_end(&etcd->rpc, http2_perform(&etcd->rpc.http, patience_ms + 20), err) == 0) return 0;
    if (err->code == ERR_UNKNOWN && (effect == READS || effect == READS_HERE)) err->code = ERR_BUSY;
    return -1;
}

int etcd_ask(struct etcd *etcd, const struct proto *question, const char *method, enum etcd_effect effect,
             struct str *answer, struct err *err) {
    struct err why = {0};
    uint64_t now = clock_monotonic_ms(), end = now + etcd->patience_ms;
    for (unsigned first = etcd->url;; now = clock_monotonic_ms()) {
        if (ask_one(etcd, question, method, effect, (uint32_t)(end - now), &why) == 0) {
            if (rpc_next(&etcd->rpc, answer) == 1) return 0;
            return etcd_malformed(err);
        }
        if (why.code != ERR_BUSY && why.code != ERR_UNKNOWN) break;
        etcd->url = rpc_next_url(&etcd->place, etcd->url);
        if (why.code == ERR_UNKNOWN || etcd->url == first || clock_monotonic_ms() + 10 >= end) break;
    }
    return err_set(err, why.code, "%s", why.text);
}

// --- keys ---------------------------------------------------------------------------------------------------

int etcd_read(struct etcd *etcd, const char *const *prefixes, size_t count,
              void (*each)(void *context, const struct etcd_pair *pair), void *context, uint64_t *revision,
              struct err *err) {
    assert(count > 0 && count <= OPERATIONS);
    struct proto question = rpc_question(&etcd->rpc);
    struct txn_answer answer;
    struct str message;
    for (size_t i = 0; i < count; i++) txn_look(&question, TXN_THEN, prefixes[i], true);
    if (etcd_ask(etcd, &question, "KV/Txn", READS, &message, err) != 0) return -1;
    // Validate the whole response before the first callback.
    if (txn_read(message, &answer, NULL, NULL) != 0) return etcd_malformed(err);
    (void)txn_read(message, &answer, each, context);
    if (revision) *revision = answer.revision;
    etcd->term = answer.term;
    return 0;
}

uint64_t etcd_term(const struct etcd *etcd) {
    return etcd->term;
}

int etcd_commit(struct etcd *etcd, const struct etcd_guard *guards, size_t guard_count,
                const struct etcd_write *writes, size_t write_count, bool *done, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct txn_answer answer;
    struct str message;
    if (guard_count > OPERATIONS || write_count > OPERATIONS)
        return err_set(err, ERR_INVALID, "more than %d keys in one etcd transaction", OPERATIONS);
    for (size_t i = 0; i < guard_count; i++)
        txn_if_number(&question, TXN_MODIFIED, guards[i].key, guards[i].modified);
    for (size_t i = 0; i < write_count; i++) {
        if (writes[i].deletes)
            txn_delete(&question, writes[i].key);
        else
            txn_put(&question, writes[i].key, writes[i].value, writes[i].lease);
    }
    if (etcd_ask(etcd, &question, "KV/Txn", CHANGES, &message, err) != 0) return -1;
    if (txn_read(message, &answer, NULL, NULL) != 0) return etcd_malformed(err);
    *done = answer.done;
    return 0;
}

// --- leases -------------------------------------------------------------------------------------------------

int etcd_lease(struct etcd *etcd, int64_t seconds, int64_t *lease, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct proto_field field;
    struct str message;
    proto_number(&question, 1, (uint64_t)seconds);
    if (etcd_ask(etcd, &question, "Lease/LeaseGrant", CHANGES, &message, err) != 0) return -1;
    while (proto_next(&message, &field) > 0) {
        if (field.field != 2 || field.number == 0) continue;
        *lease = (int64_t)field.number;
        return 0;
    }
    return etcd_malformed(err);
}

int etcd_lease_keep(struct etcd *etcd, int64_t lease, bool *lost, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct proto_field field;
    struct str message;
    int more;
    proto_number(&question, 1, (uint64_t)lease);
    if (etcd_ask(etcd, &question, "Lease/LeaseKeepAlive", READS, &message, err) != 0) return -1;
    *lost = true; // the lease is lost unless the response has a positive TTL
    while ((more = proto_next(&message, &field)) > 0)
        if (field.field == 3 && (int64_t)field.number > 0) *lost = false;
    return more < 0 ? etcd_malformed(err) : 0;
}

int etcd_lease_end(struct etcd *etcd, int64_t lease, struct err *err) {
    struct proto question = rpc_question(&etcd->rpc);
    struct str message;
    struct err why;
    proto_number(&question, 1, (uint64_t)lease);
    if (etcd_ask(etcd, &question, "Lease/LeaseRevoke", CHANGES, &message, &why) == 0) return 0;
    return why.code == ERR_ABSENT ? 0 : err_set(err, why.code, "%s", why.text);
}
