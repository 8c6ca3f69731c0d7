// The text of a message that a search compares, and its signature.
#include "store/messages/message_search.h"

#include "base/dice.h"
#include "base/glyph.h"
#include "chat.h"
#include "wire/value.h"

#define PICK(array) ((array)[dice_below(&dice, sizeof(array) / sizeof *(array))])

// A query is folded as a whole, and a message character by character.
static void a_message_and_a_query_are_folded_alike(void **state) {
    static const uint32_t ranges[][2] = {
        {0, 0x7f},          {' ', ' '},       {0x80, 0x24f},    {0x300, 0x3ff},   {0x340, 0x345},
        {0x590, 0x6ff},     {0x93c, 0x95f},   {0xe38, 0xe4b},   {0xf71, 0xf81},   {0x11a6, 0x11a8},
        {0x1100, 0x1175},   {0xac00, 0xac1c}, {0x1f80, 0x2030}, {0x3000, 0x309f}, {0x3099, 0x309a},
        {0xfb00, 0xffee},   {0xff9c, 0xffa2}, {0x80, 0xd7ff},   {0x4e00, 0x4e03}, {0x1d15e, 0x1d172},
        {0x10000, 0x10ffff}};
    struct dice dice;
    struct message_search reader, whole;
    struct buf text = {0}, json = {0};
    (void)state;
    dice_seed(&dice, 1);
    assert_int_equal(message_search_init(&reader, STR("")), 0);
    for (unsigned i = 0; i < 1000; i++) {
        struct str folded;
        char bytes[GLYPH_MAX_BYTES];
        text.len = json.len = 0;
        for (unsigned count = 0; count < 12; count++) {
            const uint32_t *range = PICK(ranges);
            unsigned len = glyph_encode((uint32_t)dice_between(&dice, range[0], range[1]), bytes);
            assert_int_equal(buf_append(&text, bytes, len), 0);
        }
        assert_int_equal(buf_append_text(&json, "["), 0);
        assert_int_equal(value_write_text(&json, buf_str(&text)), 0);
        assert_int_equal(buf_append_text(&json, "]"), 0);
        assert_int_equal(message_search_text(&reader, buf_str(&json), &folded), 1);
        assert_int_equal(message_search_init(&whole, buf_str(&text)), 0);
        assert_int_equal(buf_append_text(&whole.words, "\n"), 0);
        if (!str_equal(folded, buf_str(&whole.words))) fail_msg("%.*s", (int)json.len, json.data);
        message_search_fini(&whole);
    }
    message_search_fini(&reader);
    buf_free(&text);
    buf_free(&json);
}

static bool matches(const char *query, const char *activity) {
    struct message_search search;
    assert_int_equal(message_search_init(&search, str_of(query)), 0);
    int found = message_search_matches(&search, str_of(activity));
    message_search_fini(&search);
    return found == 1;
}

static void a_message_of_an_unknown_type_is_found_by_the_text_that_users_see(void **state) {
    const char *alert = "{\"type\":\"alert\",\"host\":\"db1\",\"code\":507,\"authenticated_user\":\"ann\"}";
    (void)state;
    assert_true(matches("507 alert", alert));
    assert_true(matches("\"[alert] host: db1, code: 507\"", alert));
    assert_false(matches("ann", alert));
    assert_true(matches("ida shown deep", "{\"type\":\"t\",\"actor\":{\"name\":\"ida\"},"
                                          "\"x\":[[[[[[[[\"shown\",[\"deep\"]]]]]]]]]}"));
    assert_false(matches("507", "{\"type\":\"alert\",\"content\":\"full\",\"code\":507}"));
}

