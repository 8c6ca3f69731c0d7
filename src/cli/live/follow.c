// herald follow: what comes, line by line, to standard output.
//
//   server ──► session ──► display ──► outlet ──► standard output
//                 ▲                       │ full: nothing more is taken from the session
//   feed ─────────┘                       ▼ nobody reads any more: the session is left
//   (course)
#include "cli/live/follow.h"

#include "base/clock.h"
#include "cli/live/call.h"
#include "cli/live/display.h"
#include "cli/live/enter.h"
#include "cli/live/feed.h"
#include "cli/live/recent.h"
#include "cli/live/room.h"
#include "cli/signals.h"
#include "render/plain.h"
#include "wire/value.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COLUMNS     1000 // of a line on a terminal; what is longer is there with --json
#define LEAVE_MS    1000 // for an orderly end, when nobody waits for it
#define PATIENCE_MS 30000
#define OUTLET_MOST (1u << 20) // bytes that may wait to be written: then nothing more is taken

// --- standard output ------------------------------------------------------------------------------------
// Written to only as fast as it is read, so that nothing else has to wait for it. The descriptor may be shared with
// others, so it is not made non-blocking: it is asked before each piece, which is so small that a pipe that can take
// anything takes it whole (pipe(7), PIPE_BUF).

struct outlet {
    int fd;
    struct buf pending; // the owner appends
    size_t written;     // of it
    uint64_t sent;      // ever
    bool broken;        // nothing more can be written
    int error;          // errno of why; EPIPE: nobody reads any more
};

static bool outlet_waits(const struct outlet *outlet) {
    return outlet->written < outlet->pending.len;
}

static bool outlet_full(const struct outlet *outlet) {
    return outlet->pending.len - outlet->written > OUTLET_MOST;
}

// What can be written without waiting.
static void outlet_flush(struct outlet *outlet) {
    while (outlet_waits(outlet) && !outlet->broken) {
        struct pollfd ready = {.fd = outlet->fd, .events = POLLOUT};
        size_t left = outlet->pending.len - outlet->written;
        if (poll(&ready, 1, 0) <= 0) break;
        ssize_t written =
            write(outlet->fd, outlet->pending.data + outlet->written, left < PIPE_BUF ? left : PIPE_BUF);
        if (written < 0 && (errno == EINTR || errno == EAGAIN)) break;
        if (written < 0) {
            outlet->broken = true;
            outlet->error = errno;
            break;
        }
        outlet->written += (size_t)written;
        outlet->sent += (uint64_t)written;
    }
    if (outlet->written < outlet->pending.len / 2) return;
    buf_consume(&outlet->pending, outlet->written);
    outlet->written = 0;
}

static uint64_t outlet_end(const struct outlet *outlet) {
    return outlet->sent + outlet->pending.len - outlet->written;
}

static void outlet_fini(struct outlet *outlet) {
    buf_free(&outlet->pending);
}

// --- what comes -----------------------------------------------------------------------------------------

struct follower {
    struct live_call call;
    struct args *args;
    struct display *display;
    struct outlet outlet;
    struct input_feed feed;
    bool feeds; // course
    bool colours, terminal;
    bool ids, all_rooms;
    bool failed; // out of memory, say
    bool interrupted;
    bool entered;            // at some time
    bool apart;              // from a server, and it was said
    uint64_t count;          // printed
    struct buf cursor, mark; // behind what was printed last, and a while ago; terminated
    uint64_t mark_end;       // of standard output, then
    struct recent said;
};

// Where to go on is behind what was written, not behind what waits for that.
static void note_written(struct follower *follow) {
    while (follow->mark.len > 0 || follow->cursor.len > 0) {
        if (follow->mark.len == 0) {
            struct buf spare = follow->mark;
            follow->mark = follow->cursor;
            follow->cursor = spare;
            follow->mark_end = outlet_end(&follow->outlet);
        }
        if (follow->outlet.sent < follow->mark_end) return;
        call_shown(&follow->call, follow->mark.data);
        follow->mark.len = 0;
    }
}

static void note_printed(struct follower *follow, const char *cursor) {
    if (!follow->args->cursor_file || !cursor[0]) return;
    follow->cursor.len = 0;
    if (buf_append(&follow->cursor, cursor, strlen(cursor) + 1)) follow->cursor.len = 0; // the next one, then
}

