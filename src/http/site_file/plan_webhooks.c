// Plans the webhooks of a site file. Only a URL can change in place, so any other difference replaces the webhook. A
// paused webhook stays paused, because a restored copy of a server must not start sending. See site_entry.h.
#include "http/site_file/site_entry.h"

#include "base/base64.h"
#include "base/clock.h"
#include "http/webhooks/webhook_admin.h"

struct hook {
    bool exists;
    struct webhook before;
    struct webhook_settings after;
    struct secret_digest digest; // of an incoming webhook's secret
    struct webhook_room room;
    struct account bot;
    struct buf value; // The change borrows these bytes.
};

// --- fields ------------------------------------------------------------------------------------------------

static bool read_room(struct site_entry *entry, struct hook *hook) {
    struct site_plan *plan = entry->plan;
    struct str name = value_member_text(entry->body, "to");
    struct room_ref ref;
    struct group group;
    int found = planned_room(&plan->planned, plan->store, name, &ref, &entry->err);
    if (found == 0)
        return SITE_REFUSE(entry, "to",
                           "there is no such room; name a group, \"@general\", or a user room as \"@NAME\"");
    int is_group = found == 1 ? planned_group(&plan->planned, plan->store, name, &group, &entry->err) : -1;
    if (is_group < 0 || webhook_find_room(plan->store, &ref.uuid, &hook->room, &entry->err) < 0)
        return site_refuse_storage(entry);
    hook->after.room = ref.uuid;
    return !(is_group == 1 ? group.room.live_only : hook->room.live_only) ||
           SITE_REFUSE(entry, "to",
                       "webhooks need a room that stores its messages; give the group history: yes");
}

static bool read_incoming(struct site_entry *entry, struct hook *hook) {
    if (!site_find_account(entry, "as", &hook->bot)) return false;
    if (!hook->bot.bot || hook->bot.admin)
        return SITE_REFUSE(entry, "as",
                           "a webhook cannot post as a person or an admin; choose another login");
    if (!site_read_secret(entry, &hook->digest)) return false;
    if (hook->bot.disabled)
        site_warn(entry, "it cannot post, because its bot is disabled; see the login with herald webhook "
                         "list, and use herald user enable");
    hook->after.bot = hook->bot.uuid;
    memcpy(hook->after.secret, hook->digest.bytes, sizeof hook->digest.bytes);
    return true;
}

static bool read_outgoing(struct site_entry *entry, struct hook *hook) {
    struct str url = value_member_text(entry->body, "url"), secret = value_member_text(entry->body, "secret");
    char origin[APP_ORIGIN_MAX + 1];
    struct buf key = {0};
    const char *problem = webhook_url_parse(url, origin);
    if (problem != NULL) return SITE_REFUSE(entry, "url", "%s", problem);
    hook->after.outgoing = str_copy(url, hook->after.url, sizeof hook->after.url);
    bool valid = str_take_prefix(&secret, WEBHOOK_KEY_PREFIX) && base64_decode(secret, &key) == 0 &&
                 key.len == WEBHOOK_SECRET_BYTES;
    if (valid) memcpy(hook->after.secret, key.data, key.len);
    buf_wipe(&key);
    return valid || SITE_REFUSE(entry, "secret",
                                "an outgoing webhook needs " WEBHOOK_KEY_PREFIX
                                " and 32 bytes in Base64; create that with: "
                                "echo " WEBHOOK_KEY_PREFIX "$(openssl rand -base64 32)");
}

static bool read_fields(struct site_entry *entry, struct hook *hook) {
    bool to = value_member(entry->body, "to") != NULL, as = value_member(entry->body, "as") != NULL,
         url = value_member(entry->body, "url") != NULL,
         accounts = value_is_true(value_member(entry->body, "accounts"));
    if (as == url || to == accounts || (as && accounts))
        return SITE_REFUSE(
            entry, "",
            "an incoming webhook has the keys to and as; an outgoing one has url, and either to or accounts");
    return (!to || read_room(entry, hook)) && (as ? read_incoming(entry, hook) : read_outgoing(entry, hook));
}

// --- steps -------------------------------------------------------------------------------------------------

struct secret_search {
    const struct site_entry *entry;
    const struct webhook_settings *wanted;
    bool found;
};

static bool check_secret_of(const struct webhook *other, void *context) {
    struct secret_search *search = context;
    search->found = secret_equal(other->settings.secret, search->wanted->secret, WEBHOOK_SECRET_BYTES) &&
                    !site_is_marked(search->entry, "deleted", SITE_BYTES(other->uuid));
    return !search->found;
}

