// Replays the ends of an account's access. See replay_private.h.
#include "store/backup/replay_private.h"

#include "base/expiry_date.h"
#include "store/directory/erasure.h"
#include "store/directory/subjects.h"
#include "store/directory/unix_entries.h"
#include "store/signin/user_credentials.h"

#include <string.h>

#define NO_SHELL "/usr/sbin/nologin"

struct accounts {
    struct account restored, earlier; // `earlier` is all zeros after a deletion.
    bool is_deleted, has_other_password;
};

// Returns 1, 0 if the backup lacks the account, or -1.
static int find_accounts(struct replay *replay, const struct named *named, struct accounts *both) {
    struct credential restored, earlier = {0};
    const struct uuid *uuid = &named->key.subject;
    int found = store_find_uuid(replay->restored, uuid, &both->restored, &restored, replay->err);
    int kept = found == 1 ? store_find_uuid(replay->earlier, uuid, &both->earlier, &earlier, replay->err) : 0;
    // An import can create a deleted account again with the same UUID.
    both->is_deleted = kept != 1 || both->earlier.created != both->restored.created;
    if (both->is_deleted) both->earlier = (struct account){0};
    both->has_other_password = found == 1 && strcmp(restored.hash, earlier.hash) != 0;
    secret_wipe(&restored, sizeof restored);
    secret_wipe(&earlier, sizeof earlier);
    return kept < 0 ? -1 : found;
}

static int modify(struct replay *replay, const struct named *named, struct change *change) {
    change->kind = CHANGE_MODIFY;
    change->uuid = named->key.subject;
    return replay_apply(replay, named, change);
}

int replay_enabled(struct replay *replay, const struct named *named) {
    struct accounts both;
    int found = find_accounts(replay, named, &both);
    if (found != 1) return found;
    if (account_is_shut(&both.restored) || !(both.is_deleted || account_is_shut(&both.earlier))) return 0;
    if (modify(replay, named, &(struct change){.sets = CHANGE_SETS_DISABLED, .disabled = true}) != 0)
        return -1;
    return replay_list(replay, (struct undo){"user enable", {both.restored.login}},
                       both.is_deleted ? "%s was deleted, and is back as a disabled user" : "%s is disabled",
                       both.restored.login);
}

int replay_admin(struct replay *replay, const struct named *named) {
    struct accounts both;
    int found = find_accounts(replay, named, &both);
    if (found != 1) return found;
    if (!both.restored.admin || both.earlier.admin) return 0;
    if (modify(replay, named, &(struct change){.sets = CHANGE_SETS_ADMIN}) != 0) return -1;
    return replay_list(replay, (struct undo){"admin add", {both.restored.login}}, "%s is no longer an admin",
                       both.restored.login);
}

int replay_list_modification(struct replay *replay, const char *login, const char *option, const char *value,
                             const char *more, const char *what) {
    struct buf options = {0};
    int rc = replay_option(&options, option, value) || buf_append_text(&options, more)
                 ? replay_out_of_memory(replay)
                 : replay_list(replay, (struct undo){"user modify", {login}, buf_str(&options)}, "%s %s",
                               login, what);
    buf_free(&options);
    return rc;
}

// The log does not say what a deleted account was last, so it returns as a guest. An account is still an admin here only
// if a newer database has decided that.
int replay_guest(struct replay *replay, const struct named *named) {
    struct accounts both;
    int found = find_accounts(replay, named, &both);
    if (found != 1) return found;
    if (replay_moderator_roles(replay, named) != 0) return -1;
    if (both.restored.guest || both.restored.admin || !(both.is_deleted || both.earlier.guest)) return 0;
    if (modify(replay, named, &(struct change){.extension = {.sets_guest = true, .guest = true}}) != 0)
        return -1;
    return replay_list_modification(replay, both.restored.login, "--guest", "no", "", "is a guest");
}

int replay_expiry(struct replay *replay, const struct named *named) {
    struct accounts both;
    char date[EXPIRY_TEXT_SIZE];
    int found = find_accounts(replay, named, &both);
    if (found != 1) return found;
    int64_t before_ms = both.restored.expires_ms,
            expires_ms = expiry_earlier(before_ms, both.earlier.expires_ms);
    if (expires_ms == before_ms) return 0;
    if (modify(replay, named,
               &(struct change){.extension = {.sets_expiry = true, .expires_ms = expires_ms}}) != 0)
        return -1;
    return replay_list_modification(replay, both.restored.login, "--expires",
                                    before_ms != 0 ? expiry_format(before_ms, date) : "never", "",
                                    "expires earlier");
}

