// Finds rooms, and decides who may read and write in them. See rooms.h.
//
// A user room or a group's room has its `created` revision as its number, General has 0, and direct rooms have
// negative numbers. Except for a user room, a room gets its row only with its first message or option. Nodes of a
// cluster therefore hold the same rows, no matter when each of them migrated its database.
#include "store/directory/guests.h"
#include "store/directory/subjects.h"
#include "store/messages/messages_private.h"
#include "store/messages/room_preferences.h"
#include "store/messages/user_rooms.h"
#include "store/signin/apps.h"

#include <string.h>

enum { // the columns of every query for a room
    COLUMN_NUMBER,
    COLUMN_UUID,
    COLUMN_NAME,
    COLUMN_SPEAKERS,
    COLUMN_MEMBERS,
    COLUMN_SINCE,
    COLUMN_MUTED,
    COLUMN_MODERATOR,
    COLUMN_AFTER_ID,
    COLUMN_LIVE_ONLY,
    COLUMN_PAST_ALL,
    COLUMN_MAX_AGE,
    COLUMN_EMPTY,
    COLUMN_LOST,
    COLUMN_FLOOR,
    COLUMN_IMPORTED_CLOCK,
    COLUMN_PRIVATE, // Only the queries for user rooms have the last four columns.
    COLUMN_ARCHIVED,
    COLUMN_TEMPORARY,
    COLUMN_KIND,
};

static uint64_t larger(uint64_t a, uint64_t b) {
    return a > b ? a : b;
}

// --- names ---------------------------------------------------------------------------------------------------

int store_room_named(struct store *store, struct str to, struct room_ref *room, struct err *err) {
    struct group group;
    struct user_room user_room;
    struct login name;
    int found = 0;
    *room = (struct room_ref){0};
    if (uuid_parse(to, &room->uuid)) {
        if (room_is_general(&room->uuid)) return 1;
        found = store_group(store, &room->uuid, &group, err);
        if (found == 0) found = store_user_room(store, &room->uuid, &user_room, err);
    }
    if (found != 0 || group_name_parse(to, &name, NULL) != 0) return found;
    found = store_group_named(store, name.fold, &group, err);
    if (found == 1) room->uuid = group.uuid;
    if (found != 0) return found;
    if (name.fold[0] == '#') name.fold[0] = '@';
    if (strcmp(name.fold, GENERAL_ALIAS) == 0) {
        room->uuid = room_general;
        return 1;
    }
    found = store_user_room_named(store, name.fold, &user_room, err);
    if (found == 1) room->uuid = user_room.uuid;
    return found;
}

// A UUID takes precedence, so that nobody can intercept messages by choosing another user's UUID as a login.
int store_peer_named(struct store *store, struct str with, struct room_ref *room, struct err *err) {
    struct account account;
    struct login login;
    *room = (struct room_ref){.direct = true};
    if (uuid_parse(with, &room->uuid)) return 1;
    if (login_parse(with, &login, NULL) != 0) return 0;
    int found = store_find(store, login.fold, &account, NULL, err);
    if (found == 1) room->uuid = account.uuid;
    return found;
}

// --- reading -------------------------------------------------------------------------------------------------

int room_user_find(struct store *store, const struct uuid *account, uint64_t credential,
                   struct room_user *user, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_USER, AS_ID(account));
    int found = row_next(&row, err);
    if (found == 1) {
        *user = (struct room_user){.uuid = *account,
                                   .created = row_natural(&row, 0),
                                   .credential_version = row_natural(&row, 1),
                                   .guest = row_number(&row, 2) != 0};
        found = credential == 0 || credential == user->credential_version;
    }
    row_end(&row);
    return found;
}

