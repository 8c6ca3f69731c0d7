// Activities as a person reads them: the rules of display.h, by their numbers.
//
//   JSON ──► value_read ──► activity_name, activity_render ──► who, what ──► display_line
#include "cli/live/display.h"

#include "base/clock.h"
#include "base/size_text.h"
#include "base/time_text.h"
#include "render/activity_text.h"
#include "render/excerpt.h"
#include "render/plain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DEEPEST     1000         // nesting of JSON; a server permits as much
#define LONG_AGO_MS (10 * 60000) // rule 5

struct display {
    struct parser *parser;
    struct activity_reader reader;
    struct buf who, what;
};

struct display *display_open(const char *language) {
    struct display *display = calloc(1, sizeof *display);
    if (!display) return NULL;
    display->parser = parser_open(0, DEEPEST);
    if (!display->parser) {
        free(display);
        return NULL;
    }
    size_t len = language ? strcspn(language, ".@") : 0;
    if (len > 1 && str_copy((struct str){language, len}, display->reader.language, ACTIVITY_LANGUAGE_SIZE))
        for (char *c = display->reader.language; *c; c++) *c = *c == '_' ? '-' : *c;
    return display;
}

void display_close(struct display *display) {
    if (!display) return;
    parser_close(display->parser);
    buf_free(&display->reader.scratch);
    buf_free(&display->who);
    buf_free(&display->what);
    free(display);
}

bool display_colours(void) {
    const char *no = getenv("NO_COLOR"), *term = getenv("TERM");
    return (!no || !no[0]) && term && strcmp(term, "dumb") != 0;
}

const char *display_language(void) {
    static const char *const names[] = {"LC_ALL", "LC_MESSAGES", "LANG"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *value = getenv(names[i]);
        if (value && value[0]) return value;
    }
    return NULL;
}

// --- rule 1: who ----------------------------------------------------------------------------------------

// What stands last in an address: "https://herald.example/people/alice".
static struct str last_part(struct str address) {
    for (size_t i = address.len; i > 0; i--)
        if (address.ptr[i - 1] == '/' || address.ptr[i - 1] == ':')
            return (struct str){address.ptr + i, address.len - i};
    return address;
}

static bool same_name(struct str a, struct str b) {
    struct login one, other;
    if (str_equal(a, b)) return true;
    return !login_parse(a, &one, NULL) && !login_parse(b, &other, NULL) && !strcmp(one.fold, other.fold);
}

static int put_who(struct display *display, const struct value *activity, struct str user) {
    struct buf *who = &display->who;
    who->len = 0;
    if (plain_append(who, user)) return -1;
    size_t end = who->len;
    if (buf_append_text(who, " (")) return -1;
    size_t start = who->len;
    const struct value *said = value_member(activity, "actor");
    if (!said) said = value_member(activity, "attributedTo");
    if (activity_name(&display->reader, said, who)) return -1;
    if (who->len == start && plain_append(who, activity_address(said))) return -1;
    struct str actor = {who->data + start, who->len - start};
    if (actor.len > 0 && !same_name(actor, user) && !same_name(last_part(actor), user))
        return buf_append_text(who, ")");
    buf_truncate(who, end);
    return 0;
}

// --- rule 5: when ---------------------------------------------------------------------------------------

// A message comes from another machine, so a time without a zone is in UTC.
static bool parse_time(struct str text, int64_t *seconds) {
    struct time_text time;
    if (time_text_parse(text, &time, NULL) != 0 || !time.has_date || !time.has_time) return false;
    *seconds = time.utc_ms / 1000;
    return true;
}

static int put_published(struct display *display, const struct value *activity, int64_t said_ms) {
    int64_t seconds;
    char text[40];
    struct tm tm;
    if (!parse_time(value_member_text(activity, "published"), &seconds) &&
        !parse_time(value_member_text(activity, "created_at"), &seconds)) // GitHub's
        return 0;
    int64_t off = said_ms - seconds * 1000;
    if ((off < LONG_AGO_MS && off > -LONG_AGO_MS) || !clock_here(seconds, &tm) ||
        strftime(text, sizeof text, " (of %Y-%m-%d %H:%M)", &tm) == 0)
        return 0;
    return buf_append_text(&display->what, text);
}

// --- files ----------------------------------------------------------------------------------------------

static const struct value *attachments_of(const struct value *activity) {
    const struct value *object = value_member(activity, "object");
    const struct value *attachments = value_member(object != NULL ? object : activity, "attachment");
    return value_kind(attachments) == VALUE_ARRAY ? attachments : NULL;
}

// Returns the ID of the uploaded file that an attachment describes, or empty text.
static struct str file_id_of(const struct value *attachment) {
    const struct str prefix = STR("/v1/files/"), url = value_member_text(attachment, "url");
    return str_starts_with(url, prefix.ptr) ? (struct str){url.ptr + prefix.len, url.len - prefix.len}
                                            : STR("");
}

