// Files in the database: uploads, quotas, attachments, readers, and every way in which a file is removed.
#include "file_changes.h"
#include "user_room_changes.h"

#include "base/atomic_file.h"

#include <unistd.h>

#define ROOM group_room(CLASS)
#define HOUR 3600000u

enum { USER_ROOM = 500, FIRST = 1000, SECOND, THIRD };

static int64_t ask(struct store *store, const char *sql) {
    int64_t number;
    assert_int_equal(store_ask(store, sql, &number, NULL), 0);
    return number;
}

// Also checks the totals against the rows.
static void assert_files(struct store *store, int64_t kept, int64_t deleted) {
    assert_int_equal(ask(store, "SELECT count(*) FROM files"), kept);
    assert_int_equal(ask(store, "SELECT count(*) FROM deleted_files"), deleted);
    assert_int_equal(history_of(store).files, kept);
    assert_int_equal(ask(store, "SELECT total(count) FROM file_usage"), kept);
    assert_int_equal(history_of(store).file_bytes, ask(store, "SELECT total(size) FROM files"));
    assert_int_equal(history_of(store).file_bytes, ask(store, "SELECT total(bytes) FROM file_usage"));
}

static const char *path_of(struct store *store, unsigned number) {
    static char path[FILE_PATH_SIZE];
    struct uuid id = uuid_of(number);
    file_path(store->directory, &id, path);
    return path;
}

static void assert_bytes(struct store *store, unsigned number, const char *expected) {
    struct buf bytes = {0};
    assert_int_equal(atomic_file_read(path_of(store, number), true, &bytes, NULL), 0);
    assert_int_equal(bytes.len, strlen(expected)); // A hole reads as zeros, which would end the text.
    assert_text(&bytes, expected);
}

static int can_read(struct store *store, unsigned reader, unsigned number, bool restricted) {
    struct uuid account = uuid_of(reader), id = uuid_of(number);
    return store_readable_file(store, &account, restricted, &id, &(struct stored_file){0}, NULL);
}

static struct answer answer_to(struct store *store, struct change change, enum outcome outcome) {
    struct answer answer;
    assert_int_equal(apply_to(store, &change, &answer), outcome);
    return answer;
}

static void chunks_may_repeat_and_overlap_but_leave_no_gap(void **state) {
    struct store *store = store_of(state);
    struct stored_file file;
    struct uuid id = uuid_of(FIRST);
    done(store, announcing(ANN, FIRST, 9));
    assert_int_equal(answer_to(store, writing(ANN, FIRST, 0, "1234"), OUTCOME_DONE).received, 4);
    assert_int_equal(answer_to(store, writing(ANN, FIRST, 0, "xx"), OUTCOME_REPEATED).received, 4);
    assert_int_equal(answer_to(store, writing(ANN, FIRST, 5, "6"), OUTCOME_VERSION).received, 4);
    expect(store, writing(ANN, FIRST, 4, "567890"), OUTCOME_FORBIDDEN);
    expect(store, writing(BOB, FIRST, 4, "5"), OUTCOME_ABSENT);
    expect(store, announcing(ANN, FIRST, 9), OUTCOME_REPEATED);
    expect(store, announcing(BOB, FIRST, 9), OUTCOME_TAKEN);
    assert_int_equal(answer_to(store, writing(ANN, FIRST, 2, "xx56789"), OUTCOME_DONE).received, 9);
    assert_bytes(store, FIRST, "123456789");
    assert_int_equal(store_file(store, &id, &file, NULL), 1);
    assert_int_equal(file.crc, 0xcbf43926); // the check value of CRC-32
    done(store, disabling(ANN, true));
    expect(store, announcing(ANN, SECOND, 1), OUTCOME_CREDENTIAL);
}

static void a_failed_write_is_a_storage_failure_and_changes_nothing(void **state) {
    struct store *store = store_of(state);
    struct change chunk = writing(ANN, SECOND, 0, "abc");
    struct answer answer;
    struct err err;
    upload(store, ANN, FIRST, "a");
    done(store, announcing(ANN, SECOND, 3));
    assert_int_equal(mkdir(path_of(store, SECOND), 0700), 0);
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_apply(store, &chunk, &answer, &err), OUTCOME_FAILED);
    assert_int_equal(err.code, ERR_STORAGE);
    store_rollback(store);
    assert_int_equal(rmdir(path_of(store, SECOND)), 0);
    done(store, chunk);
    assert_bytes(store, SECOND, "abc");
}

