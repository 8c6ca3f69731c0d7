// herald post: what is to be posted goes to the session as fast as that takes it, then the session is left, and
// the server's close is the receipt.
//
//   text, file, feed ──► session ──► server
#include "cli/args.h"

#include "base/clock.h"
#include "cli/live/attach.h"
#include "cli/live/call.h"
#include "cli/live/feed.h"
#include "cli/live/room.h"
#include "cli/live/room_messages.h"
#include "cli/live/thread.h"
#include "cli/local/place.h"
#include "cli/output.h"
#include "cli/signals.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SERVER_PATIENCE_MS 30000 // for a server that takes nothing any more, and says nothing
#define INTERRUPT_MS       2000
#define PROGRESS_FIRST_MS  1000
#define PROGRESS_EACH_MS   250

struct post {
    struct live_call call;
    struct args *args;
    struct input_feed feed;
    bool by_lines, interrupted;
    bool entered, apart; // at a server; from one, and it was said
    bool refused;        // the one activity
    bool acknowledged;
    uint64_t id;                 // of the message that was acknowledged last
    const char *cure;            // that was said last
    uint64_t began_ms, shown_ms; // progress
    size_t unsent;
    uint64_t moved_ms; // when `unsent` changed
};

// --- one activity ---------------------------------------------------------------------------------------

// Implements --whole. Standard input is the text of one note or, with --raw, one JSON object.
static int read_input(const struct args *args, const char *user, int64_t now, struct buf *out,
                      struct err *err) {
    struct decode input;
    struct buf whole = {0};
    int status = decode_open(&input, STDIN_FILENO, NULL, err);
    while (!status && !input.ended && whole.len <= LINES_MOST) status = decode_more(&input, &whole, err);
    struct str text = decode_unmarked(buf_str(&whole));
    while (text.len > 0 && (text.ptr[text.len - 1] == '\n' || text.ptr[text.len - 1] == '\r')) text.len--;
    if (!status && whole.len > LINES_MOST)
        status = err_set(err, ERR_LIMIT, "standard input is longer than 4 MiB; post it in parts");
    if (!status && note_is_blank(text))
        status = err_set(err, ERR_INVALID, "standard input is empty, so nothing was posted");
    if (!status) status = args->raw ? buf_append_str(out, text) : note_write_mended(out, text, user, now);
    decode_close(&input);
    buf_wipe(&whole);
    return status;
}

// Reads the message from the arguments, --file or standard input. Prints the cause and returns false on failure.
static bool compose(const struct args *args, const char *user, struct buf *out) {
    struct err err = {.text = "out of memory"};
    // A repeat with the same key must have the same content, so a keyed note has no timestamp.
    int64_t now = args_listed(args, CLI_OPTION_key) ? 0 : clock_wall_ms();
    int status = args->file ? place_read(args->file, LINES_MOST, 0, out, &err) || decode_whole(out, &err)
                 : args_listed(args, CLI_OPTION_whole) ? read_input(args, user, now, out, &err)
                                                       : note_write_words(out, args, 0, user, now);
    if (status) say("%s", err.text);
    return !status;
}

static enum exits publish_one(struct post *post) {
    const char *path = post->args->file;
    if (note_is_posted(post->args) &&
        note_add_fields(&post->feed.scratch, call_reply_fields(&post->call)) != 0)
        return output_out_of_memory();
    if (note_publish(&post->call, buf_str(&post->feed.scratch), false, NULL) == 0) return EXIT_DONE;
    say("%s%s%s", path ? path : "", path ? ": " : "", post->call.refusal.text);
    if (path) say("the file must contain one JSON message; to post each line: herald post - < %s", path);
    return EXIT_REFUSED;
}

