// Records and lists the events of accounts. See account_history.h.
#include "store/directory/account_history.h"

#include "base/address.h"
#include "base/expiry_date.h"
#include "store/directory/subjects.h"
#include "store/signin/signin_private.h"

#include <string.h>

#define DAY_MS          INT64_C(86400000)
#define RENAMES_PER_DAY 3    // rows for changes of the login or e-mail address, before they fold
#define EXPIRY_ROWS_MAX 2000 // for each tick; readers skip the expired rows that remain

// --- reading -----------------------------------------------------------------------------------------------

static bool copy_event(struct row *row, struct account_event *event) {
    uint64_t kind = row_natural(row, 1), actor = row_natural(row, 2);
    if (kind == 0 || kind >= HISTORY_KIND_END || actor == 0 || actor >= ACTOR_END) return false;
    *event = (struct account_event){
        .number = row_natural(row, 0),
        .action = {.kind = (enum account_event_kind)kind, .variant = (unsigned)row_natural(row, 3)},
        .actor = (enum account_actor)actor,
        .count = row_natural(row, 4),
        .first_ms = row_number(row, 5),
        .at_ms = row_number(row, 6)};
    struct account_action *action = &event->action;
    bool has_id = sqlite3_column_type(row->statement, 7) != SQLITE_NULL;
    return (!has_id || row_id(row, 7, &event->actor_id)) && row_str(row, 8, &event->actor_name) &&
           row_str(row, 9, &action->address) && row_str(row, 10, &action->subject) &&
           row_str(row, 11, &action->value) && row_str(row, 12, &action->previous);
}

