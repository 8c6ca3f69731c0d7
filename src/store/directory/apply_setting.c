// What changes of settings and admin tokens do.
#include "store/messages/missed_mail.h"
#include "store/messages/webhooks_private.h"
#include "store/signin/logouts.h"
#include "store/signin/signin_private.h"

#include <assert.h>
#include <string.h>

// The version of a setting; 0: there is none.
static int version_of(struct store *store, const char *key, uint64_t *version, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SETTING_VERSION, AS_TEXT(key));
    int found = row_next(&row, err);
    *version = found == 1 ? row_natural(&row, 0) : 0;
    row_end(&row);
    return found < 0 ? -1 : 0;
}

static enum outcome meet(struct store *store, const struct change *change, struct answer *answer,
                         struct err *err) {
    assert(
        setting_key_valid((struct str){change->setting, strnlen(change->setting, sizeof change->setting)}));
    if (version_of(store, change->setting, &answer->version, err) != 0) return OUTCOME_FAILED;
    if (answer->version == 0 && change->kind == CHANGE_SETTING_DELETE) return OUTCOME_ABSENT;
    if (change->expects && change->expected != answer->version) return OUTCOME_VERSION;
    enum outcome outcome = privacy_permit(store, change, answer, err);
    return outcome == OUTCOME_DONE ? lifetimes_permit(store, change, answer, err) : outcome;
}

enum outcome apply_setting_put(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    assert(change->value.len <= CHANGE_VALUE_MAX);
    enum outcome outcome = meet(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (change->extension.keeps_missed && missed_keep_waiting(store, err) != 0) return OUTCOME_FAILED;
    if (logouts_follow_setting(store, change, err) != 0) return OUTCOME_FAILED;
    if (STORE_RUN(store, STATEMENT_SETTING_PUT, err, AS_TEXT(change->setting),
                  AS_NATURAL(store->meta.clock + 1), AS_NUMBER(change->at_ms),
                  AS_BYTES(change->value.ptr, change->value.len)) != 0 ||
        lifetimes_follow_setting(store, change, err) != 0)
        return OUTCOME_FAILED;
    answer->made = answer->version == 0;
    if (answer->made) store->meta.settings++;
    return OUTCOME_DONE;
}

enum outcome apply_setting_delete(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    enum outcome outcome = meet(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(store, STATEMENT_SETTING_DELETE, err, AS_TEXT(change->setting)) != 0 ||
        lifetimes_follow_setting(store, change, err) != 0)
        return OUTCOME_FAILED;
    store->meta.settings--;
    return OUTCOME_DONE;
}

// --- admin tokens -----------------------------------------------------------------------------------------

enum outcome apply_token_add(struct store *store, const struct change *change, struct answer *answer,
                             struct err *err) {
    assert(memchr(change->label, '\0', sizeof change->label));
    enum outcome outcome = revoked_secrets_permit(store, change, &change->token, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(store, STATEMENT_TOKEN_ADD, err, AS_NATURAL(store->meta.clock + 1), AS_ID(&change->uuid),
                  AS_TEXT(change->label), AS_DIGEST(&change->token), AS_NUMBER(change->at_ms),
                  AS_NUMBER(change->kind == CHANGE_SCOPED_TOKEN_ADD ? change->signin.scopes : 0),
                  AS_NUMBER(change->extension.sets_expiry ? change->extension.expires_ms : 0)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_TAKEN;
    store->meta.tokens++;
    return token_users_follow(store, change, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

enum outcome apply_token_revoke(struct store *store, const struct change *change, struct answer *answer,
                                struct err *err) {
    struct admin_token token;
    struct secret_digest secret;
    int found = store_token(store, &change->uuid, &token, &secret, err);
    if (found != 1) return outcome_of(found, OUTCOME_ABSENT);
    if (STORE_RUN(store, STATEMENT_TOKEN_REVOKE, err, AS_ID(&change->uuid)) != 0) return OUTCOME_FAILED;
    if (revoked_secrets_add(store, change, &secret, err) != 0) return OUTCOME_FAILED;
    if (change->strict && links_revoke(store, &change->uuid, err) != 0) return OUTCOME_FAILED;
    if (STORE_RUN(store, STATEMENT_SIGNUPS_REVOKE, err, AS_ID(&change->uuid)) != 0) return OUTCOME_FAILED;
    if (webhooks_revoke(store, &change->uuid, err) != 0) return OUTCOME_FAILED;
    answer->ended = true;
    answer->whose = change->uuid;
    store->meta.tokens--;
    return token_users_follow(store, change, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
