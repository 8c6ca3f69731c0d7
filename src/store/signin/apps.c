// Applications, the accounts that they admit, and the scopes of admin tokens. See apps.h.
#include "store/signin/apps.h"

#include "store/directory/guests.h"
#include "store/signin/logouts.h"
#include "store/signin/signin_private.h"

#include <assert.h>
#include <string.h>

const char *app_title(const struct app *app) {
    return app->settings.display_name[0] != '\0' ? app->settings.display_name : app->name;
}

const char *app_address(const struct app *app) {
    return app->settings.url[0] != '\0' ? app->settings.url : app->settings.forward;
}

// --- lookups -----------------------------------------------------------------------------------------------

// Like row_next, and copies the row.
static int next_app(struct row *row, struct app *app, struct err *err) {
    struct str settings;
    int found = row_next(row, err);
    if (found != 1) return found;
    app->secret_version = row_natural(row, 3);
    app->created = row_natural(row, 4);
    app->version = row_natural(row, 5);
    app->created_ms = row_number(row, 6);
    app->modified_ms = row_number(row, 7);
    bool whole = row_id(row, 0, &app->uuid) && row_text(row, 1, app->name, sizeof app->name) &&
                 row_bytes(row, 2, app->secret.bytes, sizeof app->secret.bytes) &&
                 row_str(row, 8, &settings) && app_settings_decode(settings, &app->settings) == 0;
    return whole ? 1 : row_damaged(row, err);
}

int store_app(struct store *store, const struct uuid *uuid, struct app *app, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_APP, AS_ID(uuid));
    int found = next_app(&row, app, err);
    row_end(&row);
    return found;
}

int store_app_named(struct store *store, struct str name, struct app *app, struct err *err) {
    if (!app_name_valid(name)) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_APP_NAMED, AS_STR(name));
    int found = next_app(&row, app, err);
    row_end(&row);
    return found;
}

int store_app_by_client_id(struct store *store, struct str id, struct app *app, struct err *err) {
    struct app named;
    int found = store_app_named(store, id, &named, err);
    if (found != 1) return found;
    if (!str_equal_text(id, named.name)) return 0;
    *app = named;
    return 1;
}

int store_apps(struct store *store, uint64_t after, unsigned limit,
               bool (*each)(const struct app *app, void *context), void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_APPS, AS_NATURAL(after), AS_NATURAL(limit));
    struct app app;
    int count = 0, more;
    while ((more = next_app(&row, &app, err)) == 1) {
        count++;
        if (!each(&app, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_has_apps(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_APPS_ANY);
    return row_exists(&row, err);
}

int store_retired_secret(struct store *store, struct str name, const struct secret_digest *secret,
                         struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_RETIRED_SECRET, AS_STR(name), AS_DIGEST(secret));
    return row_exists(&row, err);
}

// --- admission ---------------------------------------------------------------------------------------------

int store_is_member(struct store *store, const struct uuid *group, const struct account *account,
                    struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_IS_MEMBER, AS_NATURAL(account->created), AS_ID(group));
    int found = row_next(&row, err);
    row_end(&row);
    return found;
}

int store_group_names_of(struct store *store, const struct account *account,
                         bool (*each)(struct str name, void *context), void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_NAMES_OF, AS_NATURAL(account->created));
    struct str name;
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        if (!row_str(&row, 0, &name)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(name, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

bool app_admits_without_group(const struct app *app, const struct account *account) {
    return !account->disabled && account_is_everybody(account) &&
           (app->settings.flags & APP_EVERYONE || uuid_equal(&app->settings.account, &account->uuid));
}

int store_app_admits(struct store *store, const struct app *app, const struct account *account,
                     struct err *err) {
    const struct app_settings *settings = &app->settings;
    if (account->disabled) return 0;
    int admits = app_admits_without_group(app, account);
    for (unsigned i = 0; i < settings->group_count && admits == 0; i++)
        admits = store_is_member(store, &settings->groups[i], account, err);
    return admits;
}

int store_any_app_admits(struct store *store, unsigned flag, const struct account *account, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_APPS_FLAGGED, AS_NUMBER(flag));
    struct app app;
    int admits = 0, more = 0;
    while (admits == 0 && (more = next_app(&row, &app, err)) == 1)
        admits = store_app_admits(store, &app, account, err);
    row_end(&row);
    return more < 0 ? -1 : admits;
}

int store_group_has_guests(struct store *store, const struct uuid *group, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_HAS_GUESTS, AS_ID(group));
    return row_exists(&row, err);
}

