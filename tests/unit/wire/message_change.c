// The encoding of the changes of stored room messages.
#include "wire/change.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define SAMPLES 8

static struct change sample(unsigned number) {
    static const enum change_kind kinds[SAMPLES] = {
        CHANGE_MESSAGE, CHANGE_EDIT,         CHANGE_ERASE,      CHANGE_READ,
        CHANGE_IMPORT,  CHANGE_GROUP_MODIFY, CHANGE_MEMBER_ADD, CHANGE_MEMBER_REMOVE};
    struct change change;
    message_change_init(&change, (int)kinds[number], 1796000000000000);
    change.uuid = change.message.room.uuid = room_general;
    change.message.author.bytes[0] = 1;
    change.value = STR("{\"content\":\"hello\"}");
    message_change_set_key(&change, STR("key"));
    assert_true(message_change_set_name(&change, STR("east.rooms"), 7));
    if (change.kind == CHANGE_GROUP_MODIFY)
        change.room = (struct room_change){.sets = ROOM_SETS_OPTIONS, .options = {true, true, 1000}};
    if (change.kind == CHANGE_MEMBER_ADD) change.room.sets = ROOM_BY_MODERATOR;
    return change;
}

// Nodes compare bytes, so an accepted encoding must be the one that the encoder writes.
static bool is_accepted(struct str bytes) {
    struct change change;
    struct buf again = {0};
    if (change_decode(bytes, &change) != 0) return false;
    assert_int_equal(change_encode(&change, &again), 0);
    assert_true(str_equal(buf_str(&again), bytes));
    buf_free(&again);
    return true;
}

static void a_truncated_change_is_refused_and_a_damaged_one_is_refused_or_canonical(void **state) {
    (void)state;
    for (unsigned number = 0; number < SAMPLES; number++) {
        struct change change = sample(number);
        struct buf bytes = {0};
        assert_int_equal(change_encode(&change, &bytes), 0);
        assert_true(is_accepted(buf_str(&bytes)));
        for (size_t len = 0; len < bytes.len; len++) assert_false(is_accepted((struct str){bytes.data, len}));
        for (size_t bit = 0; bit < bytes.len * 8; bit++) {
            char *byte = &bytes.data[bit / 8], before = *byte;
            *byte = (char)(before ^ (1 << bit % 8));
            (void)is_accepted(buf_str(&bytes));
            *byte = before;
        }
        buf_free(&bytes);
    }
}

static void a_membership_change_in_general_must_announce_its_room_fields(void **state) {
    struct change change = {.kind = CHANGE_MEMBER_REMOVE, .uuid = room_general};
    struct buf bytes = {0};
    (void)state;
    change.uuid.bytes[0] = 0x7e;
    assert_int_equal(change_encode(&change, &bytes), 0);
    memset(memchr(bytes.data, 0x7e, bytes.len), 0xff, 1);
    assert_false(is_accepted(buf_str(&bytes)));
    buf_free(&bytes);
}

static void the_largest_message_survives_its_encoding(void **state) {
    struct change change = sample(0);
    struct buf bytes = {0};
    char *body = calloc(1, STORED_MESSAGE_MAX);
    (void)state;
    change.value = (struct str){body, STORED_MESSAGE_MAX};
    assert_int_equal(change_encode(&change, &bytes), 0);
    assert_true(is_accepted(buf_str(&bytes)));
    buf_free(&bytes);
    free(body);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_truncated_change_is_refused_and_a_damaged_one_is_refused_or_canonical),
        cmocka_unit_test(a_membership_change_in_general_must_announce_its_room_fields),
        cmocka_unit_test(the_largest_message_survives_its_encoding),
    };
    return secret_init(NULL) != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
