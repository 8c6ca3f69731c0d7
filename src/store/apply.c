// The state, as a function: (state, change) ──► (state, clock, outcome). No time, no randomness, nothing that
// differs from one server to the next: every server that applies the same changes in the same order holds the
// same state, byte for byte. Here, and nowhere else, it is decided whether a login is free, whether a version
// is the current one, and whether a request was done before.
//
//   change ──► done before? ──► still allowed? ──► apply_KIND ──► DONE: the clock ticks, the change log and the
//                   │                  │                │         request are noted
//                   ▼                  ▼                ▼
//               REPEATED          CREDENTIAL     TAKEN, ABSENT, VERSION, ...: nothing has happened
#include "base/expiry_date.h"
#include "store/directory/lapses.h"
#include "store/directory/last_active.h"
#include "store/directory/subjects.h"
#include "store/files/files_private.h"
#include "store/messages/habits_private.h"
#include "store/messages/missed_mail.h"
#include "store/messages/webhooks_private.h"
#include "store/send_cursors.h"
#include "store/signin/due_logouts.h"
#include "store/signin/signups_private.h"
#include "wire/change_cases.h"

#include <assert.h>
#include <string.h>

static apply_function *function_of_silent_kind(enum change_kind kind) {
    switch (kind) {
        SKIP_KINDS_WITH_EVENT;
    case CHANGE_RESERVE: return apply_reserve;
    case CHANGE_RELEASE: return apply_release;
    case CHANGE_SESSION_ADD: return apply_session_add;
    case CHANGE_SESSION_END: return apply_session_end;
    case CHANGE_SESSION_EXTEND: return apply_session_extend;
    case CHANGE_SESSIONS_MERGE: return apply_sessions_merge;
    case CHANGE_SECRET_REVOKE: return apply_secret_revoke;
    case CHANGE_PUSH_KEY: return apply_push_key;
    case CHANGE_PUSH_SUBSCRIBE: return apply_push_subscribe;
    case CHANGE_PUSH_REMOVE: return apply_push_remove;
    case CHANGE_PUSH_REMIND: return apply_push_remind;
    case CHANGE_MESSAGE: return apply_message;
    case CHANGE_EDIT: return apply_edit;
    case CHANGE_ERASE: return apply_erase;
    case CHANGE_READ: return apply_read;
    case CHANGE_FOLLOW:
    case CHANGE_UNFOLLOW: return apply_follow;
    case CHANGE_MARK: return apply_mark;
    case CHANGE_SAVE:
    case CHANGE_UNSAVE: return apply_save;
    case CHANGE_FAVORITE:
    case CHANGE_UNFAVORITE: return apply_favorite;
    case CHANGE_STATUS_PUT: return apply_status_put;
    case CHANGE_IMPORT: return apply_import;
    case CHANGE_REACT:
    case CHANGE_UNREACT:
    case CHANGE_EMOJI_CLEAR:
    case CHANGE_PIN:
    case CHANGE_UNPIN: return apply_annotation;
    case CHANGE_WEBHOOK_POST: return apply_webhook_post;
    case CHANGE_MISSED_MAIL: return apply_missed_mail;
    case CHANGE_MISSED_DROP: return apply_missed_drop;
    case CHANGE_LAST_ACTIVE: return apply_last_active;
    case CHANGE_CONFIRM: return apply_confirm;
    case CHANGE_LAPSE_HEARTBEAT: return apply_lapse_heartbeat;
    case CHANGE_LAPSE_REMIND: return apply_lapse_remind;
    case CHANGE_LOGOUTS_FINISH: return apply_logouts_finish;
    case CHANGE_SEND_PROGRESS: return apply_send_progress;
    case CHANGE_GRANT_ADD: return apply_grant_add;
    case CHANGE_GRANT_REFRESH: return apply_grant_refresh;
    case CHANGE_FILE_ADD: return apply_file_add;
    case CHANGE_FILE_WRITE: return apply_file_write;
    case CHANGE_FILE_DELETE: return apply_file_delete;
    }
    return NULL;
}

