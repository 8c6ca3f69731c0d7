// A member's own files: wherever a change of them is cut off, the member is who it was, or who it was to be.
#include "cluster/members/member_state.h"

#include "base/atomic_file.h"
#include "base/secret.h"
#include "wire/message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct place {
    char data[64], home[80], member[100], secret[100];
    struct parser *parser;
};

static int set_up(void **state) {
    struct place *place = calloc(1, sizeof *place);
    const char *somewhere = getenv("TMPDIR");
    assert_non_null(place);
    snprintf(place->data, sizeof place->data, "%.40s/herald-state-XXXXXX", somewhere ? somewhere : "/tmp");
    assert_non_null(mkdtemp(place->data));
    snprintf(place->home, sizeof place->home, "%s/cluster", place->data);
    snprintf(place->member, sizeof place->member, "%s/member.json", place->home);
    snprintf(place->secret, sizeof place->secret, "%s/secret", place->home);
    place->parser = parser_open(1 << 20, 16);
    assert_non_null(place->parser);
    *state = place;
    return 0;
}

static int tear_down(void **state) {
    struct place *place = *state;
    (void)unlink(place->member);
    (void)unlink(place->secret);
    (void)rmdir(place->home);
    assert_int_equal(rmdir(place->data), 0); // and nothing else was left
    parser_close(place->parser);
    free(place);
    return 0;
}

// --- writes that are cut off --------------------------------------------------------------------------------

// NOLINTBEGIN(*-reserved-identifier): the linker's names
int __real_atomic_file_write(const char *path, unsigned mode, struct str bytes, struct err *err);
int __wrap_atomic_file_write(const char *path, unsigned mode, struct str bytes, struct err *err);
// NOLINTEND(*-reserved-identifier)

static int writes_left = -1; // after them the machine has stopped; -1: it does not

int __wrap_atomic_file_write(const char *path, unsigned mode, struct str bytes, struct err *err) {
    if (writes_left == 0) return err_set(err, ERR_SYSTEM, "the machine has stopped");
    if (writes_left > 0) writes_left--;
    return __real_atomic_file_write(path, mode, bytes, err);
}

// --- helpers ------------------------------------------------------------------------------------------------

static struct state example(uint8_t secret) {
    struct state state = {.id = "0123456789abcdef",
                          .address = "10.0.0.12:3782",
                          .journal = "00112233445566778899aabbccddeeff",
                          .generation = 18446744073709551615u,
                          .etcd = "3.6",
                          .votes = true,
                          .others = {{"[fd00::13]:3782", true}, {"s3.example:4000", false}},
                          .count = 2,
                          .root = 3,
                          .lost = {"10.0.0.14:3782", "10.0.0.15:3782"},
                          .lost_count = 2};
    memset(state.secret, secret, sizeof state.secret);
    return state;
}

static void write_state(const struct place *place, const struct state *state) {
    struct err err = {0};
    if (state_write(place->home, state, &err) != 0) fail_msg("%s", err.text);
}

static struct state read_state(const struct place *place) {
    struct state state;
    struct err err = {0};
    if (state_read(place->home, place->parser, &state, &err) != 0) fail_msg("%s", err.text);
    return state;
}

static void assert_same(const struct state *one, const struct state *other) {
    assert_string_equal(one->id, other->id);
    assert_string_equal(one->address, other->address);
    assert_string_equal(one->journal, other->journal);
    assert_string_equal(one->etcd, other->etcd);
    assert_true(one->generation == other->generation);
    assert_int_equal(one->votes, other->votes);
    assert_int_equal(one->count, other->count);
    for (size_t i = 0; i < one->count; i++) {
        assert_string_equal(one->others[i].address, other->others[i].address);
        assert_int_equal(one->others[i].votes, other->others[i].votes);
    }
    assert_true(one->root == other->root);
    assert_int_equal(one->lost_count, other->lost_count);
    for (size_t i = 0; i < one->lost_count; i++) assert_string_equal(one->lost[i], other->lost[i]);
    assert_memory_equal(one->secret, other->secret, sizeof one->secret);
}

static void assert_refused(const struct place *place, enum err_code code, const char *words) {
    struct state state;
    struct err err = {0};
    assert_int_equal(state_read(place->home, place->parser, &state, &err), -1);
    assert_int_equal(err.code, code);
    if (strstr(err.text, words) == NULL) fail_msg("\"%s\" is not in \"%s\"", words, err.text);
    assert_int_equal(state.id[0], '\0');
}

