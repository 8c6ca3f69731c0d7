// Retention limits in words. See retention.h.
#include "cli/manage/retention.h"

#include "base/size_text.h"
#include "cli/confirm.h"
#include "wire/message_change.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WORDS_SIZE 48

// The response of GET /v1/retention. A limit of UINT64_MAX means none.
struct retention_preview {
    unsigned status; // See final_status.
    bool lowers;
    uint64_t present, proposed, messages, files;
};

struct unit {
    const char *name;
    uint64_t factor;
};

// Uses the largest unit that divides the limit, so that the words are exact.
static const char *in_words(const struct known_setting *setting, uint64_t limit, char words[WORDS_SIZE]) {
    static const struct unit ages[] = {
        {"day", 86400000}, {"hour", 3600000}, {"minute", 60000}, {"second", 1000}, {"millisecond", 1}};
    if (limit == UINT64_MAX) return "unlimited";
    if (setting->type != KNOWN_AGE) return size_text_exact(limit, words);
    const struct unit *unit = ages;
    while (limit % unit->factor != 0) unit++;
    (void)snprintf(words, WORDS_SIZE, "%" PRIu64 " %s%s", limit / unit->factor, unit->name,
                   limit != unit->factor ? "s" : "");
    return words;
}

static bool is_of_files(const struct known_setting *setting) {
    return strcmp(setting->key, "herald.files.age") == 0;
}

void retention_say(const struct known_setting *setting, struct str stored) {
    char words[WORDS_SIZE];
    uint64_t limit = known_setting_limit(setting, stored);
    if (is_of_files(setting) && limit == UINT64_MAX)
        say("files are kept as long as their messages");
    else if (is_of_files(setting))
        say("files are deleted after %s, and their messages stay", in_words(setting, limit, words));
    else if (setting->type != KNOWN_AGE && limit == UINT64_MAX)
        say("the history has no size limit, and each account can store 1 GiB of messages");
    else if (setting->type != KNOWN_AGE)
        say("room messages are kept until the history reaches %s", in_words(setting, limit, words));
    else if (limit == UINT64_MAX)
        say("room messages have no age limit, unless their room has its own max_age");
    else
        say("room messages are deleted after %s, unless their room has its own max_age",
            in_words(setting, limit, words));
}

// Returns 0 without a response, or if the change could still succeed after this error. A proxy's error has no code.
static unsigned final_status(struct api *api, const struct ask *ask) {
    return ask->end != ASK_ANSWERED || ask->status == 429 || api_has_code(api, ask, "") ? 0 : ask->status;
}

// Returns false if the response has no count.
static bool read_preview(struct api *api, const struct ask *ask, struct retention_preview *preview) {
    unsigned status = final_status(api, ask);
    const struct value *counts = status == 200 ? api_value(api, ask) : NULL;
    *preview = (struct retention_preview){.status = status,
                                          .lowers = value_is_true(value_member(counts, "lowers")),
                                          .present = UINT64_MAX,
                                          .proposed = UINT64_MAX};
    (void)text_parse_u64(value_member_text(counts, "present"), &preview->present);
    (void)text_parse_u64(value_member_text(counts, "proposed"), &preview->proposed);
    return text_parse_u64(value_member_text(counts, "messages"), &preview->messages) &&
           text_parse_u64(value_member_text(counts, "files"), &preview->files);
}

static bool fetch_preview(struct api *api, struct ask *ask, struct retention_preview *preview) {
    (void)api_wait(api, ask);
    bool counted = read_preview(api, ask, preview);
    ask_fini(ask);
    return counted;
}

// The user is not an admin, so the server will refuse a change of the limit too.
static bool is_denied(const struct retention_preview *preview) {
    return preview->status == 401 || preview->status == 403;
}

void retention_query_room(struct ask *ask, const char *room, const char *age) {
    api_add_parameter(ask, "to", room);
    api_add_parameter(ask, "value", strcmp(age, "default") != 0 ? age : NULL);
}

static bool preview_room(struct api *api, const char *room, const char *age,
                         struct retention_preview *preview) {
    struct ask ask;
    api_fill(api, &ask, "GET", RETENTION_PATH, STR(""));
    retention_query_room(&ask, room, age);
    return fetch_preview(api, &ask, preview);
}

bool retention_may_delete(struct str key, struct str value) {
    const struct known_setting *setting = known_setting_find(key);
    char spelling[KNOWN_SPELLING_SIZE];
    // Without a size limit, a cluster that is being upgraded still has the former default.
    return setting != NULL && setting->retains && known_setting_accept(setting, value, spelling, &value) &&
           (setting->type != KNOWN_AGE || known_setting_limit(setting, value) != UINT64_MAX);
}

