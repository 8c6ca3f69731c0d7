// The totals of the message history, and the settings that govern rooms.
#include "store/files/files_private.h"
#include "store/messages/habits_private.h"
#include "store/messages/retention.h"

#include <string.h>

#define FORMER_SIZE  (UINT64_C(1) << 30) // the default limit below batch level 31
#define DEFAULT_RATE (UINT64_C(2) << 20)

static const struct file_settings default_file_settings = {.size = UINT64_C(10) << 30,
                                                           .user = UINT64_C(1) << 30,
                                                           .max = UINT64_C(100) << 20,
                                                           .rate = UINT64_C(4) << 20};

// --- helpers for statements ----------------------------------------------------------------------------------

int row_take_number(struct row *row, int64_t *number, struct err *err) {
    int found = row_next(row, err);
    if (found == 1) *number = row_number(row, 0);
    row_end(row);
    return found;
}

bool row_uuid(struct row *row, int column, struct uuid *uuid) {
    *uuid = (struct uuid){0};
    return sqlite3_column_type(row->statement, column) == SQLITE_NULL ||
           row_bytes(row, column, uuid->bytes, sizeof uuid->bytes);
}

// --- totals --------------------------------------------------------------------------------------------------

static bool is_writing(const struct store *store) {
    return store->writer && !sqlite3_get_autocommit(store->db);
}

static int read_state(struct store *store, struct history_state *state, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_HISTORY);
    int found = row_next(&row, err);
    if (found == 1)
        *state = (struct history_state){
            .last_id = row_natural(&row, 0),
            .generation_began = row_natural(&row, 1),
            .rows = row_natural(&row, 2),
            .bytes = row_natural(&row, 3),
            .stored = row_natural(&row, 4),
            .evicted = row_natural(&row, 5),
            .markers = row_natural(&row, 6),
            .upgraded = row_number(&row, 7) != 0,
            .hides_expired = row_number(&row, 8) != 0,
            .expired_rows = row_natural(&row, 9),
            .files = row_natural(&row, 10),
            .file_bytes = row_natural(&row, 11),
            .predates_uploads = row_number(&row, 12) != 0,
            .backfill = (enum backfill)row_number(&row, 13),
            .keeps_all = row_number(&row, 14) != 0,
        };
    else if (found == 0)
        (void)store_refused(store, SQLITE_CORRUPT, err); // The migration creates the row.
    row_end(&row);
    return found == 1 ? 0 : -1;
}

int store_history_state(struct store *store, struct history_state *state, struct err *err) {
    if (!is_writing(store)) return read_state(store, state, err);
    *state = store->history;
    return 0;
}

int history_begin(struct store *store, struct err *err) {
    store->history_changed = store->knows_room_settings = false;
    return read_state(store, &store->history, err);
}

int history_commit(struct store *store, struct err *err) {
    const struct history_state *state = &store->history;
    if (!store->history_changed) return 0;
    return STORE_RUN(store, STATEMENT_HISTORY_KEEP, err, AS_NATURAL(state->last_id),
                     AS_NATURAL(state->generation_began), AS_NATURAL(state->rows), AS_NATURAL(state->bytes),
                     AS_NATURAL(state->stored), AS_NATURAL(state->evicted), AS_NATURAL(state->markers),
                     AS_NUMBER(state->hides_expired), AS_NATURAL(state->expired_rows),
                     AS_NATURAL(state->files), AS_NATURAL(state->file_bytes), AS_NUMBER(state->backfill),
                     AS_NUMBER(state->keeps_all));
}

uint64_t history_next_id(struct store *store, const struct change *change) {
    uint64_t limit = change && change->revised ? MESSAGE_JUMP_MAX : MESSAGE_TIME_MAX_US;
    uint64_t time = change ? change->message.now_us : 0;
    if (time > limit) time = limit;
    struct history_state *state = &store->history;
    state->last_id = time > state->last_id ? time : state->last_id + 1;
    store->history_changed = true;
    return state->last_id;
}

void history_new_generation(struct store *store) {
    store->history.generation_began = store->history.last_id;
    store->history_changed = true;
}

int history_follow(struct store *store, const struct change *change, const struct answer *answer,
                   struct err *err) {
    int64_t account = (int64_t)answer->account.created;
    if (change->kind == CHANGE_SETTING_PUT || change->kind == CHANGE_SETTING_DELETE)
        store->knows_room_settings = false;
    if ((change->kind == CHANGE_SETTING_PUT && strcmp(change->setting, "herald.history.age") == 0) ||
        (change->kind == CHANGE_GROUP_MODIFY && change->room.sets & ROOM_SETS_MAX_AGE))
        return expiry_hide(store, true, err);
    if (change->kind == CHANGE_GROUP_DELETE) return preferences_drop_room(store, &change->uuid, err);
    if (change->kind == CHANGE_DELETE && preferences_drop_account(store, &change->uuid, err) != 0) return -1;
    if (change->kind == CHANGE_DELETE && habits_drop_account(store, &change->uuid, err) != 0) return -1;
    if (change->kind == CHANGE_DELETE && files_drop_account(store, &change->uuid, err) != 0) return -1;
    if (change->kind == CHANGE_DELETE && avatar_drop_account(store, &answer->account, err) != 0) return -1;
    if (change->kind == CHANGE_DELETE && annotations_remove_account(store, change, account, err) != 0)
        return -1;
    if (change->kind == CHANGE_DELETE && user_rooms_drop_account(store, answer->account.created, err) != 0)
        return -1;
    if (change->kind == CHANGE_DELETE &&
        STORE_RUN(store, STATEMENT_FOLLOWS_OF_ACCOUNT_DELETE, err, AS_NUMBER(account)) != 0)
        return -1;
    if (change->kind == CHANGE_DELETE && store->history.last_id > 0)
        return STORE_RUN(store, STATEMENT_MARKERS_OF_ACCOUNT_DELETE, err, AS_NUMBER(account));
    if (change->kind != CHANGE_MODIFY || answer->account.enabled != answer->clock || change->revised ||
        change->extension.sets_guest)
        return 0;
    // Changes from before batch level 7 treat re-enabling an account as joining its groups again.
    return STORE_RUN(store, STATEMENT_MEMBER_RESTART, err, AS_NUMBER(account),
                     AS_NATURAL(store->history.last_id), AS_NATURAL(answer->clock));
}

