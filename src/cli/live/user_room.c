// `herald room`: creates, lists, joins and leaves user rooms, and adds members to them.
#include "cli/live/room_messages.h"
#include "cli/manage/pages.h"
#include "cli/manage/server_features.h"
#include "render/plain.h"
#include "wire/change.h"
#include "wire/json_writer.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define ROOMS "/v1/rooms"

struct room_command {
    struct api api;
    struct login name; // the argument NAME without its "@"
    char uuid[UUID_TEXT_SIZE];
    bool all; // Lists include every private room, which only admins may request.
};

static enum exits out_of_memory(void) {
    say("out of memory");
    return EXIT_REFUSED;
}

// Prints the line unless `status` reports that it could not be built, and frees it.
static enum exits print_line(struct buf *line, int status) {
    bool shown = api_print(line, status);
    buf_free(line);
    return shown ? EXIT_DONE : EXIT_REFUSED;
}

// --- create and list --------------------------------------------------------------------------------------

static enum exits print_created(struct api *api, const struct value *room) {
    struct buf line = {0};
    if (room == NULL) return EXIT_REFUSED;
    if (!value_is_true(value_member(room, "joined"))) {
        say("the room has no members and no moderator, because an admin token cannot join it; add a member "
            "with "
            "herald room add NAME LOGIN");
        say(APPOINT_MODERATOR);
    }
    return print_line(&line, api->args->json ? value_write(api->parser, room, &line)
                                             : plain_append(&line, value_member_text(room, "to")) ||
                                                   buf_append_text(&line, ": created"));
}

static enum exits create(struct room_command *command) {
    struct api *api = &command->api;
    struct buf body = {0};
    struct intent intent;
    struct ask ask;
    struct json_writer json = json_begin(&body);
    json_put_text(&json, "name", command->name.name);
    json_put_bool(&json, "private", args_listed(api->args, CLI_OPTION_private_room) != NULL);
    if (json_end(&json) != 0) {
        buf_free(&body);
        return out_of_memory();
    }
    intent_begin(&intent, buf_str(&body));
    api_fill(api, &ask, "POST", ROOMS, STR(""));
    ask.body = buf_str(&body);
    ask.type = "Content-Type: application/json";
    enum exits outcome = api_change(api, &ask, &intent, STR(""));
    if (outcome == EXIT_DONE) outcome = print_created(api, api_value(api, &ask));
    ask_fini(&ask);
    buf_free(&body);
    return outcome;
}

// Appends a row such as "@lunch: 3 members, private, joined - Where do we eat?".
static int add_row(void *context, struct buf *out, const struct value *room) {
    static const char *const flags[] = {"private", "archived", "joined"};
    const struct room_command *command = context;
    struct str members = value_member_text(room, "members"), topic = value_member_text(room, "topic");
    if (command->api.args->json)
        return value_write(command->api.parser, room, out) || buf_append_text(out, "\n");
    int status = plain_append(out, value_member_text(room, "to")) || plain_append_after(out, ": ", members) ||
                 buf_append_text(out, str_equal_text(members, "1") ? " member" : " members");
    for (size_t i = 0; i < sizeof flags / sizeof *flags && status == 0; i++)
        if (value_is_true(value_member(room, flags[i]))) status = buf_printf(out, ", %s", flags[i]);
    return status || (topic.len > 0 && plain_append_after(out, " - ", topic)) || buf_append_text(out, "\n");
}

// Sets command->all if the credentials have an admin's rights. The account's flag does not prove that, because the
// server may require a second factor, and a token may have scopes. So this function tries a route for admins.
static enum exits find_rights(struct room_command *command) {
    struct api *api = &command->api;
    struct ask ask;
    enum exits outcome = api_find_admin(api, api->args->user);
    if (outcome != EXIT_DONE || !api->is_admin || api->is_access_token) return outcome;
    api_fill(api, &ask, "GET", "/v1/room-names?limit=1", STR(""));
    (void)api_wait(api, &ask);
    command->all = ask.end == ASK_ANSWERED && ask.status == 200;
    if (ask.end != ASK_ANSWERED || (!command->all && ask.status != 403)) outcome = refusal_say(api, &ask);
    ask_fini(&ask);
    return outcome;
}

// Calls `add` for each room whose name matches `search`, or for every room if `search` is NULL.
static enum exits each_room(struct room_command *command, const char *search,
                            int (*add)(void *context, struct buf *out, const struct value *room)) {
    char path[sizeof ROOMS "?" PAGES_LIMIT "&all=true&q="];
    (void)snprintf(path, sizeof path, ROOMS "?" PAGES_LIMIT "%s%s", command->all ? "&all=true" : "",
                   search != NULL ? "&q=" : "");
    return pages_write(&(struct pages){.api = &command->api,
                                       .path = path,
                                       .tail = str_of(search),
                                       .things = "rooms",
                                       .fd = STDOUT_FILENO,
                                       .where = "standard output",
                                       .add = add,
                                       .context = command});
}

static enum exits list(struct room_command *command) {
    enum exits outcome = find_rights(command);
    return outcome == EXIT_DONE ? each_room(command, NULL, add_row) : outcome;
}

// --- members ----------------------------------------------------------------------------------------------

static int note_match(void *context, struct buf *out, const struct value *room) {
    struct room_command *command = context;
    struct login name;
    (void)out;
    if (group_name_parse(value_member_text(room, "name"), &name, NULL) == 0 &&
        strcmp(name.fold, command->name.fold) == 0)
        (void)str_copy(value_member_text(room, "uuid"), command->uuid, sizeof command->uuid);
    return 0;
}

