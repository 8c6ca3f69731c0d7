// Retention limits in words. See retention.h.
#include "cli/manage/retention.h"

#include "base/size_text.h"
#include "cli/confirm.h"
#include "wire/message_change.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WORDS_SIZE 48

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
    else if (setting->type != KNOWN_AGE)
        say("room messages are kept until the history reaches %s", in_words(setting, limit, words));
    else if (limit == UINT64_MAX)
        say("room messages have no age limit, unless their room has its own max_age");
    else
        say("room messages are deleted after %s, unless their room has its own max_age",
            in_words(setting, limit, words));
}

enum exits retention_confirm(struct api *api, const struct known_setting *setting, struct str stored) {
    char from[WORDS_SIZE], to[WORDS_SIZE];
    struct ask ask;
    if (!confirm_asks(api->args)) return EXIT_DONE;
    api_fill(api, &ask, "GET", "/v1/settings/", str_of(setting->key));
    bool answered = api_wait(api, &ask) && ask.end == ASK_ANSWERED;
    enum exits outcome =
        answered && (ask.status == 200 || ask.status == 404) ? EXIT_DONE : refusal_say(api, &ask);
    uint64_t before = known_setting_limit(setting, ask.status == 200 ? buf_str(&ask.answer) : STR(""));
    uint64_t after = known_setting_limit(setting, stored);
    ask_fini(&ask);
    if (outcome != EXIT_DONE || after >= before) return outcome;
    bool confirmed = confirm(api->args, api->signals,
                             "this lowers %s from %s to %s and permanently deletes the %s beyond that limit",
                             setting->key, in_words(setting, before, from), in_words(setting, after, to),
                             is_of_files(setting) ? "files" : "messages");
    return confirmed ? EXIT_DONE : EXIT_REFUSED;
}

const char *retention_read_room_age(const char *typed, char spelling[QUANTITY_TEXT_SIZE]) {
    uint64_t ms;
    if (strcmp(typed, "default") == 0) return typed;
    if (quantity_parse_duration(str_of(typed), &ms) && ms >= 1000 && ms <= ROOM_AGE_MAX_MS) {
        if (typed[strlen(typed) - 1] == 'M')
            say("warning: %s means minutes; for months, use days, such as 180d", typed);
        return quantity_spell_duration(ms, spelling);
    }
    say("--max-age: must be a duration from 1s to 100y, such as 12h or 90d, or default");
    return NULL;
}

// Returns false if the room cannot be read. A room without its own age limit has the limit `fallback`.
static bool read_room_age(struct api *api, const char *path, uint64_t fallback, uint64_t *limit) {
    struct ask ask;
    api_fill(api, &ask, "GET", path, STR(""));
    bool found = api_wait(api, &ask) && ask.end == ASK_ANSWERED && ask.status == 200;
    if (!found || !text_parse_duration(value_member_text(api_value(api, &ask), "max_age"), limit))
        *limit = fallback;
    ask_fini(&ask);
    return found;
}

// If a current limit cannot be read, for example with a token's scope, the change counts as a lowering.
static bool lowers_room_age(struct api *api, const char *path, const char *age) {
    const struct known_setting *setting = known_setting_find(STR("herald.history.age"));
    bool to_default = strcmp(age, "default") == 0;
    struct ask ask;
    uint64_t before;
    api_fill(api, &ask, "GET", "/v1/settings/", str_of(setting->key));
    bool known = api_wait(api, &ask) && ask.end == ASK_ANSWERED && (ask.status == 200 || ask.status == 404);
    uint64_t fallback = known_setting_limit(setting, ask.status == 200 ? buf_str(&ask.answer) : STR(""));
    ask_fini(&ask);
    if (!read_room_age(api, path, fallback, &before) || (to_default && !known)) return true;
    return (to_default ? fallback : known_setting_limit(setting, str_of(age))) < before;
}

bool retention_confirm_room(struct api *api, const char *name, const char *path, const char *age) {
    if (!confirm_asks(api->args) || !lowers_room_age(api, path, age)) return true;
    return !api->interrupted &&
           confirm(api->args, api->signals,
                   "this permanently deletes the messages of %s that are older than %s", name,
                   strcmp(age, "default") == 0 ? "the server's default age limit" : age);
}
