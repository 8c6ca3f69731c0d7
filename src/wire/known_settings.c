// The table of herald.* settings and their accepted spellings. See known_settings.h.
#include "wire/known_settings.h"

#include "base/boolean.h"
#include "base/nearest.h"
#include "base/problem_list.h"
#include "wire/file_change.h"
#include "wire/message_change.h"

#include <string.h>
#include <strings.h>

#define PREFIX   "herald."
#define NO_LIMIT "none never off unlimited"
#define KIB      UINT64_C(1024)
#define DAY_MS   UINT64_C(86400000)

static const struct known_setting table[] = {
    {"herald.name", KNOWN_LINE, false, 0, 256, "a line of UTF-8 text of up to 256 bytes", "",
     "the site's name"},
    // The server checks the tag, because only it has the list (languages/languages.h).
    {"herald.language", KNOWN_LINE, false, 0, 256, "the tag of a built-in language, such as en or de", "en",
     "the language of e-mails and pushes"},
    {"herald.setup", KNOWN_LINE, false, 0, 256, "a line of UTF-8 text of up to 256 bytes", "",
     "the progress of the web UI's setup guide"},
    {"herald.general", KNOWN_SWITCH, false, 0, 0, "on or off", "on", "General, the room of all users"},
    {"herald.direct", KNOWN_DIRECT, false, 0, 0, "anyone, shared or off", "anyone",
     "who may exchange direct messages"},
    {"herald.rooms", KNOWN_CREATORS, false, 0, 0, "anyone or admins", "anyone", "who may create user rooms"},
    {"herald.public_stream", KNOWN_SWITCH, false, 0, 0, "on or off", "on", "the public stream"},
    {"herald.history.size", KNOWN_SIZE, true, 64 * KIB, INT64_MAX,
     "a size of at least 64KiB and below 8388608TiB, such as 500MB or 4.5GiB, or none", "",
     "the size at which old messages are deleted"},
    {"herald.history.age", KNOWN_AGE, true, 1000, ROOM_AGE_MAX_MS,
     "a duration from 1s to 36500d, such as 12h or 90d, or none", "",
     "the age at which messages are deleted"},
    {"herald.history.rate", KNOWN_SIZE, false, 1, INT64_MAX,
     "a size above 0 and below 8388608TiB, such as 8MiB", "2MiB", "the bytes of room messages per second"},
    {"herald.files.size", KNOWN_SIZE, false, 0, INT64_MAX, "a size below 8388608TiB, such as 50GiB, or 0",
     "10GiB", "the space for all files; 0 turns uploads off"},
    {"herald.files.user", KNOWN_SIZE, false, 1, INT64_MAX,
     "a size above 0 and below 8388608TiB, such as 5GiB", "1GiB", "the space for the files of one user"},
    {"herald.files.max", KNOWN_SIZE, false, 1, FILE_SIZE_MAX, "a size above 0 and up to 1TiB, such as 500MB",
     "100MiB", "the size of one file"},
    {"herald.files.age", KNOWN_AGE, true, 1000, ROOM_AGE_MAX_MS,
     "a duration from 1s to 36500d, such as 12h or 90d, or none", "",
     "the age at which attachments are deleted"},
    {"herald.files.rate", KNOWN_SIZE, false, 1, INT64_MAX,
     "a size above 0 and below 8388608TiB, such as 8MiB", "4MiB",
     "the bytes of uploads to each cluster node per second"},
    // Applying a change reads the next four rows, so another range or default needs a new batch level.
    {"herald.session.length", KNOWN_AGE, false, 1000, 3650 * DAY_MS,
     "a duration from 1s to 3650d, such as 8h", "12h", "the lifetime of a session that is not kept"},
    {"herald.session.keep", KNOWN_AGE, false, 1000, 3650 * DAY_MS, "a duration from 1s to 3650d, such as 90d",
     "30d", "how long a kept session lasts without use"},
    {"herald.session.max", KNOWN_AGE, false, 1000, 3650 * DAY_MS, "a duration from 1s to 3650d, such as 180d",
     "365d", "how long a kept session lasts even in use"},
    {"herald.mail.missed", KNOWN_COUNT, false, 0, 10000, "a whole number from 0 to 10000, such as 200", "0",
     "the e-mails a day about missed messages"},
    {"herald.admin_second_factor", KNOWN_LINE_SWITCH, false, 0, 0, "on or off", "off",
     "whether admins need a second factor"},
    {"herald.second_factor", KNOWN_LINE_SWITCH, false, 0, 0, "on or off", "off",
     "whether all users need a second factor"},
    {"herald.ignore", KNOWN_PROBLEMS, false, 0, 0,
     "one or more of history, file_space, disk, clock and offline, separated by commas, or none", "",
     "the problems that are not reported"},
};

