// Starts, extends and shortens the lifetimes of browser sessions. See lifetimes.h.
#include "store/signin/lifetimes.h"

#include "store/signin/signin_private.h"
#include "wire/known_settings.h"

#define HOUR_MS             INT64_C(3600000)
#define EXTENSIONS_PER_KEEP 10

const struct session_lifetimes fixed_lifetimes = {12 * HOUR_MS, 720 * HOUR_MS, 720 * HOUR_MS};

static int64_t shorter(int64_t one_ms, int64_t other_ms) {
    return one_ms < other_ms ? one_ms : other_ms;
}

int64_t lifetime_at_sign_in(const struct session_lifetimes *lifetimes, bool kept) {
    return kept ? shorter(lifetimes->keep_ms, lifetimes->max_ms) : lifetimes->length_ms;
}

int64_t session_ends_at(const struct stored_session *session) {
    return session->made_ms + session->lasts_ms;
}

int64_t session_extends_at(const struct stored_session *session) {
    return session->keep_ms > 0 ? session->used_ms + session->keep_ms / EXTENSIONS_PER_KEEP : INT64_MAX;
}

// --- settings ----------------------------------------------------------------------------------------------

static int64_t lifetime_of(const char *key, struct str value) {
    return (int64_t)known_setting_limit(known_setting_find(str_of(key)), value);
}

static int read_lifetime(struct store *store, const char *key, int64_t *ms, struct err *err) {
    struct setting setting;
    struct buf value = {0};
    int found = store_setting(store, key, &setting, &value, err);
    *ms = lifetime_of(key, buf_str(&value));
    buf_free(&value);
    return found < 0 ? -1 : 0;
}

int store_lifetimes(struct store *store, struct session_lifetimes *lifetimes, struct err *err) {
    if (read_lifetime(store, SESSION_LENGTH_SETTING, &lifetimes->length_ms, err) != 0 ||
        read_lifetime(store, SESSION_KEEP_SETTING, &lifetimes->keep_ms, err) != 0)
        return -1;
    return read_lifetime(store, SESSION_MAX_SETTING, &lifetimes->max_ms, err);
}

int store_lifetime_rises(struct store *store, const struct change *change, struct err *err) {
    int64_t before_ms;
    if (!change_is_of_lifetime_setting(change)) return 0;
    if (read_lifetime(store, change->setting, &before_ms, err) != 0) return -1;
    return lifetime_of(change->setting, change->value) > before_ms;
}

enum outcome lifetimes_permit(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    bool is_limited = change->signin.lifetimes && change->signin.only_lowers;
    int rises = is_limited ? store_lifetime_rises(store, change, err) : 0;
    if (rises == 1) return refuse_with(answer, OUTCOME_FORBIDDEN, LIFETIME_REFUSES_RAISING);
    return rises < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

int lifetimes_follow_setting(struct store *store, const struct change *change, struct err *err) {
    struct session_lifetimes lifetimes;
    if (!change->signin.lifetimes) return 0;
    if (store_lifetimes(store, &lifetimes, err) != 0) return -1;
    if (STORE_RUN(store, STATEMENT_SESSIONS_SHORTEN, err, AS_NUMBER(lifetimes.length_ms),
                  AS_NUMBER(lifetimes.keep_ms), AS_NUMBER(lifetimes.max_ms), AS_NUMBER(SESSION_BROWSER),
                  AS_NUMBER(change->at_ms), AS_NUMBER(EXTENSIONS_PER_KEEP)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_SITE_GRANTS_SHORTEN, err);
}

// --- sessions ----------------------------------------------------------------------------------------------

int lifetime_start(struct store *store, const struct change *change, struct stored_session *session,
                   struct err *err) {
    struct session_lifetimes lifetimes;
    if (!change->signin.lifetimes) {
        // This must agree with SESSION_LIFETIMES_MIGRATION, because nodes migrate at different times.
        session->kept = change->session == SESSION_BROWSER && change->lasts_ms > fixed_lifetimes.length_ms;
        session->lasts_ms = change->lasts_ms;
        session->keep_ms = 0;
        return 0;
    }
    if (store_lifetimes(store, &lifetimes, err) != 0) return -1;
    session->kept = change->signin.kept;
    session->lasts_ms = lifetime_at_sign_in(&lifetimes, session->kept);
    session->keep_ms = session->kept ? lifetimes.keep_ms : 0;
    return 0;
}

int site_grants_follow(struct store *store, const struct uuid *session, int64_t now_ms, struct err *err) {
    return STORE_RUN(store, STATEMENT_SITE_GRANTS_FOLLOW, err, AS_ID(session), AS_NUMBER(now_ms));
}

enum outcome apply_session_extend(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    struct stored_session session;
    struct session_lifetimes lifetimes;
    int found = session_by_id(store, &change->uuid, &session, &answer->account, err);
    if (found != 1) return outcome_of(found, OUTCOME_ABSENT);
    if (change->at_ms >= session_ends_at(&session)) return OUTCOME_ABSENT;
    if (change->at_ms < session_extends_at(&session)) return OUTCOME_VERSION;
    if (store_lifetimes(store, &lifetimes, err) != 0) return OUTCOME_FAILED;
    int64_t lasts_ms = shorter(change->at_ms - session.made_ms + lifetimes.keep_ms, lifetimes.max_ms);
    if (STORE_RUN(store, STATEMENT_SESSION_EXTEND, err, AS_ID(&change->uuid), AS_NUMBER(change->at_ms),
                  AS_NUMBER(lasts_ms), AS_NUMBER(lifetimes.keep_ms)) != 0)
        return OUTCOME_FAILED;
    return site_grants_follow(store, &change->uuid, change->at_ms, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