static bool copy_access(struct row *row, const struct room_user *user, struct room_access *access) {
    struct room_view *view = &access->view;
    uint64_t since = row_natural(row, COLUMN_SINCE);
    struct str name;
    view->number = row_number(row, COLUMN_NUMBER);
    view->ref.direct = view->number < 0;
    view->options = (struct room_options){.live_only = row_number(row, COLUMN_LIVE_ONLY) != 0,
                                          .past_all = row_number(row, COLUMN_PAST_ALL) != 0,
                                          .max_age_ms = row_natural(row, COLUMN_MAX_AGE)};
    view->members = row_natural(row, COLUMN_MEMBERS);
    view->muted = row_number(row, COLUMN_MUTED) != 0;
    view->moderator = row_number(row, COLUMN_MODERATOR) != 0;
    view->of_guest = user->guest;
    view->user_room = sqlite3_column_count(row->statement) > COLUMN_PRIVATE;
    view->is_private = view->user_room && row_number(row, COLUMN_PRIVATE) != 0;
    view->archived = view->user_room && row_number(row, COLUMN_ARCHIVED) != 0;
    view->temporary = view->user_room && row_number(row, COLUMN_TEMPORARY) != 0;
    view->kind = view->user_room ? (enum room_kind)row_natural(row, COLUMN_KIND) : ROOM_KIND_NAMED;
    view->lost = row_natural(row, COLUMN_LOST);
    view->since = view->options.past_all ? 0 : since;
    view->floor = row_natural(row, COLUMN_FLOOR);
    // The last ID at the time of joining saves a newcomer's queries from scanning the earlier history. It
    // does not apply if the member may read an imported message, because those get IDs in the past.
    if (view->since > row_natural(row, COLUMN_IMPORTED_CLOCK))
        view->floor = larger(view->floor, row_natural(row, COLUMN_AFTER_ID));
    access->member = view->number <= ROOM_GENERAL || since > 0;
    access->empty = row_number(row, COLUMN_EMPTY) != 0;
    return row_uuid(row, COLUMN_UUID, &view->ref.uuid) && row_uuid(row, COLUMN_SPEAKERS, &view->speakers) &&
           row_str(row, COLUMN_NAME, &name) && str_copy(name, view->name, sizeof view->name);
}

