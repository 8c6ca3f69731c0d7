// Replays the ends of an application's access. See replay_private.h.
//
// A narrowed application keeps only what both databases allow. A deleted one returns with its settings, but admits
// nobody: an unknown secret alone would stop neither a public client, a protected site nor a user's LDAP bind.
#include "store/backup/replay_private.h"

#include "base/shell_word.h"
#include "store/directory/directory.h"
#include "store/signin/apps.h"

#include <string.h>

static const struct {
    unsigned flag;
    bool restricts;
    const char *undo;
} flags[] = {
    {APP_PUBLIC, false, " --public"},
    {APP_STREAM, false, " --stream"},
    {APP_EVERYONE, false, ""}, // See undo_admission.
    {APP_DIRECTORY, false, " --directory"},
    {APP_REQUIRE_PKCE, true, " --unset require-pkce"},
    {APP_ALLOW_HTTP, false, " --allow-http"},
    {APP_SECOND_FACTOR, true, " --unset second-factor"},
    {APP_PASSWORDS, false, " --app-passwords"},
    {APP_UNIX, false, " --unix"},
    {APP_GROUPS_FROM_RULES, true, " --unset groups-from-rules"},
};
_Static_assert(1u << sizeof flags / sizeof *flags == APP_FLAGS_ALL + 1, "each flag needs a row");

// --- narrowing -----------------------------------------------------------------------------------------------

static bool has_group(const struct app_settings *settings, const struct uuid *group) {
    for (unsigned i = 0; i < settings->group_count; i++)
        if (uuid_equal(&settings->groups[i], group)) return true;
    return false;
}

// If only one version admits everyone, a group of the other version stays unless it would admit a guest. The guests
// of the earlier database count too, because their conversions are replayed later. Returns 0 or -1.
static int narrow_groups(struct replay *replay, struct app_settings *narrow, const struct app_settings *one,
                         const struct app_settings *other) {
    bool differ = ((one->flags ^ other->flags) & APP_EVERYONE) != 0;
    const struct app_settings *listing = differ && one->flags & APP_EVERYONE ? other : one;
    narrow->group_count = 0;
    for (unsigned i = 0; i < listing->group_count; i++) {
        const struct uuid *group = &listing->groups[i];
        int widens = !has_group(listing == one ? other : one, group);
        if (widens && differ) {
            widens = store_group_has_guests(replay->restored, group, replay->err);
            if (widens == 0) widens = store_group_has_guests(replay->earlier, group, replay->err);
        }
        if (widens < 0) return -1;
        if (widens == 0) narrow->groups[narrow->group_count++] = *group;
    }
    return 0;
}

static bool has_line(const char *lines, struct str wanted) {
    struct str rest = str_of(lines), line;
    while (text_line(&rest, &line))
        if (str_equal(line, wanted)) return true;
    return false;
}

static void narrow_lines(char *narrow, const char *one, const char *other) {
    struct str rest = str_of(one), line;
    while (text_line(&rest, &line))
        if (has_line(other, line)) narrow = mempcpy(narrow, line.ptr, line.len + 1);
    *narrow = '\0';
}

static bool is_same_claim(const struct app_claim *one, const struct app_claim *other) {
    return strcmp(one->name, other->name) == 0 && one->source == other->source &&
           str_equal(one->value, other->value) && uuid_equal(&one->group, &other->group);
}

static bool has_claim(const struct app_claims *claims, const struct app_claim *wanted) {
    struct str rules = app_claims_rules(claims);
    for (struct app_claim rule; app_claim_next(&rules, &rule);)
        if (is_same_claim(&rule, wanted)) return true;
    return false;
}

// The first matching rule of a name wins, but arrays are merged.
static bool claims_compete(const struct app_claim *one, const struct app_claim *other) {
    return strcmp(one->name, other->name) == 0 &&
           !(str_starts_with(one->value, "[") && str_starts_with(other->value, "["));
}