static int withdraw_address(struct replay *replay, const struct named *named, const struct account *account,
                            bool only_unverifies) {
    struct change change = {.sets = CHANGE_SETS_EMAIL};
    if ((only_unverifies && email_parse_stored(str_of(account->email), &change.email, replay->err) != 0) ||
        modify(replay, named, &change) != 0)
        return -1;
    return replay_list_modification(replay, account->login, "--email", account->email,
                                    account->verified ? " --email-verified yes" : "",
                                    only_unverifies ? "has an address that is no longer verified"
                                                    : "has no address, because it was replaced");
}

// The former mailbox could reset the password, and applications would trust the address.
int replay_address(struct replay *replay, const struct named *named) {
    struct accounts both;
    struct email restored, earlier;
    int found = find_accounts(replay, named, &both);
    if (found != 1 || both.restored.email[0] == '\0') return found < 0 ? -1 : 0;
    if (email_parse_stored(str_of(both.restored.email), &restored, replay->err) != 0) return -1;
    bool is_same = email_parse_stored(str_of(both.earlier.email), &earlier, &(struct err){0}) == 0 &&
                   strcmp(earlier.fold, restored.fold) == 0;
    if (is_same && (both.earlier.verified || !both.restored.verified)) return 0;
    return withdraw_address(replay, named, &both.restored, is_same);
}

// --- passwords and other credentials -------------------------------------------------------------------------

static bool append_id(const struct stored_credential *credential, void *context) {
    return buf_append(context, &credential->id, sizeof credential->id) == 0;
}

static int read_ids(struct replay *replay, const struct uuid *account, struct buf *ids) {
    int count = store_credentials(replay->restored, account, append_id, ids, replay->err);
    if (count < 0) return -1;
    return (size_t)count * sizeof(struct uuid) == ids->len ? 0 : replay_out_of_memory(replay);
}

// Makes the change remove the password too. The other credentials have an aspect of their own, so this spares them.
static int modify_without_password(struct replay *replay, const struct named *named, struct change *change) {
    struct buf ids = {0};
    int rc = read_ids(replay, &named->key.subject, &ids);
    change->sets |= CHANGE_SETS_SECRET;
    change->value = buf_str(&ids);
    change->signin.spares = ids.len > 0;
    if (rc == 0) rc = modify(replay, named, change);
    buf_free(&ids);
    return rc;
}

static int remove_password(struct replay *replay, const struct named *named, const struct account *account,
                           const char *reason) {
    if (!account->has_secret) return 0;
    if (modify_without_password(replay, named, &(struct change){.kind = CHANGE_MODIFY}) != 0) return -1;
    return replay_list(replay, (struct undo){"user link", {account->login}}, "%s has no password, because %s",
                       account->login, reason);
}

int replay_password(struct replay *replay, const struct named *named) {
    struct accounts both;
    int found = find_accounts(replay, named, &both);
    if (found != 1) return found;
    return both.has_other_password ? remove_password(replay, named, &both.restored, "it was replaced") : 0;
}

// Removes the account's password and subject, and lists the command that connects it to `subject`. A local account
// never lapses, and its mailbox can set a password. A user who should still be connected is therefore disabled.
static int disconnect(struct replay *replay, const struct named *named, const struct accounts *both,
                      const char *subject, const char *what) {
    const struct account *restored = &both->restored;
    // replay_enabled lists an admin's disabling.
    bool disables = both->earlier.connected && !account_is_shut(&both->earlier) && !restored->disabled &&
                    !replay_is_overruled(replay, ASPECT_ENABLED, &restored->uuid);
    struct change change = {.sets = disables ? CHANGE_SETS_DISABLED : 0u,
                            .disabled = disables,
                            .extension.sets_subject = restored->connected};
    if (modify_without_password(replay, named, &change) != 0) return -1;
    if ((disables || restored->lapsed) &&
        replay_list(replay, (struct undo){"user enable", {restored->login}}, "%s is disabled, because %s",
                    restored->login,
                    account_is_shut(&both->earlier) ? "an admin or an expiry has disabled the account"
                    : both->earlier.lapsed || !disables
                        ? "the account has lapsed"
                        : "the backup lacks its connection to the provider, so it would never lapse") != 0)
        return -1;
    return replay_list_modification(replay, restored->login, "--provider-subject", subject, "", what);
}

