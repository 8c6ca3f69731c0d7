// TOTP, passkeys, recovery codes, app passwords and SSH keys. See user_credentials.h.
#include "store/signin/user_credentials.h"

#include "base/translatable.h"
#include "store/directory/account_history.h"
#include "store/directory/subjects.h"
#include "store/signin/apps.h"
#include "store/signin/logouts.h"
#include "store/signin/signin_private.h"
#include "wire/known_settings.h"

#include <assert.h>
#include <string.h>

// Sets of credential kinds.
#define KIND(name)   (1u << CREDENTIAL_##name)
#define KINDS_TOTP   (KIND(TOTP) | KIND(RECOVERY_CODE))
#define KINDS_FACTOR (KINDS_TOTP | KIND(PASSKEY))
#define KINDS_ALL    (KINDS_FACTOR | KIND(APP_PASSWORD) | KIND(SSH_KEY))

// --- lookups -----------------------------------------------------------------------------------------------

// Like row_next, and copies the row unless `credential` is NULL.
static int next_credential(struct row *row, struct stored_credential *credential, struct err *err) {
    struct str data;
    int found = row_next(row, err);
    if (found != 1 || credential == NULL) return found;
    credential->kind = (enum credential_kind)row_number(row, 2);
    credential->created = row_natural(row, 5);
    credential->created_ms = row_number(row, 6);
    credential->suspended = row_number(row, 8) != 0;
    if (!row_id(row, 0, &credential->id) || !row_id(row, 1, &credential->account) ||
        !row_text(row, 3, credential->label, sizeof credential->label) ||
        !row_bytes(row, 4, credential->lookup.bytes, sizeof credential->lookup.bytes) ||
        !row_str(row, 7, &data) || data.len > sizeof credential->data)
        return row_damaged(row, err);
    (void)credential_is_for_app((int)credential->kind, data, &credential->app);
    credential->data_len = data.len;
    if (data.len > 0) memcpy(credential->data, data.ptr, data.len);
    return 1;
}

static int take_credential(struct row *row, struct stored_credential *credential, struct err *err) {
    int found = next_credential(row, credential, err);
    row_end(row);
    return found;
}

int store_find_credential(struct store *store, enum credential_kind kind, const struct secret_digest *lookup,
                          struct stored_credential *credential, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_CREDENTIAL_FIND, AS_DIGEST(lookup), AS_NUMBER(kind));
    return take_credential(&row, credential, err);
}

int store_credential(struct store *store, const struct uuid *id, struct stored_credential *credential,
                     struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_CREDENTIAL, AS_ID(id));
    return take_credential(&row, credential, err);
}

int store_totp(struct store *store, const struct uuid *account, struct stored_credential *credential,
               struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_CREDENTIAL_OF_KIND, AS_ID(account), AS_NUMBER(CREDENTIAL_TOTP));
    return take_credential(&row, credential, err);
}

int store_credentials(struct store *store, const struct uuid *account,
                      bool (*each)(const struct stored_credential *credential, void *context), void *context,
                      struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_CREDENTIALS, AS_ID(account));
    struct stored_credential credential;
    int count = 0, more;
    while ((more = next_credential(&row, &credential, err)) == 1) {
        count++;
        if (!each(&credential, context)) break;
    }
    row_end(&row);
    secret_wipe(&credential, sizeof credential);
    return more < 0 ? -1 : count;
}

struct credential_counts {
    unsigned all, of[CREDENTIAL_SSH_KEY + 1];
};

static int count_credentials(struct store *store, const struct uuid *account,
                             struct credential_counts *counts, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_CREDENTIAL_KINDS, AS_ID(account));
    int more;
    *counts = (struct credential_counts){0};
    while ((more = row_next(&row, err)) == 1) {
        uint64_t kind = row_natural(&row, 0);
        unsigned count = (unsigned)row_natural(&row, 1);
        if (kind <= CREDENTIAL_SSH_KEY) counts->of[kind] = count;
        counts->all += count;
    }
    row_end(&row);
    return more;
}

