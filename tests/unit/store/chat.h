// Helpers for the tests of room messages. Every test starts with four accounts and one group.
#pragma once

#include "place.h"

enum { ANN = 1, BOB, CEM, DAN, CLASS = 20, CHOIR }; // ANN and BOB are members of CLASS.

#define NOW_US INT64_C(1796000000000000)

static inline struct uuid uuid_of(unsigned number) {
    return change_of(CHANGE_DELETE, number).uuid;
}

static inline struct room_ref group_room(unsigned group) {
    return (struct room_ref){.uuid = uuid_of(group)};
}

static inline struct room_ref direct_room(unsigned peer) {
    return (struct room_ref){.uuid = uuid_of(peer), .direct = true};
}

static inline struct room_ref general_room(void) {
    return (struct room_ref){.uuid = room_general};
}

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

static inline struct change joining(struct room_ref room, unsigned account) {
    return (struct change){
        .kind = CHANGE_MEMBER_ADD, .uuid = room.uuid, .member = uuid_of(account), .machine = true};
}

static inline struct change promoting(struct room_ref room, unsigned account) {
    struct change change = joining(room, account);
    change.room = (struct room_change){.sets = ROOM_SETS_MODERATOR, .moderator = true};
    return change;
}

static inline struct change muting(struct room_ref room, unsigned account) {
    struct change change = joining(room, account);
    change.muted = true;
    return change;
}

static inline struct change disabling(unsigned account, bool disabled) {
    struct change change = change_of(CHANGE_MODIFY, account);
    change.sets = CHANGE_SETS_DISABLED;
    change.disabled = disabled;
    change.machine = true;
    return change;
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

static inline struct change posting(unsigned author, struct room_ref room, const char *body,
                                    const char *key) {
    struct change change;
    message_change_init(&change, CHANGE_MESSAGE, NOW_US);
    change.message.author = uuid_of(author);
    change.message.room = room;
    change.value = str_of(body);
    message_change_set_key(&change, str_of(key));
    return change;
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

static inline struct change editing(unsigned author, uint64_t id, const char *body) {
    struct change change = posting(author, (struct room_ref){0}, body, "");
    change.kind = CHANGE_EDIT;
    change.message.id = id;
    return change;
}

static inline struct change erasing(unsigned actor, uint64_t id) {
    struct change change = editing(actor, id, "deleter");
    change.kind = CHANGE_ERASE;
    return change;
}

static inline struct change erasing_all(enum erase_scope scope, unsigned author, struct room_ref room) {
    struct change change = posting(author, room, "", "");
    change.kind = CHANGE_ERASE;
    change.message.scope = scope;
    change.machine = true;
    return change;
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

// Compares the messages that an account can read in a room, each followed by a space.
static inline void assert_history(struct store *store, unsigned reader, struct room_ref room,
                                  const char *expected) {
    struct room_view view = view_of(store, reader, room);
    struct message_query query = {.kinds = MESSAGES_HISTORY, .scan_max = 10000};
    struct buf text = {0};
    assert_true(store_messages_in(store, &view, &query, append_body, &text, NULL) >= 0);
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
