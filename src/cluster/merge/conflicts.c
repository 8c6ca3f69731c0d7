// Saves a node's old account database when the cluster's database replaces it, and lists the changes that
// only the old ("abandoned") database has. See conflicts.h.
#include "cluster/merge/conflicts.h"

#include "base/atomic_file.h"
#include "cluster/merge/merge.h"
#include "store/backup/image.h"
#include "store/directory/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LISTED    10000u
#define LOOKED    100000u // maximum number of changes to compare
#define PATH_MOST (CONFLICTS_PATH + 32)

// --- finding the last shared revision ----------------------------------------------------------------------

struct look {
    struct store *before, *now;
    uint64_t ended;         // maximum number of changes to compare between the two databases
    struct merge_ends ends; // deletions in the current database
    uint64_t shared;
    uint64_t oldest; // the first revision in the current change log
    bool trusts_log; // The database has not diverged, so the two logs agree exactly up to the split.
    int rc;
    struct err *err;
};

// Checks whether the current database contains a change from the abandoned (replaced) database. Only an
// object's last change counts. Returns 1 if it has the change or a later one that replaces it, 0 if not, and
// -1 on error.
static int is_there(struct look *look, const struct logged *logged, int had, int has,
                    const uint64_t versions[2], const int64_t times[2]) {
    if (had < 0 || has < 0) return -1;
    if (change_deletes(logged->kind)) return had || !has || versions[1] > look->ended;
    if (!had || versions[0] != logged->clock) return 1;
    if (!has) return merge_has_ended(&look->ends, logged);
    return versions[1] > look->ended || (versions[1] == versions[0] && times[1] == times[0]);
}

static int setting_is_there(struct look *look, const struct logged *logged) {
    struct setting before = {0}, now = {0};
    char key[CHANGE_SETTING_MAX + 1];
    if (!str_copy(logged->name, key, sizeof key)) return 1;
    int had = store_setting(look->before, key, &before, NULL, look->err);
    int has = store_setting(look->now, key, &now, NULL, look->err);
    return is_there(look, logged, had, has, (uint64_t[]){before.version, now.version},
                    (int64_t[]){before.modified_ms, now.modified_ms});
}

static int account_is_there(struct look *look, const struct logged *logged) {
    struct account before = {0}, now = {0};
    int had = store_find_uuid(look->before, &logged->uuid, &before, NULL, look->err);
    int has = store_find_uuid(look->now, &logged->uuid, &now, NULL, look->err);
    return is_there(look, logged, had, has, (uint64_t[]){before.version, now.version},
                    (int64_t[]){before.modified_ms, now.modified_ms});
}

static int group_is_there(struct look *look, const struct logged *logged) {
    struct group before = {0}, now = {0};
    int had = store_group_or_general(look->before, &logged->group, &before, look->err);
    int has = store_group_or_general(look->now, &logged->group, &now, look->err);
    return is_there(look, logged, had, has, (uint64_t[]){before.version, now.version},
                    (int64_t[]){before.modified_ms, now.modified_ms});
}

// Checks whether the current database contains a change to a group's members. A removal counts as contained
// if the user is not a member, and an addition if the user is a member or was removed later.
static int member_is_there(struct look *look, const struct logged *logged) {
    struct membership before = {0}, now = {0};
    int had = store_member_flags(look->before, &logged->group, &logged->member, &before, look->err);
    int has = store_member_flags(look->now, &logged->group, &logged->member, &now, look->err);
    if (had < 0 || has < 0) return -1;
    if (logged->kind == CHANGE_MEMBER_REMOVE) return had || !has;
    if (!had) return 1;
    return has ? before.muted == now.muted && before.moderator == now.moderator &&
                     (before.locks & ~now.locks) == 0
               : merge_has_ended(&look->ends, logged);
}

static int token_is_there(struct look *look, const struct logged *logged) {
    int had = store_knows_token(look->before, &logged->uuid, look->err);
    int has = store_knows_token(look->now, &logged->uuid, look->err);
    return is_there(look, logged, had, has, (uint64_t[]){logged->clock, logged->clock}, (int64_t[]){0, 0});
}

