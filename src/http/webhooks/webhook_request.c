// Turns the requests of admins into changes of webhooks. See webhook_admin.h.
#include "http/webhooks/webhook_admin.h"

#include "base/base64.h"
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/signin/credentials.h"
#include "store/messages/rooms.h"

#include <assert.h>
#include <stdlib.h>

// Unless stated otherwise, the functions of this file return false after they have sent an error response.

static bool has_memory(struct call *call, bool has) {
    return has || call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
}

static void free_edit(void *kept) {
    struct webhook_edit *edit = kept;
    buf_wipe(&edit->value);
    secret_wipe(edit, sizeof *edit);
    free(edit);
}

// Ignores Idempotency-Key, because a response that has a secret cannot be replayed. The unique name prevents duplicates.
static bool begin_write(struct call *call, enum change_kind kind) {
    if (!edit_new(call, kind)) return false;
    call->edit->proposal.change.request.key[0] = '\0';
    call->kept = calloc(1, sizeof(struct webhook_edit));
    call->forget = free_edit;
    return has_memory(call, call->kept != NULL);
}

// A webhook would let an admin read or write a private room without appearing among its members.
static bool permit_room(struct call *call, const struct uuid *uuid, const struct webhook_room *room) {
    struct room_view view;
    struct err err;
    int member = !room->is_private;
    if (room->is_private && call->asker == ASKER_ACCOUNT)
        member = store_room_view(worker_store(call->worker), &call->account.uuid,
                                 &(struct room_ref){.uuid = *uuid}, &view, &err);
    if (member < 0) return call_fail(call, &err);
    if (member == 0)
        return call_refuse(
            call, PROBLEM_FORBIDDEN,
            "a webhook of a private room needs an admin who is a member; "
            "as an admin user, join with herald room join ROOM --user ADMIN, and try again as that user",
            "Authorization");
    return true;
}

// --- fields ------------------------------------------------------------------------------------------------

// Applying the change checks the name again. Checking it first keeps a client from creating a bot in vain.
static bool take_name(struct call *call, const struct value *value, struct change *change) {
    struct webhook webhook;
    struct err err;
    if (!app_name_valid(value_text(value)))
        return call_refuse(call, PROBLEM_FIELD, WEBHOOK_NAME_RULE, "name");
    int found = store_webhook_named(worker_store(call->worker), value_text(value), &webhook, &err);
    secret_wipe(&webhook, sizeof webhook);
    if (found < 0) return call_fail(call, &err);
    if (found == 1) webhook_respond_taken(call);
    return found == 0 && str_copy(value_text(value), change->label, sizeof change->label);
}

// The limit is checked early for the same reason.
static bool has_space(struct call *call) {
    struct err err;
    int count = store_count_webhooks(worker_store(call->worker), &err);
    if (count < 0) return call_fail(call, &err);
    if (count >= WEBHOOKS_MOST) return call_refuse(call, PROBLEM_FULL, WEBHOOKS_ARE_FULL, NULL);
    return true;
}

static bool take_url(struct call *call, const struct value *value, char url[WEBHOOK_URL_MAX + 1]) {
    char origin[APP_ORIGIN_MAX + 1];
    const char *problem = webhook_url_parse(value_text(value), origin);
    return problem == NULL ? str_copy(value_text(value), url, WEBHOOK_URL_MAX + 1)
                           : call_refuse(call, PROBLEM_FIELD, problem, "url");
}

static bool take_room(struct call *call, const struct value *value, struct uuid *uuid) {
    struct store *store = worker_store(call->worker);
    struct webhook_room room;
    struct room_ref ref;
    struct err err;
    int found = store_room_named(store, value_text(value), &ref, &err);
    if (found == 1) found = webhook_find_room(store, &ref.uuid, &room, &err);
    if (found < 0) return call_fail(call, &err);
    if (found != 1)
        return call_refuse(
            call, PROBLEM_FIELD,
            "there is no such room; give the name of a group, @general, or @ and the name of a user room",
            "to");
    if (room.live_only)
        return call_refuse(call, PROBLEM_FIELD,
                           "webhooks need a room that stores its messages; turn on the history of this group",
                           "to");
    *uuid = ref.uuid;
    return permit_room(call, uuid, &room);
}

static bool take_bot(struct call *call, const struct value *value, struct uuid *uuid) {
    struct store *store = worker_store(call->worker);
    struct account account;
    struct room_ref ref;
    struct err err;
    int found = store_peer_named(store, value_text(value), &ref, &err);
    if (found == 1) found = store_find_uuid(store, &ref.uuid, &account, NULL, &err);
    if (found < 0) return call_fail(call, &err);
    if (found != 1)
        return call_refuse(call, PROBLEM_FIELD, "no account has this login; create it as a bot first", "as");
    *uuid = account.uuid;
    if (webhook_may_post_as(&account)) return true;
    return call_refuse(
        call, PROBLEM_FORBIDDEN,
        account.bot
            ? "this bot is disabled or is an admin; choose another login, or change the account"
            : "this account is not a bot, and a webhook cannot post as a person; choose another login",
        "as");
}

// --- creating ----------------------------------------------------------------------------------------------

// An outgoing webhook's secret has the form that Standard Webhooks prescribes. Returns -1 if out of memory.
static int generate_secret(struct webhook_settings *settings, char text[TOKEN_TEXT_SIZE]) {
    uint8_t bytes[WEBHOOK_SECRET_BYTES];
    struct secret_digest digest;
    struct buf encoded = {0};
    static_assert(sizeof digest.bytes == sizeof settings->secret, "the field holds a key or a digest");
    secret_random(bytes, sizeof bytes);
    int rc = 0;
    if (settings->outgoing) {
        rc = buf_append_text(&encoded, WEBHOOK_KEY_PREFIX) |
             base64_encode((struct str){(const char *)bytes, sizeof bytes}, &encoded);
        (void)str_copy(buf_str(&encoded), text, TOKEN_TEXT_SIZE);
        memcpy(settings->secret, bytes, sizeof bytes);
    } else {
        hex_write(bytes, sizeof bytes, text);
        token_digest(str_of(text), &digest);
        memcpy(settings->secret, digest.bytes, sizeof digest.bytes);
    }
    buf_wipe(&encoded);
    secret_wipe(bytes, sizeof bytes);
    return rc;
}