int store_factors(struct store *store, const struct uuid *account, struct err *err) {
    struct credential_counts counts;
    if (count_credentials(store, account, &counts, err) != 0) return -1;
    return (counts.of[CREDENTIAL_TOTP] > 0 ? FACTOR_TOTP : 0) |
           (counts.of[CREDENTIAL_RECOVERY_CODE] > 0 ? FACTOR_RECOVERY_CODE : 0) |
           (counts.of[CREDENTIAL_PASSKEY] > 0 ? FACTOR_PASSKEY : 0);
}

int store_requires_factor(struct store *store, const char *key, struct err *err) {
    struct buf value = {0};
    int found = store_setting(store, key, &(struct setting){0}, &value, err);
    if (found == 1) found = known_setting_is_on(buf_str(&value));
    buf_free(&value);
    return found;
}

int note_before(struct store *store, const struct account *account, struct answer *answer, struct err *err) {
    if (!account->verified) return 0;
    int factors = store_factors(store, &account->uuid, err);
    memcpy(answer->before.verified_email, account->email, sizeof account->email);
    answer->before.admin = account->admin;
    answer->before.had_password = account->has_secret;
    answer->before.had_factors = factors > 0;
    return factors < 0 ? -1 : 0;
}

// --- signing in --------------------------------------------------------------------------------------------

// The node that verified the factor may not have seen its removal or suspension yet.
enum outcome factor_meet(struct store *store, const struct change *change, struct err *err) {
    const struct signin_fields *signin = &change->signin;
    if (signin->factors & FACTOR_PROVIDER || (signin->factors != 0 && !change->revised)) return OUTCOME_DONE;
    if (signin->factors & FACTOR_PASSKEY) {
        struct stored_credential passkey;
        int found = store_credential(store, &signin->passkey, &passkey, err);
        if (found == 1 && passkey.suspended) found = signin->with_password;
        return outcome_of(found, OUTCOME_CREDENTIAL);
    }
    int has_totp = store_totp(store, &change->member, NULL, err);
    return outcome_of(has_totp < 0 ? -1 : has_totp == (signin->factors != 0), OUTCOME_CREDENTIAL);
}

int passkey_note_use(struct store *store, const struct change *change, struct err *err) {
    if (!change->revised || (change->signin.factors & FACTOR_PASSKEY) == 0) return 0;
    if (STORE_RUN(store, STATEMENT_SESSION_PASSKEY, err, AS_ID(&change->uuid),
                  AS_ID(&change->signin.passkey)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_PASSKEY_RESUME, err, AS_ID(&change->signin.passkey));
}

// --- removing ----------------------------------------------------------------------------------------------

// Removes the account's credentials of these kinds, except for those whose IDs are in `spared`.
static int drop_kinds(struct store *store, uint64_t account, unsigned kinds, struct str spared,
                      struct err *err) {
    return STORE_RUN(store, STATEMENT_CREDENTIALS_DROP, err, AS_NATURAL(account), AS_NUMBER(kinds),
                     AS_BYTES(spared.ptr, spared.len));
}

int credentials_drop_all(struct store *store, uint64_t account, struct err *err) {
    return drop_kinds(store, account, KINDS_ALL, STR(""), err);
}

static bool merges_suspension(const struct change *change) {
    return change->revised && change->signin.suspends;
}

static int suspend_passkeys(struct store *store, uint64_t account, struct err *err) {
    return STORE_RUN(store, STATEMENT_PASSKEYS_SUSPEND, err, AS_NATURAL(account),
                     AS_NUMBER(CREDENTIAL_PASSKEY));
}

// Adds an event to the account's history for each credential that is about to be removed: those of `kinds` whose ID
// is in `ids` if `listed` is set, and otherwise those whose ID is not. A recovery code gets no event, because the
// sign-in that spends it has one.
static int record_removals(struct store *store, const struct change *change, const struct account *account,
                           unsigned kinds, struct str ids, bool listed, struct err *err) {
    if (!change->extension.recorded) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_CREDENTIALS, AS_ID(&account->uuid));
    struct stored_credential credential;
    int more, rc = 0;
    while (rc == 0 && (more = next_credential(&row, &credential, err)) == 1) {
        bool found = ids.len > 0 && memmem(ids.ptr, ids.len, &credential.id, sizeof credential.id) != NULL;
        if (found != listed || (kinds & ~KIND(RECOVERY_CODE) & 1u << credential.kind) == 0) continue;
        const struct account_action action = {.kind = HISTORY_credential_removed,
                                              .variant = credential.kind,
                                              .value = str_of(credential.label)};
        rc = account_history_add(store, change, account, action, err);
    }
    row_end(&row);
    secret_wipe(&credential, sizeof credential);
    return more < 0 ? -1 : rc;
}