// Returns NULL for a number that is not a kind.
static apply_function *function_of(enum change_kind kind) {
    switch (kind) {
        SKIP_KINDS_WITHOUT_EVENT;
    case CHANGE_CREATE: return apply_create;
    case CHANGE_MODIFY: return apply_modify;
    case CHANGE_DELETE: return apply_delete;
    case CHANGE_USER_ERASE: return apply_user_erase;
    case CHANGE_UNIX_ADD:
    case CHANGE_UNIX_MODIFY:
    case CHANGE_UNIX_DELETE:
    case CHANGE_UNIX_RETIRE: return apply_unix;
    case CHANGE_SIGNUP_ADD: return apply_signup_add;
    case CHANGE_SIGNUP_DELETE: return apply_signup_delete;
    case CHANGE_SIGNUPS_END: return apply_signups_end;
    case CHANGE_SIGNUP_USE: return apply_signup_use;
    case CHANGE_SIGNUP_APPROVE:
    case CHANGE_SIGNUP_REJECT: return apply_signup_decision;
    case CHANGE_SETTING_PUT: return apply_setting_put;
    case CHANGE_SETTING_DELETE: return apply_setting_delete;
    case CHANGE_TOKEN_ADD:
    case CHANGE_SCOPED_TOKEN_ADD: return apply_token_add;
    case CHANGE_TOKEN_REVOKE: return apply_token_revoke;
    case CHANGE_RENEW: return apply_renew;
    case CHANGE_EPOCH: return apply_epoch;
    case CHANGE_GROUP_ADD: return apply_group_add;
    case CHANGE_GROUP_MODIFY: return apply_group_modify;
    case CHANGE_GROUP_DELETE: return apply_group_delete;
    case CHANGE_MEMBER_ADD: return apply_member_add;
    case CHANGE_MEMBER_REMOVE: return apply_member_remove;
    case CHANGE_APP_ADD: return apply_app_add;
    case CHANGE_APP_MODIFY:
    case CHANGE_APP_SECRET:
    case CHANGE_APP_DELETE: return apply_app_change;
    case CHANGE_WEBHOOK_ADD: return apply_webhook_add;
    case CHANGE_WEBHOOK_MODIFY:
    case CHANGE_WEBHOOK_DELETE: return apply_webhook_change;
    case CHANGE_KEYS_ADD: return apply_keys_add;
    case CHANGE_KEYS_WITHDRAW: return apply_keys_withdraw;
    case CHANGE_CREDENTIAL_ADD: return apply_credential_add;
    case CHANGE_CREDENTIAL_REMOVE: return apply_credential_remove;
    case CHANGE_CREDENTIAL_RESET: return apply_credential_reset;
    case CHANGE_LOGIN_RELEASE: return apply_login_release;
    case CHANGE_USER_ROOM_ADD:
    case CHANGE_USER_ROOM_MODIFY:
    case CHANGE_USER_ROOM_DELETE:
    case CHANGE_ROOM_NAME_RELEASE:
    case CHANGE_ROOM_MEMBER_SET:
    case CHANGE_ROOM_MEMBER_LEAVE:
    case CHANGE_ROOM_MEMBER_REMOVE: return apply_user_room;
    case CHANGE_TOPIC_PUT: return apply_topic_put;
    case CHANGE_ROOM_NOTIFY_PUT: return apply_room_notify_put;
    case CHANGE_NOTIFY_DELETE:
    case CHANGE_NOTIFY_PUT: return apply_notify_put;
    case CHANGE_MISSED_OFF:
    case CHANGE_MISSED_ON: return apply_missed_switch;
    case CHANGE_BLOCK_ADD:
    case CHANGE_BLOCK_REMOVE: return apply_block;
    case CHANGE_AVATAR_PUT: return apply_avatar_put;
    }
    return function_of_silent_kind(kind);
}

