// Stores push subscriptions. See push_subscriptions.h.
#include "store/signin/push_subscriptions.h"

#include "store/messages/rooms.h"
#include "store/send_cursors.h"
#include "store/signin/signin_private.h"
#include "wire/preference_change.h"

#include <assert.h>

static_assert(PUSH_SUBSCRIPTIONS_MAX >= ACCOUNT_SESSIONS_MOST, "every session must be able to subscribe");

const struct uuid push_cursor_id = {{'p', 'u', 's', 'h'}};

// --- reading ------------------------------------------------------------------------------------------------

int store_push_key(struct store *store, struct push_key *key, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_KEY);
    int found = row_next(&row, err);
    if (found == 1 && !row_bytes(&row, 0, key, sizeof *key)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_push_any(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_ANY);
    return row_exists(&row, err);
}

static int next_subscription(struct row *row, struct push_subscription *subscription, struct err *err) {
    struct push_device *device = &subscription->device;
    int found = row_next(row, err);
    if (found != 1) return found;
    *subscription = (struct push_subscription){.until_ms = row_number(row, 6),
                                               .first_reminded_ms = row_number(row, 7),
                                               .reminded_ms = row_number(row, 8),
                                               .factors = (unsigned)row_natural(row, 9),
                                               .of_bot = row_number(row, 10) != 0};
    bool whole = row_id(row, 0, &subscription->id) && row_id(row, 1, &subscription->account) &&
                 (subscription->until_ms == 0 || row_id(row, 2, &device->session)) &&
                 row_text(row, 3, device->endpoint, sizeof device->endpoint) &&
                 row_bytes(row, 4, device->public_key, sizeof device->public_key) &&
                 row_bytes(row, 5, device->auth, sizeof device->auth);
    return whole ? 1 : row_damaged(row, err);
}

static int find(struct store *store, enum statement which, const struct uuid *id,
                struct push_subscription *subscription, struct err *err) {
    struct row row = ROW_BEGIN(store, which, AS_ID(id));
    int found = next_subscription(&row, subscription, err);
    row_end(&row);
    return found;
}

int store_push_subscription(struct store *store, const struct uuid *id,
                            struct push_subscription *subscription, struct err *err) {
    return find(store, STATEMENT_PUSH_SUBSCRIPTION, id, subscription, err);
}

int store_push_of_session(struct store *store, const struct uuid *session,
                          struct push_subscription *subscription, struct err *err) {
    return find(store, STATEMENT_PUSH_OF_SESSION, session, subscription, err);
}

int store_push_of_account(struct store *store, const struct uuid *account,
                          bool (*each)(const struct push_subscription *subscription, void *context),
                          void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_OF_ACCOUNT, AS_ID(account));
    struct push_subscription subscription;
    int count = 0, more;
    while ((more = next_subscription(&row, &subscription, err)) == 1) {
        count++;
        if (!each(&subscription, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_push_accounts_in_room(struct store *store, int64_t room, struct buf *accounts, struct err *err) {
    struct row row = room == ROOM_GENERAL
                         ? ROW_BEGIN(store, STATEMENT_PUSH_ACCOUNTS)
                         : ROW_BEGIN(store, STATEMENT_PUSH_ACCOUNTS_OF_MEMBERS, AS_NUMBER(room));
    return row_append_uuids(&row, accounts, err);
}

int store_push_accounts_wanting_all(struct store *store, const struct uuid *room, struct buf *accounts,
                                    struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_ACCOUNTS_OF_LEVEL, AS_ID(room), AS_NUMBER(NOTIFY_ALL));
    return row_append_uuids(&row, accounts, err);
}

int store_push_next_removed(struct store *store, uint64_t *position, struct uuid *id, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_REMOVED, AS_NATURAL(*position));
    int found = row_next(&row, err);
    if (found == 1 && !row_id(&row, 0, id)) found = row_damaged(&row, err);
    if (found == 1) *position = row_natural(&row, 1);
    row_end(&row);
    return found;
}

// --- changes ------------------------------------------------------------------------------------------------

// Runs a statement, and returns DONE if it has changed a row.
static enum outcome change_row(struct row *row, enum outcome otherwise, struct err *err) {
    if (row_run(row, err) != 0) return OUTCOME_FAILED;
    return sqlite3_changes(row->store->db) > 0 ? OUTCOME_DONE : otherwise;
}

enum outcome apply_push_key(struct store *store, const struct change *change, struct answer *answer,
                            struct err *err) {
    (void)answer;
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_KEY_ADD, AS_BYTES(change->value.ptr, change->value.len));
    return change_row(&row, OUTCOME_TAKEN, err);
}

