// Grants, and the IDs of values that work only once. See grants.h.
#include "store/signin/grants.h"

#include "store/directory/account_history.h"
#include "store/signin/apps.h"
#include "store/signin/logouts.h"
#include "store/signin/signin_private.h"

#include <string.h>

// --- single-use IDs ----------------------------------------------------------------------------------------
// They have their own table, so that a replay fails however the session or grant has ended in the meantime.

int store_was_used(struct store *store, const struct uuid *id, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USED, AS_ID(id));
    return row_exists(&row, err);
}

enum outcome once_meet(struct store *store, const struct uuid *id, struct answer *answer, struct err *err) {
    int used = uuid_is_nil(id) ? 0 : store_was_used(store, id, err);
    if (used == 1)
        return refuse_with(answer, OUTCOME_TAKEN, "this code has already been used; use a new code");
    return used < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

int once_note(struct store *store, const struct uuid *id, struct err *err) {
    if (uuid_is_nil(id)) return 0;
    return STORE_RUN(store, STATEMENT_USED_ADD, err, AS_ID(id));
}

int once_age(struct store *store, struct err *err) {
    if (STORE_RUN(store, STATEMENT_USED_OVER, err, AS_NUMBER(store->meta.elapsed_ms)) != 0) return -1;
    return STORE_RUN(store, STATEMENT_USED_BEGIN, err, AS_NUMBER(store->meta.elapsed_ms + SINGLE_USE_MS));
}

// --- lookups -----------------------------------------------------------------------------------------------

static int next_grant(struct row *row, struct grant *grant, struct account *account, struct err *err) {
    int found = row_next(row, err);
    if (found != 1) return found;
    *grant = (struct grant){.scopes = (unsigned)row_natural(row, ACCOUNT_END + 3),
                            .factors = (unsigned)row_natural(row, ACCOUNT_END + 4),
                            .generation = (uint32_t)row_natural(row, ACCOUNT_END + 5),
                            .auth_ms = row_number(row, ACCOUNT_END + 6),
                            .made_ms = row_number(row, ACCOUNT_END + 7),
                            .refreshed_ms = row_number(row, ACCOUNT_END + 8),
                            .lasts_ms = row_number(row, ACCOUNT_END + 9),
                            .spent_generation = (uint32_t)row_natural(row, ACCOUNT_END + 12),
                            .spent_ms = row_number(row, ACCOUNT_END + 13)};
    bool whole = row_account(row, account) && row_id(row, ACCOUNT_END, &grant->id) &&
                 row_id(row, ACCOUNT_END + 1, &grant->app) && row_id(row, ACCOUNT_END + 2, &grant->session) &&
                 row_text(row, ACCOUNT_END + 10, grant->address, sizeof grant->address) &&
                 row_id(row, ACCOUNT_END + 11, &grant->sid);
    return whole ? 1 : row_damaged(row, err);
}

int store_grant(struct store *store, const struct uuid *id, struct grant *grant, struct account *account,
                struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GRANT, AS_ID(id));
    int found = next_grant(&row, grant, account, err);
    row_end(&row);
    return found;
}

