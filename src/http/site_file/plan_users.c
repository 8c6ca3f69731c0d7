// Plans the users of a site file. Only the listed fields of an account count. See site_entry.h.
#include "http/site_file/site_entry.h"

#include "auth/policy.h"
#include "base/expiry_date.h"
#include "base/glyph.h"
#include "base/password.h"
#include "http/directory/edit.h"
#include "http/server_private.h"
#include "lists/line_gate.h"
#include "store/directory/account_expiry.h"
#include "store/directory/attributes.h"
#include "store/directory/subjects.h"
#include "store/signin/apps.h"

struct user {
    bool exists;
    bool keeps_expiry; // The account has expired, and the entry has a later date.
    struct account before, after;
    struct change change;
    char attributes[USER_LIST_SIZE]; // The change borrows this list.
};

bool site_find_account(struct site_entry *entry, const char *field, struct account *account) {
    struct str login = value_member_text(entry->body, field);
    int found = planned_account(&entry->plan->planned, entry->plan->store, login, account, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    if (found == 1) return true;
    if (login.len > 0 && memchr(login.ptr, ',', login.len) != NULL && strcmp(field, "login") == 0)
        return SITE_REFUSE(entry, field, "there is no such user; put a list into brackets, as in [ida, tom]");
    return SITE_REFUSE(entry, field,
                       "\"%.*s\": there is no such user; check the login, or add it under users",
                       (int)login.len, login.ptr);
}

// A file treats a lapsed account as enabled. It can therefore disable the account, and never needs to enable it.
static int find_user(struct site_entry *entry, const struct login *login, struct account *account) {
    int found = store_find(entry->plan->store, login->fold, account, NULL, &entry->err);
    if (found == 1 && account->lapsed) account->disabled = account->lapsed = false;
    return found;
}

// --- fields ------------------------------------------------------------------------------------------------

static bool check_text(struct site_entry *entry, const char *field, struct str text) {
    return user_value_is_valid(text) ||
           SITE_REFUSE(entry, field, "the value must be one line of at most 256 bytes");
}

// A new full name drops the first and last name unless the change has them, so it repeats all listed names.
static bool read_names(struct site_entry *entry, struct user *user) {
    const struct value *name = value_member(entry->body, "name");
    struct change *change = &user->change;
    if (name != NULL) {
        if (!check_text(entry, "name", value_text(name))) return false;
        (void)str_copy(glyph_unless_blank(value_text(name)), change->name, sizeof change->name);
        (void)str_copy(str_of(change->name), user->after.name, sizeof user->after.name);
    }
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        const struct value *value = value_member(entry->body, user_attributes[each].field);
        struct str text = glyph_unless_blank(user_value_trim(value_text(value)));
        if (value == NULL || (!user->exists && text.len == 0)) continue;
        if (!check_text(entry, user_attributes[each].field, text)) return false;
        user_list_add(user->attributes, each, text);
    }
    change->attributes = str_of(user->attributes);
    (void)attributes_apply(change, strcmp(user->before.name, user->after.name) != 0, &user->after);
    if (strcmp(user->before.name, user->after.name) == 0 &&
        strcmp(user->before.attributes, user->after.attributes) == 0)
        change->attributes = (struct str){0};
    else
        change->sets |= (name != NULL ? CHANGE_SETS_NAME : 0u) |
                        (change->attributes.len > 0 ? CHANGE_SETS_ATTRIBUTES : 0u);
    return true;
}

static bool read_email(struct site_entry *entry, struct user *user) {
    const struct value *email = value_member(entry->body, "email"),
                       *verified = value_member(entry->body, "email_verified");
    struct change *change = &user->change;
    struct err err;
    if (verified != NULL && (email == NULL || (value_is_true(verified) && value_text(email).len == 0)))
        return SITE_REFUSE(entry, "email_verified",
                           "this needs the key email, because users can change their own address");
    if (email == NULL) return true;
    if (value_text(email).len > 0 && email_parse(value_text(email), &change->email, &err) != 0)
        return SITE_REFUSE(entry, "email", "%s", err.text);
    bool was_verified =
        user->before.verified && line_is_same_address(str_of(user->before.email), value_text(email));
    user->after.verified = change->verified = verified != NULL ? value_is_true(verified) : was_verified;
    memcpy(user->after.email, change->email.text, sizeof user->after.email);
    if (strcmp(user->before.email, user->after.email) != 0 || user->before.verified != user->after.verified)
        change->sets |= CHANGE_SETS_EMAIL;
    return true;
}

