// herald chat: activities above, the typed line below, one loop.
//
//   server ──► session ──► display ──► screen ──► terminal
//                 ▲                      ▲            │ keys
//                 └── note ◄── line ◄── typing ◄──────┘
//
// typing_line asks for a key whenever it needs one (next_key), and while there is none all else goes on
// there.
#include "cli/args.h"

#include "base/clock.h"
#include "base/glyph.h"
#include "cli/live/call.h"
#include "cli/live/display.h"
#include "cli/live/enter.h"
#include "cli/live/follow.h"
#include "cli/live/note.h"
#include "cli/live/recent.h"
#include "cli/live/room.h"
#include "cli/live/screen.h"
#include "cli/live/typing.h"
#include "cli/plain.h"
#include "cli/signals.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define COLUMNS  1000 // of an activity; what is longer is there with herald follow --json
#define LEAVE_MS 2000
#define AT_ONCE  5  // lines that are posted without a question
#define PASTE_MS 20 // what comes so soon behind a line was not typed

#define CONTROL_L 0x0C
#define EDIT      "/edit "

struct chat {
    struct live_call call;
    struct args *args;
    struct screen screen;
    struct typing *typing;
    struct display *display;
    bool colours;
    bool connected, ended, quits;
    bool resumed; // a SIGCONT is still to come for what was done already
    unsigned losses;
    struct herald_event end; // once `ended`
    char keys[1024];         // read and not taken yet
    size_t keys_at, keys_len;
    const char *instead; // of a sequence of keys: characters that are still to be taken
    wchar_t last;        // character that was taken
    bool pastes;         // what comes is pasted, says the terminal
    struct buf held;     // lines that are to be posted when nothing more comes, each with its newline
    unsigned held_count;
    bool asks;     // whether they are to be
    unsigned owed; // lines that were posted, and are not heard back yet
    struct buf line, plain, scratch;
    struct recent said;
    uint64_t read_id; // the last message that was shown and is not marked as read yet, or 0
    char room_uuid[UUID_TEXT_SIZE];
};

// --- what is shown --------------------------------------------------------------------------------------

static bool is_own(const struct chat *chat, const char *user) {
    return strcasecmp(user, chat->args->user ? chat->args->user : LOGIN_ANONYMOUS) == 0;
}

// Formats a message into chat->line, and without colours into chat->plain. Returns false if out of memory.
static bool format(struct chat *chat, const struct shown *shown, int64_t said_ms, const char *suffix) {
    int64_t now = clock_wall_ms();
    chat->line.len = chat->plain.len = 0;
    return !display_line(shown, said_ms, now, COLUMNS, chat->colours, &chat->line) &&
           !display_line(shown, said_ms, now, COLUMNS, false, &chat->plain) &&
           !buf_append_text(&chat->line, suffix) && !buf_append_text(&chat->plain, suffix);
}

// Prints a message. An edit replaces the line of the original, if the original was shown.
static void print_activity(struct chat *chat, const struct herald_event *event) {
    struct shown shown;
    bool edited = event->kind == HERALD_EDITED;
    size_t at = edited ? recent_find(&chat->said, event) : RECENT_KEPT;
    int64_t said = event->at_ms ? (int64_t)event->at_ms : clock_wall_ms();
    if (at != RECENT_KEPT) said = chat->said.of[at].said_ms;
    if (display_activity(chat->display, (struct str){event->json, event->json_len}, str_of(event->user), said,
                         &shown) ||
        !format(chat, &shown, said, edited ? " (edited)" : ""))
        return;
    if (at != RECENT_KEPT) {
        (void)screen_change(&chat->screen, chat->said.of[at].line, buf_str(&chat->line),
                            plain_width(buf_str(&chat->plain)));
        return;
    }
    at = recent_note(&chat->said, event, shown.who, said, chat->screen.kept_count);
    chat->said.of[at].own = !edited && is_own(chat, event->user);
    screen_print(&chat->screen, buf_str(&chat->line), plain_width(buf_str(&chat->plain)));
}

