// Parses and writes cursors, the tokens with which clients resume the stream. See cursor.h for the format.
#include "stream/ring/cursor.h"

#include "base/base64.h"
#include "base/secret.h"

#include <stdlib.h>

#define WHOLE      1
#define TAG_SIZE   5u
#define CHECK_SIZE 2u
#define TAG_MASK   ((UINT64_C(1) << 8 * TAG_SIZE) - 1)
#define RUN_MOST   (TAG_SIZE + 5) // largest cursor entry: a hash and a 32-bit varint

static const struct secret_table_key open_key; // all zeros, so that every server computes the same hashes

static void put_bytes(uint64_t number, size_t len, char *to) {
    for (size_t i = 0; i < len; i++) to[i] = (char)(number >> 8 * i);
}

static uint64_t get_bytes(const char *from, size_t len) {
    uint64_t number = 0;
    for (size_t i = 0; i < len; i++) number |= (uint64_t)(unsigned char)from[i] << 8 * i;
    return number;
}

uint64_t cursor_tag(struct str id, uint64_t run) {
    char bytes[256];
    size_t len = id.len < sizeof bytes - 8 ? id.len : sizeof bytes - 8; // valid ids always fit
    memcpy(bytes, id.ptr, len);
    put_bytes(run, 8, bytes + len);
    return secret_table_hash(&open_key, (struct str){bytes, len + 8}) & TAG_MASK;
}

static uint64_t check_of(struct str raw) {
    return secret_table_hash(&open_key, raw) & 0xFFFF;
}

// --- reading -----------------------------------------------------------------------------------------------

static int by_tag(const void *a, const void *b) {
    const struct cursor_run *one = a, *two = b;
    return (one->tag > two->tag) - (one->tag < two->tag);
}

// Parses one cursor entry (the hash of a server process and a message position) from the front of `raw`.
// Returns false if the entry is truncated or its position is invalid.
static bool take_run(struct str *raw, struct cursor_run *run) {
    uint64_t place = 0;
    size_t at = TAG_SIZE;
    if (raw->len <= TAG_SIZE) return false;
    for (unsigned shift = 0;; shift += 7, at++) {
        if (at == raw->len || shift > 28) return false;
        place |= (uint64_t)(raw->ptr[at] & 127) << shift;
        if ((raw->ptr[at] & 128) == 0) break;
    }
    if (place > UINT32_MAX) return false;
    *run = (struct cursor_run){get_bytes(raw->ptr, TAG_SIZE), (uint32_t)place};
    *raw = (struct str){raw->ptr + at + 1, raw->len - at - 1};
    return true;
}

static int take_runs(struct str raw, struct cursor *cursor) {
    if (raw.len < 1 + CHECK_SIZE || raw.ptr[0] != WHOLE) return -1;
    raw.len -= CHECK_SIZE;
    if (get_bytes(raw.ptr + raw.len, CHECK_SIZE) != check_of(raw)) return -1;
    raw = (struct str){raw.ptr + 1, raw.len - 1};
    cursor->runs = calloc(raw.len / (TAG_SIZE + 1) + 1, sizeof *cursor->runs);
    if (cursor->runs == NULL) return -1;
    while (raw.len > 0) {
        if (!take_run(&raw, &cursor->runs[cursor->count])) {
            cursor_free(cursor);
            return -1;
        }
        cursor->count++;
    }
    qsort(cursor->runs, cursor->count, sizeof *cursor->runs, by_tag);
    return 0;
}

// Returns true if the text has only characters that are safe to echo in protocol lines and HTTP headers.
static bool is_plain(struct str text) {
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        bool plain = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-' ||
                     c == '_' || c == '.';
        if (!plain) return false;
    }
    return true;
}

