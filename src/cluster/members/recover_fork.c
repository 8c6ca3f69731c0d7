// The fork: the position in the old replicated log from which an automatic recovery (--survive) continued. The
// survivor keeps it in DATA/cluster/fork.json and serves it to returning nodes. See recover.h.
//
//   {"from":OLD_LOG,"to":NEW_LOG,"slots":[{"member":ID,"slot":0,"version":17},...]}
//
// The position consists of slot versions (store/journal.h), because etcd's write-ahead log has no revisions.
#include "cluster/members/member_private.h"

#include "base/atomic_file.h"
#include "cluster/log/order.h"
#include "wire/json_writer.h"
#include "wire/value.h"

#include <stdio.h>
#include <string.h>

#define FORK_PATH "%s/fork.json"
#define FORK_MS   2000u
#define SLOTS_MAX 512u // The database also keeps the slots of removed nodes.

static void put_slot(void *json, const struct store_slot *slot) {
    json_begin_object(json, NULL);
    json_put_text(json, "member", slot->member);
    json_put_int(json, "slot", slot->slot);
    json_put_int(json, "version", (int64_t)slot->version);
    json_end_object(json);
}

int member_save_fork(const struct member *member, const char *journal, struct err *err) {
    char path[MEMBER_PATH];
    struct buf text = {0};
    struct store *store = store_open_reader(member->data, err);
    if (store == NULL) return -1;
    struct json_writer json = json_begin(&text);
    json_put_text(&json, "from", member->state.journal);
    json_put_text(&json, "to", journal);
    json_begin_array(&json, "slots");
    int rc = store_slots(store, put_slot, &json, err);
    json_end_array(&json);
    if (json_end(&json) != 0) rc = err_set(err, ERR_MEMORY, "out of memory");
    (void)snprintf(path, sizeof path, FORK_PATH, member->home);
    if (rc == 0) rc = atomic_file_write(path, 0600, buf_str(&text), err);
    store_close(store);
    buf_free(&text);
    return rc;
}

int member_host_fork(const struct member *member, struct buf *out) {
    char path[MEMBER_PATH];
    (void)snprintf(path, sizeof path, FORK_PATH, member->home);
    return atomic_file_read(path, false, out, NULL);
}

static bool read_slot(const struct value *object, struct store_slot *slot) {
    uint64_t number;
    if (!text_parse_u64(value_member_text(object, "slot"), &number)) return false;
    slot->slot = (unsigned)number;
    return str_copy(value_member_text(object, "member"), slot->member, sizeof slot->member) &&
           text_parse_u64(value_member_text(object, "version"), &slot->version);
}

static bool ends_at(const struct member *member, const struct value *list) {
    struct store_slot slots[SLOTS_MAX];
    struct value_walk walk = value_walk(list);
    char directory[MEMBER_PATH];
    size_t count = 0;
    for (const struct value *one; (one = value_next(&walk)) != NULL; count++)
        if (count == SLOTS_MAX || !read_slot(one, &slots[count])) return false;
    (void)snprintf(directory, sizeof directory, "%s/etcd", member->home);
    struct store *store = store_open_reader(member->data, NULL);
    bool ends = store != NULL && order_remains_end_at(order_read_wal, directory, store, slots, count);
    store_close(store);
    return ends;
}

bool member_is_covered_by(struct member *member, const char *address, const char *journal) {
    struct member_papers papers = member_papers(member);
    struct buf response = {0};
    struct err err;
    struct member_get get = {
        .path = MEMBER_FORK_ROUTE, .most = ATOMIC_FILE_MAX, .patience_ms = FORK_MS, .response = &response};
    int rc = member_client_get(address, &papers, &get, &err);
    const struct value *fork =
        rc == 0 && get.status == 200 ? value_read(member->parser, buf_str(&response), &err) : NULL;
    bool covered = str_equal_text(value_member_text(fork, "from"), member->state.journal) &&
                   str_equal_text(value_member_text(fork, "to"), journal) &&
                   ends_at(member, value_member(fork, "slots"));
    parser_forget(member->parser);
    buf_free(&response);
    return covered;
}
