// `herald group`: manages groups, their members, and which members can post.
//
//   GROUP ──GET──► its UUID     LOGIN ──GET──► a UUID ──PUT, DELETE──► member added or removed
//
// The requests need no idempotency key, because a group is created only if its name does not exist.
#include "cli/args.h"

#include "base/uuid.h"
#include "cli/confirm.h"
#include "cli/manage/pages.h"
#include "cli/manage/retention.h"
#include "render/plain.h"
#include "wire/json_writer.h"
#include "wire/message_change.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define GROUPS "/v1/groups"

struct talk {
    struct api api;
    char uuid[64]; // the group's UUID
    bool is_in;    // the last user that was looked up is a member
};

// A membership change, such as add or mute, to apply to each of several users.
struct deed {
    const char *body; // NULL removes the user from the group
    bool of_members;  // skip non-members, whom the request would add to the group
    const char *words, *json;
};

static enum exits out_of_memory(void) {
    say("out of memory");
    return EXIT_REFUSED;
}

// --- requests ---------------------------------------------------------------------------------------------

// Copies the "uuid" field of the response.
static enum exits take_uuid(struct api *api, const struct ask *ask, char uuid[64]) {
    const struct value *value = api_value(api, ask);
    if (!value) return EXIT_REFUSED;
    return str_copy(value_member_text(value, "uuid"), uuid, 64) && uuid[0] ? EXIT_DONE : EXIT_REFUSED;
}

// Returns 1 if the group exists and 0 if it does not. Prints the cause and returns -1 on failure.
static int find_group(struct talk *talk, const char *name, char uuid[64]) {
    struct ask ask;
    int found = -1;
    if (strcmp(name, GENERAL_ALIAS) == 0) {
        uuid_format(&room_general, uuid);
        return 1;
    }
    api_fill(&talk->api, &ask, "GET", GROUPS "?name=", str_of(name));
    if (api_wait(&talk->api, &ask) && ask.end == ASK_ANSWERED && ask.status == 404)
        found = 0;
    else if (ask.end == ASK_ANSWERED && ask.status == 200)
        found = take_uuid(&talk->api, &ask, uuid) == EXIT_DONE ? 1 : -1;
    else
        (void)refusal_say(&talk->api, &ask);
    ask_fini(&ask);
    return found;
}

static enum exits need_named(struct talk *talk, const char *name, char uuid[64]) {
    int found = find_group(talk, name, uuid);
    if (found == 0) say("group %s does not exist; herald group list shows the groups", name);
    if (found == 0 && name[0] == '@') {
        say("herald group does not manage user rooms; see herald room --help");
        if (subcommand_is(talk->api.args->subcommand, "promote")) say(APPOINT_MODERATOR);
    }
    return found == 1 ? EXIT_DONE : EXIT_REFUSED;
}

static enum exits need_group(struct talk *talk) {
    return need_named(talk, talk->api.args->words[1], talk->uuid);
}

// Sends a request. `body` may be NULL.
static enum exits send(struct talk *talk, const char *method, const char *path, const struct buf *body,
                       struct ask *ask) {
    api_fill(&talk->api, ask, method, path, (struct str){0});
    ask->changes = true;
    if (body) {
        ask->body = buf_str(body);
        ask->type = "Content-Type: application/json";
    }
    return api_ask(&talk->api, ask);
}

static enum exits send_name(struct talk *talk, const char *method, const char *path, const char *name) {
    struct buf body = {0};
    struct ask ask = {0};
    if (buf_append_text(&body, "{\"name\":") || value_write_text(&body, str_of(name)) ||
        buf_append_text(&body, "}"))
        return out_of_memory();
    enum exits outcome = send(talk, method, path, &body, &ask);
    if (outcome == EXIT_DONE) outcome = take_uuid(&talk->api, &ask, talk->uuid);
    ask_fini(&ask);
    buf_free(&body);
    return outcome;
}

// --- output -----------------------------------------------------------------------------------------------