static void a_node_that_lacks_the_start_of_a_file_writes_no_hole(void **state) {
    struct store *store = store_of(state);
    done(store, announcing(ANN, FIRST, 6));
    done(store, writing(ANN, FIRST, 0, "12"));
    assert_int_equal(truncate(path_of(store, FIRST), 1), 0);
    done(store, writing(ANN, FIRST, 2, "34"));
    assert_bytes(store, FIRST, "1");
    assert_int_equal(unlink(path_of(store, FIRST)), 0);
    done(store, writing(ANN, FIRST, 4, "56"));
    assert_int_equal(access(path_of(store, FIRST), F_OK), -1);
}

static void quotas_count_declared_sizes_and_refuse_only_what_exceeds_them(void **state) {
    struct store *store = store_of(state);
    set(store, "herald.files.user", "10");
    set(store, "herald.files.size", "15");
    done(store, announcing(ANN, FIRST, 10));
    assert_non_null(strstr(answer_to(store, announcing(ANN, SECOND, 1), OUTCOME_FULL).refusal, "files.user"));
    struct answer answer = answer_to(store, announcing(BOB, SECOND, 6), OUTCOME_FULL);
    assert_true(answer.over_quota && strstr(answer.refusal, "files.size"));
    done(store, announcing(BOB, SECOND, 5));
    for (unsigned i = 1; i < UNATTACHED_FILES_MAX; i++) done(store, announcing(ANN, SECOND + i, 0));
    assert_false(answer_to(store, announcing(ANN, FIRST - 1, 0), OUTCOME_FULL).over_quota);
    done(store, attaching(ANN, ROOM, SECOND + 1, ""));
    assert_int_equal(store_exec(store, "UPDATE file_usage SET count = 100000", NULL), 0);
    assert_non_null(strstr(answer_to(store, announcing(ANN, FIRST - 1, 0), OUTCOME_FULL).refusal, "100,000"));
    set(store, "herald.files.size", "0");
    assert_non_null(
        strstr(answer_to(store, announcing(CEM, FIRST - 1, 0), OUTCOME_FULL).refusal, "turned off"));
    struct change merged = announcing(ANN, FIRST - 1, 99);
    merged.machine = true;
    done(store, merged);
}

static void an_upgraded_database_refuses_uploads_until_an_admin_sets_a_size(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(store_exec(store, "UPDATE history SET predates_user_rooms = 1", NULL), 0);
    expect(store, announcing(ANN, FIRST, 1), OUTCOME_FULL);
    set(store, "herald.files.size", "1GiB");
    done(store, announcing(ANN, FIRST, 1));
}

static void the_uploader_attaches_a_complete_file_once(void **state) {
    struct store *store = store_of(state);
    expect(store, attaching(ANN, direct_room(CEM), FIRST, ""), OUTCOME_TAKEN);
    done(store, announcing(ANN, FIRST, 1));
    expect(store, attaching(ANN, ROOM, FIRST, ""), OUTCOME_TAKEN);
    done(store, writing(ANN, FIRST, 0, "a"));
    expect(store, attaching(BOB, ROOM, FIRST, ""), OUTCOME_TAKEN);
    struct change twice = attaching(ANN, ROOM, FIRST, "");
    twice.message.files.ids[twice.message.files.count++] = uuid_of(FIRST);
    expect(store, twice, OUTCOME_TAKEN);
    uint64_t id = done(store, attaching(ANN, ROOM, FIRST, "key"));
    assert_int_equal(expect(store, attaching(ANN, ROOM, FIRST, "key"), OUTCOME_REPEATED), id);
    expect(store, attaching(ANN, ROOM, SECOND, "key"), OUTCOME_KEY_REUSED);
    expect(store, attaching(ANN, ROOM, FIRST, "other"), OUTCOME_TAKEN);
    done(store, editing(ANN, id, "edited"));
    assert_int_equal(can_read(store, BOB, FIRST, false), 1);
}

static void exactly_the_readers_of_a_message_read_its_files(void **state) {
    struct store *store = store_of(state);
    upload(store, ANN, FIRST, "a");
    assert_true(can_read(store, ANN, FIRST, false) == 1 && can_read(store, BOB, FIRST, false) == 0);
    done(store, attaching(ANN, ROOM, FIRST, ""));
    assert_true(can_read(store, BOB, FIRST, true) == 1 && can_read(store, CEM, FIRST, false) == 0);
    done(store, joining(ROOM, CEM)); // The room hides its past from new members.
    assert_int_equal(can_read(store, CEM, FIRST, false), 0);
    struct change leaving = joining(ROOM, ANN);
    leaving.kind = CHANGE_MEMBER_REMOVE;
    done(store, leaving);
    assert_int_equal(can_read(store, ANN, FIRST, false), 0);

    share(store, ANN, direct_room(BOB), SECOND);
    post(store, CEM, direct_room(ANN), "hello");
    assert_true(can_read(store, BOB, SECOND, false) == 1 && can_read(store, BOB, SECOND, true) == 0);
    assert_int_equal(can_read(store, CEM, SECOND, false), 0);
    done(store, disabling(BOB, true));
    assert_int_equal(can_read(store, BOB, SECOND, false), 0);
}

