// Reads and changes the state of e-mails about missed messages. See missed_mail.h.
#include "store/messages/missed_mail.h"

#include "store/messages/messages_private.h"
#include "store/send_cursors.h"
#include "wire/known_settings.h"
#include "wire/preference_change.h"

// Only a restore sets this cursor.
static const struct uuid floor_cursor_id = {{'m', 'i', 's', 's', 'e', 'd'}};
// It has the revision that turned e-mails on, if the setting has been written again since then.
static const struct uuid since_cursor_id = {{'m', 'i', 's', 's', 'e', 'd', '-', 'o', 'n'}};

// --- the site ------------------------------------------------------------------------------------------------

static int read_setting(struct store *store, struct missed_site *site, struct err *err) {
    struct setting setting = {0};
    struct send_cursor cursor;
    struct buf value = {0};
    int found = store_setting(store, MISSED_SETTING, &setting, &value, err);
    *site = (struct missed_site){
        .limit = known_setting_limit(known_setting_find(STR(MISSED_SETTING)), buf_str(&value)),
        .since = setting.version};
    buf_free(&value);
    if (found == 1) found = store_send_cursor(store, &since_cursor_id, &cursor, err);
    if (found == 1) site->since = cursor.position;
    return found < 0 ? -1 : 0;
}

int store_missed_limit(struct store *store, uint64_t *limit, struct err *err) {
    struct missed_site site;
    int rc = read_setting(store, &site, err);
    *limit = site.limit;
    return rc;
}

int store_missed_site(struct store *store, int64_t now_ms, struct missed_site *site, struct err *err) {
    struct send_cursor cursor;
    if (read_setting(store, site, err) != 0 || store_send_cursor(store, &floor_cursor_id, &cursor, err) < 0)
        return -1;
    site->floor = cursor.position;
    struct row row = ROW_BEGIN(store, STATEMENT_MISSED_COUNTS, AS_NUMBER(now_ms), AS_NUMBER(MISSED_DAY_MS));
    int found = row_next(&row, err);
    if (found == 1) {
        site->sent = row_natural(&row, 0);
        site->dropped = row_natural(&row, 1);
    }
    row_end(&row);
    return found < 0 ? -1 : 0;
}

bool missed_site_has_room(const struct missed_site *site, bool direct) {
    return site->sent < site->limit - (direct ? 0 : site->limit / MISSED_RESERVE_SHARE);
}

int missed_skip_restored(struct store *store, struct err *err) {
    struct history_state history;
    uint64_t limit;
    if (store_missed_limit(store, &limit, err) != 0 || store_history_state(store, &history, err) != 0)
        return -1;
    return limit > 0 ? send_cursor_start(store, &floor_cursor_id, history.last_id, err) : 0;
}

int missed_keep_waiting(struct store *store, struct err *err) {
    struct missed_site site;
    if (read_setting(store, &site, err) != 0) return -1;
    return site.limit > 0 ? send_cursor_start(store, &since_cursor_id, site.since, err)
                          : send_cursor_delete(store, &since_cursor_id, err);
}

// --- users ---------------------------------------------------------------------------------------------------

