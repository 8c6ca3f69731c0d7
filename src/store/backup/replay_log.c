// Reads the change log of one earlier database, and replays the objects that it names. See replay_private.h.
#include "store/backup/replay_private.h"

#include "store/journal.h"
#include "store/signin/revoked_secrets.h"
#include "wire/change_cases.h"
#include "wire/known_settings.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

struct named_entry {
    struct named named;
    unsigned decided_by; // the newest database that names it, or 0 until that has been replayed
    UT_hash_handle hh;
};

struct reading {
    struct replay *replay;
    int64_t after_ms; // Only later changes count.
    const struct logged *logged;
    bool is_related, has_later;
};

// --- what a change names -------------------------------------------------------------------------------------

static struct named_entry *find_entry(const struct replay *replay, const struct named_key *key) {
    struct named_entry *entry;
    // NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): it cannot read a struct as bytes.
    HASH_FIND(hh, replay->seen, key, sizeof *key, entry);
    return entry;
}

// Returns NULL if out of memory.
static struct named_entry *add_entry(struct replay *replay, const struct named_key *key) {
    struct named_entry *entry = calloc(1, sizeof *entry);
    if (entry == NULL) return NULL;
    memcpy(&entry->named.key, key, sizeof *key);
    HASH_ADD(hh, replay->seen, named.key, sizeof *key, entry);
    if (entry->hh.tbl != NULL) return entry;
    free(entry);
    return NULL;
}

static void name_pair(struct reading *reading, enum aspect aspect, const struct uuid *subject,
                      const struct uuid *other) {
    struct replay *replay = reading->replay;
    const struct named_key key = {aspect, *subject, *other};
    struct named_entry *entry = find_entry(replay, &key);
    if (entry == NULL) entry = add_entry(replay, &key);
    if (entry == NULL) {
        (void)replay_out_of_memory(replay);
        return;
    }
    if (entry->named.kind == 0) entry->named.first_kind = reading->logged->kind;
    entry->named.repeats |= entry->named.kind == reading->logged->kind;
    entry->named.sets |= reading->logged->sets;
    entry->named.kind = reading->logged->kind;
    entry->named.at_ms = reading->logged->at_ms;
}

static void name(struct reading *reading, enum aspect aspect, const struct uuid *subject) {
    name_pair(reading, aspect, subject, &(struct uuid){0});
}

static void name_account(struct reading *reading, unsigned sets) {
    const struct uuid *account = &reading->logged->uuid;
    if (sets & CHANGE_SETS_DISABLED) name(reading, ASPECT_LAPSE, account);
    if (sets & CHANGE_SETS_LAPSE)
        return; // A return does not overrule an admin's disabling in an older database.
    if (sets & CHANGE_SETS_DISABLED) name(reading, ASPECT_ENABLED, account);
    if (sets & CHANGE_SETS_LOGIN) name(reading, ASPECT_LOGIN, account);
    if (sets & CHANGE_SETS_SUBJECT) name(reading, ASPECT_SUBJECT, account);
    if (sets & CHANGE_SETS_ADMIN) name(reading, ASPECT_ADMIN, account);
    if (sets & CHANGE_SETS_GUEST) name(reading, ASPECT_GUEST, account);
    if (sets & CHANGE_SETS_EXPIRY) name(reading, ASPECT_EXPIRY, account);
    if (sets & CHANGE_SETS_EMAIL) name(reading, ASPECT_ADDRESS, account);
    if (sets & CHANGE_SETS_SECRET) name(reading, ASPECT_PASSWORD, account);
    if (sets & CHANGE_SETS_SECRET) name(reading, ASPECT_CREDENTIALS, account);
}

static void name_setting(struct reading *reading) {
    const struct known_setting *setting = known_setting_find(reading->logged->name);
    if (setting != NULL)
        name(reading, ASPECT_SETTING, &(struct uuid){{(uint8_t)(setting - known_setting_at(0))}});
}