// Starts a line of text as `herald history` does: with the ID for --ids, and with the room for --all-rooms.
static int print_label(struct follower *follow, const struct herald_event *event) {
    struct buf *out = &follow->outlet.pending;
    bool direct = event->with[0] != '\0';
    int status = 0;
    if (follow->ids && !event->origin[0])
        status = buf_append_text(out, "- ");
    else if (follow->ids && room_is_origin(event->origin))
        status = buf_printf(out, "%" PRIu64 " ", event->number);
    else if (follow->ids)
        status = plain_append(out, str_of(event->origin)) || buf_printf(out, "/%" PRIu64 " ", event->number);
    if (status || !follow->all_rooms || event->kind == HERALD_GONE || (!direct && !event->room[0]))
        return status;
    return buf_append_text(out, direct ? "[with " : "[to ") ||
           plain_append(out, str_of(direct ? event->with : event->room)) || buf_append_text(out, "] ");
}

// Appends a JSON string with the path that identifies the message in the HTTP API.
static int print_path(struct buf *out, const struct herald_event *event) {
    char path[256];
    (void)snprintf(path, sizeof path, "/v1/activities/%.200s/%" PRIu64, event->origin, event->number);
    return value_write_text(out, str_of(path));
}

// Wraps a message in an Activity Streams object of this type. Only --ids and --all-rooms add fields beyond `target`.
static int print_wrapped(struct follower *follow, const char *type, const struct herald_event *event) {
    struct buf *out = &follow->outlet.pending;
    int status = buf_printf(out, "{\"type\":\"%s\"", type);
    if (event->origin[0]) status |= buf_append_text(out, ",\"target\":") || print_path(out, event);
    if (follow->ids || follow->all_rooms) {
        if (event->id) status |= buf_printf(out, ",\"id\":%" PRIu64, event->id);
        if (event->at_ms) status |= buf_printf(out, ",\"at\":%" PRIu64, event->at_ms);
        if (event->room[0])
            status |= buf_append_text(out, ",\"to\":") || value_write_text(out, str_of(event->room));
        if (event->with[0])
            status |= buf_append_text(out, ",\"with\":") || value_write_text(out, str_of(event->with));
        if (event->files[0]) status |= buf_printf(out, ",\"files\":%s", event->files);
    }
    return status || buf_append_text(out, ",\"object\":") || buf_append(out, event->json, event->json_len) ||
           buf_append_text(out, "}\n");
}

static int print_line(struct follower *follow, const struct herald_event *event) {
    struct buf *out = &follow->outlet.pending;
    struct shown shown;
    int64_t now = clock_wall_ms(), said = event->at_ms ? (int64_t)event->at_ms : now;
    if (follow->args->json && (follow->ids || follow->all_rooms))
        return print_wrapped(follow, "Create", event);
    if (follow->args->json)
        return buf_append(out, event->json, event->json_len) || buf_append_text(out, "\n") ? -1 : 0;
    if (display_activity(follow->display, (struct str){event->json, event->json_len}, str_of(event->user),
                         said, &shown))
        return -1;
    recent_note(&follow->said, event, shown.who, said, 0);
    return print_label(follow, event) ||
                   display_line(&shown, said, now, follow->terminal ? COLUMNS : 0, follow->colours, out) ||
                   display_files(follow->display, (struct str){event->json, event->json_len},
                                 str_of(event->files), out) ||
                   buf_append_text(out, "\n")
               ? -1
               : 0;
}

// A line of its own: what was printed stays. For a program it is what servers tell those who know no names.
static int print_gone(struct follower *follow, const struct herald_event *event) {
    struct buf *out = &follow->outlet.pending;
    char when[DISPLAY_TIME], what[400];
    int64_t now = clock_wall_ms();
    if (follow->args->json)
        return buf_append_text(out, "{\"type\":\"Delete\",\"object\":") || print_path(out, event) ||
               buf_append_text(out, "}\n");
    size_t at = recent_find(&follow->said, event);
    if (at == RECENT_KEPT) return 0; // it was never printed here, or long ago
    display_time(follow->said.of[at].said_ms, now, when);
    (void)snprintf(what, sizeof what, "message of %s at %s", follow->said.of[at].who, when);
    const struct shown shown = {.who = STR("deleted"), .what = str_of(what)};
    return print_label(follow, event) || display_line(&shown, now, now, 0, follow->colours, out) ||
                   buf_append_text(out, "\n")
               ? -1
               : 0;
}