// The bookkeeping of every change that is done.
static int note_done(struct store *store, const struct change *change, struct answer *answer,
                     struct err *err) {
    struct store_meta *meta = &store->meta;
    if (logout_status_follow(store, change, err) != 0) return -1;
    if (last_active_follow(store, change, err) != 0) return -1;
    store->changed = true;
    answer->at_ms = change->at_ms;
    if (change_is_silent(change->kind)) { // no event: nobody follows it
        answer->clock = meta->clock;
        bool has_key = change->kind == CHANGE_FILE_ADD && change->request.key[0];
        return has_key ? request_note(store, change, answer, err) : 0;
    }
    answer->clock = ++meta->clock;
    answer->version = change_deletes(change->kind) ? 0 : answer->clock;
    if (change->at_ms > meta->at_ms) meta->at_ms = change->at_ms;
    if (changes_note(store, change, answer, err) != 0 || search_follow(store, meta->clock - 1, err) != 0 ||
        history_follow(store, change, answer, err) != 0)
        return -1;
    // The client is told that the user was not added, so a repeated request must not report a success.
    return change->request.key[0] && !answer->ban_lifted ? request_note(store, change, answer, err) : 0;
}

enum outcome answer_refuse(struct answer *answer, enum outcome outcome, const char *reason) {
    answer->refusal = reason;
    return outcome;
}

// --- who allows it ------------------------------------------------------------------------------------------

bool person_allows(const struct change *change) {
    return change->machine || !uuid_is_nil(&change->person);
}

bool change_is_own(const struct change *change) {
    return change->credential > 0 && !admin_allows(change);
}

// Is whoever allowed it still who they were? 1, 0, -1.
static int still_holds(struct store *store, const struct change *change, struct err *err) {
    struct account person;
    if (!uuid_is_nil(&change->admin)) {
        struct admin_token token;
        struct secret_digest digest;
        int known = store_token(store, &change->admin, &token, &digest, err);
        if (known <= 0) return known;
        if (expiry_has_passed(token.expires_ms, change->at_ms)) return 0;
        if (token.scopes != 0) return 0; // The only change that a scope allows is MESSAGE.
    }
    if (change->strict && !uuid_is_nil(&change->link)) {
        bool of_admin;
        int live = session_owner(store, &change->link, &of_admin, err);
        if (live <= 0) return live;
    }
    if (uuid_is_nil(&change->person)) return 1;
    int found = store_find_uuid(store, &change->person, &person, NULL, err);
    return found == 1
               ? person.admin && !person.disabled && person.credential_version == change->person_credential
               : found;
}

enum outcome store_apply(struct store *store, const struct change *change, struct answer *answer,
                         struct err *err) {
    apply_function *apply = function_of(change->kind);
    int known = 0;
    assert(store->writer && !sqlite3_get_autocommit(store->db)); // within begin ... commit
    memset(answer, 0, sizeof *answer);

    if (!apply) {
        (void)err_set(err, ERR_VERSION,
                      "the change has type %d, which this version of Herald does not support",
                      (int)change->kind);
        return answer->outcome = OUTCOME_FAILED;
    }
    if (change->request.key[0]) known = request_find(store, &store->meta, &change->request, answer, err);
    if (known < 0) return answer->outcome = OUTCOME_FAILED;
    if (known > 0) return answer->outcome;

    answer->kind = change->kind;
    // A message's key is checked before its credentials, so apply_message checks the token itself.
    known = change->kind == CHANGE_MESSAGE ? 1 : still_holds(store, change, err);
    if (known < 0) return answer->outcome = OUTCOME_FAILED;
    if (known == 0) return answer->outcome = OUTCOME_CREDENTIAL;
    answer->outcome = apply(store, change, answer, err);
    if (answer->outcome == OUTCOME_REPEATED) answer->clock = store->meta.clock;
    if (answer->outcome == OUTCOME_DONE && note_done(store, change, answer, err) != 0)
        answer->outcome = OUTCOME_FAILED;
    return answer->outcome;
}