enum { FIELD_NAME, FIELD_TO, FIELD_AS, FIELD_URL, FIELD_ACCOUNTS, FIELD_COUNT };

static bool take_settings(struct call *call, const struct field fields[FIELD_COUNT],
                          struct webhook_settings *settings) {
    const struct value *to = fields[FIELD_TO].value, *as = fields[FIELD_AS].value,
                       *url = fields[FIELD_URL].value;
    bool accounts = value_is_true(fields[FIELD_ACCOUNTS].value);
    if ((as == NULL) == (url == NULL))
        return call_refuse(call, PROBLEM_FIELD,
                           "send either `as` for an incoming webhook, or `url` for an outgoing one", "url");
    if (as != NULL && accounts)
        return call_refuse(call, PROBLEM_FIELD,
                           "only an outgoing webhook can send account events; omit this field", "accounts");
    if ((to != NULL) == accounts)
        return call_refuse(call, PROBLEM_FIELD,
                           as != NULL
                               ? "name the room to which the webhook posts"
                               : "send either `to` for a room's messages, or `accounts` for account events",
                           "to");
    settings->outgoing = url != NULL;
    return (to == NULL || take_room(call, to, &settings->room)) &&
           (url != NULL ? take_url(call, url, settings->url) : take_bot(call, as, &settings->bot));
}

bool webhook_prepare_add(struct call *call) {
    struct field fields[FIELD_COUNT] = {[FIELD_NAME] = {.name = "name", .required = true},
                                        [FIELD_TO] = {.name = "to"},
                                        [FIELD_AS] = {.name = "as"},
                                        [FIELD_URL] = {.name = "url"},
                                        [FIELD_ACCOUNTS] = {.name = "accounts", .is_bool = true}};
    struct webhook_settings settings = {0};
    if (!permit_recent(call) || !begin_write(call, CHANGE_WEBHOOK_ADD) ||
        !fields_read(call, fields, FIELD_COUNT))
        return false;
    struct change *change = &call->edit->proposal.change;
    struct webhook_edit *edit = call->kept;
    if (!take_name(call, fields[FIELD_NAME].value, change) || !has_space(call) ||
        !take_settings(call, fields, &settings))
        return false;
    uuid_timed(&change->uuid, clock_wall_ms());
    bool encoded = generate_secret(&settings, edit->secret) == 0 &&
                   webhook_settings_encode(&settings, &edit->value) == 0;
    change->value = buf_str(&edit->value);
    secret_wipe(&settings, sizeof settings);
    return has_memory(call, encoded);
}

// --- changing and deleting ---------------------------------------------------------------------------------

// Finds the webhook in the path, without its secret.
static bool begin_change(struct call *call, enum change_kind kind, struct webhook *webhook) {
    struct err err;
    if (!begin_write(call, kind)) return false;
    int found = store_webhook_named(worker_store(call->worker), call->conn->params[0], webhook, &err);
    if (found < 0) return call_fail(call, &err);
    if (found == 0) {
        webhook_respond_absent(call);
        return false;
    }
    secret_wipe(webhook->settings.secret, sizeof webhook->settings.secret);
    call->edit->proposal.change.uuid = webhook->uuid;
    return true;
}

// A new URL and a resumption give access to messages or accounts, and so need the same rights as a new webhook.
static bool permit_access(struct call *call, const struct webhook *webhook) {
    struct webhook_room room;
    struct err err;
    if (!permit_recent(call)) return false;
    int found = webhook_find_room(worker_store(call->worker), &webhook->settings.room, &room, &err);
    if (found < 0) return call_fail(call, &err);
    return found == 0 || permit_room(call, &webhook->settings.room, &room);
}

bool webhook_prepare_modify(struct call *call) {
    struct field fields[] = {{.name = "paused", .is_bool = true}, {.name = "url"}};
    struct webhook webhook;
    if (!begin_change(call, CHANGE_WEBHOOK_MODIFY, &webhook) || !fields_read(call, fields, 2)) return false;
    const struct value *paused = fields[0].value, *url = fields[1].value;
    struct webhook_update update = {.sets_pause = paused != NULL,
                                    .pause =
                                        value_is_true(paused) ? WEBHOOK_PAUSED_BY_ADMIN : WEBHOOK_ACTIVE};
    struct webhook_edit *edit = call->kept;
    if (paused == NULL && url == NULL)
        return call_refuse(call, PROBLEM_FIELD, "the body has no field to change; send `paused` or `url`",
                           "paused");
    if (url != NULL && !webhook.settings.outgoing)
        return call_refuse(
            call, PROBLEM_FIELD,
            "the URL of an incoming webhook cannot change; delete the webhook and add it again", "url");
    if ((url != NULL || !value_is_true(paused)) && !permit_access(call, &webhook)) return false;
    if (url != NULL && !take_url(call, url, update.url)) return false;
    if (!has_memory(call, webhook_update_encode(&update, &edit->value) == 0)) return false;
    call->edit->proposal.change.value = buf_str(&edit->value);
    return true;
}

bool webhook_prepare_delete(struct call *call) {
    struct webhook webhook;
    return begin_change(call, CHANGE_WEBHOOK_DELETE, &webhook);
}
