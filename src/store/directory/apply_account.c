// What changes of accounts do.
#include "base/imported_hash.h"
#include "store/directory/account_expiry.h"
#include "store/directory/account_history.h"
#include "store/directory/attributes.h"
#include "store/directory/guests.h"
#include "store/directory/lapses.h"
#include "store/directory/last_active.h"
#include "store/directory/subjects.h"
#include "store/messages/room_joins.h"
#include "store/messages/webhooks_private.h"
#include "store/signin/signin_private.h"

#include <assert.h>
#include <string.h>

// A password is two values of a statement. Both are NULL if the account has no password.
#define AS_PASSWORD(key, hash)                                                                               \
    (hash)[0] ? AS_BYTES((key)->bytes, sizeof(key)->bytes) : AS_NULL, AS_TEXT_OR_NULL(hash)

static bool terminated(const char *text, size_t size) {
    return memchr(text, '\0', size) != NULL;
}

// What change_decode ensures, and who makes a change.
static void check(const struct change *change) {
    assert(terminated(change->login.name, sizeof change->login.name));
    assert(terminated(change->login.fold, sizeof change->login.fold));
    assert(terminated(change->name, sizeof change->name));
    assert(terminated(change->created_from, sizeof change->created_from));
    assert(terminated(change->secret_hash, sizeof change->secret_hash));
    assert(terminated(change->request.key, sizeof change->request.key));
}

static void copy_text(char *to, size_t capacity, const char *from) {
    memset(to, 0, capacity); // so that equal answers are equal bytes
    bool whole = str_copy(str_of(from), to, capacity);
    assert(whole);
}

// One that was on this roll before has the same uuid: a secret that was found right then is not to be taken for one of
// now. So what counts its secrets begins beyond all that there ever were.
static void fill(struct account *account, const struct change *change, uint64_t clock) {
    memset(account, 0, sizeof *account);
    account->uuid = change->uuid;
    copy_text(account->login, sizeof account->login, change->login.name);
    copy_text(account->name, sizeof account->name, change->name);
    copy_text(account->created_from, sizeof account->created_from, change->created_from);
    copy_text(account->email, sizeof account->email, change->email.text);
    account->verified = change->verified;
    account->disabled = change->disabled;
    account->admin = change->is_admin;
    account->bot = change->is_bot;
    account->guest = change->extension.sets_guest && change->extension.guest;
    if (change->extension.sets_expiry) account->expires_ms = change->extension.expires_ms;
    account->created_ms = change->moved ? change->created_ms : change->at_ms;
    account->modified_ms = change->moved ? change->modified_ms : change->at_ms;
    account->created = account->version = clock;
    account->credential_version = change->moved ? clock : 1;
    account->has_secret = change->secret_hash[0] != '\0';
    subjects_decide(change, NULL, account);
    (void)attributes_apply(change, false, account);
}

// Returns TAKEN if `fold` is the verified address of an account other than `created`, else DONE or FAILED.
static enum outcome address_meet(struct store *store, const char *fold, uint64_t created, struct err *err) {
    struct account owner;
    int found = store_find_verified(store, fold, &owner, err);
    return found < 0 ? OUTCOME_FAILED : found == 1 && owner.created != created ? OUTCOME_TAKEN : OUTCOME_DONE;
}

// Only one account may have an address verified. `created` identifies the account that is changed.
static enum outcome email_meet(struct store *store, const struct change *change, uint64_t created,
                               struct answer *answer, struct err *err) {
    if (!change->verified) return OUTCOME_DONE;
    enum outcome outcome = address_meet(store, change->email.fold, created, err);
    answer->email = outcome == OUTCOME_TAKEN;
    return outcome;
}

// A login wins over an equal address at sign-in, so a new login must not be another account's verified address.
// A moved account is exempt, because its login may be older than the verification.
static enum outcome login_meet(struct store *store, const struct change *change, uint64_t created,
                               struct err *err) {
    return change->strict && !change->moved ? address_meet(store, change->login.fold, created, err)
                                            : OUTCOME_DONE;
}

