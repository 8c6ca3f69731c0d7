// Tells an admin which access a guest has. See guest.h.
#include "cli/manage/guest.h"

#include "base/boolean.h"
#include "base/uuid.h"
#include "cli/manage/user.h"
#include "render/plain.h"
#include "wire/change.h"

// The word would otherwise become a part of the full name, or a filter.
bool guest_check_option(const struct args *args) {
    for (size_t i = 0; i < args->listed_count; i++) {
        size_t next = args->listed[i].words_before;
        enum cli_option option = args->listed[i].option;
        if ((option != CLI_OPTION_guest && option != CLI_OPTION_signup_guest) || next >= args->word_count ||
            boolean_parse(str_of(args->words[next])) == BOOLEAN_INVALID)
            continue;
        say("--guest: takes no value here; write only --guest, or leave it out");
        return false;
    }
    return true;
}

static int add_name(struct buf *names, struct str name) {
    return plain_append_after(names, names->len > 0 ? ", " : "", name);
}

static int add_names(struct buf *names, const struct value *array) {
    struct value_walk walk = value_walk(array);
    for (const struct value *name; (name = value_next(&walk)) != NULL;)
        if (add_name(names, value_text(name)) != 0) return -1;
    return 0;
}

static void say_rooms(struct api *api, const struct value *guest) {
    char uuid[UUID_TEXT_SIZE] = "", login[LOGIN_MAX_BYTES + 1] = "";
    struct buf rooms = {0}, groups = {0};
    const struct value *user = NULL;
    bool known;
    (void)str_copy(value_member_text(guest, "uuid"), uuid, sizeof uuid);
    (void)str_copy(value_member_text(guest, "login"), login, sizeof login);
    if (user_rooms_append(api, uuid, false, &rooms, &known) == EXIT_DONE && known)
        (void)exchange_get(api, "/v1/identities?groups=true&login=", login, &user);
    if (user != NULL && add_names(&groups, value_member(user, "groups")) == 0 && rooms.len + groups.len == 0)
        say("%s is in no room; add the guest to one with herald room add NAME LOGIN", login);
    if (rooms.len > 0)
        say("%s keeps these rooms: %.*s; to change that, use herald room remove NAME LOGIN", login,
            (int)rooms.len, rooms.data);
    if (groups.len > 0)
        say("%s keeps these groups with their rooms and applications: %.*s; to change that, use herald group "
            "remove GROUP LOGIN",
            login, (int)groups.len, groups.data);
    buf_free(&rooms);
    buf_free(&groups);
}

// The response does not tell whether the flag has changed, so both texts state a rule.
void guest_say_change(struct api *api, const struct value *user) {
    if (!value_is_true(value_member(user, "guest"))) {
        say("a guest who becomes a full user is signed out, and gets General, the open rooms, the user "
            "directory and all applications with --everyone");
        return;
    }
    say("a user who becomes a guest is signed out and loses all moderator roles, which --guest no does not "
        "restore");
    say_rooms(api, user);
}

static int add_apps(struct buf *names, const struct value *response, const char *group) {
    struct value_walk apps = value_walk(value_member(response, "apps"));
    for (const struct value *app; (app = value_next(&apps)) != NULL;) {
        struct value_walk groups = value_walk(value_member(app, "groups"));
        for (const struct value *each; (each = value_next(&groups)) != NULL;)
            if (str_equal_text(value_text(each), group) &&
                add_name(names, value_member_text(app, "name")) != 0)
                return -1;
    }
    return 0;
}

void guest_say_group(struct api *api, const char *group_uuid, const char *login) {
    char name[LOGIN_MAX_BYTES + 1] = "";
    struct buf rooms = {0}, apps = {0};
    const struct value *response;
    if (exchange_get(api, "/v1/groups/", group_uuid, &response) != EXIT_DONE) return;
    (void)str_copy(value_member_text(response, "name"), name, sizeof name);
    say("%s is a guest, and now sees the room and the members of %s", login, name);
    if (add_names(&rooms, value_member(response, "rooms")) == 0 && rooms.len > 0)
        say("guests do not join the default rooms of %s: %.*s; if needed, use herald room add NAME LOGIN",
            name, (int)rooms.len, rooms.data);
    if (exchange_try(api, "/v1/apps", "", &response) == EXIT_DONE && add_apps(&apps, response, name) == 0 &&
        apps.len > 0)
        say("these applications admit the members of %s, also its guests: %.*s", name, (int)apps.len,
            apps.data);
    buf_free(&rooms);
    buf_free(&apps);
}
