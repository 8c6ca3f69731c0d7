// Browser sessions and password reset links. See directory.h.
//
// They create no events in the change log, because sign-ins must not evict the changes that mirrors need.
// They expire in the same way as username reservations (reserved.c).
#include "store/directory/account_history.h"
#include "store/signin/grants.h"
#include "store/signin/lifetimes.h"
#include "store/signin/logouts.h"
#include "store/signin/signups_private.h"

#include <assert.h>
#include <string.h>

static bool copy_session(struct row *row, struct stored_session *session, struct account *account) {
    *session = (struct stored_session){.kind = (enum session_kind)row_number(row, ACCOUNT_END + 1),
                                       .made_ms = row_number(row, ACCOUNT_END + 4),
                                       .lasts_ms = row_number(row, ACCOUNT_END + 5),
                                       .number = row_natural(row, ACCOUNT_END + 6),
                                       .factors = (unsigned)row_natural(row, ACCOUNT_END + 7),
                                       .mailed = row_number(row, ACCOUNT_END + 8) != 0,
                                       .kept = row_number(row, ACCOUNT_END + 9) != 0,
                                       .keep_ms = row_number(row, ACCOUNT_END + 10),
                                       .used_ms = row_number(row, ACCOUNT_END + 11)};
    if (!row_account(row, account)) return false;
    session->account = account->uuid;
    return row_bytes(row, ACCOUNT_END, session->id.bytes, sizeof session->id.bytes) &&
           row_id(row, ACCOUNT_END + 12, &session->sid) &&
           row_text(row, ACCOUNT_END + 2, session->client, sizeof session->client) &&
           row_text(row, ACCOUNT_END + 3, session->address, sizeof session->address);
}

int store_find_session(struct store *store, const struct secret_digest *secret,
                       struct stored_session *session, struct account *account, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SESSION, AS_DIGEST(secret));
    int found = row_next(&row, err);
    if (found == 1 && !copy_session(&row, session, account)) found = row_damaged(&row, err);
    row_end(&row);
    return found == 1 && session->kind == SESSION_LINK ? link_issuer_holds(store, session, account, err)
                                                       : found;
}

static int read_session(struct row row, struct stored_session *session, struct account *account,
                        struct err *err) {
    int found = row_next(&row, err);
    if (found == 1 && !copy_session(&row, session, account)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int session_by_id(struct store *store, const struct uuid *id, struct stored_session *session,
                  struct account *account, struct err *err) {
    return read_session(ROW_BEGIN(store, STATEMENT_SESSION_BY_ID, AS_ID(id)), session, account, err);
}

int store_session_by_sid(struct store *store, const struct uuid *sid, struct stored_session *session,
                         struct account *account, struct err *err) {
    return read_session(ROW_BEGIN(store, STATEMENT_SESSION_BY_SID, AS_ID(sid)), session, account, err);
}

int session_owner(struct store *store, const struct uuid *id, bool *of_admin, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SESSION_OWNER, AS_ID(id));
    int found = row_next(&row, err);
    *of_admin = found == 1 && row_number(&row, 0);
    row_end(&row);
    return found;
}

int store_sessions(struct store *store, const struct uuid *account,
                   bool (*each)(const struct stored_session *session, void *context), void *context,
                   struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SESSIONS, AS_ID(account));
    struct stored_session session;
    struct account owner;
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        if (!copy_session(&row, &session, &owner)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&session, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

// --- ending sessions ---------------------------------------------------------------------------------------

int sessions_drop(struct store *store, struct row *row, struct err *err) {
    if (row_run(row, err) != 0) return -1;
    store->meta.sessions -= (uint64_t)sqlite3_changes(store->db);
    return 0;
}

int session_delete(struct store *store, const struct change *change, const struct uuid *id,
                   enum end_scope scope, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SESSION_END, AS_ID(id));
    return sessions_revoke(&row, change, scope, err);
}

int sessions_end(struct store *store, const struct change *change, const struct account *account,
                 struct err *err) {
    if (push_drop_account(store, account->created, err) != 0 ||
        logouts_mark(store, change, (struct logout_selection){.account = account->uuid}, err) != 0)
        return -1;
    if (store->meta.sessions == 0) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_SESSIONS_END, AS_NATURAL(account->created));
    return sessions_revoke(&row, change, END_REVOKED, err);
}

// Nearly every commit comes here, and one query costs far less than the five writes.
int sessions_age(struct store *store, struct err *err) {
    struct row due = ROW_BEGIN(store, STATEMENT_SESSIONS_DUE, AS_NUMBER(store->meta.elapsed_ms));
    int found = row_next(&due, err);
    row_end(&due);
    if (found != 1) return found;
    if (push_lapse_expired(store, err) != 0) return -1;
    struct row over = ROW_BEGIN(store, STATEMENT_SESSIONS_OVER, AS_NUMBER(store->meta.elapsed_ms));
    if (sessions_drop(store, &over, err) != 0 || once_age(store, err) != 0) return -1;
    return STORE_RUN(store, STATEMENT_SESSIONS_BEGIN, err, AS_NUMBER(store->meta.elapsed_ms));
}

