// herald mirror: keeps an up-to-date copy of the account database as files in a directory.
//
//   GET /v1/changes ──► note the changes ──► short delay ──► fetch and write ──► mirror.state
//          ▲                                                                          │
//          └─────────────── resume from the saved revision, on any server ◄───────────┘
//
// An error during the first sync ends the command. A later error is reported once and retried. The files and
// the state file stay unchanged, so the retry starts from the same point.
#include "cli/args.h"

#include "base/atomic_file.h"
#include "base/clock.h"
#include "cli/manage/changes.h"
#include "cli/manage/progress.h"
#include "cli/mirror/mirror_accounts.h"
#include "cli/mirror/mirror_edits.h"
#include "cli/mirror/mirror_hook.h"
#include "cli/mirror/mirror_settings.h"
#include "cli/signals.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define GATHER_MS 100u   // delay after the first change, to batch the changes that follow
#define SHARE     4u     // writing files takes at most 1/SHARE of the elapsed time
#define REST_DISK 60000u // longest retry pause after a write error, which is logged each time
// The minimum pause between two rewrites of files that another program changed, in case that program keeps
// changing them. The pause doubles up to MEND_MOST.
#define MEND_FIRST 100u
#define MEND_MOST  600000u

struct mirror {
    struct api api;
    const char *directory;
    int lock, timer, ears; // descriptors; `ears` polls signals, the timer and local edits
    struct mirror_state state;
    struct accounts accounts;
    struct setting_files settings;
    struct hook hook;
    struct stamp seen;    // database revision reached in the change feed
    struct stamp written; // database revision of the files; 0.0 if unknown or with --forget
    struct changes changes;
    uint64_t due_ms;   // when to write the pending changes; 0 if there are none
    bool troubled;     // "no server reachable" has been reported
    bool unwritten;    // the last write failed
    unsigned pause_ms; // current retry backoff
    uint64_t busy_ms;  // duration of the last write
    unsigned mend_ms;  // current pause between repairs of locally changed files
    uint64_t mend_at;  // no locally changed file is repaired before this time
};

// --- the directory --------------------------------------------------------------------------------------

// Checks that the mirror would not overwrite files that it did not create.
static bool is_free(const char *directory) {
    static const char *const names[] = {"accounts.jsonl", "accounts.csv", "settings"};
    char path[PLACE_MAX + 16];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", directory, names[i]);
        if (access(path, F_OK) != 0) continue;
        say("%s exists and was not written by herald mirror; use another directory, or move it away", path);
        return false;
    }
    return true;
}

static enum exits keep_state(const struct mirror *mirror) {
    struct err err = {0};
    if (mirror_state_write(mirror->directory, mirror->api.urls, mirror->api.named, &mirror->state, &err) == 0)
        return EXIT_DONE;
    say("%s", err.text);
    return EXIT_REFUSED;
}

