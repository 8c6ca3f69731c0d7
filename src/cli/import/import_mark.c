// How far an import has come.
#include "cli/import/import_mark.h"

#include "cli/connect/route.h"
#include "cli/local/place.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void import_mark_name(const struct args *args, char name[IMPORT_MARK_NAME]) {
    static const struct secret_key key = {.bytes = "herald import mark"};
    struct secret_digest digest;
    struct buf what = {0};
    char hex[33], *path = strcmp(args->words[0], "-") == 0 ? NULL : realpath(args->words[0], NULL);
    name[0] = '\0';
    int status = path ? buf_append(&what, path, strlen(path) + 1) : -1;
    const struct address_list *urls = &args->route->servers.urls;
    for (size_t i = 0; i < urls->count && !status; i++)
        status = buf_append(&what, urls->items[i], strlen(urls->items[i]) + 1);
    if (!status && args->update) status = buf_append_text(&what, "update");
    if (!status && args->passwords) status = buf_append_text(&what, args->passwords);
    if (!status) {
        secret_digest(&key, buf_str(&what), &digest);
        hex_write(digest.bytes, 16, hex);
        (void)snprintf(name, IMPORT_MARK_NAME, "imports/%s", hex);
    }
    buf_free(&what);
    free(path);
}

bool import_mark_read(const char *name, struct import_mark *mark) {
    char chain[65], seed[65] = "";
    struct buf text = {0};
    if (!name[0]) return false;
    *mark = (struct import_mark){0}; // earlier ones have a number less
    bool found = place_load(PLACE_STATE, name, &text, NULL) == 0 && buf_append(&text, "", 1) == 0 &&
                 sscanf(text.data,
                        "%" SCNu64 " %" SCNu64 " %64s %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
                        " %" SCNu64 " %64s",
                        &mark->offset, &mark->lines, chain, &mark->created, &mark->present, &mark->refused,
                        &mark->left_out, &mark->changed, seed) >= 6 &&
                 hex_read(str_of(chain), mark->chain.bytes, sizeof mark->chain.bytes);
    if (found) (void)hex_read(str_of(seed), mark->seed.bytes, sizeof mark->seed.bytes);
    secret_wipe(seed, sizeof seed);
    buf_wipe(&text);
    return found;
}

void import_mark_write(const char *name, const struct import_mark *mark) {
    char path[PLACE_MAX], chain[65], seed[65];
    struct buf text = {0};
    if (!name[0] || place_state(name, 1, path, NULL)) return;
    hex_write(mark->chain.bytes, sizeof mark->chain.bytes, chain);
    hex_write(mark->seed.bytes, sizeof mark->seed.bytes, seed);
    if (buf_printf(&text,
                   "%" PRIu64 " %" PRIu64 " %s %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
                   " %s\n",
                   mark->offset, mark->lines, chain, mark->created, mark->present, mark->refused,
                   mark->left_out, mark->changed, seed) == 0)
        (void)place_note(path, buf_str(&text), NULL);
    secret_wipe(seed, sizeof seed);
    buf_wipe(&text);
}

void import_mark_forget(const char *name) {
    char path[PLACE_MAX];
    if (name[0] && place_state(name, 0, path, NULL) == 0) (void)unlink(path);
}

static int settle_key(void *context, struct str old, struct buf *fresh) {
    struct secret_key *key = context;
    char hex[2 * SECRET_KEY_SIZE + 1];
    (void)hex_read(old, key->bytes, sizeof key->bytes);
    hex_write(key->bytes, sizeof key->bytes, hex);
    int status = buf_append_text(fresh, hex);
    secret_wipe(hex, sizeof hex);
    return status;
}

void import_key(struct secret_key *key) {
    secret_random(key, sizeof *key);
    (void)place_edit(PLACE_STATE, "import_key", settle_key, key, NULL);
}
