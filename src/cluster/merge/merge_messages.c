// Merges the room messages of an abandoned database. Rule numbers refer to merge_messages.h.
#include "cluster/merge/merge_messages.h"

#include "base/clock.h"
#include "cluster/merge/merge_files.h"
#include "store/directory/directory.h"
#include "store/messages/habits.h"
#include "store/messages/history_import.h"
#include "store/messages/messages.h"

#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#define STEP_ROWS       2000u
#define MEMBERS_PAGE    1000u
#define FIRST_WINDOW_US 1000u // IDs are times in microseconds
#define COUNT_STEPS     100u

// A member of a group in the cluster's database who joined it after the shared revision.
struct newcomer {
    uint64_t joined;       // database revision in the cluster
    uint64_t joined_there; // the same in the abandoned database; UINT64_MAX for a non-member
};

struct merged_group {
    struct uuid uuid;
    uint64_t max_age_ms;  // 0 if the default applies
    uint64_t clock;       // the cluster's database revision before the members were read
    struct buf newcomers; // an array of struct newcomer
    UT_hash_handle hh;
};

struct message_merge {
    struct store *had, *has;
    uint64_t shared;
    int64_t now_us;
    enum {
        MERGE_STARTING,
        MERGE_SEARCHING,
        MERGE_ERASING,
        MERGE_DELETING_FILES,
        MERGE_IMPORTING,
        MERGE_HABITS
    } phase;
    uint64_t default_age_ms;
    // The search examines windows of IDs, each twice as long as the previous one and just below it.
    uint64_t window_start, window_end;
    uint64_t import_end; // Both databases have the rows up to this ID from the same import of a history.
    uint64_t common;     // ID of the newest message that both databases have; 0 if none was found
    struct message_query query;
    size_t erased;      // number of bulk deletions that have been emitted
    struct buf habits;  // an array of struct message_habit, which is read when MERGE_HABITS begins
    size_t habits_done; // bytes of it that have been examined
    struct merged_group *groups;
    struct file_merge files;
};

struct merge_step { // the context of the callbacks during one step
    struct message_merge *merge;
    merge_emit *emit;
    void *context;
    struct err *err;
    int rc;
    size_t seen;
    uint64_t applied; // The imports of the rows up to this ID have their results.
    bool full;        // `emit` has ended the step
};

// --- finding where the databases diverge -------------------------------------------------------------------

struct twin_check {
    const struct stored_message *wanted;
    bool same;
};

// An imported row does not count, because it may stem from an earlier attempt at this merge.
static bool compare_twin(const struct stored_message *found, void *context) {
    struct twin_check *check = context;
    check->same = !found->imported && found->at_ms == check->wanted->at_ms &&
                  memcmp(&found->author, &check->wanted->author, sizeof found->author) == 0;
    return true;
}

static bool note_if_common(const struct stored_message *message, void *context) {
    struct merge_step *step = context;
    struct message_merge *merge = step->merge;
    struct twin_check check = {.wanted = message};
    if (message->id > merge->window_end) return false;
    if (store_message(merge->has, message->origin, message->number, compare_twin, &check, step->err) < 0)
        step->rc = -1;
    if (check.same) merge->common = message->id;
    return step->rc == 0;
}

static void open_window(struct message_merge *merge, uint64_t end, uint64_t length) {
    merge->window_end = end;
    merge->window_start = end > length ? end - length : 0;
    merge->query = (struct message_query){
        .position = merge->window_start, .kinds = MESSAGE_POSTED | MESSAGE_TOMBSTONE, .scan_max = STEP_ROWS};
}

static int start(struct message_merge *merge, struct err *err) {
    struct history_state state;
    struct room_settings settings;
    uint64_t import_end;
    if (store_history_state(merge->had, &state, err) != 0 ||
        store_import_end(merge->had, &import_end, err) < 0 ||
        store_import_end(merge->has, &merge->import_end, err) < 0 ||
        store_room_settings(merge->has, &settings, err) != 0)
        return -1;
    if (import_end != merge->import_end) merge->import_end = 0;
    merge->default_age_ms = settings.age_ms;
    open_window(merge, state.last_id, FIRST_WINDOW_US);
    merge->phase = MERGE_SEARCHING;
    return state.last_id > 0;
}