// A rule stays only together with the rules that win over it in `limit`. Otherwise it would reach their users.
static bool keeps_claim(const struct app_claims *kept, const struct app_claims *limit,
                        const struct app_claim *wanted) {
    struct str rules = app_claims_rules(limit);
    for (struct app_claim rule; app_claim_next(&rules, &rule);) {
        if (is_same_claim(&rule, wanted)) return true;
        if (claims_compete(&rule, wanted) && !has_claim(kept, &rule)) break;
    }
    return false;
}

// Leaves the groups to narrow_groups.
static struct app_settings intersect(const struct app_settings *one, const struct app_settings *other) {
    struct app_settings narrow = *one;
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        unsigned theirs = other->flags & flags[i].flag;
        if (flags[i].restricts) narrow.flags |= theirs;
        if (!flags[i].restricts && theirs == 0) narrow.flags &= ~flags[i].flag;
    }
    if (!uuid_equal(&one->account, &other->account)) narrow.account = (struct uuid){0};
    if (strcmp(one->forward, other->forward) != 0) narrow.forward[0] = '\0';
    narrow_lines(narrow.redirects, one->redirects, other->redirects);
    narrow_lines(narrow.after_logout, one->after_logout, other->after_logout);
    narrow_lines(narrow.allowed_origins, one->allowed_origins,
                 narrow.forward[0] ? other->allowed_origins : "");
    narrow.scopes &= other->scopes;
    if (narrow.flags & APP_STREAM) (void)room_limit_intersect(&narrow.rooms, &other->rooms);
    narrow.claims = (struct app_claims){0};
    struct str rules = app_claims_rules(&one->claims);
    for (struct app_claim rule; app_claim_next(&rules, &rule);)
        if (keeps_claim(&narrow.claims, &other->claims, &rule)) (void)app_claims_add(&narrow.claims, &rule);
    return narrow;
}

// --- the commands that undo it -------------------------------------------------------------------------------

static int undo_lines(struct buf *options, const char *name, const char *wide, const char *narrow) {
    struct str rest = str_of(strcmp(wide, narrow) != 0 ? wide : ""), line;
    while (text_line(&rest, &line))
        if (buf_printf(options, " %s", name) || shell_word_append(options, line)) return -1;
    return 0;
}

// Leaves out the rooms that no longer exist.
static int undo_rooms(struct replay *replay, struct buf *options, const char *option,
                      const struct uuid *rooms, unsigned count) {
    char name[LOGIN_MAX_BYTES + 1];
    for (unsigned i = 0; i < count; i++) {
        int found = replay_room_name(replay, &rooms[i], name);
        if (found < 0) return -1;
        if (found == 1 && replay_option(options, option, name) != 0) return replay_out_of_memory(replay);
    }
    return 0;
}

// The server combines --everyone with groups only if one command has both.
static int undo_admission(struct replay *replay, struct buf *options, const struct app_settings *wide,
                          const struct app_settings *narrow) {
    size_t start = options->len;
    if (((wide->flags ^ narrow->flags) & APP_EVERYONE) == 0 && wide->group_count == narrow->group_count &&
        memcmp(wide->groups, narrow->groups, wide->group_count * sizeof *wide->groups) == 0)
        return 0;
    if (undo_rooms(replay, options, "--group", wide->groups, wide->group_count) != 0) return -1;
    int failed =
        (options->len == start && narrow->group_count > 0 && buf_append_text(options, " --unset group")) ||
        (wide->flags & APP_EVERYONE && buf_append_text(options, " --everyone"));
    return failed ? replay_out_of_memory(replay) : 0;
}