// A line of the program's own; others' words in it are made plain.
static void print_own(struct chat *chat, const char *text) {
    chat->plain.len = chat->line.len = 0;
    if (buf_append_text(&chat->plain, "-- ") || plain_append(&chat->plain, str_of(text)) ||
        buf_append_text(&chat->line, chat->colours ? "\033[2m" : "") ||
        buf_append_str(&chat->line, buf_str(&chat->plain)))
        return;
    screen_print(&chat->screen, buf_str(&chat->line), plain_width(buf_str(&chat->plain)));
}

// Two or three texts in one line.
static void print_about(struct chat *chat, const char *first, const char *second, const char *third) {
    chat->scratch.len = 0;
    if (buf_append_text(&chat->scratch, first) || buf_append_text(&chat->scratch, second) ||
        buf_append_text(&chat->scratch, third) || buf_append(&chat->scratch, "", 1))
        return;
    print_own(chat, chat->scratch.data);
}

static void print_news(struct chat *chat) {
    if (chat->call.room.news[0]) print_own(chat, chat->call.room.news);
    chat->call.room.news[0] = '\0';
}

// It stands where the activity stood. What was not shown, or is not kept any more, is not told of.
static void print_gone(struct chat *chat, const struct herald_event *event) {
    int64_t now = clock_wall_ms();
    size_t at = recent_find(&chat->said, event);
    if (at == RECENT_KEPT) return;
    const struct shown shown = {.who = str_of(chat->said.of[at].who), .what = STR("[deleted]")};
    if (!format(chat, &shown, chat->said.of[at].said_ms, "")) return;
    (void)screen_change(&chat->screen, chat->said.of[at].line, buf_str(&chat->line),
                        plain_width(buf_str(&chat->plain)));
    if (!chat->said.of[at].asked) return;
    char when[DISPLAY_TIME]; // it may not be on the screen any more
    display_time(chat->said.of[at].said_ms, now, when);
    print_about(chat, "deleted: your message of ", when, "");
}

static void print_kept(struct chat *chat, const struct herald_event *event) {
    size_t at = recent_find(&chat->said, event);
    if (at != RECENT_KEPT) chat->said.of[at].asked = false;
    print_about(chat, event->code[0] ? "not edited: " : "not deleted: ", event->text, "");
}

static void show_status(struct chat *chat) {
    const char *user = chat->args->user ? chat->args->user : LOGIN_ANONYMOUS;
    const char *room = chat->args->to ? chat->args->to : chat->args->with;
    const char *word = chat->args->to ? " in " : " with ";
    const char *state = chat->quits ? "leaving" : "not connected";
    size_t unsent = herald_unsent(chat->call.session);
    chat->scratch.len = chat->plain.len = 0;
    int status = buf_printf(&chat->scratch, "%s | %s%s%s | ", chat->call.server, user, room ? word : "",
                            room ? room : "");
    if (!status && chat->connected && !chat->quits)
        status = buf_printf(&chat->scratch, "%u ms", chat->call.latency_ms);
    else if (!status)
        status = buf_append_text(&chat->scratch, state);
    if (!status)
        status = buf_printf(&chat->scratch, " | %u reconnect%s", chat->losses, chat->losses == 1 ? "" : "s");
    if (!status && unsent > 0) status = buf_printf(&chat->scratch, " | %zu bytes unsent", unsent);
    if (status || buf_append_text(&chat->plain, " ") || plain_append(&chat->plain, buf_str(&chat->scratch)))
        return;
    screen_status(&chat->screen, buf_str(&chat->plain));
}

static void show(struct chat *chat) {
    struct typed typed = typing_now(chat->typing);
    show_status(chat);
    screen_typed(&chat->screen, typed.text, typed.len, typed.cursor);
    screen_show(&chat->screen);
}

// --- what happens ---------------------------------------------------------------------------------------

// A server sends back what it takes, in order.
static void note_heard(struct chat *chat, const char *user) {
    if (chat->owed > 0 && is_own(chat, user)) chat->owed--;
}

static void take_registered(const struct args *args) {
    if (args->made_secret) say("registered %s; the password is %s", args->user, args->secret.data);
    (void)enter_save(args);
}

