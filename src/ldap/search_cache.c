// The index of names and the member lists of one worker. See search_cache.h.
#include "ldap/search_cache.h"

#include "auth/blocked.h"

#include <stdlib.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define ENTRIES_PER_STEP 256

// --- member lists -----------------------------------------------------------------------------------------

struct kept_list {
    struct list_key key;
    UT_hash_handle hh;
    size_t len;
    char names[];
};

static void free_list(struct search_cache *cache, struct kept_list *list) {
    cache->lists_bytes -= sizeof *list + list->len;
    free(list);
}

static void shrink_lists(struct search_cache *cache, size_t bytes) {
    struct kept_list *list, *next;
    HASH_ITER(hh, cache->lists, list, next) {
        if (cache->lists_bytes <= bytes) break;
        HASH_DEL(cache->lists, list);
        free_list(cache, list);
    }
}

static void drop_lists(struct search_cache *cache) {
    shrink_lists(cache, 0);
    cache->drops++;
}

// Adds the list as the most recently used one. When out of memory, frees the list and returns false.
static bool append_list(struct search_cache *cache, struct kept_list *list) {
    HASH_ADD(hh, cache->lists, key, sizeof list->key, list);
    if (list->hh.tbl != NULL) return true;
    free_list(cache, list);
    return false;
}

bool search_cache_find_list(struct search_cache *cache, const struct list_key *key, struct str *names) {
    struct kept_list *list;
    HASH_FIND(hh, cache->lists, key, sizeof *key, list);
    if (list == NULL) return false;
    HASH_DEL(cache->lists, list);
    *names = (struct str){list->names, list->len};
    return append_list(cache, list);
}

void search_cache_keep_list(struct search_cache *cache, const struct list_key *key, struct str names) {
    size_t bytes = sizeof(struct kept_list) + names.len;
    if (bytes > CACHE_LISTS_BYTES) return;
    shrink_lists(cache, CACHE_LISTS_BYTES - bytes);
    struct kept_list *list = malloc(bytes);
    if (list == NULL) return;
    *list = (struct kept_list){.key = *key, .len = names.len};
    if (names.len > 0) memcpy(list->names, names.ptr, names.len);
    cache->lists_bytes += bytes;
    (void)append_list(cache, list);
}

// --- the index of names -----------------------------------------------------------------------------------

enum text_field text_field_of(enum attribute attribute) {
    return attribute == ATTRIBUTE_mail ? TEXT_ADDRESS : TEXT_NAME;
}

struct indexer {
    struct view *view;
    struct text_index *index;
    struct entry entry;
    unsigned left; // of the entries that this step may add
};

static void index_value(enum attribute attribute, struct str value, void *context) {
    const struct indexer *indexer = context;
    (void)view_allocated(indexer->view, text_index_add(indexer->index, entry_key(&indexer->entry),
                                                       text_field_of(attribute), value));
}

static void index_entry(struct indexer *indexer) {
    entry_normal_values(indexer->view, &indexer->entry, TEXT_ATTRIBUTES, index_value, indexer);
}

static bool index_next(uint64_t key, void *context) {
    struct indexer *indexer = context;
    if (indexer->index->count == TEXT_ENTRIES_MAX) indexer->left = 0;
    if (indexer->left == 0) return false;
    if (entry_at(indexer->view, indexer->entry.kind, key, &indexer->entry)) index_entry(indexer);
    return --indexer->left > 0 && !indexer->view->failed;
}

static void index_again(struct view *view, struct text_index *index, enum dn_kind kind,
                        const struct uuid *uuid) {
    struct indexer indexer = {view, index};
    if (index->count > 0 && entry_with_uuid(view, kind, uuid, &indexer.entry) &&
        entry_key(&indexer.entry) <= index->last_key)
        index_entry(&indexer);
}

// Deleted entries stay in an index, so it starts again when they are more than a fifth of it.
static void forget_deleted(struct text_index *index, uint64_t existing) {
    if (index->count > existing + existing / 4 + TEXT_BLOCK) text_index_clear(index);
}

// --- following the database -------------------------------------------------------------------------------

void search_cache_fini(struct search_cache *cache) {
    text_index_clear(&cache->users);
    text_index_clear(&cache->groups);
    drop_lists(cache);
}

// These changes come with signing in and chatting. Most others do not change a list either, but they are rare.
static bool keeps_lists(enum change_kind kind) {
    enum change_family family = change_family(kind);
    return kind == CHANGE_RENEW || change_is_of_user_room(kind) || family == FAMILY_PREFERENCE ||
           family == FAMILY_AVATAR || family == FAMILY_CREDENTIAL;
}

// A new entry has a greater key than all others, so index_next finds it.
static bool follow(const struct logged *logged, void *context) {
    struct view *view = context;
    struct search_cache *cache = view->cache;
    if (!keeps_lists(logged->kind)) drop_lists(cache);
    if (logged->kind == CHANGE_MODIFY) index_again(view, &cache->users, DN_USER, &logged->uuid);
    if (logged->kind == CHANGE_GROUP_MODIFY) index_again(view, &cache->groups, DN_GROUP, &logged->group);
    return !view->failed;
}

// After a failure, the cache is empty.
static void refresh(struct view *view) {
    struct search_cache *cache = view->cache;
    struct store_meta meta = {0};
    uint64_t replacements = 0;
    (void)view_found(view, store_replacements(view->store, &replacements, &view->err));
    (void)view_found(view, store_meta(view->store, &meta, &view->err));
    uint64_t missed = meta.clock - cache->clock;
    int count = STORE_CHANGES_GONE;
    if (!view->failed && replacements == cache->replacements && missed <= CACHE_CHANGES_MAX)
        count = missed == 0
                    ? 0
                    : store_changes(view->store, cache->clock, (unsigned)missed, follow, view, &view->err);
    view->failed |= count == -1;
    if (view->failed || count != (int)missed || count < 0) search_cache_fini(cache);
    forget_deleted(&cache->users, meta.accounts);
    forget_deleted(&cache->groups, meta.groups);
    cache->replacements = replacements;
    cache->clock = meta.clock;
}

const struct text_index *search_cache_index(struct view *view, enum dn_kind kind, uint64_t *until) {
    struct text_index *index = kind == DN_USER ? &view->cache->users : &view->cache->groups;
    struct indexer indexer = {view, index, {.kind = kind}, ENTRIES_PER_STEP};
    refresh(view);
    (void)view_found(view, store_key_list(view->store, kind == DN_USER ? KEYS_ACCOUNTS : KEYS_GROUPS, 0,
                                          index->last_key, index_next, &indexer, &view->err));
    if (view->failed) text_index_clear(index); // Its last entry may lack a value.
    *until = indexer.left > 0 && !view->failed ? WINDOW_END : index->last_key;
    return index;
}

uint64_t search_cache_lists_version(struct view *view) {
    refresh(view);
    return view->failed || blocked_any_overdue() ? 0 : view->cache->drops + 1;
}