static void the_files_of_an_imported_message_are_hidden_from_members_who_joined_later(void **state) {
    struct store *store = store_of(state);
    struct change imported = attaching(ANN, ROOM, FIRST, "");
    imported.kind = CHANGE_IMPORT;
    assert_true(message_change_set_name(&imported, STR("other.rooms"), 1));
    imported.message.sent_us = NOW_US;
    imported.message.clock = clock_of(store);
    upload(store, ANN, FIRST, "a");
    done(store, joining(ROOM, CEM));
    done(store, imported);
    assert_true(can_read(store, BOB, FIRST, false) == 1 && can_read(store, CEM, FIRST, false) == 0);
}

static void restricted_credentials_reach_only_the_unattached_files_that_they_uploaded(void **state) {
    struct store *store = store_of(state);
    struct change own = announcing(ANN, FIRST, 0), deletion = file_change(CHANGE_FILE_DELETE, ANN, SECOND);
    own.message.restricted = deletion.message.restricted = true;
    done(store, own);
    upload(store, ANN, SECOND, "draft");
    assert_true(can_read(store, ANN, FIRST, true) == 1 && can_read(store, ANN, SECOND, true) == 0);
    expect(store, deletion, OUTCOME_ABSENT);
    done(store, attaching(ANN, direct_room(BOB), FIRST, ""));
    done(store, creating_room(ANN, USER_ROOM, "lunch", false));
    done(store, attaching(ANN, group_room(USER_ROOM), SECOND, ""));
    share(store, ANN, general_room(), THIRD);
    assert_int_equal(can_read(store, ANN, THIRD, true), 1);
    assert_true(can_read(store, ANN, FIRST, true) == 0 && can_read(store, ANN, SECOND, true) == 1);
}

static void the_files_of_a_deleted_private_room_stay_confidential_until_their_removal(void **state) {
    struct store *store = store_of(state);
    struct stored_file file;
    struct uuid id = uuid_of(FIRST);
    done(store, creating_room(ANN, USER_ROOM, "plot", true));
    flood(store, ANN, group_room(USER_ROOM), "x", 1100); // more than one change removes
    share(store, ANN, group_room(USER_ROOM), FIRST);
    done(store, about_member(CHANGE_USER_ROOM_DELETE, 0, USER_ROOM, 0));
    assert_int_equal(store_file(store, &id, &file, NULL), 1);
    assert_true(file.confidential);
}

static void deleting_a_file_announces_its_message(void **state) {
    struct store *store = store_of(state);
    uint64_t id = share(store, ANN, direct_room(BOB), FIRST);
    struct change restricted = file_change(CHANGE_FILE_DELETE, ANN, FIRST);
    restricted.message.restricted = true;
    expect(store, restricted, OUTCOME_ABSENT);
    restricted.uuid = (struct uuid){0};
    expect(store, restricted, OUTCOME_ABSENT);
    expect(store, file_change(CHANGE_FILE_DELETE, BOB, FIRST), OUTCOME_ABSENT);
    assert_int_equal(ask(store, "SELECT count(*) FROM annotations"), 0);
    done(store, file_change(CHANGE_FILE_DELETE, ANN, FIRST));
    assert_int_equal(ask(store, "SELECT message FROM annotations"), id);
    assert_files(store, 0, 1);
}

static void an_admin_deletes_the_files_of_an_uploader_in_bounded_steps(void **state) {
    struct store *store = store_of(state);
    struct change deletion = file_change(CHANGE_FILE_DELETE, ANN, FIRST);
    for (unsigned i = 0; i <= FILE_DELETIONS_MAX; i++) {
        struct change empty = announcing(ANN, SECOND + i, 0);
        empty.machine = true;
        done(store, empty);
    }
    share(store, BOB, ROOM, FIRST);
    deletion.uuid = (struct uuid){0};
    deletion.machine = true;
    assert_int_equal(answer_to(store, deletion, OUTCOME_DONE).received, FILE_DELETIONS_MAX);
    assert_int_equal(answer_to(store, deletion, OUTCOME_DONE).received, 1);
    expect(store, deletion, OUTCOME_ABSENT);
    assert_files(store, 1, FILE_DELETIONS_MAX + 1);
}

