// Exports and imports muted members, moderators, room options, speakers and empty groups. See group_settings.h.
#include "cli/manage/group_settings.h"

#include "base/clock.h"
#include "base/quantity.h"
#include "base/uuid.h"
#include "cli/connect/pages.h"
#include "cli/manage/retention.h"
#include "wire/change.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define GROUPS "/v1/groups"

// Sends a request and waits. Returns the status, or 0 if no server responded. An empty body is not sent.
static unsigned request(struct api *api, struct ask *ask, const char *method, const char *path,
                        struct str tail, struct str body) {
    ask_fini(ask);
    api_fill(api, ask, method, path, tail);
    ask->patient = true;
    ask->body = body;
    ask->changes = body.len > 0;
    if (body.len > 0) ask->type = "Content-Type: application/json";
    return api_wait(api, ask) && ask->end == ASK_ANSWERED ? ask->status : 0;
}

static unsigned get(struct api *api, struct ask *ask, const char *path, struct str tail) {
    return request(api, ask, "GET", path, tail, (struct str){0});
}

bool group_settings_may_exist(struct api *api) {
    struct ask ask = {0};
    bool none = get(api, &ask, GROUPS "?limit=1", (struct str){0}) == 200 &&
                value_count(value_member(api_value(api, &ask), "groups")) == 0;
    ask_fini(&ask);
    return !none;
}

// --- export ---------------------------------------------------------------------------------------------

struct group_entry {
    char uuid[UUID_TEXT_SIZE], speakers[UUID_TEXT_SIZE]; // `speakers`: group that may post; "" for all
    char name[sizeof((struct login *)0)->name];
    char options[96]; // the JSON fields of the room options that differ from the defaults
    bool empty;
};

// Reads `history`, `past` and `max_age` from a JSON object. Returns false if `max_age` is not a duration.
static bool take_options(const struct value *object, struct group_entry *group) {
    const struct value *history = value_member(object, "history");
    struct str age = value_member_text(object, "max_age");
    char spelling[QUANTITY_TEXT_SIZE];
    uint64_t ms;
    bool live_only = value_kind(history) == VALUE_BOOL && !value_is_true(history);
    bool past_all = str_equal_text(value_member_text(object, "past"), "all");
    if (age.len > 0 && (age.len > 24 || !quantity_parse_duration(age, &ms))) return false;
    int len = snprintf(group->options, sizeof group->options, "%s%s", live_only ? ",\"history\":false" : "",
                       past_all ? ",\"past\":\"all\"" : "");
    if (age.len > 0)
        (void)snprintf(group->options + len, sizeof group->options - (size_t)len, ",\"max_age\":\"%s\"",
                       quantity_spell_duration(ms, spelling));
    return true;
}

static int add_entry(void *context, struct buf *out, const struct value *group) {
    struct group_entry entry = {.empty = str_equal_text(value_member_text(group, "members"), "0")};
    (void)out;
    str_copy(value_member_text(group, "uuid"), entry.uuid, sizeof entry.uuid);
    str_copy(value_member_text(group, "speakers"), entry.speakers, sizeof entry.speakers);
    str_copy(value_member_text(group, "name"), entry.name, sizeof entry.name);
    (void)take_options(group, &entry);
    return buf_append(context, &entry, sizeof entry);
}

// Appends one group_settings line to the export.
static int add_line(struct buf *out, const struct group_entry *group, const char *field, struct str value) {
    return buf_append_text(out, "{\"group_settings\":") || value_write_text(out, str_of(group->name)) ||
           buf_printf(out, ",\"%s\":", field) || value_write_text(out, value) || buf_append_text(out, "}\n");
}

static int add_options(struct buf *out, const struct group_entry *group) {
    return buf_append_text(out, "{\"group_settings\":") || value_write_text(out, str_of(group->name)) ||
           buf_printf(out, "%s}\n", group->options);
}

static int add_flags(void *context, struct buf *out, const struct value *member) {
    struct str login = value_member_text(member, "login");
    return (value_is_true(value_member(member, "muted")) && add_line(out, context, "muted", login)) ||
           (value_is_true(value_member(member, "moderator")) && add_line(out, context, "moderator", login));
}

static const char *name_of(const struct buf *entries, const char *uuid) {
    const struct group_entry *all = (const void *)entries->data;
    for (size_t i = 0; i < entries->len / sizeof *all; i++)
        if (strcmp(all[i].uuid, uuid) == 0) return all[i].name;
    return "";
}

static enum exits export_group(struct api *api, int fd, const struct buf *entries,
                               struct group_entry *group) {
    struct buf line = {0};
    char path[128];
    int status = 0;
    if (group->speakers[0])
        status = add_line(&line, group, "speakers", str_of(name_of(entries, group->speakers)));
    if (!status && (group->options[0] || (group->empty && !group->speakers[0])))
        status = add_options(&line, group);
    if (status || say_raw(fd, buf_str(&line))) {
        say("cannot write the settings of the groups: %s", strerror(status ? ENOMEM : errno));
        buf_free(&line);
        return EXIT_REFUSED;
    }
    buf_free(&line);
    (void)snprintf(path, sizeof path, GROUPS "/%s/members?" PAGES_LIMIT, group->uuid);
    const struct pages pages = {.api = api,
                                .path = path,
                                .things = "members",
                                .fd = fd,
                                .where = "the file",
                                .patient = true,
                                .add = add_flags,
                                .context = group};
    return group->empty ? EXIT_DONE : pages_write(&pages);
}

