// Fetching the files of a snapshot from nodes that are slow, silent or lack them. A function stands in for the network.
#include "../store/file_changes.h"

#include "cluster/files/snapshot_files.h"
#include "store/backup/image.h"

enum { FIRST = 1000, SECOND };
enum { SENDER, OTHER };
#define FOREVER 1000u

static struct world {
    const char *directory; // Both nodes serve the files of this data directory.
    struct node {
        unsigned silences; // the number of further requests that time out
        bool lacks_files;
    } nodes[2];
    unsigned served, stops_after; // pieces
    uint64_t now_ms;
    struct scratch taker;
    char snapshot[128];
    size_t skipped;
} world;

// NOLINTBEGIN(*-reserved-identifier): the linker's names
uint64_t __wrap_clock_monotonic_ms(void);
struct member_client *__wrap_member_client_open(const char *address, const struct member_papers *papers,
                                                struct err *err);
void __wrap_member_client_close(struct member_client *client);
void __wrap_member_client_patience(struct member_client *client, uint32_t ms);
int __wrap_member_client_ask(struct member_client *client, const char *method, const char *path,
                             struct str body, size_t most, struct buf *answer, unsigned *status,
                             struct member_whole *whole, struct err *err);
// NOLINTEND(*-reserved-identifier)

uint64_t __wrap_clock_monotonic_ms(void) {
    return world.now_ms;
}

struct member_client *__wrap_member_client_open(const char *address, const struct member_papers *papers,
                                                struct err *err) {
    (void)papers, (void)err;
    return (struct member_client *)&world.nodes[strcmp(address, "sender") == 0 ? SENDER : OTHER];
}

void __wrap_member_client_close(struct member_client *client) {
    (void)client;
}

void __wrap_member_client_patience(struct member_client *client, uint32_t ms) {
    (void)client, (void)ms;
}

// A piece takes an hour, and a timeout takes ten seconds.
int __wrap_member_client_ask(struct member_client *client, const char *method, const char *path,
                             struct str body, size_t most, struct buf *answer, unsigned *status,
                             struct member_whole *whole, struct err *err) {
    struct node *node = (struct node *)client;
    struct uuid id;
    (void)method, (void)body, (void)most, (void)whole;
    if (node->silences > 0) {
        node->silences--;
        world.now_ms += 10000;
        return err_set(err, ERR_BUSY, "the node does not respond");
    }
    assert_true(uuid_parse((struct str){strchr(path, '=') + 1, UUID_TEXT_SIZE - 1}, &id));
    *status = !node->lacks_files && file_read_piece(world.directory, &id, 3, 0, answer, err) == 1 ? 200 : 404;
    if (*status == 200) world.served++, world.now_ms += 3600000;
    return 0;
}

static bool is_stopping(void *context) {
    (void)context;
    return world.served >= world.stops_after;
}

static int setup(void **state) {
    (void)chat_setup(state);
    struct store *store = store_of(state);
    world = (struct world){.directory = store->directory, .now_ms = 1, .stops_after = FOREVER};
    upload(store, ANN, FIRST, "abc");
    upload(store, ANN, SECOND, "def");
    assert_int_equal(scratch_make(&world.taker), 0);
    assert_int_equal(mkdir(world.taker.directory, 0700), 0);
    return store_image_make(store->directory, scratch_file(&world.taker, "image", world.snapshot), NULL,
                            NULL);
}

static int teardown(void **state) {
    scratch_remove(&world.taker);
    return place_teardown(state);
}

// Returns the number of files that are in place afterwards, or -1 if the snapshot must not be installed.
static int fetch(void) {
    struct file_peers peers = {0};
    struct buf skipped = {0};
    struct err err;
    char path[FILE_PATH_SIZE];
    int present = 0;
    file_peers_add(&peers, "sender");
    file_peers_add(&peers, "other");
    const struct snapshot_files how = {.directory = world.taker.directory,
                                       .snapshot = world.snapshot,
                                       .peers = &peers,
                                       .is_stopping = is_stopping};
    int rc = snapshot_files_fetch(&how, &skipped, &err);
    world.skipped = skipped.len / sizeof(struct uuid);
    buf_free(&skipped);
    file_peers_fini(&peers);
    for (unsigned number = FIRST; number <= SECOND; number++) {
        const struct uuid id = uuid_of(number);
        file_path(world.taker.directory, &id, path);
        present += file_length(path) == 3;
    }
    assert_true(rc == 0 || present == 0);
    return rc == 0 ? present : -1;
}

static void another_node_stands_in_for_a_silent_sender(void **state) {
    (void)state;
    world.nodes[SENDER].silences = FOREVER;
    assert_int_equal(fetch(), 2);
}

static void a_sender_that_restarts_is_awaited(void **state) {
    (void)state;
    world.nodes[SENDER].silences = 2;
    world.nodes[OTHER].lacks_files = true;
    assert_int_equal(fetch(), 2);
}

static void no_file_is_skipped_while_the_sender_is_silent(void **state) {
    (void)state;
    world.nodes[SENDER].silences = FOREVER;
    world.nodes[OTHER].lacks_files = true;
    assert_int_equal(fetch(), -1);
}

static void a_silent_node_is_not_awaited_for_each_file_that_the_sender_lacks(void **state) {
    (void)state;
    world.nodes[SENDER].lacks_files = true;
    world.nodes[OTHER].silences = FOREVER;
    assert_int_equal(fetch(), 0);
    assert_true(world.skipped == 2 && world.nodes[OTHER].silences == FOREVER - 1);
}

static void a_stop_keeps_the_fetched_files_for_the_next_attempt(void **state) {
    (void)state;
    world.stops_after = 1;
    assert_int_equal(fetch(), -1);
    world.stops_after = FOREVER;
    assert_int_equal(fetch(), 2);
    assert_int_equal(world.served, 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(another_node_stands_in_for_a_silent_sender, setup, teardown),
        cmocka_unit_test_setup_teardown(a_sender_that_restarts_is_awaited, setup, teardown),
        cmocka_unit_test_setup_teardown(no_file_is_skipped_while_the_sender_is_silent, setup, teardown),
        cmocka_unit_test_setup_teardown(a_silent_node_is_not_awaited_for_each_file_that_the_sender_lacks,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_stop_keeps_the_fetched_files_for_the_next_attempt, setup, teardown),
    };
    return cmocka_run_group_tests_name("the files of a snapshot", tests, NULL, NULL);
}
