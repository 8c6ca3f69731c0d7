// Returns a database to an earlier schema, for the tests of migrations.
#pragma once

#include "store/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

// After each of these functions, the caller sets an earlier user_version, and reopens the database.
static inline void undo_migrations_after_39(struct store *store) {
    const char *sql =
        "DROP TABLE lapse_record; DROP INDEX accounts_lapsed;"
        "DROP TABLE subjects; DROP INDEX accounts_expiring; DROP INDEX signup_requests_subject;"
        "CREATE INDEX accounts_expiring ON accounts (expires_ms) WHERE expires_ms > 0 AND NOT disabled;"
        "ALTER TABLE accounts DROP COLUMN connected; ALTER TABLE accounts DROP COLUMN lapsed;"
        "ALTER TABLE requests DROP COLUMN connected; ALTER TABLE requests DROP COLUMN lapsed;"
        "ALTER TABLE signup_requests DROP COLUMN issuer; ALTER TABLE signup_requests DROP COLUMN subject;"
        "ALTER TABLE signup_requests DROP COLUMN verified";
    assert_int_equal(store_exec(store, sql, NULL), 0);
}

static inline void undo_migrations_after_38(struct store *store) {
    undo_migrations_after_39(store);
    assert_int_equal(store_exec(store, "DROP INDEX accounts_not_everybody", NULL), 0);
    const char *sql =
        "DROP INDEX accounts_guest; ALTER TABLE accounts DROP COLUMN guest;"
        "ALTER TABLE requests DROP COLUMN guest;"
        "ALTER TABLE signups DROP COLUMN guest; ALTER TABLE signup_requests DROP COLUMN guest;"
        "ALTER TABLE signups DROP COLUMN rooms; ALTER TABLE signup_requests DROP COLUMN rooms;"
        "DROP INDEX membership_guests; ALTER TABLE membership DROP COLUMN of_guest;"
        "DROP INDEX user_room_members_guests; ALTER TABLE user_room_members DROP COLUMN of_guest";
    assert_int_equal(store_exec(store, sql, NULL), 0);
}

static inline void undo_migrations_after_37(struct store *store) {
    undo_migrations_after_38(store);
    const char *sql = "DROP TABLE favorites; ALTER TABLE messages DROP COLUMN mentioned_groups;"
                      "DROP TABLE group_rooms; DROP INDEX user_room_members_position;"
                      "ALTER TABLE user_room_members DROP COLUMN position;"
                      "CREATE INDEX user_room_members_joined ON user_room_members (room, joined)";
    assert_int_equal(store_exec(store, sql, NULL), 0);
}

static inline void undo_migrations_after_36(struct store *store) {
    undo_migrations_after_37(store);
    const char *sql = "ALTER TABLE user_rooms DROP COLUMN kind; ALTER TABLE history DROP COLUMN import_end;"
                      "DROP TABLE imported_authors";
    assert_int_equal(store_exec(store, sql, NULL), 0);
}

static inline void undo_migrations_after_34(struct store *store) {
    undo_migrations_after_36(store);
    assert_int_equal(
        store_exec(store, "DROP TABLE revoked_secrets; ALTER TABLE history DROP COLUMN keeps_all", NULL), 0);
}

static inline void undo_migrations_after_33(struct store *store) {
    undo_migrations_after_34(store);
    assert_int_equal(store_exec(store, "DROP INDEX follows_marked", NULL), 0);
}

static inline void undo_migrations_after_32(struct store *store) {
    undo_migrations_after_33(store);
    const char *of_habits = "DROP TABLE saved; DROP TABLE statuses; DROP TABLE habit_changes;"
                            "ALTER TABLE reads DROP COLUMN marked; ALTER TABLE follows DROP COLUMN marked";
    assert_int_equal(store_exec(store, of_habits, NULL), 0);
}

static inline void undo_migrations_after_31(struct store *store) {
    undo_migrations_after_32(store);
    assert_int_equal(store_exec(store, "DROP INDEX membership_account", NULL), 0);
}

static inline void undo_migrations_after_30(struct store *store) {
    undo_migrations_after_31(store);
    const char *of_deleted_accounts = "DROP TABLE deleted_accounts; DROP INDEX former_logins_uuid;"
                                      "ALTER TABLE former_logins DROP COLUMN reserved";
    assert_int_equal(store_exec(store, of_deleted_accounts, NULL), 0);
}

static inline void undo_migrations_after_29(struct store *store) {
    undo_migrations_after_30(store);
    assert_int_equal(store_exec(store, "ALTER TABLE user_rooms DROP COLUMN temporary", NULL), 0);
}

