// Checks a list of users against the database. See import_guard.h.
#include "http/directory/import_guard.h"

#include "lists/line_remedy.h"
#include "store/directory/directory.h"
#include "store/directory/privacy.h"
#include "store/directory/subjects.h"
#include "store/messages/user_rooms.h"
#include "store/signin/apps.h"
#include "wire/group_name.h"
#include "wire/value.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *explain_failure(const struct err *err, struct buf *out) {
    buf_truncate(out, 0);
    return buf_append(out, err->text, strlen(err->text) + 1) == 0 ? out->data : "out of memory";
}

// --- self-registered accounts ------------------------------------------------------------------------------

// The functions below return 1 with a description of the gain in `err`, 0 if there is none, or -1.
__attribute__((format(printf, 2, 3))) static int gain(struct err *err, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(err->text, sizeof err->text, format, arguments);
    va_end(arguments);
    return 1;
}

static const char *explain(int status, const struct account *account, const struct err *err,
                           struct buf *out) {
    if (status == 0) return NULL;
    return status < 0 ? explain_failure(err, out)
                      : line_remedy_self_registered(account->login, err->text, out);
}

static int is_guarded(struct store *store, const struct account *account, struct err *err) {
    enum creator creator;
    struct former_login former;
    struct login login;
    int found = account->admin ? 0 : store_creator(store, &account->uuid, &creator, err);
    if (found != 1 || creator == CREATOR_SELF || creator == CREATOR_LINK) return found;
    if (login_parse(str_of(account->login), &login, NULL) != 0) return 0;
    found = store_former_login(store, login.fold, &former, err);
    return found == 1 ? !uuid_equal(&former.account, &account->uuid) : found;
}

struct app_search {
    bool is_guest;
    struct uuid group;           // nil finds only applications that admit everyone
    char name[APP_NAME_MAX + 1]; // the application that was found, or empty
};

static bool check_app(const struct app *app, void *context) {
    struct app_search *search = context;
    bool admits = app->settings.flags & APP_EVERYONE && !search->is_guest;
    for (unsigned i = 0; i < app->settings.group_count && !admits; i++)
        admits = uuid_equal(&app->settings.groups[i], &search->group);
    if (admits) str_copy(str_of(app->name), search->name, sizeof search->name);
    return !admits;
}

// An application that admits everyone counts for every group, because it may derive roles from a user's groups.
static int check_group(struct store *store, const char *name, const struct account *account, bool is_guest,
                       struct err *err) {
    struct app_search search = {.is_guest = is_guest};
    struct membership membership;
    struct group group;
    struct login parsed;
    if (group_name_parse(str_of(name), &parsed, err) != 0) return -1;
    int found = store_group_named(store, parsed.fold, &group, err);
    if (found == 1) {
        search.group = group.uuid;
        found = store_membership(store, &group.uuid, &account->uuid, &membership, err);
    }
    if (found != 0) return found < 0 ? -1 : 0;
    if (store_apps(store, 0, INT_MAX, check_app, &search, err) < 0) return -1;
    return search.name[0] == '\0' ? 0
                                  : gain(err, "the application %s admits the group %s", search.name, name);
}

static int check_applications(struct store *store, const struct account *account,
                              const struct line_plan *plan, const struct buf *groups, struct err *err) {
    struct app_search search = {.is_guest = account->guest && !plan->sets_guest};
    int status = 0;
    for (size_t at = 0; status == 0 && at < groups->len; at += strlen(groups->data + at) + 1)
        status = check_group(store, groups->data + at, account, search.is_guest, err);
    if (status != 0 || !plan->verifies) return status;
    // Applications link accounts by verified address. An admin has already accepted the members of admitted groups.
    if (store_apps(store, 0, INT_MAX, check_app, &search, err) < 0) return -1;
    return search.name[0] == '\0'
               ? 0
               : gain(err, "the application %s would trust its verified address", search.name);
}

// Returns NULL if the plan gives the account nothing.
static const char *describe_gain(const struct line_plan *plan) {
    if (plan->promotes) return "it would become an admin";
    if (plan->joins) return "it would get a group or an application";
    if (plan->verifies) return "its address would be verified";
    return plan->extends ? "it would expire later" : NULL;
}

const char *import_guard_account(struct store *store, const struct account *account,
                                 const struct line_plan *plan, const struct buf *groups, struct buf *out) {
    struct err err;
    int status = describe_gain(plan) != NULL ? is_guarded(store, account, &err) : 0;
    if (status == 1)
        status = groups != NULL ? check_applications(store, account, plan, groups, &err)
                                : gain(&err, "%s", describe_gain(plan));
    return explain(status, account, &err, out);
}

static int check_moderator(struct store *store, struct parser *parser, const struct list_record *record,
                           struct account *account, struct err *err) {
    const struct value *line = value_read(parser, buf_str(&record->body), err);
    struct membership membership = {0};
    struct group group;
    struct login login, name;
    bool appoints = login_parse(value_member_text(line, "moderator"), &login, NULL) == 0 &&
                    group_name_parse(value_member_text(line, "group_settings"), &name, NULL) == 0;
    parser_forget(parser);
    int found = appoints ? store_find(store, login.fold, account, NULL, err) : 0;
    if (found == 1) found = is_guarded(store, account, err);
    if (found != 1) return found;
    found = store_group_named(store, name.fold, &group, err);
    if (found == 1) found = store_membership(store, &group.uuid, &account->uuid, &membership, err);
    if (found < 0) return -1;
    return membership.moderator ? 0 : gain(err, "it would become a moderator");
}