static void put(const char *path, const char *text) {
    assert_int_equal(__real_atomic_file_write(path, 0600, str_of(text), NULL), 0);
}

static unsigned mode_of(const char *path) {
    struct stat status;
    assert_int_equal(stat(path, &status), 0);
    return status.st_mode & 0777;
}

// --- tests --------------------------------------------------------------------------------------------------

static void where_nobody_was_there_is_no_member(void **state) {
    const struct place *place = *state;
    assert_int_equal(read_state(place).id[0], '\0');
    assert_int_equal(mkdir(place->home, 0700), 0); // as one leaves it that asked to be let in
    assert_int_equal(read_state(place).id[0], '\0');
}

static void a_member_remembers_who_it_is(void **state) {
    const struct place *place = *state;
    struct state wanted = example(7), read;
    write_state(place, &wanted);
    read = read_state(place);
    assert_same(&read, &wanted);
    assert_int_equal(mode_of(place->home), 0700);
    assert_int_equal(mode_of(place->member), 0600);
    assert_int_equal(mode_of(place->secret), 0600);
    wanted.count = 0;
    wanted.votes = false;
    write_state(place, &wanted);
    read = read_state(place);
    assert_same(&read, &wanted);
}

// Every later release reads them.
static void the_files_of_the_first_release_are_read(void **state) {
    const struct place *place = *state;
    struct state wanted = example(7), read;
    wanted.etcd[0] = '\0'; // it was not noted
    wanted.root = wanted.generation;
    wanted.lost_count = 0;
    assert_int_equal(mkdir(place->home, 0700), 0);
    put(place->secret, "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc=\n");
    put(place->member,
        "{\"format\":1,\"id\":\"0123456789abcdef\",\"generation\":18446744073709551615,"
        "\"journal\":\"00112233445566778899aabbccddeeff\","
        "\"authority\":\"SHA256:8/FzJlEopjIVOZlGu/iF8JJ93+/PcHUrJgH+bZ52cWw=\",\"votes\":1,"
        "\"address\":\"10.0.0.12:3782\",\"others\":[{\"votes\":1,\"address\":\"[fd00::13]:3782\"},"
        "{\"votes\":0,\"address\":\"s3.example:4000\"}]}\n");
    read = read_state(place);
    assert_same(&read, &wanted);
}

static void a_change_that_is_cut_off_leaves_the_old_or_the_new(void **state) {
    const struct place *place = *state;
    const struct state old = example(7);
    struct state new = example(8), read;
    strcpy(new.address, "10.0.0.99:1"); // NOLINT: it fits
    size_t kept = 0, changed = 0;
    for (int writes = 0; changed < 3; writes++) {
        write_state(place, &old);
        writes_left = writes;
        int rc = state_write(place->home, &new, NULL);
        writes_left = -1;
        read = read_state(place);
        assert_same(&read, rc == 0 ? &new : &old);
        kept += rc != 0;
        changed += rc == 0;
        write_state(place, &new); // what was left behind does no harm
        read = read_state(place);
        assert_same(&read, &new);
    }
    assert_int_equal(kept, 2); // the secret, member.json
    struct buf secret = {0};
    assert_int_equal(atomic_file_read(place->secret, true, &secret, NULL), 0);
    assert_int_equal(secret.len, 45); // and the old one is gone
    buf_free(&secret);
}

static void what_is_damaged_is_refused_with_what_to_do(void **state) {
    const struct place *place = *state;
    const struct state wanted = example(7);
    const char *const paths[] = {place->member, place->secret};
    for (size_t i = 0; i < 2; i++) {
        struct buf whole = {0};
        write_state(place, &wanted);
        assert_int_equal(atomic_file_read(paths[i], true, &whole, NULL), 0);
        for (size_t len = 0; len + 1 < whole.len; len++) { // only the newline may be missing, of JSON
            assert_int_equal(__real_atomic_file_write(paths[i], 0600, (struct str){whole.data, len}, NULL),
                             0);
            assert_refused(place, ERR_INVALID, "is damaged: run herald cluster reset");
        }
        buf_free(&whole);
    }
    write_state(place, &wanted);
    assert_int_equal(unlink(place->secret), 0);
    assert_refused(place, ERR_INVALID, "/secret is damaged: run herald cluster reset");
    const struct state other = example(8); // a secret of another cluster
    write_state(place, &other);
    struct buf foreign = {0};
    assert_int_equal(atomic_file_read(place->secret, true, &foreign, NULL), 0);
    write_state(place, &wanted);
    assert_int_equal(__real_atomic_file_write(place->secret, 0600, buf_str(&foreign), NULL), 0);
    assert_refused(place, ERR_INVALID, "/secret is damaged: run herald cluster reset");
    buf_free(&foreign);
}