static enum exits find_room(struct room_command *command) {
    const char *typed = command->api.args->words[1];
    struct uuid uuid;
    if (uuid_parse(str_of(typed), &uuid)) {
        uuid_format(&uuid, command->uuid);
        return EXIT_DONE;
    }
    enum exits outcome = each_room(command, command->name.name, note_match);
    // The audit log records each search among all rooms, so that search comes last.
    if (outcome == EXIT_DONE && command->uuid[0] == '\0') outcome = find_rights(command);
    if (command->all) outcome = each_room(command, command->name.name, note_match);
    if (outcome != EXIT_DONE || command->uuid[0] != '\0') return outcome;
    say("there is no room @%s, or it is private; herald room list shows the rooms", command->name.name);
    return EXIT_REFUSED;
}

// Finds the UUID of the user who runs the command.
static enum exits find_self(struct api *api, char uuid[UUID_TEXT_SIZE]) {
    struct ask ask;
    if (!api->is_token) return api_find_uuid(api, api->args->user, uuid);
    if (!api->is_access_token) {
        say("an admin token is not a member of rooms; add --user LOGIN, or use a user's access token");
        return EXIT_USAGE;
    }
    api_fill(api, &ask, "GET", "/oauth/userinfo", STR(""));
    enum exits outcome = api_ask(api, &ask);
    const struct value *claims = outcome == EXIT_DONE ? api_value(api, &ask) : NULL;
    bool found = claims != NULL && str_copy(value_member_text(claims, "sub"), uuid, UUID_TEXT_SIZE);
    ask_fini(&ask);
    return outcome == EXIT_DONE && !found ? EXIT_REFUSED : outcome;
}

// Prints a result such as "@lunch: joined" or "@lunch: bob is a member".
static enum exits print_membership(struct room_command *command, const char *login, const char *user,
                                   bool joined) {
    struct buf line = {0};
    if (command->api.args->json) {
        struct json_writer json = json_begin(&line);
        json_put_text(&json, "room", command->uuid);
        json_put_text(&json, "user", user);
        json_put_bool(&json, "joined", joined);
        return print_line(&line, json_end(&json));
    }
    bool is_uuid = strcasecmp(command->api.args->words[1], command->uuid) == 0;
    int status = plain_append_after(&line, is_uuid ? "" : "@", str_of(command->name.name));
    if (login == NULL)
        return print_line(&line, status || buf_printf(&line, ": %s", joined ? "joined" : "left"));
    return print_line(&line, status || plain_append_after(&line, ": ", str_of(login)) ||
                                 buf_append_text(&line, " is a member"));
}

static bool lacks_member(struct api *api, const struct ask *ask) {
    return ask->end == ASK_ANSWERED && ask->status == 404 &&
           str_equal_text(value_member_text(api_value(api, ask), "code"), "identity_absent");
}

// A NULL `login` stands for the user who runs the command. Repeating the request is harmless, so it needs no key.
static enum exits set_membership(struct room_command *command, const char *login, bool joined) {
    struct api *api = &command->api;
    struct ask ask;
    char user[UUID_TEXT_SIZE], path[sizeof ROOMS "//members/" + UUID_TEXT_SIZE];
    enum exits outcome = find_room(command);
    if (outcome == EXIT_DONE)
        outcome = login != NULL ? api_find_uuid(api, login, user) : find_self(api, user);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(path, sizeof path, ROOMS "/%s/members/", command->uuid);
    api_fill(api, &ask, joined ? "PUT" : "DELETE", path, str_of(user));
    ask.changes = true;
    (void)api_wait(api, &ask);
    if (!joined && lacks_member(api, &ask)) {
        say("you are not a member of this room; herald room list marks your rooms as joined");
        outcome = EXIT_REFUSED;
    } else if (ask.end != ASK_ANSWERED || ask.status / 100 != 2) {
        outcome = refusal_say(api, &ask);
    }
    ask_fini(&ask);
    return outcome == EXIT_DONE ? print_membership(command, login, user, joined) : outcome;
}

static enum exits join(struct room_command *command) {
    return set_membership(command, NULL, true);
}

static enum exits leave(struct room_command *command) {
    return set_membership(command, NULL, false);
}

static enum exits add_member(struct room_command *command) {
    return set_membership(command, command->api.args->words[2], true);
}

// --- the command ------------------------------------------------------------------------------------------

static const struct room_action {
    const char *word;
    enum exits (*run)(struct room_command *command);
} actions[] = {{"create", create}, {"list", list}, {"join", join}, {"leave", leave}, {"add", add_member}};

static bool read_name(const char *typed, struct login *name) {
    struct err err;
    if (group_name_parse(str_of(typed + (typed[0] == '@')), name, &err) == 0) return true;
    say("NAME: %s; use a room's name, such as lunch", err.text);
    return false;
}

enum exits user_room_run(struct args *args) {
    struct room_command command = {0};
    const struct room_action *action = actions;
    enum exits outcome;
    while (!subcommand_is(args->subcommand, action->word)) action++;
    if (args->word_count > 1 && !read_name(args->words[1], &command.name)) return EXIT_USAGE;
    if (!message_api_open(&command.api, args, &outcome)) return outcome;
    outcome = server_features_require(&command.api, "rooms", "user rooms");
    if (outcome == EXIT_DONE) outcome = action->run(&command);
    api_close(&command.api);
    return outcome;
}