// Implements --as, which only the HTTP API supports.
static enum exits post_for_user(struct args *args, const char *user) {
    struct buf activity = {0};
    if (!args->to || args->target->user || args->secret_option || args->secret_file) {
        say("--as: needs --to GROUP and an admin token, and takes no user or password");
        return EXIT_USAGE;
    }
    enum exits outcome =
        compose(args, user, &activity) ? message_post_as(args, user, &activity) : EXIT_REFUSED;
    buf_free(&activity);
    return outcome;
}

// --- waiting --------------------------------------------------------------------------------------------

static void show_progress(struct post *post, uint64_t now) {
    struct buf line = {0};
    if (!isatty(STDERR_FILENO) || now < post->began_ms + PROGRESS_FIRST_MS ||
        now < post->shown_ms + PROGRESS_EACH_MS || post->feed.lines.number == 0)
        return;
    post->shown_ms = now;
    if (buf_printf(&line, "\rherald: %llu lines, %zu bytes still to be sent\033[K",
                   (unsigned long long)post->feed.lines.number, post->unsent) == 0)
        (void)say_raw(STDERR_FILENO, buf_str(&line));
    buf_free(&line);
}

static void hide_progress(struct post *post) {
    if (post->shown_ms) (void)say_raw(STDERR_FILENO, STR("\r\033[K"));
    post->shown_ms = 0;
}

// Once all is given, the server has so long for each step it makes. Behind the last one libherald waits for its
// close, and looks for another server as long as it takes when this one is lost.
static void watch(struct post *post, uint64_t now) {
    size_t unsent = call_unsent(&post->call);
    if (unsent != post->unsent) post->moved_ms = now;
    post->unsent = unsent;
    bool waits = post->call.leaving && post->entered && !post->apart && unsent > 0;
    if (!waits) post->moved_ms = now;
    if (!post->interrupted) post->call.leave_by_ms = waits ? post->moved_ms + SERVER_PATIENCE_MS : 0;
    show_progress(post, now);
}

// True: end at once.
static bool interrupt(struct post *post) {
    signals_take(post->call.signals);
    if (post->interrupted) return true;
    post->interrupted = true;
    feed_stop(&post->feed);
    call_leave(&post->call, INTERRUPT_MS);
    return false;
}

static void wait_more(struct post *post) {
    const struct call_wait wait = {.input = feed_wants(&post->feed) ? STDIN_FILENO : -1,
                                   .output = -1,
                                   .most_ms = isatty(STDERR_FILENO) ? PROGRESS_EACH_MS : -1};
    unsigned ready = call_wait(&post->call, &wait);
    if (ready & CALL_INPUT) feed_read(&post->feed);
    if (ready & CALL_SIGNAL && interrupt(post)) post->call.leave_by_ms = 1;
}

// Said once for each server, not for each try to find another one.
static void lost(struct post *post, const struct herald_event *event) {
    hide_progress(post);
    if (!post->apart)
        say("%s%s%s; looking for a server", event->server, event->server[0] ? ": " : "", event->text);
    post->apart = true;
    const char *advice = call_advice(&post->call, event);
    if (advice) say("%s", advice);
}

static void left_out(struct post *post, const struct herald_event *event) {
    hide_progress(post);
    post->refused = !post->by_lines;
    if (post->by_lines)
        feed_left_out(&post->feed, event);
    else if (event->with[0] || event->room[0])
        say("not posted to %s: %s", event->with[0] ? event->with : event->room, event->text);
    else
        say("not posted: %s", event->text);
    const char *cure = room_cure(event);
    if (cure && cure != post->cure) say("%s", cure);
    post->cure = cure;
}

// Until the session has ended: `ended`.
static void run(struct post *post, struct herald_event *ended) {
    for (;;) {
        while (call_next(&post->call, ended)) {
            if (ended->kind == HERALD_ENDED) return;
            if (ended->kind == HERALD_LOGGED_IN) post->entered = true, post->apart = false;
            // Our own among them: a server that takes little at a time says so by what it sends back.
            if (ended->kind == HERALD_ACTIVITY) post->moved_ms = clock_monotonic_ms();
            if (ended->kind == HERALD_STORED) {
                post->acknowledged = true;
                post->id = ended->id;
                post->moved_ms = clock_monotonic_ms();
            }
            if (ended->kind == HERALD_LOST) lost(post, ended);
            if (ended->kind == HERALD_LEFT_OUT) left_out(post, ended);
        }
        feed_give(&post->feed, &post->call);
        if (!post->feed.reads && !post->call.leaving) call_leave(&post->call, 0);
        watch(post, clock_monotonic_ms());
        wait_more(post);
    }
}