// A kind without an event is not in the change log. Those that exist change only data, or sessions, which a restore ends,
// or the list of revoked secrets, which the replay copies.
#define MARK_SILENT(kind, byte, name, family, level, queue, audience, traits) CHOOSE_FOR_##audience(, ".")
_Static_assert(sizeof(CHANGE_KINDS(MARK_SILENT)) - 1 == 43,
               "give a new kind an event if it can end access, and otherwise raise this number");

// clang-format off
#define CASES_THAT_ONLY_ALLOW                                                                                \
    case CHANGE_TOKEN_ADD: case CHANGE_SCOPED_TOKEN_ADD: case CHANGE_GROUP_ADD:                              \
    case CHANGE_WEBHOOK_ADD: case CHANGE_APP_ADD: case CHANGE_USER_ROOM_ADD: case CHANGE_LOGIN_RELEASE:      \
    case CHANGE_ROOM_NAME_RELEASE
// A restore ends all keys and sign-up links. A request that waits for approval again gives no access.
#define CASES_OF_WHAT_A_RESTORE_ENDS                                                                         \
    case CHANGE_KEYS_ADD: case CHANGE_KEYS_WITHDRAW: case CHANGE_SIGNUP_ADD: case CHANGE_SIGNUP_DELETE:      \
    case CHANGE_SIGNUPS_END: case CHANGE_SIGNUP_USE: case CHANGE_SIGNUP_APPROVE: case CHANGE_SIGNUP_REJECT
#define CASES_THAT_ONLY_CHANGE_DATA                                                                          \
    case CHANGE_USER_ROOM_DELETE: case CHANGE_RENEW: case CHANGE_UNIX_RETIRE: case CHANGE_EPOCH:             \
    case CHANGE_TOPIC_PUT: case CHANGE_NOTIFY_PUT: case CHANGE_NOTIFY_DELETE: case CHANGE_ROOM_NOTIFY_PUT:   \
    case CHANGE_MISSED_OFF: case CHANGE_MISSED_ON: case CHANGE_AVATAR_PUT

static void name_objects(struct reading *reading, const struct logged *logged) {
    switch (logged->kind) {
    SKIP_KINDS_WITHOUT_EVENT;
    case CHANGE_CREATE: name(reading, ASPECT_NEW_ACCOUNT, &logged->uuid); break;
    case CHANGE_MODIFY: name_account(reading, logged->sets); break;
    case CHANGE_DELETE: name_account(reading, CHANGE_SETS_DISABLED | CHANGE_SETS_ADMIN | CHANGE_SETS_LOGIN); break;
    case CHANGE_USER_ERASE:
        name(reading, logged->sets != 0 ? ASPECT_CONVERSATIONS : ASPECT_ERASURE, &logged->uuid);
        break;
    case CHANGE_CREDENTIAL_ADD:
    case CHANGE_CREDENTIAL_REMOVE:
    case CHANGE_CREDENTIAL_RESET: name(reading, ASPECT_CREDENTIALS, &logged->member); break;
    case CHANGE_UNIX_ADD:
    case CHANGE_UNIX_MODIFY:
    case CHANGE_UNIX_DELETE: name(reading, ASPECT_UNIX, &logged->member); break;
    case CHANGE_BLOCK_ADD:
    case CHANGE_BLOCK_REMOVE: name_pair(reading, ASPECT_BLOCK, &logged->member, &logged->group); break;
    case CHANGE_SETTING_PUT:
    case CHANGE_SETTING_DELETE: name_setting(reading); break;
    case CHANGE_TOKEN_REVOKE: name(reading, ASPECT_TOKEN, &logged->uuid); break;
    case CHANGE_WEBHOOK_MODIFY:
    case CHANGE_WEBHOOK_DELETE: name(reading, ASPECT_WEBHOOK, &logged->uuid); break;
    case CHANGE_APP_MODIFY: name(reading, ASPECT_APP, &logged->uuid); break;
    case CHANGE_APP_SECRET: name(reading, ASPECT_APP_SECRET, &logged->uuid); break;
    case CHANGE_APP_DELETE:
        name(reading, ASPECT_APP, &logged->uuid);
        name(reading, ASPECT_APP_SECRET, &logged->uuid);
        name(reading, ASPECT_APP_PASSWORDS, &logged->uuid);
        break;
    case CHANGE_GROUP_MODIFY:
        name(reading, ASPECT_GROUP_ROOM, &logged->group);
        if (logged->sets & CHANGE_SETS_NAME) name(reading, ASPECT_GROUP_NAME, &logged->group);
        break;
    case CHANGE_GROUP_DELETE:
        name(reading, ASPECT_UNIX, &logged->group);
        name(reading, ASPECT_DELETED_GROUP, &logged->group);
        name(reading, ASPECT_GROUP_NAME, &logged->group);
        break;
    case CHANGE_MEMBER_ADD:
    case CHANGE_MEMBER_REMOVE: name_pair(reading, ASPECT_MEMBER, &logged->group, &logged->member); break;
    case CHANGE_USER_ROOM_MODIFY: name(reading, ASPECT_USER_ROOM, &logged->group); break;
    case CHANGE_ROOM_MEMBER_SET:
    case CHANGE_ROOM_MEMBER_LEAVE:
    case CHANGE_ROOM_MEMBER_REMOVE:
        name_pair(reading, ASPECT_ROOM_MEMBER, &logged->group, &logged->member);
        break;
    CASES_THAT_ONLY_ALLOW:
    CASES_OF_WHAT_A_RESTORE_ENDS:
    CASES_THAT_ONLY_CHANGE_DATA: break;
    }
}
// clang-format on

