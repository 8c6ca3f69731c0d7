// A list of applications and a hash table of cookies. See site_cache.h.
#include "http/forward/site_cache.h"

#include <stdlib.h>
#include <string.h>

#define BUCKETS 4096u

struct entry {
    struct entry *next;  // in the same bucket
    struct entry *older; // in the list of all entries
    uint64_t hash;
    int64_t until_ms;
    struct uuid app;
    size_t cookie_len, identity_len;
    char text[]; // the cookie, and then the identity
};

struct site_cache {
    uint64_t version;
    struct secret_table_key key;
    struct app *apps[SITE_CACHE_APPS]; // allocated at their first use
    size_t apps_added;                 // at this version, including those that were replaced
    struct entry *newest;
    size_t bytes;
    struct entry **buckets; // allocated with the first entry
};

struct site_cache *site_cache_open(void) {
    struct site_cache *cache = calloc(1, sizeof *cache);
    if (cache != NULL) secret_random(&cache->key, sizeof cache->key);
    return cache;
}

static void drop_entries(struct site_cache *cache) {
    for (struct entry *entry = cache->newest, *older; entry != NULL; entry = older) {
        older = entry->older;
        cache->buckets[entry->hash % BUCKETS] = NULL;
        secret_wipe(entry->text, entry->cookie_len);
        free(entry);
    }
    cache->newest = NULL;
    cache->bytes = 0;
}

void site_cache_close(struct site_cache *cache) {
    if (cache == NULL) return;
    drop_entries(cache);
    for (size_t i = 0; i < SITE_CACHE_APPS; i++) free(cache->apps[i]);
    free((void *)cache->buckets);
    free(cache);
}

void site_cache_begin(struct site_cache *cache, uint64_t version) {
    if (version == cache->version) return;
    drop_entries(cache);
    cache->apps_added = 0;
    cache->version = version;
}

// --- applications -----------------------------------------------------------------------------------------

const struct app *site_cache_app(const struct site_cache *cache, struct str name) {
    for (size_t i = 0; i < cache->apps_added && i < SITE_CACHE_APPS; i++) {
        const struct app *app = cache->apps[i];
        if (str_equal_caseless(name, str_of(app->name))) return app;
    }
    return NULL;
}

void site_cache_add_app(struct site_cache *cache, const struct app *app) {
    struct app **slot = &cache->apps[cache->apps_added % SITE_CACHE_APPS];
    if (cache->version == 0) return;
    if (*slot == NULL) *slot = malloc(sizeof **slot);
    if (*slot == NULL) return;
    **slot = *app;
    cache->apps_added++;
}

// --- cookies ----------------------------------------------------------------------------------------------

// The hash has a secret key and is compared first, so the time of memcmp reveals nothing about another cookie.
struct str site_cache_identity(const struct site_cache *cache, const struct uuid *app, struct str cookie,
                               int64_t now_ms) {
    if (cache->newest == NULL) return (struct str){0};
    uint64_t hash = secret_table_hash(&cache->key, cookie);
    for (const struct entry *entry = cache->buckets[hash % BUCKETS]; entry != NULL; entry = entry->next)
        if (entry->hash == hash && uuid_equal(&entry->app, app) && entry->cookie_len == cookie.len &&
            memcmp(entry->text, cookie.ptr, cookie.len) == 0 && now_ms < entry->until_ms)
            return (struct str){entry->text + entry->cookie_len, entry->identity_len};
    return (struct str){0};
}

void site_cache_add_identity(struct site_cache *cache, const struct uuid *app, struct str cookie,
                             struct str identity, int64_t until_ms) {
    size_t size = sizeof(struct entry) + cookie.len + identity.len;
    if (cache->version == 0 || size > SITE_CACHE_BYTES) return;
    if (cache->bytes + size > SITE_CACHE_BYTES) drop_entries(cache);
    if (cache->buckets == NULL) cache->buckets = (struct entry **)calloc(BUCKETS, sizeof *cache->buckets);
    struct entry *entry = cache->buckets != NULL ? malloc(size) : NULL;
    if (entry == NULL) return;
    uint64_t hash = secret_table_hash(&cache->key, cookie);
    *entry = (struct entry){.next = cache->buckets[hash % BUCKETS],
                            .older = cache->newest,
                            .hash = hash,
                            .until_ms = until_ms,
                            .app = *app,
                            .cookie_len = cookie.len,
                            .identity_len = identity.len};
    memcpy(entry->text, cookie.ptr, cookie.len);
    memcpy(entry->text + cookie.len, identity.ptr, identity.len);
    cache->buckets[hash % BUCKETS] = cache->newest = entry;
    cache->bytes += size;
}
