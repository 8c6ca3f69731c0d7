// Looks up webhooks and applies their changes. See webhooks.h.
#include "store/messages/webhooks.h"

#include "store/messages/messages_private.h"
#include "store/messages/user_rooms.h"
#include "store/messages/webhooks_private.h"
#include "store/send_cursors.h"
#include "store/signin/signin_private.h"

#include <assert.h>
#include <string.h>

// --- lookups -----------------------------------------------------------------------------------------------

// Like row_next, and copies the row.
static int next_webhook(struct row *row, struct webhook *webhook, struct err *err) {
    struct webhook_settings *settings = &webhook->settings;
    int found = row_next(row, err);
    if (found != 1) return found;
    uint64_t pause = row_natural(row, 6);
    webhook->created = row_natural(row, 0);
    webhook->version = row_natural(row, 1);
    webhook->created_ms = row_number(row, 4);
    bool whole = row_id(row, 2, &webhook->uuid) && row_text(row, 3, webhook->name, sizeof webhook->name) &&
                 row_uuid(row, 5, &webhook->configured_by) && pause < WEBHOOK_PAUSE_END &&
                 row_uuid(row, 7, &settings->room) && row_uuid(row, 8, &settings->bot) &&
                 row_bytes(row, 9, settings->secret, sizeof settings->secret) &&
                 row_text(row, 10, settings->url, sizeof settings->url);
    if (!whole) return row_damaged(row, err);
    settings->pause = (enum webhook_pause)pause;
    settings->outgoing = uuid_is_nil(&settings->bot);
    return 1;
}

static int take_webhook(struct row *row, struct webhook *webhook, struct err *err) {
    int found = next_webhook(row, webhook, err);
    row_end(row);
    return found;
}

static int give_webhooks(struct row *row, webhook_callback *each, void *context, struct err *err) {
    struct webhook webhook;
    int count = 0, more;
    while ((more = next_webhook(row, &webhook, err)) == 1) {
        count++;
        if (!each(&webhook, context)) break;
    }
    row_end(row);
    if (count > 0) secret_wipe(&webhook, sizeof webhook);
    return more < 0 ? -1 : count;
}

int store_webhook(struct store *store, const struct uuid *uuid, struct webhook *webhook, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_WEBHOOK, AS_ID(uuid));
    return take_webhook(&row, webhook, err);
}

int store_webhook_named(struct store *store, struct str name, struct webhook *webhook, struct err *err) {
    if (!app_name_valid(name)) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_WEBHOOK_NAMED, AS_STR(name));
    return take_webhook(&row, webhook, err);
}

int store_webhook_incoming(struct store *store, struct str secret, struct webhook *webhook, struct err *err) {
    struct secret_digest digest;
    token_digest(secret, &digest);
    struct row row = ROW_BEGIN(store, STATEMENT_WEBHOOK_INCOMING, AS_DIGEST(&digest));
    return take_webhook(&row, webhook, err);
}

int store_webhooks(struct store *store, webhook_callback *each, void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_WEBHOOKS);
    return give_webhooks(&row, each, context, err);
}

int store_webhooks_of_room(struct store *store, const struct uuid *room, webhook_callback *each,
                           void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_WEBHOOKS_OF_ROOM, AS_ID(room));
    return give_webhooks(&row, each, context, err);
}

int store_count_webhooks(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_WEBHOOKS_COUNT);
    int64_t count = 0;
    return row_take_number(&row, &count, err) < 0 ? -1 : (int)count;
}

bool webhook_may_post_as(const struct account *account) {
    return account->bot && !account->disabled && !account->admin;
}

// --- administration ----------------------------------------------------------------------------------------

static const struct uuid *author_of(const struct change *change) {
    return uuid_is_nil(&change->person) ? &change->admin : &change->person;
}

// The change log and the audit log take the name and the room from the answer.
static void note_webhook(struct answer *answer, const char *name, const struct uuid *room) {
    (void)str_copy(str_of(name), answer->account.name, sizeof answer->account.name);
    answer->account.uuid = *room;
}

