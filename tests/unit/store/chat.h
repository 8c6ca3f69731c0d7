// Helpers for the tests of room messages. Every test starts with four accounts and one group.
#pragma once

#include "chat_changes.h"

// Applies a change after a round trip through its encoding, as a cluster does. Returns answer.message.
static inline uint64_t expect(struct store *store, struct change change, enum outcome outcome) {
    struct buf bytes = {0};
    struct change decoded;
    struct answer answer;
    assert_int_equal(change_encode(&change, &bytes), 0);
    assert_int_equal(change_decode(buf_str(&bytes), &decoded), 0);
    if (outcome == OUTCOME_DONE)
        assert_done(store, &decoded, &answer);
    else
        assert_refused(store, &decoded, &answer, outcome);
    buf_free(&bytes);
    return answer.message;
}

static inline uint64_t done(struct store *store, struct change change) {
    return expect(store, change, OUTCOME_DONE);
}

static inline void add_group(struct store *store, unsigned number, const char *name) {
    struct change change = change_of(CHANGE_GROUP_ADD, number);
    assert_int_equal(group_name_parse(str_of(name), &change.login, NULL), 0);
    done(store, change);
}

static inline void set_options(struct store *store, unsigned group, unsigned sets,
                               struct room_options options) {
    struct change change = change_of(CHANGE_GROUP_MODIFY, group);
    change.room = (struct room_change){.sets = sets, .options = options};
    done(store, change);
}

static inline void set(struct store *store, const char *key, const char *value) {
    done(store, change_setting(CHANGE_SETTING_PUT, key, value));
}

static inline uint64_t post(struct store *store, unsigned author, struct room_ref room, const char *body) {
    return done(store, posting(author, room, body, ""));
}

// Posts many messages in one transaction.
static inline void flood(struct store *store, unsigned author, struct room_ref room, const char *body,
                         unsigned count) {
    struct change change = posting(author, room, body, "");
    struct answer answer;
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < count; i++)
        assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    assert_int_equal(store_commit(store, NULL), 0);
}

static inline void tick(struct store *store, uint32_t ms) {
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_tick(store, ms, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
}

// Also checks the totals against the rows.
static inline struct history_state history_of(struct store *store) {
    struct history_state state;
    int64_t rows, bytes, wrong;
    assert_int_equal(store_history_state(store, &state, NULL), 0);
    assert_int_equal(store_ask(store, "SELECT count(*) FROM messages", &rows, NULL), 0);
    assert_int_equal(store_ask(store, "SELECT total(bytes) FROM usage", &bytes, NULL), 0);
    assert_int_equal(
        store_ask(
            store,
            "SELECT count(*) FROM usage u WHERE bytes <> (SELECT total(150 + coalesce(length(body), 0)) "
            "FROM messages WHERE author = u.author)",
            &wrong, NULL),
        0);
    assert_int_equal(state.rows, rows);
    assert_int_equal(state.bytes, bytes);
    assert_int_equal(wrong, 0);
    return state;
}

static inline int find_view(struct store *store, unsigned reader, struct room_ref room,
                            struct room_view *view) {
    struct uuid account = uuid_of(reader);
    return store_room_view(store, &account, &room, view, NULL);
}

static inline struct room_view view_of(struct store *store, unsigned reader, struct room_ref room) {
    struct room_view view;
    assert_int_equal(find_view(store, reader, room, &view), 1);
    return view;
}

static inline bool append_body(const struct stored_message *message, void *text) {
    const char *mark = message->kind == MESSAGE_EDIT_NOTICE     ? "edit:"
                       : message->kind == MESSAGE_DELETE_NOTICE ? "gone:"
                                                                : "";
    return buf_append_text(text, mark) == 0 && buf_append_str(text, message->body) == 0 &&
           buf_append_text(text, " ") == 0;
}

static inline void assert_text(struct buf *text, const char *expected) {
    assert_int_equal(buf_append(text, "", 1), 0);
    assert_string_equal(text->data, expected);
    buf_free(text);
}

// Lists the rows of all rooms that an account can read.
static inline int messages_of(struct store *store, const struct uuid *account, enum room_scope scope,
                              struct message_query *query, message_callback *each, void *context,
                              struct err *err) {
    struct buf views = {0};
    int rc = store_readable_rooms(store, account, scope, &views, err);
    if (rc == 0)
        rc = store_messages_in(store, (const void *)views.data, views.len / sizeof(struct room_view), query,
                               each, context, err);
    buf_free(&views);
    return rc;
}

// Compares the messages that an account can read in a room, each followed by a space.
static inline void assert_history(struct store *store, unsigned reader, struct room_ref room,
                                  const char *expected) {
    struct room_view view = view_of(store, reader, room);
    struct message_query query = {.kinds = MESSAGES_HISTORY, .scan_max = 10000};
    struct buf text = {0};
    assert_true(store_messages_in(store, &view, 1, &query, append_body, &text, NULL) >= 0);
    assert_text(&text, expected);
}

// Compares what live delivery reads after an ID.
static inline void assert_live(struct store *store, uint64_t after, const char *expected) {
    struct message_query query = {.position = after, .kinds = MESSAGES_LIVE, .scan_max = 10000};
    struct buf text = {0};
    assert_true(store_messages_all(store, &query, append_body, &text, NULL) >= 0);
    assert_true(query.finished);
    assert_int_equal(query.position, history_of(store).last_id);
    assert_text(&text, expected);
}

static inline void populate(struct store *store) {
    static const char *const logins[] = {[ANN] = "ann", [BOB] = "bob", [CEM] = "cem", [DAN] = "dan"};
    assert_int_equal(store_exec(store, "PRAGMA synchronous = OFF", NULL), 0);
    for (unsigned i = ANN; i <= DAN; i++) done(store, change_creating(logins[i], i));
    add_group(store, CLASS, "7b");
    done(store, joining(group_room(CLASS), ANN));
    done(store, joining(group_room(CLASS), BOB));
}

static inline int chat_setup(void **state) {
    (void)place_setup(state);
    populate(((struct place *)*state)->store);
    return 0;
}

static inline struct store *store_of(void **state) {
    return ((struct place *)*state)->store;
}

#define CHAT_TEST(name) cmocka_unit_test_setup_teardown(name, chat_setup, place_teardown)