int sessions_forget(struct store *store, struct err *err) {
    if (push_lapse_all(store, err) != 0) return -1;
    store->changed |= store->meta.sessions > 0;
    store->meta.sessions = 0;
    if (STORE_RUN(store, STATEMENT_ENDED_SESSIONS_FORGET, err) != 0) return -1;
    return STORE_RUN(store, STATEMENT_SESSIONS_FORGET, err);
}

// --- changes ----------------------------------------------------------------------------------------------

static int keep_few(struct store *store, uint64_t account, const struct change *change, struct err *err) {
    bool only_one = (change->strict && change->session == SESSION_LINK) || change->session == SESSION_VERIFY;
    int64_t most = only_one ? 1 : ACCOUNT_SESSIONS_MOST;
    struct row row =
        change->signin.lifetimes
            ? ROW_BEGIN(store, STATEMENT_SESSIONS_EVICT, AS_NATURAL(account), AS_NUMBER(change->session),
                        AS_NUMBER(most), AS_ID(&change->uuid), AS_NUMBER(change->at_ms))
            : ROW_BEGIN(store, STATEMENT_SESSIONS_MOST, AS_NATURAL(account), AS_NUMBER(change->session),
                        AS_NUMBER(most));
    return sessions_drop(store, &row, err);
}

// Anybody can request a "forgot password" link, so it replaces only links of its own sort and never an admin's.
static int keep_one_reset(struct store *store, uint64_t account, const struct change *change,
                          struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LINKS_OTHERS_END, AS_NATURAL(account), AS_TEXT(LINK_BY_MAIL),
                               AS_NUMBER(SESSION_LINK), AS_ID(&change->uuid));
    return sessions_drop(store, &row, err);
}

int session_note(struct store *store, const struct uuid *id, unsigned factors, const char *mailed_to,
                 struct err *err) {
    return STORE_RUN(store, STATEMENT_SESSION_DETAILS, err, AS_ID(id), AS_NUMBER(factors),
                     AS_TEXT_OR_NULL(mailed_to));
}

static int set_sid(struct store *store, const struct uuid *id, const struct uuid *sid, struct err *err) {
    return STORE_RUN(store, STATEMENT_SESSION_SID, err, AS_ID(id), AS_ID(sid));
}

static int log_out_session(struct store *store, const struct change *change,
                           const struct stored_session *session, struct err *err) {
    const struct logout_selection selection = {.account = session->account, .sid = session->sid};
    return session->kind == SESSION_BROWSER ? logouts_mark(store, change, selection, err) : 0;
}

// Moves the replaced session's `sid` and grants to the new session, or ends the grants if they are another user's.
// Nothing is taken over from an ended session, because that would revive the cookies of protected sites.
// Sets *signs_out if the replaced session is another user's.
static int hand_over_grants(struct store *store, const struct change *change, uint64_t account,
                            bool *signs_out, struct err *err) {
    const struct uuid *replaced = &change->signin.session;
    if (change->signin.lifetimes) {
        struct stored_session session;
        struct account owner;
        int found = session_by_id(store, replaced, &session, &owner, err);
        if (found != 1) return found;
        *signs_out = owner.created != account;
        if (*signs_out && log_out_session(store, change, &session, err) != 0) return -1;
        if (owner.created == account && change->at_ms >= session_ends_at(&session)) return 0;
        if (owner.created == account && change->extension.recorded &&
            set_sid(store, &change->uuid, &session.sid, err) != 0)
            return -1;
    }
    if (grants_inherit(store, replaced, &change->uuid, account, err) != 0 ||
        site_grants_follow(store, &change->uuid, change->at_ms, err) != 0)
        return -1;
    return grants_sign_out(store, replaced, err);
}

// Stores the second factor or mail address of a new session, and replaces the browser's previous session.
static int note_signin_fields(struct store *store, const struct change *change, uint64_t account,
                              struct err *err) {
    const struct signin_fields *signin = &change->signin;
    if (!change_has_signin_fields(change)) return 0;
    if (session_note(store, &change->uuid, signin->factors, signin->mailed ? change->email.text : "", err) !=
            0 ||
        once_note(store, &signin->once, err) != 0 || passkey_note_use(store, change, err) != 0)
        return -1;
    if (change->session != SESSION_BROWSER || uuid_is_nil(&signin->session)) return 0;
    bool signs_out = false;
    if (hand_over_grants(store, change, account, &signs_out, err) != 0 ||
        push_inherit(store, &signin->session, &change->uuid, err) != 0)
        return -1;
    return session_delete(store, change, &signin->session, signs_out ? END_SIGN_OUT : END_ONE, err);
}

