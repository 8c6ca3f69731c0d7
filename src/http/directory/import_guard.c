// Finds the lines of an import that would give access to a self-registered account. See import_guard.h.
#include "http/directory/import_guard.h"

#include "store/directory/directory.h"
#include "store/directory/privacy.h"
#include "store/signin/apps.h"
#include "wire/value.h"

#include <limits.h>
#include <string.h>

#define CAUSE  "this account is self-registered, and "
#define REMEDY "; if it belongs to the right person, import with --allow-self-registered, or else delete it"

static int is_guarded(struct store *store, const struct account *account, struct err *err) {
    enum creator creator;
    int found = account->admin ? 0 : store_creator(store, &account->uuid, &creator, err);
    return found == 1 ? creator == CREATOR_SELF || creator == CREATOR_LINK : found;
}

struct app_search {
    struct uuid group;           // nil finds only applications that admit everyone
    char name[APP_NAME_MAX + 1]; // the application that was found, or empty
};

static bool check_app(const struct app *app, void *context) {
    struct app_search *search = context;
    bool admits = (app->settings.flags & APP_EVERYONE) != 0;
    for (unsigned i = 0; i < app->settings.group_count && !admits; i++)
        admits = uuid_equal(&app->settings.groups[i], &search->group);
    if (admits) str_copy(str_of(app->name), search->name, sizeof search->name);
    return !admits;
}

// An application that admits everyone counts for every group, because it may derive roles from a user's groups.
static int check_group(struct store *store, const char *name, const struct account *account,
                       struct err *err) {
    struct app_search search = {0};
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
    if (search.name[0] == '\0') return 0;
    // Long names would push the remedy out of the message.
    return err_set(err, ERR_INVALID, CAUSE "the application %.32s admits the group %s" REMEDY, search.name,
                   strlen(name) <= 40 ? name : "on this line");
}

struct admission {
    struct store *store;
    struct account account;
    struct err *err;
    int status;
};

static bool check_admission(const struct app *app, void *context) {
    struct admission *admission = context;
    admission->status = store_app_admits(admission->store, app, &admission->account, admission->err);
    if (admission->status == 1)
        admission->status =
            err_set(admission->err, ERR_INVALID,
                    CAUSE "the application %s would admit it once it is enabled" REMEDY, app->name);
    return admission->status == 0;
}

// Admins disable the self-registered accounts that they do not know, so a file must not undo that unnoticed.
static int check_enabling(struct store *store, const struct account *account, struct err *err) {
    struct admission admission = {.store = store, .account = *account, .err = err};
    admission.account.disabled = false;
    return store_apps(store, 0, INT_MAX, check_admission, &admission, err) < 0 ? -1 : admission.status;
}

int import_guard_account(struct store *store, const struct list_record *record, const struct account *account,
                         const struct line_plan *plan, struct err *err) {
    const struct buf *groups = &record->groups;
    struct app_search search = {0};
    int guarded = plan->joins || plan->verifies || plan->enables ? is_guarded(store, account, err) : 0;
    if (guarded != 1) return guarded;
    for (size_t at = 0; at < groups->len; at += strlen(groups->data + at) + 1)
        if (check_group(store, groups->data + at, account, err) != 0) return -1;
    if (plan->enables && check_enabling(store, account, err) != 0) return -1;
    // Applications link accounts by verified address. An admin has already accepted the members of admitted groups.
    if (plan->verifies && store_apps(store, 0, INT_MAX, check_app, &search, err) < 0) return -1;
    if (search.name[0] == '\0') return 0;
    return err_set(err, ERR_INVALID, CAUSE "the application %s would trust its verified address" REMEDY,
                   search.name);
}

int import_guard_moderator(struct store *store, struct parser *parser, const struct list_record *record,
                           struct err *err) {
    const struct value *line = value_read(parser, buf_str(&record->body), err);
    struct membership membership = {0};
    struct account account;
    struct group group;
    struct login login, name;
    bool appoints = login_parse(value_member_text(line, "moderator"), &login, NULL) == 0 &&
                    group_name_parse(value_member_text(line, "group_settings"), &name, NULL) == 0;
    parser_forget(parser);
    int found = appoints ? store_find(store, login.fold, &account, NULL, err) : 0;
    if (found == 1) found = is_guarded(store, &account, err);
    if (found != 1) return found;
    found = store_group_named(store, name.fold, &group, err);
    if (found == 1) found = store_membership(store, &group.uuid, &account.uuid, &membership, err);
    if (found < 0) return -1;
    return membership.moderator ? 0 : err_set(err, ERR_INVALID, CAUSE "it would become a moderator" REMEDY);
}
