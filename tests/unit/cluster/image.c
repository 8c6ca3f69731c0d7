// The roll goes from one member to another piece by piece, while it changes: whoever takes it has one moment of it, and
// never half of one and half of another. Both ends are the members' own; between them is a call instead of a network.
#include "../store/empty_database.h"
#include "cluster/members/member_private.h"

#include "base/clock.h"
#include "store/journal.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define JOURNAL   "0123456789abcdef0123456789abcdef"
#define SCHEMA_AT 60 // bytes into a database of SQLite
#define SETTINGS  48 // of 64 KiB: some pieces
#define WAIT_MS   20000u
#define OLD       61000u // an image that others are not given any more

struct place {
    struct scratch scratch;
    struct member member;
};

static struct world {
    struct place giver, taker;
    struct place newer;       // a member whose server was renewed
    void (*meanwhile)(void);  // called once, when the taker has two pieces
    unsigned begun;           // how often it began to take
    uint64_t clock;           // of the giver's roll
    uint64_t message_batches; // batches that advanced only the giver's log revision
    uint64_t wanted_revision; // the log revision that ask_of requires
} world;

// --- what stands in for the rest of the server ----------------------------------------------------------------

// NOLINTBEGIN(*-reserved-identifier): the linker's names
uint64_t __real_clock_monotonic_ms(void);
uint64_t __wrap_clock_monotonic_ms(void);
uint64_t __wrap_proposer_revision(struct proposer *proposer, uint64_t *bytes);
uint64_t __wrap_proposer_clock(const struct proposer *proposer);
struct member_client *__wrap_member_client_open(const char *address, const struct member_papers *papers,
                                                struct err *err);
void __wrap_member_client_close(struct member_client *ask);
int __wrap_member_client_ask(struct member_client *ask, const char *method, const char *path, struct str body,
                             size_t most, struct buf *answer, unsigned *status, struct member_whole *whole,
                             struct err *err);
int __wrap_proposer_take_image(struct proposer *proposer, const char *path, struct err *err);
void __wrap_member_stay_online(struct member *member, struct proposer *proposer, uint64_t now_ms);
// NOLINTEND(*-reserved-identifier)

static atomic_uint reports;
static atomic_bool reported_while_installing;

void __wrap_member_stay_online(struct member *member, struct proposer *proposer, uint64_t now_ms) {
    (void)member, (void)proposer, (void)now_ms;
    reports++;
}

// The installation lasts until the node has reported once more.
int __wrap_proposer_take_image(struct proposer *proposer, const char *path, struct err *err) {
    uint64_t end_ms = clock_monotonic_ms() + WAIT_MS;
    unsigned before = reports;
    (void)proposer, (void)path, (void)err;
    while (reports == before && clock_monotonic_ms() < end_ms) (void)poll(NULL, 0, 1);
    reported_while_installing = reports > before;
    return 0;
}

static _Atomic uint64_t later_ms;

uint64_t __wrap_clock_monotonic_ms(void) {
    return __real_clock_monotonic_ms() + later_ms;
}

uint64_t __wrap_proposer_revision(struct proposer *proposer, uint64_t *bytes) {
    (void)proposer, (void)bytes;
    return 7 + world.message_batches;
}

uint64_t __wrap_proposer_clock(const struct proposer *proposer) {
    (void)proposer;
    return world.clock;
}

struct member_client *__wrap_member_client_open(const char *address, const struct member_papers *papers,
                                                struct err *err) {
    (void)papers, (void)err;
    return (struct member_client *)(strcmp(address, "newer:3782") == 0 ? &world.newer : &world.giver);
}

void __wrap_member_client_close(struct member_client *ask) {
    assert_true(ask == (struct member_client *)&world.giver || ask == (struct member_client *)&world.newer);
}

// As http/internal/node_port.c answers it.
int __wrap_member_client_ask(struct member_client *ask, const char *method, const char *path, struct str body,
                             size_t most, struct buf *answer, unsigned *status, struct member_whole *whole,
                             struct err *err) {
    uint64_t from = 0, of = 0, size = 0;
    struct place *giver = (struct place *)ask;
    (void)method, (void)body;
    assert_true(sscanf(path, "/cluster/1/image?from=%" SCNu64 "&of=%" SCNu64, &from, &of) > 0);
    if (from >= 2u << 20 && world.meanwhile) {
        void (*meanwhile)(void) = world.meanwhile;
        world.meanwhile = NULL;
        meanwhile();
    }
    int rc = member_host_image(&giver->member, from, (struct image_minimum){0}, &of, answer, &size, err);
    assert_true(answer->len <= most);
    if (rc == 1 && from == 0) world.begun++;
    *whole = rc == 1 ? (struct member_whole){size, of} : (struct member_whole){0};
    *status = rc < 0 ? 503 : rc == 0 ? 202 : from + answer->len < size ? 206 : 200;
    return 0;
}

