// herald chat: activities above, the typed line below, one loop.
//
//   server ──► session ──► display ──► screen ──► terminal
//                 ▲                      ▲            │ keys
//                 └── note ◄── line ◄── typing ◄──────┘
//
// typing_line asks for a key whenever it needs one (next_key), and while there is none all else goes on
// there.
#include "cli/live/chat.h"

#include "base/clock.h"
#include "base/glyph.h"
#include "cli/live/enter.h"
#include "cli/live/follow.h"
#include "cli/live/note.h"
#include "cli/signals.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LEAVE_MS 2000
#define AT_ONCE  5  // lines that are posted without a question
#define PASTE_MS 20 // what comes so soon behind a line was not typed

#define CONTROL_L 0x0C

// --- what happens ---------------------------------------------------------------------------------------

// A server sends back what it takes, in order.
static void note_heard(struct chat *chat, const char *user) {
    if (chat->owed > 0 && chat_is_own(chat, user)) chat->owed--;
}

static void take_registered(const struct args *args) {
    if (args->made_secret) say("registered %s; the password is %s", route_user(args), args->secret.data);
    (void)enter_save(args);
}

static void take_event(struct chat *chat, const struct herald_event *event) {
    switch (event->kind) {
    case HERALD_REGISTERED: take_registered(chat->args); break;
    case HERALD_ACTIVITY:
        note_heard(chat, event->user);
        if (event->id == 0 || event->id > chat->loaded_id) chat_print_activity(chat, event, false);
        break;
    case HERALD_PLACE:
        if (chat->wants_recent) chat_load_recent(chat);
        break;
    case HERALD_EDITED: chat_print_activity(chat, event, true); break;
    case HERALD_GONE: chat_print_gone(chat, event); break;
    case HERALD_KEPT: chat_print_kept(chat, event); break;
    case HERALD_LOGGED_IN:
        if (!chat->screen.is_on && !chat->args->made_secret) (void)enter_save(chat->args);
        if (chat->losses > 0 && !chat->connected)
            chat_print_about(chat, "reconnected to ", event->server, "");
        chat->connected = true;
        break;
    case HERALD_MET:
        if (chat->screen.is_on)
            chat_print_about(chat, event->server, " is a new server; its key is ", event->text);
        break;
    case HERALD_LOST:
        if (chat->connected) chat_print_about(chat, event->server, event->server[0] ? ": " : "", event->text);
        const char *advice = call_advice(chat->call, event);
        if (advice) chat_print_own(chat, advice);
        if (chat->connected) chat->losses++;
        if (call_unsent(chat->call) == 0) chat->owed = 0; // what is in doubt was told
        for (size_t i = 0; i < RECENT_KEPT; i++) chat->said.of[i].asked = false;
        chat->connected = false;
        break;
    case HERALD_MISSED: chat_print_about(chat, "missed messages: ", event->text, ""); break;
    case HERALD_MISSED_ROOMS: chat_print_own(chat, ROOM_MISSED); break;
    case HERALD_LEFT_OUT:
        chat->owed -= chat->owed > 0;
        chat_print_about(chat, "not posted: ", event->text, "");
        if (room_cure(event)) chat_print_own(chat, room_cure(event));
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
    chat->call->silent = chat->screen.is_on;
    while (!chat->ended && call_next(chat->call, &event)) {
        take_event(chat, &event);
        if (chat->screen.is_on) chat_print_news(chat);
        call_shown(chat->call, event.cursor);
        if (event.kind == HERALD_ACTIVITY && event.id > chat->loaded_id) chat_note_shown(chat, &event);
    }
    chat_mark_read(chat);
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
    for (int number; (number = signals_take(chat->call->signals));) {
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
    chat_print_about(chat, count, " lines were pasted: press y to post them, any other key to cancel", "");
}

// False: it is no answer, for more is pasted.
static bool take_answer(struct chat *chat, wchar_t character) {
    chat->asks = false;
    if (chat->pastes || *chat->instead || chat->keys_at < chat->keys_len) return false;
    if (character == 'y' || character == 'Y') {
        post_held(chat);
    } else {
        chat->held.len = chat->held_count = 0;
        chat_print_own(chat, "not posted");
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
        int most_ms = chat_unread_step(chat);
        chat_show(chat);
        const struct call_wait wait = {.input = STDIN_FILENO,
                                       .output = chat->screen.fd,
                                       .writes = screen_waits(&chat->screen),
                                       .most_ms = most_ms};
        unsigned ready = call_wait(chat->call, &wait);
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
        "/rooms: list your rooms and their unread counts",
        "/to GROUP, /with LOGIN, /public: change to a room, a user or the public stream",
        "/quit: exit (also Ctrl-C, or Ctrl-D on an empty line)",
        "/help: show this help",
        "//text: post a message that begins with /",
        "Up, Down: input history; Ctrl-A, Ctrl-E: start, end of line; Ctrl-W, Ctrl-U: delete word, line",
        "Ctrl-L: redraw the screen; Ctrl-Z: suspend (resume with fg)",
    };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) chat_print_own(chat, lines[i]);
}

static void post(struct chat *chat, struct str line) {
    int status = note_publish(chat->call, line, true, &chat->scratch);
    chat->owed += status == 0;
    if (status == -2) chat_print_own(chat, "not posted: the send queue is full; try again in a moment");
    if (status == -1) chat_print_about(chat, "not posted: ", chat->call->refusal.text, "");
}

static void undo(struct chat *chat) {
    size_t at = recent_last(&chat->said);
    if (chat->owed > 0 || chat->held_count > 0) // that is what was posted last
        chat_print_own(chat, "not deleted: the message is still being sent; try again in a moment");
    else if (at == RECENT_KEPT)
        chat_print_own(chat,
                       "you have no message to delete here; herald chat --since 1h loads earlier messages");
    else if (call_change(chat->call, chat->said.of[at].origin, chat->said.of[at].number, STR("")))
        chat_print_about(chat, "not deleted: ", chat->call->refusal.text, "");
    else
        chat->said.of[at].asked = true;
}

static void edit(struct chat *chat, struct str text) {
    size_t at = recent_last(&chat->said);
    chat->scratch.len = 0;
    if (note_is_blank(text) || (!chat->args->to && !chat->args->with))
        chat_print_own(chat, "not edited: /edit needs the new text, and works only in a room");
    else if (chat->owed > 0 || chat->held_count > 0)
        chat_print_own(chat, "not edited: the message is still being sent; try again in a moment");
    else if (at == RECENT_KEPT)
        chat_print_own(chat,
                       "you have no message to edit here; herald chat --since 1h loads earlier messages");
    else if (note_write(&chat->scratch, text, route_user(chat->args), chat->said.of[at].said_ms) ||
             call_change(chat->call, chat->said.of[at].origin, chat->said.of[at].number,
                         buf_str(&chat->scratch)))
        chat_print_about(chat, "not edited: ", chat->call->refusal.text, "");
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

// Sends what is unsent, and waits for the session to end.
static void log_out(struct chat *chat) {
    const struct call_wait wait = {.input = -1, .output = -1, .most_ms = -1};
    call_leave(chat->call, LEAVE_MS);
    for (take_events(chat); !chat->ended; take_events(chat))
        if (call_wait(chat->call, &wait) & CALL_SIGNAL && signals_take(chat->call->signals) != SIGWINCH)
            chat->call->leave_by_ms = 1; // at once
}

// Lines that were typed before the command still go to the previous room.
static void change_room(struct chat *chat, struct str name, bool direct) {
    if (!chat->connected || chat->held_count > AT_ONCE) {
        chat_print_own(chat, chat->connected ? "room not changed: first post or cancel the pasted lines"
                                             : "room not changed: not connected; try again in a moment");
        return;
    }
    struct chat_room *room = chat_room_open(chat, name, direct);
    if (!room) return;
    post_held(chat);
    chat->wants_recent = false;
    log_out(chat);
    if (chat->end.status != HERALD_DONE && chat->owed > 0)
        chat_print_own(chat, "your last lines may not have been posted; press Up to recall them");
    (void)call_keep(chat->call, EXIT_DONE);
    call_close(chat->call);
    chat_room_close(chat->room);
    chat->room = room;
    chat->call = &room->call;
    chat->args = &room->args;
    chat->connected = true;
    chat->ended = false;
    chat_room_begin(chat);
}

// Returns true if the line is this command, alone or followed by a space and *rest.
static bool is_command(struct str line, const char *command, struct str *rest) {
    size_t len = strlen(command);
    if (line.len < len || memcmp(line.ptr, command, len) != 0 || (line.len > len && line.ptr[len] != ' '))
        return false;
    len += line.len > len;
    *rest = (struct str){line.ptr + len, line.len - len};
    return true;
}

static void take_room_name(struct chat *chat, struct str name, bool direct) {
    while (name.len > 0 && name.ptr[0] == ' ') name = (struct str){name.ptr + 1, name.len - 1};
    while (name.len > 0 && name.ptr[name.len - 1] == ' ') name.len--;
    if (name.len > 0)
        change_room(chat, name, direct);
    else
        chat_print_own(chat, "room not changed: use /to GROUP or /with LOGIN; /rooms lists your rooms");
}

static void take_line(struct chat *chat, struct str line) {
    if (line.len == 0 || line.ptr[0] != '/' || (line.len > 1 && line.ptr[1] == '/')) {
        if (note_is_blank(line)) return;
        if (buf_append_str(&chat->held, line) || buf_append_text(&chat->held, "\n"))
            chat_print_own(chat, "out of memory");
        chat->held_count++;
        return;
    }
    struct str rest;
    keep(chat, line);
    if (str_equal_text(line, "/undo"))
        undo(chat);
    else if (is_command(line, "/edit", &rest))
        edit(chat, rest);
    else if (str_equal_text(line, "/rooms"))
        chat_list_rooms(chat);
    else if (is_command(line, "/to", &rest))
        take_room_name(chat, rest, false);
    else if (is_command(line, "/with", &rest))
        take_room_name(chat, rest, true);
    else if (str_equal_text(line, "/public"))
        change_room(chat, STR(""), false);
    else if (str_equal_text(line, "/quit"))
        chat->quits = true;
    else if (str_equal_text(line, "/help"))
        help(chat);
    else
        chat_print_own(chat, "unknown command; /help lists the commands, and // starts a message with /");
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
        if (!(call_wait(chat->call, &wait) & CALL_SIGNAL)) continue;
        int number = signals_take(chat->call->signals);
        if (number == SIGINT || number == SIGTERM || number == SIGHUP) return false;
    }
}

static void leave(struct chat *chat) {
    if (chat->held_count <= AT_ONCE) post_held(chat);
    chat->quits = true;
    chat->wants_recent = false;
    chat_show_status(chat);
    screen_show(&chat->screen);
    log_out(chat);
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
        chat_print_about(chat, "cannot load the input history: ", err.text, "");
    chat_unread_open(chat);
    screen_enter(&chat->screen);
    chat_print_news(chat);
    while (!chat->quits && !chat->ended && typing_line(chat->typing, &line)) take_line(chat, buf_str(&line));
    if (!chat->ended) leave(chat);
    chat_unread_close(chat);
    buf_wipe(&line);
    return EXIT_DONE;
}

// What was in doubt when a server was lost was told then; at the end only what was posted since is.
static enum exits conclude(const struct chat *chat) {
    if (chat->quits && chat->end.status == HERALD_UNKNOWN && chat->owed == 0) return EXIT_DONE;
    enum exits outcome = call_outcome(chat->call, &chat->end);
    if (outcome != EXIT_DONE && chat->owed == 1)
        say("your last line may not have been posted; press Up in the next chat to recall it");
    else if (outcome != EXIT_DONE && chat->owed > 1)
        say("your last %u lines may not have been posted; press Up in the next chat to recall them",
            chat->owed);
    return outcome;
}

static enum exits run(struct chat *chat, bool registers) {
    struct live_call first;
    struct err err = {0};
    enum exits outcome;
    const struct call_plan plan = {.registers = registers, .terminal = true, .hears = true};
    if (screen_open(&chat->screen, &err)) {
        say("chat %s; use herald follow and herald post instead", err.text);
        return EXIT_USAGE;
    }
    if (!call_open(&first, chat->args, &plan, &outcome)) {
        screen_close(&chat->screen);
        return outcome;
    }
    chat->call = &first;
    chat_room_begin(chat);
    chat_print_own(chat, "/help lists the commands, /quit exits");
    if (log_in(chat)) outcome = converse(chat);
    typing_close(chat->typing);
    screen_close(&chat->screen);
    if (chat->ended) outcome = call_keep(chat->call, conclude(chat));
    call_close(chat->call);
    chat->call = NULL;
    chat_room_close(chat->room);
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

static enum exits chat_run(struct args *args) {
    return start(args, false);
}

const struct cli_row chat_command = {
    .name = "chat",
    .words = "",
    .does = "read and post messages interactively",
    .section = CLI_MESSAGING,
    .needs = FOR_STREAM,
    .run = chat_run,
    .more = "Needs a terminal. Type /help to list the chat commands. Exit with /quit, Ctrl-D or Ctrl-C.",
    .manual =
        "`/undo` deletes the last message that USER posted at this server, including a message sent "
        "with `post`. Use --since 1h to load earlier messages first. Clients that received the message "
        "are notified of the deletion, and the message is no longer delivered. In a room, `/edit TEXT` "
        "replaces the user's last message.\n\n"
        "A room opens with its latest 50 messages, unless --since or a saved cursor chooses the start. "
        "The status line names the room, and counts the unread mentions, direct messages and messages in "
        "other rooms every 10 seconds. It leaves out rooms whose notifications are off. "
        "`/rooms` lists the user's rooms with their unread counts. Messages that are shown count as "
        "read, unless earlier unread messages were not shown. The chat then prints their number and "
        "the command that shows them. All of this needs the address of the HTTP API, as described "
        "under --to. `/to GROUP`, `/with LOGIN` and `/public` change to another room, a direct "
        "conversation or the public stream. After such a change, --cursor-file is no longer updated.",
    .example = "-u alice --to staff",
};

static enum exits chat_course(struct args *args) {
    if (isatty(STDERR_FILENO))
        say("each line of input is posted to the public stream; herald help lists the commands");
    if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO) || args->json) return follow_course(args);
    return start(args, enter_registers(args));
}

const struct cli_row course_command = {
    .name = "",
    .words = "",
    .does = "",
    .needs = FOR_STREAM,
    .needs_port = true,
    .run = chat_course,
    .more =
        "On a terminal, herald runs chat. Otherwise it posts standard input and prints incoming messages.\n"
        "If the user has no given or saved password, the user is registered first.",
};
