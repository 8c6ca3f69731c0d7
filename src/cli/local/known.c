// Servers that are known by their keys.
#include "cli/local/known.h"

#include "base/address.h"
#include "cli/local/place.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define FILE_NAME "known_servers"

int known_path(char *path, struct err *err) {
    return place_config(FILE_NAME, 0, path, err);
}

// "https://host" ──► "host:443", "host" ──► "host:3780"
static void name_of(const char *server, char name[PLACE_MAX]) {
    const char *rest = strstr(server, "://");
    const char *start = rest ? rest + 3 : server;
    struct str whole = {start, (size_t)(address_url_path(server) - start)}, host, port;
    address_cut(whole, &host, &port);
    if (port.len > 0)
        (void)str_copy(whole, name, PLACE_MAX);
    else
        (void)address_join(host, rest ? 443 : 3780, name, PLACE_MAX);
}

struct line {
    char name[PLACE_MAX], key[HTTP_KEY_SIZE];
};

static bool read_line(struct str text, struct line *line) {
    const char *blank = memchr(text.ptr, ' ', text.len);
    if (!blank) return false;
    struct str name = {text.ptr, (size_t)(blank - text.ptr)};
    struct str key = {blank + 1, text.len - name.len - 1};
    return key.len > 7 && memcmp(key.ptr, "SHA256:", 7) == 0 && str_copy(name, line->name, PLACE_MAX) &&
           str_copy(key, line->key, HTTP_KEY_SIZE);
}

// The last line that is one, off `text`. False: there is none.
static bool last_line(struct str *text, struct line *line) {
    while (text->len > 0) {
        if (text->ptr[text->len - 1] == '\n') text->len--;
        const char *before = text->len > 0 ? memrchr(text->ptr, '\n', text->len) : NULL;
        size_t start = before ? (size_t)(before + 1 - text->ptr) : 0;
        struct str one = {text->ptr + start, text->len - start};
        text->len = start;
        if (one.len > 0 && read_line(one, line)) return true;
    }
    return false;
}

static int find(struct str text, const char *name, char key[HTTP_KEY_SIZE]) {
    struct line line;
    int found = 0;
    while (last_line(&text, &line)) { // the first one counts
        if (strcasecmp(line.name, name) != 0) continue;
        memcpy(key, line.key, HTTP_KEY_SIZE);
        found = 1;
    }
    return found;
}

int known_find(const char *server, char key[HTTP_KEY_SIZE], struct err *err) {
    char name[PLACE_MAX];
    struct buf text = {0};
    name_of(server, name);
    int found = place_load(PLACE_CONFIG, FILE_NAME, &text, err);
    if (!found) found = find(buf_str(&text), name, key);
    buf_free(&text);
    return found;
}

int known_each(int (*take)(void *context, const char *server, const char *key), void *context,
               struct err *err) {
    struct buf text = {0};
    struct line line;
    int status = place_load(PLACE_CONFIG, FILE_NAME, &text, err);
    struct str rest = buf_str(&text);
    while (!status && last_line(&rest, &line)) status = take(context, line.name, line.key);
    buf_free(&text);
    return status;
}

struct meeting {
    char name[PLACE_MAX];
    const char *key;
};

static int add(void *context, struct str old, struct buf *fresh) {
    const struct meeting *meeting = context;
    bool open_line = old.len > 0 && old.ptr[old.len - 1] != '\n';
    return buf_append_str(fresh, old) ||
           buf_printf(fresh, "%s%s %s\n", open_line ? "\n" : "", meeting->name, meeting->key);
}

int known_add(const char *server, const char *key, struct err *err) {
    struct meeting meeting = {.key = key};
    name_of(server, meeting.name);
    return place_edit(PLACE_CONFIG, FILE_NAME, add, &meeting, err);
}
