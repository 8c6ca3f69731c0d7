// The audit log. See audit.h.
#include "auth/audit.h"

#include "base/expiry_date.h"
#include "wire/app.h"
#include "wire/change_cases.h"
#include "wire/known_settings.h"
#include "wire/signup_change.h"
#include "wire/ssh_key.h"
#include "wire/unix_change.h"
#include "wire/user_room_change.h"
#include "wire/webhook.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define CHANGED_SIZE                                                                                         \
    (128 + USER_ATTRIBUTE_COUNT * (USER_FIELD_MAX + 1)) // fits all field names that name_changed can list
#define ROOM_SHIFT 16 // name_changed takes the ROOM_SETS_... bits above the CHANGE_SETS_... bits.

static const struct {
    const char *name, *msg;
} events[] = {
#define AUDIT_ROW(event, msg) [AUDIT_##event] = {#event, (msg)},
    AUDIT_EVENTS(AUDIT_ROW)
#undef AUDIT_ROW
};

static struct log_field uuid_field(const char *key, const struct uuid *uuid, char text[UUID_TEXT_SIZE]) {
    uuid_format(uuid, text);
    return L_STR(key, text);
}

// `text` has UUID_TEXT_SIZE bytes for each of the UUIDs in `uuids`, and at least one byte.
static struct log_field uuid_list_field(const char *key, struct str uuids, char *text) {
    struct uuid uuid;
    text[0] = '\0';
    for (size_t i = 0; i < uuids.len / sizeof uuid; i++) {
        if (i > 0) text[i * UUID_TEXT_SIZE - 1] = ',';
        memcpy(&uuid, uuids.ptr + i * sizeof uuid, sizeof uuid);
        uuid_format(&uuid, text + i * UUID_TEXT_SIZE);
    }
    return L_STR(key, text);
}

static struct log_field flag_field(const char *key, bool value) {
    return L_STR(key, value ? "yes" : "no");
}

void audit(enum audit_event event, const struct audit *what) {
    struct log_field fields[10 + AUDIT_DETAILS] = {L_MSG(events[event].msg),
                                                   L_STR("event", events[event].name)};
    size_t count = 2;
    char uuid[UUID_TEXT_SIZE], by_uuid[UUID_TEXT_SIZE];
    struct str login = what->login;
    if (login.len > LOGIN_MAX_BYTES) login.len = LOGIN_MAX_BYTES; // A typed name can be longer.
    if (what->address && what->address[0]) fields[count++] = L_STR("address", what->address);
    if (login.ptr) fields[count++] = L_STRN("login", login);
    if (what->uuid) fields[count++] = uuid_field("uuid", what->uuid, uuid);
    if (what->token) fields[count++] = L_STR("token", what->token);
    if (what->by) {
        fields[count++] = L_STR("by", what->by->login);
        fields[count++] = uuid_field("by_uuid", &what->by->uuid, by_uuid);
    }
    if (what->via) fields[count++] = L_STR("via", what->via);
    memcpy(fields + count, what->details, sizeof what->details);
    (what->buffered ? log_buffer : log_write)(LOG_INFO, fields);
}

void audit_from(enum audit_event event, const struct address *from, struct audit what) {
    char address[ADDRESS_TEXT_SIZE];
    address_format_host(from, address);
    what.address = address;
    audit(event, &what);
}

// --- changes to the account database ------------------------------------------------------------------------

static void add_detail(struct audit *what, struct log_field field) {
    size_t at = 0;
    while (at < AUDIT_DETAILS - 1 && what->details[at].key != NULL) at++;
    what->details[at] = field;
}

#define ATTRIBUTE_NAME(field, ...) {1u << (CHANGE_SETS_ATTRIBUTE_SHIFT + USER_##field), #field},

