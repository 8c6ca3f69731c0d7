// Draws the messages, the notices and the status line of `herald chat`. See chat.h.
#include "cli/live/chat.h"

#include "base/clock.h"
#include "render/plain.h"

#include <strings.h>

#define COLUMNS 1000 // of an activity; what is longer is there with herald follow --json

bool chat_is_own(const struct chat *chat, const char *user) {
    return strcasecmp(user, route_user(chat->args) ? route_user(chat->args) : LOGIN_ANONYMOUS) == 0;
}

// Formats a message into chat->line, and without colours into chat->plain. Returns false if out of memory.
static bool format(struct chat *chat, const struct shown *shown, int64_t said_ms, struct str json,
                   struct str files, const char *suffix) {
    int64_t now = clock_wall_ms();
    chat->line.len = chat->plain.len = 0;
    return !display_line(shown, said_ms, now, COLUMNS, chat->colours, &chat->line) &&
           !display_line(shown, said_ms, now, COLUMNS, false, &chat->plain) &&
           !display_files(chat->display, json, files, &chat->line) &&
           !display_files(chat->display, json, files, &chat->plain) &&
           !buf_append_text(&chat->line, suffix) && !buf_append_text(&chat->plain, suffix);
}

void chat_print_activity(struct chat *chat, const struct herald_event *event, bool edited) {
    struct shown shown;
    size_t at = event->kind == HERALD_EDITED ? recent_find(&chat->said, event) : RECENT_KEPT;
    int64_t said = event->at_ms ? (int64_t)event->at_ms : clock_wall_ms();
    if (at != RECENT_KEPT) said = chat->said.of[at].said_ms;
    if (display_activity(chat->display, (struct str){event->json, event->json_len}, str_of(event->user), said,
                         &shown) ||
        !format(chat, &shown, said, (struct str){event->json, event->json_len}, str_of(event->files),
                edited ? " (edited)" : ""))
        return;
    if (at != RECENT_KEPT) {
        (void)screen_change(&chat->screen, chat->said.of[at].line, buf_str(&chat->line),
                            plain_width(buf_str(&chat->plain)));
        return;
    }
    at = recent_note(&chat->said, event, shown.who, said, chat->screen.kept_count);
    chat->said.of[at].own = event->kind == HERALD_ACTIVITY && chat_is_own(chat, event->user);
    screen_print(&chat->screen, buf_str(&chat->line), plain_width(buf_str(&chat->plain)));
}

void chat_print_own(struct chat *chat, const char *text) {
    chat->plain.len = chat->line.len = 0;
    if (buf_append_text(&chat->plain, "-- ") || plain_append(&chat->plain, str_of(text)) ||
        buf_append_text(&chat->line, chat->colours ? "\033[2m" : "") ||
        buf_append_str(&chat->line, buf_str(&chat->plain)))
        return;
    screen_print(&chat->screen, buf_str(&chat->line), plain_width(buf_str(&chat->plain)));
}

void chat_print_about(struct chat *chat, const char *first, const char *second, const char *third) {
    chat->scratch.len = 0;
    if (buf_append_text(&chat->scratch, first) || buf_append_text(&chat->scratch, second) ||
        buf_append_text(&chat->scratch, third) || buf_append(&chat->scratch, "", 1))
        return;
    chat_print_own(chat, chat->scratch.data);
}

void chat_print_news(struct chat *chat) {
    if (chat->call->room.news[0]) chat_print_own(chat, chat->call->room.news);
    chat->call->room.news[0] = '\0';
}

void chat_print_gone(struct chat *chat, const struct herald_event *event) {
    int64_t now = clock_wall_ms();
    size_t at = recent_find(&chat->said, event);
    if (at == RECENT_KEPT) return;
    const struct shown shown = {.who = str_of(chat->said.of[at].who), .what = STR("[deleted]")};
    if (!format(chat, &shown, chat->said.of[at].said_ms, STR(""), STR(""), "")) return;
    (void)screen_change(&chat->screen, chat->said.of[at].line, buf_str(&chat->line),
                        plain_width(buf_str(&chat->plain)));
    if (!chat->said.of[at].asked) return;
    char when[DISPLAY_TIME]; // it may not be on the screen any more
    display_time(chat->said.of[at].said_ms, now, when);
    chat_print_about(chat, "deleted: your message of ", when, "");
}

void chat_print_kept(struct chat *chat, const struct herald_event *event) {
    size_t at = recent_find(&chat->said, event);
    if (at != RECENT_KEPT) chat->said.of[at].asked = false;
    chat_print_about(chat, event->code[0] ? "not edited: " : "not deleted: ", event->text, "");
}

void chat_show_status(struct chat *chat) {
    const char *user = route_user(chat->args) ? route_user(chat->args) : LOGIN_ANONYMOUS;
    const char *room = chat->args->to ? chat->args->to : chat->args->with;
    const char *word = chat->args->to ? " in " : room ? " with " : " ";
    const char *state = chat->quits ? "leaving" : "not connected";
    size_t unsent = call_unsent(chat->call);
    chat->scratch.len = chat->plain.len = 0;
    int status = buf_printf(&chat->scratch, "%s | %s%s%s", chat->call->server, user, word,
                            room ? room : "(public stream)") ||
                 chat_unread_write(chat, &chat->scratch) || buf_append_text(&chat->scratch, " | ");
    if (!status && chat->connected && !chat->quits)
        status = buf_printf(&chat->scratch, "%u ms", chat->call->latency_ms);
    else if (!status)
        status = buf_append_text(&chat->scratch, state);
    if (!status && unsent > 0) status = buf_printf(&chat->scratch, " | %zu bytes unsent", unsent);
    if (!status)
        status = buf_printf(&chat->scratch, " | %u reconnect%s", chat->losses, chat->losses == 1 ? "" : "s");
    if (status || buf_append_text(&chat->plain, " ") || plain_append(&chat->plain, buf_str(&chat->scratch)))
        return;
    screen_status(&chat->screen, buf_str(&chat->plain));
}

void chat_show(struct chat *chat) {
    struct typed typed = typing_now(chat->typing);
    chat_show_status(chat);
    screen_typed(&chat->screen, typed.text, typed.len, typed.cursor);
    screen_show(&chat->screen);
}