static void take_event(struct chat *chat, const struct herald_event *event) {
    switch (event->kind) {
    case HERALD_REGISTERED: take_registered(chat->args); break;
    case HERALD_ACTIVITY:
        note_heard(chat, event->user);
        print_activity(chat, event);
        break;
    case HERALD_EDITED: print_activity(chat, event); break;
    case HERALD_GONE: print_gone(chat, event); break;
    case HERALD_KEPT: print_kept(chat, event); break;
    case HERALD_LOGGED_IN:
        if (!chat->screen.is_on && !chat->args->made_secret) (void)enter_save(chat->args);
        if (chat->losses > 0 && !chat->connected) print_about(chat, "reconnected to ", event->server, "");
        chat->connected = true;
        break;
    case HERALD_MET:
        if (chat->screen.is_on)
            print_about(chat, event->server, " is a new server; its key is ", event->text);
        break;
    case HERALD_LOST:
        if (chat->connected) print_about(chat, event->server, ": ", event->text);
        if (chat->connected) chat->losses++;
        if (herald_unsent(chat->call.session) == 0) chat->owed = 0; // what is in doubt was told
        for (size_t i = 0; i < RECENT_KEPT; i++) chat->said.of[i].asked = false;
        chat->connected = false;
        break;
    case HERALD_MISSED: print_about(chat, "missed messages: ", event->text, ""); break;
    case HERALD_MISSED_ROOMS: print_own(chat, ROOM_MISSED); break;
    case HERALD_LEFT_OUT:
        chat->owed -= chat->owed > 0;
        print_about(chat, "not posted: ", event->text, "");
        if (room_cure(event)) print_own(chat, room_cure(event));
        break;
    case HERALD_ENDED:
        chat->end = *event;
        chat->ended = true;
        break;
    default: break;
    }
}

static void take_events(struct chat *chat) {
    struct herald_event event;
    chat->call.silent = chat->screen.is_on;
    while (!chat->ended && call_next(&chat->call, &event)) {
        take_event(chat, &event);
        if (chat->screen.is_on) print_news(chat);
        call_shown(&chat->call, event.cursor);
        if (event.kind == HERALD_ACTIVITY && event.id > 0) {
            chat->read_id = event.id;
            (void)str_copy(str_of(event.room_uuid), chat->room_uuid, sizeof chat->room_uuid);
        }
    }
    const char *uuid = chat->room_uuid, *with = chat->args->with;
    if (chat->read_id > 0 &&
        herald_mark_read(chat->call.session, with ? NULL : uuid, with ? uuid : NULL, chat->read_id) == 0)
        chat->read_id = 0;
}

// Stops as Ctrl-Z asks, and goes on when the shell says so.
static void stop(struct chat *chat) {
    sigset_t set;
    screen_leave(&chat->screen);
    sigemptyset(&set);
    sigaddset(&set, SIGTSTP);
    sigprocmask(SIG_UNBLOCK, &set, NULL);
    raise(SIGTSTP); // returns when it is continued
    sigprocmask(SIG_BLOCK, &set, NULL);
    screen_enter(&chat->screen);
    chat->resumed = true;
}

static void take_signal(struct chat *chat) {
    for (int number; (number = signals_take(chat->call.signals));) {
        switch (number) {
        case SIGWINCH:
            typing_resize(chat->typing);
            screen_enter(&chat->screen);
            break;
        case SIGTSTP: stop(chat); break;
        case SIGCONT: // after a SIGSTOP nothing is known of the terminal
            if (!chat->resumed) chat->screen.is_on = false;
            if (!chat->resumed) screen_enter(&chat->screen);
            chat->resumed = false;
            break;
        default: chat->quits = true; break;
        }
    }
}

// --- keys -----------------------------------------------------------------------------------------------

static void read_keys(struct chat *chat) {
    memmove(chat->keys, chat->keys + chat->keys_at, chat->keys_len - chat->keys_at);
    chat->keys_len -= chat->keys_at;
    chat->keys_at = 0;
    ssize_t got = read(STDIN_FILENO, chat->keys + chat->keys_len, sizeof chat->keys - chat->keys_len);
    if (got < 0 && (errno == EINTR || errno == EAGAIN)) return;
    if (got <= 0)
        chat->quits = true; // the terminal is gone
    else
        chat->keys_len += (size_t)got;
}