// Lists the fields that a change sets by their names in the API, for example "login,password".
static struct log_field name_changed(unsigned sets, char text[CHANGED_SIZE]) {
    static const struct {
        unsigned bit;
        const char *name;
    } names[] = {{CHANGE_SETS_LOGIN, "login"},           {CHANGE_SETS_NAME, "name"},
                 {CHANGE_SETS_SECRET, "password"},       {CHANGE_SETS_EMAIL, "email"},
                 {CHANGE_SETS_DISABLED, "disabled"},     {CHANGE_SETS_ADMIN, "admin"},
                 {CHANGE_SETS_SPEAKERS, "speakers"},     {ROOM_SETS_HISTORY << ROOM_SHIFT, "history"},
                 {ROOM_SETS_PAST << ROOM_SHIFT, "past"}, {ROOM_SETS_MAX_AGE << ROOM_SHIFT, "max_age"},
                 {CHANGE_SETS_EXPIRY, "expires_at"},     {CHANGE_SETS_ROOMS, "rooms"},
                 {CHANGE_SETS_GUEST, "guest"},           {CHANGE_SETS_SUBJECT, "provider_subject"},
                 USER_ATTRIBUTES(ATTRIBUTE_NAME)};
    static_assert(1 << (CHANGE_SETS_ATTRIBUTE_SHIFT + USER_ATTRIBUTE_COUNT) <= CHANGE_SETS_GUEST,
                  "the bits of the attributes must end below CHANGE_SETS_GUEST");
    static_assert(CHANGE_SETS_ACCOUNT == 63, "name the new account field in the audit log");
    size_t len = 0;
    text[0] = '\0';
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (sets & names[i].bit)
            len +=
                (size_t)snprintf(text + len, CHANGED_SIZE - len, "%s%s", len > 0 ? "," : "", names[i].name);
    return L_STR("changed", text);
}

static void audit_account(enum audit_event event, const struct change *change, const struct answer *answer,
                          struct audit what) {
    const struct account *account = &answer->account;
    char changed[CHANGED_SIZE], date[EXPIRY_TEXT_SIZE];
    unsigned sets = change->kind == CHANGE_MODIFY ? change->sets | answer->also_sets : 0;
    what.login = str_of(account->login);
    what.uuid = &account->uuid;
    if (sets != 0) add_detail(&what, name_changed(sets, changed));
    if (change->is_admin || sets & CHANGE_SETS_ADMIN)
        add_detail(&what, flag_field("admin", change->is_admin));
    if (change->disabled || sets & CHANGE_SETS_DISABLED)
        add_detail(&what, flag_field("disabled", change->disabled));
    if (change->kind == CHANGE_SIGNUP_USE ? account->verified : change->verified)
        add_detail(&what, flag_field("email_verified", true));
    if (change->is_bot) add_detail(&what, flag_field("bot", true));
    if (change->extension.sets_guest || (event == AUDIT_account_made && account->guest))
        add_detail(&what, flag_field("guest", account->guest));
    if (change->signin.removes_ssh_keys) add_detail(&what, flag_field("remove_ssh_keys", true));
    if (change->extension.sets_expiry || change->extension.expired || sets & CHANGE_SETS_EXPIRY)
        add_detail(&what, L_STR("expires_at", expiry_format(account->expires_ms, date)));
    if (change->extension.sets_subject || (event == AUDIT_account_made && account->connected))
        add_detail(&what, flag_field("connected", account->connected || change_connects(change)));
    if (change->extension.expired) event = AUDIT_account_expired;
    if (sets & CHANGE_SETS_LAPSE) event = change->disabled ? AUDIT_account_lapsed : AUDIT_account_returned;
    audit(event, &what);
}

