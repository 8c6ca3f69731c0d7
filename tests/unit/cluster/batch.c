// What a batch says of itself: who can apply it, and in which form it is.
#include "../repetitions.h"
#include "../store/empty_database.h"
#include "cluster/log/order_replica.h"
#include "etcd/wal.h"
#include "wire/app.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

static void a_batch_of_a_later_level_is_told_from_a_damaged_one(void **state) {
    (void)state;
    struct batch batch = {0};
    struct batch_header header = {.level = BATCH_LEVEL, .number = 7}, read;
    struct str rest;
    assert_int_equal(batch_encode(&batch, &header), 0);
    assert_int_equal(batch_open(buf_str(&batch.bytes), &read, &rest), 0);
    assert_int_equal(read.number, 7);
    header.level++;
    assert_int_equal(batch_encode(&batch, &header), 0);
    assert_int_equal(batch_open(buf_str(&batch.bytes), &read, &rest), 1);
    assert_int_equal(batch_open((struct str){batch.bytes.data, 1}, &read, &rest), -1);
    buf_free(&batch.bytes);
}

static void only_a_batch_of_level_9_can_remove_rows(void **state) {
    (void)state;
    struct batch batch = {0};
    struct batch_header header = {.level = BATCH_REMOVALS, .removes = true}, read;
    struct str rest;
    assert_int_equal(batch_encode(&batch, &header), 0);
    assert_int_equal(batch_open(buf_str(&batch.bytes), &read, &rest), 0);
    assert_true(read.removes && !read.asks && !read.compares);
    header.level--;
    assert_int_equal(batch_encode(&batch, &header), 0);
    assert_int_equal(batch_open(buf_str(&batch.bytes), &read, &rest), -1);
    buf_free(&batch.bytes);
}

// --- forms --------------------------------------------------------------------------------------------------

enum { BARE, FULL, LATER }; // the last has what groups brought, in its own form

// Some change of that kind, all of whose fields are told apart.
static struct change some_change(enum change_kind kind, unsigned full) {
    struct change change = {.kind = kind, .at_ms = 0x0102030405, .sets = full ? 7 : 2, .lasts_ms = 0x0a0b};
    change.epoch = 0x11, change.clock = 0x12, change.credential = 0x13;
    memset(change.uuid.bytes, 0x21, sizeof change.uuid.bytes);
    memset(change.token.bytes, 0x22, sizeof change.token.bytes);
    memset(change.secret_key.bytes, 0x23, sizeof change.secret_key.bytes);
    strcpy(change.login.name, "A"), strcpy(change.login.fold, "a"), strcpy(change.name, "N");
    strcpy(change.created_from, "::1"), strcpy(change.setting, "s/k"), strcpy(change.server, "S");
    strcpy(change.label, "L"), change.value = str_of("value");
    if (full == LATER) {
        strcpy(change.email.text, "A@b"), strcpy(change.email.fold, "a@b");
        memset(change.person.bytes, 0x27, sizeof change.person.bytes);
        memset(change.member.bytes, 0x28, sizeof change.member.bytes);
        memset(change.speakers.bytes, 0x29, sizeof change.speakers.bytes);
        change.person_credential = 0x34, change.session = SESSION_BROWSER;
        change.machine = change.verified = change.is_admin = change.muted = true;
        change.sets = kind == CHANGE_MODIFY ? CHANGE_SETS_ACCOUNT : CHANGE_SETS_GROUP;
        return change;
    }
    if (full || kind == CHANGE_RENEW) strcpy(change.secret_hash, "$h");
    if (!full || change_is_silent(kind) || kind == CHANGE_EPOCH) return change;
    strcpy(change.request.key, "key");
    memset(change.request.scope.bytes, 0x24, sizeof change.request.scope.bytes);
    memset(change.request.fingerprint.bytes, 0x25, sizeof change.request.fingerprint.bytes);
    change.moved = kind == CHANGE_CREATE, change.created_ms = 0x31, change.modified_ms = 0x32;
    if (kind == CHANGE_TOKEN_ADD || kind == CHANGE_TOKEN_REVOKE) return change;
    memset(change.admin.bytes, 0x26, sizeof change.admin.bytes);
    change.expects = kind != CHANGE_CREATE && kind != CHANGE_RENEW, change.expected = 0x33;
    return change;
}