struct entry_match {
    const struct logged *wanted;
    bool is_same;
};

// An erasure removes names from the log, so only a setting's key is compared.
static bool match_entry(const struct logged *entry, void *context) {
    struct entry_match *match = context;
    const struct logged *wanted = match->wanted;
    match->is_same = entry->clock == wanted->clock && entry->kind == wanted->kind &&
                     entry->at_ms == wanted->at_ms && uuid_equal(&entry->uuid, &wanted->uuid) &&
                     uuid_equal(&entry->group, &wanted->group) &&
                     uuid_equal(&entry->member, &wanted->member) &&
                     (change_family(entry->kind) != FAMILY_SETTING || str_equal(entry->name, wanted->name));
    return false;
}

// Checks whether the current change log has the same entry at the same revision. An entry that is too old to be
// in that log counts as present.
static int entry_is_there(struct look *look, const struct logged *logged) {
    struct entry_match match = {.wanted = logged};
    if (logged->clock < look->oldest) return 1;
    if (store_history(look->now, logged->clock - 1, 1, match_entry, &match, look->err) < 0) return -1;
    return match.is_same;
}

// Returns false for the events that only keep the database in order, and whose loss harms no user.
static bool is_worth_keeping(enum change_kind kind) {
    return kind != CHANGE_RENEW && kind != CHANGE_EPOCH;
}

static int change_is_there(struct look *look, const struct logged *logged) {
    switch (change_family(logged->kind)) {
    case FAMILY_ACCOUNT: return account_is_there(look, logged);
    case FAMILY_SETTING: return setting_is_there(look, logged);
    case FAMILY_TOKEN: return token_is_there(look, logged);
    case FAMILY_GROUP: return group_is_there(look, logged);
    case FAMILY_MEMBERSHIP: return member_is_there(look, logged);
    case FAMILY_APP:
    case FAMILY_WEBHOOK:
    case FAMILY_KEYS:
    case FAMILY_CREDENTIAL:
    case FAMILY_PREFERENCE:
    case FAMILY_AVATAR:
    case FAMILY_ERASURE:
    case FAMILY_SIGNUP:
    case FAMILY_USER_ROOM:
    case FAMILY_ROOM_MEMBER:
    case FAMILY_UNIX:
    case FAMILY_LOGIN: return entry_is_there(look, logged);
    case FAMILY_EPOCH: // It is not worth keeping.
    case FAMILY_RESERVATION:
    case FAMILY_CURSOR:
    case FAMILY_FILE:
    case FAMILY_SESSION:
    case FAMILY_PUSH:
    case FAMILY_MESSAGE:
    case FAMILY_GRANT: break; // These have no events.
    }
    return 1;
}

static bool compare(const struct logged *logged, void *context) {
    struct look *look = context;
    if (logged->clock > look->shared) return false;
    // The state of an object is only a fallback, because either side may have changed it again.
    if (look->trusts_log && logged->clock >= look->oldest)
        look->rc = entry_is_there(look, logged);
    else if (is_worth_keeping(logged->kind))
        look->rc = change_is_there(look, logged);
    if (look->rc == 0) look->shared = logged->clock - 1;
    return look->rc == 1;
}

static bool copy_clock(const struct logged *logged, void *clock) {
    *(uint64_t *)clock = logged->clock;
    return false;
}

// Finds the last revision that the abandoned and the current database share: lowers look->shared to just
// before the first change that the current database lacks.
static int find_shared(struct look *look, const struct store_meta *before, struct err *err) {
    uint64_t from;
    look->ended = before->clock;
    look->rc = 1;
    look->err = err;
    if (look->shared > before->clock) look->shared = before->clock;
    if (store_history(look->now, 0, 1, copy_clock, &look->oldest, err) < 0 ||
        store_history_back(look->before, look->shared, LOOKED, &from, err) != 0 ||
        merge_ends_read(&look->ends, look->now, from, err) != 0)
        return -1;
    int rc = store_history(look->before, from, LOOKED, compare, look, err);
    merge_ends_free(&look->ends);
    return rc < 0 || look->rc < 0 ? -1 : 0;
}

