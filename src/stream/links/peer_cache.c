// Saves and loads the record of which accounts other servers know. See peer_cache.h.
#include "stream/links/peer_cache.h"

#include "base/atomic_file.h"
#include "base/log.h"

#include <stdio.h>
#include <unistd.h>

#define PATH_MOST 4096

void peer_cache_take(const char *directory, uint64_t clock, struct peer_accounts *acquaint) {
    char path[PATH_MOST];
    struct buf bytes = {0};
    struct err err;
    snprintf(path, sizeof path, "%s/" PEER_CACHE_FILE, directory);
    if (atomic_file_read(path, false, &bytes, &err) == 0 && unlink(path) == 0)
        peer_accounts_read(acquaint, buf_str(&bytes));
    else
        acquaint->before = clock;
    buf_free(&bytes);
}

void peer_cache_leave(const char *directory, uint64_t clock, const struct peer_accounts *acquaint) {
    char path[PATH_MOST];
    struct buf bytes = {0};
    struct err err = {.text = "out of memory"};
    snprintf(path, sizeof path, "%s/" PEER_CACHE_FILE, directory);
    if (peer_accounts_write(acquaint, clock, &bytes) != 0 ||
        atomic_file_write(path, 0600, buf_str(&bytes), &err) != 0)
        log_warn(L_MSG("cannot save the list of accounts that other servers know"), L_STR("why", err.text));
    buf_free(&bytes);
}