static bool flag_or(const struct site_entry *entry, const char *field, bool unlisted) {
    const struct value *value = value_member(entry->body, field);
    return value != NULL ? value_is_true(value) : unlisted;
}

static bool read_rights(struct site_entry *entry, struct user *user) {
    const struct account *before = &user->before;
    struct account *after = &user->after;
    struct change *change = &user->change;
    after->admin = change->is_admin = flag_or(entry, "admin", before->admin) && !before->connected;
    after->disabled = change->disabled = before->disabled || flag_or(entry, "disabled", false);
    if (after->admin != before->admin) change->sets |= CHANGE_SETS_ADMIN;
    if (after->disabled != before->disabled) change->sets |= CHANGE_SETS_DISABLED;
    after->expires_ms = account_expiry_after(change, before);
    if (!site_read_expiry(entry, &after->expires_ms)) return false;
    // Until the server has disabled an expired account, a later date alone would let its user return.
    user->keeps_expiry = expiry_has_passed(before->expires_ms, change->at_ms) && site_extends(before, after);
    if (user->keeps_expiry) after->expires_ms = before->expires_ms;
    change->extension.sets_expiry = after->expires_ms != before->expires_ms;
    change->extension.expires_ms = after->expires_ms;
    // The file stays valid when its date passes. A new date in the past is usually a mistyped year.
    if (expiry_has_passed(after->expires_ms, change->at_ms) && !after->disabled &&
        change->extension.sets_expiry)
        return SITE_REFUSE(entry, "expires", "the date is in the past; write a later date, or disabled: yes");
    if (after->admin && user->keeps_expiry)
        return SITE_REFUSE(entry, "admin", "the account has expired; first use herald user enable");
    return !after->admin || after->expires_ms == 0 ||
           SITE_REFUSE(entry, "admin",
                       "an admin cannot have an expiry date; write expires: never, or admin: no");
}

// Only a list with the account's UUID can make a guest a full user, and a site file has no UUIDs.
static bool read_guest(struct site_entry *entry, struct user *user) {
    struct account *after = &user->after;
    after->guest = user->before.guest || flag_or(entry, "guest", false);
    user->change.extension.sets_guest = user->change.extension.guest = after->guest != user->before.guest;
    if (user->before.guest && after->admin)
        return SITE_REFUSE(entry, "admin",
                           "a guest cannot be an admin; first use herald user modify LOGIN --guest no");
    if (after->guest && after->admin)
        return SITE_REFUSE(entry, "guest", "an admin cannot be a guest; write admin: no, or remove this key");
    if (!user->before.guest && after->guest && (after->bot || entry->posts))
        return SITE_REFUSE(entry, "guest", "a bot cannot be a guest; remove this key");
    return true;
}

// --- steps -------------------------------------------------------------------------------------------------

static bool counts_as_admin(const struct account *account) {
    return account->admin && !account->disabled && account->has_secret;
}

static bool removes_last_admin(const struct site_plan *plan, const struct user *user) {
    return counts_as_admin(&user->before) && !counts_as_admin(&user->after) && plan->admins == 1;
}

static bool keep_an_admin(struct site_entry *entry, const struct user *user) {
    if (removes_last_admin(entry->plan, user))
        return SITE_REFUSE(entry, user->after.admin ? "disabled" : "admin",
                           "no other admin has a password; make another user an admin");
    entry->plan->admins += counts_as_admin(&user->after) - counts_as_admin(&user->before);
    return true;
}