// The rows of one log are the same everywhere, so everything up to the newest common message is shared.
static int search(struct merge_step *step) {
    struct message_merge *merge = step->merge;
    while (merge->phase == MERGE_SEARCHING) {
        if (store_messages_all(merge->had, &merge->query, note_if_common, step, step->err) < 0 ||
            step->rc != 0)
            return -1;
        if (!merge->query.finished && merge->query.position < merge->window_end) return 1;
        if (merge->common == 0 && merge->window_start > merge->import_end)
            open_window(merge, merge->window_start, 2 * (merge->window_end - merge->window_start));
        else
            merge->phase = MERGE_ERASING;
    }
    if (merge->common < merge->import_end) merge->common = merge->import_end;
    return 1;
}

// --- who may read a merged message -------------------------------------------------------------------------

struct member_scan {
    struct merge_step *step;
    struct merged_group *group;
    uint64_t after;
};

static bool note_member(const struct account *account, const struct membership *membership, void *context) {
    struct member_scan *scan = context;
    struct merge_step *step = scan->step;
    struct store *had = step->merge->had;
    struct newcomer newcomer = {.joined = membership->since, .joined_there = UINT64_MAX};
    struct membership membership_there;
    scan->after = membership->joined;
    if (newcomer.joined <= step->merge->shared) return true;
    int found = store_membership(had, &scan->group->uuid, &account->uuid, &membership_there, step->err);
    // A disabled member counts too, because re-enabling the account shows the messages that were sent meanwhile.
    if (found == 1) newcomer.joined_there = membership_there.since;
    if (found < 0)
        step->rc = -1;
    else if (buf_append(&scan->group->newcomers, &newcomer, sizeof newcomer) != 0)
        step->rc = err_set(step->err, ERR_MEMORY, "out of memory");
    return step->rc == 0;
}

static int read_group(struct merge_step *step, struct merged_group *merged) {
    struct store *has = step->merge->has;
    struct member_scan scan = {.step = step, .group = merged};
    struct group group;
    if (store_clock(has, &merged->clock, step->err) != 0) return -1;
    int more = store_group(has, &merged->uuid, &group, step->err);
    if (more == 1) merged->max_age_ms = group.room.max_age_ms;
    while (more > 0 && step->rc == 0)
        more = store_members(has, &merged->uuid, scan.after, MEMBERS_PAGE, note_member, &scan, step->err);
    return more < 0 ? -1 : step->rc;
}