static void audit_signup_link(const struct change *change, struct audit what) {
    static const char *const approvals[] = {
        [APPROVAL_NEVER] = "no", [APPROVAL_ALWAYS] = "yes", [APPROVAL_WITH_APPS] = "default"};
    char link[UUID_TEXT_SIZE], groups[SIGNUP_LIST_MAX * UUID_TEXT_SIZE], rooms[sizeof groups];
    struct signup_terms terms;
    bool adds = change->kind == CHANGE_SIGNUP_ADD && signup_terms_decode(change, &terms);
    add_detail(&what, uuid_field("signup", &change->uuid, link));
    if (adds) {
        add_detail(&what, L_INT("uses", terms.uses));
        add_detail(&what, L_STR("approve", approvals[terms.approval]));
        add_detail(&what, uuid_list_field("groups", signup_list_bytes(&terms.groups), groups));
    }
    if (adds && terms.guest) {
        add_detail(&what, flag_field("guest", true));
        add_detail(&what, uuid_list_field("rooms", signup_list_bytes(&terms.rooms), rooms));
    }
    audit(adds ? AUDIT_signup_made : AUDIT_signup_deleted, &what);
}

static void audit_signup_use(const struct change *change, const struct answer *answer, struct audit what) {
    struct uuid id = signup_used_link(change);
    char link[UUID_TEXT_SIZE];
    what.via = "signup";
    if (!uuid_is_nil(&id)) add_detail(&what, uuid_field("signup", &id, link));
    audit_account(answer->account.created > 0 ? AUDIT_account_made : AUDIT_signup_requested, change, answer,
                  what);
}

static void audit_unix(enum audit_event event, const struct change *change, const struct answer *answer,
                       struct audit what) {
    struct unix_fields fields;
    bool has_fields = unix_fields_decode(change->value, &fields);
    what.uuid = &change->member;
    add_detail(&what, L_STR("owner", answer->account.login));
    add_detail(&what, L_STR("name", answer->account.name));
    add_detail(&what, L_INT("id", answer->unix_number));
    if (has_fields && fields.chosen & UNIX_HOME) add_detail(&what, L_STR("home", fields.home));
    if (has_fields && fields.chosen & UNIX_SHELL) add_detail(&what, L_STR("shell", fields.shell));
    audit(event, &what);
}

// For changes of groups, answer->account holds the group's name and the member's login.
static void audit_group(enum audit_event event, const struct change *change, const struct answer *answer,
                        struct audit what) {
    char changed[CHANGED_SIZE], group[UUID_TEXT_SIZE], speakers[UUID_TEXT_SIZE],
        rooms[GROUP_ROOMS_MAX * UUID_TEXT_SIZE];
    add_detail(&what, L_STR("group", answer->account.name));
    add_detail(&what, uuid_field("group_uuid", &change->uuid, group));
    if (change->kind == CHANGE_MEMBER_ADD || change->kind == CHANGE_MEMBER_REMOVE) {
        what.login = str_of(answer->account.login);
        what.uuid = &change->member;
    }
    if (change->kind == CHANGE_MEMBER_ADD && !change->keeps_muted)
        add_detail(&what, flag_field("muted", change->muted));
    if (change->room.sets & ROOM_SETS_MODERATOR)
        add_detail(&what, flag_field("moderator", change->room.moderator));
    if (change->kind == CHANGE_GROUP_MODIFY)
        add_detail(&what,
                   name_changed(change->sets | answer->also_sets | change->room.sets << ROOM_SHIFT, changed));
    if (!uuid_is_nil(&change->speakers))
        add_detail(&what, uuid_field("speakers", &change->speakers, speakers));
    if (change->extension.sets_rooms)
        add_detail(&what, uuid_list_field("rooms", change->extension.rooms, rooms));
    audit(event, &what);
}