int replay_subject(struct replay *replay, const struct named *named) {
    struct accounts both;
    struct stored_subject restored = {0}, earlier = {0};
    int found = find_accounts(replay, named, &both);
    if (found != 1) return found;
    if (store_subject(replay->restored, &both.restored, &restored, replay->err) < 0 ||
        store_subject(replay->earlier, &both.earlier, &earlier, replay->err) < 0)
        return -1;
    if (subjects_equal(&restored, &earlier)) return 0;
    return both.earlier.connected
               ? disconnect(replay, named, &both, earlier.subject,
                            "cannot sign in, because the connection to the provider is newer than the backup")
               : disconnect(replay, named, &both, restored.subject, "is disconnected from the provider");
}

static int end_credential(struct replay *replay, const struct named *named, const char *login,
                          const struct uuid *id) {
    static const char *const names[] = {[CREDENTIAL_TOTP] = "authenticator app",
                                        [CREDENTIAL_PASSKEY] = "passkey",
                                        [CREDENTIAL_RECOVERY_CODE] = "recovery code",
                                        [CREDENTIAL_APP_PASSWORD] = "app password",
                                        [CREDENTIAL_SSH_KEY] = "SSH key"};
    struct stored_credential restored, earlier;
    struct change change = {.kind = CHANGE_CREDENTIAL_REMOVE, .member = named->key.subject};
    int rc = store_credential(replay->restored, id, &restored, replay->err); // It may have gone with TOTP.
    int kept = rc == 1 ? store_credential(replay->earlier, id, &earlier, replay->err) : -1;
    if (rc == 1) rc = kept < 0 ? -1 : 0;
    change.signin.suspends = kept == 1 && earlier.suspended && !restored.suspended;
    if (kept == 0) change.value = (struct str){(const char *)id, sizeof *id};
    if (kept == 0 || change.signin.suspends)
        rc = replay_apply(replay, named, &change) != 0
                 ? -1
                 : replay_list(replay, (struct undo){0}, "%s: the %s%s%s is %s", login, names[restored.kind],
                               restored.label[0] != '\0' ? " " : "", restored.label,
                               kept == 0 ? "removed; only the user can add one" : "suspended");
    secret_wipe(&restored, sizeof restored);
    secret_wipe(&earlier, sizeof earlier);
    return rc;
}

enum { RANK_NONE, RANK_PASSKEY, RANK_TOTP };

// Returns how well the password is guarded, or -1. It works alone beside a passkey, but cannot add a second factor.
static int rank_factors(struct replay *replay, struct store *store, const struct uuid *account) {
    int factors = store_factors(store, account, replay->err);
    return factors < 0                ? -1
           : factors & FACTOR_TOTP    ? RANK_TOTP
           : factors & FACTOR_PASSKEY ? RANK_PASSKEY
                                      : RANK_NONE;
}

int replay_credentials(struct replay *replay, const struct named *named) {
    struct accounts both;
    struct buf ids = {0};
    const struct uuid *account = &named->key.subject;
    int rc = find_accounts(replay, named, &both);
    if (rc != 1) return rc;
    int in_backup = rank_factors(replay, replay->restored, account);
    int earlier = rank_factors(replay, replay->earlier, account);
    rc = in_backup < 0 || earlier < 0 ? -1 : read_ids(replay, account, &ids);
    for (size_t at = 0; rc == 0 && at < ids.len; at += sizeof(struct uuid))
        rc = end_credential(replay, named, both.restored.login, (const struct uuid *)(ids.data + at));
    buf_free(&ids);
    int left = rc == 0 ? rank_factors(replay, replay->restored, account) : -1;
    if (left < 0) return -1;
    if (left >= in_backup && left >= earlier) return 0;
    // Without an authenticator app, a verified mailbox alone can set a new password.
    if (earlier == RANK_TOTP && both.restored.verified &&
        withdraw_address(replay, named, &both.restored, true) != 0)
        return -1;
    struct stored_subject subject;
    int is_connected = store_subject(replay->restored, &both.restored, &subject, replay->err);
    if (is_connected < 0) return -1;
    return is_connected
               ? disconnect(replay, named, &both, subject.subject,
                            "is disconnected, because the provider would work without the second factor")
               : remove_password(replay, named, &both.restored, "it would work without the second factor");
}

// --- confirmations and lapses --------------------------------------------------------------------------------

int replay_confirmations(struct replay *replay) {
    struct subject_pair pair = {0};
    int more;
    while ((more = store_next_subject_pair(replay->earlier, replay->restored, pair.first.created, &pair,
                                           replay->err)) == 1) {
        if (!pair.is_shared || pair.first_ms <= pair.second_ms) continue;
        struct change change = {.kind = CHANGE_CONFIRM, .uuid = pair.first.uuid};
        if (replay_apply(replay, &(struct named){.at_ms = pair.first_ms}, &change) != 0) return -1;
        replay->report->confirmations++;
    }
    return more;
}