static enum exits open_directory(struct mirror *mirror) {
    const struct args *args = mirror->api.args;
    struct err err = {0};
    mirror->directory = args->words[0];
    if (strlen(mirror->directory) > PLACE_MAX / 2) {
        say("%s: the path is too long", mirror->directory);
        return EXIT_USAGE;
    }
    if (!place_is_permitted(mirror->directory)) return EXIT_REFUSED;
    if (atomic_file_directory(mirror->directory, &err) != 0) {
        say("%s", err.text);
        return EXIT_REFUSED;
    }
    mirror->lock = open(mirror->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (mirror->lock < 0) {
        say("cannot open the directory %s: %s", mirror->directory, strerror(errno));
        return EXIT_REFUSED;
    }
    if (flock(mirror->lock, LOCK_EX | LOCK_NB) != 0) {
        say("another herald mirror is already using %s", mirror->directory);
        return EXIT_REFUSED;
    }
    if (mirror_state_read(mirror->directory, mirror->api.urls, mirror->api.named, &mirror->state, &err) !=
        0) {
        say("%s", err.text);
        return EXIT_REFUSED;
    }
    if (mirror->state.absent && !is_free(mirror->directory)) return EXIT_USAGE;
    if (mirror->state.absent) return keep_state(mirror); // mark the directory as a mirror
    if (args->forget || !mirror->state.known || !settings_are_there(&mirror->settings)) {
        settings_forget(&mirror->settings, true);
        mirror->state.clock = (struct stamp){0};
    }
    mirror->written = mirror->state.clock;
    return EXIT_DONE;
}

static bool open_ears(struct mirror *mirror) {
    struct epoll_event event = {.events = EPOLLIN};
    mirror->timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    mirror->ears = epoll_create1(EPOLL_CLOEXEC);
    if (mirror->timer >= 0 && mirror->ears >= 0 &&
        epoll_ctl(mirror->ears, EPOLL_CTL_ADD, mirror->timer, &event) == 0 &&
        epoll_ctl(mirror->ears, EPOLL_CTL_ADD, mirror->api.signals, &event) == 0)
        return true;
    say("cannot wait for changes: %s", strerror(errno));
    return false;
}

// Starts watching the files for local changes. Without --both-ways a failure is tolerated, and local changes
// are then found at the next start.
static bool open_watch(struct mirror *mirror) {
    struct epoll_event event = {.events = EPOLLIN};
    struct err err = {0};
    int status = watch_open(&mirror->settings, &err);
    if (status == 0 && epoll_ctl(mirror->ears, EPOLL_CTL_ADD, mirror->settings.watch, &event) != 0)
        status = err_system(&err, errno, "cannot watch for local edits");
    if (status == 0) return true;
    say("%s", err.text);
    if (!mirror->settings.both_ways)
        say("files that are changed locally will be restored only at the next start");
    return !mirror->settings.both_ways;
}

// --- writing --------------------------------------------------------------------------------------------

static void tell_whole(const struct mirror *mirror) {
    struct buf line = {0};
    if (progress_number(&line, mirror->accounts.count) == 0 && buf_append_text(&line, " users, ") == 0 &&
        progress_number(&line, mirror->state.setting_count) == 0)
        say("%s: %.*s settings", mirror->directory, (int)line.len, line.data);
    buf_free(&line);
}

// Runs the --exec command. The state file first records that the command is due, so that it still runs if the
// mirror is killed and restarted. With `news`, the command runs even during its retry backoff.
static enum exits tell(struct mirror *mirror, bool news) {
    struct hook *hook = &mirror->hook;
    if (!hook->command) buf_truncate(&hook->changed, 0);
    if (hook->changed.len > 0) mirror->state.untold = true;
    enum exits outcome = keep_state(mirror);
    if (outcome != EXIT_DONE || !hook->command || !mirror->state.untold) return outcome;
    if (!news && clock_monotonic_ms() < hook->again_ms) return outcome;
    if (!hook_run(hook, &mirror->api)) return mirror->api.args->once ? EXIT_REFUSED : EXIT_DONE;
    mirror->state.untold = false;
    return keep_state(mirror);
}

// Gets the server's current database revision. Changes made while the accounts and settings are downloaded
// appear in the change feed after *clock.
static enum exits find_clock(struct api *api, struct stamp *clock) {
    struct ask ask;
    api_fill(api, &ask, "GET", "/v1/identities?limit=1", (struct str){0});
    enum exits outcome = api_ask(api, &ask);
    if (outcome == EXIT_DONE && !stamp_parse(str_of(ask.request.clock), clock)) {
        say("%s: cannot parse the response; is it a Herald server?", api->urls[ask.server]);
        outcome = EXIT_REFUSED;
    }
    ask_fini(&ask);
    return outcome;
}

// Uploads local edits and saves the state file, so that a restarted mirror does not mistake its own uploads
// for remote changes.
static enum exits send_edits(struct mirror *mirror) {
    struct buf *changed = &mirror->hook.changed;
    size_t before = changed->len;
    enum exits outcome = edits_send(&mirror->settings, changed);
    return changed->len > before && keep_state(mirror) != EXIT_DONE ? EXIT_REFUSED : outcome;
}

// Delays the next repair of locally changed files, in case another program keeps changing them.
static void pause_mending(struct mirror *mirror) {
    uint64_t now = clock_monotonic_ms();
    bool again = mirror->mend_ms && now < mirror->mend_at + 2 * (uint64_t)mirror->mend_ms;
    mirror->mend_ms = clock_backoff(again ? mirror->mend_ms : 0, MEND_FIRST, MEND_MOST);
    mirror->mend_at = now + mirror->mend_ms;
}

// Updates the mirror's files, either with the pending changes from the change feed or with a full download.
static enum exits update(struct mirror *mirror) {
    struct mirror_state *state = &mirror->state;
    const struct stamp none = {0};
    struct stamp clock = mirror->seen;
    uint64_t began = clock_monotonic_ms();
    bool all = !stamp_later(&state->clock, &none);
    struct buf *changed = &mirror->hook.changed;
    size_t before = changed->len;
    bool mends = mirror->settings.hurt || (mirror->settings.others && mirror->accounts.all);
    enum exits outcome = all ? find_clock(&mirror->api, &clock) : EXIT_DONE;
    if (outcome == EXIT_DONE && accounts_are_strange(&mirror->accounts, &clock)) outcome = EXIT_REFUSED;
    mirror->accounts.clock = clock;
    mirror->accounts.anew = mirror->written.epoch != 0 && mirror->written.epoch != clock.epoch;
    if (outcome == EXIT_DONE) outcome = accounts_update(&mirror->accounts, state, all, changed);
    if (outcome == EXIT_DONE && mirror->settings.both_ways) outcome = send_edits(mirror);
    if (outcome == EXIT_DONE) outcome = settings_update(&mirror->settings, all, changed);
    mirror->unwritten = outcome != EXIT_DONE;
    mirror->busy_ms = 0; // a failed update does not count as writing time
    if (outcome != EXIT_DONE) return outcome;
    mirror->busy_ms = clock_monotonic_ms() - began;
    state->clock = mirror->written = clock;
    mirror->pause_ms = 0;
    if (mends) pause_mending(mirror);
    outcome = tell(mirror, changed->len > before);
    known_nodes_learn(&mirror->api); // discover nodes for failover
    if (outcome == EXIT_DONE && all) tell_whole(mirror);
    return outcome;
}

// --- following the change feed ---------------------------------------------------------------------------

// Schedules an update of the files in `ms` milliseconds. The delay is longer if the previous update was slow.
static void make_due(struct mirror *mirror, uint64_t ms) {
    if (ms < mirror->busy_ms * (SHARE - 1)) ms = mirror->busy_ms * (SHARE - 1);
    if (ms < GATHER_MS) ms = GATHER_MS;
    uint64_t due_ms = clock_monotonic_ms() + ms;
    if (mirror->due_ms && mirror->due_ms <= due_ms) return;
    mirror->due_ms = due_ms;
    const struct itimerspec when = {
        .it_value = {.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000}};
    (void)timerfd_settime(mirror->timer, 0, &when, NULL);
}

static void make_due_at(struct mirror *mirror, uint64_t at_ms) {
    uint64_t now = clock_monotonic_ms();
    make_due(mirror, at_ms > now ? at_ms - now : 0);
}

// Handles local file changes: schedules the upload of edits, and the restoration of other changed files.
static void heed(struct mirror *mirror) {
    struct setting_files *settings = &mirror->settings;
    watch_hear(settings);
    bool edited = watch_look(settings), mends = settings->hurt;
    if (settings->others && accounts_as_left(&mirror->accounts, &mirror->state))
        settings->others = false;
    else if (settings->others)
        mends = mirror->accounts.all = true;
    if (edited && settings->both_ways) make_due(mirror, 0);
    if (mends) make_due_at(mirror, mirror->mend_at);
}

static bool take_change(void *context, const struct value *change) {
    struct mirror *mirror = context;
    if (!stamp_parse(value_member_text(change, "clock"), &mirror->seen)) return true;
    struct str uuid = value_member_text(change, "uuid"), key = value_member_text(change, "key");
    struct str member = value_member_text(change, "member"), group = value_member_text(change, "group");
    if (uuid.len > 0) accounts_note(&mirror->accounts, uuid);
    if (member.len > 0)
        accounts_note(&mirror->accounts, member);
    else if (group.len > 0 && !str_equal_text(value_member_text(change, "kind"), "group_add"))
        mirror->accounts.all = true; // a group change affects each member's account line
    if (key.len > 0 && settings_note(&mirror->settings, key) != 0) return false;
    if (uuid.len > 0 || key.len > 0 || group.len > 0) make_due(mirror, 0);
    return true;
}

static void hear(void *context) {
    struct mirror *mirror = context;
    if (mirror->troubled) say("%s: mirroring resumed", mirror->directory);
    mirror->troubled = false;
    if (!mirror->unwritten) mirror->pause_ms = 0;
}

// Follows the change feed. Returns the request when it ends, or NULL when a write is due or a signal arrives
// (api.interrupted).
static struct ask *listen(struct mirror *mirror) {
    struct api *api = &mirror->api;
    uint64_t times;
    mirror->due_ms = 0;
    accounts_forget(&mirror->accounts); // the feed will resend the unwritten changes
    mirror->seen = mirror->state.clock;
    stamp_format(&mirror->seen, mirror->changes.since);
    changes_begin(&mirror->changes);
    mirror->changes.ask.patient = false;
    servers_start(&api->servers, &mirror->changes.ask, 0);
    heed(mirror);
    if (mirror->hook.command && mirror->state.untold) make_due_at(mirror, mirror->hook.again_ms);
    struct ask *over = NULL;
    while (!over && !api->interrupted) {
        over = servers_wait(&api->servers, -1, mirror->ears);
        if (!over && signals_take(api->signals) != 0) api->interrupted = true;
        if (!over) heed(mirror);
        if (!over && read(mirror->timer, &times, sizeof times) == (ssize_t)sizeof times) break;
    }
    if (!over) servers_drop(&api->servers, &mirror->changes.ask);
    return over;
}

// --- error handling --------------------------------------------------------------------------------------

static void rest(struct mirror *mirror) {
    unsigned most = mirror->unwritten && !mirror->settings.waiting ? REST_DISK : API_PAUSE_MOST;
    api_pause(&mirror->api, &mirror->pause_ms, most);
}

// Handles the end of the change feed request. Returns EXIT_DONE if the mirror can resume.
static enum exits take_over(struct mirror *mirror, const struct ask *over) {
    bool answered = over->end == ASK_ANSWERED;
    if (answered && over->status == 200 && !mirror->changes.broken)
        return EXIT_DONE;                  // the server is shutting down cleanly
    if (answered && over->status == 410) { // the server cannot resume from this revision
        settings_forget(&mirror->settings, false);
        mirror->state.clock = (struct stamp){0};
        return EXIT_DONE;
    }
    bool lasts = changes_refused(over);
    if (!mirror->troubled || lasts) {
        enum exits outcome = refusal_say(&mirror->api, over);
        if (lasts) return outcome;
        say("%s is not updated until a server is reachable; retrying", mirror->directory);
    }
    mirror->troubled = true;
    return EXIT_DONE;
}

static enum exits keep(struct mirror *mirror) {
    const struct stamp none = {0};
    while (!mirror->api.interrupted) {
        enum exits outcome = EXIT_DONE;
        if (stamp_later(&mirror->state.clock, &none)) {
            struct ask *over = listen(mirror);
            if (over) outcome = take_over(mirror, over);
            changes_end(&mirror->changes);
            if (outcome != EXIT_DONE) return outcome;
            if (over) rest(mirror);
            if (over || mirror->api.interrupted) continue;
        }
        if (update(mirror) != EXIT_DONE && !mirror->api.interrupted) rest(mirror);
    }
    return EXIT_DONE;
}

// --- the command ----------------------------------------------------------------------------------------

static enum exits run(struct mirror *mirror) {
    const struct stamp none = {0};
    enum exits outcome = open_directory(mirror);
    if (outcome != EXIT_DONE) return outcome;
    bool watches = mirror->settings.both_ways || !mirror->api.args->once;
    if (!open_ears(mirror) || (watches && !open_watch(mirror))) return EXIT_REFUSED;
    mirror->hook.all = mirror->state.untold; // the changed names were lost in the restart
    // Accept only servers that have reached the saved database revision, so that older data never replaces
    // the files.
    if (stamp_later(&mirror->state.clock, &mirror->api.servers.clock))
        mirror->api.servers.clock = mirror->state.clock;
    if (mirror->api.args->once) mirror->state.clock = none;
    if (!stamp_later(&mirror->state.clock, &none))
        outcome = update(mirror);
    else if (mirror->state.untold)
        outcome = tell(mirror, true);
    if (mirror->api.interrupted && !mirror->api.args->once) return EXIT_DONE; // A signal is its normal end.
    if (outcome != EXIT_DONE) return outcome;
    if (mirror->api.args->once) return mirror->settings.refused ? EXIT_REFUSED : EXIT_DONE;
    return keep(mirror);
}

static bool may_change(const struct mirror *mirror) {
    if (!mirror->settings.both_ways || mirror->api.is_token) return true;
    say("--both-ways changes settings: give an admin token with --token-file or HERALD_TOKEN");
    api_advise_directory(&mirror->api);
    return false;
}

static enum exits mirror_run(struct args *args) {
    static struct mirror mirror;
    enum exits outcome;
    mirror = (struct mirror){.lock = -1, .timer = -1, .ears = -1};
    args->route->local.waits_forever =
        !args->once && mirror_state_exists(args->words[0]); // It may start before its server.
    if (!api_open(&mirror.api, args, &outcome)) return outcome;
    mirror.changes =
        (struct changes){.api = &mirror.api, .heard = hear, .take = take_change, .context = &mirror};
    mirror.accounts.api = mirror.settings.api = &mirror.api;
    mirror.accounts.directory = mirror.settings.directory = args->words[0];
    mirror.settings.state = &mirror.state;
    mirror.settings.both_ways = args->both_ways;
    mirror.settings.watch = -1;
    mirror.hook = (struct hook){.command = args->exec, .directory = args->words[0], .most_ms = HOOK_MOST_MS};
    if (args->timeout_ms > HOOK_MOST_MS) mirror.hook.most_ms = (unsigned)args->timeout_ms;
    outcome =
        api_identify(&mirror.api, CREDENTIALS_OPTIONAL) && may_change(&mirror) ? run(&mirror) : EXIT_USAGE;
    accounts_forget(&mirror.accounts);
    mirror_state_fini(&mirror.state);
    buf_free(&mirror.hook.changed);
    if (mirror.settings.watch >= 0) close(mirror.settings.watch);
    if (mirror.ears >= 0) close(mirror.ears);
    if (mirror.timer >= 0) close(mirror.timer);
    if (mirror.lock >= 0) close(mirror.lock);
    api_close(&mirror.api);
    return outcome;
}

static enum cli_needs needs_of_mirror(const struct args *args) {
    return args->both_ways ? FOR_ADMIN : FOR_UNSTATED;
}

const struct cli_row mirror_command = {
    .name = "mirror",
    .words = "DIR",
    .least = 1,
    .most = 1,
    .does = "keep users and settings synced to a directory",
    .section = CLI_ADMINISTRATION,
    .needs = FOR_READER,
    .needs_with = needs_of_mirror,
    .run = mirror_run,
    .more = "DIR gets accounts.jsonl and accounts.csv, in the format of herald user export, and one file for "
            "each setting in DIR/settings. Files are replaced atomically after each change. After a restart, "
            "the mirror resumes from any of the servers. Press Ctrl-C to stop.",
    .manual = "DIR is created if needed. A setting's file is named after its key: `app/theme` becomes "
              "`app%2Ftheme`. A replaced file keeps its owner, group and mode. New files have mode 0600. "
              "Damaged or deleted files are written again. An error at startup ends the command. Later "
              "errors, such as an unreachable server or a full disk, are reported and retried.",
    .example = "accounts --once",
};