// A character of UTF-8 may come in pieces; what is none becomes the replacement character.
static bool take_character(struct chat *chat, struct str left, wchar_t *character) {
    unsigned char first = (unsigned char)left.ptr[0];
    size_t wanted = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : first >= 0xC0 ? 2 : 1;
    struct glyph glyph = glyph_next(left);
    if (glyph.kind == GLYPH_BROKEN && left.len < wanted) return false;
    *character = glyph.kind == GLYPH_BROKEN ? 0xFFFD : (wchar_t)glyph.character;
    chat->keys_at += glyph.len;
    bool ends = *character == '\n' || *character == '\r';
    if (*character == '\t' || (chat->pastes && *character < ' ' && !ends)) *character = ' ';
    return true;
}

static bool take_key(struct chat *chat, wchar_t *character) {
    while (!*chat->instead) {
        struct str left = {chat->keys + chat->keys_at, chat->keys_len - chat->keys_at};
        struct key key = {.kind = KEY_PART};
        if (left.len > 0) key = key_next(left);
        if (key.kind == KEY_PART) return false;
        if (key.kind == KEY_PLAIN) return take_character(chat, left, character);
        chat->keys_at += key.len;
        if (key.kind != KEY_MAPPED) chat->pastes = key.kind == KEY_PASTE;
        bool blank = key.kind == KEY_MAPPED && key.as[0] == ' ';
        if (key.kind == KEY_MAPPED && !(blank && chat->last <= ' ')) chat->instead = key.as;
    }
    *character = (unsigned char)*chat->instead++;
    return true;
}

static void post_held(struct chat *chat);

// Lines that came one behind the other were pasted, perhaps by mistake: many of them are asked about.
static void settle(struct chat *chat) {
    struct pollfd more = {.fd = STDIN_FILENO, .events = POLLIN};
    char count[16];
    if (chat->held_count == 0 || chat->asks || chat->pastes || poll(&more, 1, PASTE_MS) > 0) return;
    if (chat->held_count <= AT_ONCE) {
        post_held(chat);
        return;
    }
    chat->asks = true;
    (void)snprintf(count, sizeof count, "%u", chat->held_count);
    print_about(chat, count, " lines were pasted: press y to post them, any other key to cancel", "");
}

// False: it is no answer, for more is pasted.
static bool take_answer(struct chat *chat, wchar_t character) {
    chat->asks = false;
    if (chat->pastes || *chat->instead || chat->keys_at < chat->keys_len) return false;
    if (character == 'y' || character == 'Y') {
        post_held(chat);
    } else {
        chat->held.len = chat->held_count = 0;
        print_own(chat, "not posted");
    }
    return true;
}

static int next_key(void *context, wchar_t *character) {
    struct chat *chat = context;
    for (;;) {
        take_events(chat);
        if (chat->quits || chat->ended) return 0;
        if (take_key(chat, character)) {
            if (chat->asks && take_answer(chat, *character)) continue;
            chat->last = *character;
            if (*character != CONTROL_L) return 1;
            screen_enter(&chat->screen);
        }
        settle(chat);
        show(chat);
        const struct call_wait wait = {.input = STDIN_FILENO,
                                       .output = chat->screen.fd,
                                       .writes = screen_waits(&chat->screen),
                                       .most_ms = -1};
        unsigned ready = call_wait(&chat->call, &wait);
        if (ready & CALL_SIGNAL) take_signal(chat);
        if (ready & CALL_INPUT) read_keys(chat);
        if (ready & CALL_BROKEN) chat->quits = true;
    }
}

// --- lines ----------------------------------------------------------------------------------------------