// A link to an admin's account grants that admin's rights, so creating such a link needs a stricter permission
// check.
static enum outcome permit(struct store *store, const struct change *change, const struct account *account,
                           struct answer *answer, struct err *err) {
    if (account->disabled || (change->credential && change->credential != account->credential_version))
        return OUTCOME_CREDENTIAL;
    if (!change_is_own(change) && !link_is_forgotten_password(change) &&
        !(account->admin ? person_allows(change) : admin_allows(change)))
        return OUTCOME_FORBIDDEN;
    if (change->session != SESSION_BROWSER) return link_permit(store, change, account, answer, err);
    if (account->connected != change->extension.by_provider) return OUTCOME_CREDENTIAL;
    enum outcome outcome = factor_meet(store, change, err);
    if (outcome == OUTCOME_DONE) outcome = once_meet(store, &change->extension.proof, answer, err);
    return outcome == OUTCOME_DONE ? once_meet(store, &change->signin.once, answer, err) : outcome;
}

// Anybody can request a "forgot password" link, so only its use appears in the history.
static int record_session(struct store *store, const struct change *change, const struct account *account,
                          struct err *err) {
    if (change->session == SESSION_VERIFY || link_is_forgotten_password(change)) return 0;
    const struct account_action action = {
        .kind = change->session == SESSION_LINK ? HISTORY_link_made : HISTORY_signed_in,
        .variant = change->extension.by_provider ? FACTOR_PROVIDER : change->signin.factors};
    return account_history_add(store, change, account, action, err);
}

// Adds a browser session or a link.
enum outcome apply_session_add(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct account account;
    struct stored_session session;
    assert(memchr(change->label, '\0', sizeof change->label));
    assert(memchr(change->created_from, '\0', sizeof change->created_from));
    int found = store_find_uuid(store, &change->member, &account, NULL, err);
    if (found <= 0) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    enum outcome outcome = permit(store, change, &account, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (lifetime_start(store, change, &session, err) != 0) return OUTCOME_FAILED;
    bool forgotten = link_is_forgotten_password(change);
    if (STORE_RUN(store, STATEMENT_SESSION_ADD, err, AS_ID(&change->uuid), AS_DIGEST(&change->token),
                  AS_NUMBER(change->session), AS_NATURAL(account.created),
                  AS_TEXT(forgotten ? LINK_BY_MAIL : change->label), AS_TEXT(change->created_from),
                  AS_NUMBER(change->at_ms), AS_NUMBER(session.lasts_ms), AS_NUMBER(session.kept),
                  AS_NUMBER(session.keep_ms)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_TAKEN;
    store->meta.sessions++;
    if (record_session(store, change, &account, err) != 0) return OUTCOME_FAILED;
    if (signup_requests_expire(store, change->at_ms, err) != 0) return OUTCOME_FAILED;
    if (once_note(store, &change->extension.proof, err) != 0) return OUTCOME_FAILED;
    if (note_signin_fields(store, change, account.created, err) != 0) return OUTCOME_FAILED;
    int rc = (forgotten ? keep_one_reset : keep_few)(store, account.created, change, err);
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

// Applies extension.logs_out. Returns ABSENT if the change lacks that flag, or if the account is gone.
static enum outcome log_out_selection(struct store *store, const struct change *change, struct err *err) {
    struct account account;
    if (!change->extension.logs_out) return OUTCOME_ABSENT;
    int found = store_find_uuid(store, &change->extension.logouts.account, &account, NULL, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (account.admin && !uuid_is_nil(&change->admin)) return OUTCOME_FORBIDDEN;
    if (ended_sessions_follow_logout(store, change, err) != 0) return OUTCOME_FAILED;
    return logouts_mark(store, change, change->extension.logouts, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

enum outcome apply_session_end(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    (void)answer;
    uint64_t before = store->meta.sessions;
    if (change->strict && !uuid_is_nil(&change->admin)) {
        bool of_admin;
        if (session_owner(store, &change->uuid, &of_admin, err) < 0) return OUTCOME_FAILED;
        if (of_admin) return OUTCOME_FORBIDDEN;
    }
    enum outcome of_selection = log_out_selection(store, change, err);
    if (of_selection != OUTCOME_DONE && of_selection != OUTCOME_ABSENT) return of_selection;
    struct stored_session session;
    struct account owner;
    int found = session_by_id(store, &change->uuid, &session, &owner, err);
    if (found < 0 || (found == 1 && log_out_session(store, change, &session, err) != 0) ||
        session_delete(store, change, &change->uuid, END_SIGN_OUT, err) != 0)
        return OUTCOME_FAILED;
    if (store->meta.sessions == before) return of_selection;
    return grants_sign_out(store, &change->uuid, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
