// The chat's search filters on the command line. See search_filters.h.
#include "cli/live/search_filters.h"

#include "base/scan.h"
#include "base/time_text.h"
#include "cli/connect/exchange.h"
#include "cli/live/user_room.h"
#include "wire/message_change.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define FILTER_NAMES "from in has before after"

static bool refuse(struct str filter, const char *reason) {
    say("--search: %.*s: %s", (int)filter.len, filter.ptr, reason);
    return false;
}

// Returns the length of the quotation mark at the start of the text, or 0.
static size_t quote_length(const char *text) {
    static const char *const marks[] = {"\"", "“", "”", "„"};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (str_starts_with(str_of(text), marks[i])) return strlen(marks[i]);
    return 0;
}

// Returns the word at the start of `text`, in which whitespace needs quotes. Copies it to `bare` without the quotes.
static struct str next_word(const char *text, char bare[SEARCH_MAX + 1]) {
    size_t len = 0;
    for (bool quoted = false; text[len] != '\0' && (quoted || !isspace((unsigned char)text[len]));) {
        size_t mark = quote_length(text + len);
        if (mark > 0)
            quoted = !quoted;
        else
            *bare++ = text[len];
        len += mark > 0 ? mark : 1;
    }
    *bare = '\0';
    return (struct str){text, len};
}

// An ID is a time in microseconds. A date excludes its whole local day.
static bool read_bound(struct str filter, const char *value, bool is_after, int64_t now_ms,
                       struct search_filters *filters) {
    bool is_yesterday = strcasecmp(value, "yesterday") == 0;
    struct time_text time = time_text_today(now_ms, is_yesterday ? -1 : 0);
    struct err err;
    int64_t at_ms;
    if (!is_yesterday && strcasecmp(value, "today") != 0 && time_text_parse(str_of(value), &time, &err) != 0)
        return refuse(filter, err.text);
    if (is_after && !time.has_time) time.utc_ms += TIME_DAY_MS;
    if (time_text_local(&time, now_ms, &at_ms, &err) != 0) return refuse(filter, err.text);
    uint64_t id = at_ms > 0 ? (uint64_t)at_ms * 1000 : 1;
    if (id > MESSAGE_ID_MAX) id = MESSAGE_ID_MAX;
    if (is_after && id > filters->since) filters->since = id;
    if (!is_after && id < filters->before) filters->before = id;
    return true;
}

static bool read_filter(struct str filter, struct str name, const char *value, int64_t now_ms,
                        struct search_filters *filters) {
    bool is_after = str_equal_caseless(name, STR("after")), is_from = str_equal_caseless(name, STR("from"));
    if (filter.ptr[0] == '-') return refuse(filter, "a filter cannot be negated; leave it out");
    if (value[0] == '\0') return refuse(filter, "the value must follow the colon without a space");
    if (is_after || str_equal_caseless(name, STR("before")))
        return read_bound(filter, value, is_after, now_ms, filters);
    if (str_equal_caseless(name, STR("has"))) {
        filters->files = strcasecmp(value, "file") == 0 || strcasecmp(value, "files") == 0;
        return filters->files ||
               refuse(filter, "this is not a filter; use has:file, or put a text in quotes");
    }
    char *kept = is_from ? filters->from : filters->in;
    if (kept[0] != '\0' || (is_from ? filters->by != NULL : filters->to != NULL || filters->with != NULL))
        return refuse(filter, is_from ? "a search has only one author; give one from: or --by"
                                      : "a search has only one room; give one in:, --to or --with");
    if (is_from && strchr(value, ' ') != NULL)
        return refuse(filter, "use the author's login, not the full name");
    return str_copy(str_of(value), kept, SEARCH_MAX + 1);
}

// Returns the name of the filter, or empty text for an ordinary word. A pasted "From: Ann" and in://host are ordinary.
static struct str filter_name(struct str word) {
    char lower[sizeof "before"];
    (void)str_take_prefix(&word, "-");
    const char *colon = memchr(word.ptr, ':', word.len);
    struct str name = {word.ptr, colon != NULL ? (size_t)(colon - word.ptr) : 0};
    if (name.len == 0 || !str_copy(name, lower, sizeof lower)) return STR("");
    if (name.len + 1 == word.len) return text_has(FILTER_NAMES, name) ? name : STR("");
    for (char *letter = lower; *letter != '\0'; letter++) *letter = (char)tolower((unsigned char)*letter);
    return text_has(FILTER_NAMES, str_of(lower)) && strchr("/:\\", colon[1]) == NULL ? name : STR("");
}

