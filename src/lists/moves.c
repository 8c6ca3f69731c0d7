// Counts the moves of users between groups. See moves.h.
#include "lists/moves.h"

#include "wire/change.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// The moves of one user grow with the square of the groups, so only this many count on each side.
#define GROUPS_MAX 8u
#define RARE_MAX   3u // A move of at most this many users is rare.
#define RARE_RATIO 5u // So is a move if another way into its group has this many times its users.
#define MIXED_MIN  8u // Fewer users can spread over several groups without a reshuffle.

// Texts are positions in moves->texts.

// One of a user's moves. The entries of a user are adjacent.
struct entry {
    size_t login, left, joined;
    size_t kind; // an index of moves->kinds
    uint64_t line;
};

struct kind {
    size_t candidates, users; // the users who make this move, and those who count under it
    size_t from, to;          // as its first user spells the groups
    size_t outflow, inflow;   // indexes of moves->flows
};

// The users who leave one group, or those who join it.
struct flow {
    size_t users, new_users;
    size_t largest; // the candidates of its most frequent move, or `new_users` if that is more
};

struct side {
    size_t count;
    struct login groups[GROUPS_MAX];
    size_t flows[GROUPS_MAX];
};

void moves_fini(struct moves *moves) {
    buf_free(&moves->texts);
    buf_free(&moves->entries);
    buf_free(&moves->kinds);
    buf_free(&moves->flows);
    buf_free(&moves->result);
    seen_fini(&moves->index);
    seen_fini(&moves->flow_index);
}

// Adds the NUL-terminated `names` as one text with commas.
static int add_text(struct moves *moves, struct str names, size_t *position) {
    int status = 0;
    *position = moves->texts.len;
    for (size_t at = 0; !status && at < names.len; at += strlen(names.ptr + at) + 1)
        status = buf_printf(&moves->texts, "%s%s", at > 0 ? ", " : "", names.ptr + at);
    return status || buf_append(&moves->texts, "", 1) ? -1 : 0;
}

// A side without groups gets one empty name.
static void read_side(struct str names, struct side *side) {
    side->count = 0;
    side->groups[0] = (struct login){0};
    for (size_t at = 0; at < names.len && side->count < GROUPS_MAX; at += strlen(names.ptr + at) + 1)
        side->count += group_name_parse(str_of(names.ptr + at), &side->groups[side->count], NULL) == 0;
    if (side->count == 0) side->count = 1;
}

static void *items_of(const struct buf *array) {
    return array->data;
}

static struct kind *kinds_of(const struct moves *moves) {
    return items_of(&moves->kinds);
}

static struct flow *flows_of(const struct moves *moves) {
    return items_of(&moves->flows);
}

// Counts one user in the flow of each group. `direction` is '-' for leaving and '+' for joining.
static int count_flows(struct moves *moves, char direction, struct side *side) {
    for (size_t i = 0; i < side->count; i++) {
        char key[1 + sizeof side->groups[i].fold];
        const struct flow flow = {0};
        size_t next = moves->flows.len / sizeof flow;
        (void)snprintf(key, sizeof key, "%c%s", direction, side->groups[i].fold);
        int64_t known = seen_put(&moves->flow_index, str_of(key), next + 1);
        if (known < 0 || (known == 0 && buf_append(&moves->flows, &flow, sizeof flow))) return -1;
        side->flows[i] = known > 0 ? (size_t)known - 1 : next;
        flows_of(moves)[side->flows[i]].users++;
    }
    return 0;
}

static void raise_largest(struct flow *flow, size_t users) {
    if (users > flow->largest) flow->largest = users;
}

// `kind` has only its flows.
static int count_kind(struct moves *moves, const struct login *from, const struct login *to, struct kind kind,
                      size_t *index) {
    char key[2 * sizeof from->fold];
    size_t next = moves->kinds.len / sizeof kind;
    (void)snprintf(key, sizeof key, "%s\n%s", from->fold, to->fold);
    int64_t known = seen_put(&moves->index, str_of(key), next + 1);
    if (known < 0) return -1;
    if (known == 0 &&
        (add_text(moves, str_of(from->name), &kind.from) || add_text(moves, str_of(to->name), &kind.to) ||
         buf_append(&moves->kinds, &kind, sizeof kind)))
        return -1;
    *index = known > 0 ? (size_t)known - 1 : next;
    size_t candidates = ++kinds_of(moves)[*index].candidates;
    raise_largest(&flows_of(moves)[kind.outflow], candidates);
    raise_largest(&flows_of(moves)[kind.inflow], candidates);
    return 0;
}