static bool add(struct site_entry *entry, struct hook *hook) {
    static const char taken[] =
        "another webhook has this secret; create a new secret, or give that webhook absent: yes";
    struct secret_search search = {.entry = entry, .wanted = &hook->after};
    struct change change = {.kind = CHANGE_WEBHOOK_ADD};
    if (store_webhooks(entry->plan->store, check_secret_of, &search, &entry->err) < 0)
        return site_refuse_storage(entry);
    if (search.found) return SITE_REFUSE(entry, "secret", "%s", taken);
    if (!site_mark_once(entry, "webhook secret", SITE_BYTES(hook->after.secret), "secret", taken))
        return false;
    if (!hook->after.outgoing && !site_take_secret(entry, "secret", &hook->digest)) return false;
    if (entry->plan->webhooks++ >= WEBHOOKS_MOST) return SITE_REFUSE(entry, "", WEBHOOKS_ARE_FULL);
    if (webhook_settings_encode(&hook->after, &hook->value) != 0) return site_refuse_memory(entry);
    uuid_timed(&change.uuid, clock_wall_ms());
    (void)str_copy(entry->name, change.label, sizeof change.label);
    change.value = buf_str(&hook->value);
    return site_add_step(entry, &change, hook->exists ? "changed" : "created", NULL);
}

static bool delete_former(struct site_entry *entry, const struct webhook *before) {
    struct change change = {.kind = CHANGE_WEBHOOK_DELETE, .uuid = before->uuid};
    struct secret_digest secret = {0};
    if (!before->settings.outgoing) memcpy(secret.bytes, before->settings.secret, sizeof secret.bytes);
    entry->plan->webhooks--;
    return site_mark(entry, "deleted", SITE_BYTES(before->uuid)) &&
           (entry->absent ? site_add_step(entry, &change, "deleted", NULL)
                          : site_add_write(entry, &change)) &&
           site_end_secret(entry, &secret);
}

static bool change_url(struct site_entry *entry, struct hook *hook) {
    struct webhook_update update = {0};
    memcpy(update.url, hook->after.url, sizeof update.url);
    if (webhook_update_encode(&update, &hook->value) != 0) return site_refuse_memory(entry);
    struct change change = {.kind = CHANGE_WEBHOOK_MODIFY,
                            .uuid = hook->before.uuid,
                            .expects = true,
                            .expected = hook->before.version,
                            .value = buf_str(&hook->value)};
    return site_add_step(entry, &change, "changed", NULL);
}

// Returns whether a field other than the URL differs.
static bool note_differences(struct site_entry *entry, const struct webhook_settings *before,
                             const struct webhook_settings *after) {
    struct store *store = entry->plan->store;
    struct webhook_room room;
    struct account bot;
    if (!uuid_equal(&before->room, &after->room))
        site_note_text(entry, "to", webhook_find_room(store, &before->room, &room, NULL) == 1 ? room.to : "");
    if (uuid_is_nil(&before->room) != uuid_is_nil(&after->room))
        site_note_bool(entry, "accounts", uuid_is_nil(&before->room));
    if (!uuid_equal(&before->bot, &after->bot))
        site_note_text(entry, "as",
                       store_find_uuid(store, &before->bot, &bot, NULL, NULL) == 1 ? bot.login : "");
    if (!secret_equal(before->secret, after->secret, sizeof after->secret))
        site_note_text(entry, "secret", NULL);
    bool differs = site_has_notes(entry);
    if (strcmp(before->url, after->url) != 0) site_note_text(entry, "url", NULL);
    return differs;
}

static bool plan_present(struct site_entry *entry, struct hook *hook) {
    if (!read_fields(entry, hook)) return false;
    bool replaces = hook->exists && note_differences(entry, &hook->before.settings, &hook->after);
    if (hook->before.settings.pause != WEBHOOK_ACTIVE)
        site_warn(entry,
                  "it stays paused; see the cause with herald webhook list, and use herald webhook resume");
    if (hook->exists && !site_has_notes(entry)) return true;
    if (hook->room.is_private)
        return SITE_REFUSE(
            entry, "to",
            "a webhook of a private room needs an admin who is a member; remove it from the file, and use "
            "herald webhook add --user ADMIN");
    if (hook->exists && !replaces) return change_url(entry, hook);
    // A run that ends between the two writes of a replacement would forget the pause.
    if (hook->before.settings.pause != WEBHOOK_ACTIVE)
        return SITE_REFUSE(entry, "",
                           "this change would replace a paused webhook with an active one; if you mean it, "
                           "first run: herald webhook delete %s",
                           hook->before.name);
    return (!replaces || delete_former(entry, &hook->before)) && add(entry, hook);
}

bool site_plan_webhook(struct site_entry *entry) {
    struct hook hook = {0};
    if (!app_name_valid(entry->name)) return SITE_REFUSE(entry, "", WEBHOOK_NAME_RULE);
    int found = store_webhook_named(entry->plan->store, entry->name, &hook.before, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    hook.exists = found == 1;
    bool planned =
        entry->absent ? !hook.exists || delete_former(entry, &hook.before) : plan_present(entry, &hook);
    buf_wipe(&hook.value);
    secret_wipe(&hook, sizeof hook);
    return planned;
}
