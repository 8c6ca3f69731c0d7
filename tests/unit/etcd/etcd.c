// Questions to a real etcd: keys with guards, leases, members, room.
#include "etcd/etcd.h"

#include "machine.h"

#include <inttypes.h>

struct world {
    struct machine machine;
    struct etcd *etcd;
};

static int begin(void **state) {
    struct world *world = calloc(1, sizeof *world);
    machine_open(&world->machine);
    world->etcd = etcd_open(&world->machine.place, NULL);
    *state = world;
    return world->etcd ? 0 : -1;
}

static int finish(void **state) {
    struct world *world = *state;
    etcd_close(world->etcd);
    machine_close(&world->machine);
    free(world);
    return 0;
}

static struct err err; // of the last question

static void good(int status) {
    if (status != 0) fail_msg("%s: %s", err_name(err.code), err.text);
}

// --- keys ---------------------------------------------------------------------------------------------------

static bool commit(struct etcd *etcd, const char *guard, uint64_t modified, const char *key,
                   const char *value) {
    struct etcd_guard guards = {guard, modified};
    struct etcd_write write = {.key = key, .value = str_of(value), .deletes = !value};
    bool done = false;
    good(etcd_commit(etcd, &guards, guard ? 1 : 0, &write, 1, &done, &err));
    return done;
}

struct seen {
    char text[512]; // "key=value@version "
    uint64_t modified;
    int64_t lease;
};

static void see(void *context, const struct etcd_pair *pair) {
    struct seen *seen = context;
    size_t len = strlen(seen->text);
    snprintf(seen->text + len, sizeof seen->text - len, "%.*s=%.*s@%" PRIu64 " ", (int)pair->key.len,
             pair->key.ptr, (int)pair->value.len, pair->value.ptr, pair->version);
    assert_true(pair->created > 0 && pair->created <= pair->modified);
    seen->modified = pair->modified;
    seen->lease = pair->lease;
}

static struct seen look(struct etcd *etcd, const char *prefix) {
    struct seen seen = {0};
    uint64_t revision = 0;
    good(etcd_read(etcd, &prefix, 1, see, &seen, &revision, &err));
    assert_true(revision >= seen.modified);
    return seen;
}

static void keys_are_written_read_and_deleted(void **state) {
    struct etcd *etcd = ((struct world *)*state)->etcd;
    const char *prefixes[] = {"b/", "a/"};
    struct seen seen = {0};
    uint64_t revision;
    assert_true(commit(etcd, NULL, 0, "a/2", "two"));
    assert_true(commit(etcd, NULL, 0, "a/1", "one"));
    assert_true(commit(etcd, NULL, 0, "a/1", "eins"));
    assert_true(commit(etcd, NULL, 0, "b/1", ""));
    assert_true(commit(etcd, NULL, 0, "c/1", "another"));
    good(etcd_read(etcd, prefixes, 2, see, &seen, &revision, &err));
    assert_string_equal(seen.text, "b/1=@1 a/1=eins@2 a/2=two@1 ");
    assert_true(commit(etcd, NULL, 0, "a/1", NULL));
    assert_string_equal(look(etcd, "a/").text, "a/2=two@1 ");
    assert_string_equal(look(etcd, "nothing").text, "");
}

static void a_guard_that_does_not_hold_prevents_the_write(void **state) {
    struct etcd *etcd = ((struct world *)*state)->etcd;
    assert_true(commit(etcd, "guard", 0, "guard", "first"));
    assert_false(commit(etcd, "guard", 0, "guard", "second"));
    uint64_t modified = look(etcd, "guard").modified;
    assert_false(commit(etcd, "guard", modified - 1, "guard", "third"));
    assert_true(commit(etcd, "guard", modified, "guard", "fourth"));
    assert_string_equal(look(etcd, "guard").text, "guard=fourth@2 ");
}

static void writes_are_done_all_or_none(void **state) {
    struct etcd *etcd = ((struct world *)*state)->etcd;
    struct etcd_write writes[129] = {{.key = "all/1", .value = STR("1")},
                                     {.key = "all/2", .value = STR("2")}};
    struct etcd_guard guards[] = {{"all/1", 0}, {"all/3", 77}};
    bool done = true;
    good(etcd_commit(etcd, guards, 2, writes, 2, &done, &err));
    assert_false(done);
    good(etcd_commit(etcd, guards, 1, writes, 2, &done, &err));
    assert_true(done);
    assert_string_equal(look(etcd, "all/").text, "all/1=1@1 all/2=2@1 ");
    writes[1].key = "all/1"; // twice the same
    assert_int_equal(etcd_commit(etcd, NULL, 0, writes, 2, &done, &err), -1);
    assert_int_equal(err.code, ERR_INVALID);
    assert_int_equal(etcd_commit(etcd, NULL, 0, writes, 129, &done, &err), -1);
    assert_int_equal(err.code, ERR_INVALID);
    assert_string_equal(err.text, "more than 128 keys in one etcd transaction");
}

