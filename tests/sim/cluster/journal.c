// The journal. See journal.h.
#include "journal.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct letter { // a write on its way, and its answer
    struct letter *prev, *next;
    char member[JOURNAL_MEMBER_SIZE];
    unsigned slot;
    uint64_t version;
    char *bytes;
    size_t len;
    uint64_t arrives_ms; // UINT64_MAX: never
    uint64_t answer_ms;  // UINT64_MAX: lost
    uint64_t unsure_ms;  // patience ends
    bool arrived, answered;
    struct journal_event answer;
};

struct sim_read {
    uint64_t number;    // 0 if no read is pending
    uint64_t revision;  // of the newest batch at the time of the call
    uint64_t answer_ms; // when the response arrives, or the timeout ends
    bool fails;
};

struct sim_end {
    struct journal journal;
    struct sim_log *log;
    unsigned index;
    char member[JOURNAL_MEMBER_SIZE];
    bool open, following;
    bool heard; // the journal knows that it is followed
    unsigned cut;
    uint64_t follows;  // all up to here was given
    uint64_t heralded; // and up to here it was told that there is something, once
    uint64_t breaks_ms, delay_ms;
    struct sim_read read;
    struct letter *letters;                  // those of an end that is closed still arrive
    struct sim_entry unheard[JOURNAL_SLOTS]; // written while it was cut off: in its own log, and in no other
};

#define SILENCE_MS 2000u // at most, until who hears nothing takes the connection for lost

static uint64_t soon(struct sim_log *log, uint64_t most_ms) {
    return log->now_ms + dice_below(log->dice, most_ms) + 1;
}

static bool happens(struct sim_log *log, uint64_t of_thousand) {
    return log->troubled && dice_below(log->dice, 1000) < of_thousand;
}

// --- writing ----------------------------------------------------------------------------------------------

static void keep_unheard(struct sim_end *end, const struct letter *letter) {
    struct sim_entry *entry = &end->unheard[letter->slot];
    free(entry->bytes);
    *entry = (struct sim_entry){.slot = letter->slot, .version = letter->version, .len = letter->len};
    entry->bytes = malloc(letter->len + 1);
    assert(entry->bytes);
    memcpy(entry->bytes, letter->bytes, letter->len);
    memcpy(entry->member, letter->member, sizeof entry->member);
}

// The log of the others took its place.
static void drop_unheard(struct sim_end *end) {
    for (unsigned i = 0; i < JOURNAL_SLOTS; i++) {
        free(end->unheard[i].bytes);
        end->unheard[i] = (struct sim_entry){0};
    }
}

static void plan_letter(struct sim_end *end, struct letter *letter) {
    struct sim_log *log = end->log;
    if (end->cut & SIM_CUT_OUT) keep_unheard(end, letter);
    letter->arrives_ms = soon(log, 4);
    letter->answer_ms = letter->arrives_ms + dice_below(log->dice, 4) + 1;
    if ((end->cut & SIM_CUT_OUT) || happens(log, 40)) {
        letter->arrives_ms = UINT64_MAX; // lost on its way there
        letter->answer_ms = UINT64_MAX;
        log->faults.lost++;
    } else if (happens(log, 50)) {
        letter->answer_ms = UINT64_MAX; // or the answer is, on its way back
        log->faults.lost++;
    } else if (happens(log, 30)) {
        letter->arrives_ms = soon(log, 3000); // long after nobody waits for it any more
        letter->answer_ms = letter->arrives_ms + 1;
        log->faults.late++;
    } else if (happens(log, 30)) {
        letter->answer.kind = JOURNAL_REFUSED;
        letter->arrives_ms = UINT64_MAX;
        log->faults.refused++;
    }
}

static void write_journal(struct journal *journal, unsigned slot, uint64_t version, struct str bytes,
                          uint32_t patience_ms) {
    struct sim_end *end = (struct sim_end *)journal;
    struct letter *letter = calloc(1, sizeof *letter);
    assert(letter);
    letter->answer = (struct journal_event){.kind = JOURNAL_WRITTEN, .slot = slot, .version = version};
    letter->slot = slot;
    letter->version = version;
    letter->len = bytes.len;
    letter->bytes = malloc(bytes.len + 1);
    assert(letter->bytes);
    memcpy(letter->bytes, bytes.ptr, bytes.len);
    (void)snprintf(letter->member, sizeof letter->member, "%s", end->member);
    letter->unsure_ms = end->log->now_ms + patience_ms;
    end->log->faults.writes++;
    plan_letter(end, letter);
    DL_APPEND(end->letters, letter);
}

static const struct sim_entry *latest(const struct sim_log *log, const struct letter *letter) {
    for (size_t i = log->count; i-- > 0;)
        if (log->entries[i].slot == letter->slot && strcmp(log->entries[i].member, letter->member) == 0)
            return &log->entries[i];
    return NULL;
}