static int find_with(struct store *store, enum statement which, const struct room_user *user,
                     const struct room_ref *room, struct room_access *access, struct err *err) {
    struct sql_value reader = room->direct ? AS_ID(&user->uuid) : AS_NATURAL(user->created);
    struct row row = which == STATEMENT_ROOM_GENERAL ? ROW_BEGIN(store, which, reader)
                                                     : ROW_BEGIN(store, which, reader, AS_ID(&room->uuid));
    int found = row_next(&row, err);
    if (found == 1 && !copy_access(&row, user, access)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int room_find(struct store *store, const struct room_user *user, const struct room_ref *room,
              struct room_access *access, struct err *err) {
    if (room->direct) return find_with(store, STATEMENT_ROOM_DIRECT, user, room, access, err);
    if (room_is_general(&room->uuid))
        return find_with(store, STATEMENT_ROOM_GENERAL, user, room, access, err);
    int found = find_with(store, STATEMENT_ROOM_OF_GROUP, user, room, access, err);
    return found != 0 ? found : find_with(store, STATEMENT_USER_ROOM_VIEW, user, room, access, err);
}

// Finds the account to which `user` wants to write. Returns 0 if it is missing or shut (subjects.h), if
// herald.direct forbids the message, or if a guest does not know the account.
static int find_recipient(struct store *store, const struct room_user *user, const struct uuid *peer,
                          struct account *recipient, struct err *err) {
    struct room_settings settings;
    if (store_room_settings(store, &settings, err) != 0) return -1;
    int found = settings.direct == DIRECT_OFF ? 0 : store_find_uuid(store, peer, recipient, NULL, err);
    if (found != 1) return found;
    if (account_is_shut(recipient)) return 0;
    if (settings.direct == DIRECT_ANYONE || recipient->created == user->created)
        return user->guest ? store_knows(store, &user->uuid, peer, true, err) : 1;
    struct row row =
        ROW_BEGIN(store, STATEMENT_ROOMS_SHARED, AS_NATURAL(user->created), AS_NATURAL(recipient->created));
    return row_take_number(&row, &(int64_t){0}, err);
}

// Describes a direct room that has no row yet, provided that the user may write the first message.
static int find_unused(struct store *store, const struct room_user *user, const struct room_ref *room,
                       struct room_access *access, struct err *err) {
    struct account recipient;
    int found = find_recipient(store, user, &room->uuid, &recipient, err);
    if (found != 1) return found;
    *access = (struct room_access){.view = {.ref = *room,
                                            .number = ROOM_UNUSED,
                                            .options.past_all = true,
                                            .members = 2,
                                            .of_guest = user->guest},
                                   .member = true,
                                   .empty = true};
    (void)str_copy(str_of(recipient.login), access->view.name, sizeof access->view.name);
    return 1;
}

// Like room_find, but hides General while it is off and from guests, and also finds a direct room that the user may start.
static int find_open(struct store *store, const struct room_user *user, const struct room_ref *room,
                     struct room_access *access, struct err *err) {
    struct room_settings settings;
    int found = room_find(store, user, room, access, err);
    if (found == 0 && room->direct) return find_unused(store, user, room, access, err);
    if (found != 1 || access->view.number != ROOM_GENERAL) return found;
    if (user->guest) return 0;
    return store_room_settings(store, &settings, err) != 0 ? -1 : settings.general;
}

int room_find_readable(struct store *store, const struct room_user *user, const struct room_ref *room,
                       struct room_access *access, struct err *err) {
    int found = find_open(store, user, room, access, err);
    return found == 1 ? access->member : found;
}

int store_whole_room(struct store *store, const struct uuid *uuid, struct room_view *view, struct err *err) {
    struct room_access access;
    int found = room_find(store, &(struct room_user){0}, &(struct room_ref){.uuid = *uuid}, &access, err);
    if (found != 1) return found;
    *view = access.view;
    view->floor = view->since = 0;
    return 1;
}

int store_room_view(struct store *store, const struct uuid *account, const struct room_ref *room,
                    struct room_view *view, struct err *err) {
    struct room_user user;
    struct room_access access;
    int found = room_user_find(store, account, 0, &user, err);
    if (found == 1) found = room_find_readable(store, &user, room, &access, err);
    if (found == 1) *view = access.view;
    return found;
}

enum room_scope room_view_scope(const struct room_view *view) {
    if (view->ref.direct || view->is_private) return ROOMS_ALL;
    return view->user_room || view->number == ROOM_GENERAL ? ROOMS_NOT_DIRECT : ROOMS_GROUPS;
}

struct view_list {
    struct room_user user;
    bool (*each)(const struct room_view *view, void *context);
    void *context;
    int count;
    bool ended; // The callback has ended the list.
};

static void give_view(struct view_list *list, const struct room_view *view) {
    list->count++;
    list->ended = !list->each(view, list->context);
}

static int give_views(struct row *row, struct view_list *list, struct err *err) {
    struct room_access access;
    int more = 0;
    while (!list->ended && (more = row_next(row, err)) == 1) {
        if (!copy_access(row, &list->user, &access)) {
            more = row_damaged(row, err);
            break;
        }
        give_view(list, &access.view);
    }
    row_end(row);
    return more < 0 ? -1 : 0;
}

int store_room_views(struct store *store, const struct uuid *account, enum room_scope scope,
                     bool (*each)(const struct room_view *view, void *context), void *context,
                     struct err *err) {
    struct view_list list = {.each = each, .context = context};
    struct room_access general;
    int found = room_user_find(store, account, 0, &list.user, err);
    if (found != 1) return found;
    found = scope == ROOMS_GROUPS
                ? 0
                : find_open(store, &list.user, &(struct room_ref){.uuid = room_general}, &general, err);
    if (found < 0) return -1;
    if (found == 1) give_view(&list, &general.view);

    struct row groups = ROW_BEGIN(store, STATEMENT_ROOMS_OF_GROUPS, AS_NATURAL(list.user.created));
    if (give_views(&groups, &list, err) != 0) return -1;
    if (scope == ROOMS_GROUPS) return list.count;

    struct row user_rooms = ROW_BEGIN(store, STATEMENT_USER_ROOM_VIEWS, AS_NATURAL(list.user.created),
                                      AS_NUMBER(scope == ROOMS_ALL));
    if (give_views(&user_rooms, &list, err) != 0) return -1;
    if (scope != ROOMS_ALL) return list.count;

    struct row direct = ROW_BEGIN(store, STATEMENT_ROOMS_DIRECT, AS_ID(account));
    return give_views(&direct, &list, err) != 0 ? -1 : list.count;
}

// --- writing -------------------------------------------------------------------------------------------------

static int token_may_act(struct store *store, const struct change *change, const struct room_ref *room,
                         struct err *err) {
    struct account author;
    int found = room->direct ? 0 : store_find_uuid(store, &change->message.author, &author, NULL, err);
    return found == 1 ? store_token_acts_for(store, &change->admin, &author, err) : found;
}

static int is_not_blocked(struct store *store, const struct uuid *sender, const struct uuid *recipient,
                          struct err *err) {
    int blocked = store_blocks(store, recipient, sender, err);
    return blocked < 0 ? -1 : !blocked;
}

static int is_speaker(struct store *store, const struct uuid *account, const struct room_view *view,
                      struct err *err) {
    struct membership membership;
    if (view->ref.direct) return is_not_blocked(store, account, &view->ref.uuid, err);
    if (view->muted || view->archived) return 0;
    if (view->moderator || uuid_is_nil(&view->speakers)) return 1;
    return store_membership(store, &view->speakers, account, &membership, err);
}

static enum outcome refusal(int found, enum outcome outcome) {
    return found < 0 ? OUTCOME_FAILED : outcome;
}

enum outcome room_may_post(struct store *store, const struct change *change, const struct room_ref *room,
                           struct room_user *user, struct room_access *access, struct err *err) {
    struct account recipient;
    bool backend = !uuid_is_nil(&change->admin);
    int found = backend ? store_knows_token(store, &change->admin, err) : 1;
    if (found != 1) return refusal(found, OUTCOME_CREDENTIAL);
    if (backend) found = token_may_act(store, change, room, err);
    if (found != 1) return refusal(found, OUTCOME_FORBIDDEN);
    found = room_user_find(store, &change->message.author, change->credential, user, err);
    if (found != 1) return refusal(found, OUTCOME_CREDENTIAL);
    found = find_open(store, user, room, access, err);
    if (found == 1 && room->direct && access->view.number != ROOM_UNUSED)
        found = find_recipient(store, user, &room->uuid, &recipient, err);
    // A webhook's bot need not be a member, and neither need a full user for whom a token posts.
    bool needs_membership = user->guest || (!backend && change->kind != CHANGE_WEBHOOK_POST);
    if (found != 1 || (backend && access->view.is_private) || (needs_membership && !access->member))
        return refusal(found, OUTCOME_ABSENT);
    found = is_speaker(store, &user->uuid, &access->view, err);
    if (found != 1) return refusal(found, OUTCOME_MUTED);
    return access->view.options.live_only ? OUTCOME_LIVE_ONLY : OUTCOME_DONE;
}

enum outcome store_may_post(struct store *store, const struct change *change, struct room_view *view,
                            struct err *err) {
    struct room_user user;
    struct room_access access = {0};
    enum outcome outcome = room_may_post(store, change, &change->message.room, &user, &access, err);
    *view = access.view;
    return outcome;
}

int store_may_write_to(struct store *store, const struct uuid *sender, const struct uuid *recipient,
                       struct err *err) {
    struct room_user user;
    struct account account;
    int found = room_user_find(store, sender, 0, &user, err);
    if (found == 1) found = find_recipient(store, &user, recipient, &account, err);
    return found == 1 ? is_not_blocked(store, sender, recipient, err) : found;
}

int store_view_may_post(struct store *store, const struct uuid *account, const struct room_view *view,
                        struct err *err) {
    if (view->ref.direct) return store_may_write_to(store, account, &view->ref.uuid, err);
    return is_speaker(store, account, view, err);
}

static enum outcome number_direct_room(struct store *store, const struct uuid *author, int64_t *number,
                                       struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ROOMS_STARTED, AS_ID(author));
    enum outcome outcome = row_next(&row, err) != 1                   ? OUTCOME_FAILED
                           : row_natural(&row, 0) >= DIRECT_ROOMS_MAX ? OUTCOME_FULL
                                                                      : OUTCOME_DONE;
    if (outcome == OUTCOME_DONE) *number = row_number(&row, 1) - 1;
    row_end(&row);
    return outcome;
}

enum outcome room_use(struct store *store, const struct uuid *author, struct room_view *view,
                      int64_t elapsed_ms, struct err *err) {
    bool starts = view->number == ROOM_UNUSED;
    enum outcome outcome = starts ? number_direct_room(store, author, &view->number, err) : OUTCOME_DONE;
    if (outcome != OUTCOME_DONE) return outcome;
    int rc = STORE_RUN(store, STATEMENT_ROOM_USE, err, AS_NUMBER(view->number),
                       view->ref.direct ? AS_NULL : AS_ID_OR_NULL(&view->ref.uuid),
                       starts ? AS_ID_OR_NULL(author) : AS_NULL,
                       starts ? AS_ID_OR_NULL(&view->ref.uuid) : AS_NULL, AS_NUMBER(elapsed_ms));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

int room_set_options(struct store *store, const struct group *group, const struct room_change *change,
                     struct err *err) {
    const struct room_options *before = &group->room, *after = &change->options;
    if ((change->sets & ROOM_SETS_OPTIONS) == 0) return 0;
    return STORE_RUN(store, STATEMENT_ROOM_OPTIONS, err, AS_NATURAL(group->created),
                     AS_ID_OR_NULL(&group->uuid),
                     AS_NUMBER((change->sets & ROOM_SETS_HISTORY ? after : before)->live_only),
                     AS_NUMBER((change->sets & ROOM_SETS_PAST ? after : before)->past_all),
                     AS_NATURAL((change->sets & ROOM_SETS_MAX_AGE ? after : before)->max_age_ms));
}