static void every_way_of_deleting_a_message_deletes_its_files(void **state) {
    struct store *store = store_of(state);
    unsigned number = FIRST;
    done(store, erasing(ANN, share(store, ANN, ROOM, number++)));
    assert_files(store, 0, 1);
    for (enum erase_scope scope = ERASE_ROOM; scope <= ERASE_AUTHOR_IN_ROOM; scope++) {
        post(store, ANN, ROOM, "before");
        share(store, ANN, ROOM, number++);
        struct change bulk = erasing(ANN, 0);
        bulk.machine = true;
        bulk.message.scope = scope;
        bulk.message.room = ROOM;
        done(store, bulk);
        assert_files(store, 0, number - FIRST);
    }
    share(store, ANN, ROOM, number++);
    done(store, change_of(CHANGE_GROUP_DELETE, CLASS));
    assert_files(store, 0, number - FIRST);

    share(store, ANN, general_room(), number++);
    set(store, "herald.history.size", "64KiB");
    flood(store, ANN, general_room(), "x", 1000);
    assert_files(store, 0, number - FIRST);

    share(store, ANN, general_room(), number++);
    set(store, "herald.history.age", "1h");
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_adopt_hiding(store, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
    tick(store, HOUR);
    tick(store, HOUR);
    assert_int_equal(can_read(store, BOB, number - 1, false), 0); // The message is hidden before its removal.
    assert_int_equal(store_begin(store, NULL), 0);
    assert_int_equal(store_remove_rows(store, NULL), 0);
    assert_int_equal(store_commit(store, NULL), 0);
    assert_files(store, 0, number - FIRST);
}

static void deleting_an_account_keeps_only_its_attachments(void **state) {
    struct store *store = store_of(state);
    share(store, ANN, ROOM, FIRST);
    upload(store, ANN, SECOND, "draft");
    done(store, change_of(CHANGE_DELETE, ANN));
    assert_files(store, 1, 1);
    assert_int_equal(can_read(store, BOB, FIRST, false), 1);
}

static uint64_t due_in(struct store *store) {
    uint64_t ms;
    assert_int_equal(store_files_due(store, &ms, NULL), 0);
    return ms;
}

static void files_age_from_the_tick_after_their_upload(void **state) {
    struct store *store = store_of(state);
    assert_int_equal(due_in(store), UINT64_MAX);
    upload(store, ANN, FIRST, "draft");
    assert_int_equal(due_in(store), 0);
    tick(store, 48 * HOUR); // An idle cluster reports its idle time with the first tick.
    assert_int_equal(due_in(store), 24 * HOUR);
    uint64_t id = share(store, ANN, ROOM, SECOND);
    tick(store, 24 * HOUR - 1000);
    assert_files(store, 2, 0);
    tick(store, 1000);
    assert_files(store, 1, 1);
    tick(store, 100 * HOUR);
    set(store, "herald.files.age", "101h");
    assert_int_equal(due_in(store), HOUR - 1000);
    tick(store, HOUR);
    assert_files(store, 0, 2);
    assert_int_equal(ask(store, "SELECT message FROM annotations"), id);
    assert_history(store, BOB, ROOM, "{} ");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        CHAT_TEST(chunks_may_repeat_and_overlap_but_leave_no_gap),
        CHAT_TEST(a_failed_write_is_a_storage_failure_and_changes_nothing),
        CHAT_TEST(a_node_that_lacks_the_start_of_a_file_writes_no_hole),
        CHAT_TEST(quotas_count_declared_sizes_and_refuse_only_what_exceeds_them),
        CHAT_TEST(an_upgraded_database_refuses_uploads_until_an_admin_sets_a_size),
        CHAT_TEST(the_uploader_attaches_a_complete_file_once),
        CHAT_TEST(exactly_the_readers_of_a_message_read_its_files),
        CHAT_TEST(the_files_of_an_imported_message_are_hidden_from_members_who_joined_later),
        CHAT_TEST(restricted_credentials_reach_only_the_unattached_files_that_they_uploaded),
        CHAT_TEST(the_files_of_a_deleted_private_room_stay_confidential_until_their_removal),
        CHAT_TEST(deleting_a_file_announces_its_message),
        CHAT_TEST(an_admin_deletes_the_files_of_an_uploader_in_bounded_steps),
        CHAT_TEST(every_way_of_deleting_a_message_deletes_its_files),
        CHAT_TEST(deleting_an_account_keeps_only_its_attachments),
        CHAT_TEST(files_age_from_the_tick_after_their_upload),
    };
    return cmocka_run_group_tests_name("files", tests, NULL, NULL);
}