// Prints a result such as "7b: carla is a member", or with --json
// {"group":"7b","login":"carla","member":true}.
static enum exits tell(struct talk *talk, const char *login, const char *words, const char *member) {
    const struct args *args = talk->api.args;
    struct buf line = {0};
    int status;
    if (args->json)
        status =
            buf_append_text(&line, "{\"group\":") || value_write_text(&line, str_of(args->words[1])) ||
            (login && (buf_append_text(&line, ",\"login\":") || value_write_text(&line, str_of(login)))) ||
            buf_printf(&line, ",%s}", member);
    else
        status = plain_append_after(&line, "", str_of(args->words[1])) || buf_append_text(&line, ": ") ||
                 (login && (plain_append(&line, str_of(login)) || buf_append_text(&line, " "))) ||
                 buf_append_text(&line, words);
    bool shown = api_print(&line, status);
    buf_free(&line);
    return shown ? EXIT_DONE : EXIT_REFUSED;
}

// --- actions ----------------------------------------------------------------------------------------------

static int add_row(void *context, struct buf *out, const struct value *thing) {
    const struct talk *talk = context;
    const struct args *args = talk->api.args;
    int status = args->json
                     ? value_write(talk->api.parser, thing, out)
                     : plain_append(out, value_member_text(thing, args->word_count > 1 ? "login" : "name"));
    if (!status && !args->json && value_is_true(value_member(thing, "muted")))
        status = buf_append_text(out, " (muted)");
    if (!status && !args->json && value_is_true(value_member(thing, "moderator")))
        status = buf_append_text(out, " (moderator)");
    return status || buf_append_text(out, "\n") ? -1 : 0;
}

static enum exits list(struct talk *talk) {
    bool members = talk->api.args->word_count > 1;
    char path[160] = GROUPS "?" PAGES_LIMIT;
    if (members && need_group(talk) != EXIT_DONE) return EXIT_REFUSED;
    if (members)
        (void)snprintf(path, sizeof path, GROUPS "/%s/members?%s" PAGES_LIMIT, talk->uuid,
                       args_listed(talk->api.args, CLI_OPTION_online) ? "online=true&" : "");
    const struct pages pages = {.api = &talk->api,
                                .path = path,
                                .things = members ? "members" : "groups",
                                .fd = STDOUT_FILENO,
                                .where = "standard output",
                                .add = add_row,
                                .context = talk};
    return pages_write(&pages);
}

static int note_group(void *context, struct buf *out, const struct value *group) {
    struct talk *talk = context;
    (void)out;
    talk->is_in |= str_equal_text(value_member_text(group, "uuid"), talk->uuid);
    return 0;
}

static enum exits need_member(struct talk *talk, const char *login, const char *uuid) {
    char path[128];
    (void)snprintf(path, sizeof path, "/v1/identities/%s/groups?" PAGES_LIMIT, uuid);
    const struct pages pages = {.api = &talk->api,
                                .path = path,
                                .things = "groups",
                                .fd = STDOUT_FILENO,
                                .where = "standard output",
                                .add = note_group,
                                .context = talk};
    talk->is_in = false;
    enum exits outcome = pages_write(&pages);
    if (outcome != EXIT_DONE || talk->is_in) return outcome;
    say("%s is not a member of %s; herald group list GROUP shows the members", login,
        talk->api.args->words[1]);
    return EXIT_REFUSED;
}