static enum outcome check_limit(struct store *store, struct answer *answer, struct err *err) {
    static_assert(WEBHOOKS_MOST == 200, "the refusal names the limit");
    int count = store_count_webhooks(store, err);
    if (count < 0) return OUTCOME_FAILED;
    if (count < WEBHOOKS_MOST) return OUTCOME_DONE;
    return refuse_with(answer, OUTCOME_FULL, WEBHOOKS_ARE_FULL);
}

// The route has checked that the admin is a member of a private room, but the room may have changed since.
static int recheck_room(struct store *store, const struct uuid *uuid, struct err *err) {
    struct user_room room;
    int found = store_user_room(store, uuid, &room, err);
    if (found != 1) return found;
    return room.private_since != 0 ? webhooks_follow_private_room(store, uuid, err) : 0;
}

// An incoming webhook stores the digest of its secret.
static struct secret_digest digest_of(const struct webhook_settings *incoming) {
    struct secret_digest digest;
    static_assert(sizeof digest.bytes == sizeof incoming->secret, "the field holds a digest");
    memcpy(digest.bytes, incoming->secret, sizeof digest.bytes);
    return digest;
}

enum outcome apply_webhook_add(struct store *store, const struct change *change, struct answer *answer,
                               struct err *err) {
    struct webhook_settings settings;
    enum outcome outcome = admin_allows(change) ? check_limit(store, answer, err) : OUTCOME_FORBIDDEN;
    if (outcome != OUTCOME_DONE) return outcome;
    int rc = webhook_settings_decode(change->value, &settings);
    assert(rc == 0);
    if (!settings.outgoing) {
        const struct secret_digest secret = digest_of(&settings);
        outcome = revoked_secrets_permit(store, change, &secret, answer, err);
        if (outcome != OUTCOME_DONE) return outcome;
    }
    rc = STORE_RUN(store, STATEMENT_WEBHOOK_ADD, err, AS_NATURAL(store->meta.clock + 1), AS_ID(&change->uuid),
                   AS_TEXT(change->label), AS_NUMBER(change->at_ms), AS_ID_OR_NULL(author_of(change)),
                   AS_NUMBER(settings.pause), AS_ID_OR_NULL(&settings.room), AS_ID_OR_NULL(&settings.bot),
                   AS_BYTES(settings.secret, sizeof settings.secret), AS_TEXT(settings.url));
    note_webhook(answer, change->label, &settings.room);
    bool taken = sqlite3_changes(store->db) == 0;
    uint64_t position = uuid_is_nil(&settings.room) ? store->meta.clock + 1 : store->history.last_id;
    if (rc == 0 && !taken && settings.outgoing) rc = send_cursor_start(store, &change->uuid, position, err);
    if (rc == 0 && !taken) rc = recheck_room(store, &settings.room, err);
    secret_wipe(&settings, sizeof settings);
    return rc != 0 ? OUTCOME_FAILED : taken ? OUTCOME_TAKEN : OUTCOME_DONE;
}

static int modify_webhook(struct store *store, const struct change *change, const struct webhook *webhook,
                          struct err *err) {
    const struct webhook_settings *before = &webhook->settings;
    struct webhook_update update;
    int rc = webhook_update_decode(change->value, &update);
    assert(rc == 0);
    bool repoints = before->outgoing && update.url[0] != '\0';
    bool resumes = update.sets_pause && update.pause == WEBHOOK_ACTIVE;
    rc = STORE_RUN(store, STATEMENT_WEBHOOK_MODIFY, err, AS_NATURAL(webhook->created),
                   AS_NATURAL(store->meta.clock + 1),
                   AS_ID_OR_NULL(repoints || resumes ? author_of(change) : &webhook->configured_by),
                   AS_NUMBER(update.sets_pause ? update.pause : before->pause),
                   AS_TEXT(repoints ? update.url : before->url));
    return rc == 0 ? recheck_room(store, &before->room, err) : -1;
}

