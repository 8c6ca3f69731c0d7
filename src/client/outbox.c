// Publications on their way out. See outbox.h for the picture.
#include "client/outbox.h"

#include <assert.h>
#include <string.h>

#define KEEP_CAP    (64u * 1024) // a buffer larger than that is given back when it is empty
#define LOOKED_AT   64           // lines of its kind among which one that was heard is looked for
#define LINE_END    2            // "}\n" behind the activity
#define USER_MEMBER "\"authenticated_user\":\""
#define ROOM_LINE   "{\"command\":\"ROOM_MESSAGE\""

void outbox_init(struct outbox *outbox, size_t max, size_t head) {
    *outbox = (struct outbox){.max = max, .head = head};
}

void outbox_fini(struct outbox *outbox) {
    buf_wipe(&outbox->bytes);
}

size_t outbox_unsent(const struct outbox *outbox) {
    return outbox->bytes.len - outbox->sent;
}

struct str outbox_next(const struct outbox *outbox) {
    size_t unsent = outbox_unsent(outbox);
    return unsent > 0 ? (struct str){outbox->bytes.data + outbox->sent, unsent} : (struct str){0};
}

uint64_t outbox_doubtful(const struct outbox *outbox) {
    return outbox->count - outbox->taken;
}

bool outbox_awaits(const struct outbox *outbox) {
    return outbox_doubtful(outbox) + outbox->owed[OUTBOX_PUBLIC] + outbox->owed[OUTBOX_ROOM] > 0;
}

// Lets go of what lies before `start`: at once when nothing else is left, else when it is the larger part, so
// that a byte is moved once on average.
static void compact(struct outbox *outbox) {
    struct buf *bytes = &outbox->bytes;
    if (outbox->start < bytes->len && outbox->start < bytes->len - outbox->start) return;
    buf_consume(bytes, outbox->start);
    outbox->sent -= outbox->start;
    outbox->start = 0;
    if (bytes->len == 0 && bytes->cap > KEEP_CAP) buf_wipe(bytes);
}

// The line at `at` if it is wholly sent, with its newline; else empty.
static struct str kept_line(const struct outbox *outbox, size_t at) {
    const char *line = outbox->bytes.data + at;
    const char *end = at < outbox->sent ? memchr(line, '\n', outbox->sent - at) : NULL;
    return end ? (struct str){line, (size_t)(end - line) + 1} : (struct str){0};
}

static enum outbox_kind kind_of(struct str line) {
    bool room = line.len >= sizeof ROOM_LINE && memcmp(line.ptr, ROOM_LINE, sizeof ROOM_LINE - 1) == 0;
    return room ? OUTBOX_ROOM : OUTBOX_PUBLIC;
}

// Where the value of a member begins. Within texts quotes are escaped, so no text is taken for it.
static const char *behind(struct str line, struct str member) {
    const char *at = memmem(line.ptr, line.len, member.ptr, member.len);
    assert(at);
    return at + member.len;
}

struct outbox_line outbox_parts(const struct outbox *outbox, struct str line, uint64_t number) {
    const struct str member = STR(",\"activity\":");
    struct outbox_line parts = {.activity.ptr = line.ptr + outbox->head, .number = number};
    if (kind_of(line) == OUTBOX_ROOM) {
        parts.activity.ptr = behind(line, member);
        const struct str head = {line.ptr, (size_t)(parts.activity.ptr - line.ptr)}, with = STR(",\"with\":");
        parts.direct = memmem(head.ptr, head.len, with.ptr, with.len) != NULL;
        parts.room.ptr = behind(head, parts.direct ? with : STR(",\"to\":"));
        parts.room.len = (size_t)(parts.activity.ptr - parts.room.ptr) - member.len;
    }
    parts.activity.len = line.len - (size_t)(parts.activity.ptr - line.ptr) - LINE_END;
    return parts;
}

static void drop(struct outbox *outbox, size_t len, uint64_t lines) {
    outbox->start += len;
    outbox->first += lines;
    outbox->gone += lines;
}

enum outbox_result outbox_added(struct outbox *outbox, size_t len) {
    struct buf *bytes = &outbox->bytes;
    enum outbox_result result = OUTBOX_TAKEN;
    if (bytes->len - len > outbox->max)
        result = OUTBOX_TOO_LONG;
    else if (bytes->len - outbox->sent > outbox->max)
        result = OUTBOX_FULL;
    if (result != OUTBOX_TAKEN) {
        buf_truncate(bytes, len);
        return result;
    }
    outbox->last[kind_of((struct str){bytes->data + len, bytes->len - len})] = ++outbox->added;
    // Rather no taking back than no publishing.
    while (bytes->len - outbox->start > outbox->max) {
        struct str line = kept_line(outbox, outbox->start);
        if (line.len == 0) break; // its end is not sent yet
        drop(outbox, line.len, 1);
    }
    compact(outbox);
    return OUTBOX_TAKEN;
}

static uint64_t lines_in(const char *bytes, size_t len) {
    uint64_t lines = 0;
    const char *end = bytes + len;
    while (bytes < end && (bytes = memchr(bytes, '\n', (size_t)(end - bytes)))) {
        lines++;
        bytes++;
    }
    return lines;
}

void outbox_sent(struct outbox *outbox, size_t len) {
    assert(len <= outbox_unsent(outbox));
    if (len == 0) return;
    const char *bytes = outbox->bytes.data + outbox->sent;
    bool began_within = outbox->within;
    outbox->within = bytes[len - 1] != '\n';
    // Lines are counted where they begin; newlines are where they end.
    outbox->count += lines_in(bytes, len) + (outbox->within ? 1 : 0) - (began_within ? 1 : 0);
    outbox->sent += len;
}