// Users who join or leave are audited only if they are admins. answer->account holds the room's name and the
// member's login.
static void audit_user_room(enum audit_event event, const struct change *change, const struct answer *answer,
                            struct audit what) {
    struct user_room_change fields;
    char room[UUID_TEXT_SIZE];
    if (user_room_change_decode(change->value, &fields) != 0) return;
    bool joins_or_leaves =
        uuid_equal(&change->member, &fields.actor) && (fields.sets & ~(unsigned)USER_ROOM_JOINS) == 0;
    if (joins_or_leaves && !admin_allows(change)) return;
    add_detail(&what, L_STR("room", answer->account.name));
    if (!uuid_is_nil(&change->uuid)) add_detail(&what, uuid_field("room_uuid", &change->uuid, room));
    if (fields.sets & USER_ROOM_SETS_PRIVATE) add_detail(&what, flag_field("private", fields.is_private));
    if (fields.temporary) add_detail(&what, flag_field("temporary", true));
    if (fields.sets & USER_ROOM_SETS_ARCHIVED) add_detail(&what, flag_field("archived", fields.archived));
    if (event == AUDIT_room_changed && fields.sets & USER_ROOM_SETS_NAME)
        add_detail(&what, flag_field("renamed", true));
    if (answer->ban_lifted) add_detail(&what, flag_field("ban_lifted", true));
    if (change_family(change->kind) == FAMILY_ROOM_MEMBER) {
        what.login = str_of(answer->account.login);
        what.uuid = &change->member;
        if (fields.sets & USER_ROOM_SETS_MUTED) add_detail(&what, flag_field("muted", fields.muted));
        if (fields.sets & USER_ROOM_SETS_MODERATOR)
            add_detail(&what, flag_field("moderator", fields.moderator));
    }
    audit(event, &what);
}

// Adds a list unless it is empty, after replacing its newlines with spaces.
static void add_lines(struct audit *what, const char *key, char *lines) {
    if (lines[0] == '\0') return;
    lines[strlen(lines) - 1] = '\0';
    for (char *at = lines; (at = strchr(at, '\n')) != NULL;) *at = ' ';
    add_detail(what, L_STR(key, lines));
}

static const char *format_rooms(const struct room_limit *limit, char text[ROOM_LIMIT_MAX * UUID_TEXT_SIZE]) {
    for (size_t i = 0; i < limit->count; i++) {
        if (i > 0) text[i * UUID_TEXT_SIZE - 1] = ' ';
        uuid_format(&limit->rooms[i], text + i * UUID_TEXT_SIZE);
    }
    return limit->count > 0 ? text : "none";
}

// For changes of applications, answer->account.name holds the application's name.
static void audit_app(enum audit_event event, const struct change *change, const struct answer *answer,
                      struct audit what) {
    struct app_settings settings;
    char claims[APP_CLAIMS_MAX * (APP_CLAIM_NAME_MAX + 1) + 1] = "", origin[APP_ORIGIN_MAX + 1];
    char rooms[ROOM_LIMIT_MAX * UUID_TEXT_SIZE];
    size_t len = 0;
    add_detail(&what, L_STR("app", answer->account.name));
    if (app_settings_decode(change->value, &settings) == 0) {
        struct str rules = app_claims_rules(&settings.claims);
        for (struct app_claim rule; app_claim_next(&rules, &rule);)
            len += (size_t)snprintf(claims + len, sizeof claims - len, "%s\n", rule.name);
        // A long line is cut, so the fields that decide where sign-ins go come first.
        if (settings.forward[0] != '\0') add_detail(&what, L_STR("forward", settings.forward));
        if (settings.flags & APP_PASSWORDS) add_detail(&what, flag_field("app_passwords", true));
        if (settings.flags & APP_UNIX) add_detail(&what, flag_field("unix", true));
        if (settings.flags & APP_GROUPS_FROM_RULES) add_detail(&what, flag_field("groups_from_rules", true));
        add_lines(&what, "redirect_uris", settings.redirects);
        add_lines(&what, "allow_origin", settings.allowed_origins);
        if (webhook_url_parse(str_of(settings.backchannel_logout), origin) == NULL)
            add_detail(&what, L_STR("logout_origin", origin));
        if (settings.rooms.applies) add_detail(&what, L_STR("rooms", format_rooms(&settings.rooms, rooms)));
        add_lines(&what, "claims", claims);
    }
    audit(event, &what);
}

