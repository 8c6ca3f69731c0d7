// Tracks which of this server's accounts other servers know. See peer_accounts.h.
//
// If memory runs out while a hash table grows, the added element has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "tree/peer_accounts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct peer_accounts_range acquaint_all[PEER_ACCOUNTS_RANGES] = {{0, UINT64_MAX}};
const struct peer_accounts_range acquaint_none[PEER_ACCOUNTS_RANGES] = {{0, 0}};

void peer_accounts_fini(struct peer_accounts *acquaint) {
    struct acquaintance *one, *next;
    HASH_ITER(hh, acquaint->table, one, next) {
        HASH_DEL(acquaint->table, one);
        free(one);
    }
}

static struct acquaintance *find(const struct peer_accounts *acquaint, struct str id) {
    struct acquaintance *one;
    HASH_FIND(hh, acquaint->table, id.ptr, id.len, one);
    return one;
}

static struct acquaintance *add(struct peer_accounts *acquaint, struct str id) {
    if (HASH_COUNT(acquaint->table) >= PEER_ACCOUNTS_MAX || id.len == 0 || id.len > PEER_ACCOUNTS_ID_MAX)
        return NULL;
    struct acquaintance *one = calloc(1, sizeof *one);
    if (one == NULL) return NULL;
    str_copy(id, one->id, sizeof one->id);
    one->missed_locks = UINT64_MAX;
    HASH_ADD_KEYPTR(hh, acquaint->table, one->id, id.len, one);
    if (one->hh.tbl != NULL) return one;
    free(one);
    return NULL;
}

static uint64_t length(const struct peer_accounts_range *range) {
    return range->until - range->after;
}

// Returns the server's range of known accounts that can be extended at database revision `clock`. If there is
// none, empties the shortest range and returns that.
static struct peer_accounts_range *range_from(struct acquaintance *one, uint64_t clock) {
    struct peer_accounts_range *shortest = &one->ranges[0];
    for (unsigned i = 0; i < PEER_ACCOUNTS_RANGES; i++) {
        struct peer_accounts_range *range = &one->ranges[i];
        if (length(range) > 0 && range->until >= clock) return range;
        if (length(range) < length(shortest)) shortest = range;
    }
    shortest->after = clock;
    return shortest;
}

const struct acquaintance *peer_accounts_here(struct peer_accounts *acquaint, struct str id, uint64_t clock,
                                              uint64_t last_lock) {
    struct acquaintance *one = find(acquaint, id);
    if (one == NULL) one = add(acquaint, id);
    if (one == NULL) return NULL;
    if (one->missed_locks == UINT64_MAX) one->missed_locks = last_lock;
    range_from(one, clock)->until = UINT64_MAX;
    return one;
}

void peer_accounts_gone(struct peer_accounts *acquaint, struct str id, uint64_t clock) {
    struct acquaintance *one = find(acquaint, id);
    if (one == NULL) return;
    one->missed_locks = UINT64_MAX;
    for (unsigned i = 0; i < PEER_ACCOUNTS_RANGES; i++) {
        if (one->ranges[i].until == UINT64_MAX) one->ranges[i].until = clock;
    }
}

// Adds a range of database revisions that was split off from `kept`, evicting the shortest range if needed.
static void range_add(struct acquaintance *one, const struct peer_accounts_range *kept,
                      const struct peer_accounts_range *added) {
    struct peer_accounts_range *shortest = NULL;
    for (unsigned i = 0; i < PEER_ACCOUNTS_RANGES; i++) {
        struct peer_accounts_range *range = &one->ranges[i];
        if (range != kept && (shortest == NULL || length(range) < length(shortest))) shortest = range;
    }
    if (length(added) > length(shortest)) *shortest = *added;
}

static void range_leave_out(struct acquaintance *one, struct peer_accounts_range *range, uint64_t created) {
    struct peer_accounts_range later = {created, range->until};
    range->until = created - 1;
    if (length(range) == 0)
        *range = later;
    else
        range_add(one, range, &later);
}

void peer_accounts_leave_out(struct peer_accounts *acquaint, uint64_t created, uint64_t lock) {
    struct acquaintance *one, *next;
    HASH_ITER(hh, acquaint->table, one, next) {
        if (lock > one->missed_locks) continue;
        for (unsigned i = 0; i < PEER_ACCOUNTS_RANGES; i++) {
            struct peer_accounts_range *range = &one->ranges[i];
            if (created <= range->after || created > range->until) continue;
            range_leave_out(one, range, created);
            break;
        }
    }
}

void peer_accounts_forget(struct peer_accounts *acquaint, uint64_t clock) {
    struct acquaintance *one, *next;
    HASH_ITER(hh, acquaint->table, one, next) {
        memset(one->ranges, 0, sizeof one->ranges);
        if (one->missed_locks != UINT64_MAX) one->ranges[0] = (struct peer_accounts_range){clock, UINT64_MAX};
    }
}

bool peer_accounts_knows(const struct peer_accounts_range ranges[PEER_ACCOUNTS_RANGES], uint64_t created) {
    if (created == 0) return true;
    for (unsigned i = 0; i < PEER_ACCOUNTS_RANGES; i++) {
        if (created > ranges[i].after && created <= ranges[i].until) return true;
    }
    return false;
}

// --- saving and loading ------------------------------------------------------------------------------------
//
// Each line has the form "AFTER-UNTIL AFTER-UNTIL … ID".

int peer_accounts_write(const struct peer_accounts *acquaint, uint64_t clock, struct buf *out) {
    struct acquaintance *one, *next;
    HASH_ITER(hh, acquaint->table, one, next) {
        bool any = false;
        for (unsigned i = 0; i < PEER_ACCOUNTS_RANGES; i++) {
            struct peer_accounts_range range = one->ranges[i];
            if (range.until == UINT64_MAX) range.until = clock;
            if (range.until <= range.after) continue;
            any = true;
            if (buf_printf(out, "%" PRIu64 "-%" PRIu64 " ", range.after, range.until) != 0) return -1;
        }
        if (any && buf_printf(out, "%s\n", one->id) != 0) return -1;
    }
    return 0;
}

// The server id comes last on the line, because it may contain any character except a newline or NUL.
static void read_line(struct peer_accounts *acquaint, const char *line) {
    struct peer_accounts_range ranges[PEER_ACCOUNTS_RANGES] = {{0}};
    unsigned count = 0;
    int used = 0;
    while (count < PEER_ACCOUNTS_RANGES &&
           sscanf(line, "%20" SCNu64 "-%20" SCNu64 "%n", &ranges[count].after, &ranges[count].until, &used) ==
               2 &&
           line[used] == ' ' && ranges[count].after < ranges[count].until &&
           ranges[count].until < UINT64_MAX) {
        line += used + 1;
        count++;
    }
    struct acquaintance *one = count > 0 ? add(acquaint, str_of(line)) : NULL;
    if (one != NULL) memcpy(one->ranges, ranges, count * sizeof *ranges);
}

void peer_accounts_read(struct peer_accounts *acquaint, struct str text) {
    char line[PEER_ACCOUNTS_RANGES * 42 + PEER_ACCOUNTS_ID_MAX + 1];
    for (struct str next; text_line(&text, &next);)
        if (str_copy(next, line, sizeof line)) read_line(acquaint, line);
}