// --- files --------------------------------------------------------------------------------------------------

static bool is_file(const char *directory, const char *name, char path[PATH_MOST]) {
    (void)snprintf(path, PATH_MOST, "%s/%s", directory, name);
    return access(path, F_OK) == 0;
}

static bool has_file(const char *directory, const char *name) {
    char path[PATH_MOST];
    return is_file(directory, name, path);
}

static int write_clock(const char *directory, const char *name, uint64_t clock, struct err *err) {
    char path[PATH_MOST], text[32];
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    (void)snprintf(text, sizeof text, "%" PRIu64 "\n", clock);
    return atomic_file_write(path, 0600, str_of(text), err);
}

static bool read_clock(const char *directory, const char *name, uint64_t *clock) {
    char path[PATH_MOST];
    struct buf text = {0};
    struct err err;
    bool read = is_file(directory, name, path) && atomic_file_read(path, true, &text, &err) == 0 &&
                text.len > 1 && text_parse_u64((struct str){text.data, text.len - 1}, clock);
    buf_free(&text);
    return read;
}

// --- saving a database -------------------------------------------------------------------------------------

static int sync_file(const char *path, struct err *err) {
    int fd = open(path, O_RDONLY | O_CLOEXEC), rc = fd >= 0 ? fsync(fd) : -1;
    if (rc != 0) (void)err_system(err, errno, "cannot save the old database in %s", path);
    if (fd >= 0) close(fd);
    return rc;
}

// Reads the ID of the replicated log that the database in `data` follows.
static int read_journal(const char *data, char identity[STORE_JOURNAL_ID_SIZE], struct err *err) {
    struct store_journal journal = {0};
    struct store *store = store_open_reader(data, err);
    int rc = store ? store_journal(store, &journal, err) : -1;
    store_close(store);
    memcpy(identity, journal.identity, STORE_JOURNAL_ID_SIZE);
    return rc;
}

// Returns 1 if the database saved in `directory` was fed by the replicated log with ID `identity`, 0 if by
// another log, and -1 if that is unknown.
static int is_of(const char *directory, const char *identity) {
    char path[PATH_MOST];
    struct buf text = {0};
    struct err err;
    int same = -1;
    if (is_file(directory, "journal", path) && atomic_file_read(path, true, &text, &err) == 0)
        same = str_equal_text(buf_str(&text), identity);
    buf_free(&text);
    return same;
}

// Returns true if `directory` cannot be reused for saving a database: it holds a completely saved one, or one
// that was fed by a replicated log other than `identity`.
static bool is_taken(const char *directory, const char *identity) {
    return has_file(directory, "shared") || is_of(directory, identity) == 0;
}

struct wrong {
    const char *identity;
    unsigned count;
    uint64_t last; // directory number of the newest saved database
    char oldest[CONFLICTS_PATH];
};

static bool find_wrong(const char *path, void *context) {
    struct wrong *wrong = context;
    if (!has_file(path, "shared") || is_of(path, wrong->identity) != 1) return true;
    (void)text_parse_u64(str_of(strrchr(path, '-') + 1), &wrong->last);
    if (wrong->count++ == 0) (void)snprintf(wrong->oldest, sizeof wrong->oldest, "%s", path);
    return true;
}

static int make_directory(const char *home, uint64_t number, const char *identity, enum saved_reason reason,
                          char directory[CONFLICTS_PATH], struct err *err) {
    char path[PATH_MOST];
    struct wrong wrong = {.identity = identity};
    saved_for_each(home, find_wrong, &wrong);
    if (wrong.count >= CONFLICTS_WRONG && saved_remove(wrong.oldest, err) != 0) return -1;
    if (wrong.last >= number) number = wrong.last + 1; // directory numbers must increase with time
    do                                                 // reuses the directory of an interrupted save
        (void)snprintf(directory, CONFLICTS_PATH, "%s/abandoned-%" PRIu64, home, number++);
    while (is_taken(directory, identity));
    (void)snprintf(path, sizeof path, "%s/journal", directory);
    if (atomic_file_directory(directory, err) != 0 || saved_write_reason(directory, reason, err) != 0)
        return -1;
    return atomic_file_write(path, 0600, str_of(identity), err);
}