// For changes of webhooks, answer->account holds the webhook's name and its room. Of a URL, which may contain a secret,
// only the origin is logged.
static void audit_webhook(enum audit_event event, const struct change *change, const struct answer *answer,
                          struct audit what) {
    char room[UUID_TEXT_SIZE], origin[APP_ORIGIN_MAX + 1];
    struct webhook_settings settings = {0};
    struct webhook_update update = {0};
    if (change->kind == CHANGE_WEBHOOK_ADD) (void)webhook_settings_decode(change->value, &settings);
    if (change->kind == CHANGE_WEBHOOK_MODIFY) (void)webhook_update_decode(change->value, &update);
    add_detail(&what, L_STR("webhook", answer->account.name));
    add_detail(&what, uuid_is_nil(&answer->account.uuid)
                          ? flag_field("accounts", true)
                          : uuid_field("group_uuid", &answer->account.uuid, room));
    if (!uuid_is_nil(&settings.bot)) what.uuid = &settings.bot;
    if (webhook_url_parse(str_of(settings.outgoing ? settings.url : update.url), origin) == NULL)
        add_detail(&what, L_STR("origin", origin));
    if (update.sets_pause)
        add_detail(&what,
                   L_STR("paused", update.pause == WEBHOOK_ACTIVE ? "no" : webhook_pause_name(update.pause)));
    audit(event, &what);
    secret_wipe(&settings, sizeof settings);
}

static void audit_credential(const struct change *change, const struct answer *answer, struct audit what) {
    char text[UUID_TEXT_SIZE], fingerprint[SSH_FINGERPRINT_SIZE];
    struct uuid id = change->uuid;
    bool adds = change->kind == CHANGE_CREDENTIAL_ADD;
    if (adds) add_detail(&what, L_STR("kind", credential_kind_name(change->signin.credential_kind)));
    if (adds && change->label[0] != '\0') add_detail(&what, L_STR("label", change->label));
    if (adds && answer->app[0] != '\0') add_detail(&what, L_STR("app", answer->app));
    if (adds && change->signin.credential_kind == CREDENTIAL_SSH_KEY &&
        ssh_key_fingerprint(change->value, fingerprint) == 0)
        add_detail(&what, L_STR("fingerprint", fingerprint));
    if (!adds && change->value.len == sizeof id) memcpy(&id, change->value.ptr, sizeof id);
    add_detail(&what, uuid_field("id", &id, text));
    audit_account(adds ? AUDIT_credential_added : AUDIT_credential_removed, change, answer, what);
}

// Users who delete their own messages are audited only if they are admins.
static void audit_message(enum audit_event event, const struct change *change, const struct answer *answer,
                          struct audit what) {
    const struct message_change *message = &change->message;
    const struct room_ref *room = &answer->message_room;
    char group[UUID_TEXT_SIZE];
    bool deletes_own = change->kind == CHANGE_ERASE && uuid_equal(&answer->account.uuid, &message->author);
    if (uuid_is_nil(&room->uuid) || (deletes_own && !admin_allows(change))) return;
    if (answer->account.login[0] != '\0') what.login = str_of(answer->account.login);
    what.uuid = &answer->account.uuid;
    add_detail(&what, L_STR("origin", message->origin[0] != '\0' ? message->origin : MESSAGE_ORIGIN));
    add_detail(&what, L_UINT("number", message->id));
    if (!room->direct) add_detail(&what, uuid_field("group_uuid", &room->uuid, group));
    if (change->kind == CHANGE_EMOJI_CLEAR) add_detail(&what, L_STRN("emoji", change->value));
    audit(event, &what);
}

// Only an admin's deletion of another user's status is audited.
static void audit_status(const struct change *change, const struct answer *answer, struct audit what) {
    if (change->credential != 0) return;
    what.login = str_of(answer->account.login);
    what.uuid = &change->uuid;
    audit(AUDIT_status_deleted, &what);
}