static bool read_change(const struct logged *logged, void *context) {
    struct reading *reading = context;
    reading->logged = logged;
    if (logged->at_ms > reading->after_ms) {
        reading->has_later = true;
        name_objects(reading, logged);
    }
    return !reading->replay->is_broken;
}

// --- which changes the backup lacks --------------------------------------------------------------------------

static bool copy_change(const struct logged *logged, void *context) {
    *(struct logged *)context =
        (struct logged){.clock = logged->clock, .kind = logged->kind, .at_ms = logged->at_ms};
    return false;
}

// Gets the first change at or after a revision. Its `clock` is 0 if there is none.
static int find_change(struct store *store, uint64_t revision, struct logged *found, struct err *err) {
    *found = (struct logged){0};
    return store_history(store, revision > 0 ? revision - 1 : 0, 1, copy_change, found, err) < 0 ? -1 : 0;
}

enum comparison { CHANGE_IS_UNKNOWN, CHANGE_IS_SHARED, CHANGE_DIFFERS };

// Compares the change with this revision in both databases. Returns an enum comparison, or -1.
static int compare_change(const struct replay *replay, uint64_t revision) {
    struct logged earlier, restored;
    if (find_change(replay->earlier, revision, &earlier, replay->err) != 0 ||
        find_change(replay->restored, revision, &restored, replay->err) != 0)
        return -1;
    if (revision > replay->backup.clock || earlier.clock != revision || restored.clock != revision)
        return CHANGE_IS_UNKNOWN;
    return earlier.kind == restored.kind && earlier.at_ms == restored.at_ms ? CHANGE_IS_SHARED
                                                                            : CHANGE_DIFFERS;
}

// Advances *shared, a revision that both databases have, to the last such revision.
static int find_parting(const struct replay *replay, uint64_t *shared) {
    for (uint64_t last = replay->backup.clock; *shared < last;) {
        uint64_t middle = last - (last - *shared) / 2;
        int comparison = compare_change(replay, middle);
        if (comparison < 0) return -1;
        if (comparison == CHANGE_IS_SHARED)
            *shared = middle;
        else
            last = middle - 1;
    }
    return 0;
}

