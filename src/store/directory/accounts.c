// Looking up accounts, and the row of `meta`.
#include "store/directory/account_list.h"
#include "store/internal.h"

#include <assert.h>
#include <string.h>

static bool copy_credential(struct row *row, const struct account *account, struct credential *credential) {
    if (!account->has_secret) {
        memset(credential, 0, sizeof *credential);
        return true;
    }
    return row_bytes(row, ACCOUNT_SECRET_KEY, credential->key.bytes, sizeof credential->key.bytes) &&
           row_text(row, ACCOUNT_SECRET_HASH, credential->hash, sizeof credential->hash);
}

// Takes the one row that there may be, and ends it. `fold` may be NULL, as `credential`.
static int take_account(struct row *row, struct account *account, struct credential *credential, char *fold,
                        struct err *err) {
    int found = row_next(row, err);
    if (found == 1 &&
        (!row_account(row, account) || (credential && !copy_credential(row, account, credential)) ||
         (fold && !row_text(row, ACCOUNT_FOLD, fold, sizeof((struct holding *)0)->fold))))
        found = row_damaged(row, err);
    if (found < 0 && credential) secret_wipe(credential, sizeof *credential);
    row_end(row);
    return found;
}

static int find_in_roll(struct store *store, const char *fold, struct account *account,
                        struct credential *credential, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FIND, AS_TEXT(fold));
    return take_account(&row, account, credential, NULL, err);
}

int store_find(struct store *store, const char *fold, struct account *account, struct credential *credential,
               struct err *err) {
    bool remembers = store->cache && !store->writer && !credential;
    if (remembers && cache_find(store->cache, fold, account)) return 1;
    int found = find_in_roll(store, fold, account, credential, err);
    if (remembers && found == 1) cache_put(store->cache, fold, account, store->as_of);
    return found;
}

int store_find_uuid(struct store *store, const struct uuid *uuid, struct account *account,
                    struct credential *credential, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FIND_UUID, AS_ID(uuid));
    return take_account(&row, account, credential, NULL, err);
}

// Reading one column and then the cache costs a third as much as reading the whole account.
static bool find_cached_at(struct store *store, uint64_t key, struct account *account) {
    char fold[sizeof((struct holding *)0)->fold];
    struct row row = ROW_BEGIN(store, STATEMENT_FOLD_AT, AS_NATURAL(key));
    bool has_fold = row_next(&row, NULL) == 1 && row_text(&row, 0, fold, sizeof fold);
    row_end(&row);
    return has_fold && cache_find(store->cache, fold, account) && account->created == key;
}

int store_account_at(struct store *store, uint64_t key, struct account *account, struct err *err) {
    if (store->cache && !store->writer && find_cached_at(store, key, account)) return 1;
    struct row row = ROW_BEGIN(store, STATEMENT_ACCOUNT_AT, AS_NATURAL(key));
    return take_account(&row, account, NULL, NULL, err);
}

int holding_find(struct store *store, const struct uuid *uuid, struct holding *holding, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FIND_UUID, AS_ID(uuid));
    return take_account(&row, &holding->account, &holding->credential, holding->fold, err);
}

int fold_owner(struct store *store, const char *fold, uint64_t *created, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FIND, AS_TEXT(fold));
    int found = row_next(&row, err);
    if (found == 1) *created = row_natural(&row, ACCOUNT_created);
    row_end(&row);
    return found;
}

int uuid_owner(struct store *store, enum statement which, const struct uuid *uuid, uint64_t *created,
               struct err *err) {
    struct row row = ROW_BEGIN(store, which, AS_ID(uuid));
    int found = row_next(&row, err);
    if (found == 1) *created = row_natural(&row, 0);
    row_end(&row);
    return found;
}

int give_accounts(struct row *row, bool (*each)(const struct account *account, void *context), void *context,
                  struct err *err) {
    struct account account;
    int count = 0, more;
    while ((more = row_next(row, err)) == 1) {
        if (!row_account(row, &account)) {
            more = row_damaged(row, err);
            break;
        }
        count++;
        if (!each(&account, context)) break;
    }
    row_end(row);
    return more < 0 ? -1 : count;
}

int store_accounts(struct store *store, uint64_t after, unsigned limit,
                   bool (*each)(const struct account *account, void *context), void *context,
                   struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ACCOUNTS, AS_NATURAL(after), AS_NATURAL(limit));
    return give_accounts(&row, each, context, err);
}

int store_email(struct store *store, const char *fold, unsigned limit,
                bool (*each)(const struct account *account, void *context), void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_EMAIL_FIND, AS_TEXT(fold), AS_NATURAL(limit));
    return give_accounts(&row, each, context, err);
}

