// The state file of a mirror. See mirror_state.h.
#include "cli/mirror/mirror_state.h"

#include "base/atomic_file.h"
#include "base/secret.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define STATE_MOST (64u << 20)

static bool state_path(const char *directory, char path[PLACE_MAX]) {
    int len = snprintf(path, PLACE_MAX, "%s/" MIRROR_STATE, directory);
    return len > 0 && len < PLACE_MAX;
}

// --- settings -------------------------------------------------------------------------------------------

void mirror_sum(struct str value, char sum[MIRROR_SUM_SIZE]) {
    static const struct secret_key key = {0};
    struct secret_digest digest;
    secret_digest(&key, value, &digest);
    hex_write(digest.bytes, MIRROR_SUM_SIZE / 2, sum);
}

bool mirror_state_exists(const char *directory) {
    char path[PLACE_MAX];
    return state_path(directory, path) && access(path, F_OK) == 0;
}

struct mirror_setting *mirror_setting(struct mirror_state *state, struct str key, bool make) {
    size_t from = 0, to = state->setting_count;
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        const char *there = state->settings[middle].key;
        int order = strncmp(there, key.ptr, key.len);
        if (order == 0 && there[key.len] == '\0') return &state->settings[middle];
        if (order < 0)
            from = middle + 1;
        else
            to = middle;
    }
    if (!make) return NULL;
    if (state->setting_count == state->setting_room) {
        size_t room = state->setting_room ? 2 * state->setting_room : 16;
        struct mirror_setting *more = realloc(state->settings, room * sizeof *more);
        if (!more) return NULL;
        state->settings = more;
        state->setting_room = room;
    }
    char *copy = strndup(key.ptr, key.len);
    if (!copy) return NULL;
    struct mirror_setting *setting = &state->settings[from];
    memmove(setting + 1, setting, (state->setting_count++ - from) * sizeof *setting);
    *setting = (struct mirror_setting){.key = copy};
    return setting;
}

void mirror_settings_sweep(struct mirror_state *state) {
    size_t kept = 0;
    for (size_t i = 0; i < state->setting_count; i++) {
        struct mirror_setting setting = state->settings[i];
        if (setting.due || setting.sent || setting.version > 0 || setting.edit != EDIT_NONE)
            state->settings[kept++] = setting;
        else
            free(setting.key);
    }
    state->setting_count = kept;
}

void mirror_state_fini(struct mirror_state *state) {
    for (size_t i = 0; i < state->setting_count; i++) free(state->settings[i].key);
    free(state->settings);
    *state = (struct mirror_state){0};
}

// Parses "VERSION DIGEST KEY", such as "7 0f3c... app/theme".
static int take_setting(struct mirror_state *state, struct str rest) {
    const char *sum = memchr(rest.ptr, ' ', rest.len);
    const char *key = sum ? memchr(sum + 1, ' ', rest.len - (size_t)(sum + 1 - rest.ptr)) : NULL;
    uint64_t version;
    if (!key || !text_parse_u64((struct str){rest.ptr, (size_t)(sum - rest.ptr)}, &version)) return 0;
    struct mirror_setting *setting =
        mirror_setting(state, (struct str){key + 1, rest.len - (size_t)(key + 1 - rest.ptr)}, true);
    if (!setting) return -1;
    setting->version = version;
    (void)str_copy((struct str){sum + 1, (size_t)(key - sum - 1)}, setting->sum, sizeof setting->sum);
    return 0;
}

// --- the file -------------------------------------------------------------------------------------------

// Returns -1 if out of memory.
static int take_line(struct mirror_state *state, struct str name, struct str rest, const char *const *urls,
                     size_t count) {
    if (str_equal_text(name, "untold")) state->untold = true;
    if (str_equal_text(name, "setting")) return take_setting(state, rest);
    if (str_equal_text(name, "clock")) (void)stamp_parse(rest, &state->clock);
    if (str_equal_text(name, "accounts")) (void)str_copy(rest, state->accounts, sizeof state->accounts);
    if (str_equal_text(name, "table")) (void)str_copy(rest, state->table, sizeof state->table);
    for (size_t i = 0; i < count && str_equal_text(name, "server"); i++)
        if (str_equal_text(rest, urls[i])) state->known = true;
    return 0;
}

int mirror_state_read(const char *directory, const char *const *urls, size_t count,
                      struct mirror_state *state, struct err *err) {
    char path[PLACE_MAX];
    struct buf text = {0};
    int status = 0;
    *state = (struct mirror_state){0};
    if (!state_path(directory, path)) return err_set(err, ERR_INVALID, "%s: the path is too long", directory);
    if (place_read(path, STATE_MOST, 0, &text, err) != 0) {
        buf_free(&text);
        state->absent = err->code == ERR_ABSENT;
        return state->absent ? 0 : -1;
    }
    for (struct str left = buf_str(&text), line; status == 0 && text_line(&left, &line);) {
        const char *blank = memchr(line.ptr, ' ', line.len);
        size_t name = blank ? (size_t)(blank - line.ptr) : line.len, taken = name + (blank != NULL);
        struct str rest = {line.ptr + taken, line.len - taken};
        status = take_line(state, (struct str){line.ptr, name}, rest, urls, count);
    }
    buf_free(&text);
    return status == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

int mirror_state_write(const char *directory, const char *const *urls, size_t count,
                       const struct mirror_state *state, struct err *err) {
    char path[PLACE_MAX], clock[STAMP_SIZE];
    struct buf text = {0};
    if (!state_path(directory, path)) return err_set(err, ERR_INVALID, "%s: the path is too long", directory);
    stamp_format(&state->clock, clock);
    int status = buf_printf(&text, "clock %s\naccounts %s\ntable %s\n%s", clock, state->accounts,
                            state->table, state->untold ? "untold\n" : "");
    for (size_t i = 0; i < count && status == 0; i++) status = buf_printf(&text, "server %s\n", urls[i]);
    for (size_t i = 0; i < state->setting_count && status == 0; i++) {
        const struct mirror_setting *setting = &state->settings[i];
        if (setting->version == 0) continue;
        status =
            buf_printf(&text, "setting %" PRIu64 " %s %s\n", setting->version, setting->sum, setting->key);
    }
    status = status ? err_set(err, ERR_MEMORY, "out of memory")
                    : atomic_file_write(path, 0600, buf_str(&text), err);
    buf_free(&text);
    return status;
}

void mirror_stamp(const char *path, char stamp[STAMP_OF_FILE_SIZE]) {
    struct stat file;
    stamp[0] = '\0';
    if (stat(path, &file) != 0) return;
    (void)snprintf(stamp, STAMP_OF_FILE_SIZE, "%jd.%jd%09ld.%ju", (intmax_t)file.st_size,
                   (intmax_t)file.st_mtim.tv_sec, file.st_mtim.tv_nsec, (uintmax_t)file.st_ino);
}
