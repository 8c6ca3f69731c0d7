// --both-ways of herald mirror. See mirror_edits.h.
#include "cli/mirror/mirror_edits.h"

#include "base/atomic_file.h"
#include "cli/local/place.h"
#include "cli/manage/retention.h"
#include "cli/manage/setting.h"
#include "cli/mirror/mirror_settings.h"
#include "store/backup/server_files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BYTES_TYPE "Content-Type: application/octet-stream"

// --- uploading -------------------------------------------------------------------------------------------

static bool is_final(const struct ask *ask) {
    return ask->end == ASK_ANSWERED && ask->status < 500 && ask->status != 429;
}

// Handles the response to an upload. Returns EXIT_UNREACHABLE if the upload must be retried.
static enum exits take_answer(struct setting_files *settings, struct mirror_setting *setting,
                              const struct ask *ask, const char *sum) {
    bool busy = !is_final(ask) && (ask->end == ASK_ANSWERED || ask->end == ASK_UNKNOWN);
    if (busy && !settings->waiting) say("%s: cannot be uploaded now; retrying", setting->key);
    settings->waiting = busy;
    if (ask->end == ASK_DISTRUSTED) return refusal_say(settings->api, ask);
    if (ask->end != ASK_ANSWERED || busy) return EXIT_UNREACHABLE;
    if (ask->status == 200 || ask->status == 201) {
        (void)setting_version(ask->etag, &setting->version);
        (void)str_copy(str_of(sum), setting->sum, sizeof setting->sum);
        say("%s: uploaded", setting->key);
    } else if (ask->status == 412) {
        setting->due = true; // version conflict: fetch the server's value
    } else {
        say("%s: was not uploaded", setting->key);
        (void)refusal_say(settings->api, ask);
    }
    return EXIT_DONE;
}

#define CONDITION_SIZE 64

// Prepares the upload of an edited file whose content has the digest `sum`. The server accepts it only if the
// setting still has the version that the file came from. The idempotency key stays the same on a retry, even
// after a restart. Returns -1 if out of memory.
static int begin(const struct setting_files *settings, const struct mirror_setting *setting, const char *sum,
                 struct intent *intent, char condition[CONDITION_SIZE]) {
    struct buf what = {0};
    (void)snprintf(condition, CONDITION_SIZE, "If-None-Match: *");
    if (setting->version > 0)
        (void)snprintf(condition, CONDITION_SIZE, "If-Match: \"%" PRIu64 "\"", setting->version);
    int status = buf_printf(&what, "mirror %s %s %s %s", settings->directory, setting->key, condition, sum);
    if (status == 0) intent_begin(intent, buf_str(&what));
    buf_free(&what);
    return status;
}

bool edits_know(const struct setting_files *settings, const struct mirror_setting *setting,
                const char sum[MIRROR_SUM_SIZE]) {
    char condition[CONDITION_SIZE], name[SETTING_NAME_SIZE], path[PLACE_MAX];
    struct intent intent;
    if (strcmp(sum, setting->sum) == 0) return true;
    bool is_new = setting->version == 0 && !setting->sent && setting_name(str_of(setting->key), name) &&
                  settings_path(settings, name, path) && access(path, F_OK) != 0;
    if (!sum[0] || is_new || begin(settings, setting, sum, &intent, condition) != 0) return false;
    bool again = intent.again;
    intent_end(&intent);
    return again;
}

// Returns EXIT_REFUSED if the value must not be uploaded, and EXIT_UNREACHABLE if the upload must be retried.
static enum exits check_limit(struct api *api, const char *key, struct str value) {
    char why[RETENTION_WHY_SIZE];
    struct ask ask;
    if (!retention_may_delete(str_of(key), value)) return EXIT_DONE;
    api_fill(api, &ask, "GET", RETENTION_PATH, STR(""));
    retention_query_setting(&ask, str_of(key), value);
    bool answered = api_wait(api, &ask) && is_final(&ask);
    enum exits outcome = !answered                                           ? EXIT_UNREACHABLE
                         : retention_refuses(api, &ask, "settings set", why) ? EXIT_REFUSED
                                                                             : EXIT_DONE;
    if (outcome == EXIT_REFUSED) say("%s: was not uploaded: %s", key, why);
    ask_fini(&ask);
    return outcome;
}