enum outcome account_permit_login(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    enum outcome outcome = login_permit(store, change, NULL, answer, err);
    if (outcome == OUTCOME_DONE) outcome = reserved_meet(store, change, answer, err);
    return outcome == OUTCOME_DONE ? login_meet(store, change, 0, err) : outcome;
}

enum outcome apply_create(struct store *store, const struct change *change, struct answer *answer,
                          struct err *err) {
    struct account account;
    check(change);
    assert(change->login.name[0] && change->login.fold[0]);
    fill(&account, change, store->meta.clock + 1);
    // For a link, an admin has chosen the role, and the provider has given the subject and verified the address.
    bool by_link = change->creator == CREATOR_LINK;
    bool chooses = ((account.guest || account.connected) && !by_link) ||
                   (account.verified && !(by_link && account.connected));
    if ((account.admin && !person_allows(change)) ||
        ((account.disabled || account.bot || chooses || account.expires_ms != 0) && !admin_allows(change)))
        return OUTCOME_FORBIDDEN;
    if (account.admin && account.expires_ms != 0)
        return answer_refuse(answer, OUTCOME_FORBIDDEN, ADMINS_CANNOT_EXPIRE);
    enum outcome outcome = guests_permit(&account, answer);
    if (outcome == OUTCOME_DONE) outcome = subjects_permit(store, change, NULL, &account, answer, err);
    if (outcome == OUTCOME_DONE) outcome = privacy_permit(store, change, answer, err);
    if (outcome == OUTCOME_DONE) outcome = account_permit_login(store, change, answer, err);
    if (outcome == OUTCOME_DONE) outcome = email_meet(store, change, account.created, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(store, STATEMENT_CREATE, err, AS_ACCOUNT(&account), AS_TEXT(change->login.fold),
                  AS_TEXT_OR_NULL(change->email.fold), AS_PASSWORD(&change->secret_key, change->secret_hash),
                  AS_NATURAL(change->creator)) != 0)
        return OUTCOME_FAILED;
    if (sqlite3_changes(store->db) == 0) return OUTCOME_TAKEN;
    if (attributes_write(store, account.created, "", account.attributes, err) != 0 ||
        subjects_write(store, change, NULL, &account, err) != 0 ||
        lapses_follow(store, change, NULL, &account, err) != 0 ||
        account_history_compare(store, change, NULL, &account, err) != 0)
        return OUTCOME_FAILED;
    answer->account = account;
    store->meta.accounts++;
    if (former_login_follow_creation(store, change, err) != 0) return OUTCOME_FAILED;
    return reserved_end(store, change, err) < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

// Finds the account, and sees that what the change builds upon still holds.
static enum outcome meet(struct store *store, const struct change *change, struct holding *holding,
                         struct answer *answer, struct err *err) {
    int found = holding_find(store, &change->uuid, holding, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 0) return OUTCOME_ABSENT;
    answer->version = holding->account.version;
    if (change->credential && change->credential != holding->account.credential_version)
        return OUTCOME_CREDENTIAL;
    if (change->expects && change->expected != holding->account.version) return OUTCOME_VERSION;
    return OUTCOME_DONE;
}

static bool counts_as_admin(const struct account *account) {
    return account->admin && !account->disabled && account->has_secret;
}

// May it become so? `after` NULL: it goes.
static enum outcome permit(struct store *store, const struct change *change, const struct account *before,
                           const struct account *after, bool proves_address, struct err *err) {
    bool own = change_is_own(change);
    if (before->admin && !own && !person_allows(change)) return OUTCOME_FORBIDDEN;
    if (after && after->admin && !before->admin && !person_allows(change)) return OUTCOME_FORBIDDEN;
    bool says = change->kind == CHANGE_MODIFY &&
                (change->sets & (CHANGE_SETS_DISABLED | CHANGE_SETS_ADMIN) || attributes_need_admin(change) ||
                 change->extension.sets_expiry || change->extension.sets_guest ||
                 (change->sets & CHANGE_SETS_EMAIL && change->verified && !proves_address));
    if (says && !admin_allows(change) && !(before->admin && own)) return OUTCOME_FORBIDDEN;
    if (store->needs_no_admin || !counts_as_admin(before) || (after && counts_as_admin(after)))
        return OUTCOME_DONE;
    struct row row = ROW_BEGIN(store, STATEMENT_ADMIN_OTHER, AS_NATURAL(before->created));
    int found = row_next(&row, err);
    row_end(&row);
    return found < 0 ? OUTCOME_FAILED : found == 0 ? OUTCOME_LAST_ADMIN : OUTCOME_DONE;
}

enum outcome account_permit_edit(struct store *store, const struct change *change,
                                 const struct account *account, struct err *err) {
    if (change->credential && change->credential != account->credential_version) return OUTCOME_CREDENTIAL;
    return permit(store, change, account, account, false, err);
}

static enum outcome rename_account(struct store *store, const struct change *change, struct holding *holding,
                                   struct answer *answer, struct err *err) {
    uint64_t owner;
    enum outcome outcome = login_permit(store, change, &holding->account, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    int found = fold_owner(store, change->login.fold, &owner, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 1 && owner != holding->account.created) return OUTCOME_TAKEN;
    outcome = reserved_meet(store, change, answer, err);
    if (outcome == OUTCOME_DONE && found == 0)
        outcome = login_meet(store, change, holding->account.created, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (found == 0 && (former_login_follow_rename(store, change, err) != 0 ||
                       former_login_keep(store, change, &holding->account, holding->fold, err) != 0))
        return OUTCOME_FAILED;
    if (STORE_RUN(store, STATEMENT_RENAME, err, AS_NATURAL(holding->account.created),
                  AS_TEXT(change->login.name), AS_TEXT(change->login.fold)) != 0)
        return OUTCOME_FAILED;
    copy_text(holding->account.login, sizeof holding->account.login, change->login.name);
    return reserved_end(store, change, err) < 0 ? OUTCOME_FAILED : OUTCOME_DONE;
}

// As it is going to be, but for its login.
static struct account modified(const struct change *change, const struct account *before, uint64_t clock) {
    struct account account = *before;
    account.version = clock;
    account.modified_ms = change->at_ms;
    if (change->sets & CHANGE_SETS_NAME) copy_text(account.name, sizeof account.name, change->name);
    if (change->sets & CHANGE_SETS_EMAIL) {
        copy_text(account.email, sizeof account.email, change->email.text);
        account.verified = change->verified;
    }
    if (change->sets & CHANGE_SETS_ADMIN) account.admin = change->is_admin;
    if (change->sets & CHANGE_SETS_DISABLED) account.disabled = change->disabled;
    if (change->extension.sets_guest) account.guest = change->extension.guest;
    if ((before->disabled && !account.disabled) || before->guest != account.guest) account.enabled = clock;
    account.expires_ms = account_expiry_after(change, before);
    if (change->sets & CHANGE_SETS_SECRET) {
        account.credential_version++;
        account.has_secret = change->secret_hash[0] != '\0';
    }
    subjects_decide(change, before, &account);
    return account;
}

static int keep_rights(struct store *store, const struct change *change, const struct account *account,
                       struct err *err) {
    if (change->sets & (CHANGE_SETS_DISABLED | CHANGE_SETS_ADMIN)) {
        if (STORE_RUN(store, STATEMENT_RIGHTS, err, AS_NATURAL(account->created),
                      AS_NUMBER(account->disabled), AS_NUMBER(account->admin),
                      AS_NATURAL(account->enabled)) != 0)
            return -1;
    }
    if ((change->sets & CHANGE_SETS_EMAIL) == 0) return 0;
    return STORE_RUN(store, STATEMENT_EMAIL, err, AS_NATURAL(account->created), AS_TEXT(account->email),
                     AS_TEXT_OR_NULL(change->email.fold), AS_NUMBER(account->verified));
}

static int modify_account(struct store *store, const struct change *change, const struct account *before,
                          struct holding *holding, struct err *err) {
    const struct account *account = &holding->account;
    if (change->sets & CHANGE_SETS_SECRET) {
        holding->credential.key = change->secret_key;
        copy_text(holding->credential.hash, sizeof holding->credential.hash, change->secret_hash);
    }
    if (STORE_RUN(store, STATEMENT_MODIFY, err, AS_NATURAL(account->created), AS_NATURAL(account->version),
                  AS_NUMBER(account->modified_ms), AS_TEXT(account->name),
                  AS_NATURAL(account->credential_version),
                  AS_PASSWORD(&holding->credential.key, holding->credential.hash)) != 0 ||
        keep_rights(store, change, account, err) != 0 ||
        account_expiry_write(store, before, account, err) != 0 ||
        subjects_write(store, change, before, account, err) != 0 ||
        guests_write(store, before, account, err) != 0 ||
        lapses_follow(store, change, before, account, err) != 0 ||
        attributes_write(store, account->created, before->attributes, account->attributes, err) != 0)
        return -1;
    if ((change->sets & (CHANGE_SETS_LOGIN | CHANGE_SETS_NAME)) == 0 &&
        strcmp(before->name, account->name) == 0 && strcmp(before->attributes, account->attributes) == 0)
        return 0;
    return search_outdate(store, account->created, err);
}

static void end_whole(struct answer *answer) {
    answer->ended = true;
    answer->whose = answer->account.uuid;
}

// Sessions of browsers outlive another login, and that somebody is an admin no more: they are looked at each time.
static int end_sessions(struct store *store, const struct change *change, const struct account *before,
                        bool renames, struct answer *answer, struct err *err) {
    const struct account *now = &answer->account;
    bool shut = change->sets & CHANGE_SETS_SECRET || (now->disabled && !before->disabled) ||
                now->guest != before->guest;
    if (renames || shut || (before->admin && !now->admin)) end_whole(answer);
    return shut ? sessions_end(store, change, now, err) : 0;
}

// Returns the CHANGE_SETS_... bits that only the logs have.
static unsigned further_sets(const struct change *change, const struct account *before,
                             const struct account *after) {
    return (before->expires_ms != after->expires_ms ? CHANGE_SETS_EXPIRY : 0u) |
           (before->guest != after->guest ? CHANGE_SETS_GUEST : 0u) |
           (before->lapsed && account_is_shut(after) ? CHANGE_SETS_DISABLED : 0u) |
           (change->extension.sets_subject ? CHANGE_SETS_SUBJECT : 0u) |
           (change->extension.lapse ? CHANGE_SETS_LAPSE : 0u);
}

enum outcome apply_modify(struct store *store, const struct change *change, struct answer *answer,
                          struct err *err) {
    struct holding holding = {0};
    check(change);
    assert(change_modifies_account(change));
    assert((change->sets & ~(unsigned)(CHANGE_SETS_ACCOUNT | CHANGE_SETS_ATTRIBUTES)) == 0);
    enum outcome outcome = meet(store, change, &holding, answer, err);
    if (outcome != OUTCOME_DONE) goto out;
    const struct account before = holding.account;
    if (note_before(store, &before, answer, err) != 0) {
        outcome = OUTCOME_FAILED;
        goto out;
    }
    holding.account = modified(change, &before, store->meta.clock + 1);
    answer->also_sets =
        attributes_apply(change, strcmp(before.name, holding.account.name) != 0, &holding.account) |
        further_sets(change, &before, &holding.account);
    struct link_use link;
    outcome = link_meet(store, change, &before, &link, answer, err);
    if (outcome == OUTCOME_DONE)
        outcome = permit(store, change, &before, &holding.account, link.verifies, err);
    // Connecting an admin removes a password, but rule 2 of subjects.h has the better explanation.
    if (outcome == OUTCOME_LAST_ADMIN && change_connects(change) && holding.account.admin)
        outcome = OUTCOME_DONE;
    if (outcome == OUTCOME_DONE) outcome = guests_permit(&holding.account, answer);
    if (outcome == OUTCOME_DONE)
        outcome = subjects_permit(store, change, &before, &holding.account, answer, err);
    if (outcome == OUTCOME_DONE) outcome = account_expiry_permit(change, &before, &holding.account, answer);
    if (outcome == OUTCOME_DONE && change->sets & CHANGE_SETS_EMAIL)
        outcome = email_meet(store, change, before.created, answer, err);
    // Another spelling is another name: sessions speak under the old one.
    bool renames = change->sets & CHANGE_SETS_LOGIN && strcmp(before.login, change->login.name) != 0;
    if (outcome == OUTCOME_DONE && renames) outcome = rename_account(store, change, &holding, answer, err);
    if (outcome == OUTCOME_DONE && (modify_account(store, change, &before, &holding, err) != 0 ||
                                    link_spend(store, change, &link, &holding.account, err) != 0))
        outcome = OUTCOME_FAILED;
    if (outcome != OUTCOME_DONE) goto out;
    answer->account = holding.account;
    if (store->cache) cache_forget(store->cache, holding.fold, holding.account.version);
    if (end_sessions(store, change, &before, renames, answer, err) != 0 ||
        links_follow(store, change, &before, &holding.account, err) != 0 ||
        webhooks_follow_account(store, &before, &holding.account, err) != 0 ||
        (change->sets & CHANGE_SETS_SECRET &&
         credentials_follow_password(store, change, &before, &link, err) != 0) ||
        account_history_compare(store, change, &before, &holding.account, err) != 0)
        outcome = OUTCOME_FAILED;
out:
    secret_wipe(&holding, sizeof holding);
    return outcome;
}

// What an account has besides its row.
static int drop_account(struct store *store, const struct change *change, const struct account *account,
                        struct err *err) {
    uint64_t created = account->created;
    if (attributes_write(store, created, account->attributes, "", err) != 0 ||
        subjects_drop(store, account, err) != 0 || last_active_drop(store, created, err) != 0 ||
        account_history_drop(store, created, err) != 0 || search_outdate(store, created, err) != 0 ||
        groups_leave(store, created, err) != 0 || sessions_end(store, change, account, err) != 0 ||
        credentials_drop_all(store, created, err) != 0 || unix_entry_end(store, created, err) != 0 ||
        room_joins_drop_account(store, &account->uuid, err) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_DELETE, err, AS_NATURAL(created));
}

enum outcome apply_delete(struct store *store, const struct change *change, struct answer *answer,
                          struct err *err) {
    struct holding holding = {0};
    check(change);
    enum outcome outcome = meet(store, change, &holding, answer, err);
    if (outcome == OUTCOME_DONE) outcome = permit(store, change, &holding.account, NULL, false, err);
    if (outcome == OUTCOME_DONE &&
        (former_login_keep(store, change, &holding.account, holding.fold, err) != 0 ||
         drop_account(store, change, &holding.account, err) != 0 ||
         webhooks_follow_account(store, &holding.account, NULL, err) != 0 ||
         links_follow(store, change, &holding.account, NULL, err) != 0))
        outcome = OUTCOME_FAILED;
    if (outcome == OUTCOME_DONE) {
        answer->account = holding.account;
        if (store->cache) cache_forget(store->cache, holding.fold, store->meta.clock + 1);
        end_whole(answer);
        store->meta.accounts--;
    }
    secret_wipe(&holding, sizeof holding);
    return outcome;
}

// Neither the account's version nor that of its credential moves: whoever was let in by the secret, or looks at the
// account, is not concerned. Of two who were at it at once the second finds one of ours.
enum outcome apply_renew(struct store *store, const struct change *change, struct answer *answer,
                         struct err *err) {
    struct holding holding = {0};
    check(change);
    assert(change->secret_hash[0]);
    enum outcome outcome = meet(store, change, &holding, answer, err);
    if (outcome == OUTCOME_DONE && !imported_hash_is(holding.credential.hash)) outcome = OUTCOME_CREDENTIAL;
    if (outcome == OUTCOME_DONE && STORE_RUN(store, STATEMENT_RENEW, err, AS_NATURAL(holding.account.created),
                                             AS_PASSWORD(&change->secret_key, change->secret_hash)) != 0)
        outcome = OUTCOME_FAILED;
    if (outcome == OUTCOME_DONE) answer->account = holding.account;
    secret_wipe(&holding, sizeof holding);
    return outcome;
}