enum exits group_settings_export(struct api *api, int fd) {
    struct buf entries = {0};
    const struct pages pages = {.api = api,
                                .path = GROUPS "?" PAGES_LIMIT,
                                .things = "groups",
                                .fd = fd,
                                .where = "the file",
                                .patient = true,
                                .add = add_entry,
                                .context = &entries};
    enum exits outcome = pages_write(&pages);
    struct group_entry *all = (void *)entries.data;
    for (size_t i = 0; outcome == EXIT_DONE && i < entries.len / sizeof *all; i++)
        outcome = export_group(api, fd, &entries, &all[i]);
    buf_free(&entries);
    return outcome;
}

// --- import ---------------------------------------------------------------------------------------------

struct applying {
    struct api *api;
    uint64_t line;
    struct ask ask;
    struct buf body;
};

static enum exits refuse(const struct applying *applying, const char *why) {
    say("line %" PRIu64 ": %s", applying->line, why);
    return EXIT_REFUSED;
}

static enum exits settle(struct applying *applying, unsigned status) {
    struct buf words = {0};
    if (status >= 200 && status < 300) return EXIT_DONE;
    if (status == 0 || status >= 500) return refusal_say(applying->api, &applying->ask);
    enum exits outcome = refuse(applying, refusal_words(applying->api->parser, &applying->ask, &words));
    buf_free(&words);
    return outcome;
}

// Sends a request whose body is a JSON object with one text field.
static enum exits send_field(struct applying *applying, const char *method, const char *path,
                             const char *field, const char *value) {
    struct buf *body = &applying->body;
    buf_truncate(body, 0);
    if (buf_printf(body, "{\"%s\":", field) || value_write_text(body, str_of(value)) ||
        buf_append_text(body, "}"))
        return refuse(applying, "out of memory");
    return settle(applying,
                  request(applying->api, &applying->ask, method, path, (struct str){0}, buf_str(body)));
}

static enum exits find_or_create(struct applying *applying, const char *name, struct group_entry *group) {
    unsigned status = get(applying->api, &applying->ask, GROUPS "?name=", str_of(name));
    enum exits outcome =
        status == 404 ? send_field(applying, "POST", GROUPS, "name", name) : settle(applying, status);
    if (outcome != EXIT_DONE) return outcome;
    const struct value *value = api_value(applying->api, &applying->ask);
    str_copy(value_member_text(value, "uuid"), group->uuid, sizeof group->uuid);
    str_copy(value_member_text(value, "speakers"), group->speakers, sizeof group->speakers);
    (void)take_options(value, group);
    return value ? EXIT_DONE : EXIT_REFUSED;
}

// Limits posting in `group` to the members of the group `name`. An empty `name` stands for a deleted group. A
// newly generated UUID is then used, so that no member may post.
static enum exits set_speakers(struct applying *applying, const struct group_entry *group, const char *name) {
    struct group_entry speakers = {0};
    struct uuid nobody;
    char path[128];
    if (!name[0] && group->speakers[0] &&
        get(applying->api, &applying->ask, GROUPS "/", str_of(group->speakers)) == 404)
        return EXIT_DONE;
    uuid_timed(&nobody, clock_wall_ms());
    uuid_format(&nobody, speakers.uuid);
    enum exits outcome = name[0] ? find_or_create(applying, name, &speakers) : EXIT_DONE;
    if (outcome != EXIT_DONE || strcmp(group->speakers, speakers.uuid) == 0) return outcome;
    if (group->speakers[0] && !applying->api->args->update)
        return refuse(applying, "the group already has other speakers; --update replaces them");
    (void)snprintf(path, sizeof path, GROUPS "/%s", group->uuid);
    return send_field(applying, "PATCH", path, "speakers", speakers.uuid);
}

static enum exits set_options(struct applying *applying, const struct group_entry *group,
                              const char *options) {
    char path[128], body[sizeof group->options + 2];
    if (strcmp(group->options, options) == 0) return EXIT_DONE;
    if (group->options[0] && !applying->api->args->update)
        return refuse(applying, "the group already has other room options; --update sets those of the file");
    (void)snprintf(path, sizeof path, GROUPS "/%s", group->uuid);
    (void)snprintf(body, sizeof body, "{%s}", options + 1); // Skip the leading comma.
    return settle(applying,
                  request(applying->api, &applying->ask, "PATCH", path, (struct str){0}, str_of(body)));
}

static bool is_in(const struct value *identity, const struct login *group) {
    struct value_walk walk = value_walk(value_member(identity, "groups"));
    const struct value *name;
    struct login held;
    while ((name = value_next(&walk)))
        if (group_name_parse(value_text(name), &held, NULL) == 0 && strcmp(held.fold, group->fold) == 0)
            return true;
    return false;
}