void retention_query_setting(struct ask *ask, struct str key, struct str value) {
    const struct known_setting *setting = known_setting_find(key);
    char spelling[KNOWN_SPELLING_SIZE], text[WORDS_SIZE];
    (void)known_setting_accept(setting, value, spelling, &value);
    uint64_t limit = known_setting_limit(setting, value);
    (void)snprintf(text, sizeof text, "%" PRIu64 "%s", limit, setting->type == KNOWN_AGE ? "ms" : "");
    api_add_parameter(ask, "setting", setting->key);
    api_add_parameter(ask, "value", limit != UINT64_MAX ? text : NULL);
}

bool retention_refuses(struct api *api, const struct ask *ask, const char *command,
                       char why[RETENTION_WHY_SIZE]) {
    char words[LOSS_TEXT_SIZE];
    struct retention_preview preview;
    // After a client error, the room does not exist yet, the server cannot count, or it will refuse the change.
    if (!read_preview(api, ask, &preview) && preview.status / 100 != 4)
        return str_copy(STR("the server has not counted what this limit deletes; try again"), why,
                        RETENTION_WHY_SIZE);
    (void)snprintf(why, RETENTION_WHY_SIZE,
                   "this limit would delete %s; if you mean it, first set it with herald %s",
                   loss_text(preview.messages, preview.files, words), command);
    return preview.messages + preview.files > 0;
}

// A lower limit that deletes nothing yet needs no --yes, so that a script can set up a new server.
static bool confirm_loss(struct api *api, const struct retention_preview *preview, const char *change) {
    char words[LOSS_TEXT_SIZE];
    if (preview->messages + preview->files == 0)
        return !confirm_asks(api->args) ||
               confirm(api->args, api->signals, "this %s, which deletes no messages or files now", change);
    (void)loss_text(preview->messages, preview->files, words);
    if (api->args->yes && !api->args->json) say("this %s, which permanently deletes %s", change, words);
    return confirm(api->args, api->signals, "this %s, which permanently deletes %s", change, words);
}

static bool confirm_limit(struct api *api, const struct known_setting *setting, const char *label,
                          const struct retention_preview *preview) {
    char from[WORDS_SIZE], to[WORDS_SIZE], change[512];
    if (api->interrupted) return false;
    if (preview == NULL)
        return confirm(api->args, api->signals,
                       "the server has not counted what this deletes; if it lowers %s, the messages or files "
                       "beyond that limit are lost",
                       label);
    if (!preview->lowers) return true;
    (void)snprintf(change, sizeof change, "lowers %s from %s to %s", label,
                   in_words(setting, preview->present, from), in_words(setting, preview->proposed, to));
    return confirm_loss(api, preview, change);
}

enum exits retention_confirm(struct api *api, const struct known_setting *setting, struct str stored) {
    struct retention_preview preview;
    struct ask ask;
    if (!retention_may_delete(str_of(setting->key), stored)) return EXIT_DONE;
    api_fill(api, &ask, "GET", RETENTION_PATH, STR(""));
    retention_query_setting(&ask, str_of(setting->key), stored);
    bool counted = fetch_preview(api, &ask, &preview);
    return is_denied(&preview) || confirm_limit(api, setting, setting->key, counted ? &preview : NULL)
               ? EXIT_DONE
               : EXIT_REFUSED;
}

const char *retention_read_room_age(const char *typed, char spelling[QUANTITY_TEXT_SIZE]) {
    uint64_t ms;
    if (strcmp(typed, "default") == 0) return typed;
    if (quantity_parse_duration_within(str_of(typed), 1000, ROOM_AGE_MAX_MS, &ms))
        return quantity_spell_duration(ms, spelling);
    say("--max-age: must be a duration from 1s to 100y, such as 12h or 90d, or default%s",
        quantity_duration_hint(str_of(typed)));
    return NULL;
}

bool retention_confirm_room(struct api *api, const char *name, const char *uuid, const char *age) {
    char label[320];
    struct retention_preview preview;
    bool counted = preview_room(api, uuid, age, &preview);
    (void)snprintf(label, sizeof label, "the age limit of %s", name);
    return is_denied(&preview) || confirm_limit(api, known_setting_find(STR("herald.history.age")), label,
                                                counted ? &preview : NULL);
}

bool retention_confirm_deletion(struct api *api, const char *kind, const char *name, const char *uuid) {
    char change[320];
    struct retention_preview preview;
    bool counted = preview_room(api, uuid, "0", &preview);
    (void)snprintf(change, sizeof change, "deletes the %s %s", kind, name);
    if (api->interrupted) return false;
    return counted ? confirm_loss(api, &preview, change)
                   : confirm(api->args, api->signals, "this permanently %s and all its messages", change);
}
