// Log compaction policy. Rule numbers refer to order_trim.h.
#include "cluster/log/order_trim.h"

#include <stdlib.h>

#define MARK_PART 32 // number of samples per retention period

// --- which nodes are online --------------------------------------------------------------------------------

static void hear(struct trim *trim, uint64_t key, uint64_t report, uint64_t now_ms) {
    size_t i = 0;
    while (i < trim->heard_count && trim->heard[i].key != key) i++;
    if (i == TRIM_MEMBERS) return; // a cluster this large is refused much earlier
    if (i < trim->heard_count && trim->heard[i].report == report) return;
    trim->heard[i].key = key;
    trim->heard[i].report = report;
    trim->heard[i].at_ms = now_ms;
    if (i == trim->heard_count) trim->heard_count++;
}

bool trim_is_away(const struct trim *trim, const struct trim_settings *settings, uint64_t key,
                  uint64_t now_ms) {
    for (size_t i = 0; i < trim->heard_count; i++)
        if (trim->heard[i].key == key) return now_ms - trim->heard[i].at_ms >= settings->away_ms;
    return true;
}

// --- samples of the log position ---------------------------------------------------------------------------

static void mark(struct trim *trim, const struct trim_settings *settings, uint64_t revision, uint64_t bytes,
                 uint64_t now_ms) {
    if (trim->count > 0) {
        size_t last = (trim->first + trim->count - 1) % TRIM_MARKS;
        if (now_ms - trim->marks[last].at_ms < settings->keep_ms / MARK_PART &&
            bytes - trim->marks[last].bytes < settings->keep_bytes / MARK_PART)
            return;
    }
    size_t next = (trim->first + trim->count) % TRIM_MARKS;
    trim->marks[next].revision = revision;
    trim->marks[next].bytes = bytes;
    trim->marks[next].at_ms = now_ms;
    if (trim->count < TRIM_MARKS)
        trim->count++;
    else
        trim->first = (trim->first + 1) % TRIM_MARKS;
}

// Returns the revision of the newest sample that is at least `behind` bytes or `age_ms` old, or 0 if there is
// none.
static uint64_t revision_before(const struct trim *trim, uint64_t bytes, uint64_t behind, uint64_t now_ms,
                                uint64_t age_ms) {
    uint64_t found = 0;
    for (size_t i = 0; i < trim->count; i++) {
        size_t at = (trim->first + i) % TRIM_MARKS;
        bool far = bytes - trim->marks[at].bytes >= behind, old = now_ms - trim->marks[at].at_ms >= age_ms;
        if (far || old) found = trim->marks[at].revision;
    }
    return found;
}

// --- deciding ---------------------------------------------------------------------------------------------

static int compare(const void *one, const void *other) {
    uint64_t a = *(const uint64_t *)one, b = *(const uint64_t *)other;
    return a < b ? -1 : a > b;
}

// Returns the highest log revision that more than half of the voters have synced to disk.
static uint64_t of_majority(const struct trim_member *members, size_t count) {
    uint64_t applied[TRIM_MEMBERS];
    size_t voters = 0;
    for (size_t i = 0; i < count; i++)
        if (!members[i].standby) applied[voters++] = members[i].applied;
    qsort(applied, voters, sizeof *applied, compare);
    return voters > 0 ? applied[(voters - 1) / 2] : 0;
}

uint64_t trim_to(struct trim *trim, const struct trim_settings *settings, const uint64_t *keys,
                 const struct trim_member *members, size_t count, const struct trim_journal *journal,
                 uint64_t now_ms) {
    uint64_t bytes = journal->written;
    if (count == 0 || count > TRIM_MEMBERS) return 0;
    mark(trim, settings, journal->revision, bytes, now_ms);
    bool crowded = settings->crowded_bytes > 0 && journal->used > settings->crowded_bytes;
    uint64_t far =
        revision_before(trim, bytes, settings->keep_bytes, now_ms, crowded ? settings->away_ms : UINT64_MAX);
    // Rule 5: keep the most recent entries.
    uint64_t to = revision_before(trim, bytes, settings->keep_bytes, now_ms, settings->keep_ms);
    if (crowded) to = journal->revision;
    uint64_t majority = of_majority(members, count);
    for (size_t i = 0; i < count; i++) {
        const struct trim_member *member = &members[i];
        hear(trim, keys[i], member->report, now_ms);
        // Rule 1: an offline node does not hold back compaction.
        if (trim_is_away(trim, settings, keys[i], now_ms)) continue;
        // Rule 3: keep the entries that an online node lacks, unless it is far behind.
        if (member->applied < to && member->applied >= far) to = member->applied;
        // Rule 4: keep the entries after a snapshot that is being downloaded.
        if (member->holds > 0 && member->holds < to && journal->used < settings->most_bytes)
            to = member->holds;
    }
    if (to > majority) to = majority;     // rule 2: keep entries that a majority has not synced
    return to > trim->compacted ? to : 0; // etcd writes even a compaction without effect to disk.
}
