// MongoDB's wire protocol: each request and each response is an OP_MSG with one BSON document.
//
//     insert {_id: UUID, login, name, created_at, modified_at, created_from}  ──►  n: 1
//     update {_id: UUID}, $set {login, modified_at}                           ──►  nModified: 1
//     delete {_id: UUID}                                                      ──►  n: 1
//     find {login} or {_id: UUID}                                             ──►  the account
//
// Writes wait for the journals of a majority. Reads use the default read concern, which is the cheapest.
#include "inquiry.h"

#include <string.h>
#include <sys/random.h>
#include <time.h>

#define OP_MSG     2013
#define HEAD_BYTES 21 // length, request ID, response ID, opcode, flags, and the kind of the only section
#define UUID_BYTES 16

// --- BSON -----------------------------------------------------------------------------------------------

enum bson_type {
    BSON_STRING = 2,
    BSON_DOCUMENT = 3,
    BSON_ARRAY = 4,
    BSON_BINARY = 5,
    BSON_BOOL = 8,
    BSON_DATE = 9,
    BSON_INT32 = 16
};

// A message under construction. Every message fits, because logins are shorter than INQUIRY_NAME.
struct bson {
    char data[1024];
    size_t len;
    size_t starts[8], depth; // the offsets of the lengths that are not filled in yet
};

static void put(struct bson *bson, const void *bytes, size_t len) {
    memcpy(bson->data + bson->len, bytes, len);
    bson->len += len;
}

static void store_number(char *at, uint64_t number, size_t len) {
    for (size_t i = 0; i < len; i++) at[i] = (char)(number >> 8 * i);
}

static void put_number(struct bson *bson, uint64_t number, size_t len) {
    store_number(bson->data + bson->len, number, len);
    bson->len += len;
}

static void put_key(struct bson *bson, enum bson_type type, const char *key) {
    put_number(bson, type, 1);
    put(bson, key, strlen(key) + 1);
}

static void put_scalar(struct bson *bson, enum bson_type type, const char *key, uint64_t value) {
    put_key(bson, type, key);
    put_number(bson, value, type == BSON_BOOL ? 1 : type == BSON_INT32 ? 4 : 8);
}

static void put_string(struct bson *bson, const char *key, const char *prefix, const char *text) {
    put_key(bson, BSON_STRING, key);
    put_number(bson, strlen(prefix) + strlen(text) + 1, 4);
    put(bson, prefix, strlen(prefix));
    put(bson, text, strlen(text) + 1);
}

// `uuid` is 32 hexadecimal digits. Anything else matches no account.
static void put_id(struct bson *bson, const char *uuid) {
    unsigned char bytes[UUID_BYTES] = {0};
    hex_read(str_of(uuid), bytes, sizeof bytes);
    put_key(bson, BSON_BINARY, "_id");
    put_number(bson, sizeof bytes, 4);
    put_number(bson, 4, 1); // the subtype of UUIDs
    put(bson, bytes, sizeof bytes);
}

static void reserve_length(struct bson *bson) {
    bson->starts[bson->depth++] = bson->len;
    put_number(bson, 0, 4);
}

static void fill_length(struct bson *bson) {
    size_t start = bson->starts[--bson->depth];
    store_number(bson->data + start, bson->len - start, 4);
}

static void begin(struct bson *bson, enum bson_type type, const char *key) {
    put_key(bson, type, key);
    reserve_length(bson);
}

static void end(struct bson *bson) {
    put_number(bson, 0, 1);
    fill_length(bson);
}

// --- requests -------------------------------------------------------------------------------------------

static void begin_command(struct bson *bson, const char *command) {
    reserve_length(bson);
    put_number(bson, 0, 8); // Responses come in order, so requests need no ID.
    put_number(bson, OP_MSG, 4);
    put_number(bson, 0, 5);
    reserve_length(bson);
    put_string(bson, command, "", "accounts");
    put_string(bson, "$db", "", "bench");
}

static int send_command(struct line *line, struct bson *bson) {
    end(bson);
    fill_length(bson);
    return buf_append(&line->connection.out, bson->data, bson->len);
}

static void put_find(struct bson *bson, enum work work, const struct inquiry *account) {
    begin_command(bson, "find");
    begin(bson, BSON_DOCUMENT, "filter");
    if (work == WORK_LOOKUP)
        put_string(bson, "login", "", account->name);
    else
        put_id(bson, account->uuid);
    end(bson);
    put_scalar(bson, BSON_INT32, "limit", 1);
    put_scalar(bson, BSON_BOOL, "singleBatch", true);
}