int conflicts_keep_damaged(const char *home, const char *data, uint64_t number, const char *identity,
                           struct err *err) {
    static const char *const files[] = {STORE_FILE, STORE_FILE "-wal", STORE_FILE "-shm"};
    char directory[CONFLICTS_PATH], from[PATH_MOST], to[PATH_MOST];
    // An interrupted save may hold changes that still await their merge, so its directory is not reused.
    for (;; number++) {
        (void)snprintf(directory, sizeof directory, "%s/abandoned-%" PRIu64, home, number);
        if (access(directory, F_OK) != 0) break;
    }
    if (make_directory(home, number, identity, SAVED_DAMAGE, directory, err) != 0 ||
        write_clock(directory, "shared", 0, err) != 0)
        return -1;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        (void)snprintf(to, sizeof to, "%s/%s", directory, files[i]);
        if (is_file(data, files[i], from) && (rename(from, to) != 0 || atomic_file_sync_name(to) != 0))
            return err_system(err, errno, "cannot move %s to %s", from, directory);
    }
    return 0;
}

int conflicts_keep(const char *home, const char *data, uint64_t number, uint64_t since,
                   enum saved_reason reason, struct err *err) {
    char directory[CONFLICTS_PATH], path[PATH_MOST], identity[STORE_JOURNAL_ID_SIZE];
    if (read_journal(data, identity, err) != 0 ||
        make_directory(home, number, identity, reason, directory, err) != 0 ||
        write_clock(directory, "since", since, err) != 0 ||
        (reason == SAVED_REJOIN && write_clock(directory, "merging", 0, err) != 0))
        return -1;
    (void)snprintf(path, sizeof path, "%s/" STORE_FILE, directory);
    (void)unlink(path);
    return store_image_make(data, path, NULL, err) == 0 ? sync_file(path, err) : -1;
}

static bool find_unnoted(const char *path, void *context) {
    if (has_file(path, "shared")) return true;
    (void)snprintf(context, CONFLICTS_PATH, "%s", path);
    return false;
}

static bool count_one(const struct logged *logged, void *context) {
    *(uint64_t *)context += is_worth_keeping(logged->kind);
    return true;
}

int conflicts_note(const char *home, uint64_t since, char path[CONFLICTS_PATH], uint64_t *count,
                   struct err *err) {
    struct store_meta before = {0};
    struct look look = {.shared = since};
    char now[PATH_MOST];
    path[0] = '\0';
    *count = 0;
    saved_for_each(home, find_unnoted, path);
    if (!path[0]) return 0;
    (void)read_clock(path, "since", &look.shared);
    look.trusts_log = saved_reason(path) == SAVED_REJOIN;
    (void)snprintf(now, sizeof now, "%s/..", home);
    look.before = store_open_writer(path, err);
    look.now = look.before ? store_open_reader(now, err) : NULL;
    int rc = look.now && store_meta(look.before, &before, err) == 0 ? find_shared(&look, &before, err) : -1;
    if (rc == 0) rc = store_history(look.before, look.shared, LISTED, count_one, count, err) < 0 ? -1 : 0;
    store_close(look.now);
    store_close(look.before);
    return rc == 0 ? write_clock(path, "shared", look.shared, err) : -1;
}

// --- merging ------------------------------------------------------------------------------------------------

// Calls `each` for every revision in the file `left`, which lists the unmerged changes, one per line. Returns
// -1 if the file cannot be read or `each` fails.
static int read_left(const char *path, int (*each)(uint64_t clock, void *context), void *context,
                     struct err *err) {
    char file[PATH_MOST];
    struct buf text = {0};
    uint64_t clock;
    (void)snprintf(file, sizeof file, "%s/left", path);
    int rc = atomic_file_read(file, true, &text, err);
    if (rc == 0 && buf_append(&text, "", 1) != 0) rc = err_set(err, ERR_MEMORY, "out of memory");
    char *rest = text.data, *line;
    while (rc == 0 && (line = strsep(&rest, "\n")) != NULL)
        if (text_parse_u64(str_of(line), &clock) && clock > 0) rc = each(clock, context);
    buf_free(&text);
    return rc;
}

