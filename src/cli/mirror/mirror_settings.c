// Writes the setting files of `herald mirror`. See mirror_settings.h.
#include "cli/mirror/mirror_settings.h"

#include "base/atomic_file.h"
#include "cli/connect/pages.h"
#include "cli/local/place.h"
#include "cli/manage/setting.h"
#include "cli/mirror/mirror_edits.h"
#include "store/backup/server_files.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdalign.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

// --- names ----------------------------------------------------------------------------------------------

static bool is_plain(char c, bool first) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || (c == '.' && !first);
}

bool setting_name(struct str key, char name[SETTING_NAME_SIZE]) {
    size_t at = 0;
    for (size_t i = 0; i < key.len; i++) {
        bool plain = is_plain(key.ptr[i], i == 0);
        if (at + (plain ? 1 : 3) >= SETTING_NAME_SIZE) return false;
        if (plain)
            name[at++] = key.ptr[i];
        else
            at += (size_t)snprintf(name + at, 4, "%%%02X", (unsigned char)key.ptr[i]);
    }
    name[at] = '\0';
    return at > 0;
}

static int digit(char c) {
    const char *digits = "0123456789ABCDEF", *found = c ? strchr(digits, c) : NULL;
    return found ? (int)(found - digits) : -1;
}

bool setting_key(const char *name, char key[SETTING_NAME_SIZE]) {
    char again[SETTING_NAME_SIZE];
    size_t len = 0;
    for (const char *c = name; *c; c++) {
        if (len + 1 >= SETTING_NAME_SIZE) return false;
        if (*c != '%') {
            key[len++] = *c;
            continue;
        }
        int high = digit(c[1]), low = high < 0 ? -1 : digit(c[2]);
        if (low < 0) return false;
        key[len++] = (char)(high * 16 + low);
        c += 2;
    }
    key[len] = '\0';
    return setting_name((struct str){key, len}, again) && strcmp(again, name) == 0;
}

// --- noting changes --------------------------------------------------------------------------------------

int settings_note(struct setting_files *settings, struct str key) {
    struct mirror_setting *setting = mirror_setting(settings->state, key, true);
    if (!setting) return -1;
    setting->due = true;
    return 0;
}

bool settings_path(const struct setting_files *settings, const char *name, char path[PLACE_MAX]) {
    int len = snprintf(path, PLACE_MAX, "%s/settings%s%s", settings->directory, name[0] ? "/" : "", name);
    return len > 0 && len < PLACE_MAX;
}

bool settings_are_there(const struct setting_files *settings) {
    char path[PLACE_MAX];
    return settings_path(settings, "", path) && access(path, F_OK) == 0;
}

void settings_forget(struct setting_files *settings, bool all) {
    char name[SETTING_NAME_SIZE], path[PLACE_MAX];
    for (size_t i = 0; i < settings->state->setting_count; i++) {
        struct mirror_setting *setting = &settings->state->settings[i];
        setting->version = 0;
        bool there = !all || (setting_name(str_of(setting->key), name) &&
                              settings_path(settings, name, path) && access(path, F_OK) == 0);
        if (!there) setting->sum[0] = '\0';
    }
}

// Returns true if a setting's file is unmodified since the mirror wrote it. With both_ways, a missing file
// counts as unmodified, because the user deleted it on purpose.
static bool is_as_left(const struct setting_files *settings, const struct mirror_setting *setting) {
    char name[SETTING_NAME_SIZE], path[PLACE_MAX], sum[MIRROR_SUM_SIZE] = "";
    struct buf value = {0};
    struct err err = {0};
    if (!setting_name(str_of(setting->key), name) || !settings_path(settings, name, path)) return true;
    int status = atomic_file_read(path, false, &value, &err);
    if (status == 0) mirror_sum(buf_str(&value), sum);
    buf_free(&value);
    if (status != 0 && err.code == ERR_LIMIT) return false; // larger than any value from the server
    return (status != 0 && err.code == ERR_ABSENT && settings->both_ways) || strcmp(sum, setting->sum) == 0;
}

// --- one file -------------------------------------------------------------------------------------------

int settings_add_changed(struct buf *changed, const char *name) {
    return buf_append_text(changed, "settings/") || buf_append_text(changed, name) ||
                   buf_append_text(changed, "\n")
               ? -1
               : 0;
}