// Sets the flag "muted" or "moderator" only for a member, because the request would also add the user to the
// group.
static enum exits set_flag(struct applying *applying, const struct group_entry *group,
                           const struct login *name, const char *flag, const char *login) {
    char path[128], text[64], uuid[UUID_TEXT_SIZE] = "";
    unsigned status = get(applying->api, &applying->ask, "/v1/identities?groups=true&login=", str_of(login));
    if (status != 200) return settle(applying, status);
    const struct value *identity = api_value(applying->api, &applying->ask);
    (void)snprintf(text, sizeof text, "the %s is not a member of the group",
                   strcmp(flag, "muted") == 0 ? "muted user" : flag);
    if (!is_in(identity, name)) return refuse(applying, text);
    str_copy(value_member_text(identity, "uuid"), uuid, sizeof uuid);
    (void)snprintf(path, sizeof path, GROUPS "/%s/members/%s", group->uuid, uuid);
    (void)snprintf(text, sizeof text, "{\"%s\":true}", flag);
    return settle(applying,
                  request(applying->api, &applying->ask, "PUT", path, (struct str){0}, str_of(text)));
}

// Asks the server whether the line would make a self-registered account a moderator. The preview refuses every line of
// group settings, so only the code of the refusal matters.
static enum exits check_moderator(struct applying *applying, struct str line) {
    struct ask *ask = &applying->ask;
    struct api *api = applying->api;
    api_fill(api, ask, "POST", "/v1/import?preview=true&file=line.jsonl", (struct str){0});
    ask->patient = true;
    ask->type = "Content-Type: application/octet-stream";
    ask->body = line;
    unsigned status = api_wait(api, ask) && ask->end == ASK_ANSWERED ? ask->status : 0;
    if (status != 200) return settle(applying, status);
    struct value_walk walk = value_walk(value_member(api_value(api, ask), "lines"));
    const struct value *refusal = value_next(&walk);
    if (!str_equal_text(value_member_text(refusal, "code"), "self_registered")) return EXIT_DONE;
    return refuse(applying,
                  "this account is self-registered, or its user has chosen this login, and it would become a "
                  "moderator; if it belongs to the right person, add --allow-self-registered, or else rename "
                  "or delete it");
}

static enum exits check_age(struct applying *applying, const char *name, const char *age) {
    char why[RETENTION_WHY_SIZE];
    struct ask ask;
    api_fill(applying->api, &ask, "GET", RETENTION_PATH, STR(""));
    retention_query_room(&ask, name, age);
    (void)api_wait(applying->api, &ask);
    bool refuses = retention_refuses(applying->api, &ask, "group options GROUP --max-age", why);
    ask_fini(&ask);
    return refuses ? refuse(applying, why) : EXIT_DONE;
}

enum exits group_settings_import(struct api *api, uint64_t line, struct str text) {
    struct applying applying = {.api = api, .line = line};
    struct group_entry group = {0}, wanted = {0};
    struct login name, speakers = {0}, flagged = {0};
    struct err err;
    const struct value *object = value_read(api->parser, text, &err);
    const char *flag = value_member(object, "moderator") ? "moderator" : "muted";
    const struct value *restricted = value_member(object, "speakers"), *member = value_member(object, flag);
    if (!api->is_admin) return refuse(&applying, "only an admin can import the settings of a group");
    if (restricted && value_kind(restricted) != VALUE_TEXT)
        return refuse(&applying, "speakers must be a group's name");
    if (group_name_parse(value_member_text(object, "group_settings"), &name, &err) != 0 ||
        (value_text(restricted).len > 0 && group_name_parse(value_text(restricted), &speakers, &err) != 0) ||
        (member && login_parse(value_text(member), &flagged, &err) != 0))
        return refuse(&applying, err.text);
    char age[32];
    (void)str_copy(value_member_text(object, "max_age"), age, sizeof age);
    if (!take_options(object, &wanted)) {
        (void)err_set(&err, ERR_INVALID, "max_age must be a duration such as 90d%s",
                      quantity_duration_hint(value_member_text(object, "max_age")));
        return refuse(&applying, err.text);
    }
    bool restricts = restricted != NULL; // Read now: later requests reuse the parser.
    bool guarded = strcmp(flag, "moderator") == 0 && !api->args->allow_self_registered;
    enum exits outcome = guarded ? check_moderator(&applying, text) : EXIT_DONE;
    if (outcome == EXIT_DONE && age[0]) outcome = check_age(&applying, name.name, age);
    if (outcome != EXIT_DONE || api->args->dry_run) {
        ask_fini(&applying.ask);
        return outcome;
    }
    outcome = find_or_create(&applying, name.name, &group);
    if (outcome == EXIT_DONE && restricts) outcome = set_speakers(&applying, &group, speakers.name);
    if (outcome == EXIT_DONE && wanted.options[0]) outcome = set_options(&applying, &group, wanted.options);
    if (outcome == EXIT_DONE && flagged.name[0])
        outcome = set_flag(&applying, &group, &name, flag, flagged.name);
    ask_fini(&applying.ask);
    buf_free(&applying.body);
    return outcome;
}