static void arrive(struct sim_log *log, struct letter *letter) {
    const struct sim_entry *found = latest(log, letter);
    letter->arrived = true;
    uint64_t version = found ? found->version : 1; // slots are made with the member
    if (version + 1 != letter->version) {
        letter->answer.kind = JOURNAL_PASSED;
        letter->answer.version = version;
        log->faults.passed++;
        return;
    }
    if (log->count == log->capacity) {
        log->capacity = log->capacity ? log->capacity * 2 : 256;
        struct sim_entry *entries = realloc(log->entries, log->capacity * sizeof *entries);
        assert(entries);
        log->entries = entries;
    }
    struct sim_entry *entry = &log->entries[log->count++];
    *entry =
        (struct sim_entry){.slot = letter->slot,
                           .version = letter->version,
                           .revision = log->revision += 1 + dice_below(log->dice, 3), // others write, too
                           .at_ms = log->now_ms,
                           .bytes = malloc(letter->len + 1),
                           .len = letter->len};
    assert(entry->bytes);
    memcpy(entry->bytes, letter->bytes, letter->len);
    memcpy(entry->member, letter->member, sizeof entry->member);
    letter->answer.revision = entry->revision;
    log->written += letter->len;
}

void sim_log_step(struct sim_log *log, uint64_t now_ms) {
    log->now_ms = now_ms;
    for (unsigned i = 0; i < SIM_MEMBERS; i++) {
        struct letter *letter, *next;
        if (!log->ends[i]) continue;
        DL_FOREACH_SAFE(log->ends[i]->letters, letter, next) {
            if (letter->arrives_ms <= now_ms && log->halts && !letter->arrived)
                letter->arrives_ms = letter->answer_ms = UINT64_MAX;
            if (letter->arrives_ms <= now_ms && !letter->arrived) arrive(log, letter);
            bool over = letter->arrived || letter->arrives_ms == UINT64_MAX;
            if (!over || (!letter->answered && log->ends[i]->open)) continue;
            DL_DELETE(log->ends[i]->letters, letter);
            free(letter->bytes);
            free(letter);
        }
    }
}

void sim_forget(struct sim_log *log, uint64_t revision) {
    if (revision > log->forgotten) log->forgotten = revision;
}

// --- following --------------------------------------------------------------------------------------------

static void follow(struct journal *journal, uint64_t revision) {
    struct sim_end *end = (struct sim_end *)journal;
    end->following = true;
    end->read.number = 0;
    end->follows = end->heralded = revision;
    end->delay_ms = dice_below(end->log->dice, 20);
    end->heard = !(end->cut & SIM_CUT_OUT);
    end->breaks_ms = end->cut             ? soon(end->log, SILENCE_MS)
                     : end->log->troubled ? soon(end->log, 5000)
                                          : UINT64_MAX;
}

// The read takes effect at once, which is the oldest state that a linearizable read may return.
static void read_journal(struct journal *journal, uint64_t number, uint32_t patience_ms) {
    struct sim_end *end = (struct sim_end *)journal;
    struct sim_log *log = end->log;
    bool lost = end->cut || log->halts || happens(log, 50);
    end->read = (struct sim_read){.number = number,
                                  .revision = log->count > 0 ? log->entries[log->count - 1].revision : 0,
                                  .answer_ms = lost ? log->now_ms + patience_ms : soon(log, 6),
                                  .fails = lost || happens(log, 30)};
    log->faults.unread += end->read.fails;
}

static bool read_has_ended(const struct sim_end *end) {
    const struct sim_read *read = &end->read;
    return read->number != 0 && read->answer_ms <= end->log->now_ms &&
           (read->fails || (end->following && end->follows >= read->revision));
}

static bool next_answer(struct sim_end *end, struct journal_event *event) {
    struct letter *letter;
    if (read_has_ended(end)) {
        *event = (struct journal_event){.kind = end->read.fails ? JOURNAL_UNREAD : JOURNAL_CURRENT,
                                        .version = end->read.number};
        end->read.number = 0;
        return true;
    }
    DL_FOREACH(end->letters, letter) {
        uint64_t now_ms = end->log->now_ms;
        if (letter->answered) continue;
        if (letter->answer_ms <= now_ms && letter->answer_ms <= letter->unsure_ms &&
            !(end->cut & SIM_CUT_IN)) {
            *event = letter->answer;
            const struct sim_entry *found = event->kind == JOURNAL_PASSED ? latest(end->log, letter) : NULL;
            if (found) event->bytes = (struct str){found->bytes, found->len};
            if (found) event->version = found->version;
            (void)snprintf(event->text, sizeof event->text, "no leader");
        } else if (letter->unsure_ms <= now_ms) {
            *event = (struct journal_event){.kind = JOURNAL_UNSURE,
                                            .slot = letter->slot,
                                            .version = letter->version,
                                            .text = "no answer"};
        } else {
            continue;
        }
        letter->answered = true;
        return true;
    }
    return false;
}

static bool end_following(struct sim_end *end, struct journal_event *event, enum journal_event_kind kind) {
    end->following = false;
    *event = (struct journal_event){.kind = kind, .text = "the connection was lost"};
    if (kind == JOURNAL_GONE)
        end->log->faults.gone++;
    else
        end->log->faults.broken++;
    return true;
}