int moves_add_new(struct moves *moves, struct str joined) {
    struct side to;
    read_side(joined, &to);
    if (count_flows(moves, '+', &to)) return -1;
    for (size_t i = 0; i < to.count; i++) {
        struct flow *flow = &flows_of(moves)[to.flows[i]];
        raise_largest(flow, ++flow->new_users);
    }
    return 0;
}

int moves_add(struct moves *moves, struct str login, uint64_t line, struct str left, struct str joined) {
    struct side from, to;
    struct entry entry = {.login = moves->texts.len, .line = line};
    if (left.len == 0 && joined.len == 0) return 0;
    if (buf_append_str(&moves->texts, login) || buf_append(&moves->texts, "", 1) ||
        add_text(moves, left, &entry.left) || add_text(moves, joined, &entry.joined))
        return -1;
    read_side(left, &from);
    read_side(joined, &to);
    if (count_flows(moves, '-', &from) || count_flows(moves, '+', &to)) return -1;
    for (size_t i = 0; i < from.count; i++)
        for (size_t k = 0; k < to.count; k++)
            if (count_kind(moves, &from.groups[i], &to.groups[k],
                           (struct kind){.outflow = from.flows[i], .inflow = to.flows[k]}, &entry.kind) ||
                buf_append(&moves->entries, &entry, sizeof entry))
                return -1;
    return 0;
}

// Keeps the most frequent entry of each user, and returns the number of users.
static size_t choose(struct entry *entries, size_t total, struct kind *kinds) {
    size_t users = 0;
    for (size_t i = 0; i < total;) {
        struct entry best = entries[i];
        for (; i < total && entries[i].login == best.login; i++)
            if (kinds[entries[i].kind].candidates > kinds[best.kind].candidates) best = entries[i];
        kinds[best.kind].users++;
        entries[users++] = best;
    }
    return users;
}

static bool is_mixed(const struct flow *flow) {
    return flow->users >= MIXED_MIN && 2 * flow->largest <= flow->users;
}

static bool is_rare(const struct moves *moves, const struct kind *kind) {
    const struct flow *out = &flows_of(moves)[kind->outflow], *in = &flows_of(moves)[kind->inflow];
    bool leaves = moves->texts.data[kind->from] != '\0', joins = moves->texts.data[kind->to] != '\0';
    if (leaves && joins && is_mixed(out) && is_mixed(in)) return false;
    return kind->users <= RARE_MAX || (joins && kind->users * RARE_RATIO <= in->largest);
}

static int compare_moves(const struct move *a, const struct move *b) {
    int order = a->rare != b->rare ? a->rare - b->rare : strverscmp(a->from, b->from);
    return order != 0 ? order : strverscmp(a->to, b->to);
}

static int compare_users(const void *left, const void *right) {
    const struct move *a = left, *b = right;
    int order = compare_moves(a, b);
    return order != 0 ? order : strcmp(a->login, b->login);
}

int moves_list(struct moves *moves, const struct move **list, size_t *count) {
    struct entry *entries = items_of(&moves->entries);
    const size_t users = choose(entries, moves->entries.len / sizeof *entries, kinds_of(moves));
    const char *texts = moves->texts.data;
    *count = 0;
    for (size_t i = 0; i < users; i++) {
        const struct kind *kind = &kinds_of(moves)[entries[i].kind];
        bool rare = is_rare(moves, kind);
        const struct move move = {.login = texts + entries[i].login,
                                  .from = texts + (rare ? entries[i].left : kind->from),
                                  .to = texts + (rare ? entries[i].joined : kind->to),
                                  .line = entries[i].line,
                                  .rare = rare};
        if (buf_append(&moves->result, &move, sizeof move) != 0) return -1;
    }
    struct move *all = items_of(&moves->result);
    if (users > 0) qsort(all, users, sizeof *all, compare_users);
    for (size_t first = 0, end = 0; first < users; first = end) {
        while (end < users && compare_moves(&all[first], &all[end]) == 0) end++;
        for (size_t i = first; i < end; i++) all[i].users = end - first;
    }
    *list = all;
    *count = users;
    return 0;
}

int moves_describe(const struct move *move, struct buf *out) {
    if (move->from[0] == '\0') return buf_printf(out, "joins %s", move->to);
    return move->to[0] == '\0' ? buf_printf(out, "leaves %s", move->from)
                               : buf_printf(out, "%s to %s", move->from, move->to);
}