static int delete_webhook(struct store *store, const struct change *change, const struct webhook *webhook,
                          struct err *err) {
    if (!webhook->settings.outgoing) {
        const struct secret_digest secret = digest_of(&webhook->settings);
        if (revoked_secrets_add(store, change, &secret, err) != 0) return -1;
    }
    if (STORE_RUN(store, STATEMENT_WEBHOOK_DELETE, err, AS_NATURAL(webhook->created)) != 0) return -1;
    return send_cursor_delete(store, &webhook->uuid, err);
}

enum outcome apply_webhook_change(struct store *store, const struct change *change, struct answer *answer,
                                  struct err *err) {
    struct webhook webhook = {0};
    if (!admin_allows(change)) return OUTCOME_FORBIDDEN;
    enum outcome outcome = outcome_of(store_webhook(store, &change->uuid, &webhook, err), OUTCOME_ABSENT);
    answer->version = webhook.version;
    if (outcome == OUTCOME_DONE && change->expects && change->expected != webhook.version)
        outcome = OUTCOME_VERSION;
    if (outcome == OUTCOME_DONE) {
        int rc = change->kind == CHANGE_WEBHOOK_DELETE ? delete_webhook(store, change, &webhook, err)
                                                       : modify_webhook(store, change, &webhook, err);
        if (rc != 0) outcome = OUTCOME_FAILED;
        note_webhook(answer, webhook.name, &webhook.settings.room);
    }
    secret_wipe(&webhook, sizeof webhook);
    return outcome;
}

// --- pausing -----------------------------------------------------------------------------------------------

// Changes of earlier batch levels lead here too. Their effect is the same, because no webhook existed then.
int webhooks_revoke(struct store *store, const struct uuid *author, struct err *err) {
    return STORE_RUN(store, STATEMENT_WEBHOOKS_REVOKE, err, AS_ID(author), AS_NUMBER(WEBHOOK_PAUSED_REVOKED),
                     AS_NATURAL(store->meta.clock + 1));
}

int webhooks_follow_account(struct store *store, const struct account *before, const struct account *after,
                            struct err *err) {
    bool loses_rights = before->admin && (after == NULL || !after->admin || after->disabled);
    return loses_rights ? webhooks_revoke(store, &before->uuid, err) : 0;
}

int webhooks_follow_private_room(struct store *store, const struct uuid *room, struct err *err) {
    return STORE_RUN(store, STATEMENT_WEBHOOKS_OF_OUTSIDERS_PAUSE, err, AS_ID(room),
                     AS_NUMBER(WEBHOOK_PAUSED_PRIVATE), AS_NATURAL(store->meta.clock + 1));
}

int webhooks_pause_restored(struct store *store, struct err *err) {
    if (STORE_RUN(store, STATEMENT_WEBHOOKS_RESTORE, err, AS_NUMBER(WEBHOOK_PAUSED_RESTORED)) != 0) return -1;
    return sqlite3_changes(store->db);
}

// --- posting -----------------------------------------------------------------------------------------------

enum outcome apply_webhook_post(struct store *store, const struct change *change, struct answer *answer,
                                struct err *err) {
    struct webhook webhook;
    struct account bot;
    int found = store_webhook(store, &change->uuid, &webhook, err);
    if (found != 1) return outcome_of(found, OUTCOME_CREDENTIAL);
    if (webhook.settings.pause != WEBHOOK_ACTIVE)
        return refuse_with(answer, OUTCOME_FORBIDDEN, WEBHOOK_IS_PAUSED);
    found = store_find_uuid(store, &change->message.author, &bot, NULL, err);
    if (found < 0) return OUTCOME_FAILED;
    if (found == 0 || !webhook_may_post_as(&bot))
        return refuse_with(answer, OUTCOME_FORBIDDEN, WEBHOOK_HAS_NO_BOT);
    return apply_message(store, change, answer, err);
}