// The first entry behind that revision, when it has arrived.
static const struct sim_entry *entry_after(const struct sim_end *end, uint64_t revision) {
    const struct sim_log *log = end->log;
    size_t low = 0, high = log->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (log->entries[middle].revision <= revision)
            low = middle + 1;
        else
            high = middle;
    }
    bool arrived = low < log->count && log->entries[low].at_ms + end->delay_ms <= log->now_ms;
    return arrived ? &log->entries[low] : NULL;
}

// Each entry is news once, when it comes: whoever leaves some of them must come again without any.
static bool has_come(struct sim_end *end) {
    const struct sim_entry *entry;
    bool any = false;
    for (; (entry = entry_after(end, end->heralded)); any = true) end->heralded = entry->revision;
    return any;
}

static bool hears(const struct sim_end *end) {
    return end->heard && !(end->cut & SIM_CUT_IN);
}

bool sim_news(struct sim_log *log, unsigned index) {
    struct sim_end *end = log->ends[index];
    const struct letter *letter;
    if (read_has_ended(end)) return true;
    DL_FOREACH(end->letters, letter) {
        if (!letter->answered && (letter->answer_ms <= log->now_ms || letter->unsure_ms <= log->now_ms))
            return true;
    }
    return end->following && (end->breaks_ms <= log->now_ms ||
                              (hears(end) && (end->follows < log->forgotten || has_come(end))));
}

static bool next(struct journal *journal, struct journal_event *event) {
    struct sim_end *end = (struct sim_end *)journal;
    struct sim_log *log = end->log;
    if (next_answer(end, event)) return true;
    if (!end->following) return false;
    if (end->breaks_ms <= log->now_ms) return end_following(end, event, JOURNAL_BROKEN);
    if (!hears(end)) return false;
    if (end->follows < log->forgotten) return end_following(end, event, JOURNAL_GONE);
    const struct sim_entry *entry = entry_after(end, end->follows);
    if (!entry) return false;
    *event = (struct journal_event){.kind = JOURNAL_BATCH,
                                    .slot = entry->slot,
                                    .version = entry->version,
                                    .revision = entry->revision,
                                    .bytes = {entry->bytes, entry->len}};
    memcpy(event->member, entry->member, sizeof event->member);
    end->follows = entry->revision;
    return true;
}

// --- life -------------------------------------------------------------------------------------------------

static void close_end(struct journal *journal) {
    struct sim_end *end = (struct sim_end *)journal;
    end->read.number = 0;
    end->open = end->following = false; // what was written may still arrive
}

struct journal *sim_journal_open(struct sim_log *log, unsigned index, const char *member) {
    static const struct journal_ops ops = {
        .write = write_journal, .follow = follow, .read = read_journal, .next = next, .close = close_end};
    struct sim_end *end = log->ends[index];
    if (!end) end = log->ends[index] = calloc(1, sizeof *end);
    assert(end);
    struct letter *letter;
    DL_FOREACH(end->letters, letter) {
        letter->answered = true;
    } // to who is no more
    end->journal.ops = &ops;
    end->log = log;
    end->index = index;
    end->open = true;
    (void)snprintf(end->member, sizeof end->member, "%s", member);
    return &end->journal;
}

void sim_cut(struct sim_log *log, unsigned index, unsigned cut) {
    struct sim_end *end = log->ends[index];
    if (!end) return;
    uint64_t noticed_ms = soon(log, SILENCE_MS);
    if ((cut & ~end->cut & SIM_CUT_IN) && noticed_ms < end->breaks_ms) end->breaks_ms = noticed_ms;
    if (!(cut & SIM_CUT_OUT)) drop_unheard(end);
    end->cut = cut;
}

static int give_remain(const struct sim_entry *entry,
                       int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                       void *context, struct err *err) {
    struct wal_batch batch = {
        .slot = entry->slot, .version = entry->version, .bytes = {entry->bytes, entry->len}};
    memcpy(batch.member, entry->member, sizeof batch.member);
    return each(context, &batch, err);
}

int sim_remains(const struct sim_log *log, unsigned index, uint64_t had,
                int (*each)(void *context, const struct wal_batch *batch, struct err *err), void *context,
                struct err *err) {
    const struct sim_end *end = log->ends[index];
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < log->count && log->entries[i].revision <= had; i++)
        rc = give_remain(&log->entries[i], each, context, err);
    for (unsigned i = 0; rc == 0 && end && i < JOURNAL_SLOTS; i++)
        if (end->unheard[i].bytes) rc = give_remain(&end->unheard[i], each, context, err);
    return rc;
}

void sim_log_open(struct sim_log *log, struct dice *dice) {
    *log = (struct sim_log){.dice = dice, .revision = 1, .troubled = true};
}

void sim_log_close(struct sim_log *log) {
    for (unsigned i = 0; i < SIM_MEMBERS; i++) {
        struct letter *letter, *after;
        if (!log->ends[i]) continue;
        DL_FOREACH_SAFE(log->ends[i]->letters, letter, after) {
            free(letter->bytes);
            free(letter);
        }
        drop_unheard(log->ends[i]);
        free(log->ends[i]);
    }
    for (size_t i = 0; i < log->count; i++) free(log->entries[i].bytes);
    free(log->entries);
}
