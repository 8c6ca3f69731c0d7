// What is remembered from call to call: two files, each read as a whole and written anew under a lock.
#include "cli/local/memory.h"

#include "base/clock.h"
#include "base/secret.h"
#include "cli/local/place.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int64_t now_s(void) {
    return clock_wall_ms() / 1000;
}

// --- servers --------------------------------------------------------------------------------------------

void memory_read(struct ranking *ranking) {
    struct buf text = {0};
    *ranking = (struct ranking){0};
    (void)place_load(PLACE_STATE, "servers", &text, NULL);
    ranking_read(ranking, buf_str(&text));
    buf_free(&text);
}

struct lesson {
    void (*learn)(struct ranking *ranking, const void *context);
    const void *context;
};

static int take_lesson(void *context, struct str old, struct buf *fresh) {
    const struct lesson *lesson = context;
    struct ranking *ranking = calloc(1, sizeof *ranking);
    if (!ranking) return -1;
    ranking_read(ranking, old);
    lesson->learn(ranking, lesson->context);
    int status = ranking_write(ranking, fresh);
    free(ranking);
    return status;
}

static void rewrite(void (*learn)(struct ranking *ranking, const void *context), const void *context) {
    struct lesson lesson = {learn, context};
    (void)place_edit(PLACE_STATE, "servers", take_lesson, &lesson, NULL);
}

static void add_news(struct ranking *ranking, const void *context) {
    const struct servers *servers = context;
    const struct stamp none = {0};
    int64_t now = now_s();
    for (size_t i = 0; i < servers->options.count; i++) {
        const struct server_known *server = &servers->list[i];
        if (server->failed || server->behind) // it would hold the next command up, too
            ranking_failed(ranking, server->url, now);
        else if (server->reached)
            ranking_reached(ranking, server->url, server->connect_us, now);
        if (stamp_later(&server->clock, &none)) ranking_saw(ranking, server->url, &server->clock, now);
    }
}

void memory_learn(const struct servers *servers) {
    rewrite(add_news, servers);
}

struct urls {
    const char *const *all;
    size_t count;
};

static void forget(struct ranking *ranking, const void *context) {
    const struct urls *urls = context;
    for (size_t i = 0; i < urls->count; i++) ranking_forget(ranking, urls->all[i]);
}

bool memory_reached(const char *url) {
    struct ranking *ranking = calloc(1, sizeof *ranking);
    bool reached = false;
    if (ranking) memory_read(ranking);
    for (size_t i = 0; ranking && i < ranking->count; i++)
        reached |= ranking->rows[i].measured_s > 0 && strcmp(ranking->rows[i].url, url) == 0;
    free(ranking);
    return reached;
}

void memory_forget(const char *const *urls, size_t count) {
    const struct urls all = {urls, count};
    rewrite(forget, &all);
}

// --- intents --------------------------------------------------------------------------------------------
// A line: NAME NONCE PID START WHEN NOTE; the process that has begun it, by its number and its start (clock
// ticks since boot), for numbers are used again.

struct line {
    char name[33], nonce[65], note[INTENT_NOTE_MAX + 1];
    long pid;
    unsigned long long start, when;
};

static unsigned long long start_of(long pid) {
    char path[64], text[1024];
    unsigned long long start = 0;
    (void)snprintf(path, sizeof path, "/proc/%ld/stat", pid);
    FILE *file = fopen(path, "re");
    if (!file) return 0;
    size_t len = fread(text, 1, sizeof text - 1, file);
    fclose(file);
    text[len] = '\0';
    const char *at = strrchr(text, ')'); // field 2 may hold anything; the start is field 22
    for (int field = 2; at && field < 22; field++) at = strchr(at + 1, ' ');
    return at && sscanf(at, " %llu", &start) == 1 ? start : 0;
}

static bool parse(struct str one, struct line *line) {
    char text[512];
    (void)str_copy(one, text, sizeof text);
    return sscanf(text, "%32s %64s %ld %llu %llu %64s", line->name, line->nonce, &line->pid, &line->start,
                  &line->when, line->note) == 6 &&
           strlen(line->name) == 32 && strlen(line->nonce) == 64;
}