// Prints the new content on a line of its own. For a program, it is an Activity Streams Update.
static int print_edited(struct follower *follow, const struct herald_event *event) {
    struct buf *out = &follow->outlet.pending;
    const struct str json = {event->json, event->json_len};
    struct shown shown;
    int64_t now = clock_wall_ms(), edited = event->at_ms ? (int64_t)event->at_ms : now;
    if (follow->args->json) return print_wrapped(follow, "Update", event);
    return display_activity(follow->display, json, str_of(event->user), edited, &shown) ||
                   print_label(follow, event) ||
                   display_line(&shown, edited, now, follow->terminal ? COLUMNS : 0, follow->colours, out) ||
                   display_files(follow->display, json, str_of(event->files), out) ||
                   buf_append_text(out, " (edited)\n")
               ? -1
               : 0;
}

static void take_activity(struct follower *follow, const struct herald_event *event) {
    const struct args *args = follow->args;
    if (print_line(follow, event)) {
        say("out of memory");
        follow->failed = true;
        call_leave(&follow->call, LEAVE_MS);
        return;
    }
    if (++follow->count == args->count) call_leave(&follow->call, LEAVE_MS);
}

static void take_registered(const struct args *args) {
    if (args->made_secret)
        say("registered %s; the password is %s", route_user(args), args->secret.data);
    else
        say("registered %s", route_user(args));
    (void)enter_save(args);
}

static void take_login(struct follower *follow, const char *server) {
    const struct args *args = follow->args;
    say("logged in as %s at %s%s%s",
        args->target->identity == AS_TOKEN ? "the token's user" : note_actor(args), server,
        args->to     ? ", for the room "
        : args->with ? ", for messages with "
                     : "",
        args->to     ? args->to
        : args->with ? args->with
                     : "");
    follow->apart = false;
    if (follow->entered) return;
    follow->entered = true;
    if (!args->made_secret) (void)enter_save(args);
}

static void take_event(struct follower *follow, const struct herald_event *event) {
    const struct args *args = follow->args;
    if (args->count && follow->count == args->count) return;
    note_printed(follow, event->cursor);
    switch (event->kind) {
    case HERALD_ACTIVITY: take_activity(follow, event); break;
    case HERALD_GONE:
        if (print_gone(follow, event)) say("out of memory");
        break;
    case HERALD_EDITED:
        if (print_edited(follow, event)) say("out of memory");
        break;
    case HERALD_REGISTERED: take_registered(args); break;
    case HERALD_LOGGED_IN: take_login(follow, event->server); break;
    case HERALD_LOST:
        if (!follow->apart)
            say("%s%s%s; trying again", event->server, event->server[0] ? ": " : "", event->text);
        follow->apart = true;
        const char *advice = call_advice(&follow->call, event);
        if (advice) say("%s", advice);
        break;
    case HERALD_MISSED:
        say("%s message%s missed because this client was too slow or disconnected", event->text,
            strcmp(event->text, "1") == 0 ? " was" : "s were");
        break;
    case HERALD_MISSED_ROOMS: say(ROOM_MISSED); break;
    case HERALD_LEFT_OUT: feed_left_out(&follow->feed, event); break;
    default: break;
    }
    if (follow->call.room.news[0]) say("%s", follow->call.room.news);
    follow->call.room.news[0] = '\0';
}

// --- waiting --------------------------------------------------------------------------------------------

// `was_full` means that events may have been left in the session, so there is no need to wait for new ones.
static void wait_more(struct follower *follow, bool was_full) {
    const struct call_wait wait = {.input = follow->feeds && feed_wants(&follow->feed) ? STDIN_FILENO : -1,
                                   .output = follow->outlet.broken ? -1 : STDOUT_FILENO,
                                   .writes = outlet_waits(&follow->outlet),
                                   .most_ms = was_full && !outlet_full(&follow->outlet) ? 0 : -1};
    unsigned ready = call_wait(&follow->call, &wait);
    if (ready & CALL_INPUT) feed_read(&follow->feed);
    if (ready & CALL_BROKEN) follow->outlet.broken = true;
    if (!(ready & CALL_SIGNAL)) return;
    signals_take(follow->call.signals);
    follow->interrupted = true;
    if (follow->call.leaving) follow->call.leave_by_ms = 1; // a second time: at once
    call_leave(&follow->call, LEAVE_MS);
}