int credentials_follow_password(struct store *store, const struct change *change,
                                const struct account *account, const struct link_use *link, struct err *err) {
    bool signed_in = change_is_own(change) && uuid_is_nil(&change->link);
    unsigned kinds = KIND(APP_PASSWORD) | (signed_in || link->suspends_passkeys ? 0u : KIND(PASSKEY)) |
                     (link->removes_totp ? KINDS_TOTP : 0u);
    if (!signed_in || change->signin.removes_ssh_keys) kinds |= KIND(SSH_KEY);
    if (change_connects(change)) kinds = KIND(PASSKEY) | (uuid_is_nil(&change->link) ? 0u : kinds);
    struct str spared = change->signin.spares ? change->value : STR("");
    if (record_removals(store, change, account, kinds, spared, false, err) != 0 ||
        drop_kinds(store, account->created, kinds, spared, err) != 0)
        return -1;
    return link->suspends_passkeys || merges_suspension(change)
               ? suspend_passkeys(store, account->created, err)
               : 0;
}

// Takes the removed factors away from the account's sessions and grants. A sign-in with a code has also proved the
// password, so it stays. A sign-in with a passkey has proved nothing else, so it ends, as does one whose passkey
// is unknown.
static int revoke_sign_ins(struct store *store, const struct change *change, uint64_t account,
                           unsigned removed, struct err *err) {
    if (!change->revised) return 0;
    if (logouts_follow_factors(store, change, account, removed, err) != 0) return -1;
    if (removed & FACTOR_PASSKEY) {
        struct row row =
            ROW_BEGIN(store, STATEMENT_PASSKEY_SESSIONS_END, AS_NATURAL(account), AS_NUMBER(FACTOR_PASSKEY));
        if (sessions_revoke(&row, change, END_REVOKED, err) != 0) return -1;
    }
    if ((removed & FACTOR_TOTP) == 0) return 0;
    return STORE_RUN(store, STATEMENT_SESSIONS_LOSE_FACTORS, err, AS_NATURAL(account),
                     AS_NUMBER(FACTORS_CODE));
}

// Ends the account's grants, links and sessions, except for signin.session.
static int end_other_sessions(struct store *store, const struct change *change, uint64_t account,
                              struct err *err) {
    struct row others =
        ROW_BEGIN(store, STATEMENT_SESSIONS_END_OTHERS, AS_NATURAL(account), AS_ID(&change->signin.session));
    if (sessions_revoke(&others, change, END_REVOKED, err) != 0) return -1;
    return logouts_mark(store, change, (struct logout_selection){.account = change->member}, err);
}

// Finds the change's account, which it stores in the answer, and checks the credential version.
static enum outcome meet_account(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    int found = store_find_uuid(store, &change->member, &answer->account, NULL, err);
    if (found == 1 && change->credential != 0 && change->credential != answer->account.credential_version)
        return OUTCOME_CREDENTIAL;
    if (found == 1 && note_before(store, &answer->account, answer, err) != 0) return OUTCOME_FAILED;
    return outcome_of(found, OUTCOME_ABSENT);
}