static uint64_t now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static void put_account(struct bson *bson, const struct inquiry *account) {
    put_id(bson, account->uuid);
    put_string(bson, "login", "", account->name);
    put_string(bson, "name", RECORD_CALLED, account->name);
    put_scalar(bson, BSON_DATE, "created_at", now_ms());
    put_scalar(bson, BSON_DATE, "modified_at", now_ms());
    put_string(bson, "created_from", "", "127.0.0.1");
}

static void put_change(struct bson *bson, enum work work, const struct inquiry *account) {
    begin(bson, BSON_DOCUMENT, "q");
    put_id(bson, account->uuid);
    end(bson);
    if (work == WORK_DELETE) {
        put_scalar(bson, BSON_INT32, "limit", 1);
        return;
    }
    begin(bson, BSON_DOCUMENT, "u");
    begin(bson, BSON_DOCUMENT, "$set");
    put_string(bson, "login", RECORD_RENAMED, account->name);
    put_scalar(bson, BSON_DATE, "modified_at", now_ms());
    end(bson);
    end(bson);
}

static void put_write(struct bson *bson, enum work work, const struct inquiry *account) {
    begin_command(bson, work == WORK_CREATE ? "insert" : work == WORK_MODIFY ? "update" : "delete");
    begin(bson, BSON_ARRAY, work == WORK_CREATE ? "documents" : work == WORK_MODIFY ? "updates" : "deletes");
    begin(bson, BSON_DOCUMENT, "0");
    if (work == WORK_CREATE)
        put_account(bson, account);
    else
        put_change(bson, work, account);
    end(bson);
    end(bson);
    begin(bson, BSON_DOCUMENT, "writeConcern");
    put_string(bson, "w", "", "majority");
    put_scalar(bson, BSON_BOOL, "j", true);
    end(bson);
}

static bool is_read(enum work work) {
    return work == WORK_LOOKUP || work == WORK_REVERSE;
}

static bool does(enum work work) {
    return work == WORK_LOOKUP || work == WORK_CREATE || work_uses_uuid(work);
}

// mongod starts a thread for each connection. The ping keeps that cost out of the measurement.
static int greet(struct line *line) {
    struct bson bson = {0};
    begin_command(&bson, "ping");
    return send_command(line, &bson);
}

static int ask(struct line *line, uint32_t slot) {
    struct inquiry *account = &line->slots[slot];
    struct bson bson = {0};
    if (line->work == WORK_CREATE) {
        unsigned char bytes[UUID_BYTES];
        if (getrandom(bytes, sizeof bytes, 0) != (ssize_t)sizeof bytes) return -1;
        hex_write(bytes, sizeof bytes, account->uuid);
    }
    (is_read(line->work) ? put_find : put_write)(&bson, line->work, account);
    return send_command(line, &bson);
}

// --- responses ------------------------------------------------------------------------------------------

static const char *find(struct str body, struct str bytes) {
    return memmem(body.ptr, body.len, bytes.ptr, bytes.len);
}

static uint32_t read_number(const char *at) {
    const unsigned char *bytes = (const unsigned char *)at;
    return bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16 | (uint32_t)bytes[3] << 24;
}

// Returns the text of the first error, or an empty slice. A failed command, write or write concern has one.
static struct str error_of(struct str body) {
    const struct str key = STR("\2errmsg\0");
    const char *found = find(body, key);
    size_t offset = found != NULL ? (size_t)(found - body.ptr) + key.len + 4 : body.len;
    if (offset >= body.len) return STR("");
    return (struct str){body.ptr + offset, strnlen(body.ptr + offset, body.len - offset)};
}

static const char *check(const struct line *line, struct str body) {
    struct bson expected = {0};
    if (error_of(body).len > 0) return "refused";
    if (is_read(line->work))
        put_string(&expected, "login", "", line->slots[line->oldest].name);
    else
        put_scalar(&expected, BSON_INT32, line->work == WORK_MODIFY ? "nModified" : "n", 1);
    if (find(body, (struct str){expected.data, expected.len}) != NULL) return NULL;
    return is_read(line->work) ? "the response does not have this user" : "no account was written";
}

static size_t take(struct line *line, const char *data, size_t len) {
    size_t taken = 0;
    while (len - taken >= HEAD_BYTES) {
        const char *at = data + taken;
        size_t whole = read_number(at);
        if (whole < HEAD_BYTES || read_number(at + 12) != OP_MSG) return INQUIRY_GARBLED;
        if (whole > len - taken) break;
        struct str body = {at + HEAD_BYTES, whole - HEAD_BYTES};
        if (line->ready)
            line_answered_next(line, check(line, body), error_of(body));
        else
            line_ready(line);
        taken += whole;
    }
    return taken;
}

const struct manner manner_mongodb = {
    .name = "mongodb", .does = does, .greet = greet, .ask = ask, .take = take};