int store_find_verified(struct store *store, const char *fold, struct account *account, struct err *err) {
    // Every new login is looked up here, and few could be an address.
    if (strchr(fold, '@') == NULL) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_EMAIL_FIND, AS_TEXT(fold), AS_NUMBER(1));
    int found = take_account(&row, account, NULL, NULL, err);
    return found == 1 ? account->verified : found;
}

int store_find_login_or_email(struct store *store, struct str text, struct account *account,
                              struct err *err) {
    struct login login;
    struct email email;
    int found = login_parse(text, &login, NULL) == 0 ? store_find(store, login.fold, account, NULL, err) : 0;
    if (found != 0 || email_parse_stored(text, &email, NULL) != 0) return found;
    return store_find_verified(store, email.fold, account, err);
}

int store_warm(struct store *store, uint64_t *after, unsigned limit, struct err *err) {
    assert(store->writer && sqlite3_get_autocommit(store->db));
    struct row row = ROW_BEGIN(store, STATEMENT_ACCOUNTS, AS_NATURAL(*after), AS_NATURAL(limit));
    struct account account;
    char fold[sizeof((struct holding *)0)->fold];
    unsigned count = 0;
    int more;
    bool room = true;
    while (room && (more = row_next(&row, err)) == 1) {
        if (!row_account(&row, &account) || !row_text(&row, ACCOUNT_FOLD, fold, sizeof fold)) {
            more = row_damaged(&row, err);
            break;
        }
        room = cache_offer(store->cache, fold, &account, UINT64_MAX); // no change is under way
        *after = account.created;
        count++;
    }
    row_end(&row);
    if (more < 0) return -1;
    return room && count == limit;
}

// --- the whole --------------------------------------------------------------------------------------------

int meta_read(struct store *store, struct store_meta *meta, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_META);
    int found = row_next(&row, err);
    if (found == 1)
        *meta = (struct store_meta){
            .epoch = row_natural(&row, 0),
            .clock = row_natural(&row, 1),
            .at_ms = row_number(&row, 2),
            .accounts = row_natural(&row, 3),
            .settings = row_natural(&row, 4),
            .tokens = row_natural(&row, 5),
            .changes_after = row_natural(&row, 6),
            .requests = row_natural(&row, 7),
            .elapsed_ms = row_number(&row, 8),
            .reserved = row_natural(&row, 9),
            .groups = row_natural(&row, 10),
            .sessions = row_natural(&row, 11),
        };
    else if (found == 0)
        (void)store_refused(store, SQLITE_CORRUPT, err); // the row has always been there
    row_end(&row);
    return found == 1 ? 0 : -1;
}

int store_meta(struct store *store, struct store_meta *meta, struct err *err) {
    if (!store->writer || sqlite3_get_autocommit(store->db)) return meta_read(store, meta, err);
    *meta = store->meta; // the row is as it was before the transaction
    return 0;
}

int store_clock(struct store *store, uint64_t *clock, struct err *err) {
    struct store_meta meta;
    if (store_meta(store, &meta, err) != 0) return -1;
    *clock = meta.clock;
    return 0;
}

// SQLite raises the schema cookie of a backup's destination, in the same transaction that copies the pages.
int store_replacements(struct store *store, uint64_t *count, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SCHEMA_COOKIE);
    int found = row_next(&row, err);
    *count = found == 1 ? row_natural(&row, 0) : 0;
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_count_admins(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ADMINS_COUNT);
    int count = row_next(&row, err) == 1 ? (int)row_number(&row, 0) : -1;
    row_end(&row);
    return count;
}

int store_has_admin(struct store *store, struct err *err) {
    // No account was created at revision 0, so none is excluded.
    struct row row = ROW_BEGIN(store, STATEMENT_ADMIN_OTHER, AS_NATURAL(0));
    int found = row_next(&row, err);
    row_end(&row);
    return found;
}

int store_admins(struct store *store, unsigned limit,
                 bool (*each)(const struct account *account, void *context), void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ADMINS, AS_NATURAL(limit));
    return give_accounts(&row, each, context, err);
}

int store_verified_admins(struct store *store, unsigned limit,
                          bool (*each)(const struct account *account, void *context), void *context,
                          struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ADMINS_VERIFIED, AS_NATURAL(limit));
    return give_accounts(&row, each, context, err);
}

int store_count(struct store *store, uint64_t *accounts, struct err *err) {
    struct store_meta meta;
    if (store_meta(store, &meta, err) != 0) return -1;
    *accounts = meta.accounts;
    return 0;
}
