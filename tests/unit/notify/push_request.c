// The payload and the headers of a push. The requests are only built, and never sent.
#include "notify/push_request.h"
#include "net/web_push.h"

#include "../store/chat.h"

static struct {
    struct push_settings settings;
    struct push_reader reader;
    struct push_payload payload;
    struct push_device device;
} world;

static int setup(void **state) {
    struct push_key key;
    (void)chat_setup(state);
    assert_int_equal(web_push_generate(key.private_key, key.public_key), 0);
    done(store_of(state),
         (struct change){.kind = CHANGE_PUSH_KEY, .value = {(const char *)&key, sizeof key}});
    world.settings = (struct push_settings){.origins = "https://push.example.org, " PUSH_ORIGINS_DEFAULT};
    world.device = (struct push_device){.endpoint = "https://push.example.org/1"};
    memcpy(world.device.public_key, key.public_key, sizeof key.public_key);
    return 0;
}

static int teardown(void **state) {
    push_reader_fini(&world.reader);
    buf_free(&world.payload.json);
    return place_teardown(state);
}

// The setting advances the revision, as a real change of a name does.
static void set_names(struct store *store, const char *expression) {
    char *sql = sqlite3_mprintf("UPDATE accounts SET name = %s", expression);
    assert_int_equal(store_exec(store, sql, NULL), 0);
    sqlite3_free(sql);
    set(store, "names", expression);
}

static void assert_payload_has(struct store *store, uint64_t id, const char *part) {
    struct uuid bob = uuid_of(BOB);
    struct push_recipient recipient;
    const struct buf *json = &world.payload.json;
    assert_int_equal(push_reader_read(&world.reader, store, id, NULL), 1);
    assert_int_equal(push_recipient_find(&recipient, store, &bob, &world.reader.message, NULL), 1);
    assert_int_equal(
        push_payload_of_message(&world.payload, store, &world.reader, &recipient, &world.settings, NULL), 0);
    if (memmem(json->data, json->len, part, strlen(part)) == NULL)
        fail_msg("%.*s lacks %s", (int)json->len, json->data, part);
}

struct built {
    size_t size;
    char topic[64];
};

static struct built build(struct store *store) {
    struct push_signer *signer = push_signer_open();
    struct push_request request = {0};
    struct http_post post = {0};
    assert_int_equal(push_request_build(&request, &post, signer, store, &world.settings, &world.device,
                                        &world.payload, NULL),
                     0);
    struct built built = {.size = post.body.len};
    for (const char *const *header = post.headers; *header != NULL; header++) {
        struct str line = str_of(*header);
        if (str_take_prefix(&line, "Topic: ")) str_copy(line, built.topic, sizeof built.topic);
    }
    push_request_fini(&request);
    push_signer_close(signer);
    return built;
}

static void the_longest_texts_stay_below_the_limit(void **state) {
    static const char *const characters[] = {"😀", "\\\"", "\\u0001", "@ann "};
    struct store *store = store_of(state);
    memset(world.settings.address, '"', sizeof world.settings.address - 1);
    set_names(store, "format('%.128c', char(173))"); // A soft hyphen is spelled out.
    for (size_t i = 0; i < sizeof characters / sizeof *characters; i++) {
        struct buf body = {0};
        assert_int_equal(buf_append_text(&body, "{\"content\":\""), 0);
        for (unsigned count = 0; count < 2000; count++)
            assert_int_equal(buf_append_text(&body, characters[i]), 0);
        assert_int_equal(buf_append(&body, "\"}", sizeof "\"}"), 0);
        assert_payload_has(store, post(store, ANN, general_room(), body.data), "…\",\"url\"");
        assert_in_range(build(store).size, 1, PUSH_BODY_LIMIT - 1);
        buf_free(&body);
    }
}

static void mentions_show_the_current_names_unless_the_directory_hides_them(void **state) {
    struct store *store = store_of(state);
    const char *body = "{\"content\":\"**@bob** ＠cem\"}";
    uint64_t id = post(store, ANN, group_room(CLASS), body);
    set_names(store, "''");
    assert_payload_has(store, id, "\"@bob @cem\"");
    set_names(store, "'Dr ' || login");
    assert_payload_has(store, id, "\"@Dr bob @Dr cem\"");
    world.settings.private_directory = true;
    assert_payload_has(store, id, "\"@Dr bob ＠cem\"");
    assert_payload_has(store, post(store, ANN, general_room(), body), "\"@Dr bob ＠cem\"");
    assert_payload_has(store, post(store, ANN, direct_room(BOB), body), "\"@Dr bob ＠cem\"");
}

static void each_room_and_device_has_its_own_topic_except_at_apple(void **state) {
    struct store *store = store_of(state);
    assert_payload_has(store, post(store, ANN, general_room(), "{\"content\":\"one\"}"), "one");
    struct built first = build(store);
    assert_int_equal(strlen(first.topic), 32);
    assert_payload_has(store, post(store, CEM, general_room(), "{\"content\":\"two\"}"), "two");
    assert_string_equal(build(store).topic, first.topic);
    world.device.auth[0]++;
    assert_string_not_equal(build(store).topic, first.topic);
    world.device.auth[0]--;
    assert_payload_has(store, post(store, ANN, group_room(CLASS), "{\"content\":\"one\"}"), "one");
    assert_string_not_equal(build(store).topic, first.topic);
    str_copy(STR("https://web.push.apple.com/1"), world.device.endpoint, sizeof world.device.endpoint);
    assert_string_equal(build(store).topic, "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(the_longest_texts_stay_below_the_limit),
        TEST(mentions_show_the_current_names_unless_the_directory_hides_them),
        TEST(each_room_and_device_has_its_own_topic_except_at_apple),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