// Adds the query's two counts. Returns 0 or -1.
static int add_unverified(struct row row, int *all, int *with_address, struct err *err) {
    int found = row_next(&row, err);
    if (found == 1) {
        *all += (int)row_number(&row, 0);
        *with_address += (int)row_number(&row, 1);
    }
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_app_unverified(struct store *store, const struct app_settings *settings, unsigned most,
                         int *with_address, struct err *err) {
    bool everyone = (settings->flags & APP_EVERYONE) != 0;
    int all = *with_address = 0;
    if (everyone && add_unverified(ROW_BEGIN(store, STATEMENT_UNVERIFIED, AS_NATURAL(most)), &all,
                                   with_address, err) != 0)
        return -1;
    if (settings->group_count == 0) return all;
    struct row members = ROW_BEGIN(
        store, STATEMENT_UNVERIFIED_MEMBERS, AS_NATURAL(most),
        AS_BYTES(settings->groups, settings->group_count * sizeof *settings->groups), AS_NUMBER(everyone));
    return add_unverified(members, &all, with_address, err) == 0 ? all : -1;
}

// --- changes -----------------------------------------------------------------------------------------------

// Reads the flags from the change's settings, and checks that the application would not act as an admin.
static enum outcome meet_settings(struct store *store, const struct change *change, unsigned *flags,
                                  struct answer *answer, struct err *err) {
    struct app_settings settings;
    struct account account;
    int rc = app_settings_decode(change->value, &settings);
    assert(rc == 0);
    *flags = settings.flags;
    int found = store_find_uuid(store, &settings.account, &account, NULL, err);
    if (found == 1 && account.admin)
        return refuse_with(answer, OUTCOME_FORBIDDEN,
                           "an application cannot act as an admin; create a separate account for it");
    return found < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

static enum outcome permit(const struct change *change, struct answer *answer) {
    if (person_allows(change)) return OUTCOME_DONE;
    return refuse_with(answer, OUTCOME_FORBIDDEN,
                       "an admin token cannot change applications; sign in as an admin, or use --data on the "
                       "server's machine");
}

static void note_app(struct answer *answer, const struct change *change, const char *name) {
    answer->account.uuid = change->uuid;
    (void)str_copy(str_of(name), answer->account.name, sizeof answer->account.name);
}

static enum outcome has_room(struct store *store, struct answer *answer, struct err *err) {
    static_assert(APPS_MOST == 1000, "the refusal names the limit");
    struct row row = ROW_BEGIN(store, STATEMENT_APPS_COUNT);
    int found = row_next(&row, err);
    bool full = found == 1 && row_natural(&row, 0) >= APPS_MOST;
    row_end(&row);
    if (full) return refuse_with(answer, OUTCOME_FULL, "the limit is 1000 applications; delete one first");
    return found < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

enum outcome apply_app_add(struct store *store, const struct change *change, struct answer *answer,
                           struct err *err) {
    unsigned flags = 0;
    assert(app_name_valid(str_of(change->label)));
    enum outcome outcome = permit(change, answer);
    if (outcome == OUTCOME_DONE) outcome = meet_settings(store, change, &flags, answer, err);
    if (outcome == OUTCOME_DONE) outcome = has_room(store, answer, err);
    if (outcome == OUTCOME_DONE) outcome = revoked_secrets_permit(store, change, &change->token, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(store, STATEMENT_APP_ADD, err, AS_NATURAL(store->meta.clock + 1), AS_ID(&change->uuid),
                  AS_TEXT(change->label), AS_DIGEST(&change->token), AS_NUMBER(change->at_ms),
                  AS_NUMBER(flags), AS_BYTES(change->value.ptr, change->value.len)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0)
        return refuse_with(answer, OUTCOME_TAKEN,
                           "an application with this name exists, ignoring case; choose another name");
    note_app(answer, change, change->label);
    return OUTCOME_DONE;
}

static int update_app(struct store *store, const struct change *change, const struct app *app, unsigned flags,
                      struct err *err) {
    bool secret = change->kind == CHANGE_APP_SECRET;
    // A site's backend has seen the site's app passwords, so they must never open a host, or the reverse.
    if (!secret && ((flags ^ app->settings.flags) & APP_UNIX) != 0 &&
        STORE_RUN(store, STATEMENT_CREDENTIALS_OF_APP_DROP, err, AS_ID(&app->uuid)) != 0)
        return -1;
    if (secret)
        return STORE_RUN(store, STATEMENT_APP_SECRET, err, AS_NATURAL(app->created),
                         AS_NATURAL(store->meta.clock + 1), AS_NUMBER(change->at_ms),
                         AS_DIGEST(&change->token));
    return STORE_RUN(store, STATEMENT_APP_MODIFY, err, AS_NATURAL(app->created),
                     AS_NATURAL(store->meta.clock + 1), AS_NUMBER(change->at_ms), AS_NUMBER(flags),
                     AS_BYTES(change->value.ptr, change->value.len));
}

static int delete_app(struct store *store, const struct app *app, struct err *err) {
    struct row grants = ROW_BEGIN(store, STATEMENT_GRANTS_OF_APP_END, AS_ID(&app->uuid));
    if (sessions_drop(store, &grants, err) != 0) return -1;
    if (STORE_RUN(store, STATEMENT_CREDENTIALS_OF_APP_DROP, err, AS_ID(&app->uuid)) != 0) return -1;
    return STORE_RUN(store, STATEMENT_APP_DELETE, err, AS_NATURAL(app->created));
}

static int retire_secret(struct store *store, const struct change *change, const struct app *app,
                         struct err *err) {
    if (STORE_RUN(store, STATEMENT_RETIRED_SECRET_ADD, err, AS_NATURAL(store->meta.clock + 1),
                  AS_TEXT(app->name), AS_DIGEST(&app->secret)) != 0)
        return -1;
    if (change->extension.tracks_secrets) return 0;
    return STORE_RUN(store, STATEMENT_RETIRED_SECRETS_TRIM, err, AS_NUMBER(RETIRED_SECRETS_MOST));
}

enum outcome apply_app_change(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct app app = {0};
    unsigned flags = 0;
    enum outcome outcome = permit(change, answer);
    if (outcome == OUTCOME_DONE)
        outcome = outcome_of(store_app(store, &change->uuid, &app, err), OUTCOME_ABSENT);
    if (outcome != OUTCOME_DONE) return outcome;
    answer->version = app.version;
    if (change->expects && change->expected != app.version) return OUTCOME_VERSION;
    if (change->kind == CHANGE_APP_MODIFY) outcome = meet_settings(store, change, &flags, answer, err);
    // A client may repeat its request, so setting the current secret again revokes nothing.
    bool replaces =
        change->kind == CHANGE_APP_SECRET && !secret_equal(&change->token, &app.secret, sizeof app.secret);
    if (replaces) outcome = revoked_secrets_permit(store, change, &change->token, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    note_app(answer, change, app.name);
    if ((replaces || change->kind == CHANGE_APP_DELETE) &&
        revoked_secrets_add(store, change, &app.secret, err) != 0)
        return OUTCOME_FAILED;
    bool locks_hosts_out = (app.settings.flags & APP_UNIX) != 0 &&
                           (change->kind != CHANGE_APP_MODIFY || (flags & APP_UNIX) == 0);
    if (locks_hosts_out && change->extension.retires_secret && retire_secret(store, change, &app, err) != 0)
        return OUTCOME_FAILED;
    int rc = change->kind == CHANGE_APP_DELETE ? delete_app(store, &app, err)
                                               : update_app(store, change, &app, flags, err);
    if (rc == 0) rc = logouts_follow_app(store, change, &app, err);
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// --- admin tokens that act for users -----------------------------------------------------------------------

int store_token_users(struct store *store, const struct uuid *token, struct token_users *users,
                      struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_TOKEN_SCOPE, AS_ID(token));
    *users = (struct token_users){0};
    int found = row_next(&row, err);
    if (found == 1 && sqlite3_column_type(row.statement, 0) != SQLITE_NULL) {
        users->everyone = sqlite3_column_type(row.statement, 1) == SQLITE_NULL;
        if (!users->everyone && !row_id(&row, 1, &users->group)) found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

int store_token_acts_for(struct store *store, const struct uuid *token, const struct account *account,
                         struct err *err) {
    struct token_users users;
    if (account->admin || account->disabled) return 0;
    int found = store_token_users(store, token, &users, err);
    if (found != 1 || users.everyone) return found;
    return uuid_is_nil(&users.group) ? 0 : store_is_member(store, &users.group, account, err);
}

int token_users_follow(struct store *store, const struct change *change, struct err *err) {
    if (change->kind == CHANGE_TOKEN_REVOKE)
        return STORE_RUN(store, STATEMENT_TOKEN_SCOPE_DROP, err, AS_ID(&change->uuid));
    if (!change->signin.act_for_everyone && uuid_is_nil(&change->signin.act_for)) return 0;
    return STORE_RUN(store, STATEMENT_TOKEN_SCOPE_ADD, err, AS_ID(&change->uuid),
                     change->signin.act_for_everyone ? AS_NULL : AS_ID(&change->signin.act_for));
}
