// Finds rooms by their members. See user_room_match.h.
#include "http/messaging/user_room_match.h"

#include "base/secret.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/messaging/user_room_routes.h"
#include "wire/user_room_change.h"

#include <stdio.h>
#include <string.h>

// A suggested name is a stem, a hyphen and a number.
#define STEM_MAX      48u // bytes
#define FALLBACK_STEM "room"
#define NUMBER_DIGITS 6

static void add_user(struct room_match *match, const struct uuid *user) {
    for (unsigned i = 0; i < match->count; i++)
        if (uuid_equal(&match->users[i], user)) return;
    match->users[match->count++] = *user;
}

static bool parse_users(struct str text, struct room_match *match) {
    struct str word;
    struct uuid user;
    unsigned count = 0;
    while (search_next_word(&text, &word)) {
        if (++count > MATCHED_USERS_MAX || !uuid_parse(word, &user)) return false;
        add_user(match, &user);
    }
    return count > 0;
}

bool room_match_read(struct call *call, struct room_match *match) {
    struct str text;
    bool found;
    match->count = 0;
    if (!call_search_parameter(call, "members", &found, &text)) return false;
    if (!found) return true;
    add_user(match, &call->account.uuid);
    if (call->asker != ASKER_ACCOUNT)
        return call_refuse(call, PROBLEM_FORBIDDEN, "an admin token has no private rooms; sign in as a user",
                           "members");
    if (!parse_users(text, match))
        return call_refuse(call, PROBLEM_PARAMETER, "members must be 1 to 100 UUIDs, separated by spaces",
                           "members");
    return true;
}

struct match_list {
    struct store *store;
    const struct room_match *match;
    const struct user_room_query *query;
    user_room_callback *each;
    void *context;
    struct err *err;
    unsigned count;
    bool failed;
};

static bool give_if_matching(const struct user_room *room, const struct room_member *own, void *context) {
    struct match_list *list = context;
    if (room->created <= list->query->after || room->private_since == 0 || room->archived ||
        room->temporary != list->query->only_temporary || room->members != list->match->count)
        return true;
    for (unsigned i = 1; i < list->match->count; i++) {
        struct room_member member;
        list->failed =
            store_room_member(list->store, &room->uuid, &list->match->users[i], &member, list->err) != 0;
        if (list->failed || member.joined == 0) return !list->failed;
    }
    list->count++;
    return list->each(room, own, list->context) && list->count < list->query->limit;
}

int room_match_list(struct store *store, const struct room_match *match, const struct user_room_query *query,
                    user_room_callback *each, void *context, struct err *err) {
    struct match_list list = {
        .store = store, .match = match, .query = query, .each = each, .context = context, .err = err};
    if (!query->own_private) return 0;
    if (store_user_rooms_of(store, &query->account, give_if_matching, &list, err) < 0) return -1;
    return list.failed ? -1 : (int)list.count;
}

// Leaves out each login that does not fit, or that would cause the name to be refused.
static int join_logins(struct store *store, const struct room_match *match, char stem[STEM_MAX + 1],
                       struct err *err) {
    for (unsigned i = 0; i < match->count; i++) {
        struct account account;
        struct login name;
        char longer[STEM_MAX + LOGIN_MAX_BYTES + 2];
        int found = store_find_uuid(store, &match->users[i], &account, NULL, err);
        if (found < 0) return -1;
        if (found == 0) continue;
        (void)snprintf(longer, sizeof longer, "%s%s%s", stem, stem[0] != '\0' ? "-" : "", account.login);
        if (strlen(longer) <= STEM_MAX && user_room_name_parse(str_of(longer), &name) &&
            !user_room_name_deceives(&name))
            (void)str_copy(str_of(longer), stem, STEM_MAX + 1);
    }
    return 0;
}

// Returns 1 if the text is the login of `user`, or of any account if that is NULL. Otherwise returns 0 or -1.
static int is_login(struct store *store, const struct account *user, struct str text, struct err *err) {
    struct login login;
    if (user != NULL) return str_equal_text(text, user->login);
    if (login_parse(text, &login, NULL) != 0) return 0;
    return store_find(store, login.fold, &(struct account){0}, NULL, err);
}

// Returns 1 if the stem joins several logins, of which the first passes is_login for `user`, 0 if not, or -1.
// Logins can contain hyphens themselves.
static int joins_logins(struct store *store, const struct account *user, struct str stem, struct err *err) {
    bool starts_login[STEM_MAX + 1] = {true};
    for (size_t start = 0; start < stem.len; start++) {
        for (size_t end = start + 1; starts_login[start] && end <= stem.len; end++) {
            if (end < stem.len ? stem.ptr[end] != '-' : start == 0) continue;
            int found =
                is_login(store, start == 0 ? user : NULL, (struct str){stem.ptr + start, end - start}, err);
            if (found < 0 || (found == 1 && end == stem.len)) return found;
            if (found == 1) starts_login[end + 1] = true;
        }
    }
    return 0;
}

int room_match_is_suggestion(struct store *store, const struct account *user, const struct login *name,
                             struct err *err) {
    const char *hyphen = strrchr(name->name, '-');
    if (hyphen == NULL || strlen(hyphen + 1) != NUMBER_DIGITS ||
        strspn(hyphen + 1, "0123456789") != NUMBER_DIGITS)
        return 0;
    const struct str stem = {name->name + 1, (size_t)(hyphen - name->name) - 1};
    if (str_equal_text(stem, FALLBACK_STEM)) return 1;
    return stem.len <= STEM_MAX ? joins_logins(store, user, stem, err) : 0;
}

static bool name_with_number(const char *stem, struct login *name) {
    char text[STEM_MAX + 16];
    (void)snprintf(text, sizeof text, "%s-%06u", stem, (unsigned)(secret_random_u64() % 1000000));
    return user_room_name_parse(str_of(text), name);
}

int room_match_free_name(struct store *store, const struct room_match *match, const struct account *user,
                         struct login *name, struct err *err) {
    char stem[STEM_MAX + 1] = "";
    if (join_logins(store, match, stem, err) != 0) return -1;
    int usable = name_with_number(stem, name) ? room_match_is_suggestion(store, user, name, err) : 0;
    return usable != 0 ? usable : name_with_number(FALLBACK_STEM, name);
}