static void audit_bulk_deletion(const struct message_change *erase, struct audit what) {
    char group[UUID_TEXT_SIZE];
    if (erase->scope != ERASE_ROOM) what.uuid = &erase->author;
    if (erase->scope != ERASE_AUTHOR) add_detail(&what, uuid_field("group_uuid", &erase->room.uuid, group));
    audit(AUDIT_messages_deleted, &what);
}

static void audit_token(const struct change *change, struct audit what) {
    char id[UUID_TEXT_SIZE], group[UUID_TEXT_SIZE], scopes[TOKEN_SCOPES_SIZE], date[EXPIRY_TEXT_SIZE];
    bool adds = change->kind != CHANGE_TOKEN_REVOKE;
    add_detail(&what, uuid_field("id", &change->uuid, id));
    if (adds) add_detail(&what, L_STR("label", change->label));
    if (change->kind == CHANGE_SCOPED_TOKEN_ADD)
        add_detail(&what, L_STR("scopes", token_scopes_format(change->signin.scopes, ",", scopes)));
    if (change->signin.act_for_everyone) add_detail(&what, L_STR("act_for", "everyone"));
    if (!uuid_is_nil(&change->signin.act_for))
        add_detail(&what, uuid_field("act_for", &change->signin.act_for, group));
    if (change->extension.sets_expiry)
        add_detail(&what, L_STR("expires_at", expiry_format(change->extension.expires_ms, date)));
    audit(adds ? AUDIT_token_made : AUDIT_token_revoked, &what);
}

static void audit_keys(const struct change *change, struct audit what) {
    char id[UUID_TEXT_SIZE];
    add_detail(&what, uuid_field("kid", &change->uuid, id));
    if (!change->signin.unless_present)
        add_detail(&what, flag_field("now", change->signin.withdraw_ms <= change->at_ms));
    audit(change->signin.unless_present ? AUDIT_keys_made : AUDIT_keys_rotated, &what);
}

// Only the values of Herald's own settings are logged, because an application's setting may hold a secret.
static void audit_setting(const struct change *change, struct audit what) {
    bool puts = change->kind == CHANGE_SETTING_PUT;
    struct str rest = change->value, line = STR("");
    add_detail(&what, L_STR("key", change->setting));
    if (puts && known_setting_find(str_of(change->setting))) {
        (void)text_line(&rest, &line);
        add_detail(&what, L_STRN("value", line));
    }
    audit(puts ? AUDIT_setting_changed : AUDIT_setting_deleted, &what);
}

static void audit_link(const struct change *change, struct audit what) {
    what.uuid = &change->member;
    if (change->session == SESSION_LINK) audit(AUDIT_link_made, &what);
}

static void audit_avatar(const struct change *change, const struct answer *answer, struct audit what) {
    bool is_logo = uuid_is_nil(&change->member);
    if (!is_logo) add_detail(&what, L_STR("changed", "avatar"));
    if (change->value.len == 0) add_detail(&what, flag_field("removed", true));
    if (is_logo)
        audit(AUDIT_logo_changed, &what);
    else
        audit_account(AUDIT_account_changed, change, answer, what);
}

static void audit_extension(const struct change *change, const struct answer *answer, struct audit what) {
    char id[UUID_TEXT_SIZE];
    what.login = str_of(answer->account.login);
    what.uuid = &answer->account.uuid;
    add_detail(&what, uuid_field("session", &change->uuid, id));
    audit(AUDIT_session_extended, &what);
}