static enum exits send_value(struct setting_files *settings, struct mirror_setting *setting, struct str value,
                             const char *sum) {
    char condition[CONDITION_SIZE];
    struct intent intent;
    struct ask ask;
    enum exits checked = check_limit(settings->api, setting->key, value);
    if (checked != EXIT_DONE) return checked == EXIT_REFUSED ? EXIT_DONE : checked;
    if (begin(settings, setting, sum, &intent, condition) != 0) {
        say("out of memory");
        return EXIT_REFUSED;
    }
    api_fill(settings->api, &ask, "PUT", "/v1/settings/", str_of(setting->key));
    ask.condition = condition;
    ask.body = value;
    ask.type = BYTES_TYPE;
    api_try(settings->api, &ask, &intent, (struct str){0});
    setting->sent = ask.end == ASK_UNKNOWN;
    if (ask.end != ASK_UNKNOWN) intent_end(&intent);
    enum exits outcome = take_answer(settings, setting, &ask, sum);
    ask_fini(&ask);
    return outcome;
}

// Uploads the file's content, unless the file was written to while it was being read.
static enum exits send_file(struct setting_files *settings, const char *key, struct buf *changed) {
    char name[SETTING_NAME_SIZE], path[PLACE_MAX], sum[MIRROR_SUM_SIZE];
    struct buf value = {0};
    struct err err = {0};
    enum exits outcome = EXIT_DONE;
    if (!setting_name(str_of(key), name) || !settings_path(settings, name, path)) return outcome;
    int status = atomic_file_read(path, false, &value, &err);
    bool large = status == 0 ? value.len > SETTING_MOST : err.code == ERR_LIMIT;
    if (large)
        say("%s: was not uploaded: " SETTING_TOO_LARGE, key);
    else if (status != 0 && err.code != ERR_ABSENT && err.code != ERR_INVALID)
        say("%s", err.text); // not a regular file, so it is skipped
    watch_hear(settings);
    struct mirror_setting *setting = mirror_setting(settings->state, str_of(key), false);
    if (status == 0 && !large && setting && setting->edit == EDIT_NONE) {
        mirror_sum(buf_str(&value), sum);
        if (buf_append(&value, "", 1) == 0) value.len--; // allocate even for an empty value
        bool edited = strcmp(setting->sum, sum) != 0;
        if (edited) outcome = send_value(settings, setting, buf_str(&value), sum);
        if (outcome == EXIT_UNREACHABLE) setting->edit = EDIT_MADE;
        if (edited && strcmp(setting->sum, sum) == 0 && settings_add_changed(changed, name) != 0)
            outcome = EXIT_REFUSED;
    }
    buf_free(&value);
    return outcome;
}

enum exits edits_send(struct setting_files *settings, struct buf *changed) {
    const struct mirror_state *state = settings->state;
    char key[SETTING_NAME_SIZE];
    enum exits outcome = EXIT_DONE;
    watch_hear(settings);
    (void)watch_look(settings);
    for (size_t i = 0; outcome == EXIT_DONE && i < state->setting_count; i++) {
        if (state->settings[i].edit != EDIT_MADE) continue;
        state->settings[i].edit = EDIT_NONE;
        if (str_copy(str_of(state->settings[i].key), key, sizeof key))
            outcome = send_file(settings, key, changed);
    }
    return outcome;
}

// --- replacing a file without losing local edits ---------------------------------------------------------

#define ASIDE_MOST 1000u
#define NAME_MOST  240 // bytes of the file name that a conflict copy keeps

struct aside {
    const struct setting_files *settings;
    const struct mirror_setting *setting;
    const char *name;
    char coming[MIRROR_SUM_SIZE];
    ino_t kept; // inode already saved as a conflict copy
};

