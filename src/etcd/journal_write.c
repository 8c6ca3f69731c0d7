// Appends a batch of changes to the replicated log by writing the next version of one of this node's etcd
// keys (a slot). The write succeeds only if the key is at the preceding version and etcd holds this cluster's
// log.
#include "base/clock.h"
#include "etcd/journal_private.h"
#include "etcd/txn.h"

#include <assert.h>
#include <stdio.h>

static void slot_key(const struct etcd_journal *journal, const struct journal_slot *slot, char key[32]) {
    snprintf(key, 32, "log/%s/%u", journal->member, slot->number);
}

static void answer(struct etcd_journal *journal, struct journal_slot *slot, enum journal_event_kind kind,
                   const char *why) {
    struct journal_event event = {.kind = kind, .slot = slot->number, .version = slot->version};
    slot->asks = false;
    str_copy(str_of(why), WORDS(&event));
    journal_tell(journal, &event, 0);
}

void slot_write(struct etcd_journal *journal, struct journal_slot *slot, const struct slot_wanted *wish) {
    struct proto txn = rpc_question(&slot->rpc);
    struct err err = {ERR_MEMORY, "out of memory"};
    char key[32];
    slot_key(journal, slot, key);
    slot->version = wish->version;
    txn_if_number(&txn, TXN_VERSION, key, wish->version - 1);
    txn_if_value(&txn, IDENTITY_KEY, journal->identity);
    txn_put(&txn, key, wish->bytes, 0);
    txn_look(&txn, TXN_ELSE, key, false);
    txn_look(&txn, TXN_ELSE, IDENTITY_KEY, false);
    slot->asks = true;
    slot->deadline = clock_monotonic_ms() + wish->patience_ms;
    if (rpc_aim(&slot->rpc, &journal->place, journal->write_url, &err) != 0 ||
        rpc_begin(&slot->rpc, &txn, "KV/Txn", RPC_LED, wish->patience_ms, &err) != 0 ||
        http2_add(journal->exchanges, &slot->rpc.http) != 0)
        answer(journal, slot, JOURNAL_REFUSED, err.text);
}

// What etcd returns when a write's conditions fail: the current state of the key to be written (the slot),
// and the ID of the log that etcd holds.
struct found {
    struct journal_event event;
    struct str identity;
};

static void look(void *context, const struct etcd_pair *pair) {
    struct found *found = context;
    if (str_equal_text(pair->key, IDENTITY_KEY)) {
        found->identity = pair->value;
    } else {
        found->event.version = pair->version;
        found->event.bytes = pair->value;
    }
}

static void read_answer(struct etcd_journal *journal, struct journal_slot *slot) {
    struct found found = {.event = {.kind = JOURNAL_PASSED, .slot = slot->number}};
    struct txn_answer txn;
    struct str message;
    if (rpc_next(&slot->rpc, &message) != 1 || txn_read(message, &txn, look, &found) != 0) {
        answer(journal, slot, JOURNAL_UNSURE, "malformed response from etcd");
    } else if (txn.done) {
        const struct journal_event written = {.kind = JOURNAL_WRITTEN,
                                              .slot = slot->number,
                                              .version = slot->version,
                                              .revision = txn.revision};
        slot->asks = false;
        journal_tell(journal, &written, 0);
    } else if (!str_equal_text(found.identity, journal->identity)) {
        const char *why = "this etcd holds the replicated log of another cluster";
        slot->asks = false;
        if (journal_foreign(journal, why)) return;
        journal->write_url = rpc_next_url(&journal->place, journal->write_url);
        answer(journal, slot, JOURNAL_REFUSED, why);
    } else {
        slot->asks = false;
        journal_tell(journal, &found.event, 0);
    }
}

void slot_done(struct etcd_journal *journal, struct journal_slot *slot, enum http_fault fault) {
    struct err err;
    if (rpc_end(&slot->rpc, fault, &err) == 0) {
        read_answer(journal, slot);
        return;
    }
    bool nothing =
        err.code == ERR_BUSY || err.code == ERR_INVALID || err.code == ERR_MEMORY || err.code == ERR_STORAGE;
    journal->write_url = rpc_next_url(&journal->place, journal->write_url);
    answer(journal, slot, nothing ? JOURNAL_REFUSED : JOURNAL_UNSURE, err.text);
}

void slot_give_up(struct etcd_journal *journal, struct journal_slot *slot, const char *why) {
    bool sent = rpc_was_sent(&slot->rpc);
    http2_drop(journal->exchanges, &slot->rpc.http);
    journal->write_url = rpc_next_url(&journal->place, journal->write_url);
    answer(journal, slot, sent ? JOURNAL_UNSURE : JOURNAL_REFUSED,
           sent ? why : "cannot connect to etcd: timed out");
}