static enum exits change_member(struct talk *talk, const char *login, const struct deed *deed) {
    struct ask ask = {0};
    struct buf body = {0};
    char uuid[64], path[192];
    api_fill(&talk->api, &ask, "GET", "/v1/identities?login=", str_of(login));
    enum exits outcome = api_ask(&talk->api, &ask);
    if (outcome == EXIT_DONE) outcome = take_uuid(&talk->api, &ask, uuid);
    ask_fini(&ask);
    // A moderator's request never adds a member, and everybody is a member of General.
    if (outcome == EXIT_DONE && deed->of_members && talk->api.is_admin &&
        strcmp(talk->api.args->words[1], GENERAL_ALIAS) != 0)
        outcome = need_member(talk, login, uuid);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(path, sizeof path, GROUPS "/%s/members/%s", talk->uuid, uuid);
    if (deed->body && buf_append_text(&body, deed->body)) return out_of_memory();
    outcome = send(talk, deed->body ? "PUT" : "DELETE", path, deed->body ? &body : NULL, &ask);
    ask_fini(&ask);
    buf_free(&body);
    if (outcome != EXIT_DONE) return outcome;
    return tell(talk, login, deed->words, deed->json);
}

// Applies a membership change to each user on the command line, even after the server refuses one. Returns
// the worst exit status.
static enum exits change_members(struct talk *talk, const struct deed *deed) {
    const struct args *args = talk->api.args;
    enum exits worst = EXIT_DONE;
    for (size_t i = 2; i < args->word_count && !talk->api.interrupted; i++) {
        enum exits outcome = change_member(talk, args->words[i], deed);
        if (outcome > worst) worst = outcome;
    }
    return worst;
}

static enum exits add(struct talk *talk) {
    const char *name = talk->api.args->words[1];
    int found = find_group(talk, name, talk->uuid);
    if (found < 0) return EXIT_REFUSED;
    if (found == 0) {
        enum exits outcome = send_name(talk, "POST", GROUPS, name);
        if (outcome == EXIT_DONE) outcome = tell(talk, NULL, say_wording("made", "created"), "\"made\":true");
        if (outcome != EXIT_DONE) return outcome;
    }
    return change_members(talk, &(struct deed){"{}", false, "is a member", "\"member\":true"});
}

static enum exits change_within(struct talk *talk, const struct deed *deed) {
    enum exits outcome = need_group(talk);
    if (outcome == EXIT_DONE && deed->of_members) outcome = api_find_admin(&talk->api, talk->api.args->user);
    return outcome == EXIT_DONE ? change_members(talk, deed) : outcome;
}

static enum exits take_out(struct talk *talk) {
    const char *words = say_wording("is no member any more", "is no longer a member");
    return change_within(talk, &(struct deed){NULL, false, words, "\"member\":false"});
}

static enum exits mute(struct talk *talk) {
    return change_within(talk, &(struct deed){"{\"muted\":true}", true, "is muted", "\"muted\":true"});
}

static enum exits unmute(struct talk *talk) {
    return change_within(talk, &(struct deed){"{\"muted\":false}", true, "is not muted", "\"muted\":false"});
}

static enum exits promote(struct talk *talk) {
    return change_within(
        talk, &(struct deed){"{\"moderator\":true}", true, "is a moderator", "\"moderator\":true"});
}

static enum exits demote(struct talk *talk) {
    return change_within(
        talk, &(struct deed){"{\"moderator\":false}", true, "is not a moderator", "\"moderator\":false"});
}

static enum exits print_options(struct talk *talk, const struct value *group) {
    struct buf line = {0};
    struct str age = value_member_text(group, "max_age");
    if (group == NULL) return EXIT_REFUSED;
    if (value_member(group, "history") == NULL) {
        say("this server does not store room messages; upgrade heraldd");
        return EXIT_REFUSED;
    }
    int status = talk->api.args->json
                     ? value_write(talk->api.parser, group, &line)
                     : plain_append(&line, value_member_text(group, "name")) ||
                           buf_printf(&line, ": history %s",
                                      value_is_true(value_member(group, "history")) ? "yes" : "no") ||
                           plain_append_after(&line, ", past ", value_member_text(group, "past")) ||
                           plain_append_after(&line, ", max age ", age.len > 0 ? age : STR("default"));
    bool shown = api_print(&line, status);
    buf_free(&line);
    return shown ? EXIT_DONE : EXIT_REFUSED;
}

