// Replays revoked admin tokens and webhooks, and the settings that restrict access. See replay_private.h.
#include "store/backup/replay_private.h"

#include "base/expiry_date.h"
#include "store/directory/directory.h"
#include "store/messages/webhooks.h"
#include "store/signin/apps.h"
#include "wire/known_settings.h"

#include <string.h>

// --- admin tokens --------------------------------------------------------------------------------------------

static int undo_token(struct replay *replay, const struct admin_token *token, struct buf *options) {
    struct token_users users;
    char scopes[TOKEN_SCOPES_SIZE], date[EXPIRY_TEXT_SIZE], group[LOGIN_MAX_BYTES + 1];
    if (store_token_users(replay->restored, &token->id, &users, replay->err) < 0) return -1;
    int has_group = replay_room_name(replay, &users.group, group);
    if (has_group < 0) return -1;
    int failed = replay_option(options, "--scope",
                               token->scopes ? token_scopes_format(token->scopes, ",", scopes) : "all") ||
                 (users.everyone && buf_append_text(options, " --act-for-everyone")) ||
                 (has_group == 1 && replay_option(options, "--act-for", group)) ||
                 (token->expires_ms != 0 &&
                  replay_option(options, "--expires", expiry_format(token->expires_ms, date)));
    return failed ? replay_out_of_memory(replay) : 0;
}

static int revoke_token(struct replay *replay, const struct named *named, const struct admin_token *token,
                        const char *reason) {
    struct buf options = {0};
    int rc = undo_token(replay, token, &options);
    if (rc == 0)
        rc = replay_apply(replay, named, &(struct change){.kind = CHANGE_TOKEN_REVOKE, .uuid = token->id});
    if (rc == 0)
        rc = replay_list(replay, (struct undo){"admin token add", {token->label}, buf_str(&options)},
                         "the admin token %s is revoked%s", token->label, reason);
    buf_free(&options);
    return rc;
}

int replay_token(struct replay *replay, const struct named *named) {
    struct admin_token token;
    int found =
        store_token(replay->restored, &named->key.subject, &token, &(struct secret_digest){0}, replay->err);
    return found == 1 ? revoke_token(replay, named, &token, "") : found;
}

static bool copy_token(const struct admin_token *token, void *context) {
    *(struct admin_token *)context = *token;
    return false;
}

int replay_withdraw_from_tokens(struct replay *replay, const struct named *named) {
    struct admin_token token = {0};
    struct token_users users;
    int more;
    while ((more = store_tokens(replay->restored, token.created, 1, copy_token, &token, replay->err)) == 1) {
        if (store_token_users(replay->restored, &token.id, &users, replay->err) < 0 ||
            (uuid_equal(&users.group, &named->key.subject) &&
             revoke_token(replay, named, &token, ", because it acted for a deleted group") != 0))
            return -1;
    }
    return more;
}

// --- webhooks ------------------------------------------------------------------------------------------------

// The URL of an outgoing webhook may contain a secret, so the command has a placeholder.
static int delete_webhook(struct replay *replay, const struct named *named, const struct webhook *webhook) {
    const struct webhook_settings *settings = &webhook->settings;
    struct account bot;
    struct buf options = {0};
    char room[LOGIN_MAX_BYTES + 1];
    int has_room = replay_room_name(replay, &settings->room, room);
    int has_bot = store_find_uuid(replay->restored, &settings->bot, &bot, NULL, replay->err);
    if (has_room < 0 || has_bot < 0 ||
        replay_apply(replay, named, &(struct change){.kind = CHANGE_WEBHOOK_DELETE, .uuid = webhook->uuid}) !=
            0)
        return -1;
    int failed = (has_room == 1 && replay_option(&options, "--to", room)) ||
                 (uuid_is_nil(&settings->room) && buf_append_text(&options, " --accounts")) ||
                 (has_bot == 1 && replay_option(&options, "--as", bot.login)) ||
                 (settings->outgoing && buf_append_text(&options, " --url URL"));
    int rc = failed
                 ? replay_out_of_memory(replay)
                 : replay_list(replay, (struct undo){"webhook add", {webhook->name}, buf_str(&options)},
                               "the webhook %s is deleted%s", webhook->name,
                               named->kind == CHANGE_WEBHOOK_DELETE ? "" : ", because its URL was replaced");
    buf_free(&options);
    return rc;
}