// True when `heard` is `said` with a stamp of who said it as its last member, or without one.
static bool is_stamped(struct str heard, struct str said) {
    size_t open = said.len - 1; // all but the brace
    if (heard.len < said.len || memcmp(heard.ptr, said.ptr, open) != 0) return false;
    struct str rest = {heard.ptr + open, heard.len - open};
    if (rest.len == 1) return rest.ptr[0] == '}';
    if (said.len > 2 && rest.ptr[0] == ',') rest = (struct str){rest.ptr + 1, rest.len - 1};
    size_t begin = sizeof USER_MEMBER - 1;
    if (rest.len < begin + 2 || memcmp(rest.ptr, USER_MEMBER, begin) != 0) return false;
    for (size_t i = begin; i < rest.len; i++) {
        if (rest.ptr[i] == '"') return i + 2 == rest.len; // then the brace, and nothing more
        if (rest.ptr[i] == '\\') i++;
    }
    return false;
}

void outbox_heard(struct outbox *outbox, enum outbox_kind kind, struct str activity, bool own) {
    size_t at = outbox->start;
    uint64_t others = 0; // lines of the other kind
    outbox->heard = true;
    if (!own) return;
    if (outbox->owed[kind] > 0) {
        outbox->owed[kind]--;
        return;
    }
    for (uint64_t lines = 1; lines - others <= LOOKED_AT && outbox->gone + lines <= outbox->last[kind];
         lines++) {
        struct str line = kept_line(outbox, at);
        if (line.len == 0) return;
        at += line.len;
        others += kind_of(line) != kind;
        if (kind_of(line) != kind || !is_stamped(activity, outbox_parts(outbox, line, 0).activity)) continue;
        if (kind == OUTBOX_PUBLIC) outbox->owed[OUTBOX_ROOM] += others; // the other way round nothing passes
        drop(outbox, at - outbox->start, lines);
        outbox->taken = outbox->first;
        compact(outbox);
        return;
    }
}

static void skip_rest_of_line(struct outbox *outbox) {
    if (!outbox->within) return;
    struct str rest = outbox_next(outbox);
    const char *end = memchr(rest.ptr, '\n', rest.len);
    assert(end); // only whole lines are added
    outbox->sent += (size_t)(end - rest.ptr) + 1;
}

static void begin_anew(struct outbox *outbox) {
    compact(outbox);
    outbox->within = outbox->heard = false;
    outbox->count = outbox->first = outbox->taken = 0;
    outbox->owed[OUTBOX_PUBLIC] = outbox->owed[OUTBOX_ROOM] = 0;
}

uint64_t outbox_over(struct outbox *outbox, bool redirected) {
    uint64_t doubtful = outbox_doubtful(outbox);
    if (redirected && !outbox->rooms && (!outbox->heard || outbox->taken > 0)) {
        doubtful = outbox->first - outbox->taken; // let go for want of room
        outbox->sent = outbox->start;
    } else {
        skip_rest_of_line(outbox);
        outbox->start = outbox->sent;
        outbox->gone += outbox->count - outbox->first;
    }
    begin_anew(outbox);
    return doubtful;
}

// Only whole lines are added.
static size_t first_len(const struct outbox *outbox) {
    const char *line = outbox->bytes.data + outbox->start;
    const char *end = memchr(line, '\n', outbox->bytes.len - outbox->start);
    assert(end);
    return (size_t)(end - line) + 1;
}

struct outbox_line outbox_refused(const struct outbox *outbox, bool echoes) {
    uint64_t doubtful = outbox_doubtful(outbox);
    bool known = doubtful == 1 || (!outbox->rooms && (echoes || outbox->taken > 0));
    if (doubtful == 0 || !known || outbox->first > outbox->taken) return (struct outbox_line){0};
    return outbox_parts(outbox, (struct str){outbox->bytes.data + outbox->start, first_len(outbox)},
                        outbox->gone + 1);
}

void outbox_leave_out(struct outbox *outbox) {
    outbox->start += first_len(outbox);
    outbox->left_out = ++outbox->gone;
    outbox->sent = outbox->start;
    begin_anew(outbox);
}

struct outbox_line outbox_nth(const struct outbox *outbox, uint64_t nth) {
    if (nth == 0 || nth > outbox->count - outbox->within) return (struct outbox_line){0};
    uint64_t number = outbox->gone - outbox->first + nth;
    if (nth <= outbox->first) return (struct outbox_line){.number = number};
    size_t at = outbox->start;
    for (uint64_t before = outbox->first + 1; before < nth; before++) at += kept_line(outbox, at).len;
    return outbox_parts(outbox, kept_line(outbox, at), number);
}

uint64_t outbox_begun(const struct outbox *outbox) {
    return outbox->gone - outbox->first + outbox->count;
}

// Releases this connection's lines up to the `nth`, which the server has decided.
static void settle(struct outbox *outbox, uint64_t nth, bool nth_is_echoed) {
    while (outbox->first < nth) {
        struct str line = kept_line(outbox, outbox->start);
        assert(line.len > 0);
        drop(outbox, line.len, 1);
        if (outbox->first < nth || nth_is_echoed) outbox->owed[kind_of(line)]++;
    }
    if (outbox->taken < nth) outbox->taken = nth;
    compact(outbox);
}

void outbox_pass(struct outbox *outbox, uint64_t nth) {
    outbox->left_out = outbox->gone - outbox->first + nth;
    settle(outbox, nth, false);
}

void outbox_confirm(struct outbox *outbox, uint64_t number) {
    uint64_t earlier = outbox->gone - outbox->first; // the lines of earlier connections
    if (number > earlier) settle(outbox, number - earlier, true);
}