// Users can rename themselves, and such a leaver must not stop every run. With the old name, the next run still
// notices another person.
static bool plan_only_disabling(struct site_entry *entry, struct user *user) {
    const struct account *before = &user->before;
    struct account after = *before;
    after.disabled = true;
    after.admin = before->admin && user->after.admin;
    if (!site_extends(before, &user->after)) after.expires_ms = user->after.expires_ms;
    user->after = after;
    user->change = (struct change){.kind = CHANGE_MODIFY,
                                   .uuid = after.uuid,
                                   .login = user->change.login,
                                   .disabled = true,
                                   .is_admin = after.admin};
    user->change.sets = (before->disabled ? 0u : CHANGE_SETS_DISABLED) |
                        (after.admin != before->admin ? CHANGE_SETS_ADMIN : 0u);
    user->change.extension.sets_expiry = after.expires_ms != before->expires_ms;
    user->change.extension.expires_ms = after.expires_ms;
    site_warn(
        entry,
        "the disabled account keeps its name and address and gets no group or role, because the entry could "
        "mean another person; for the same person, change them with herald user modify");
    return site_mark(entry, SITE_ONLY_DISABLED, SITE_BYTES(after.uuid));
}

static bool pass_gate(struct site_entry *entry, struct user *user) {
    if (!site_gate_note_keys(entry, &user->after.uuid)) return false;
    if (user->exists && flag_or(entry, "disabled", false) &&
        site_gate_doubts_owner(entry, &user->before, &user->after) && !plan_only_disabling(entry, user))
        return false;
    return site_gate_user(entry, &user->before, &user->after, &user->change);
}

static bool create(struct site_entry *entry, struct user *user) {
    struct str password = value_member_text(entry->body, "password");
    struct change *change = &user->change;
    struct err err;
    if (password.len > EDIT_PASSWORD_MAX)
        return SITE_REFUSE(entry, "password", "the limit is %u bytes; choose a shorter password",
                           EDIT_PASSWORD_MAX);
    if (user->after.has_secret &&
        policy_check_password(password, entry->plan->server->settings.password_min, &err) != 0)
        return SITE_REFUSE(entry, "password", "%s", err.text);
    change->sets = 0;
    change->creator = CREATOR_ADMIN;
    // A slip in a webhook must not turn a person into a bot.
    user->after.bot = change->is_bot =
        entry->posts && !user->after.has_secret && !user->after.admin && user->after.email[0] == '\0';
    if (!site_add_step(entry, change, "created", NULL)) return false;
    struct site_write *write = entry->plan->writes->prev;
    write->has_password = user->after.has_secret;
    if (!write->has_password) return true;
    secret_random(&write->password_key, sizeof write->password_key);
    password_digest(&write->password_key, password, &write->password);
    return true;
}

static void warn_of_account(struct site_entry *entry, const struct account *before,
                            const struct account *after) {
    if (!before->disabled && after->disabled)
        site_warn(entry,
                  before->admin
                      ? "this admin's outgoing webhooks are paused, and some access may remain; herald "
                        "user disable LOGIN lists it"
                      : "some access may remain; herald user disable LOGIN lists it");
    else if (before->admin && !after->admin)
        site_warn(entry,
                  "any outgoing webhook that this admin has configured is paused; check herald webhook list");
    if (before->disabled && !entry->posts && !entry->only_disables && !flag_or(entry, "disabled", false))
        site_warn(entry, "stays disabled although the entry does not say so; write disabled: yes, or use "
                         "herald user enable");
    if (after->admin && value_member(entry->body, "admin") == NULL && !entry->only_disables)
        site_warn(entry, "stays an admin although the entry does not say so; write admin: yes or admin: no");
    if (before->connected && flag_or(entry, "admin", false))
        site_warn(entry, "does not become an admin, because the account signs in through the provider; use a "
                         "separate account for administration, or first run herald user disconnect LOGIN");
    if (before->guest && !entry->only_disables && !flag_or(entry, "guest", false))
        site_warn(entry,
                  value_member(entry->body, "guest") != NULL
                      ? "stays a guest, because a run never makes a guest a full user; use herald user "
                        "modify LOGIN --guest no"
                      : "stays a guest although the entry does not say so; write guest: yes, or use herald "
                        "user modify LOGIN --guest no");
    if (after->guest && !before->guest)
        site_warn(entry, "the guest keeps the rooms that herald user show LOGIN lists");
    if (!before->has_secret && !before->connected && value_member(entry->body, "password") != NULL)
        site_warn(
            entry,
            "the account has no password, because initial-password applies only to a new user; use herald "
            "user link LOGIN");
}

