// Builds one query for each page of the list of accounts. See account_list.h.
//
//   the few results of a search, or else     ──► a probe of a small index ──► the rows of the matches
//   the next accounts in the list's order        for each filter
//
// The filters avoid the rows of `accounts`, because those of 20,000 users exceed a reader's page cache. Joins are
// preferred to subqueries, which SQLite opens again for each account. Only numbers are written into the SQL.
#include "store/directory/account_list.h"

#include "store/directory/unix_entries.h"
#include "store/internal.h"
#include "store/signin/user_credentials.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

// Fewer search results than this are sorted. With more, reading the accounts in order fills a page sooner.
#define SORTED_MAX 1000

static_assert(CREDENTIAL_TOTP == 1 && CREDENTIAL_PASSKEY == 2,
              "the index credentials_factor has these kinds");

enum app_requirement app_requirement(const struct app *app) {
    const struct app_settings *settings = &app->settings;
    if (settings->flags & APP_SECOND_FACTOR) return REQUIRES_SECOND_FACTOR;
    bool only_hosts = (settings->flags & (APP_UNIX | APP_DIRECTORY)) == APP_UNIX &&
                      settings->redirects[0] == '\0' && settings->forward[0] == '\0';
    return only_hosts ? REQUIRES_UNIX_ACCOUNT : REQUIRES_NOTHING;
}

int store_meets_requirement(struct store *store, const struct app *app, const struct account *account,
                            struct err *err) {
    enum app_requirement requirement = app_requirement(app);
    bool is_own = !account->guest && uuid_equal(&app->settings.account, &account->uuid);
    if (requirement == REQUIRES_NOTHING || is_own) return 1;
    if (requirement == REQUIRES_UNIX_ACCOUNT)
        return store_unix_of(store, &account->uuid, &(struct unix_entry){0}, err);
    int factors = store_factors(store, &account->uuid, err);
    return factors < 0 ? -1 : (factors & (FACTOR_TOTP | FACTOR_PASSKEY)) != 0;
}

struct query {
    struct store *store;
    const struct account_filter *filter;
    struct account_cursor start, end; // `end` bounds the scan if its `more` is set.
    struct buf joins, conditions;
    unsigned cost;     // The approximate work for one account, in probes of the smallest indexes.
    bool narrowed;     // The conditions list the candidates.
    bool tests_begins; // search_matches must check each row.
    int rc;            // It is nonzero if memory has run out.
    struct err *err;
};

static void add_join(struct query *query, const char *sql) {
    query->rc |= buf_append_text(&query->joins, sql);
}

static void add_condition(struct query *query, const char *sql) {
    query->rc |= buf_append_text(&query->conditions, sql);
}

// --- the conditions ----------------------------------------------------------------------------------------

static bool add_candidate(const struct account *account, void *context) {
    struct query *query = context;
    add_condition(query, ",");
    query->rc |= buf_append_u64(&query->conditions, account->created);
    return true;
}

// Restricts the query to the results of its search, unless there are too many. It adds the first condition.
static int narrow(struct query *query) {
    const struct account_filter *filter = query->filter;
    if (filter->email == NULL && filter->begins == NULL) return 0;
    add_condition(query, " AND created IN (0");
    int count = filter->email != NULL
                    ? store_email(query->store, filter->email, SORTED_MAX, add_candidate, query, query->err)
                    : store_search_with_email(query->store, *filter->begins, query->start.created, SORTED_MAX,
                                              add_candidate, query, query->err);
    add_condition(query, ")");
    query->narrowed = count < SORTED_MAX;
    query->tests_begins = filter->begins != NULL && (filter->email != NULL || !query->narrowed);
    if (!query->narrowed) buf_truncate(&query->conditions, 0);
    if (filter->email != NULL) add_condition(query, " AND +email_fold = ?3");
    query->cost += 3; // Without the restriction, the search reads each account's row.
    return count < 0 ? -1 : 0;
}

static int join_memberships(struct query *query, const struct app_settings *settings) {
    // One pass over the account's memberships is cheaper than a probe for each of several groups.
    add_join(query, " LEFT JOIN membership ON membership.account = created AND ");
    add_join(query, settings->group_count > 1 ? "+grp IN (" : "grp IN (");
    for (unsigned i = 0, listed = 0; i < settings->group_count; i++) {
        uint64_t group;
        int found = uuid_owner(query->store, STATEMENT_GROUP_OWNER, &settings->groups[i], &group, query->err);
        if (found < 0) return -1;
        if (found == 1) query->rc |= buf_printf(&query->joins, "%s%" PRIu64, listed++ ? "," : "", group);
    }
    add_join(query, ")");
    query->cost++;
    return 0;
}

static void join_factors(struct query *query, const char *alias) {
    query->cost += 2;
    query->rc |= buf_printf(&query->joins,
                            " LEFT JOIN credentials %s INDEXED BY credentials_factor"
                            " ON %s.account = created AND %s.kind <= 2",
                            alias, alias, alias);
}