// The cursor does not move while nobody is subscribed, so the first subscription starts it again.
static int start_cursor(struct store *store, struct err *err) {
    int any = store_push_any(store, err);
    if (any != 0) return any < 0 ? -1 : 0;
    return send_cursor_start(store, &push_cursor_id, store->history.last_id, err);
}

static int add_subscription(struct store *store, const struct uuid *id, uint64_t account,
                            const struct push_device *device, struct err *err) {
    if (STORE_RUN(store, STATEMENT_PUSH_REPLACE, err, AS_ID(&device->session), AS_TEXT(device->endpoint)) !=
        0)
        return -1;
    if (STORE_RUN(store, STATEMENT_PUSH_ADD, err, AS_ID(id), AS_NATURAL(account), AS_ID(&device->session),
                  AS_TEXT(device->endpoint), AS_BYTES(device->public_key, sizeof device->public_key),
                  AS_BYTES(device->auth, sizeof device->auth)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_PUSH_TRIM, err, AS_NATURAL(account), AS_NUMBER(PUSH_SUBSCRIPTIONS_MAX));
}

enum outcome apply_push_subscribe(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    struct push_device device;
    struct stored_session session;
    struct account account;
    (void)answer;
    bool valid = push_device_decode(change->value, &device);
    assert(valid); // change_decode has checked the value.
    int found = session_by_id(store, &device.session, &session, &account, err);
    if (found != 1 || session.kind != SESSION_BROWSER) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    struct row used = ROW_BEGIN(store, STATEMENT_PUSH_ID_USED, AS_ID(&change->uuid));
    found = row_exists(&used, err);
    if (found != 0) return found < 0 ? OUTCOME_FAILED : OUTCOME_TAKEN;
    return start_cursor(store, err) == 0 &&
                   add_subscription(store, &change->uuid, account.created, &device, err) == 0
               ? OUTCOME_DONE
               : OUTCOME_FAILED;
}

enum outcome apply_push_remove(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    (void)answer;
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_REMOVE, AS_ID(&change->uuid));
    return change_row(&row, OUTCOME_ABSENT, err);
}

enum outcome apply_push_remind(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    (void)answer;
    struct row row = ROW_BEGIN(store, STATEMENT_PUSH_REMIND, AS_ID(&change->uuid), AS_NUMBER(change->at_ms));
    return change_row(&row, OUTCOME_ABSENT, err);
}

// --- following sessions and accounts ------------------------------------------------------------------------

int push_lapse_expired(struct store *store, struct err *err) {
    return STORE_RUN(store, STATEMENT_PUSH_LAPSE, err, AS_NUMBER(store->meta.elapsed_ms));
}

int push_lapse_all(struct store *store, struct err *err) {
    return STORE_RUN(store, STATEMENT_PUSH_LAPSE_ALL, err);
}

int push_inherit(struct store *store, const struct uuid *from, const struct uuid *to, struct err *err) {
    return STORE_RUN(store, STATEMENT_PUSH_INHERIT, err, AS_ID(from), AS_ID(to));
}

int push_drop_account(struct store *store, uint64_t account, struct err *err) {
    return STORE_RUN(store, STATEMENT_PUSH_DROP_ACCOUNT, err, AS_NATURAL(account));
}