// Returns NULL on error.
static const struct merged_group *find_group(struct merge_step *step, const struct uuid *uuid) {
    struct merged_group *group;
    HASH_FIND(hh, step->merge->groups, uuid, sizeof *uuid, group);
    if (group) return group;
    group = calloc(1, sizeof *group);
    if (!group) {
        (void)err_set(step->err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    group->uuid = *uuid;
    HASH_ADD(hh, step->merge->groups, uuid, sizeof group->uuid, group);
    return read_group(step, group) == 0 ? group : NULL;
}

// Rule 3: returns the highest revision of the cluster's database that precedes the joining of every member who
// could not read a message of revision `clock` in the abandoned database.
static uint64_t translate_clock(const struct message_merge *merge, const struct merged_group *group,
                                uint64_t clock) {
    if (clock <= merge->shared) return clock;
    if (!group) return merge->shared; // All members of General and of a direct room can read its past.
    uint64_t highest = group->clock;
    for (size_t at = 0; at < group->newcomers.len; at += sizeof(struct newcomer)) {
        struct newcomer newcomer;
        memcpy(&newcomer, group->newcomers.data + at, sizeof newcomer);
        if (newcomer.joined_there > clock && newcomer.joined <= highest) highest = newcomer.joined - 1;
    }
    return highest;
}

// --- emitting changes --------------------------------------------------------------------------------------

static bool emit_bulk_deletion(const struct message_change *erase, void *context) {
    struct merge_step *step = context;
    struct change change;
    if (step->seen++ < step->merge->erased) return true;
    step->merge->erased++;
    message_change_init(&change, CHANGE_ERASE, step->merge->now_us);
    change.machine = true; // An admin allowed it on the other side.
    change.message.scope = erase->scope;
    change.message.room = erase->room;
    change.message.author = erase->author;
    change.message.id = erase->id;
    step->full = !step->emit(&change, step->context);
    return !step->full;
}

static int erase(struct merge_step *step) {
    struct message_merge *merge = step->merge;
    if (store_bulk_deletions(merge->had, merge->common, emit_bulk_deletion, step, step->err) < 0) return -1;
    if (step->full) return 1;
    merge->phase = merge->files.data != NULL ? MERGE_DELETING_FILES : MERGE_IMPORTING;
    merge->query = (struct message_query){.position = merge->common,
                                          .kinds = MESSAGES_LIVE | MESSAGE_TOMBSTONE | MESSAGE_IMPORTED,
                                          .scan_max = STEP_ROWS};
    return 1;
}

static int delete_files(struct merge_step *step) {
    int more = file_merge_deletions(&step->merge->files, step->emit, step->context, step->err);
    if (more == 0) step->merge->phase = MERGE_IMPORTING;
    return more < 0 ? -1 : 1;
}

static bool ignore_row(const struct stored_message *message, void *context) {
    (void)message, (void)context;
    return true;
}

// Returns 1 if the row must be imported, 0 if not, and -1 on error.
static int is_wanted(struct merge_step *step, const struct stored_message *row,
                     const struct merged_group *group) {
    const struct message_merge *merge = step->merge;
    uint64_t max_age_ms = group && group->max_age_ms > 0 ? group->max_age_ms : merge->default_age_ms;
    bool is_notice = row->message != row->id;
    if (is_notice && row->message > merge->common) return 0; // The message's own row has its final state.
    if (row->kind ==
        MESSAGE_EDIT_NOTICE) // An edit must not bring back a message that the cluster has removed.
        return store_message(merge->has, row->origin, row->number, ignore_row, NULL, step->err);
    if (row->kind != MESSAGE_POSTED || max_age_ms == 0) return 1;
    return merge->now_us / 1000 - row->at_ms < (int64_t)max_age_ms; // rule 4
}

// Returns false if the row cannot be imported.
static bool describe_row(const struct merge_step *step, const struct stored_message *row,
                         struct change *change) {
    message_change_init(change, CHANGE_IMPORT, step->merge->now_us);
    if (!message_change_set_name(change, row->origin, row->number)) return false;
    change->message.room = stored_message_room(row, &row->author);
    change->message.author = row->author;
    change->message.key = row->key;
    change->message.sent_us = (uint64_t)row->at_ms * 1000;
    change->message.edited_ms = row->kind == MESSAGE_EDIT_NOTICE ? row->at_ms : row->edited_ms;
    if (row->kind != MESSAGE_POSTED && row->kind != MESSAGE_EDIT_NOTICE) return true;
    change->value = row->body;
    change->extension.groups = row->groups;
    return true;
}

struct root_search {
    const struct merge_step *step;
    uint64_t id;
    int found;
};

static bool find_root(const struct stored_message *root, void *context) {
    struct root_search *search = context;
    const struct merge_step *step = search->step;
    struct change import;
    if (describe_row(step, root, &import))
        search->found = store_find_imported(step->merge->has, &import, &search->id, step->err);
    return true;
}

// Rule 5. The replies to a root that is gone stay together under its ID, unless another message has that ID.
static int translate_thread(const struct merge_step *step, uint64_t root, struct change *change) {
    const struct message_merge *merge = step->merge;
    struct root_search search = {.step = step, .id = root};
    int taken = 0;
    if (root > merge->common) {
        if (store_message(merge->had, STR(""), root, find_root, &search, step->err) < 0) return -1;
        if (search.found == 0) taken = store_message(merge->has, STR(""), root, ignore_row, NULL, step->err);
    }
    message_change_set_thread(change, taken == 0 ? search.id : 0);
    return search.found < 0 || taken < 0 ? -1 : 0;
}

static bool emit_row(const struct stored_message *row, void *context) {
    struct merge_step *step = context;
    struct change change;
    bool in_group = !uuid_is_nil(&row->group) && !room_is_general(&row->group);
    const struct merged_group *group = in_group ? find_group(step, &row->group) : NULL;
    int wanted = in_group && !group ? -1 : is_wanted(step, row, group);
    if (wanted < 0) step->rc = -1;
    if (wanted <= 0) return wanted == 0;
    if (row->thread > step->applied && row->thread < row->id) {
        step->merge->query.position = row->id - 1; // The next step knows the ID that the root has received.
        return false;
    }
    if (!describe_row(step, row, &change)) return true;
    change.message.clock = translate_clock(step->merge, group, row->clock);
    if (translate_thread(step, row->thread, &change) != 0) {
        step->rc = -1;
        return false;
    }
    change.extension.in_room = row->in_room && !row->implicitly && change.extension.in_thread;
    struct file_merge *files = &step->merge->files;
    int has_files = files->data != NULL && row->kind == MESSAGE_POSTED
                        ? file_merge_begin(files, row, &change, step->err)
                        : 0;
    if (has_files < 0) step->rc = -1;
    return has_files == 0 && step->emit(&change, step->context);
}

struct habit_search {
    struct root_search copy;
    struct change *change;
};

// Both sides can have an imported row from an earlier merge.
static bool find_copy(const struct stored_message *row, void *context) {
    struct habit_search *search = context;
    search->change->message.room = stored_message_room(row, &search->change->message.author);
    return row->imported || find_root(row, &search->copy);
}

// Rule 6.
static bool emit_habit(struct merge_step *step, const struct message_habit *habit) {
    struct change change;
    struct habit_search search = {.copy.step = step, .change = &change};
    message_change_init(&change, (int)habit->kind, step->merge->now_us);
    change.message.author = habit->account;
    if (store_message(step->merge->had, STR(""), habit->message, find_copy, &search, step->err) < 0 ||
        search.copy.found < 0)
        step->rc = -1;
    if (search.copy.found != 1) return step->rc == 0;
    change.message.id = search.copy.id;
    change.extension.thread = habit->in_thread ? search.copy.id : 0;
    change.value = str_of(habit->emoji);
    return step->emit(&change, step->context);
}

static int merge_habits(struct merge_step *step) {
    struct message_merge *merge = step->merge;
    struct message_habit habit;
    if (merge->habits_done == merge->habits.len) return 0;
    for (unsigned i = 0; i < STEP_ROWS && merge->habits_done < merge->habits.len; i++) {
        memcpy(&habit, merge->habits.data + merge->habits_done, sizeof habit);
        merge->habits_done += sizeof habit;
        if (!emit_habit(step, &habit)) break;
    }
    return step->rc != 0 ? -1 : 1;
}

int message_merge_step(struct message_merge *merge, merge_emit *emit, void *context, struct err *err) {
    struct merge_step step = {.merge = merge, .emit = emit, .context = context, .err = err};
    switch (merge->phase) {
    case MERGE_STARTING: return start(merge, err);
    case MERGE_SEARCHING: return search(&step);
    case MERGE_ERASING: return erase(&step);
    case MERGE_DELETING_FILES: return delete_files(&step);
    case MERGE_HABITS: return merge_habits(&step);
    case MERGE_IMPORTING: break;
    }
    if (file_merge_is_busy(&merge->files))
        return file_merge_step(&merge->files, emit, context, err) == 0 ? 1 : -1;
    step.applied = merge->query.position;
    if (store_messages_all(merge->had, &merge->query, emit_row, &step, err) < 0 || step.rc != 0) return -1;
    if (!merge->query.finished || file_merge_is_busy(&merge->files)) return 1;
    merge->phase = MERGE_HABITS;
    return store_message_habits(merge->had, merge->common, &merge->habits, err) == 0 ? 1 : -1;
}

void message_merge_repeat_upload(struct message_merge *merge) {
    file_merge_repeat(&merge->files);
}

uint64_t message_merge_lost_files(const struct message_merge *merge) {
    return merge->files.lost;
}

// --- opening and closing -----------------------------------------------------------------------------------

struct message_merge *message_merge_open(struct store *had, struct store *has, const char *data,
                                         uint64_t shared, int64_t now_us) {
    struct message_merge *merge = malloc(sizeof *merge);
    if (merge == NULL) return NULL;
    *merge = (struct message_merge){.had = had, .has = has, .shared = shared, .now_us = now_us};
    merge->files = (struct file_merge){.had = had, .has = has, .data = data, .now_us = now_us};
    return merge;
}

void message_merge_close(struct message_merge *merge) {
    if (!merge) return;
    struct merged_group *group = merge->groups, *next;
    HASH_CLEAR(hh, merge->groups);
    for (; group; group = next) {
        next = group->hh.next;
        buf_free(&group->newcomers);
        free(group);
    }
    buf_free(&merge->habits);
    file_merge_fini(&merge->files);
    free(merge);
}

static bool count_message(const struct change *change, void *count) {
    *(uint64_t *)count += change->kind == CHANGE_IMPORT && change->value.len > 0;
    return true;
}

int message_merge_count(const char *abandoned, const char *data, uint64_t *count, struct err *err) {
    struct store *had = store_open_reader(abandoned, err), *has = had ? store_open_reader(data, err) : NULL;
    struct message_merge *merge =
        has ? message_merge_open(had, has, NULL, UINT64_MAX, clock_wall_us()) : NULL;
    int more = merge ? 1 : -1;
    if (has && !merge) (void)err_set(err, ERR_MEMORY, "out of memory");
    *count = 0;
    for (unsigned i = 0; i < COUNT_STEPS && more > 0; i++)
        more = message_merge_step(merge, count_message, count, err);
    message_merge_close(merge);
    store_close(has);
    store_close(had);
    return more < 0 ? -1 : 0;
}