int replay_lapse(struct replay *replay, const struct named *named) {
    struct accounts both;
    struct stored_subject subject;
    int found = find_accounts(replay, named, &both);
    if (found != 1 || !both.earlier.lapsed || both.restored.disabled) return found < 0 ? -1 : 0;
    found = store_subject(replay->restored, &both.restored, &subject, replay->err);
    if (found != 1) return found;
    struct change change = {.sets = CHANGE_SETS_DISABLED,
                            .disabled = true,
                            .extension = {.lapse = true, .confirmed_ms = subject.confirmed_ms}};
    if (modify(replay, named, &change) != 0) return -1;
    return replay_list(replay, (struct undo){"user enable", {both.restored.login}},
                       "%s has lapsed; a sign-in through the provider brings the user back",
                       both.restored.login);
}

// --- erasures and Unix accounts ------------------------------------------------------------------------------

// The change is applied even to a backup that lacks the user, because a later restore may read only this database.
int replay_erasure(struct replay *replay, const struct named *named) {
    struct account account;
    struct erasure_extent extent = {0};
    struct buf predecessors = {0};
    char uuid[UUID_TEXT_SIZE];
    struct change erasure = {.kind = CHANGE_USER_ERASE,
                             .uuid = named->key.subject,
                             .extension.erases_conversations = named->key.aspect == ASPECT_CONVERSATIONS};
    int exists = store_find_uuid(replay->restored, &erasure.uuid, &account, NULL, replay->err);
    int known = store_erasure_extent(replay->restored, &erasure.uuid, &extent, &predecessors, replay->err);
    buf_free(&predecessors);
    if (exists < 0 || known < 0) return -1;
    if (exists == 1 && account.admin &&
        modify(replay, named, &(struct change){.sets = CHANGE_SETS_ADMIN}) != 0)
        return -1;
    if (replay_apply(replay, named, &erasure) != 0) return -1;
    uuid_format(&erasure.uuid, uuid);
    if (extent.login[0] == '\0' && extent.messages == 0 && !(known && erasure.extension.erases_conversations))
        return 0;
    return replay_list(replay, (struct undo){0}, "the user %s is erased%s; only --exact brings the user back",
                       uuid, erasure.extension.erases_conversations ? " with all conversations" : "");
}

static bool refuses_logins(const char *shell) {
    const char *name = strrchr(shell, '/');
    return name != NULL && (strcmp(name, "/nologin") == 0 || strcmp(name, "/false") == 0);
}

static int list_unix(struct replay *replay, const struct unix_entry *entry, bool is_deleted) {
    struct buf options = {0};
    struct undo undo = {is_deleted ? "unix add" : "unix modify",
                        {entry->fields.is_group ? NULL : entry->label}};
    // An entry that is added again gets its reserved values back.
    int failed = entry->fields.is_group ? replay_option(&options, "--group", entry->label)
                                        : replay_option(&options, "--shell", entry->fields.shell);
    undo.options = buf_str(&options);
    int rc = failed ? replay_out_of_memory(replay)
                    : replay_list(replay, undo, "the Unix name %s %s", entry->fields.name,
                                  is_deleted ? "is removed" : "has no login shell, because it was replaced");
    buf_free(&options);
    return rc;
}

int replay_unix(struct replay *replay, const struct named *named) {
    struct unix_entry restored, earlier;
    struct buf value = {0};
    struct change change = {.kind = CHANGE_UNIX_DELETE, .member = named->key.subject};
    int found = store_unix_of(replay->restored, &change.member, &restored, replay->err);
    int kept = found == 1 ? store_unix_of(replay->earlier, &change.member, &earlier, replay->err) : 0;
    if (found != 1 || kept < 0) return kept < 0 ? -1 : found;
    if (kept == 1) {
        if (strcmp(earlier.fields.shell, restored.fields.shell) == 0 || refuses_logins(restored.fields.shell))
            return 0;
        // Either shell may be the restricted one, such as git-shell.
        if (!refuses_logins(earlier.fields.shell)) memcpy(earlier.fields.shell, NO_SHELL, sizeof NO_SHELL);
        earlier.fields.chosen = UNIX_SHELL;
        if (unix_fields_encode(&earlier.fields, &value) != 0) return replay_out_of_memory(replay);
        change.kind = CHANGE_UNIX_MODIFY;
        change.value = buf_str(&value);
    }
    int rc = replay_apply(replay, named, &change);
    buf_free(&value);
    return rc == 0 ? list_unix(replay, &restored, kept == 0) : -1;
}