static int undo_settings(struct replay *replay, struct buf *options, const struct app_settings *wide,
                         const struct app_settings *narrow) {
    struct account account;
    unsigned changed = wide->flags ^ narrow->flags,
             scopes = wide->scopes != narrow->scopes ? wide->scopes : 0;
    bool has_other_rooms = (changed & APP_STREAM) || wide->rooms.applies != narrow->rooms.applies ||
                           wide->rooms.count != narrow->rooms.count;
    int has_account = uuid_equal(&wide->account, &narrow->account)
                          ? 0
                          : store_find_uuid(replay->restored, &wide->account, &account, NULL, replay->err);
    if (has_account < 0 || undo_admission(replay, options, wide, narrow) != 0 ||
        (has_other_rooms && undo_rooms(replay, options, "--room", wide->rooms.rooms, wide->rooms.count) != 0))
        return -1;
    int failed =
        (has_other_rooms && !wide->rooms.applies && buf_append_text(options, " --all-rooms")) ||
        (has_account == 1 && replay_option(options, "--account", account.login)) ||
        (strcmp(wide->forward, narrow->forward) != 0 && replay_option(options, "--forward", wide->forward)) ||
        undo_lines(options, "--redirect", wide->redirects, narrow->redirects) ||
        undo_lines(options, "--after-logout", wide->after_logout, narrow->after_logout) ||
        undo_lines(options, "--allow-origin", wide->allowed_origins, narrow->allowed_origins) ||
        (scopes & SCOPE_PROFILE && buf_append_text(options, " --scope profile")) ||
        (scopes & SCOPE_EMAIL && buf_append_text(options, " --scope email")) ||
        (scopes & SCOPE_GROUPS && buf_append_text(options, " --scope groups"));
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        failed = failed || (changed & flags[i].flag && buf_append_text(options, flags[i].undo));
    return failed ? replay_out_of_memory(replay) : 0;
}

static int list_claim(struct replay *replay, const char *app, const struct app_claim *rule, bool loses_rank) {
    struct buf options = {0};
    char value[APP_CLAIMS_BYTES];
    bool has_value = rule->source == APP_CLAIM_VALUE && str_copy(rule->value, value, sizeof value);
    int rc = !has_value && replay_option(&options, "--from", app_claim_source_name(rule->source))
                 ? replay_out_of_memory(replay)
                 : undo_rooms(replay, &options, "--group", &rule->group, 1);
    if (rc == 0)
        rc = replay_list(
            replay,
            (struct undo){"app claim add", {app, rule->name, has_value ? value : NULL}, buf_str(&options)},
            "the application %s has lost a rule for the claim %s%s", app, rule->name,
            loses_rank ? "; it returns after the other rules, so check their order" : "");
    buf_free(&options);
    return rc;
}

// The last rule comes first, because the report is reversed. A rule for a deleted group gave nothing, and must not return
// as a rule for everybody.
static int list_claims(struct replay *replay, const struct app *app, const struct app_claims *narrow) {
    struct app_claim rules[APP_CLAIMS_MAX];
    struct str rest = app_claims_rules(&app->settings.claims);
    size_t count = 0;
    while (count < APP_CLAIMS_MAX && app_claim_next(&rest, &rules[count])) count++;
    for (size_t i = count; i-- > 0;) {
        const struct app_claim *rule = &rules[i];
        if (has_claim(narrow, rule)) continue;
        bool loses_rank = false;
        for (size_t later = i + 1; later < count; later++)
            loses_rank |= claims_compete(rule, &rules[later]) && has_claim(narrow, &rules[later]);
        int applies = uuid_is_nil(&rule->group)
                          ? 1
                          : store_group(replay->restored, &rule->group, &(struct group){0}, replay->err);
        if (applies < 0 || (applies == 1 && list_claim(replay, app->name, rule, loses_rank) != 0)) return -1;
    }
    return 0;
}