// Of a batch with one change, or of a change alone.
static void encode_some(struct buf *out, enum change_kind kind, unsigned full) {
    struct proposal proposal = {.change = some_change(kind ? kind : CHANGE_RELEASE, full)};
    struct batch batch = {.first = &proposal};
    struct batch_header header = {
        .level = 1, .number = 0x41, .elapsed_ms = 0x42, .durable = 0x43, .asks = full == FULL};
    memset(header.process, 0x44, sizeof header.process);
    assert_int_equal(kind ? change_encode(&proposal.change, &batch.bytes) : batch_encode(&batch, &header), 0);
    for (size_t i = 0; i < batch.bytes.len; i++)
        assert_int_equal(buf_printf(out, "%02x", (unsigned)(uint8_t)batch.bytes.data[i]), 0);
    buf_free(&batch.bytes);
}

// What members of all versions order and read. Who changes the bytes of a batch gives it the next BATCH_FORMAT, or its change
// the next CHANGE_VERSION or another kind, and adds what that one writes: a row that is here is never another one.
static const struct {
    enum change_kind kind; // 0: a batch
    unsigned full;
    const char *bytes;
} forms[] = {
    {0, false,
     "0101444444444444444444444444444444444100000000000000420000004300000000000000001e000000020a0005040302"
     "0100000021212121212121212121212121212121010061"},
    {0, true,
     "0101444444444444444444444444444444444100000000000000420000004300000000000000011e000000020a0005040302"
     "0100000021212121212121212121212121212121010061"},
    {CHANGE_CREATE, false,
     "02010005040302010000002121212121212121212121212121212101004101006101004e03003a3a31"},
    {CHANGE_CREATE, true,
     "02011e0504030201000000262626262626262626262626262626262424242424242424242424242424242424242424242424"
     "24242424242424242403006b6579252525252525252525252525252525252525252525252525252525252525252521212121"
     "21212121212121212121212101004101006101004e03003a3a31310000000000000032000000000000002323232323232323"
     "23232323232323232323232323232323232323232323232302002468"},
    {CHANGE_MODIFY, false, "02020005040302010000002121212121212121212121212121212113000000000000000201004e"},
    {CHANGE_MODIFY, true,
     "02020f0504030201000000330000000000000026262626262626262626262626262626242424242424242424242424242424"
     "242424242424242424242424242424242403006b657925252525252525252525252525252525252525252525252525252525"
     "252525252121212121212121212121212121212113000000000000000701004101006101004e232323232323232323232323"
     "232323232323232323232323232323232323232302002468"},
    {CHANGE_DELETE, false, "0203000504030201000000212121212121212121212121212121211300000000000000"},
    {CHANGE_DELETE, true,
     "02030b0504030201000000330000000000000026262626262626262626262626262626242424242424242424242424242424"
     "242424242424242424242424242424242403006b657925252525252525252525252525252525252525252525252525252525"
     "25252525212121212121212121212121212121211300000000000000"},
    {CHANGE_SETTING_PUT, false, "02040005040302010000000300732f6b0500000076616c7565"},
    {CHANGE_SETTING_PUT, true,
     "02040b0504030201000000330000000000000026262626262626262626262626262626242424242424242424242424242424"
     "242424242424242424242424242424242403006b657925252525252525252525252525252525252525252525252525252525"
     "252525250300732f6b0500000076616c7565"},
    {CHANGE_SETTING_DELETE, false, "02050005040302010000000300732f6b"},
    {CHANGE_SETTING_DELETE, true,
     "02050b0504030201000000330000000000000026262626262626262626262626262626242424242424242424242424242424"
     "242424242424242424242424242424242403006b657925252525252525252525252525252525252525252525252525252525"
     "252525250300732f6b"},
    {CHANGE_TOKEN_ADD, false,
     "02060005040302010000002121212121212121212121212121212101004c2222222222222222222222222222222222222222"
     "222222222222222222222222"},
    {CHANGE_TOKEN_ADD, true,
     "0206020504030201000000242424242424242424242424242424242424242424242424242424242424242403006b65792525"
     "2525252525252525252525252525252525252525252525252525252525252121212121212121212121212121212101004c22"
     "22222222222222222222222222222222222222222222222222222222222222"},
    {CHANGE_TOKEN_REVOKE, false, "020700050403020100000021212121212121212121212121212121"},
    {CHANGE_TOKEN_REVOKE, true,
     "0207020504030201000000242424242424242424242424242424242424242424242424242424242424242403006b65792525"
     "25252525252525252525252525252525252525252525252525252525252521212121212121212121212121212121"},
    {CHANGE_RENEW, false,
     "0208040504030201000000212121212121212121212121212121211300000000000000232323232323232323232323232323"
     "232323232323232323232323232323232302002468"},
    {CHANGE_RESERVE, false, "0209000504030201000000212121212121212121212121212121210100610b0a0000010053"},
    {CHANGE_RELEASE, false, "020a00050403020100000021212121212121212121212121212121010061"},
    {CHANGE_EPOCH, false, "020b00050403020100000011000000000000001200000000000000"},
    {CHANGE_CREATE, LATER,
     "0301000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "212101004101006101004e03003a3a310300414062030061406205"},
    {CHANGE_MODIFY, LATER,
     "0302000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "212113000000000000003f01004101006101004e0300414062030061406205"},
    {CHANGE_DELETE, LATER,
     "0303000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "21211300000000000000"},
    {CHANGE_SETTING_PUT, LATER,
     "0304000504030201000000032727272727272727272727272727272734000000000000000300732f6b0500000076616c7565"},
    {CHANGE_GROUP_ADD, LATER,
     "030c000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "212101004101006129292929292929292929292929292929"},
    {CHANGE_GROUP_MODIFY, LATER,
     "030d000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "21214201004101006129292929292929292929292929292929"},
    {CHANGE_GROUP_DELETE, LATER,
     "030e000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "2121"},
    {CHANGE_MEMBER_ADD, LATER,
     "030f000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "21212828282828282828282828282828282801"},
    {CHANGE_MEMBER_REMOVE, LATER,
     "0310000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "212128282828282828282828282828282828"},
    {CHANGE_SESSION_ADD, LATER,
     "0311000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "2121282828282828282828282828282828281300000000000000010b0a000001004c03003a3a312222222222222222222222"
     "222222222222222222222222222222222222222222"},
    {CHANGE_SESSION_END, LATER,
     "0312000504030201000000032727272727272727272727272727272734000000000000002121212121212121212121212121"
     "2121"},
};

static void what_is_ordered_has_another_number_when_its_form_changes(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        struct buf written = {0};
        encode_some(&written, forms[i].kind, forms[i].full);
        if (!str_equal_text(buf_str(&written), forms[i].bytes))
            fail_msg("another form under the same number: %.*s", (int)written.len, written.data);
        buf_free(&written);
    }
}

static int give(void *log, int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                void *context, struct err *err) {
    struct wal_batch batch = {.member = "00000000000000aa", .version = 2, .bytes = *(struct str *)log};
    return each(context, &batch, err);
}

// A member whose turn has come to apply these bytes. True: it stands still, and says why.
static bool stops_at(struct str bytes) {
    struct scratch scratch;
    struct replica replica;
    struct err err = {0};
    uint64_t again_ms;
    assert_int_equal(scratch_make_with_database(&scratch), 0);
    struct store *store = store_open_writer(scratch.directory, &err);
    struct order *order = order_remains_of(give, &bytes, &err);
    assert_true(store && order && replica_init(&replica, store, order, 0, &err) == 0);
    assert_null(replica_step(&replica, 0, &again_ms));
    bool stopped = replica.stopped, told = replica_trouble(&replica)[0] != '\0';
    assert_int_equal(stopped, told);
    assert_int_equal(replica.batches, stopped ? 0 : 1);
    replica_fini(&replica);
    scratch_remove(&scratch);
    return stopped;
}

static void what_is_ordered_in_an_unknown_form_stops_a_member_and_is_never_dropped(void **state) {
    (void)state;
    struct proposal proposal = {.change = some_change(CHANGE_RELEASE, false)};
    struct batch batch = {.first = &proposal};
    struct batch_header header = {.level = 1};
    assert_int_equal(batch_encode(&batch, &header), 0);
    struct str whole = buf_str(&batch.bytes);
    size_t change = whole.len - 30; // its first byte
    assert_false(stops_at(whole));
    // Without any byte it would be one that cannot be read (order_remains.c).
    for (size_t len = 1; len < whole.len; len += repetition_step())
        if (len != change - 4) assert_true(stops_at((struct str){whole.ptr, len})); // there it is a whole one
    const size_t numbers[] = {0, 1, change,
                              change + 1}; // of the batch, of what it needs, of the change, of its kind
    for (size_t i = 0; i < 4; i++)
        for (int other = 0; other < 256; other += 85) {
            char before = batch.bytes.data[numbers[i]];
            batch.bytes.data[numbers[i]] = (char)(other + 100 * (other == 0 && i == 1));
            assert_true(stops_at(whole));
            batch.bytes.data[numbers[i]] = before;
        }
    batch.bytes.data[change + 2] = 1; // a release expects nothing: wrong for all in the same way
    assert_false(stops_at(whole));
    buf_free(&batch.bytes);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_batch_of_a_later_level_is_told_from_a_damaged_one),
        cmocka_unit_test(only_a_batch_of_level_9_can_remove_rows),
        cmocka_unit_test(what_is_ordered_has_another_number_when_its_form_changes),
        cmocka_unit_test(what_is_ordered_in_an_unknown_form_stops_a_member_and_is_never_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