// Empties the text if it only describes uploaded files, because display_files shows them.
static int drop_file_descriptions(struct display *display, const struct value *activity) {
    const struct value *attachments = attachments_of(activity);
    struct value_walk walk = value_walk(attachments);
    struct buf described = {0};
    if (attachments == NULL) return 0;
    for (const struct value *each; (each = value_next(&walk)) != NULL;)
        if (file_id_of(each).len == 0) return 0;
    int status = activity_describe(&display->reader, attachments, &described);
    if (str_equal(buf_str(&described), buf_str(&display->what))) buf_truncate(&display->what, 0);
    buf_free(&described);
    return status;
}

static const char *separator(const struct buf *out) {
    return out->len > 0 && out->data[out->len - 1] == ' ' ? "" : " ";
}

static int put_deleted_files(struct display *display, struct str json, struct str files, struct buf *out) {
    struct err err;
    struct value_walk walk =
        value_walk(json.len > 0 ? attachments_of(value_read(display->parser, json, &err)) : NULL);
    int status = 0;
    for (const struct value *each; status == 0 && (each = value_next(&walk)) != NULL;) {
        struct str id = file_id_of(each), name = value_member_text(each, "name");
        if (id.len == 0 || (files.len > 0 && memmem(files.ptr, files.len, id.ptr, id.len) != NULL)) continue;
        status = buf_printf(out, "%s[deleted file", separator(out)) ||
                 (name.len > 0 && plain_append_after(out, " ", name)) || buf_append_text(out, "]");
    }
    return status;
}

// --- the line -------------------------------------------------------------------------------------------

int display_activity(struct display *display, struct str json, struct str user, int64_t said_ms,
                     struct shown *shown) {
    struct err err = {0};
    const struct value *activity = value_read(display->parser, json, &err);
    display->what.len = 0;
    if (!activity && err.code == ERR_MEMORY) return -1;
    if (put_who(display, activity, user)) return -1;
    if (activity_render(&display->reader, display->parser, activity, &display->what)) return -1;
    if (display->what.len == 0 && plain_append(&display->what, json)) return -1;
    if (drop_file_descriptions(display, activity) || put_published(display, activity, said_ms)) return -1;
    *shown = (struct shown){buf_str(&display->who), buf_str(&display->what)};
    return 0;
}

int display_files(struct display *display, struct str json, struct str files, struct buf *out) {
    struct err err;
    struct value_walk walk = value_walk(files.len > 0 ? value_read(display->parser, files, &err) : NULL);
    int status = 0;
    for (const struct value *file; status == 0 && (file = value_next(&walk)) != NULL;) {
        char size[SIZE_TEXT_SIZE];
        uint64_t bytes = 0;
        (void)text_parse_u64(value_member_text(file, "size"), &bytes);
        status = buf_append_text(out, separator(out)) ||
                 plain_append_after(out, "[file ", value_member_text(file, "name")) ||
                 buf_printf(out, ", %s", size_text(bytes, size)) ||
                 plain_append_after(out, ", ", value_member_text(file, "id")) || buf_append_text(out, "]");
    }
    return status || put_deleted_files(display, json, files, out) ? -1 : 0;
}

// One of six colours that are seen on dark and on light, always the same for a name.
static unsigned colour_of(struct str who) {
    uint32_t hash = 2166136261u;
    for (size_t i = 0; i < who.len; i++) hash = (hash ^ (unsigned char)who.ptr[i]) * 16777619u;
    return 31 + hash % 6;
}

static int put_cut(struct str plain, size_t *columns, struct buf *out) {
    size_t fits = excerpt_cut(plain, plain_fit(plain, *columns));
    *columns -= plain_width((struct str){plain.ptr, fits});
    return buf_append(out, plain.ptr, fits) || (fits < plain.len && buf_append_text(out, "…")) ? -1 : 0;
}

void display_time(int64_t said_ms, int64_t now_ms, char text[DISPLAY_TIME]) {
    struct tm said, now;
    text[0] = '\0';
    if (!clock_here(said_ms / 1000, &said)) return;
    bool today =
        clock_here(now_ms / 1000, &now) && said.tm_yday == now.tm_yday && said.tm_year == now.tm_year;
    if (strftime(text, DISPLAY_TIME, today ? "%H:%M:%S" : "%Y-%m-%d %H:%M:%S", &said) == 0) text[0] = '\0';
}

int display_line(const struct shown *shown, int64_t said_ms, int64_t now_ms, size_t columns, bool colours,
                 struct buf *out) {
    char time_text[DISPLAY_TIME];
    size_t start = out->len;
    display_time(said_ms, now_ms, time_text);
    size_t other = strlen(time_text) + 5; // blank, ": ", two ellipses
    size_t left = columns == 0 ? SIZE_MAX : columns > other ? columns - other : 0;
    int status = buf_printf(out, colours ? "\033[2m%s \033[0m" : "%s ", time_text);
    if (!status && colours) status = buf_printf(out, "\033[1;%um", colour_of(shown->who));
    if (!status) status = put_cut(shown->who, &left, out);
    if (!status) status = buf_append_text(out, colours ? "\033[0m: " : ": ");
    if (!status) status = put_cut(shown->what, &left, out);
    if (status) buf_truncate(out, start);
    return status;
}