static int narrow_app(struct replay *replay, const struct named *named, const struct app *app,
                      const struct app_settings *limit, const char *what) {
    struct app_settings narrow = intersect(&app->settings, limit);
    if (narrow_groups(replay, &narrow, &app->settings, limit) != 0) return -1;
    struct buf before = {0}, after = {0}, options = {0};
    int rc = app_settings_encode(&app->settings, &before) || app_settings_encode(&narrow, &after)
                 ? replay_out_of_memory(replay)
                 : 0;
    if (rc == 0 && !str_equal(buf_str(&before), buf_str(&after))) {
        struct change change = {.kind = CHANGE_APP_MODIFY, .uuid = app->uuid, .value = buf_str(&after)};
        if (replay_apply(replay, named, &change) != 0 || list_claims(replay, app, &narrow.claims) != 0 ||
            undo_settings(replay, &options, &app->settings, &narrow) != 0)
            rc = -1;
    }
    if (rc == 0 && options.len > 0)
        rc = replay_list(replay, (struct undo){"app modify", {app->name}, buf_str(&options)},
                         "the application %s %s", app->name, what);
    buf_free(&before);
    buf_free(&after);
    buf_free(&options);
    return rc;
}

// --- the aspects ---------------------------------------------------------------------------------------------

int replay_app(struct replay *replay, const struct named *named) {
    struct app restored, earlier;
    int found = store_app(replay->restored, &named->key.subject, &restored, replay->err);
    if (found != 1) return found;
    found = store_app(replay->earlier, &restored.uuid, &earlier, replay->err);
    if (found != 0)
        return found < 0 ? -1 : narrow_app(replay, named, &restored, &earlier.settings, "is narrowed");
    earlier.settings = restored.settings;
    earlier.settings.flags &= ~(unsigned)APP_EVERYONE;
    earlier.settings.group_count = 0;
    earlier.settings.account = (struct uuid){0};
    return narrow_app(replay, named, &restored, &earlier.settings, "was deleted, and admits nobody");
}

// No change log records this, so it is an aspect that a restored database never decides.
int replay_app_passwords(struct replay *replay, const struct named *named) {
    int rc = STORE_RUN(replay->restored, STATEMENT_CREDENTIALS_OF_APP_DROP, replay->err,
                       AS_ID(&named->key.subject));
    replay->is_broken = rc != 0;
    return rc;
}

int replay_app_secret(struct replay *replay, const struct named *named) {
    struct app restored, earlier;
    struct change change = {.kind = CHANGE_APP_SECRET, .uuid = named->key.subject};
    int found = store_app(replay->restored, &change.uuid, &restored, replay->err);
    if (found != 1 || restored.settings.flags & APP_PUBLIC) return found < 0 ? -1 : 0;
    found = store_app(replay->earlier, &change.uuid, &earlier, replay->err);
    if (found < 0) return -1;
    if (found == 1 && secret_equal(&earlier.secret, &restored.secret, sizeof restored.secret)) return 0;
    secret_random(&change.token, sizeof change.token);
    if (replay_apply(replay, named, &change) != 0) return -1;
    return replay_list(replay, (struct undo){"app secret", {restored.name}, STR(" --yes")},
                       "the application %s has an unknown secret%s", restored.name,
                       found == 1 ? "; add --client-secret-file FILE to set the one that it uses now" : "");
}

static bool copy_app(const struct app *app, void *context) {
    *(struct app *)context = *app;
    return false;
}

int replay_withdraw_from_apps(struct replay *replay, const struct named *named) {
    const struct uuid *group = &named->key.subject;
    struct app app = {0};
    int more;
    while ((more = store_apps(replay->restored, app.created, 1, copy_app, &app, replay->err)) == 1) {
        if (replay_is_overruled(replay, ASPECT_APP, &app.uuid)) continue;
        struct app_settings limit = app.settings;
        limit.group_count = 0;
        for (unsigned i = 0; i < app.settings.group_count; i++)
            if (!uuid_equal(&app.settings.groups[i], group))
                limit.groups[limit.group_count++] = app.settings.groups[i];
        limit.claims = (struct app_claims){0};
        struct str rules = app_claims_rules(&app.settings.claims);
        for (struct app_claim rule; app_claim_next(&rules, &rule);)
            if (!uuid_equal(&rule.group, group)) (void)app_claims_add(&limit.claims, &rule);
        if (narrow_app(replay, named, &app, &limit, "no longer admits a deleted group") != 0) return -1;
    }
    return more;
}