static bool find_merging(const char *path, void *context) {
    struct merging *merging = context;
    char old[PATH_MOST], file[PATH_MOST];
    // Release 0.7.0 merged only sessions after a manual recovery, and gave the same file another name.
    if (is_file(path, "signouts", old) && !is_file(path, "merging", file)) (void)rename(old, file);
    if (!read_clock(path, "shared", &merging->shared) || !read_clock(path, "merging", &merging->at))
        return true;
    (void)snprintf(merging->path, sizeof merging->path, "%s", path);
    return false;
}

int merging_leave(struct merging *merging, uint64_t clock) {
    uint64_t *more = realloc(merging->left, (merging->left_count + 1) * sizeof *more);
    if (!more) return -1;
    merging->left = more;
    merging->left[merging->left_count++] = clock;
    return 0;
}

static int add_left(uint64_t clock, void *context) {
    return merging_leave(context, clock);
}

int merging_find(const char *home, struct merging *merging) {
    struct err err;
    *merging = (struct merging){0};
    saved_for_each(home, find_merging, merging);
    if (!merging->path[0]) return 0;
    if (merging->at < merging->shared) merging->at = merging->shared;
    if (!has_file(merging->path, "left") || read_left(merging->path, add_left, merging, &err) == 0) return 1;
    merging_free(merging);
    return -1;
}

static int remove_file(const char *directory, const char *name, struct err *err) {
    char file[PATH_MOST];
    (void)snprintf(file, sizeof file, "%s/%s", directory, name);
    return unlink(file) == 0 ? 0 : err_system(err, errno, "cannot remove %s", file);
}

int merging_keep(const struct merging *merging, bool over, struct err *err) {
    char file[PATH_MOST];
    struct buf text = {0};
    int rc = 0;
    for (size_t i = 0; i < merging->left_count; i++)
        rc |= buf_printf(&text, "%" PRIu64 "\n", merging->left[i]);
    (void)snprintf(file, sizeof file, "%s/left", merging->path);
    rc = rc == 0 ? atomic_file_write(file, 0600, buf_str(&text), err)
                 : err_set(err, ERR_MEMORY, "out of memory");
    buf_free(&text);
    if (rc != 0 || !over) return rc == 0 ? write_clock(merging->path, "merging", merging->at, err) : -1;
    enum saved_reason reason = saved_reason(merging->path);
    if (merging->left_count == 0 && reason != SAVED_DIVERGENCE && reason != SAVED_DAMAGE)
        return saved_remove(merging->path, err);
    return remove_file(merging->path, "merging", err);
}

void merging_free(struct merging *merging) {
    free(merging->left);
    *merging = (struct merging){0};
}

// --- listing conflicts -------------------------------------------------------------------------------------

struct listing {
    bool (*each)(const struct conflict *conflict, void *context);
    void *context;
    uint64_t *epoch;
    struct store *had, *has;
    struct buf values[2];
    int rc;
    bool over;
    struct err *err;
};