int cursor_read(struct str text, struct cursor *cursor) {
    struct buf raw = {0};
    *cursor = (struct cursor){0};
    if (text.len == 0 || text.len > CURSOR_MAX || !is_plain(text)) return -1;
    const char *dot = memchr(text.ptr, '.', text.len);
    size_t len = dot != NULL ? (size_t)(dot - text.ptr) : text.len;
    int rc = base64url_decode((struct str){text.ptr, len}, &raw);
    if (rc == 0) rc = take_runs(buf_str(&raw), cursor);
    buf_free(&raw);
    if (rc == 0 && dot != NULL) cursor->behind = (struct str){dot + 1, text.len - len - 1};
    return rc;
}

void cursor_free(struct cursor *cursor) {
    free(cursor->runs);
    *cursor = (struct cursor){0};
}

const struct cursor_run *cursor_find(const struct cursor *cursor, uint64_t tag) {
    if (cursor->count == 0) return NULL;
    return bsearch(&(struct cursor_run){.tag = tag}, cursor->runs, cursor->count, sizeof *cursor->runs,
                   by_tag);
}

void cursor_drop(struct cursor *cursor, const struct cursor_run *run) {
    size_t at = (size_t)(run - cursor->runs);
    memmove(&cursor->runs[at], &cursor->runs[at + 1], (--cursor->count - at) * sizeof *run);
}

// Returns the oldest tracked run (lifetime of a server process); all runs before it count as received.
uint32_t cursor_floor(const struct watermarks *heard) {
    return (uint32_t)(heard->last[WATERMARKS_RUNS - 1] >> 32);
}

int cursor_take_floor(struct cursor *cursor, uint64_t tag, const struct watermarks *ours,
                      struct watermarks_list *theirs, uint32_t origin) {
    const struct cursor_run *floor = cursor_find(cursor, tag);
    struct watermarks *heard = floor != NULL ? watermarks_at(theirs, origin) : NULL;
    int below = 0;
    if (heard == NULL) return floor != NULL ? -1 : 0;
    for (unsigned i = 0; i < WATERMARKS_RUNS && ours->last[i] != 0; i++) {
        if (ours->last[i] >> 32 >= floor->place) continue;
        watermarks_raise(heard, ours->last[i]);
        below = 1;
    }
    if (ours->last[WATERMARKS_RUNS - 2] >> 32 >= floor->place) cursor_drop(cursor, floor);
    return below;
}

// --- writing -----------------------------------------------------------------------------------------------

void cursor_begin(struct buf *raw) {
    buf_truncate(raw, 0);
}

int cursor_add(struct buf *raw, uint64_t tag, uint32_t place) {
    char bytes[RUN_MOST];
    size_t len = TAG_SIZE;
    put_bytes(tag, TAG_SIZE, bytes);
    for (; place > 127; place >>= 7) bytes[len++] = (char)((place & 127) | 128);
    bytes[len++] = (char)place;
    if (raw->len == 0 && buf_append(raw, &(const char){WHOLE}, 1) != 0) return -1;
    return buf_append(raw, bytes, len);
}

// Truncates the cursor to the leading entries that fit in `most` bytes.
static void cut(struct buf *raw, size_t most) {
    struct str rest = {raw->data + 1, raw->len - 1};
    struct cursor_run run;
    size_t len = 1;
    while (take_run(&rest, &run) && (size_t)(rest.ptr - raw->data) <= most)
        len = (size_t)(rest.ptr - raw->data);
    buf_truncate(raw, len);
}

int cursor_end(struct buf *raw, struct str behind, struct buf *text) {
    size_t most = (CURSOR_MAX - (behind.len > 0 ? behind.len + 1 : 0)) / 4 * 3;
    char check[CHECK_SIZE];
    if (raw->len == 0 && buf_append(raw, &(const char){WHOLE}, 1) != 0) return -1;
    if (raw->len + CHECK_SIZE > most) cut(raw, most - CHECK_SIZE);
    put_bytes(check_of(buf_str(raw)), CHECK_SIZE, check);
    if (buf_append(raw, check, CHECK_SIZE) != 0) return -1;
    size_t start = text->len;
    if (base64url_encode(buf_str(raw), text) == 0 &&
        (behind.len == 0 || (buf_append_text(text, ".") == 0 && buf_append_str(text, behind) == 0)))
        return 0;
    buf_truncate(text, start);
    return -1;
}