static enum outcome permit_removal(struct store *store, const struct change *change, struct answer *answer,
                                   struct err *err) {
    enum outcome outcome = meet_account(store, change, answer, err);
    if (outcome != OUTCOME_DONE || change_is_own(change)) return outcome;
    bool allowed = answer->account.admin ? person_allows(change) : admin_allows(change);
    return allowed ? OUTCOME_DONE : OUTCOME_FORBIDDEN;
}

static void end_connections(struct answer *answer) {
    answer->ended = true;
    answer->whose = answer->account.uuid;
}

enum outcome apply_credential_remove(struct store *store, const struct change *change, struct answer *answer,
                                     struct err *err) {
    struct credential_counts before, after;
    enum outcome outcome = permit_removal(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (count_credentials(store, &change->member, &before, err) != 0 ||
        record_removals(store, change, &answer->account, KINDS_ALL, change->value, true, err) != 0)
        return OUTCOME_FAILED;
    for (size_t at = 0; at + sizeof(struct uuid) <= change->value.len; at += sizeof(struct uuid)) {
        if (STORE_RUN(store, STATEMENT_CREDENTIAL_DROP, err, AS_NATURAL(answer->account.created),
                      AS_BYTES(change->value.ptr + at, sizeof(struct uuid))) != 0)
            return OUTCOME_FAILED;
    }
    if (count_credentials(store, &change->member, &after, err) != 0) return OUTCOME_FAILED;
    if (after.all == before.all && !merges_suspension(change)) return OUTCOME_ABSENT;
    for (uint8_t kind = CREDENTIAL_SSH_KEY; kind >= CREDENTIAL_TOTP; kind--)
        if (after.of[kind] < before.of[kind]) answer->before.removed_kind = kind;
    // Connections do not record which app password opened them.
    if (after.of[CREDENTIAL_APP_PASSWORD] < before.of[CREDENTIAL_APP_PASSWORD]) end_connections(answer);
    uint64_t account = answer->account.created;
    unsigned removed = (after.of[CREDENTIAL_TOTP] == 0 ? FACTOR_TOTP : 0u) |
                       (after.of[CREDENTIAL_PASSKEY] < before.of[CREDENTIAL_PASSKEY] ? FACTOR_PASSKEY : 0u);
    if ((removed & FACTOR_TOTP && drop_kinds(store, account, KINDS_TOTP, STR(""), err) != 0) ||
        revoke_sign_ins(store, change, account, removed, err) != 0 ||
        (merges_suspension(change) && suspend_passkeys(store, account, err) != 0))
        return OUTCOME_FAILED;
    return OUTCOME_DONE;
}

enum outcome apply_credential_reset(struct store *store, const struct change *change, struct answer *answer,
                                    struct err *err) {
    enum outcome outcome = permit_removal(store, change, answer, err);
    if (outcome == OUTCOME_DONE &&
        (drop_kinds(store, answer->account.created, KINDS_FACTOR, STR(""), err) != 0 ||
         revoke_sign_ins(store, change, answer->account.created, FACTORS_ALL, err) != 0 ||
         (change->extension.ends_sessions &&
          end_other_sessions(store, change, answer->account.created, err) != 0) ||
         account_history_add(store, change, &answer->account,
                             (struct account_action){.kind = HISTORY_factors_reset}, err) != 0))
        return OUTCOME_FAILED;
    return outcome;
}

// --- adding ------------------------------------------------------------------------------------------------

struct new_credential {
    struct uuid id;
    enum credential_kind kind;
    const char *label;
    struct secret_digest lookup;
    struct str data;
};

static int insert(struct store *store, const struct change *change, uint64_t account,
                  const struct new_credential *credential, struct err *err) {
    return STORE_RUN(store, STATEMENT_CREDENTIAL_ADD, err, AS_ID(&credential->id), AS_NATURAL(account),
                     AS_NUMBER(credential->kind), AS_TEXT(credential->label), AS_DIGEST(&credential->lookup),
                     AS_NATURAL(store->meta.clock + 1), AS_NUMBER(change->at_ms),
                     AS_BYTES(credential->data.ptr, credential->data.len));
}

// The ID of a recovery code derives from its digest, so that it stays the same in a merge.
static int replace_recovery_codes(struct store *store, const struct change *change, uint64_t account,
                                  struct str digests, struct err *err) {
    if (drop_kinds(store, account, KIND(RECOVERY_CODE), STR(""), err) != 0) return -1;
    for (size_t at = 0; at < digests.len; at += SECRET_DIGEST_SIZE) {
        struct new_credential code = {.kind = CREDENTIAL_RECOVERY_CODE, .label = ""};
        struct secret_digest id;
        memcpy(code.lookup.bytes, digests.ptr + at, SECRET_DIGEST_SIZE);
        secret_digest(&(struct secret_key){0}, (struct str){digests.ptr + at, SECRET_DIGEST_SIZE}, &id);
        memcpy(code.id.bytes, id.bytes, sizeof code.id.bytes);
        if (insert(store, change, account, &code, err) != 0) return -1;
    }
    return 0;
}

// Ends everything that the password alone has opened, except for the session that enables TOTP. The new
// credential version also invalidates cached passwords, unredeemed codes and sessions that are held in memory.
static int end_password_access(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct holding holding;
    int found = holding_find(store, &change->member, &holding, err);
    if (found == 1 && store->cache) cache_forget(store->cache, holding.fold, store->meta.clock + 1);
    secret_wipe(&holding, sizeof holding);
    if (found < 0) return -1;
    answer->account.credential_version++;
    if (STORE_RUN(store, STATEMENT_CREDENTIAL_VERSION, err, AS_NATURAL(answer->account.created),
                  AS_NATURAL(answer->account.credential_version)) != 0)
        return -1;
    if (end_other_sessions(store, change, answer->account.created, err) != 0) return -1;
    end_connections(answer);
    return session_note(store, &change->signin.session, FACTOR_TOTP, "", err);
}

// The session that adds the passkey counts as a sign-in with it, and therefore ends when the passkey is removed.
static int note_first_passkey(struct store *store, const struct change *change, struct err *err) {
    if (!change->extension.requires_factor) return 0;
    if (session_note(store, &change->signin.session, FACTOR_PASSKEY, "", err) != 0) return -1;
    return STORE_RUN(store, STATEMENT_SESSION_PASSKEY, err, AS_ID(&change->signin.session),
                     AS_ID(&change->uuid));
}

static enum outcome has_room(struct store *store, const struct change *change, struct answer *answer,
                             struct err *err) {
    static_assert(ACCOUNT_CREDENTIALS_MOST == 50, "the refusal names the limit");
    const struct signin_fields *signin = &change->signin;
    struct credential_counts counts;
    if (count_credentials(store, &change->member, &counts, err) != 0) return OUTCOME_FAILED;
    bool only_codes = signin->credential_kind == CREDENTIAL_RECOVERY_CODE;
    if (signin->credential_kind == CREDENTIAL_TOTP && counts.of[CREDENTIAL_TOTP] > 0)
        return refuse_with(answer, OUTCOME_TAKEN,
                           "the account already has an authenticator app; remove it first");
    if (only_codes && counts.of[CREDENTIAL_TOTP] == 0)
        return refuse_with(answer, OUTCOME_FORBIDDEN,
                           TRANSLATABLE("recovery codes need an authenticator app; add one first"));
    unsigned kept = only_codes ? counts.all - counts.of[CREDENTIAL_RECOVERY_CODE] : counts.all + 1;
    if (kept + signin->recovery_codes <= ACCOUNT_CREDENTIALS_MOST) return OUTCOME_DONE;
    return refuse_with(
        answer, OUTCOME_FULL,
        TRANSLATABLE("the limit is 50 credentials per account, including recovery codes; remove some first"));
}

// The application may have been deleted since the request was checked, or on the other side of a split.
static enum outcome check_app(struct store *store, const struct change *change, struct answer *answer,
                              struct err *err) {
    struct uuid uuid;
    struct app app;
    if (!credential_is_for_app(change->signin.credential_kind, change->value, &uuid)) return OUTCOME_DONE;
    int found = store_app(store, &uuid, &app, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 0)
        return refuse_with(answer, OUTCOME_FORBIDDEN,
                           TRANSLATABLE("the application has been deleted; choose another site"));
    (void)str_copy(str_of(app.name), answer->app, sizeof answer->app);
    return OUTCOME_DONE;
}

static enum outcome permit_addition(struct store *store, const struct change *change, struct answer *answer,
                                    struct err *err) {
    enum outcome outcome = meet_account(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    bool own = change_is_own(change) || memcmp(&change->person, &change->member, sizeof change->member) == 0;
    if (!own && !change->machine)
        return refuse_with(answer, OUTCOME_FORBIDDEN, "only the account itself can add credentials");
    if (own && answer->account.disabled) return OUTCOME_CREDENTIAL;
    if (answer->account.connected && change->signin.credential_kind == CREDENTIAL_PASSKEY)
        return refuse_with(answer, OUTCOME_TAKEN, subjects_is_connected);
    outcome = once_meet(store, &change->signin.once, answer, err);
    if (outcome == OUTCOME_DONE) outcome = check_app(store, change, answer, err);
    return outcome == OUTCOME_DONE ? has_room(store, change, answer, err) : outcome;
}

enum outcome apply_credential_add(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    size_t codes_len = (size_t)change->signin.recovery_codes * SECRET_DIGEST_SIZE;
    assert(change->value.len >= codes_len && change->value.len - codes_len <= CREDENTIAL_DATA_MAX);
    struct new_credential credential = {.id = change->uuid,
                                        .kind = (enum credential_kind)change->signin.credential_kind,
                                        .label = change->label,
                                        .lookup = change->token,
                                        .data = {change->value.ptr, change->value.len - codes_len}};
    enum outcome outcome = permit_addition(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    uint64_t account = answer->account.created;
    bool totp = credential.kind == CREDENTIAL_TOTP;
    if (totp) { // TOTP is found by its account, so any unique value will do.
        credential.lookup = (struct secret_digest){0};
        memcpy(credential.lookup.bytes, change->member.bytes, sizeof change->member.bytes);
    }
    if (credential.kind != CREDENTIAL_RECOVERY_CODE) {
        if (insert(store, change, account, &credential, err) != 0) return OUTCOME_FAILED;
        if (sqlite3_changes(store->db) == 0)
            return refuse_with(
                answer, OUTCOME_TAKEN,
                credential.kind == CREDENTIAL_SSH_KEY
                    ? TRANSLATABLE("your account already has this key; to rename it, remove it first")
                    : TRANSLATABLE("this credential is already registered"));
    }
    struct str codes = {codes_len > 0 ? change->value.ptr + credential.data.len : "", codes_len};
    if (((1u << credential.kind) & KINDS_TOTP &&
         replace_recovery_codes(store, change, account, codes, err) != 0) ||
        (merges_suspension(change) && suspend_passkeys(store, account, err) != 0) ||
        (totp && end_password_access(store, change, answer, err) != 0) ||
        note_first_passkey(store, change, err) != 0 || once_note(store, &change->signin.once, err) != 0)
        return OUTCOME_FAILED;
    const struct account_action action = {.kind = HISTORY_credential_added,
                                          .variant = credential.kind,
                                          .subject = str_of(answer->app),
                                          .value = str_of(change->label)};
    return account_history_add(store, change, &answer->account, action, err) == 0 ? OUTCOME_DONE
                                                                                  : OUTCOME_FAILED;
}
