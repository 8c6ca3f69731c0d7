// The list of Linux hosts that bind with a retired secret. See stale_hosts.h.
#include "ldap/stale_hosts.h"

#include "base/problem_list.h"
#include "wire/host_commands.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MORE "; the log has further hosts, under \"LDAP bind refused\""
#define REMEDY                                                                                               \
    "this problem ends three minutes after the last refused bind. As root on each host, install the "        \
    "current secret with "                                                                                   \
    "\"" HOST_COMMAND_NEW_SECRET "\", or end all logins through Herald with \"" HOST_COMMAND_DISCONNECT "\""
static_assert(STALE_HOST_MS == 180000, "the remedy names this time");

void stale_hosts_init(struct stale_hosts *stale) {
    *stale = (struct stale_hosts){.count = 0};
    pthread_mutex_init(&stale->lock, NULL);
}

void stale_hosts_fini(struct stale_hosts *stale) {
    pthread_mutex_destroy(&stale->lock);
}

static int compare_hosts(const void *left, const void *right) {
    const struct stale_host *a = left, *b = right;
    int order = strcmp(a->app, b->app);
    return order != 0 ? order : strcmp(a->address, b->address);
}

// Appends the host only if MORE still fits after it. `previous` is NULL for the first host.
static bool describe(char cause[LISTED_TEXT_SIZE], const struct stale_host *host,
                     const struct stale_host *previous) {
    size_t len = strlen(cause), space = LISTED_TEXT_SIZE - strlen(MORE) - len;
    int needed = previous != NULL && strcmp(previous->app, host->app) == 0
                     ? snprintf(cause + len, space, ", %s", host->address)
                     : snprintf(cause + len, space, "; the application %s %s is used by %s", host->app,
                                host->app_is_gone ? "was deleted or lost --unix, but"
                                                  : "has a new secret, but the old one",
                                host->address);
    if ((size_t)needed < space) return true;
    cause[len] = '\0';
    return false;
}

static void report(const struct stale_hosts *stale, uint64_t now_ms) {
    char cause[LISTED_TEXT_SIZE] = "refused hosts still admit their cached users";
    size_t named = 0;
    while (named < stale->count &&
           describe(cause, &stale->hosts[named], named > 0 ? &stale->hosts[named - 1] : NULL))
        named++;
    bool has_more = named < stale->count || now_ms < stale->overflow_until_ms;
    if (has_more) memcpy(cause + strlen(cause), MORE, sizeof MORE);
    if (named > 0 || has_more)
        problem_list_set(LISTED_LINUX_HOSTS, cause, REMEDY);
    else
        problem_list_clear(LISTED_LINUX_HOSTS);
}

void stale_hosts_note(struct stale_hosts *stale, const struct stale_host *host) {
    pthread_mutex_lock(&stale->lock);
    struct stale_host *known = bsearch(host, stale->hosts, stale->count, sizeof *host, compare_hosts);
    if (known != NULL) {
        *known = *host;
    } else if (stale->count < STALE_HOSTS_MOST) {
        stale->hosts[stale->count++] = *host;
        qsort(stale->hosts, stale->count, sizeof *host, compare_hosts);
    } else {
        stale->overflow_until_ms = host->seen_ms + STALE_HOST_MS;
    }
    report(stale, host->seen_ms);
    pthread_mutex_unlock(&stale->lock);
}

void stale_hosts_expire(struct stale_hosts *stale, uint64_t now_ms) {
    size_t kept = 0;
    pthread_mutex_lock(&stale->lock);
    for (size_t i = 0; i < stale->count; i++)
        if (now_ms < stale->hosts[i].seen_ms + STALE_HOST_MS) stale->hosts[kept++] = stale->hosts[i];
    stale->count = kept;
    report(stale, now_ms);
    pthread_mutex_unlock(&stale->lock);
}