// The restore pauses every outgoing webhook anyway.
int replay_webhook(struct replay *replay, const struct named *named) {
    struct webhook restored, earlier;
    struct change change;
    struct buf value = {0};
    int found = store_webhook(replay->restored, &named->key.subject, &restored, replay->err);
    if (found != 1) return found;
    found = store_webhook(replay->earlier, &restored.uuid, &earlier, replay->err);
    if (found < 0) return -1;
    if (found == 0 || strcmp(earlier.settings.url, restored.settings.url) != 0)
        return delete_webhook(replay, named, &restored);
    if (restored.settings.outgoing || restored.settings.pause != WEBHOOK_ACTIVE ||
        earlier.settings.pause == WEBHOOK_ACTIVE)
        return 0;
    int rc = webhook_pause_change(&change, &value, &restored.uuid, restored.version, earlier.settings.pause,
                                  0) != 0
                 ? replay_out_of_memory(replay)
                 : replay_apply(replay, named, &change);
    buf_free(&value);
    if (rc != 0) return -1;
    return replay_list(replay, (struct undo){"webhook resume", {restored.name}}, "the webhook %s is paused",
                       restored.name);
}

// --- settings ------------------------------------------------------------------------------------------------

// Returns a number that grows with the access that a value allows. It is constant if the setting controls no access.
static uint64_t rank_setting(const struct known_setting *setting, struct str stored) {
    struct str value = known_setting_is_valid(setting, stored) ? stored : str_of(setting->fallback);
    switch (setting->type) {
    case KNOWN_SWITCH: return str_starts_with(value, "on");       // It turns a feature on.
    case KNOWN_LINE_SWITCH: return !str_starts_with(value, "on"); // It turns a requirement on.
    case KNOWN_DIRECT:
    case KNOWN_CREATORS: return str_starts_with(value, "anyone") ? 2 : str_starts_with(value, "shared");
    case KNOWN_AGE:
        return setting->retains ? 0 : known_setting_limit(setting, stored); // a session's lifetime
    case KNOWN_SIZE:
    case KNOWN_COUNT:
    case KNOWN_PROBLEMS:
    case KNOWN_LINE: break;
    }
    return 0;
}

static int restrict_setting(struct replay *replay, const struct named *named,
                            const struct known_setting *setting, struct buf *restored, struct buf *earlier) {
    int found = store_setting(replay->restored, setting->key, &(struct setting){0}, restored, replay->err);
    int kept = store_setting(replay->earlier, setting->key, &(struct setting){0}, earlier, replay->err);
    if (found < 0 || kept < 0) return -1;
    if (rank_setting(setting, buf_str(earlier)) >= rank_setting(setting, buf_str(restored))) return 0;
    struct change change = {.kind = kept == 1 ? CHANGE_SETTING_PUT : CHANGE_SETTING_DELETE,
                            .value = buf_str(earlier)};
    (void)str_copy(str_of(setting->key), change.setting, sizeof change.setting);
    if (replay_apply(replay, named, &change) != 0) return -1;
    if (buf_append(restored, "", 1) != 0) return replay_out_of_memory(replay);
    restored->data[strcspn(restored->data, "\r\n")] = '\0';
    return replay_list(replay,
                       found == 1 ? (struct undo){"settings set", {setting->key, restored->data}}
                                  : (struct undo){"settings delete", {setting->key}},
                       "the setting %s has its stricter value", setting->key);
}

int replay_setting(struct replay *replay, const struct named *named) {
    struct buf restored = {0}, earlier = {0};
    int rc =
        restrict_setting(replay, named, known_setting_at(named->key.subject.bytes[0]), &restored, &earlier);
    buf_free(&restored);
    buf_free(&earlier);
    return rc;
}
