// What one worker keeps in memory between searches: an index of the names of users and groups (text_index.h), and the
// member lists that applications have requested. Only searches fill it, so it costs writes nothing.
//
// Before each use, the cache reads the change log of the view's own snapshot, so it is never older than that snapshot.
// A changed name is added to the index. A change of an account, a group or an application drops all member lists. The
// cache starts again if the database was replaced, or if the cache has missed more than CACHE_CHANGES_MAX changes.
#pragma once

#include "ldap/entries.h"
#include "ldap/text_index.h"

#define CACHE_CHANGES_MAX 1024                      // Other clients wait while the cache reads the log.
#define CACHE_LISTS_BYTES ((size_t)4 * 1024 * 1024) // The lists that were used least recently make room.

#define TEXT_ATTRIBUTES (NAME_ATTRIBUTES | ATTRIBUTE_BIT(mail))
enum text_field text_field_of(enum attribute attribute); // for one of TEXT_ATTRIBUTES

// A zeroed cache is empty.
struct search_cache {
    uint64_t replacements, clock; // the state of the database that it reflects
    struct text_index users, groups;
    struct kept_list *lists; // a hash table, in the order of their last use
    size_t lists_bytes;
    uint64_t drops; // how often all lists were dropped
};
void search_cache_fini(struct search_cache *cache);

// Adds some more entries to the index for DN_USER or DN_GROUP, and returns it. It has every entry up to the key *until,
// which is WINDOW_END once it is complete, and 0 if the view has failed.
const struct text_index *search_cache_index(struct view *view, enum dn_kind kind, uint64_t *until);

// Keys are compared as bytes, so the struct has no padding.
struct list_key {
    uint64_t group; // its `created` revision
    uint64_t is_unix;
    // These name the settings with which the list is read. A replaced database can have others under the same version.
    uint64_t app_version;
    int64_t app_modified_ms;
};
// Returns a number that stays the same while no member list can have changed, or 0 if lists must be neither used nor kept.
uint64_t search_cache_lists_version(struct view *view);
// These two need a version other than 0 from the current snapshot. The result is valid until the cache's next use.
bool search_cache_find_list(struct search_cache *cache, const struct list_key *key, struct str *names);
// Keeps a copy of a list that the cache does not have, unless the list is too large or memory runs out.
void search_cache_keep_list(struct search_cache *cache, const struct list_key *key, struct str names);