static void a_search_skips_the_references_that_clients_add(void **state) {
    const char *reply =
        "{\"authenticated_user\":\"ann\",\"actor\":{\"name\":\"ann\"},\"object\":{\"content\":\"Yes\","
        "\"inReplyTo\":\"log.rooms/17\",\"tag\":[{\"type\":\"Mention\",\"name\":\"@bob\"}],"
        "\"attachment\":[{\"name\":\"cat.jpg\",\"mediaType\":\"image/jpeg\",\"url\":\"/v1/files/abc\","
        "\"preview\":{\"url\":\"/v1/files/def\"}},{\"url\":\"https://example.org/menu\"}]}}";
    const char *const hidden[] = {"ann", "room", "17", "bob", "image", "file", "abc", "def"};
    (void)state;
    for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++) assert_false(matches(hidden[i], reply));
    assert_true(matches("yes cat.jpg example.org/menu", reply));
    assert_true(matches("files rooms bob", "{\"content\":\"/v1/files/abc log.rooms/17 @bob\"}"));
    assert_true(matches("ida", "{\"authenticated_user\":\"ann\",\"actor\":{\"name\":\"ida\"}}"));
    assert_true(matches("bob", "{\"type\":\"Add\",\"object\":{\"type\":\"Mention\",\"name\":\"bob\"}}"));
    assert_true(
        matches("abc mail7", "{\"type\":\"alert\",\"url\":\"/v1/files/abc\",\"inReplyTo\":\"mail7\"}"));
}

static void a_search_skips_a_color_only_in_a_card(void **state) {
    const char *message = "{\"object\":{\"content\":\"Hi\",\"cards\":[{\"color\":\"#d00000\",\"footer\":1}],"
                          "\"pages\":[{\"color\":\"teal\",\"footer\":1}]},\"color\":\"plum\"}";
    (void)state;
    assert_false(matches("d00000", message));
    assert_true(matches("teal plum", message));
}

static void a_search_ignores_the_width_of_characters(void **state) {
    (void)state;
    assert_true(matches("ガイド・ページ ¥5 ㅋㅏㅠㅣ pdf", "[\"ｶﾞｲﾄﾞ･ﾍﾟｰｼﾞ ￥５ ﾻￂￗￜ ＰＤＦ\"]"));
    assert_true(matches("ｶﾞｲﾄﾞ･ﾍﾟｰｼﾞ　￥５ ﾻￂￗￜ ＰＤＦ", "[\"ガイド・ページ ¥5 ㅋㅏㅠㅣ pdf\"]"));
    assert_false(matches("カイト", "[\"ｶﾞｲﾄﾞ\"]"));
}

// If this test fails, stored signatures would hide results. Increase SIGNATURE_VERSION, and then update it.
static void signatures_keep_their_bytes_within_a_version(void **state) {
    struct message_search reader;
    struct str text;
    uint8_t signature[SIGNATURE_MAX];
    char hex[128] = "";
    (void)state;
    assert_int_equal(message_search_init(&reader, STR("")), 0);
    assert_int_equal(
        message_search_text(&reader,
                            STR("{\"type\":\"Note\",\"x\":[\"Größe don’t\",\"北京😀 ｑｕｉｚ ｶﾞ\"]}"), &text),
        1);
    assert_true(str_starts_with(text, "[note] x: ")); // The strings do not also precede the fields.
    signature_write(text, signature);
    hex_write(signature, signature_size_of(text), hex);
    assert_int_equal(SIGNATURE_VERSION, 4);
    assert_string_equal(hex, "020002c6e80401060816f6ef66aa32e3fbb228482a063098200a6068d1432029");
    message_search_fini(&reader);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_and_a_query_are_folded_alike),
        cmocka_unit_test(a_message_of_an_unknown_type_is_found_by_the_text_that_users_see),
        cmocka_unit_test(a_search_skips_the_references_that_clients_add),
        cmocka_unit_test(a_search_skips_a_color_only_in_a_card),
        cmocka_unit_test(a_search_ignores_the_width_of_characters),
        cmocka_unit_test(signatures_keep_their_bytes_within_a_version),
    };
    return cmocka_run_group_tests_name("message_search", tests, NULL, NULL);
}