static void what_does_not_fit_is_damaged(void **state) {
    const struct place *place = *state;
    static const char *const changes[][2] = {
        {"0123456789abcdef", "0123456789ABCDEF"},
        {"0123456789abcdef", "0123456789abcde"},
        {"\"votes\":1,\"address\":\"10", "\"votes\":2,\"address\":\"10"},
        {"10.0.0.12:3782", "10.0.0.12"},
        {"18446744073709551615", "-1"},
        {"\"format\":1", "\"format\":0"},
        {"\"others\":[", "\"others\":0,\"\":["},
        {"SHA256:", "SHA257:"},
    };
    const struct state wanted = example(7);
    write_state(place, &wanted);
    struct buf whole = {0};
    assert_int_equal(atomic_file_read(place->member, true, &whole, NULL), 0);
    assert_int_equal(buf_append(&whole, "", 1), 0);
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        struct buf text = {0};
        const char *at = strstr(whole.data, changes[i][0]);
        if (at == NULL) fail_msg("%s is not there", changes[i][0]);
        assert_int_equal(buf_printf(&text, "%.*s%s%s", (int)(at - whole.data), whole.data, changes[i][1],
                                    at + strlen(changes[i][0])),
                         0);
        assert_int_equal(__real_atomic_file_write(place->member, 0600, buf_str(&text), NULL), 0);
        assert_refused(place, ERR_INVALID, "is damaged: run herald cluster reset");
        buf_free(&text);
    }
    buf_free(&whole);
}

static void that_of_a_newer_herald_is_left_alone(void **state) {
    const struct place *place = *state;
    const struct state wanted = example(7);
    write_state(place, &wanted);
    put(place->member, "{\"format\":2,\"all\":\"different\"}");
    assert_refused(place, ERR_VERSION, "member.json was written by a newer Herald: run that version");
}

static void what_others_may_read_is_not_used(void **state) {
    const struct place *place = *state;
    const struct state wanted = example(7);
    write_state(place, &wanted);
    const char *const paths[] = {place->home, place->member, place->secret};
    for (size_t i = 0; i < 3; i++) {
        char words[128];
        unsigned mode = mode_of(paths[i]);
        assert_int_equal(chmod(paths[i], mode | 05), 0);
        snprintf(words, sizeof words, ": chmod %o %s", mode, paths[i]);
        assert_refused(place, ERR_INVALID, words);
        assert_int_equal(chmod(paths[i], mode), 0);
    }
    struct state read = read_state(place);
    assert_same(&read, &wanted);
}

static void a_state_of_before_there_were_roots_is_its_own(void **state) {
    struct place *place = *state;
    struct state whole = example(1);
    whole.root = whole.generation;
    whole.lost_count = 0;
    write_state(place, &whole);
    struct state read = read_state(place);
    assert_same(&read, &whole);
}

static void only_members_that_are_not_here_are_looked_for(void **state) {
    (void)state;
    struct state here = example(1);
    state_lose(&here, here.address);
    state_lose(&here, here.others[1].address);
    state_lose(&here, here.lost[0]);
    assert_int_equal(here.lost_count, 2);
    state_lose(&here, "10.0.0.16:3782");
    assert_int_equal(here.lost_count, 3);
    memcpy(here.others[0].address, here.lost[1], sizeof here.lost[1]);
    state_find(&here);
    assert_int_equal(here.lost_count, 2);
    assert_string_equal(here.lost[1], "10.0.0.16:3782");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(where_nobody_was_there_is_no_member, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_member_remembers_who_it_is, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_files_of_the_first_release_are_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_change_that_is_cut_off_leaves_the_old_or_the_new, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(what_is_damaged_is_refused_with_what_to_do, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_does_not_fit_is_damaged, set_up, tear_down),
        cmocka_unit_test_setup_teardown(that_of_a_newer_herald_is_left_alone, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_others_may_read_is_not_used, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_state_of_before_there_were_roots_is_its_own, set_up, tear_down),
        cmocka_unit_test(only_members_that_are_not_here_are_looked_for),
    };
    struct err err;
    if (secret_init(&err) != 0) return 1;
    return cmocka_run_group_tests_name("cluster state", tests, NULL, NULL);
}