int store_missed_user(struct store *store, const struct uuid *account, struct missed_user *user,
                      struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MISSED_USER, AS_ID(account));
    int found = row_next(&row, err);
    *user = (struct missed_user){0};
    if (found == 1) {
        user->reachable = row_number(&row, 0) != 0;
        user->turned_off = row_number(&row, 1) != 0;
        user->covered = row_natural(&row, 2);
        user->mailed_ms = row_number(&row, 3);
        user->dropped_ms = row_number(&row, 4);
        user->unanswered = row_natural(&row, 5);
        if (!row_uuid(&row, 6, &user->token)) found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

bool missed_user_is_subscribed(const struct missed_user *user) {
    return user->reachable && !user->turned_off && user->unanswered < MISSED_UNANSWERED_MAX;
}

bool missed_is_within_day(int64_t at_ms, int64_t now_ms) {
    uint64_t distance =
        at_ms < now_ms ? (uint64_t)now_ms - (uint64_t)at_ms : (uint64_t)at_ms - (uint64_t)now_ms;
    return distance < MISSED_DAY_MS;
}

int store_missed_token_owner(struct store *store, const struct uuid *token, struct uuid *account,
                             struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MISSED_TOKEN, AS_ID(token));
    int found = row_next(&row, err);
    if (found == 1 && !row_uuid(&row, 0, account)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_missed_members(struct store *store, int64_t room, struct buf *accounts, struct err *err) {
    struct row row = room == ROOM_GENERAL ? ROW_BEGIN(store, STATEMENT_MISSED_ACCOUNTS)
                                          : ROW_BEGIN(store, STATEMENT_MISSED_MEMBERS, AS_NUMBER(room));
    return row_append_uuids(&row, accounts, err);
}

int store_missed_wanting_all(struct store *store, const struct uuid *room, struct buf *accounts,
                             struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MISSED_OF_LEVEL, AS_ID(room), AS_NUMBER(NOTIFY_ALL));
    return row_append_uuids(&row, accounts, err);
}

// --- changes -------------------------------------------------------------------------------------------------

enum outcome apply_missed_switch(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    struct missed_user user;
    struct room_user actor;
    bool off = change->kind == CHANGE_MISSED_OFF;
    (void)answer;
    int found =
        change->credential == 0 ? 1 : room_user_find(store, &change->member, change->credential, &actor, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_CREDENTIAL;
    found = store_missed_user(store, &change->member, &user, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (user.turned_off == off) return OUTCOME_REPEATED;
    int rc = STORE_RUN(store, STATEMENT_MISSED_SWITCH, err, AS_ID(&change->member), AS_NUMBER(off),
                       AS_NATURAL(store->history.last_id));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

int missed_note_visit(struct store *store, const struct uuid *account, struct err *err) {
    return STORE_RUN(store, STATEMENT_MISSED_VISIT, err, AS_ID(account));
}

// A user's row has only the latest e-mail, but the previous e-mail still counts against the site's limit.
static int keep_in_count(struct store *store, int64_t mailed_ms, int64_t now_ms, struct err *err) {
    if (STORE_RUN(store, STATEMENT_MISSED_EARLIER_EXPIRE, err, AS_NUMBER(now_ms), AS_NUMBER(MISSED_DAY_MS)) !=
        0)
        return -1;
    return STORE_RUN(store, STATEMENT_MISSED_EARLIER_ADD, err, AS_NUMBER(mailed_ms));
}

enum outcome apply_missed_mail(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct missed_claim claim = {0};
    struct missed_site site;
    struct missed_user user;
    (void)answer;
    missed_claim_code(&(struct coder){.left = change->value}, &claim);
    if (store_missed_user(store, &change->uuid, &user, err) < 0 ||
        store_missed_site(store, change->at_ms, &site, err) != 0)
        return OUTCOME_FAILED;
    bool is_early = missed_is_within_day(user.mailed_ms, change->at_ms);
    if (is_early && !(change->extension.after_visit && user.unanswered == 0)) return OUTCOME_FORBIDDEN;
    if (!missed_user_is_subscribed(&user) || claim.cause <= user.covered ||
        (!uuid_is_nil(&user.token) && !uuid_equal(&user.token, &claim.token)))
        return OUTCOME_FORBIDDEN;
    if (!missed_site_has_room(&site, claim.direct)) return OUTCOME_FULL;
    if (is_early && keep_in_count(store, user.mailed_ms, change->at_ms, err) != 0) return OUTCOME_FAILED;
    int rc = STORE_RUN(store, STATEMENT_MISSED_MAIL, err, AS_ID(&change->uuid), AS_ID_OR_NULL(&claim.token),
                       AS_NATURAL(claim.covered), AS_NUMBER(change->at_ms), AS_NATURAL(user.unanswered + 1),
                       AS_NATURAL(store->history.markers));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

enum outcome apply_missed_drop(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct coder coder = {.left = change->value};
    uint64_t covered = code_natural(&coder, 0, 8);
    (void)answer;
    while (coder.left.len >= sizeof(struct uuid)) {
        struct uuid account;
        code_bytes(&coder, account.bytes, sizeof account.bytes);
        if (STORE_RUN(store, STATEMENT_MISSED_DROP, err, AS_ID(&account), AS_NATURAL(covered),
                      AS_NUMBER(change->at_ms)) != 0)
            return OUTCOME_FAILED;
    }
    return OUTCOME_DONE;
}