static const char *lines_were(uint64_t count) {
    return count == 1 ? "line was" : "lines were";
}

static enum exits conclude(struct post *post, const struct herald_event *ended) {
    unsigned long long lines = (unsigned long long)post->feed.lines.number;
    if (post->refused) return EXIT_REFUSED;
    enum exits outcome = call_outcome(&post->call, ended);
    bool keyed = args_listed(post->args, CLI_OPTION_key) != NULL;
    if (keyed && post->acknowledged) {
        if (post->id == 0) say(MESSAGE_NOT_STORED);
        return message_report_post(post->args, 1, post->id);
    }
    if (keyed && outcome == EXIT_DONE)
        say("the message was posted, but this server ignores --key, so a repeated command would post it "
            "again");
    if (keyed && outcome == EXIT_UNKNOWN)
        say("run the same command again; a server that stores messages posts it only once");
    else if (outcome == EXIT_UNKNOWN)
        say("check with herald follow --since 5m%s which messages arrived, and post the others again",
            post->args->to || post->args->with ? ", with the same user and room," : "");
    if (outcome == EXIT_UNKNOWN && post->by_lines) say("%llu %s read", lines, lines_were(lines));
    if (post->call.http != NULL && post->by_lines && outcome != EXIT_DONE && post->feed.given > 0)
        say("posting stopped at line %llu; later lines were not posted",
            (unsigned long long)post->feed.numbers[post->feed.given % FEED_KEPT]);
    else if (outcome == EXIT_UNREACHABLE && post->by_lines && post->call.logged_in)
        say("%llu %s read; the end of that input was not posted", lines, lines_were(lines));
    uint64_t count = post->by_lines ? post->feed.posted : 1;
    bool has_failed = count == 0 && (post->feed.failed || post->interrupted || post->feed.missing > 0);
    if (outcome == EXIT_DONE && !has_failed)
        outcome = message_report_post(post->args, count, count == 1 ? post->id : 0);
    if (outcome != EXIT_DONE || !post->by_lines) return outcome; // an interrupt came too late
    if (post->feed.failed)
        say("earlier lines were posted; that line and later lines were not");
    else if (post->interrupted)
        say("interrupted: %llu %s posted", (unsigned long long)post->feed.posted,
            lines_were(post->feed.posted));
    else if (post->feed.missing > 0)
        say((post->args->to || post->args->with) && post->feed.posted == 0 ? "nothing was posted"
                                                                           : "all other lines were posted");
    else
        return EXIT_DONE;
    return EXIT_REFUSED;
}

static enum exits post_all(struct post *post) {
    struct herald_event ended;
    const struct call_plan plan = {.once = !post->by_lines};
    // The password can be the first line of standard input. The message is read before call_open blocks Ctrl-C.
    enum exits outcome = call_find_password(post->args);
    if (outcome != EXIT_DONE) return outcome;
    if (!post->by_lines && !compose(post->args, note_actor(post->args), &post->feed.scratch))
        return EXIT_REFUSED;
    if (!call_open(&post->call, post->args, &plan, &outcome)) return outcome;
    post->began_ms = post->moved_ms = clock_monotonic_ms();
    if (!post->by_lines) feed_stop(&post->feed);
    if (!post->by_lines) outcome = publish_one(post);
    if (outcome == EXIT_DONE) {
        run(post, &ended);
        hide_progress(post);
        outcome = conclude(post, &ended);
    }
    call_close(&post->call);
    return outcome;
}