// Reads the changes that the backup lacks:
//   - A database that continues the backup's history has them after the backup's revision, whatever its clock said.
//   - A database that stayed in use beside the backup's newer epoch, as during a trial restore, has them after the last
//     shared revision.
//   - Otherwise only the time can tell. The restore that began a newer epoch has settled everything before that time,
//     possibly with --exact. An epoch is the time at which it began.
static int read_log(struct reading *reading) {
    struct replay *replay = reading->replay;
    struct store_meta meta;
    struct logged oldest, oldest_restored;
    if (store_meta(replay->earlier, &meta, replay->err) != 0 ||
        find_change(replay->earlier, 0, &oldest, replay->err) != 0 ||
        find_change(replay->restored, 0, &oldest_restored, replay->err) != 0)
        return -1;
    uint64_t shared = oldest.clock > oldest_restored.clock ? oldest.clock : oldest_restored.clock;
    int start = compare_change(replay, shared), end = compare_change(replay, replay->backup.clock);
    if (start < 0 || end < 0) return -1;
    if (start == CHANGE_DIFFERS) return 0;
    reading->is_related = true;
    bool is_older = meta.epoch < replay->backup.epoch, continues = end == CHANGE_IS_SHARED && !is_older;
    replay->report->has_earlier |= continues;
    reading->after_ms = INT64_MIN;
    if (continues) {
        shared = replay->backup.clock;
    } else if (is_older && replay->outlived_epoch && start == CHANGE_IS_SHARED) {
        if (find_parting(replay, &shared) != 0) return -1;
    } else {
        shared = 0;
        reading->after_ms = is_older && replay->backup.epoch < (uint64_t)replay->backup_ms
                                ? (int64_t)replay->backup.epoch
                                : replay->backup_ms;
    }
    if (store_history(replay->earlier, shared, UINT_MAX, read_change, reading, replay->err) < 0) return -1;
    if (oldest.clock <= replay->backup.clock + 1 || oldest.at_ms <= replay->backup_ms) return 0;
    return err_set(replay->err, ERR_ABSENT, "its change log no longer reaches back to the backup");
}

// --- replaying -----------------------------------------------------------------------------------------------

static int copy_revoked_secrets(struct replay *replay) {
    struct change change = {.kind = CHANGE_SECRET_REVOKE};
    int more;
    while ((more = store_next_revoked_secret(replay->earlier, &change.token, replay->err)) == 1)
        if (replay_apply(replay, &(struct named){.at_ms = replay->backup_ms}, &change) != 0) return -1;
    return more;
}

static int compare_aspects(const struct named_entry *one, const struct named_entry *other) {
    return (int)one->named.key.aspect - (int)other->named.key.aspect;
}

int replay_database(struct replay *replay) {
#define ASPECT_ROW(aspect, function) [ASPECT_##aspect] = (function),
    static replay_function *const functions[] = {ASPECTS(ASPECT_ROW)};
#undef ASPECT_ROW
    struct reading reading = {.replay = replay};
    replay->database++;
    int rc = read_log(&reading);
    if (reading.is_related && !replay->is_broken && replay_confirmations(replay) != 0) rc = -1;
    HASH_SORT(replay->seen, compare_aspects);
    for (struct named_entry *entry = replay->seen; entry != NULL && !replay->is_broken;
         entry = entry->hh.next) {
        if (entry->decided_by != 0) continue;
        if (functions[entry->named.key.aspect](replay, &entry->named) == 0)
            entry->decided_by = replay->database;
        else
            rc = -1;
    }
    if (reading.has_later && !replay->is_broken && copy_revoked_secrets(replay) != 0) rc = -1;
    return replay->is_broken ? -1 : rc;
}

bool replay_is_overruled(const struct replay *replay, enum aspect aspect, const struct uuid *subject) {
    const struct named_key key = {.aspect = aspect, .subject = *subject};
    const struct named_entry *entry = find_entry(replay, &key);
    return entry != NULL && entry->decided_by != 0 && entry->decided_by < replay->database;
}

int replay_decide(struct replay *replay, enum aspect aspect, const struct uuid *subject) {
    const struct named_key key = {.aspect = aspect, .subject = *subject};
    if (find_entry(replay, &key) != NULL) return 0;
    struct named_entry *entry = add_entry(replay, &key);
    if (entry == NULL) return replay_out_of_memory(replay);
    entry->decided_by = replay->database;
    return 0;
}

void replay_forget_seen(struct replay *replay) {
    struct named_entry *entry = replay->seen;
    HASH_CLEAR(hh, replay->seen);
    while (entry != NULL) {
        struct named_entry *next = entry->hh.next;
        free(entry);
        entry = next;
    }
}