static int look_up(struct store *store, const struct logged *logged, struct conflict_side *side,
                   struct buf *value, struct err *err) {
    char key[CHANGE_SETTING_MAX + 1];
    int found = 0;
    buf_truncate(value, 0);
    switch (change_family(logged->kind)) {
    case FAMILY_ACCOUNT: found = store_find_uuid(store, &logged->uuid, &side->account, NULL, err); break;
    case FAMILY_SETTING:
        if (str_copy(logged->name, key, sizeof key))
            found = store_setting(store, key, &side->setting, value, err);
        break;
    case FAMILY_GROUP: found = store_group_or_general(store, &logged->group, &(struct group){0}, err); break;
    case FAMILY_MEMBERSHIP:
        found = store_member_flags(store, &logged->group, &logged->member, &(struct membership){0}, err);
        break;
    case FAMILY_TOKEN: // The list shows only the events of these families, and not their objects.
    case FAMILY_USER_ROOM:
    case FAMILY_ROOM_MEMBER:
    case FAMILY_APP:
    case FAMILY_WEBHOOK:
    case FAMILY_CREDENTIAL:
    case FAMILY_UNIX:
    case FAMILY_LOGIN:
    case FAMILY_EPOCH: // The list omits these families.
    case FAMILY_PREFERENCE:
    case FAMILY_AVATAR:
    case FAMILY_ERASURE:
    case FAMILY_SIGNUP:
    case FAMILY_KEYS:
    case FAMILY_RESERVATION:
    case FAMILY_CURSOR:
    case FAMILY_FILE:
    case FAMILY_SESSION:
    case FAMILY_PUSH:
    case FAMILY_MESSAGE:
    case FAMILY_GRANT: break; // These have no events.
    }
    side->setting.value = buf_str(value);
    side->there = found == 1;
    return found < 0 ? -1 : 0;
}

static bool list_one(const struct logged *logged, void *context) {
    struct listing *listing = context;
    struct conflict conflict = {.logged = logged};
    // Only the control socket lists conflicts. It has the rights of an admin, so it may see every user room.
    if (change_is_quiet(logged->kind) && !change_is_of_user_room(logged->kind) &&
        change_family(logged->kind) != FAMILY_UNIX)
        return true;
    if (look_up(listing->had, logged, &conflict.had, &listing->values[0], listing->err) != 0 ||
        look_up(listing->has, logged, &conflict.has, &listing->values[1], listing->err) != 0)
        listing->rc = -1;
    else
        listing->over = !listing->each(&conflict, listing->context);
    return listing->rc == 0 && !listing->over;
}

static int list_left(uint64_t clock, void *context) {
    struct listing *listing = context;
    if (listing->rc == 0 && !listing->over &&
        store_history(listing->had, clock - 1, 1, list_one, listing, listing->err) < 0)
        listing->rc = -1;
    return listing->rc;
}

// Lists the conflicts of one saved database: the changes that its merge has failed to apply so far or, if
// there was no merge, all its changes that the cluster's database does not share.
static int list_side(struct listing *listing, const char *path, uint64_t shared) {
    if (has_file(path, "merging") && !has_file(path, "left")) return 0;
    if (has_file(path, "left")) return read_left(path, list_left, listing, listing->err);
    return store_history(listing->had, shared, LISTED, list_one, listing, listing->err) < 0 ? -1 : 0;
}

static bool list(const char *path, void *context) {
    struct listing *listing = context;
    struct store_meta meta;
    uint64_t shared;
    if (!read_clock(path, "shared", &shared)) return true;
    if (saved_reason(path) == SAVED_DAMAGE && !has_file(path, "since")) return true; // It cannot be opened.
    listing->had = store_open_writer(path, listing->err);
    if (!listing->had || store_meta(listing->had, &meta, listing->err) != 0) listing->rc = -1;
    if (listing->rc == 0) {
        *listing->epoch = meta.epoch;
        if (list_side(listing, path, shared) != 0) listing->rc = -1;
    }
    store_close(listing->had);
    return listing->rc == 0 && !listing->over;
}

int conflicts_read(const char *home, bool (*each)(const struct conflict *conflict, void *context),
                   void *context, uint64_t *epoch, struct err *err) {
    struct listing listing = {.each = each, .context = context, .epoch = epoch, .err = err};
    char now[PATH_MOST];
    (void)snprintf(now, sizeof now, "%s/..", home);
    listing.has = store_open_reader(now, err);
    if (!listing.has) return -1;
    saved_lock();
    saved_for_each(home, list, &listing);
    saved_unlock();
    store_close(listing.has);
    for (int i = 0; i < 2; i++) buf_free(&listing.values[i]);
    return listing.rc;
}