static void audit_silent_change(const struct change *change, const struct answer *answer, struct audit what) {
    switch (change->kind) {
        SKIP_KINDS_WITH_EVENT;
    case CHANGE_ERASE:
        if (change->message.scope == ERASE_ONE)
            audit_message(AUDIT_message_deleted, change, answer, what);
        else
            audit_bulk_deletion(&change->message, what);
        break;
    case CHANGE_PIN: audit_message(AUDIT_message_pinned, change, answer, what); break;
    case CHANGE_UNPIN: audit_message(AUDIT_message_unpinned, change, answer, what); break;
    case CHANGE_EMOJI_CLEAR: audit_message(AUDIT_reactions_removed, change, answer, what); break;
    case CHANGE_STATUS_PUT: audit_status(change, answer, what); break;
    case CHANGE_SESSION_ADD: audit_link(change, what); break;
    case CHANGE_SESSION_EXTEND: audit_extension(change, answer, what); break;
    // The code that proposes these kinds audits them, because the change does not say why it was made.
    case CHANGE_SESSION_END:
    case CHANGE_GRANT_ADD:
    case CHANGE_MESSAGE:
    // These kinds are not audited. They are everyday actions of users, or the server's own housekeeping.
    case CHANGE_EDIT:
    case CHANGE_WEBHOOK_POST:
    case CHANGE_READ:
    case CHANGE_FOLLOW:
    case CHANGE_UNFOLLOW:
    case CHANGE_MARK:
    case CHANGE_FAVORITE:
    case CHANGE_UNFAVORITE:
    case CHANGE_SAVE:
    case CHANGE_UNSAVE:
    case CHANGE_REACT:
    case CHANGE_UNREACT:
    case CHANGE_FILE_ADD:
    case CHANGE_FILE_WRITE:
    case CHANGE_FILE_DELETE:
    case CHANGE_MISSED_MAIL:
    case CHANGE_MISSED_DROP:
    case CHANGE_LAST_ACTIVE:
    case CHANGE_CONFIRM:
    case CHANGE_LAPSE_HEARTBEAT:
    case CHANGE_LAPSE_REMIND:
    case CHANGE_LOGOUTS_FINISH:
    case CHANGE_SESSIONS_MERGE:
    case CHANGE_SECRET_REVOKE:
    case CHANGE_SEND_PROGRESS:
    case CHANGE_GRANT_REFRESH:
    case CHANGE_RESERVE:
    case CHANGE_PUSH_KEY:
    case CHANGE_PUSH_SUBSCRIBE:
    case CHANGE_PUSH_REMOVE:
    case CHANGE_PUSH_REMIND:
    case CHANGE_RELEASE:
    case CHANGE_IMPORT: break;
    }
}

