// One worker's cache of protected sites and valid cookies, which saves a check its database lookups.
//
// Everything in it was read at one version of the database and of the sign-outs in memory, and is dropped when that
// version or the day changes. Refusals are never cached, so only a user who has signed in can add to it.
#pragma once

#include "store/signin/apps.h"

#define SITE_CACHE_APPS 32u // A further application replaces the oldest one.
#define SITE_CACHE_BYTES                                                                                     \
    (4u << 20) // for cookies and their headers. When it is full, the cache starts afresh.

struct site_cache;

struct site_cache *site_cache_open(void);        // Returns NULL if out of memory.
void site_cache_close(struct site_cache *cache); // NULL is fine.

// Starts a check. Call it before the check reads the database, and again whenever the check has waited. At version
// 0, nothing is found or added.
void site_cache_begin(struct site_cache *cache, uint64_t version);

// The results of these two functions are valid until the next call of site_cache_begin or of an add function.
// Returns NULL if the application is not cached. Case is ignored, as in store_app_named.
const struct app *site_cache_app(const struct site_cache *cache, struct str name);
// Returns the header lines for a cookie that is valid at `now_ms`, or else an empty string.
struct str site_cache_identity(const struct site_cache *cache, const struct uuid *app, struct str cookie,
                               int64_t now_ms);

// These functions copy their arguments, and do nothing if out of memory.
void site_cache_add_app(struct site_cache *cache, const struct app *app);
void site_cache_add_identity(struct site_cache *cache, const struct uuid *app, struct str cookie,
                             struct str identity, int64_t until_ms);