const struct known_setting *known_setting_at(size_t index) {
    return index < sizeof table / sizeof *table ? &table[index] : NULL;
}

const struct known_setting *known_setting_find(struct str key) {
    for (size_t i = 0; known_setting_at(i); i++)
        if (str_equal_text(key, table[i].key)) return &table[i];
    return NULL;
}

const char *known_setting_nearest(struct str key) {
    if (key.len < strlen(PREFIX) || strncasecmp(key.ptr, PREFIX, strlen(PREFIX)) != 0 ||
        known_setting_find(key))
        return NULL;
    struct nearest nearest = {.typed = {key.ptr, key.len < NEAREST_MAX ? key.len : NEAREST_MAX - 1},
                              .best = SIZE_MAX};
    const char *found = table[0].key;
    for (size_t i = 0; known_setting_at(i); i++)
        if (nearest_offer(&nearest, table[i].key)) found = table[i].key;
    return found;
}

// --- stored values ----------------------------------------------------------------------------------------

static struct str trim_end(struct str text) {
    while (text.len > 0 && (unsigned char)text.ptr[text.len - 1] <= ' ') text.len--;
    return text;
}

static bool in_range(const struct known_setting *setting, uint64_t number) {
    return number >= setting->least && number <= setting->most;
}

static bool read_number(const struct known_setting *setting, struct str stored, uint64_t *number) {
    struct str text = trim_end(stored);
    if (text.len == 0) return false;
    if (setting->type == KNOWN_COUNT) return text_parse_u64(text, number) && in_range(setting, *number);
    if (setting->type == KNOWN_SIZE)
        return text_parse_size(text, number) && (*number > 0 || setting->least == 0);
    return !text_parse_u64(text, number) && text_parse_duration(text, number) && in_range(setting, *number);
}

uint64_t known_setting_limit(const struct known_setting *setting, struct str stored) {
    uint64_t number;
    if (read_number(setting, stored, &number)) return number;
    return read_number(setting, str_of(setting->fallback), &number) ? number : UINT64_MAX;
}

bool known_setting_is_on(struct str stored) {
    struct str line;
    return text_line(&stored, &line) && str_equal_text(line, "on");
}

bool known_setting_requires_factor(const char *key) {
    return strcmp(key, ADMIN_FACTOR_SETTING) == 0 || strcmp(key, FACTOR_SETTING) == 0;
}

bool known_setting_problems(struct str stored, uint64_t *problems) {
    static const enum listed_id ignorable[] = {LISTED_HISTORY, LISTED_FILE_SPACE, LISTED_DISK, LISTED_CLOCK,
                                               LISTED_OFFLINE};
    struct str text = trim_end(stored);
    uint64_t all = 0;
    for (size_t start = 0, end = 0; start < text.len; start = ++end) {
        uint64_t named = 0;
        while (end < text.len && text.ptr[end] != ',' && text.ptr[end] != ' ') end++;
        for (size_t i = 0; i < sizeof ignorable / sizeof *ignorable; i++)
            if (str_equal_text((struct str){text.ptr + start, end - start}, problem_list_name(ignorable[i])))
                named = LISTED_BIT(ignorable[i]);
        if (named == 0 && end > start) return false;
        all |= named;
    }
    *problems = all;
    return true;
}