const char *import_guard_moderator(struct store *store, struct parser *parser,
                                   const struct list_record *record, struct buf *out) {
    struct account account;
    struct err err;
    return explain(check_moderator(store, parser, record, &account, &err), &account, &err, out);
}

// --- new groups ----------------------------------------------------------------------------------------------

const char *import_guard_groups(struct store *store, const struct buf *groups, struct buf *out) {
    for (size_t at = 0; at < groups->len; at += strlen(groups->data + at) + 1) {
        struct group group;
        struct login name;
        struct err err;
        uint64_t room;
        if (!line_group_may_be_taken(str_of(groups->data + at), &name)) continue;
        int exists = store_group_named(store, name.fold, &group, &err);
        if (exists == 1) continue;
        int taken = exists < 0                      ? -1
                    : group_name_is_reserved(&name) ? 1
                                                    : store_room_name_owner(store, name.fold, &room, &err);
        if (taken == 1)
            err_set(&err, ERR_EXISTS,
                    "the group %s cannot be created, because a room has this name; choose another name",
                    name.name);
        if (taken != 0) return explain_failure(&err, out);
    }
    return NULL;
}

// --- addresses, subjects and UUIDs of other accounts -------------------------------------------------------

static bool is_verified_by_other(struct store *store, const char *fold, const struct account *owner,
                                 struct account *other) {
    return store_find_verified(store, fold, other, NULL) == 1 &&
           (owner == NULL || other->created != owner->created);
}

bool import_address_is_taken(struct store *store, const struct line_forecast *forecast,
                             const struct change *change, const struct account *owner,
                             struct import_holder *holder) {
    struct str address = str_of(change->email.text);
    struct account other;
    if (!change->verified) return false;
    const char *login = line_forecast_holder(forecast, address);
    if (login != NULL)
        err_set(&holder->cause, ERR_EXISTS, "line %llu has the same verified e-mail address",
                (unsigned long long)line_forecast_claim(forecast, address));
    else if (!line_forecast_is_freed(forecast, address) &&
             is_verified_by_other(store, change->email.fold, owner, &other))
        err_set(&holder->cause, ERR_EXISTS, "the account %s " LINE_ADDRESS_HELD, other.login);
    else
        return false;
    (void)str_copy(str_of(login != NULL ? login : other.login), holder->login, sizeof holder->login);
    return true;
}

const char *import_guard_subject(struct store *store, const struct change *change,
                                 const struct account *owner, struct buf *out) {
    struct str issuer = change->extension.issuer, subject = change->extension.subject;
    struct account holder;
    struct err err;
    struct stored_subject current;
    int found = owner != NULL ? store_subject(store, owner, &current, &err) : 0;
    if (found == 1 && str_equal_text(issuer, current.issuer)) return LINE_OTHER_SUBJECT;
    if (found >= 0) found = store_find_subject(store, issuer, subject, &holder, &err);
    if (found == 1)
        err_set(&err, ERR_EXISTS,
                "the account %s has this provider_subject; if it was renamed, correct the login in the file",
                holder.login);
    return found == 0 ? NULL : explain_failure(&err, out);
}

const char *import_check_conflicts(struct store *store, const struct change *change, struct buf *out) {
    struct account account;
    if (change->moved && store_find_uuid(store, &change->uuid, &account, NULL, NULL) == 1)
        return line_remedy_uuid(str_of(change->login.name), account.login, out);
    if (change->moved || !is_verified_by_other(store, change->login.fold, NULL, &account)) return NULL;
    buf_truncate(out, 0);
    return buf_printf(out, "the login is the verified e-mail address of the account %s", account.login) ||
                   buf_append(out, "", 1)
               ? "out of memory"
               : out->data;
}

// --- deleted and renamed accounts --------------------------------------------------------------------------

const char *import_guard_uuid(struct store *store, const struct line_user *user, struct buf *out) {
    char release[LOGIN_MAX_BYTES + 1];
    struct err err;
    int found = uuid_is_nil(&user->uuid) ? 0 : store_deleted_account(store, &user->uuid, release, &err);
    if (found == 0) return NULL;
    return found < 0 ? explain_failure(&err, out) : line_remedy_deleted(user->login, release, out);
}

const char *import_guard_login(struct store *store, const struct change *creation, bool any_former,
                               struct buf *out) {
    struct former_login former;
    struct account holder;
    struct err err;
    int found = store_former_login(store, creation->login.fold, &former, &err);
    if (found == 0 ||
        (found == 1 && (uuid_equal(&former.account, &creation->uuid) || !(former.reserved || any_former))))
        return NULL;
    if (found == 1) found = store_find_uuid(store, &former.account, &holder, NULL, &err);
    if (found < 0) return explain_failure(&err, out);
    return line_remedy_former(str_of(creation->login.name), found == 1 ? holder.login : NULL, former.reserved,
                              out);
}

bool import_has_sent(const struct change *change) {
    struct str key = str_of(change->request.key);
    return str_take_prefix(&key, LINE_KEY_PREFIX) && key.len == LINE_KEY_DIGITS;
}

void import_recall_uuid(struct store *store, struct change *change) {
    if (change->kind == CHANGE_CREATE && !change->moved)
        store_recall_lost_uuid(store, change->login.fold, &change->uuid);
}

// If the database cannot be read, the preview reports that.
bool import_revives_account(struct store *store, const struct change *change) {
    char release[LOGIN_MAX_BYTES + 1];
    return change->moved && import_has_sent(change) &&
           store_deleted_account(store, &change->uuid, release, NULL) != 0;
}