void audit_change(const struct change *change, const struct answer *answer, struct audit what) {
    if (change_is_silent(change->kind)) audit_silent_change(change, answer, what);
    switch (change->kind) {
        SKIP_KINDS_WITHOUT_EVENT;
    case CHANGE_UNIX_ADD: audit_unix(AUDIT_unix_added, change, answer, what); break;
    case CHANGE_UNIX_MODIFY: audit_unix(AUDIT_unix_changed, change, answer, what); break;
    case CHANGE_UNIX_DELETE: audit_unix(AUDIT_unix_deleted, change, answer, what); break;
    case CHANGE_SIGNUP_ADD:
    case CHANGE_SIGNUP_DELETE: audit_signup_link(change, what); break;
    case CHANGE_SIGNUP_USE: audit_signup_use(change, answer, what); break;
    case CHANGE_SIGNUP_REJECT: audit_account(AUDIT_signup_rejected, change, answer, what); break;
    case CHANGE_SIGNUP_APPROVE:
    case CHANGE_CREATE: audit_account(AUDIT_account_made, change, answer, what); break;
    case CHANGE_MODIFY: audit_account(AUDIT_account_changed, change, answer, what); break;
    case CHANGE_DELETE: audit_account(AUDIT_account_deleted, change, answer, what); break;
    case CHANGE_USER_ERASE:
        what.uuid = &change->uuid;
        if (change->extension.erases_conversations) add_detail(&what, L_STR("conversations", "yes"));
        audit(AUDIT_account_erased, &what);
        break;
    case CHANGE_GROUP_ADD: audit_group(AUDIT_group_made, change, answer, what); break;
    case CHANGE_GROUP_MODIFY: audit_group(AUDIT_group_changed, change, answer, what); break;
    case CHANGE_GROUP_DELETE: audit_group(AUDIT_group_deleted, change, answer, what); break;
    case CHANGE_MEMBER_ADD: audit_group(AUDIT_member_set, change, answer, what); break;
    case CHANGE_MEMBER_REMOVE: audit_group(AUDIT_member_removed, change, answer, what); break;
    case CHANGE_SETTING_PUT:
    case CHANGE_SETTING_DELETE: audit_setting(change, what); break;
    case CHANGE_TOKEN_ADD:
    case CHANGE_SCOPED_TOKEN_ADD:
    case CHANGE_TOKEN_REVOKE: audit_token(change, what); break;
    case CHANGE_KEYS_ADD: audit_keys(change, what); break;
    case CHANGE_APP_ADD: audit_app(AUDIT_app_made, change, answer, what); break;
    case CHANGE_APP_MODIFY: audit_app(AUDIT_app_changed, change, answer, what); break;
    case CHANGE_APP_SECRET: audit_app(AUDIT_app_secret_replaced, change, answer, what); break;
    case CHANGE_APP_DELETE: audit_app(AUDIT_app_deleted, change, answer, what); break;
    case CHANGE_WEBHOOK_ADD: audit_webhook(AUDIT_webhook_made, change, answer, what); break;
    case CHANGE_WEBHOOK_MODIFY: audit_webhook(AUDIT_webhook_changed, change, answer, what); break;
    case CHANGE_WEBHOOK_DELETE: audit_webhook(AUDIT_webhook_deleted, change, answer, what); break;
    case CHANGE_CREDENTIAL_ADD:
    case CHANGE_CREDENTIAL_REMOVE: audit_credential(change, answer, what); break;
    case CHANGE_CREDENTIAL_RESET: audit_account(AUDIT_factors_reset, change, answer, what); break;
    case CHANGE_LOGIN_RELEASE: audit_account(AUDIT_login_released, change, answer, what); break;
    case CHANGE_USER_ROOM_ADD: audit_user_room(AUDIT_room_made, change, answer, what); break;
    case CHANGE_USER_ROOM_MODIFY: audit_user_room(AUDIT_room_changed, change, answer, what); break;
    case CHANGE_USER_ROOM_DELETE: audit_user_room(AUDIT_room_deleted, change, answer, what); break;
    case CHANGE_ROOM_NAME_RELEASE: audit_user_room(AUDIT_room_name_released, change, answer, what); break;
    case CHANGE_ROOM_MEMBER_SET: audit_user_room(AUDIT_room_member_set, change, answer, what); break;
    case CHANGE_ROOM_MEMBER_LEAVE:
    case CHANGE_ROOM_MEMBER_REMOVE: audit_user_room(AUDIT_room_member_removed, change, answer, what); break;
    case CHANGE_TOPIC_PUT: audit_group(AUDIT_topic_changed, change, answer, what); break;
    case CHANGE_ROOM_NOTIFY_PUT: audit_group(AUDIT_notify_default_changed, change, answer, what); break;
    case CHANGE_AVATAR_PUT: audit_avatar(change, answer, what); break;
    // These kinds are not audited. They are everyday actions of users, or the server's own housekeeping.
    case CHANGE_NOTIFY_DELETE:
    case CHANGE_NOTIFY_PUT:
    case CHANGE_MISSED_OFF:
    case CHANGE_MISSED_ON:
    case CHANGE_BLOCK_ADD:
    case CHANGE_BLOCK_REMOVE:
    case CHANGE_RENEW:
    case CHANGE_EPOCH:
    case CHANGE_UNIX_RETIRE:
    case CHANGE_SIGNUPS_END:
    case CHANGE_KEYS_WITHDRAW: break;
    }
}