static bool modify(struct site_entry *entry, struct user *user) {
    const struct account *before = &user->before, *after = &user->after;
    char text[USER_VALUE_MAX + 1];
    if (strcmp(before->name, after->name) != 0) site_note_text(entry, "name", before->name);
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        (void)str_copy(user_list_get(str_of(before->attributes), each), text, sizeof text);
        if (!str_equal_text(user_list_get(str_of(after->attributes), each), text))
            site_note_text(entry, user_attributes[each].field, text);
    }
    if (strcmp(before->email, after->email) != 0) site_note_text(entry, "email", before->email);
    if (before->verified != after->verified) site_note_bool(entry, "email_verified", before->verified);
    if (before->admin != after->admin) site_note_bool(entry, "admin", before->admin);
    if (before->guest != after->guest) site_note_bool(entry, "guest", before->guest);
    if (before->disabled != after->disabled) site_note_bool(entry, "disabled", before->disabled);
    if (before->expires_ms != after->expires_ms)
        site_note_text(entry, "expires", expiry_format(before->expires_ms, text));
    warn_of_account(entry, before, after);
    if (user->keeps_expiry)
        site_warn(entry, "has expired and keeps its date; if the user has returned, use herald user enable");
    user->change.expects = true;
    user->change.expected = before->version;
    return !site_has_notes(entry) || site_add_step(entry, &user->change, "changed", NULL);
}

bool site_plan_user(struct site_entry *entry) {
    struct user user = {.change.at_ms = clock_wall_ms()};
    struct login *login = &user.change.login;
    if (login_parse(entry->name, login, &entry->err) != 0)
        return SITE_REFUSE(entry, "", "%s", entry->err.text);
    if (login_is_anonymous(login))
        return SITE_REFUSE(entry, "", "this login is reserved; choose another login");
    int found = find_user(entry, login, &user.before);
    if (found < 0) return site_refuse_storage(entry);
    user.exists = found == 1;
    user.after = user.before;
    if (!user.exists) {
        uuid_timed(&user.after.uuid, user.change.at_ms);
        store_recall_lost_uuid(entry->plan->store, login->fold, &user.after.uuid);
        memcpy(user.after.login, login->name, sizeof user.after.login);
        user.after.has_secret = value_member_text(entry->body, "password").len > 0;
    }
    user.change.kind = user.exists ? CHANGE_MODIFY : CHANGE_CREATE;
    user.change.uuid = user.after.uuid;
    bool planned = read_names(entry, &user) && read_email(entry, &user) && read_rights(entry, &user) &&
                   read_guest(entry, &user) && pass_gate(entry, &user) && keep_an_admin(entry, &user) &&
                   (user.exists ? modify(entry, &user) : create(entry, &user));
    // A refused user is known too, so that the entries that name it report only their own mistakes.
    if (!planned && !user.exists) user.after.bot = true;
    return planned_add_account(&entry->plan->planned, login->fold, &user.after) == 0
               ? planned
               : site_refuse_memory(entry);
}

// It refuses nothing that concerns one user, because that would leave the other leavers enabled.
bool site_plan_leaver(struct site_entry *entry) {
    struct user user = {.change = {.kind = CHANGE_MODIFY, .sets = CHANGE_SETS_DISABLED, .disabled = true}};
    struct login login;
    int found = login_parse(entry->name, &login, NULL) == 0 ? find_user(entry, &login, &user.before) : 0;
    if (found < 0) return site_refuse_storage(entry);
    if (found == 0 || user.before.disabled) return true;
    user.change.uuid = user.before.uuid;
    user.after = user.before;
    user.after.disabled = entry->only_disables = true;
    if (!removes_last_admin(entry->plan, &user)) return keep_an_admin(entry, &user) && modify(entry, &user);
    site_warn(entry, "stays enabled, because no other admin has a password");
    return true;
}