static int put(struct buf *out, const struct line *line) {
    return buf_printf(out, "%s %s %ld %llu %llu %s\n", line->name, line->nonce, line->pid, line->start,
                      line->when, line->note);
}

struct edit {
    bool (*keep)(struct line *line, struct intent *intent); // and may change it
    const struct line *(*more)(struct intent *intent,
                               struct line *room); // what is added at the end; NULL: nothing
    struct intent *intent;
};

// Lines that are too old or broken go, too.
static int edit_lines(void *context, struct str old, struct buf *fresh) {
    const struct edit *edit = context;
    struct str one;
    struct line line, room;
    int status = 0;
    unsigned long long now = (unsigned long long)now_s();
    while (status == 0 && text_line(&old, &one))
        if (parse(one, &line) && line.when <= now && now - line.when < INTENT_KEPT_S &&
            edit->keep(&line, edit->intent))
            status = put(fresh, &line);
    const struct line *added = edit->more ? edit->more(edit->intent, &room) : NULL;
    return status || (added && put(fresh, added));
}

// False: it could not be written.
static bool edit(bool (*keep)(struct line *line, struct intent *intent), struct intent *intent,
                 const struct line *(*more)(struct intent *intent, struct line *room)) {
    struct edit edit = {keep, more, intent};
    return place_edit(PLACE_STATE, "intents", edit_lines, &edit, NULL) == 0;
}

static bool adopt(struct line *line, struct intent *intent) {
    if (intent->again || strcmp(line->name, intent->name) != 0) return true;
    if (line->pid != getpid() && start_of(line->pid) == line->start && line->start != 0)
        return true; // it still runs
    if (!hex_read(str_of(line->nonce), intent->nonce.bytes, sizeof intent->nonce.bytes)) return false;
    str_copy(str_of(strcmp(line->note, "-") == 0 ? "" : line->note), intent->note, sizeof intent->note);
    intent->again = true;
    line->pid = getpid();
    line->start = start_of(line->pid);
    return true;
}

static const struct line *unless_adopted(struct intent *intent, struct line *room) {
    if (intent->again) return NULL;
    *room = (struct line){
        .pid = getpid(), .start = start_of(getpid()), .when = (unsigned long long)now_s(), .note = "-"};
    str_copy(str_of(intent->name), room->name, sizeof room->name);
    hex_write(&intent->nonce, sizeof intent->nonce, room->nonce);
    return room;
}

static bool is_ours(const struct line *line, const struct intent *intent) {
    char nonce[65];
    hex_write(&intent->nonce, sizeof intent->nonce, nonce);
    return strcmp(line->name, intent->name) == 0 && strcmp(line->nonce, nonce) == 0;
}

static bool renote(struct line *line, struct intent *intent) {
    if (is_ours(line, intent)) str_copy(str_of(intent->note), line->note, sizeof line->note);
    return true;
}

static bool remove_ours(struct line *line, struct intent *intent) {
    return !is_ours(line, intent);
}

void intent_begin(struct intent *intent, struct str what) {
    static const struct secret_key key = {.bytes = "herald intent"};
    struct secret_digest digest;
    *intent = (struct intent){0};
    secret_digest(&key, what, &digest);
    hex_write(&digest, 16, intent->name);
    secret_random(&intent->nonce, sizeof intent->nonce);
    intent->kept = edit(adopt, intent, unless_adopted);
}

void intent_note(struct intent *intent, const char *note) {
    str_copy(str_of(note), intent->note, sizeof intent->note);
    if (intent->kept) (void)edit(renote, intent, NULL);
}

void intent_end(struct intent *intent) {
    if (intent->kept) (void)edit(remove_ours, intent, NULL);
    secret_wipe(intent, sizeof *intent);
}

void intent_header(const struct intent *intent, struct str password, char line[INTENT_HEADER_SIZE]) {
    struct secret_digest digest;
    char hex[65];
    secret_digest(&intent->nonce, password, &digest);
    hex_write(&digest, sizeof digest, hex);
    (void)snprintf(line, INTENT_HEADER_SIZE, "Idempotency-Key: %s", hex);
}