int store_account_history(struct store *store, const struct uuid *account, uint64_t before,
                          bool (*each)(const struct account_event *event, void *context), void *context,
                          struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ACCOUNT_EVENTS, AS_ID(account),
                               AS_NATURAL(before > 0 && before < INT64_MAX ? before : INT64_MAX));
    struct account_event event;
    int more;
    while ((more = row_next(&row, err)) == 1) {
        if (!copy_event(&row, &event)) more = row_damaged(&row, err);
        if (more != 1 || !each(&event, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : 0;
}

// --- recording ---------------------------------------------------------------------------------------------

static enum account_actor actor_of(const struct change *change, const struct account *account) {
    if (change->extension.merged) return ACTOR_MERGE;
    if (change->machine) return ACTOR_SERVER;
    if (change->kind == CHANGE_MODIFY && !uuid_is_nil(&change->link)) return ACTOR_LINK;
    if (!uuid_is_nil(&change->admin)) return ACTOR_TOKEN;
    return uuid_is_nil(&change->person) || uuid_equal(&change->person, &account->uuid) ? ACTOR_USER
                                                                                       : ACTOR_ADMIN;
}

static struct sql_value optional_text(struct str text) {
    return AS_STR(text.len > 0 ? text : STR(""));
}

// The zone of an IPv6 address is dropped, because it names an interface that other nodes may lack.
static struct address_key network_of(struct str text) {
    char host[CHANGE_ADDRESS_MAX + 1] = "";
    struct address address;
    (void)str_copy(text, host, sizeof host);
    host[strcspn(host, "%")] = '\0';
    return address_parse(host, 0, &address) ? address_key(&address) : (struct address_key){0};
}

// Runs one of the statements that store an event. They differ only in their last parameter.
static int run_event(struct store *store, enum statement which, const struct change *change,
                     const struct account *account, const struct account_action *action,
                     struct sql_value last, struct err *err) {
    static const int days_kept[] = {
#define EVENT_DAYS(kind, number, days, subject, value) [number] = (days),
        ACCOUNT_EVENT_KINDS(EVENT_DAYS)
#undef EVENT_DAYS
    };
    enum account_actor actor = actor_of(change, account);
    const struct uuid *actor_id = actor == ACTOR_ADMIN ? &change->person : &change->admin;
    const struct address_key network = network_of(action->address);
    return STORE_RUN(store, which, err, AS_NATURAL(account->created), AS_NUMBER(action->kind),
                     AS_NUMBER(actor),
                     actor == ACTOR_ADMIN || actor == ACTOR_TOKEN ? AS_ID_OR_NULL(actor_id) : AS_NULL,
                     AS_STR(action->address), AS_BYTES(&network, sizeof network), AS_NUMBER(action->variant),
                     optional_text(action->subject), optional_text(action->value), AS_NUMBER(change->at_ms),
                     AS_NUMBER(store->meta.elapsed_ms + days_kept[action->kind] * DAY_MS), last);
}

int account_history_add(struct store *store, const struct change *change, const struct account *account,
                        struct account_action action, struct err *err) {
    if (!change->extension.recorded) return 0;
    if (action.address.len == 0) action.address = str_of(change->extension.address);
    bool renames = action.kind == HISTORY_login_changed || action.kind == HISTORY_email_changed;
    bool is_first = action.kind == HISTORY_account_made;
    if (!is_first) {
        bool spans_days = change->extension.spans_days;
        enum statement fold = spans_days ? STATEMENT_ACCOUNT_SIGN_IN_FOLD : STATEMENT_ACCOUNT_EVENT_FOLD;
        int most = spans_days ? ACCOUNT_SIGN_INS_PER_KIND : ACCOUNT_EVENTS_PER_KIND;
        if (run_event(store, fold, change, account, &action, AS_NUMBER(renames ? RENAMES_PER_DAY : 1), err) !=
            0)
            return -1;
        if (sqlite3_changes(store->db) > 0) return 0;
        if (STORE_RUN(store, STATEMENT_ACCOUNT_EVENT_EVICT, err, AS_NATURAL(account->created),
                      AS_NUMBER(action.kind), AS_NUMBER(most - 1)) != 0)
            return -1;
    }
    return run_event(store, STATEMENT_ACCOUNT_EVENT_ADD, change, account, &action,
                     optional_text(action.previous), err);
}

int account_history_compare(struct store *store, const struct change *change, const struct account *before,
                            const struct account *after, struct err *err) {
    const struct account *old = before != NULL ? before : after;
    bool connects = after->connected && (before == NULL || change_connects(change));
    bool disconnects = old->connected && !after->connected;
    bool sets_password = old->credential_version != after->credential_version &&
                         (after->has_secret || !(connects || disconnects));
    bool moves = strcmp(old->email, after->email) != 0;
    bool redates = after->expires_ms != (before != NULL ? before->expires_ms : 0);
    enum account_event_kind disabling = change->extension.expired ? HISTORY_expired : HISTORY_disabled;
    char date[EXPIRY_TEXT_SIZE];
    const struct {
        bool happened;
        struct account_action action;
    } differences[] = {
        {before == NULL, {.kind = HISTORY_account_made}},
        {strcmp(old->login, after->login) != 0,
         {.kind = HISTORY_login_changed, .value = str_of(after->login), .previous = str_of(old->login)}},
        {moves,
         {.kind = HISTORY_email_changed, .value = str_of(after->email), .previous = str_of(old->email)}},
        {after->verified && (moves || !old->verified),
         {.kind = HISTORY_email_verified, .value = str_of(after->email)}},
        {sets_password, {.kind = after->has_secret ? HISTORY_password_changed : HISTORY_password_removed}},
        {connects, {.kind = HISTORY_connected}},
        {disconnects, {.kind = HISTORY_disconnected}},
        {after->lapsed && !(before != NULL && before->lapsed), {.kind = HISTORY_lapsed}},
        {account_is_shut(after) && !(before != NULL && account_is_shut(before)), {.kind = disabling}},
        {old->disabled && !after->disabled,
         {.kind = change->extension.lapse ? HISTORY_returned : HISTORY_enabled}},
        {redates && after->expires_ms != 0,
         {.kind = HISTORY_expiry_set, .value = str_of(expiry_format(after->expires_ms, date))}},
        {redates && after->expires_ms == 0, {.kind = HISTORY_expiry_removed}},
        {after->admin != (before != NULL && before->admin),
         {.kind = after->admin ? HISTORY_admin_granted : HISTORY_admin_revoked}},
        {after->guest != (before != NULL && before->guest),
         {.kind = after->guest ? HISTORY_became_guest : HISTORY_became_full_user}},
    };
    for (size_t i = 0; i < sizeof differences / sizeof *differences; i++)
        if (differences[i].happened &&
            account_history_add(store, change, after, differences[i].action, err) != 0)
            return -1;
    return 0;
}

// --- removing ----------------------------------------------------------------------------------------------

int account_history_drop(struct store *store, uint64_t account, struct err *err) {
    return STORE_RUN(store, STATEMENT_ACCOUNT_EVENTS_DROP, err, AS_NUMBER((int64_t)account));
}

int store_has_account_history(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ACCOUNT_EVENTS_DUE);
    return row_exists(&row, err);
}

int account_history_age(struct store *store, int64_t elapsed_ms, struct err *err) {
    if (cleanup_is_suspended(store, CLEANUP_ACCOUNT_HISTORY)) return 1;
    struct row row = ROW_BEGIN(store, STATEMENT_ACCOUNT_EVENTS_DUE);
    int found = row_next(&row, err);
    bool is_due = found == 1 && row_number(&row, 0) <= elapsed_ms;
    row_end(&row);
    if (is_due) {
        if (STORE_RUN(store, STATEMENT_ACCOUNT_EVENTS_EXPIRE, err, AS_NUMBER(elapsed_ms),
                      AS_NUMBER(EXPIRY_ROWS_MAX)) != 0)
            found = -1;
    }
    return cleanup_result(store, CLEANUP_ACCOUNT_HISTORY, found);
}