// --- settings ------------------------------------------------------------------------------------------------

void store_lift_default_size(struct store *store) {
    if (store->history.keeps_all) return;
    store->history.keeps_all = store->history_changed = true;
    store->knows_room_settings = false;
}

uint64_t history_default_size(const struct history_state *state) {
    return state->keeps_all ? HISTORY_UNLIMITED : FORMER_SIZE;
}

const char *direct_policy_name(enum direct_policy policy) {
    static const char *const names[] = {
        [DIRECT_OFF] = "off", [DIRECT_SHARED] = "shared", [DIRECT_ANYONE] = "anyone"};
    return names[policy];
}

struct str setting_trim_end(struct str value) {
    while (value.len > 0 && (unsigned char)value.ptr[value.len - 1] <= ' ') value.len--;
    return value;
}

// An age needs its unit, because "3600" would otherwise delete every message after 3.6 seconds.
static bool room_age_parse(struct str text, uint64_t *ms) {
    uint64_t bare;
    return !text_parse_u64(text, &bare) && text_parse_duration(text, ms) && *ms >= 1000 &&
           *ms <= ROOM_AGE_MAX_MS;
}

static void take_file_setting(struct file_settings *settings, struct str key, struct str value) {
    uint64_t number;
    if (str_equal_text(key, "herald.files.age") && room_age_parse(value, &number)) settings->age_ms = number;
    if (!text_parse_size(value, &number) || number > INT64_MAX) return;
    if (str_equal_text(key, "herald.files.size")) settings->size = number;
    if (number == 0) return;
    if (str_equal_text(key, "herald.files.user")) settings->user = number;
    if (str_equal_text(key, "herald.files.max") && number <= FILE_SIZE_MAX) settings->max = number;
    if (str_equal_text(key, "herald.files.rate")) settings->rate = number;
}

// The query selects a range of keys, because SQLite would build a temporary table for a list of them.
static void take_setting(struct room_settings *settings, struct str key, struct str value) {
    uint64_t number;
    if (str_equal_text(key, "herald.history.size")) {
        if (text_parse_size(value, &number) && number > 0)
            settings->size = number < HISTORY_UNLIMITED ? number : HISTORY_UNLIMITED;
    } else if (str_equal_text(key, "herald.history.rate")) {
        if (text_parse_size(value, &number) && number > 0) settings->rate = number;
    } else if (str_equal_text(key, "herald.history.age")) {
        if (room_age_parse(value, &number)) settings->age_ms = number;
    } else if (str_equal_text(key, "herald.general")) {
        if (str_equal_text(value, "on")) settings->general = true;
        if (str_equal_text(value, "off")) settings->general = false;
    } else if (str_equal_text(key, "herald.public_stream")) {
        settings->public_stream = !str_equal_text(value, "off");
    } else if (str_equal_text(key, "herald.direct")) {
        for (enum direct_policy policy = DIRECT_OFF; policy <= DIRECT_ANYONE; policy++)
            if (str_equal_text(value, direct_policy_name(policy))) settings->direct = policy;
    } else {
        take_file_setting(&settings->files, key, value);
    }
}

static int read_settings(struct store *store, struct room_settings *settings, struct err *err) {
    struct history_state state;
    struct str key, value;
    int more;
    if (store_history_state(store, &state, err) != 0) return -1;
    *settings = (struct room_settings){.size = history_default_size(&state),
                                       .rate = DEFAULT_RATE,
                                       .general = !state.upgraded,
                                       .public_stream = true,
                                       .direct = state.upgraded ? DIRECT_OFF : DIRECT_ANYONE,
                                       .files = default_file_settings};
    if (state.predates_uploads) settings->files.size = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_SETTINGS);
    while ((more = row_next(&row, err)) == 1) {
        if (!row_str(&row, 0, &key) || !row_str(&row, 1, &value)) {
            more = row_damaged(&row, err);
            break;
        }
        if (value.len > 0) take_setting(settings, key, setting_trim_end(value));
    }
    row_end(&row);
    return more;
}

int store_room_settings(struct store *store, struct room_settings *settings, struct err *err) {
    if (!is_writing(store)) return read_settings(store, settings, err);
    if (!store->knows_room_settings && read_settings(store, &store->room_settings, err) != 0) return -1;
    store->knows_room_settings = true;
    *settings = store->room_settings;
    return 0;
}