// --- rolls ----------------------------------------------------------------------------------------------------

static struct store *open_store(const struct place *place) {
    struct err err = {0};
    struct store *store = store_open_writer(place->scratch.directory, &err);
    if (!store) fail_msg("%s", err.text);
    return store;
}

// All settings get the same letter, in one transaction: a roll that has two of them was never there.
static void write_everywhere(const struct place *place, char letter) {
    static char value[65536];
    struct store *store = open_store(place);
    struct answer answer;
    memset(value, letter, sizeof value);
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < SETTINGS; i++) {
        char key[16];
        snprintf(key, sizeof key, "setting%u", i);
        struct change change = change_setting(CHANGE_SETTING_PUT, key, "");
        change.value = (struct str){value, sizeof value};
        assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    }
    assert_int_equal(store_commit(store, NULL), 0);
    store_close(store);
}

static void assert_everywhere(const struct place *place, char letter) {
    struct store *store = open_store(place);
    for (unsigned i = 0; i < SETTINGS; i++) {
        struct setting setting;
        struct buf value = {0};
        char key[16];
        snprintf(key, sizeof key, "setting%u", i);
        assert_int_equal(store_setting(store, key, &setting, &value, NULL), 1);
        assert_int_equal(value.len, 65536);
        for (size_t at = 0; at < value.len; at++)
            if (value.data[at] != letter) fail_msg("%s has %c, and not %c", key, value.data[at], letter);
        buf_free(&value);
    }
    store_close(store);
}