int store_grants(struct store *store, const struct uuid *account,
                 bool (*each)(const struct grant *grant, void *context), void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GRANTS, AS_ID(account));
    struct grant grant;
    struct account owner;
    int count = 0, more;
    while ((more = next_grant(&row, &grant, &owner, err)) == 1) {
        count++;
        if (!each(&grant, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_session(struct store *store, const struct uuid *id, struct stored_session *session,
                  struct account *account, struct err *err) {
    int found = session_by_id(store, id, session, account, err);
    return found == 1 ? session->kind == SESSION_BROWSER : found;
}

// --- changes -----------------------------------------------------------------------------------------------

int grants_sign_out(struct store *store, const struct uuid *session, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GRANTS_SIGN_OUT, AS_ID(session), AS_NUMBER(SCOPE_OFFLINE));
    return sessions_drop(store, &row, err);
}

int grants_inherit(struct store *store, const struct uuid *from, const struct uuid *to, uint64_t account,
                   struct err *err) {
    return STORE_RUN(store, STATEMENT_GRANTS_INHERIT, err, AS_ID(from), AS_ID(to), AS_NATURAL(account));
}

// Returns 1 if the browser session that the code came from may still sign in to the application, 0 if not, and
// -1 on error. A session with the same `sid` does not count, because a code from a stolen cookie would then get the
// time and the second factor of the user's new sign-in.
static int authorizes(struct store *store, const struct change *change, struct stored_session *session,
                      struct account *account, struct app *app, struct err *err) {
    int found = store_session(store, &change->signin.session, session, account, err);
    if (found == 1) found = store_app(store, &change->signin.app, app, err);
    if (found != 1) return found;
    if (memcmp(&account->uuid, &change->member, sizeof account->uuid) != 0 ||
        change->credential != account->credential_version ||
        (app->settings.flags & APP_SECOND_FACTOR && session->factors == 0))
        return 0;
    return store_app_admits(store, app, account, err);
}

static int evict(struct store *store, const struct change *change, uint64_t account, struct err *err) {
    struct row row =
        ROW_BEGIN(store, change->signin.lifetimes ? STATEMENT_SITE_GRANTS_EVICT : STATEMENT_GRANTS_MOST,
                  AS_NATURAL(account), AS_ID(&change->signin.app), AS_ID(&change->uuid),
                  AS_NUMBER(ACCOUNT_GRANTS_MOST - 1));
    return sessions_drop(store, &row, err);
}

enum outcome apply_grant_add(struct store *store, const struct change *change, struct answer *answer,
                             struct err *err) {
    struct stored_session session = {0};
    struct app app = {0};
    enum outcome outcome = once_meet(store, &change->uuid, answer, err);
    if (outcome == OUTCOME_DONE)
        outcome =
            outcome_of(authorizes(store, change, &session, &answer->account, &app, err), OUTCOME_CREDENTIAL);
    if (outcome != OUTCOME_DONE) return outcome;
    // A grant has no cookie. Its `secret` is the padded ID, which is the digest of no known token.
    struct secret_digest secret = {0};
    memcpy(secret.bytes, change->uuid.bytes, sizeof change->uuid.bytes);
    if (STORE_RUN(store, STATEMENT_GRANT_ADD, err, AS_ID(&change->uuid), AS_DIGEST(&secret),
                  AS_NUMBER(SESSION_GRANT), AS_NATURAL(answer->account.created), AS_TEXT(app.name),
                  AS_TEXT(change->created_from), AS_NUMBER(change->at_ms), AS_NATURAL(change->lasts_ms),
                  AS_ID(&app.uuid), AS_ID(&session.id), AS_NUMBER(change->signin.scopes),
                  AS_NUMBER(session.factors), AS_NUMBER(session.made_ms),
                  AS_NUMBER(change->signin.lifetimes)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_TAKEN;
    store->meta.sessions++;
    // The change has the address of the application or its proxy, so the event takes that of the browser's sign-in.
    const struct account_action action = {
        .kind = HISTORY_grant_made, .subject = str_of(app.name), .address = str_of(session.address)};
    if (account_history_add(store, change, &answer->account, action, err) != 0 ||
        logouts_record(store, change, &app, &answer->account, err) != 0)
        return OUTCOME_FAILED;
    if (change->signin.lifetimes && site_grants_follow(store, &session.id, change->at_ms, err) != 0)
        return OUTCOME_FAILED;
    return once_note(store, &change->uuid, err) == 0 &&
                   evict(store, change, answer->account.created, err) == 0
               ? OUTCOME_DONE
               : OUTCOME_FAILED;
}

enum outcome apply_grant_refresh(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    struct grant grant;
    int found = store_grant(store, &change->uuid, &grant, &answer->account, err);
    if (found != 1) return outcome_of(found, OUTCOME_ABSENT);
    if (grant.generation != change->signin.generation) return OUTCOME_VERSION;
    if (STORE_RUN(store, STATEMENT_GRANT_REFRESH, err, AS_ID(&change->uuid),
                  AS_NATURAL(grant.generation + change->signin.rotates), AS_NUMBER(change->at_ms),
                  AS_NUMBER(change->extension.keeps_spent)) != 0)
        return OUTCOME_FAILED;
    struct app app;
    found = store_app(store, &grant.app, &app, err);
    if (found == 1) found = logouts_record(store, change, &app, &answer->account, err);
    return found < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}