static void a_value_has_a_limit(void **state) {
    struct etcd *etcd = ((struct world *)*state)->etcd;
    size_t most = 3u << 19;
    char *value = malloc(most);
    struct etcd_write write = {.key = "large", .value = {memset(value, 'x', most), most - 100}};
    bool done = false;
    good(etcd_commit(etcd, NULL, 0, &write, 1, &done, &err));
    assert_true(done);
    write.value.len = most;
    assert_int_equal(etcd_commit(etcd, NULL, 0, &write, 1, &done, &err), -1);
    assert_int_equal(err.code, ERR_INVALID);
    assert_string_equal(err.text, "the request to etcd is larger than 1.5 MiB");
    free(value);
}

// --- leases -------------------------------------------------------------------------------------------------

static void a_key_goes_with_its_lease(void **state) {
    struct etcd *etcd = ((struct world *)*state)->etcd;
    int64_t lease = 0;
    bool done = false, lost = true;
    good(etcd_lease(etcd, 60, &lease, &err));
    struct etcd_write write = {.key = "leased", .value = STR("mine"), .lease = lease};
    good(etcd_commit(etcd, NULL, 0, &write, 1, &done, &err));
    assert_true(look(etcd, "leased").lease == lease);
    good(etcd_lease_keep(etcd, lease, &lost, &err));
    assert_false(lost);
    good(etcd_lease_end(etcd, lease, &err));
    assert_string_equal(look(etcd, "leased").text, "");
    good(etcd_lease_keep(etcd, lease, &lost, &err));
    assert_true(lost);
    good(etcd_lease_end(etcd, lease, &err)); // as before
}

static void a_lease_that_nobody_keeps_ends(void **state) {
    struct etcd *etcd = ((struct world *)*state)->etcd;
    int64_t lease = 0;
    bool done = false;
    good(etcd_lease(etcd, 1, &lease, &err));
    struct etcd_write write = {.key = "brief", .value = STR("mine"), .lease = lease};
    good(etcd_commit(etcd, NULL, 0, &write, 1, &done, &err));
    for (struct soon gone = soon(); look(etcd, "brief").text[0];) soon_wait(gone, "the key ends");
}

// --- state --------------------------------------------------------------------------------------------------

static void the_state_says_who_leads(void **world) {
    struct etcd *etcd = ((struct world *)*world)->etcd;
    struct etcd_state state;
    uint64_t revision;
    good(etcd_status(etcd, &state, &err));
    assert_true(state.member != 0 && state.member == state.leader);
    assert_false(state.learner);
    assert_memory_equal(state.version, "3.", 2);
    assert_true(state.used > 0 && state.used <= state.size);
    revision = state.revision;
    assert_true(commit(etcd, NULL, 0, "one", "more"));
    good(etcd_status(etcd, &state, &err));
    assert_true(state.revision == revision + 1);
}

static void what_was_overwritten_is_forgotten(void **world) {
    struct etcd *etcd = ((struct world *)*world)->etcd;
    struct etcd_state state;
    for (int i = 0; i < 3; i++) assert_true(commit(etcd, NULL, 0, "old", "new"));
    good(etcd_status(etcd, &state, &err));
    good(etcd_compact(etcd, state.revision, &err));
    good(etcd_compact(etcd, state.revision, &err));
    good(etcd_compact(etcd, state.revision - 1, &err));
    assert_int_equal(etcd_compact(etcd, state.revision + 10, &err), -1);
    assert_int_equal(err.code, ERR_INVALID);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_are_written_read_and_deleted),
        cmocka_unit_test(a_guard_that_does_not_hold_prevents_the_write),
        cmocka_unit_test(writes_are_done_all_or_none),
        cmocka_unit_test(a_value_has_a_limit),
        cmocka_unit_test(a_key_goes_with_its_lease),
        cmocka_unit_test(a_lease_that_nobody_keeps_ends),
        cmocka_unit_test(the_state_says_who_leads),
        cmocka_unit_test(what_was_overwritten_is_forgotten),
    };
    machine_need();
    return cmocka_run_group_tests_name("etcd", tests, begin, finish);
}