// A member, when it has the cluster's journal.
static void place_make(struct place *place, const char *journal) {
    struct member *member = &place->member;
    struct store_journal where = {0};
    assert_int_equal(scratch_make_with_database(&place->scratch), 0);
    struct store *store = open_store(place);
    (void)str_copy(str_of(journal), where.identity, sizeof where.identity);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_journal_begin(store, &where, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
    store_close(store);
    snprintf(member->data, sizeof member->data, "%s", place->scratch.directory);
    snprintf(member->home, sizeof member->home, "%s/cluster", place->scratch.directory);
    assert_int_equal(mkdir(member->home, 0700), 0);
    assert_int_equal(pthread_mutex_init(&member->mutex, NULL), 0);
}

static int setup(void **state) {
    (void)state;
    world = (struct world){0};
    place_make(&world.giver, JOURNAL);
    place_make(&world.taker, "");
    world.giver.member.proposer = (struct proposer *)&world;
    snprintf(world.taker.member.state.journal, STORE_JOURNAL_ID_SIZE, JOURNAL);
    snprintf(world.taker.member.state.others[0].address, ROSTER_ADDRESS, "giver:3782");
    world.taker.member.state.count = 1;
    write_everywhere(&world.giver, 'a');
    return 0;
}

static int teardown(void **state) {
    (void)state;
    scratch_remove(&world.giver.scratch);
    scratch_remove(&world.taker.scratch);
    return 0;
}

static void take(void) {
    struct err err = {0};
    if (member_first_image(&world.taker.member, &err) != 0) fail_msg("%s", err.text);
}

// Another machine asks for the image until there is one. Which it is.
static uint64_t ask_of(struct place *giver, uint64_t clock) {
    struct image_minimum minimum = {.clock = clock, .revision = world.wanted_revision};
    uint64_t end_ms = clock_monotonic_ms() + WAIT_MS;
    for (;;) {
        uint64_t of = 0, size;
        struct buf piece = {0};
        struct err err = {0};
        int rc = member_host_image(&giver->member, 0, minimum, &of, &piece, &size, &err);
        buf_free(&piece);
        if (rc < 0) fail_msg("%s", err.text);
        if (rc == 1) return of;
        assert_true(clock_monotonic_ms() < end_ms);
        (void)poll(NULL, 0, 1);
    }
}

static uint64_t ask_beside(uint64_t clock) {
    return ask_of(&world.giver, clock);
}

// --- tests ----------------------------------------------------------------------------------------------------

static void change_and_let_go(void) {
    write_everywhere(&world.giver, 'b');
    later_ms += OLD;
    assert_int_equal(member_holds(&world.giver.member, clock_monotonic_ms()), 0);
}

static void an_image_that_was_let_go_is_taken_anew(void **state) {
    (void)state;
    world.meanwhile = change_and_let_go;
    take();
    assert_everywhere(&world.taker, 'b');
    assert_int_equal(world.begun, 2);
}

static void change_and_make_another(void) {
    write_everywhere(&world.giver, 'b');
    later_ms += OLD;
    (void)ask_beside(0);
}

static void an_image_that_was_made_for_somebody_else_meanwhile_is_not_mixed_in(void **state) {
    (void)state;
    world.meanwhile = change_and_make_another;
    take();
    assert_everywhere(&world.taker, 'b');
    assert_int_equal(world.begun, 2);
}

// The turn of the member's thread began before it was asked for the last piece.
static void change_in_the_middle_of_a_turn(void) {
    write_everywhere(&world.giver, 'b');
    assert_int_equal(member_holds(&world.giver.member, world.giver.member.image.asked_ms - 1), 7);
    (void)ask_beside(0);
}

static void who_takes_it_at_the_same_time_gets_the_same(void **state) {
    (void)state;
    world.meanwhile = change_in_the_middle_of_a_turn;
    take();
    assert_everywhere(&world.taker, 'a');
    assert_int_equal(world.begun, 1);
}

static void who_is_further_than_an_image_gets_another(void **state) {
    uint64_t of = 0, size;
    struct buf piece = {0};
    struct err err = {0};
    (void)state;
    world.clock = 10;
    uint64_t first = ask_beside(10);
    assert_int_equal(ask_beside(9), first);
    world.clock = 11;
    assert_int_not_equal(ask_beside(11), first);
    assert_int_equal(member_host_image(&world.giver.member, 0, (struct image_minimum){.clock = 12}, &of,
                                       &piece, &size, &err),
                     -1); // it is behind
    buf_free(&piece);
}

static void a_snapshot_that_lacks_messages_of_the_requester_is_replaced(void **state) {
    (void)state;
    world.wanted_revision = 7;
    uint64_t first = ask_beside(0);
    world.message_batches = 1;
    assert_int_equal(ask_beside(0), first);
    world.wanted_revision = 8;
    assert_int_not_equal(ask_beside(0), first);
}

static void a_node_keeps_reporting_while_it_installs_a_snapshot(void **state) {
    struct member *node = &world.taker.member;
    (void)state;
    node->moves = true; // Any log revision will do.
    member_fetch_image(node, world.giver.member.proposer);
    assert_true(reported_while_installing);
}

// While a cluster is renewed member by member, the old ones cannot read what the new ones have.
static void a_roll_that_cannot_be_read_is_taken_from_another_member(void **state) {
    struct state *known = &world.taker.member.state;
    struct err err = {0};
    char path[4200];
    const uint8_t schema[4] = {1}; // big-endian
    (void)state;
    place_make(&world.newer, JOURNAL);
    world.newer.member.proposer = world.giver.member.proposer;
    (void)ask_of(&world.newer, 0);
    snprintf(path, sizeof path, "%s/image", world.newer.member.home);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, schema, sizeof schema, SCHEMA_AT), sizeof schema);
    close(fd);
    snprintf(known->others[0].address, ROSTER_ADDRESS, "newer:3782");
    assert_int_equal(member_first_image(&world.taker.member, &err), -1);
    assert_non_null(strstr(err.text, "newer"));
    snprintf(known->others[known->count++].address, ROSTER_ADDRESS, "giver:3782");
    take();
    assert_everywhere(&world.taker, 'a');
    scratch_remove(&world.newer.scratch);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_image_that_was_let_go_is_taken_anew, setup, teardown),
        cmocka_unit_test_setup_teardown(an_image_that_was_made_for_somebody_else_meanwhile_is_not_mixed_in,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(who_takes_it_at_the_same_time_gets_the_same, setup, teardown),
        cmocka_unit_test_setup_teardown(who_is_further_than_an_image_gets_another, setup, teardown),
        cmocka_unit_test_setup_teardown(a_snapshot_that_lacks_messages_of_the_requester_is_replaced, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_node_keeps_reporting_while_it_installs_a_snapshot, setup, teardown),
        cmocka_unit_test_setup_teardown(a_roll_that_cannot_be_read_is_taken_from_another_member, setup,
                                        teardown),
    };
    return cmocka_run_group_tests_name("images of the roll", tests, NULL, NULL);
}