// Adds a condition from which the application's own account is exempt.
static void require(struct query *query, const char *condition, uint64_t own) {
    query->rc |= buf_printf(&query->conditions, " AND (%s OR +created = %" PRIu64 ")", condition, own);
}

// Together with add_state, expresses store_app_admits and store_meets_requirement in SQL.
static int add_app(struct query *query, const struct app *app) {
    struct account account = {0};
    bool everyone = (app->settings.flags & APP_EVERYONE) != 0, has_groups = app->settings.group_count > 0;
    if (store_find_uuid(query->store, &app->settings.account, &account, NULL, query->err) < 0 ||
        (has_groups && join_memberships(query, &app->settings) != 0))
        return -1;
    uint64_t own = account.guest ? 0 : account.created;
    query->rc |= buf_printf(
        &query->conditions, " AND (%s OR %s OR +created = %" PRIu64 ")",
        everyone ? "+created NOT IN (SELECT created FROM accounts INDEXED BY accounts_guest WHERE guest)"
                 : "0",
        has_groups ? "grp NOT NULL" : "0", own);
    switch (app_requirement(app)) {
    case REQUIRES_NOTHING: break;
    case REQUIRES_SECOND_FACTOR:
        join_factors(query, "required");
        require(query,
                query->filter->provider_is_factor ? "required.account NOT NULL OR connected"
                                                  : "required.account NOT NULL",
                own);
        break;
    case REQUIRES_UNIX_ACCOUNT: require(query, "+created IN (SELECT holder FROM unix_entries)", own); break;
    }
    return 0;
}

// An application admits only enabled accounts.
static void add_state(struct query *query) {
    bool enabled = query->filter->disabled == FLAG_CLEAR || query->filter->app != NULL;
    bool disabled = query->filter->disabled == FLAG_SET;
    if (!enabled && !disabled) return;
    query->cost++;
    add_join(query, " LEFT JOIN (SELECT created AS disabled_id FROM accounts INDEXED BY accounts_disabled"
                    " WHERE disabled AND disabled = 1) ON disabled_id = created");
    if (enabled) add_condition(query, " AND disabled_id IS NULL");
    if (disabled) add_condition(query, " AND disabled_id NOT NULL");
}

// Requires a value of the column `flag`, which has a partial index.
static void add_flag(struct query *query, const char *flag, enum flag_filter wanted) {
    if (wanted == FLAG_ANY) return;
    query->cost++;
    query->rc |=
        buf_printf(&query->conditions,
                   " AND +created %sIN (SELECT created FROM accounts INDEXED BY accounts_%s WHERE %s)",
                   wanted == FLAG_SET ? "" : "NOT ", flag, flag);
}

// Most accounts may be connected, so each is probed. A list of them would be built again for every page.
static void add_connection(struct query *query) {
    const struct account_filter *filter = query->filter;
    bool local = filter->connected == FLAG_CLEAR || filter->without_password ||
                 (filter->without_second_factor && filter->provider_is_factor);
    if (!local && filter->connected == FLAG_ANY) return;
    query->cost++;
    add_join(query, " LEFT JOIN subjects ON subjects.account = created");
    if (local) add_condition(query, " AND subjects.account IS NULL");
    if (filter->connected == FLAG_SET) add_condition(query, " AND subjects.account NOT NULL");
}

static int add_filters(struct query *query) {
    const struct account_filter *filter = query->filter;
    query->cost += (unsigned)(filter->without_password + filter->inactive + (filter->group != 0));
    if (filter->without_password)
        add_join(query, " CROSS JOIN (SELECT created AS passwordless_id FROM accounts INDEXED BY"
                        " accounts_passwordless WHERE secret_hash IS NULL) ON passwordless_id = +created");
    if (filter->group != 0)
        query->rc |=
            buf_printf(&query->joins,
                       " CROSS JOIN (SELECT account AS member_id FROM membership WHERE grp = %" PRIu64
                       ") ON member_id = +created",
                       filter->group);
    if (filter->inactive) {
        add_join(query, " LEFT JOIN last_active ON last_active.account = created");
        query->rc |=
            buf_printf(&query->conditions, " AND (day IS NULL OR day < %" PRId64 ")", filter->inactive_since);
    }
    if (filter->without_second_factor) {
        join_factors(query, "unwanted");
        add_condition(query, " AND unwanted.account IS NULL");
    }
    if (filter->app != NULL && add_app(query, filter->app) != 0) return -1;
    add_state(query);
    add_flag(query, "admin", filter->admin);
    add_flag(query, "guest", filter->guest);
    add_flag(query, "lapsed", filter->lapsed);
    add_connection(query);
    return 0;
}

// --- running the query -------------------------------------------------------------------------------------