// Changes the room options that were given, if any, and prints all of them.
static enum exits options(struct talk *talk) {
    const struct args *args = talk->api.args;
    const char *history = args_listed(args, CLI_OPTION_keep_history),
               *past = args_listed(args, CLI_OPTION_past), *age = args_listed(args, CLI_OPTION_max_age);
    struct ask ask = {0};
    struct buf body = {0};
    char path[128];
    if (history != NULL && strcmp(history, "yes") != 0 && strcmp(history, "no") != 0) {
        say("--history: must be yes or no");
        return EXIT_USAGE;
    }
    enum exits outcome = need_group(talk);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(path, sizeof path, GROUPS "/%s", talk->uuid);
    if (age != NULL && !retention_confirm_room(&talk->api, args->words[1], path, age)) return EXIT_REFUSED;
    struct json_writer json = json_begin(&body);
    if (history != NULL) json_put_bool(&json, "history", strcmp(history, "yes") == 0);
    if (past != NULL) json_put_text(&json, "past", past);
    if (age != NULL) json_put_text(&json, "max_age", strcmp(age, "default") == 0 ? NULL : age);
    if (json_end(&json) != 0) {
        outcome = out_of_memory();
    } else if (args->listed_count > 0) {
        outcome = send(talk, "PATCH", path, &body, &ask);
    } else {
        api_fill(&talk->api, &ask, "GET", path, (struct str){0});
        outcome = api_ask(&talk->api, &ask);
    }
    if (outcome == EXIT_DONE) outcome = print_options(talk, api_value(&talk->api, &ask));
    ask_fini(&ask);
    buf_free(&body);
    return outcome;
}

// Prints who can post in the group's room. Posting can be limited to the members of a second group (the
// "speakers"), which may have been deleted or may be hidden from this user.
static enum exits tell_speakers(struct talk *talk, const struct ask *group) {
    struct ask ask = {0};
    struct buf words = {0};
    char uuid[64] = "", json[96];
    const struct value *value = api_value(&talk->api, group);
    if (!value) return EXIT_REFUSED;
    struct uuid parsed;
    if (!uuid_parse(value_member_text(value, "speakers"), &parsed))
        return tell(talk, NULL, say_wording("all members speak", "all members can post"),
                    "\"speakers\":null");
    uuid_format(&parsed, uuid);
    (void)snprintf(json, sizeof json, "\"speakers\":\"%s\"", uuid);
    api_fill(&talk->api, &ask, "GET", GROUPS "/", str_of(uuid));
    enum exits outcome = EXIT_REFUSED;
    if (!api_wait(&talk->api, &ask) || ask.end != ASK_ANSWERED || (ask.status != 200 && ask.status != 404)) {
        outcome = refusal_say(&talk->api, &ask);
    } else if (ask.status == 404) {
        outcome =
            tell(talk, NULL, "only members of a group that is deleted or hidden from you can post", json);
    } else {
        struct str name = value_member_text(api_value(&talk->api, &ask), "name");
        const char *before =
            say_wording("only those speak who are also in ", "posting is limited to members of ");
        bool failed = plain_append_after(&words, before, name) || buf_append(&words, "", 1);
        if (name.len > 0) outcome = failed ? out_of_memory() : tell(talk, NULL, words.data, json);
    }
    ask_fini(&ask);
    buf_free(&words);
    return outcome;
}

static enum exits speakers(struct talk *talk) {
    const struct args *args = talk->api.args;
    struct ask ask = {0};
    struct buf body = {0};
    char path[128], uuid[64] = "";
    enum exits outcome = need_group(talk);
    if (outcome == EXIT_DONE && args->word_count > 2 && args->words[2][0])
        outcome = need_named(talk, args->words[2], uuid);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(path, sizeof path, GROUPS "/%s", talk->uuid);
    if (args->word_count == 2) {
        api_fill(&talk->api, &ask, "GET", path, (struct str){0});
        outcome = api_ask(&talk->api, &ask);
    } else {
        int status = uuid[0] ? buf_printf(&body, "{\"speakers\":\"%s\"}", uuid)
                             : buf_append_text(&body, "{\"speakers\":null}");
        outcome = status ? out_of_memory() : send(talk, "PATCH", path, &body, &ask);
    }
    if (outcome == EXIT_DONE) outcome = tell_speakers(talk, &ask);
    ask_fini(&ask);
    buf_free(&body);
    return outcome;
}