bool known_setting_is_valid(const struct known_setting *setting, struct str stored) {
    struct str text = trim_end(stored), line = {stored.ptr, 0};
    uint64_t number;
    uint64_t problems;
    if (text.len == 0) return setting->fallback[0] == '\0';
    switch (setting->type) {
    case KNOWN_SWITCH: return str_equal_text(text, "on") || str_equal_text(text, "off");
    case KNOWN_LINE_SWITCH:
        return text_line(&stored, &line) && (str_equal_text(line, "on") || str_equal_text(line, "off"));
    case KNOWN_DIRECT:
        return str_equal_text(text, "anyone") || str_equal_text(text, "shared") ||
               str_equal_text(text, "off");
    case KNOWN_CREATORS: return str_equal_text(text, "anyone") || str_equal_text(text, "admins");
    case KNOWN_SIZE:
    case KNOWN_COUNT:
    case KNOWN_AGE: return read_number(setting, stored, &number) && in_range(setting, number);
    case KNOWN_PROBLEMS: return known_setting_problems(stored, &problems);
    case KNOWN_LINE:
        while (line.len < stored.len && (unsigned char)line.ptr[line.len] >= ' ') line.len++;
        return line.len > 0 && in_range(setting, line.len) && text_is_utf8(line);
    }
    return false;
}

// --- typed values -----------------------------------------------------------------------------------------

static struct str trim(struct str text) {
    while (text.len > 0 && (unsigned char)text.ptr[0] <= ' ') text.ptr++, text.len--;
    return trim_end(text);
}

// Returns NULL if `text` has no translation.
static const char *translate(enum known_type type, struct str text, char spelling[KNOWN_SPELLING_SIZE]) {
    bool on = boolean_parse(text) == BOOLEAN_YES, off = boolean_parse(text) == BOOLEAN_NO;
    uint64_t number;
    switch (type) {
    case KNOWN_SWITCH:
    case KNOWN_LINE_SWITCH: return on ? "on" : off ? "off" : NULL;
    case KNOWN_DIRECT:
        if (text_has_caseless("shared", text)) return "shared";
        return on || text_has_caseless("anyone", text) ? "anyone" : off ? "off" : NULL;
    case KNOWN_CREATORS:
        return text_has_caseless("anyone", text)         ? "anyone"
               : text_has_caseless("admins admin", text) ? "admins"
                                                         : NULL;
    case KNOWN_SIZE:
        if (text_has_caseless(NO_LIMIT, text)) return "";
        return quantity_parse_size(text, &number) ? quantity_spell_size(number, spelling) : NULL;
    case KNOWN_AGE:
        if (text_has_caseless(NO_LIMIT, text)) return "";
        return quantity_parse_duration(text, &number) ? quantity_spell_duration(number, spelling) : NULL;
    case KNOWN_COUNT: return off || text_has_caseless("none", text) ? "0" : NULL;
    case KNOWN_PROBLEMS: return off || text_has_caseless("none", text) ? "" : NULL;
    case KNOWN_LINE: break;
    }
    return NULL;
}

bool known_setting_accept(const struct known_setting *setting, struct str typed,
                          char spelling[KNOWN_SPELLING_SIZE], struct str *stored) {
    struct str text = trim(typed);
    // A stored age may have a spelling that the grammar of typed durations refuses.
    bool is_well_formed =
        setting->type != KNOWN_AGE || quantity_parse_duration(text, &(uint64_t){0}) || text.len == 0;
    if (!is_well_formed || !known_setting_is_valid(setting, typed)) {
        const char *translated = translate(setting->type, text, spelling);
        if (!translated || !known_setting_is_valid(setting, str_of(translated))) return false;
        typed = str_of(translated);
    }
    *stored = typed;
    return true;
}
