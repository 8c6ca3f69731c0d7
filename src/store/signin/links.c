// The rules for password links and for links that verify an address. Links are rows of `sessions` (sessions.c).
//
// A change with the `strict` flag ends a link when:
//   - the account gets another e-mail address or admin rights;
//   - the account gets a newer link (sessions.c), but a "forgot password" link never ends an admin's link;
//   - the token that issued the link is revoked;
//   - the admin who issued the link is demoted, disabled or deleted, or gets another password.
//
// The last two events also end sign-up links (signups.h), with or without that flag.
//
// A mailed link also ends when the address changes or stops being verified.
//
// Links of earlier releases name no issuer, so they end when any token or admin is revoked in these ways.
#include "base/translatable.h"
#include "store/directory/subjects.h"
#include "store/signin/signin_private.h"
#include "store/signin/user_credentials.h"

#include <string.h>

int links_end(struct store *store, uint64_t account, struct err *err) {
    if (store->meta.sessions == 0) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_LINKS_END, AS_NATURAL(account), AS_NUMBER(SESSION_LINK));
    return sessions_drop(store, &row, err);
}

int links_revoke(struct store *store, const struct uuid *issuer, struct err *err) {
    char text[UUID_TEXT_SIZE];
    if (store->meta.sessions == 0) return 0;
    uuid_format(issuer, text);
    struct row row = ROW_BEGIN(store, STATEMENT_LINKS_REVOKE, AS_TEXT(text), AS_NUMBER(SESSION_LINK));
    return sessions_drop(store, &row, err);
}

int links_follow(struct store *store, const struct change *change, const struct account *before,
                 const struct account *after, struct err *err) {
    if (after != NULL &&
        (strcmp(after->email, before->email) != 0 || (before->verified && !after->verified))) {
        struct row row = ROW_BEGIN(store, STATEMENT_LINKS_MAILED_END, AS_NATURAL(before->created));
        if (sessions_drop(store, &row, err) != 0) return -1;
    }
    bool revoked = after == NULL || !after->admin || (after->disabled && !before->disabled) ||
                   after->credential_version != before->credential_version;
    if (before->admin && revoked &&
        STORE_RUN(store, STATEMENT_SIGNUPS_REVOKE, err, AS_ID(&before->uuid)) != 0)
        return -1;
    if (!change->strict) return 0;
    if (after != NULL && ((after->admin && !before->admin) || strcmp(after->email, before->email) != 0) &&
        links_end(store, before->created, err) != 0)
        return -1;
    return before->admin && revoked ? links_revoke(store, &before->uuid, err) : 0;
}

// Checks that the issuer of a password reset link is still authorized. A revocation normally ends the link at
// once, but not without the change's `strict` flag, which the data of old clusters can lack.
int link_issuer_holds(struct store *store, const struct stored_session *link, const struct account *account,
                      struct err *err) {
    struct uuid issuer;
    struct account admin;
    if (strcmp(link->client, LINK_BY_MAIL) == 0) return !account->admin;
    if (!uuid_parse(str_of(link->client), &issuer)) return 1;
    int found = store_knows_token(store, &issuer, err);
    if (found != 0) return found < 0 ? -1 : !account->admin;
    found = store_find_uuid(store, &issuer, &admin, NULL, err);
    return found == 1 ? admin.admin && !admin.disabled : found;
}

// --- creating a link ---------------------------------------------------------------------------------------

bool link_is_forgotten_password(const struct change *change) {
    return change->session == SESSION_LINK && change->signin.mailed && change->credential == 0 &&
           !admin_allows(change);
}

enum outcome link_permit(struct store *store, const struct change *change, const struct account *account,
                         struct answer *answer, struct err *err) {
    if (change->session == SESSION_VERIFY && !change->signin.mailed) return OUTCOME_FORBIDDEN;
    if (change->signin.mailed &&
        (account->email[0] == '\0' || strcmp(change->email.text, account->email) != 0))
        return refuse_with(answer, OUTCOME_FORBIDDEN,
                           TRANSLATABLE("the account's e-mail address has changed; try again"));
    if (change->session == SESSION_LINK && account->connected)
        return refuse_with(answer, OUTCOME_TAKEN, subjects_is_connected);
    if (!link_is_forgotten_password(change)) return OUTCOME_DONE;
    if (!account->verified || account->admin) return OUTCOME_FORBIDDEN;
    struct row row =
        ROW_BEGIN(store, STATEMENT_LINK_RECENT, AS_NATURAL(account->created), AS_TEXT(LINK_BY_MAIL),
                  AS_NUMBER(change->at_ms - LINK_BY_MAIL_PAUSE_MS), AS_NUMBER(SESSION_LINK));
    int recent = row_exists(&row, err);
    return outcome_of(recent < 0 ? -1 : !recent, OUTCOME_TAKEN);
}

// --- using a link ------------------------------------------------------------------------------------------

enum outcome link_meet(struct store *store, const struct change *change, const struct account *account,
                       struct link_use *use, struct answer *answer, struct err *err) {
    struct stored_session link;
    struct account owner;
    *use = (struct link_use){0};
    if (!change->strict || uuid_is_nil(&change->link)) return OUTCOME_DONE;
    int found = session_by_id(store, &change->link, &link, &owner, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_DONE; // apply.c has checked that it exists.
    use->verifies = link.mailed;
    if (link.mailed && owner.created != account->created) return OUTCOME_FORBIDDEN;
    if (link.kind == SESSION_VERIFY)
        return change->sets == CHANGE_SETS_EMAIL && strcmp(change->email.text, account->email) == 0
                   ? OUTCOME_DONE
                   : OUTCOME_FORBIDDEN;
    if (link.mailed && change->sets != CHANGE_SETS_SECRET) return OUTCOME_FORBIDDEN;
    use->removes_totp = strcmp(link.client, LINK_BY_MACHINE) == 0;
    use->suspends_passkeys = change->revised && strcmp(link.client, LINK_BY_MAIL) == 0;
    // Connecting removes the passkeys, which access to the mailbox alone must not achieve.
    int factors =
        use->suspends_passkeys && change_connects(change) ? store_factors(store, &account->uuid, err) : 0;
    if (factors < 0) return OUTCOME_FAILED;
    if (factors & FACTOR_PASSKEY && change->signin.factors == 0)
        return refuse_with(
            answer, OUTCOME_FORBIDDEN,
            TRANSLATABLE(
                "this request needs a sign-in with your second factor; sign in again with your passkey"));
    int totp = use->removes_totp ? 0 : store_totp(store, &account->uuid, NULL, err);
    if (totp < 0) return OUTCOME_FAILED;
    if (totp == 1 && change->signin.factors == 0) return OUTCOME_CREDENTIAL;
    return once_meet(store, &change->signin.once, answer, err);
}

int link_spend(struct store *store, const struct change *change, const struct link_use *use,
               struct account *account, struct err *err) {
    if (once_note(store, &change->signin.once, err) != 0) return -1;
    if (!use->verifies) return 0;
    if (session_delete(store, change, &change->link, END_ONE, err) != 0) return -1;
    // The address stays unverified if another account has verified it.
    if (STORE_RUN(store, STATEMENT_ADDRESS_VERIFY, err, AS_NATURAL(account->created)) != 0) return -1;
    account->verified = sqlite3_changes(store->db) > 0;
    return 0;
}
