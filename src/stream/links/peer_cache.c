// Updates, saves and loads the record of which accounts other servers know. See peer_cache.h.
#include "stream/links/peer_cache.h"

#include "base/atomic_file.h"
#include "base/log.h"
#include "store/journal.h"
#include "stream/stream_private.h"
#include "tree/lock_saving.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#define REVISION "revision " // begins the first line, except in the files of release 0.5.0 and earlier

_Static_assert(LOCK_RELOADED == PEER_ACCOUNTS_NO_LOCK, "it is unknown which servers got a reloaded lock");

// --- following the database --------------------------------------------------------------------------------

// Returns the serial number of the lock that the new account comes from, or PEER_ACCOUNTS_NO_LOCK.
static uint64_t lock_of(struct stream *stream, const struct logged *creation) {
    struct login login;
    if (login_parse(creation->login, &login, NULL) != 0) return PEER_ACCOUNTS_NO_LOCK;
    const struct lock *lock = locks_find(&stream->node.locks, login.fold);
    return lock != NULL && uuid_equal(&lock->account.uuid, &creation->uuid) ? lock->serial
                                                                            : PEER_ACCOUNTS_NO_LOCK;
}

static bool note_change(const struct logged *change, void *context) {
    struct stream *stream = context;
    struct account account;
    uint64_t created = 0, lock = PEER_ACCOUNTS_NO_LOCK;
    if (change->kind == CHANGE_CREATE) {
        created = change->clock;
        lock = lock_of(stream, change);
    } else if (change->kind == CHANGE_MODIFY &&
               (change->sets & (CHANGE_SETS_LOGIN | CHANGE_SETS_SECRET)) != 0) {
        int found = store_find_uuid(desk_store(stream->desk), &change->uuid, &account, NULL, NULL);
        if (found < 0) return false; // The next call repeats this change.
        if (found == 1) created = account.created;
    }
    if (created != 0) {
        pthread_mutex_lock(&stream->hub.balance_lock);
        peer_accounts_leave_out(&stream->hub.acquaint, created, lock);
        pthread_mutex_unlock(&stream->hub.balance_lock);
    }
    stream->peer_cache.is_changed |= lock != PEER_ACCOUNTS_NO_LOCK;
    stream->peer_cache.revision = change->clock;
    return true;
}

uint64_t peer_cache_follow(struct stream *stream) {
    struct peer_cache *cache = &stream->peer_cache;
    struct store *store = desk_store(stream->desk);
    struct store_meta meta;
    if (cache->revision == proposer_clock(stream->proposer) || store_meta(store, &meta, NULL) != 0)
        return cache->revision;
    // The history continues across a recovery or a restore, which only skips revisions.
    if (stream->hub.acquaint.table != NULL && cache->revision <= meta.clock) {
        int count = store_history(store, cache->revision, STORE_CHANGES_KEPT, note_change, stream, NULL);
        if (count == 0) cache->revision = meta.clock;
        if (count < STORE_CHANGES_KEPT) return cache->revision;
    }
    // Either no server is on record, or changes are missing, which may concern any account.
    pthread_mutex_lock(&stream->hub.balance_lock);
    peer_accounts_forget(&stream->hub.acquaint, meta.clock);
    pthread_mutex_unlock(&stream->hub.balance_lock);
    return cache->revision = meta.clock;
}

// --- the file ----------------------------------------------------------------------------------------------

// Leaves the text empty if memory runs out, which is a valid file.
static void encode(struct stream *stream) {
    struct peer_cache *cache = &stream->peer_cache;
    uint64_t revision = peer_cache_follow(stream);
    if (buf_printf(&cache->text, REVISION "%" PRIu64 "\n", revision) != 0 ||
        peer_accounts_write(&stream->hub.acquaint, revision, &cache->text) != 0)
        buf_free(&cache->text);
    cache->is_changed = false;
}

static void write_file(struct job *job) {
    struct peer_cache *cache = (struct peer_cache *)job;
    char path[PATH_MAX];
    struct err err;
    (void)snprintf(path, sizeof path, "%s/" PEER_CACHE_FILE, cache->directory);
    bool has_failed = atomic_file_write(path, 0600, buf_str(&cache->text), &err) != 0;
    if (has_failed && !cache->has_failed)
        log_warn(L_MSG("cannot save the list of accounts that other servers know"), L_STR("why", err.text));
    cache->has_failed = has_failed;
    buf_free(&cache->text);
}

static void on_written(struct mail *mail, void *context) {
    (void)context;
    ((struct peer_cache *)mail)->is_writing = false;
}

void peer_cache_turn(struct stream *stream) {
    struct peer_cache *cache = &stream->peer_cache;
    (void)peer_cache_follow(stream);
    if (!cache->is_changed || cache->is_writing) return;
    if (cache->writer == NULL) cache->writer = pool_open("neighbours", 1, 1, NULL);
    if (cache->writer == NULL) return;
    encode(stream);
    cache->is_writing = pool_submit(cache->writer, &cache->job);
}

void peer_cache_take(struct stream *stream) {
    struct peer_cache *cache = &stream->peer_cache;
    char path[PATH_MAX];
    struct buf bytes = {0};
    *cache =
        (struct peer_cache){.job = {.home = stream->mailbox, .work = write_file, .mail.deliver = on_written},
                            .directory = stream->directory,
                            .revision = proposer_clock(stream->proposer)};
    (void)snprintf(path, sizeof path, "%s/" PEER_CACHE_FILE, cache->directory);
    if (atomic_file_read(path, false, &bytes, NULL) == 0) {
        struct str rest = buf_str(&bytes), line;
        if (text_line(&rest, &line) && str_take_prefix(&line, REVISION))
            (void)text_parse_u64(line, &cache->revision);
        peer_accounts_read(&stream->hub.acquaint, buf_str(&bytes));
    }
    buf_free(&bytes);
}

void peer_cache_leave(struct stream *stream) {
    struct peer_cache *cache = &stream->peer_cache;
    pool_close(cache->writer);
    cache->writer = NULL;
    buf_free(&cache->text);
    encode(stream);
    write_file(&cache->job);
}