static void run(struct follower *follow, struct herald_event *ended) {
    for (;;) {
        while (!outlet_full(&follow->outlet) && call_next(&follow->call, ended)) {
            if (ended->kind == HERALD_ENDED) return;
            take_event(follow, ended);
        }
        bool was_full = outlet_full(&follow->outlet);
        outlet_flush(&follow->outlet);
        note_written(follow);
        if (follow->outlet.broken) call_leave(&follow->call, LEAVE_MS);
        if (follow->feeds) {
            feed_give(&follow->feed, &follow->call);
            if (!follow->feed.reads && !follow->call.leaving) call_leave(&follow->call, PATIENCE_MS);
        }
        wait_more(follow, was_full);
    }
}

// What was printed is written before the end, unless nobody reads it, or not soon when a signal asks for the
// end.
static void write_rest(struct follower *follow) {
    struct pollfd waits[] = {{.fd = STDOUT_FILENO, .events = POLLOUT},
                             {.fd = follow->call.signals, .events = POLLIN}};
    for (;;) {
        outlet_flush(&follow->outlet);
        if (!outlet_waits(&follow->outlet) || follow->outlet.broken) return;
        int ready = poll(waits, 2, follow->interrupted ? LEAVE_MS : -1);
        if (ready == 0 || (ready > 0 && waits[1].revents)) return;
    }
}

static enum exits conclude(struct follower *follow, const struct herald_event *ended) {
    const struct args *args = follow->args;
    bool all = args->count && follow->count == args->count;
    if (follow->outlet.error && follow->outlet.error != EPIPE) {
        say("cannot write to standard output: %s", strerror(follow->outlet.error));
        return EXIT_REFUSED;
    }
    if (follow->failed || follow->feed.failed || follow->feed.missing > 0) return EXIT_REFUSED;
    if (follow->outlet.broken || all) return EXIT_DONE;
    if (follow->call.leaving && !follow->feeds) return EXIT_DONE; // as the user asked, by a signal
    return call_outcome(&follow->call, ended);
}

static enum exits follow_all(struct follower *follow) {
    struct herald_event ended;
    enum exits outcome;
    const struct call_plan plan = {.registers = follow->feeds && enter_registers(follow->args),
                                   .hears = true};
    if (!call_open(&follow->call, follow->args, &plan, &outcome)) return outcome;
    run(follow, &ended);
    write_rest(follow);
    note_written(follow);
    outcome = call_keep(&follow->call, conclude(follow, &ended));
    call_close(&follow->call);
    return outcome;
}

static enum exits start(struct args *args, bool feeds) {
    enum exits outcome = EXIT_REFUSED;
    struct follower *follow = calloc(1, sizeof *follow);
    if (follow) {
        follow->args = args;
        follow->feeds = feeds;
        follow->ids = args_listed(args, CLI_OPTION_ids) != NULL;
        follow->all_rooms = args_listed(args, CLI_OPTION_all_rooms) != NULL;
        follow->outlet.fd = STDOUT_FILENO;
        follow->terminal = isatty(STDOUT_FILENO);
        follow->colours = follow->terminal && display_colours();
        if (feed_init(&follow->feed, true) == 0) follow->display = display_open(display_language());
    }
    if (follow && follow->display)
        outcome = follow_all(follow);
    else
        say("out of memory");
    if (!follow) return outcome;
    display_close(follow->display);
    outlet_fini(&follow->outlet);
    buf_free(&follow->cursor);
    buf_free(&follow->mark);
    feed_fini(&follow->feed);
    free(follow);
    return outcome;
}

static enum exits follow_run(struct args *args) {
    if (args_listed(args, CLI_OPTION_all_rooms) == NULL || (!args->to && !args->with))
        return start(args, false);
    say("--all-rooms: cannot be combined with --to or --with; use only one of them");
    return EXIT_USAGE;
}

const struct cli_row follow_command = {
    .name = "follow",
    .words = "",
    .does = "print messages as they arrive",
    .section = CLI_MESSAGING,
    .needs = FOR_STREAM,
    .run = follow_run,
    .more = "Reconnects automatically. Stop it with Ctrl-C or a limit: timeout 1m herald follow -n 1",
    .manual = "Each message is one line, with the time when it was posted. After a lost connection, the "
              "command reconnects to any of the servers and replays the messages that it missed. It reports "
              "how many messages are no longer available. A deleted or edited message is reported on a line "
              "of its own. With --json, an edit is an Update whose `object` is the new content.",
    .example = "-u alice --to staff --since 1h --count 1",
};

enum exits follow_course(struct args *args) {
    return start(args, true);
}