static inline void undo_migrations_after_28(struct store *store) {
    undo_migrations_after_29(store);
    const char *of_follows =
        "DROP TRIGGER follows_after_removal; DROP TRIGGER follows_after_deletion; DROP TABLE follows;"
        "DROP INDEX messages_main; ALTER TABLE messages DROP COLUMN in_room;"
        "ALTER TABLE reads DROP COLUMN replies; ALTER TABLE history DROP COLUMN backfill;"
        "ALTER TABLE history DROP COLUMN backfill_room; ALTER TABLE history DROP COLUMN backfill_thread";
    assert_int_equal(store_exec(store, of_follows, NULL), 0);
    assert_int_equal(store_exec(store, "DROP TABLE missed_mail_earlier", NULL), 0);
}

static inline void undo_migrations_after_27(struct store *store) {
    undo_migrations_after_28(store);
    assert_int_equal(store_exec(store, "ALTER TABLE logouts DROP COLUMN methods", NULL), 0);
}

static inline void undo_migrations_after_26(struct store *store) {
    undo_migrations_after_27(store);
    assert_int_equal(store_exec(store, "DROP TABLE ended_sessions", NULL), 0);
}

static inline void undo_migrations_after_25(struct store *store) {
    undo_migrations_after_26(store);
    const char *of_threads =
        "DROP INDEX messages_thread; DROP INDEX messages_fold; ALTER TABLE messages DROP COLUMN thread";
    assert_int_equal(store_exec(store, of_threads, NULL), 0);
}

static inline void undo_migrations_after_24(struct store *store) {
    undo_migrations_after_25(store);
    assert_int_equal(store_exec(store, "DROP TABLE missed_mail", NULL), 0);
    assert_int_equal(store_exec(store, "DROP TABLE notify_defaults", NULL), 0);
}

static inline void undo_migrations_after_23(struct store *store) {
    undo_migrations_after_24(store);
    const char *of_expiry = "DROP INDEX accounts_expiring; ALTER TABLE accounts DROP COLUMN expires_ms;"
                            "ALTER TABLE requests DROP COLUMN expires_ms;"
                            "ALTER TABLE tokens DROP COLUMN expires_ms";
    assert_int_equal(store_exec(store, of_expiry, NULL), 0);
    assert_int_equal(store_exec(store, "DROP TABLE retired_secrets", NULL), 0);
    assert_int_equal(store_exec(store, "DROP TABLE logouts", NULL), 0);
}

static inline void undo_migrations_after_22(struct store *store) {
    undo_migrations_after_23(store);
    const char *of_sessions = "DROP INDEX sessions_sid; ALTER TABLE sessions DROP COLUMN sid;"
                              "ALTER TABLE sessions DROP COLUMN spent_generation;"
                              "ALTER TABLE sessions DROP COLUMN spent_ms";
    assert_int_equal(store_exec(store, of_sessions, NULL), 0);
    assert_int_equal(store_exec(store, "DROP TABLE account_history", NULL), 0);
    assert_int_equal(store_exec(store, "DROP TABLE last_active; DROP TABLE last_active_start", NULL), 0);
}

static inline void undo_migrations_after_21(struct store *store) {
    undo_migrations_after_22(store);
    const char *sql = "DROP INDEX signup_requests_until; ALTER TABLE signup_requests DROP COLUMN until_ms";
    assert_int_equal(store_exec(store, sql, NULL), 0);
}

static inline void undo_migrations_after_20(struct store *store) {
    undo_migrations_after_21(store);
    assert_int_equal(store_exec(store, "DROP TABLE unix_entries; DROP TABLE unix_numbering", NULL), 0);
}

static inline void undo_migrations_after_19(struct store *store) {
    undo_migrations_after_20(store);
    const char *sql = "DROP TABLE signups; DROP TABLE signup_requests; DROP INDEX accounts_disabled";
    assert_int_equal(store_exec(store, sql, NULL), 0);
}

static inline void undo_migrations_after_18(struct store *store) {
    undo_migrations_after_19(store);
    assert_int_equal(
        store_exec(store,
                   "DROP TABLE general; DROP TABLE room_joins;"
                   "ALTER TABLE user_rooms DROP COLUMN locks; ALTER TABLE membership DROP COLUMN locks;"
                   "ALTER TABLE user_room_members DROP COLUMN locks;"
                   "ALTER TABLE annotations DROP COLUMN pinner",
                   NULL),
        0);
}

static inline void undo_migrations_after_14(struct store *store) {
    undo_migrations_after_18(store);
    assert_int_equal(
        store_exec(store,
                   "DROP INDEX credentials_app;"
                   "ALTER TABLE sessions DROP COLUMN kept; ALTER TABLE sessions DROP COLUMN keep_ms;"
                   "ALTER TABLE sessions DROP COLUMN used_ms; ALTER TABLE sessions DROP COLUMN for_site",
                   NULL),
        0);
}