static void help(struct chat *chat) {
    static const char *const lines[] = {
        "type a message and press Enter to post it; a JSON object is posted unchanged",
        "/undo: delete your last message; repeat to delete earlier messages",
        "/edit TEXT: replace your last message in a room",
        "/quit: exit (also Ctrl-C, or Ctrl-D on an empty line)",
        "/help: show this help",
        "//text: post a message that begins with /",
        "Up, Down: input history; Ctrl-A, Ctrl-E: start, end of line; Ctrl-W, Ctrl-U: delete word, line",
        "Ctrl-L: redraw the screen; Ctrl-Z: suspend (resume with fg)",
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) print_own(chat, lines[i]);
}

static void post(struct chat *chat, struct str line) {
    int status = note_publish(chat->call.session, line, chat->args, true, &chat->scratch);
    chat->owed += status == 0;
    if (status == -2) print_own(chat, "not posted: the send queue is full; try again in a moment");
    if (status == -1) print_about(chat, "not posted: ", herald_error(chat->call.session), "");
}

static void undo(struct chat *chat) {
    size_t at = recent_last(&chat->said);
    if (chat->owed > 0 || chat->held_count > 0) // that is what was posted last
        print_own(chat, "not deleted: the message is still being sent; try again in a moment");
    else if (at == RECENT_KEPT)
        print_own(chat, "you have no message to delete here; herald chat --since 1h loads earlier messages");
    else if (herald_take_back(chat->call.session, chat->said.of[at].origin, chat->said.of[at].number))
        print_about(chat, "not deleted: ", herald_error(chat->call.session), "");
    else
        chat->said.of[at].asked = true;
}

static void edit(struct chat *chat, struct str text) {
    size_t at = recent_last(&chat->said);
    chat->scratch.len = 0;
    if (note_is_blank(text) || (!chat->args->to && !chat->args->with))
        print_own(chat, "not edited: /edit needs the new text, and works only in a room");
    else if (chat->owed > 0 || chat->held_count > 0)
        print_own(chat, "not edited: the message is still being sent; try again in a moment");
    else if (at == RECENT_KEPT)
        print_own(chat, "you have no message to edit here; herald chat --since 1h loads earlier messages");
    else if (note_write(&chat->scratch, text, chat->args->user, chat->said.of[at].said_ms) ||
             herald_edit(chat->call.session, chat->said.of[at].origin, chat->said.of[at].number,
                         chat->scratch.data, chat->scratch.len))
        print_about(chat, "not edited: ", herald_error(chat->call.session), "");
}

static void keep(struct chat *chat, struct str line) {
    typing_remember(chat->typing, line);
    history_add(line);
}

static void post_held(struct chat *chat) {
    struct str left = buf_str(&chat->held), line;
    while (text_line(&left, &line)) {
        bool escaped = line.len > 1 && line.ptr[0] == '/'; // and another one
        keep(chat, line);
        post(chat, (struct str){line.ptr + escaped, line.len - escaped});
    }
    chat->held.len = chat->held_count = 0;
}

static void take_line(struct chat *chat, struct str line) {
    if (line.len == 0 || line.ptr[0] != '/' || (line.len > 1 && line.ptr[1] == '/')) {
        if (note_is_blank(line)) return;
        if (buf_append_str(&chat->held, line) || buf_append_text(&chat->held, "\n"))
            print_own(chat, "out of memory");
        chat->held_count++;
        return;
    }
    keep(chat, line);
    if (str_equal_text(line, "/undo"))
        undo(chat);
    else if (str_equal_text(line, "/edit"))
        edit(chat, STR(""));
    else if (line.len >= strlen(EDIT) && memcmp(line.ptr, EDIT, strlen(EDIT)) == 0)
        edit(chat, (struct str){line.ptr + strlen(EDIT), line.len - strlen(EDIT)});
    else if (str_equal_text(line, "/quit"))
        chat->quits = true;
    else if (str_equal_text(line, "/help"))
        help(chat);
    else
        print_own(chat, "unknown command; /help lists the commands, and // starts a message with /");
}

static void remember(void *context, struct str line) {
    typing_remember(context, line);
}

// --- from the beginning to the end ----------------------------------------------------------------------