static enum exits rename_it(struct talk *talk) {
    char path[128];
    enum exits outcome = need_group(talk);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(path, sizeof path, GROUPS "/%s", talk->uuid);
    outcome = send_name(talk, "PATCH", path, talk->api.args->words[2]);
    return outcome == EXIT_DONE ? tell(talk, NULL, "renamed", "\"renamed\":true") : outcome;
}

// Returns NULL, and prints nothing, if the client may not read the path.
static const struct value *read_quietly(struct api *api, const char *path, struct ask *ask) {
    struct err err;
    api_fill(api, ask, "GET", path, (struct str){0});
    bool found = api_wait(api, ask) && ask->end == ASK_ANSWERED && ask->status == 200;
    return found ? value_read(api->parser, buf_str(&ask->answer), &err) : NULL;
}

// Names the applications that have no other group than the one at `path`.
static void warn_of_applications(struct api *api, const char *path) {
    struct ask ask;
    char name[LOGIN_MAX_BYTES + 1];
    bool named = str_copy(value_member_text(read_quietly(api, path, &ask), "name"), name, sizeof name);
    ask_fini(&ask);
    if (!named || api->interrupted) return;
    struct value_walk apps = value_walk(value_member(read_quietly(api, "/v1/apps", &ask), "apps"));
    for (const struct value *app; (app = value_next(&apps)) != NULL;) {
        struct value_walk groups = value_walk(value_member(app, "groups"));
        struct str id = value_member_text(app, "name");
        if (str_equal_text(value_text(value_next(&groups)), name) && value_next(&groups) == NULL)
            say("warning: %s is the only group of the application %.*s, so deleting it locks out all users; "
                "choose another group with: herald app modify %.*s --group GROUP",
                name, (int)id.len, id.ptr, (int)id.len, id.ptr);
    }
    ask_fini(&ask);
}

static enum exits delete_it(struct talk *talk) {
    struct ask ask = {0};
    char path[128];
    enum exits outcome = need_group(talk);
    if (outcome != EXIT_DONE) return outcome;
    (void)snprintf(path, sizeof path, GROUPS "/%s", talk->uuid);
    warn_of_applications(&talk->api, path);
    if (talk->api.interrupted ||
        !confirm(talk->api.args, talk->api.signals,
                 "this permanently deletes the group %s and all messages of its room",
                 talk->api.args->words[1]))
        return EXIT_REFUSED;
    outcome = send(talk, "DELETE", path, NULL, &ask);
    ask_fini(&ask);
    return outcome == EXIT_DONE ? tell(talk, NULL, "deleted", "\"deleted\":true") : outcome;
}

static const struct action {
    const char *word;
    enum exits (*run)(struct talk *talk);
} actions[] = {
    {"list", list},        {"add", add},       {"remove", take_out}, {"rename", rename_it},
    {"delete", delete_it}, {"mute", mute},     {"unmute", unmute},   {"speakers", speakers},
    {"promote", promote},  {"demote", demote}, {"options", options},
};

enum exits group_run(struct args *args) {
    struct talk talk = {0};
    enum exits outcome;
    const struct action *action = actions;
    while (!subcommand_is(args->subcommand, action->word)) action++;
    if (args_listed(args, CLI_OPTION_online) && args->word_count == 1) {
        say("--online: needs a group; use: herald group list GROUP --online");
        return EXIT_USAGE;
    }
    if (!api_open(&talk.api, args, &outcome)) return outcome;
    outcome = api_identify(&talk.api, args->user, true) ? action->run(&talk) : EXIT_USAGE;
    api_close(&talk.api);
    return outcome;
}