static enum exits post_run(struct args *args) {
    if (!thread_check_option(args)) return EXIT_USAGE;
    if (args_listed(args, CLI_OPTION_attach) != NULL) return attach_post(args);
    bool from_input = args->word_count == 1 && strcmp(args->words[0], "-") == 0;
    bool whole = args_listed(args, CLI_OPTION_whole) != NULL, by_lines = from_input && !whole;
    if (whole && (!from_input || args->file)) {
        say("--whole: applies only to standard input: herald post --whole -");
        return EXIT_USAGE;
    }
    if ((args->word_count > 0) == (args->file != NULL)) {
        say("%s; see herald post --help",
            args->file != NULL ? "--file replaces the text; to post a file with a text, use --attach FILE"
                               : "nothing to post: give a text, - to read standard input, or --file FILE");
        return EXIT_USAGE;
    }
    if (args->raw && !from_input) {
        say("--raw: applies only to standard input: herald post --raw -, or herald post --raw --whole -");
        return EXIT_USAGE;
    }
    const char *key = args_listed(args, CLI_OPTION_key), *user = args_listed(args, CLI_OPTION_as);
    if (by_lines && (key || user)) {
        say("%s: applies to one message; give a text, --file FILE or --whole", key ? "--key" : "--as");
        return EXIT_USAGE;
    }
    if (key && ((!args->to && !args->with) || !message_key_is_valid(key))) {
        say("--key: needs --to or --with, and 1 to 255 printable ASCII characters without spaces or quotes");
        return EXIT_USAGE;
    }
    if (user) return post_for_user(args, user);
    struct post *post = calloc(1, sizeof *post);
    if (!post) {
        say("out of memory");
        return EXIT_REFUSED;
    }
    post->args = args;
    post->by_lines = by_lines;
    enum exits outcome = EXIT_REFUSED;
    if (feed_init(&post->feed, !args->raw))
        say("out of memory");
    else
        outcome = post_all(post);
    feed_fini(&post->feed);
    free(post);
    return outcome;
}

// Only the HTTP API has these options.
static enum cli_needs needs_of_post(const struct args *args) {
    if (args_listed(args, CLI_OPTION_as)) return FOR_TOKEN;
    return args_listed(args, CLI_OPTION_attach) || args_listed(args, CLI_OPTION_thread) ? FOR_MEMBER
                                                                                        : FOR_UNSTATED;
}

const struct cli_row post_command = {
    .name = "post",
    .words = "TEXT... | - | --file FILE",
    .most = -1,
    .does = "post messages",
    .section = CLI_MESSAGING,
    .needs = FOR_STREAM,
    .needs_with = needs_of_post,
    .run = post_run,
    .more =
        "TEXT is posted as an Activity Streams Create of a Note. FILE contains one message (activity) in "
        "JSON. With -, each JSON object on standard input is posted as it is, and other lines become notes.\n"
        "Invalid lines are reported and skipped, and the command reconnects if the connection is lost.\n"
        "The exit status is 0 only if the server accepted everything and closed the connection.\n"
        "Without -u, an access token in HERALD_TOKEN or --token-file posts as its user, over HTTP.\n"
        "--attach uploads files over HTTP, and resumes after interruptions. TEXT is then optional.\n"
        "--thread replies to a message, whose ID herald history or post --key prints. It uses HTTP.\n"
        "To delete a message, type /undo in herald chat --since 1h, or use herald message for a room.",
    .manual = "An object can span several lines. Input that cannot be posted, such as malformed JSON, is "
              "reported with its line numbers and skipped; the rest is posted, and the exit status is 1. "
              "Invalid UTF-8 is replaced with U+FFFD. If the connection is lost while standard input is "
              "being posted, the command keeps trying to reconnect to any of the servers. It then resends "
              "unacknowledged room messages, without duplicating them.",
    .example = "-u alice --to staff 'Lunch at noon?'",
};