// Without the window, so that whatever is to be said stands where errors do.
static bool log_in(struct chat *chat) {
    const struct call_wait wait = {.input = -1, .output = -1, .most_ms = -1};
    for (;;) {
        take_events(chat);
        if (chat->ended || chat->connected) return chat->connected && !chat->ended;
        if (!(call_wait(&chat->call, &wait) & CALL_SIGNAL)) continue;
        int number = signals_take(chat->call.signals);
        if (number == SIGINT || number == SIGTERM || number == SIGHUP) return false;
    }
}

static void leave(struct chat *chat) {
    const struct call_wait wait = {.input = -1, .output = -1, .most_ms = -1};
    if (chat->held_count <= AT_ONCE) post_held(chat);
    chat->quits = true;
    show_status(chat);
    screen_show(&chat->screen);
    call_leave(&chat->call, LEAVE_MS);
    for (take_events(chat); !chat->ended; take_events(chat))
        if (call_wait(&chat->call, &wait) & CALL_SIGNAL && signals_take(chat->call.signals) != SIGWINCH)
            chat->call.leave_by_ms = 1; // at once
}

static enum exits converse(struct chat *chat) {
    struct err err = {0};
    struct buf line = {0};
    chat->typing = typing_open(next_key, chat, &err);
    if (!chat->typing) {
        say("%s", err.text);
        return EXIT_REFUSED;
    }
    if (history_load(remember, chat->typing, &err))
        print_about(chat, "cannot load the input history: ", err.text, "");
    screen_enter(&chat->screen);
    if (chat->args->to)
        print_about(chat, "this is the room ", chat->args->to, ": only its members receive these messages");
    if (chat->args->with) print_about(chat, "these are direct messages with ", chat->args->with, "");
    print_own(chat, "/help lists the commands, /quit exits");
    print_news(chat);
    while (!chat->quits && !chat->ended && typing_line(chat->typing, &line)) take_line(chat, buf_str(&line));
    if (!chat->ended) leave(chat);
    buf_wipe(&line);
    return EXIT_DONE;
}

// What was in doubt when a server was lost was told then; at the end only what was posted since is.
static enum exits conclude(const struct chat *chat) {
    if (chat->quits && chat->end.status == HERALD_UNKNOWN && chat->owed == 0) return EXIT_DONE;
    enum exits outcome = call_outcome(&chat->call, &chat->end);
    if (outcome != EXIT_DONE && chat->owed == 1)
        say("your last line may not have been posted; press Up in the next chat to recall it");
    else if (outcome != EXIT_DONE && chat->owed > 1)
        say("your last %u lines may not have been posted; press Up in the next chat to recall them",
            chat->owed);
    return outcome;
}

static enum exits run(struct chat *chat, bool registers) {
    struct err err = {0};
    enum exits outcome;
    const struct call_plan plan = {.registers = registers, .terminal = true, .hears = true};
    if (screen_open(&chat->screen, &err)) {
        say("chat %s; use herald follow and herald post instead", err.text);
        return EXIT_USAGE;
    }
    if (!call_open(&chat->call, chat->args, &plan, &outcome)) {
        screen_close(&chat->screen);
        return outcome;
    }
    if (log_in(chat)) outcome = converse(chat);
    typing_close(chat->typing);
    screen_close(&chat->screen);
    if (chat->ended) outcome = call_keep(&chat->call, conclude(chat));
    call_close(&chat->call);
    return outcome;
}

static enum exits start(struct args *args, bool registers) {
    enum exits outcome = EXIT_REFUSED;
    struct chat *chat = calloc(1, sizeof *chat);
    if (chat) chat->display = display_open(display_language());
    if (chat && chat->display) {
        chat->args = args;
        chat->instead = "";
        chat->colours = display_colours();
        outcome = run(chat, registers);
    } else {
        say("out of memory");
    }
    if (!chat) return outcome;
    display_close(chat->display);
    buf_wipe(&chat->held);
    buf_free(&chat->line);
    buf_free(&chat->plain);
    buf_free(&chat->scratch);
    free(chat);
    return outcome;
}

enum exits chat_run(struct args *args) {
    return start(args, false);
}

enum exits chat_course(struct args *args) {
    if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO) || args->json) return follow_course(args);
    return start(args, enter_registers(args));
}