static int write_value(struct setting_files *settings, const char *name, struct str value, bool *changed,
                       struct err *err) {
    char path[PLACE_MAX], beside[PLACE_MAX];
    struct atomic_file whole;
    if (!settings_path(settings, name, path) || !settings_path(settings, SETTING_BESIDE, beside))
        return err_set(err, ERR_INVALID, "%s: the path is too long", settings->directory);
    if (place_begin(&whole, path, beside, err) != 0) return -1;
    atomic_file_piece(&whole, value);
    return place_commit(&whole, changed, err);
}

static int remove_value(struct setting_files *settings, const char *name, bool *changed, struct err *err) {
    char path[PLACE_MAX];
    if (!settings_path(settings, name, path)) return 0;
    if (server_files_protect(path, err) != 0) return -1;
    *changed = unlink(path) == 0;
    if (*changed ? atomic_file_sync_name(path) == 0 : errno == ENOENT) return 0;
    return err_system(err, errno, "cannot remove %s", path);
}

// Writes the setting's current value to its file. value.ptr is NULL if the setting was deleted.
static int take_value(struct setting_files *settings, struct mirror_setting *setting, struct str value,
                      struct buf *changed, struct err *err) {
    char name[SETTING_NAME_SIZE];
    bool is_changed = false;
    if (!setting_name(str_of(setting->key), name)) {
        if (value.ptr && setting->version == 0) say("%s: the name is too long for a file", setting->key);
        return 0;
    }
    int status = settings->both_ways ? aside_replace(settings, setting, name, value, &is_changed, err)
                 : value.ptr         ? write_value(settings, name, value, &is_changed, err)
                                     : remove_value(settings, name, &is_changed, err);
    if (status != 0 || !is_changed) return status;
    return settings_add_changed(changed, name) == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

// Updates a setting's file from the server's response. On failure, reports the error and returns false.
static bool take_answer(struct setting_files *settings, struct mirror_setting *setting, const struct ask *ask,
                        struct buf *changed) {
    char sum[MIRROR_SUM_SIZE] = "";
    struct err err = {0};
    struct str value = ask->status == 200 ? buf_str(&ask->answer) : (struct str){0};
    if (value.ptr) mirror_sum(value, sum);
    if (settings->both_ways && edits_know(settings, setting, sum)) {
        setting->edit = EDIT_MADE; // keep the local file, which is not out of date
    } else if (take_value(settings, setting, value, changed, &err) != 0) {
        say("%s", err.text);
        if (err.code != ERR_INVALID) return false;
        settings->refused = true; // skip only this file, until its next change or a restart
        setting->due = false;
        return true;
    }
    setting->version = 0;
    if (value.ptr) (void)setting_version(ask->etag, &setting->version);
    (void)str_copy(str_of(sum), setting->sum, sizeof setting->sum);
    setting->due = false;
    return true;
}

// Fetches one setting. An unreachable server is not reported here, but by the retry loop.
static enum exits bring(struct setting_files *settings, struct mirror_setting *setting, struct buf *changed) {
    struct ask ask;
    enum exits outcome = EXIT_DONE;
    api_fill(settings->api, &ask, "GET", SETTINGS_PATH "/", str_of(setting->key));
    bool answered = api_wait(settings->api, &ask) && ask.end == ASK_ANSWERED;
    if (!answered)
        outcome = ask.end == ASK_DISTRUSTED ? refusal_say(settings->api, &ask) : EXIT_UNREACHABLE;
    else if (ask.status != 200 && ask.status != 404)
        outcome = refusal_say(settings->api, &ask);
    else if (!take_answer(settings, setting, &ask, changed))
        outcome = EXIT_REFUSED;
    ask_fini(&ask);
    return outcome;
}

// --- all settings ----------------------------------------------------------------------------------------

static int add_listed(void *context, struct buf *out, const struct value *listed) {
    struct setting_files *settings = context;
    uint64_t version = 0;
    (void)out;
    struct mirror_setting *setting = mirror_setting(settings->state, value_member_text(listed, "key"), true);
    if (!setting) return -1;
    (void)text_parse_u64(value_member_text(listed, "version"), &version);
    setting->due = version != setting->version || (!settings->both_ways && !is_as_left(settings, setting));
    return 0;
}

// Marks each setting whose file is out of date for fetching, including settings that the server no longer
// lists.
static enum exits note_all(struct setting_files *settings) {
    struct mirror_state *state = settings->state;
    const struct pages pages = {.api = settings->api,
                                .path = SETTINGS_PATH "?" PAGES_LIMIT,
                                .things = "settings",
                                .fd = -1, // nothing is written
                                .where = "the mirror",
                                .patient = true,
                                .add = add_listed,
                                .context = settings};
    for (size_t i = 0; i < state->setting_count; i++) state->settings[i].due = true;
    return pages_write(&pages);
}

enum exits settings_update(struct setting_files *settings, bool all, struct buf *changed) {
    struct mirror_state *state = settings->state;
    struct err err = {0};
    char path[PLACE_MAX];
    if (!settings_path(settings, "", path) || atomic_file_directory(path, &err) != 0) {
        say("%s", err.text[0] ? err.text : "the path of the directory is too long");
        return EXIT_REFUSED;
    }
    enum exits outcome = all ? note_all(settings) : EXIT_DONE;
    for (size_t i = 0; i < state->setting_count && outcome == EXIT_DONE; i++)
        if (state->settings[i].due) outcome = bring(settings, &state->settings[i], changed);
    if (outcome == EXIT_DONE) settings->hurt = false;
    mirror_settings_sweep(state);
    return outcome;
}

// --- watching -------------------------------------------------------------------------------------------

#define ABOVE  (IN_CLOSE_WRITE | IN_MOVE | IN_CREATE | IN_DELETE | IN_ONLYDIR)
#define INSIDE (ABOVE | IN_MODIFY | IN_ATTRIB)

// Explains the per-user inotify limits, because the system's message ("No space left on device") is
// misleading.
static int refuse(const struct setting_files *settings, struct err *err) {
    int why = errno;
    if (why == ENOSPC || why == EMFILE)
        return err_set(err, ERR_LIMIT,
                       "cannot watch %s: this user's inotify limit is reached; raise it with: sysctl "
                       "fs.inotify.max_user_%s=%s",
                       settings->directory, why == ENOSPC ? "watches" : "instances",
                       why == ENOSPC ? "1000000" : "1024");
    return err_system(err, why, "cannot watch %s", settings->directory);
}

static int watch_inside(struct setting_files *settings, struct err *err) {
    char path[PLACE_MAX];
    if (!settings_path(settings, "", path))
        return err_set(err, ERR_INVALID, "%s: the path is too long", settings->directory);
    if (atomic_file_directory(path, err) != 0) return -1;
    int inside = inotify_add_watch(settings->watch, path, INSIDE);
    if (inside < 0) return refuse(settings, err);
    if (settings->inside >= 0 && inside != settings->inside) // the directory was moved
        (void)inotify_rm_watch(settings->watch, settings->inside);
    settings->inside = inside;
    settings->look = true;
    return 0;
}

int watch_open(struct setting_files *settings, struct err *err) {
    settings->look = settings->others = true;
    settings->inside = -1;
    settings->watch = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (settings->watch < 0) return refuse(settings, err);
    (void)signal(SIGIO, SIG_IGN); // sent when another process opens a file leased in mirror_edits.c
    int status = inotify_add_watch(settings->watch, settings->directory, ABOVE) < 0
                     ? refuse(settings, err)
                     : watch_inside(settings, err);
    if (status == 0) return 0;
    close(settings->watch);
    settings->watch = -1;
    return -1;
}

// Also watches a symlink's target, whose changes cause no event in this directory.
static void watch_link(const struct setting_files *settings, const char *name) {
    char path[PLACE_MAX];
    struct stat file;
    if (settings->watch >= 0 && settings_path(settings, name, path) && lstat(path, &file) == 0 &&
        S_ISLNK(file.st_mode))
        (void)inotify_add_watch(settings->watch, path, IN_CLOSE_WRITE | IN_MOVE_SELF | IN_ATTRIB);
}

// --- inotify events --------------------------------------------------------------------------------------

// A new file may be complete (created by a link) or just opened by its writer. In the latter case it is
// empty, or more events follow.
static bool has_bytes(const struct setting_files *settings, const char *name) {
    char path[PLACE_MAX];
    struct stat file;
    return settings_path(settings, name, path) && stat(path, &file) == 0 && file.st_size > 0;
}

static void take_inside(struct setting_files *settings, const struct inotify_event *event) {
    char key[SETTING_NAME_SIZE];
    if (!setting_key(event->name, key)) return;
    struct mirror_setting *setting = mirror_setting(settings->state, str_of(key), true);
    if (event->mask & (IN_CREATE | IN_MOVED_TO)) watch_link(settings, event->name);
    if (!setting)
        settings->look = true; // out of memory: rescan instead
    else if (event->mask & IN_MODIFY)
        setting->edit = EDIT_GOES_ON;
    else if (!(event->mask & (IN_CREATE | IN_ATTRIB)) ||
             (setting->edit == EDIT_NONE && has_bytes(settings, event->name)))
        setting->edit = EDIT_MADE;
}

static void take_event(struct setting_files *settings, const struct inotify_event *event) {
    if (event->mask & IN_Q_OVERFLOW) settings->look = settings->others = true;   // the event queue overflowed
    if (event->len == 0 && event->wd != settings->inside) settings->look = true; // a symlink's target changed
    if (event->len == 0) return;
    if (event->wd == settings->inside)
        take_inside(settings, event);
    else if (strcmp(event->name, "settings") == 0)
        settings->moved = true;
    else if (strncmp(event->name, "accounts.", 9) == 0)
        settings->others = true;
}

void watch_hear(struct setting_files *settings) {
    alignas(struct inotify_event) char events[4096];
    for (ssize_t got; settings->watch >= 0 && (got = read(settings->watch, events, sizeof events)) > 0;)
        for (ssize_t at = 0; at < got;) {
            const struct inotify_event *event = (const void *)(events + at);
            take_event(settings, event);
            at += (ssize_t)(sizeof *event + event->len);
        }
}

// --- acting on local changes -----------------------------------------------------------------------------

// If the settings directory was replaced or removed, rewrites all files from the server, even with
// --both-ways.
static void find_again(struct setting_files *settings) {
    struct err err = {0};
    bool gone = !settings_are_there(settings);
    settings->moved = false;
    if (gone) settings_forget(settings, true);
    for (size_t i = 0; gone && i < settings->state->setting_count; i++)
        settings->state->settings[i].due = settings->hurt = true;
    if (watch_inside(settings, &err) != 0) say("%s", err.text);
}

// Marks every file in the settings directory, and every file that was there before, to be checked for local
// changes.
static void note_files(struct setting_files *settings) {
    char path[PLACE_MAX], key[SETTING_NAME_SIZE];
    struct mirror_state *state = settings->state;
    DIR *directory = settings->both_ways && settings_path(settings, "", path) ? opendir(path) : NULL;
    settings->look = false;
    for (struct dirent *entry; directory && (entry = readdir(directory));) {
        if (!setting_key(entry->d_name, key)) continue;
        if (!mirror_setting(state, str_of(key), true)) settings->look = true; // out of memory: retry later
    }
    if (directory) closedir(directory);
    for (size_t i = 0; i < state->setting_count; i++) {
        if (state->settings[i].edit == EDIT_NONE) state->settings[i].edit = EDIT_MADE;
        if (setting_name(str_of(state->settings[i].key), key)) watch_link(settings, key);
    }
}

bool watch_look(struct setting_files *settings) {
    struct mirror_state *state = settings->state;
    bool edited = false, first = settings->look;
    if (settings->moved) find_again(settings);
    if (settings->look) note_files(settings);
    for (size_t i = 0; i < state->setting_count; i++) {
        struct mirror_setting *setting = &state->settings[i];
        if (setting->edit != EDIT_MADE) continue;
        bool as_left = is_as_left(settings, setting);
        if (as_left || !settings->both_ways) setting->edit = EDIT_NONE;
        if (as_left || (!settings->both_ways && setting->version == 0)) continue; // not a mirrored file
        if (settings->both_ways) {
            edited = true;
            continue;
        }
        if (!first && !setting->due)
            say("%s was changed or deleted locally; restoring the server's version (use --both-ways to "
                "upload edits)",
                setting->key);
        setting->due = settings->hurt = true;
    }
    return edited || settings->hurt;
}