static struct sql_value position_of(const struct account_cursor *cursor) {
    return cursor->by_login ? AS_TEXT(cursor->fold) : AS_NATURAL(cursor->created);
}

static bool read_position(struct row *row, int column, struct account_cursor *cursor) {
    if (cursor->by_login) return row_text(row, column, cursor->fold, sizeof cursor->fold);
    cursor->created = row_natural(row, column);
    return true;
}

// The caller finalizes the statement.
static struct row prepare(const struct query *query, struct str sql) {
    struct row row = {.store = query->store, .rc = SQLITE_NOMEM};
    if (query->rc == 0)
        row.rc = sqlite3_prepare_v2(query->store->db, sql.ptr, (int)sql.len, &row.statement, NULL);
    return row;
}

// Finds the last account that this page may examine, if the page needs such a bound.
static int find_end(struct query *query) {
    struct store_meta meta;
    if (query->cost == 0 || query->narrowed) return 0;
    if (meta_read(query->store, &meta, query->err) != 0) return -1;
    if (meta.accounts <= ACCOUNT_LIST_EXAMINED_MAX) return 0;
    struct row row = prepare(
        query,
        query->start.by_login
            ? STR("SELECT fold FROM accounts WHERE fold > ?1 ORDER BY fold LIMIT 1 OFFSET ?2")
            : STR("SELECT created FROM accounts WHERE created > ?1 ORDER BY created LIMIT 1 OFFSET ?2"));
    ROW_BIND(&row, position_of(&query->start), AS_NATURAL(ACCOUNT_LIST_EXAMINED_MAX / query->cost - 1));
    int found = row_next(&row, query->err);
    if (found == 1 && !read_position(&row, 0, &query->end)) found = row_damaged(&row, query->err);
    query->end.more = found == 1;
    (void)sqlite3_finalize(row.statement);
    return found < 0 ? -1 : 0;
}

static struct row prepare_page(struct query *query, unsigned limit) {
    const char *key = query->start.by_login ? "fold" : "created";
    struct buf sql = {0};
    query->rc |=
        buf_printf(&sql, "SELECT %s secret_hash IS NOT NULL, %s FROM accounts %s", ACCOUNT_COLUMNS, key,
                   query->start.by_login && !query->narrowed ? "INDEXED BY accounts_fold" : "NOT INDEXED");
    query->rc |= buf_append_str(&sql, buf_str(&query->joins));
    query->rc |= buf_printf(&sql, " WHERE %s%s > ?1", query->narrowed ? "+" : "", key);
    if (query->end.more) query->rc |= buf_printf(&sql, " AND %s <= ?2", key);
    query->rc |= buf_append_str(&sql, buf_str(&query->conditions));
    // An account has a row for each of its admitted groups and second factors.
    if (query->filter->app != NULL) query->rc |= buf_printf(&sql, " GROUP BY %s", key);
    query->rc |= buf_printf(&sql, " ORDER BY %s LIMIT ?4", key);
    struct row row = prepare(query, buf_str(&sql));
    buf_free(&sql);
    ROW_BIND(&row, position_of(&query->start), position_of(&query->end),
             AS_TEXT_OR_NULL(query->filter->email != NULL ? query->filter->email : ""),
             AS_NATURAL(query->tests_begins ? ACCOUNT_LIST_EXAMINED_MAX : limit));
    return row;
}

// Like row_next, for the next matching account and its position.
static int next_match(const struct query *query, struct row *row, struct account *account,
                      struct account_cursor *cursor) {
    int found;
    while ((found = row_next(row, query->err)) == 1) {
        if (!row_account(row, account) || !read_position(row, ACCOUNT_END, cursor))
            return row_damaged(row, query->err);
        found = query->tests_begins ? search_matches(*query->filter->begins, account) : 1;
        if (found < 0) return err_set(query->err, ERR_MEMORY, "out of memory");
        if (found == 1) break;
    }
    return found;
}

int store_list_accounts(struct store *store, const struct account_filter *filter,
                        struct account_cursor *cursor, unsigned limit,
                        bool (*each)(const struct account *account, void *context), void *context,
                        struct err *err) {
    struct query query = {
        .store = store, .filter = filter, .start = *cursor, .end.by_login = cursor->by_login, .err = err};
    struct account account;
    int found = -1, count = 0;
    if (narrow(&query) != 0 || add_filters(&query) != 0 || find_end(&query) != 0) goto out;
    struct row row = prepare_page(&query, limit);
    while ((found = next_match(&query, &row, &account, cursor)) == 1) {
        count++;
        if (!each(&account, context) || (unsigned)count == limit) break;
    }
    (void)sqlite3_finalize(row.statement);
    cursor->more = true;
    if (found == 0) *cursor = query.end;
out:
    buf_free(&query.joins);
    buf_free(&query.conditions);
    return found < 0 ? -1 : count;
}