// Returns true if a process has the file open for writing, possibly since before it was replaced. Returns
// false if that cannot be determined.
static bool is_written(const char *path) {
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    bool written = fd >= 0 && fcntl(fd, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
    if (fd >= 0) close(fd); // also releases the lease
    return written;
}

static bool is_edited(const struct aside *aside, const char *path) {
    char sum[MIRROR_SUM_SIZE];
    struct buf here = {0};
    if (atomic_file_read(path, false, &here, NULL) != 0) return true; // not a file that the mirror wrote
    mirror_sum(buf_str(&here), sum);
    buf_free(&here);
    return (strcmp(sum, aside->setting->sum) != 0 && strcmp(sum, aside->coming) != 0) || is_written(path);
}

static bool copy(const char *path, const char *place) {
    struct buf here = {0};
    if (access(place, F_OK) == 0) {
        errno = EEXIST;
        return false;
    }
    bool copied = atomic_file_read(path, false, &here, NULL) == 0 &&
                  atomic_file_write(place, 0600, buf_str(&here), NULL) == 0;
    buf_free(&here);
    return copied;
}

// If the user edited the file at `path`, saves it as NAME%mine so that the edit is not lost. With `moved`,
// the file may be renamed instead of linked or copied.
static int keep(struct aside *aside, const char *path, bool moved, struct err *err) {
    char place[PLACE_MAX], mine[SETTING_NAME_SIZE];
    struct stat file;
    if (lstat(path, &file) != 0)
        return errno == ENOENT ? 0 : err_system(err, errno, "cannot access %s", path);
    if (file.st_ino == aside->kept || !is_edited(aside, path)) return 0;
    for (unsigned i = 1; i < ASIDE_MOST; i++) {
        (void)snprintf(mine, sizeof mine, i == 1 ? "%.*s%%mine" : "%.*s%%mine%u", NAME_MOST, aside->name, i);
        if (!settings_path(aside->settings, mine, place)) break;
        bool named = link(path, place) == 0;
        if (!named && errno != EEXIST && moved) // for example, a directory
            named = renameat2(AT_FDCWD, path, AT_FDCWD, place, RENAME_NOREPLACE) == 0;
        if (!named && errno == EXDEV) named = copy(path, place); // a symlink target on another file system
        if (!named && errno == EEXIST) continue;
        if (!named) break;
        aside->kept = file.st_ino;
        say("%s was changed both locally and on the server: your version is saved in %s", aside->setting->key,
            place);
        return 0;
    }
    return err_system(err, errno, "cannot save the conflicting local edit of settings/%s", aside->name);
}

// Removes the file of a deleted setting, by renaming it to `beside`.
static int take_away(const char *path, const char *beside, bool *displaced, struct err *err) {
    (void)unlink(beside);
    *displaced = rename(path, beside) == 0;
    if (*displaced ? atomic_file_sync_name(path) == 0 : errno == ENOENT) return 0;
    return err_system(err, errno, "cannot remove %s", path);
}

int aside_replace(const struct setting_files *settings, const struct mirror_setting *setting,
                  const char *name, struct str value, bool *changed, struct err *err) {
    struct aside aside = {.settings = settings, .setting = setting, .name = name};
    char path[PLACE_MAX], beside[PLACE_MAX];
    struct atomic_file whole;
    bool displaced;
    if (!settings_path(settings, name, path) || !settings_path(settings, SETTING_BESIDE, beside))
        return err_set(err, ERR_INVALID, "%s: the path is too long", settings->directory);
    if ((value.ptr ? place_begin(&whole, path, beside, err) : server_files_protect(path, err)) != 0)
        return -1;
    if (value.ptr) mirror_sum(value, aside.coming);
    // For a symlink, the target is replaced.
    const char *place = value.ptr ? whole.path : path, *old = value.ptr ? whole.fresh : beside;
    (void)keep(&aside, place, false,
               err); // save local edits now, in case the process is killed
    if (value.ptr) atomic_file_piece(&whole, value);
    int status =
        value.ptr ? place_swap(&whole, changed, &displaced, err) : take_away(path, beside, &displaced, err);
    if (!value.ptr) *changed = displaced;
    if (!displaced) return status;
    if (keep(&aside, old, true, err) == 0)
        (void)unlink(old);
    else if (rename(old, place) == 0) // undo the replacement
        status = -1;
    return status;
}