bool search_filters_read(const struct args *args, int64_t now_ms, struct search_filters *filters) {
    const char *text = args_listed(args, CLI_OPTION_search);
    *filters = (struct search_filters){.before = UINT64_MAX,
                                       .query = text,
                                       .by = args_listed(args, CLI_OPTION_by),
                                       .to = args->to,
                                       .with = args->with};
    if (str_of(text).len > SEARCH_MAX) {
        say("--search: is limited to %d bytes", SEARCH_MAX);
        return false;
    }
    size_t used = 0;
    bool has_filter = false;
    while (text != NULL && *text != '\0') {
        char bare[SEARCH_MAX + 1];
        struct str word = next_word(text, bare), name = filter_name(word);
        text += word.len + (text[word.len] != '\0');
        has_filter |= name.len > 0;
        if (name.len > 0 && !read_filter(word, name, strchr(bare, ':') + 1, now_ms, filters)) return false;
        if (name.len > 0 || word.len == 0) continue;
        if (used > 0) filters->words[used++] = ' ';
        memcpy(filters->words + used, word.ptr, word.len);
        used += word.len;
    }
    if (has_filter) filters->query = used > 0 ? filters->words : NULL;
    return true;
}

// --- names ---------------------------------------------------------------------------------------------------

static bool is_same_name(struct str one, const char *other) {
    struct login first, second;
    return group_name_parse(one, &first, NULL) == 0 && group_name_parse(str_of(other), &second, NULL) == 0 &&
           strcmp(first.fold, second.fold) == 0;
}

// Rates an entry of GET /v1/read for the value of `in:`, and returns 0 if it does not match. A sign of # selects the
// rooms, of which a user room comes first.
static int rate_room(const struct value *room, const char *typed) {
    struct str name = value_member_text(room, "to");
    bool wants_room = typed[0] == '#', is_user_room = str_take_prefix(&name, "@");
    if (name.len == 0) return is_same_name(value_member_text(room, "with"), typed);
    if (str_equal_caseless(value_member_text(room, "group"), str_of(typed))) return 1;
    return is_same_name(name, typed + wants_room) ? 1 + (wants_room && is_user_room) : 0;
}

static enum exits find_room(struct api *api, struct search_filters *filters) {
    const struct value *response;
    int best = 0, count = 0;
    enum exits outcome = exchange_get(api, "/v1/read", "", &response);
    if (outcome != EXIT_DONE) return outcome;
    struct value_walk rooms = value_walk(value_member(response, "rooms"));
    for (const struct value *room; (room = value_next(&rooms)) != NULL;) {
        int rating = rate_room(room, filters->in);
        if (rating == 0 || rating < best) continue;
        count = rating == best ? count + 1 : 1;
        best = rating;
        bool is_direct = value_member(room, "with") != NULL;
        (void)str_copy(value_member_text(room, "group"), filters->room, sizeof filters->room);
        filters->to = is_direct ? NULL : filters->room;
        filters->with = is_direct ? filters->in : NULL;
    }
    if (count == 1) return EXIT_DONE;
    say("--search: in:%s: %s", filters->in,
        count == 0 ? "none of your rooms has this name; herald rooms lists them"
                   : "several of your rooms have this name; choose one with --to or --with instead");
    return EXIT_REFUSED;
}

enum exits search_filters_resolve(struct api *api, struct search_filters *filters) {
    bool from_self = strcasecmp(filters->from, "me") == 0, in_notes = strcasecmp(filters->in, "me") == 0;
    enum exits outcome = from_self || in_notes ? user_room_find_self(api, filters->self) : EXIT_DONE;
    if (filters->from[0] != '\0')
        filters->by = from_self ? filters->self : filters->from + (filters->from[0] == '@');
    if (outcome != EXIT_DONE || filters->in[0] == '\0') return outcome;
    if (!in_notes && filters->in[0] != '@') return find_room(api, filters);
    filters->with = in_notes ? filters->self : filters->in + 1;
    return EXIT_DONE;
}
