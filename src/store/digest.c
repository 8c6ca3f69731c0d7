// One digest over the whole state: servers that hold the same state say the same 32 bytes. Each row is
// digested under the digest of all that came before it.
#include "store/backup/image.h"
#include "store/internal.h"

#include <assert.h>
#include <string.h>

static const char *const tables[] = {
    "SELECT * FROM meta",
    "SELECT * FROM accounts ORDER BY created",
    "SELECT * FROM attributes ORDER BY account, field",
    "SELECT * FROM settings ORDER BY key",
    "SELECT * FROM tokens ORDER BY created",
    "SELECT * FROM changes ORDER BY clock",
    "SELECT * FROM requests ORDER BY number",
    "SELECT * FROM reserved ORDER BY fold",
    "SELECT * FROM groups ORDER BY created",
    "SELECT * FROM membership ORDER BY account, grp",
    "SELECT * FROM sessions ORDER BY number",
    SIGNIN_DIGEST_QUERIES,
    PUSH_DIGEST_QUERIES,
    SIGNUP_DIGEST_QUERIES,
    LAST_ACTIVE_DIGEST_QUERIES,
    SUBJECT_DIGEST_QUERIES,
    LAPSE_DIGEST_QUERIES,
    LOGOUTS_DIGEST_QUERIES,
    ENDED_SESSIONS_DIGEST_QUERIES,
    RETIRED_SECRETS_DIGEST_QUERIES,
    REVOKED_SECRETS_DIGEST_QUERIES,
    UNIX_DIGEST_QUERIES,
    ACCOUNT_HISTORY_DIGEST_QUERIES,
    ANNOTATIONS_DIGEST_QUERIES,
    USER_ROOMS_DIGEST_QUERIES,
    GROUP_ROOMS_DIGEST_QUERIES,
    MODERATION_DIGEST_QUERIES,
    PREFERENCES_DIGEST_QUERIES,
    MISSED_MAIL_DIGEST_QUERIES,
    FOLLOWS_DIGEST_QUERIES,
    HABITS_DIGEST_QUERIES,
    FILES_DIGEST_QUERIES,
    AVATARS_DIGEST_QUERIES,
    "SELECT * FROM webhooks ORDER BY created",
    // `generation_began` belongs to a node's position in the log, which is not replicated.
    "SELECT last_id, row_count, bytes, stored, evicted, markers, upgraded FROM history",
    "SELECT hides_expired, expired_rows, keeps_all, import_end FROM history",
    "SELECT * FROM rooms ORDER BY id",
    "SELECT * FROM usage ORDER BY author",
    "SELECT * FROM purges ORDER BY number",
    "SELECT * FROM reads ORDER BY account, room",
    "SELECT * FROM send_cursors ORDER BY id",
    // By these people are found: the rows alone do not tell that somebody is.
    "SELECT fold, created FROM accounts INDEXED BY accounts_fold ORDER BY fold",
    "SELECT uuid, created FROM accounts INDEXED BY accounts_uuid ORDER BY uuid",
    // Not by which words: members may have tables of Unicode of different years.
    "SELECT id FROM found_docsize ORDER BY id",
};

// A full scan of the messages would hold its snapshot too long, so nodes compare a sample of consecutive rows.
// It starts at ?1 millionths of the range of IDs, but early enough to have ?2 rows.
#define SAMPLE_ROWS   20000
#define SAMPLE_BYTES  (UINT64_C(32) << 20)
#define SAMPLE_PLACES 1000000
static const char all_messages[] = "SELECT * FROM messages ORDER BY id";
static const char some_messages[] =
    "WITH ids (low, high) AS (SELECT (SELECT min(id) FROM messages), (SELECT max(id) FROM messages)) "
    "SELECT * FROM messages WHERE id >= (SELECT min(low + CAST((high - low) * (?1 / 1e6) AS INTEGER), "
    "coalesce((SELECT id FROM messages ORDER BY id DESC LIMIT 1 OFFSET ?2 - 1), low)) FROM ids) ORDER BY id "
    "LIMIT ?2";

struct digesting {
    struct store *store;
    struct secret_digest *digest;
    const atomic_bool *stop;
    uint64_t place; // where the sample of messages starts, below SAMPLE_PLACES
};

static int append_column(struct row *row, int column, struct buf *bytes) {
    struct str text;
    uint64_t number = row_natural(row, column);
    char type = (char)sqlite3_column_type(row->statement, column);
    if (buf_append(bytes, &type, 1) != 0) return -1;
    if (type == SQLITE_INTEGER) {
        uint8_t little[8];
        for (unsigned i = 0; i < 8; i++) little[i] = (uint8_t)(number >> (8 * i));
        return buf_append(bytes, little, sizeof little);
    }
    if (type == SQLITE_NULL) return 0;
    if (!row_str(row, column, &text)) return -1;
    uint8_t len[4] = {(uint8_t)text.len, (uint8_t)(text.len >> 8), (uint8_t)(text.len >> 16),
                      (uint8_t)(text.len >> 24)};
    return buf_append(bytes, len, sizeof len) != 0 || buf_append_str(bytes, text) != 0 ? -1 : 0;
}

static void chain(struct secret_digest *digest, struct str bytes) {
    struct secret_key before;
    static_assert(sizeof before.bytes == sizeof digest->bytes,
                  "a digest must be usable as the key of the next digest");
    memcpy(before.bytes, digest->bytes, sizeof before.bytes);
    secret_digest(&before, bytes, digest);
}

static bool is_stopped(const struct digesting *digesting) {
    return digesting->stop && atomic_load_explicit(digesting->stop, memory_order_relaxed);
}

static int digest_table(const struct digesting *digesting, const char *sql, struct err *err) {
    struct secret_digest *digest = digesting->digest;
    struct store *store = digesting->store;
    struct row row = {.store = store};
    struct buf bytes = {0};
    uint64_t total = 0, most = sql == some_messages ? SAMPLE_BYTES : UINT64_MAX;
    int more = 0;
    int rc = sqlite3_prepare_v2(store->db, sql, -1, &row.statement, NULL);
    if (rc != SQLITE_OK) return store_refused(store, rc, err);
    if (sql == some_messages) ROW_BIND(&row, AS_NATURAL(digesting->place), AS_NATURAL(SAMPLE_ROWS));
    chain(digest, str_of(sql));
    while (total < most && (more = row_next(&row, err)) == 1) {
        buf_truncate(&bytes, 0);
        for (int i = 0; i < sqlite3_column_count(row.statement) && more == 1; i++)
            if (append_column(&row, i, &bytes) != 0) more = err_set(err, ERR_MEMORY, "out of memory");
        if (more == 1 && is_stopped(digesting))
            more = err_set(err, ERR_BUSY, "the database check was stopped");
        if (more < 0) break;
        chain(digest, buf_str(&bytes));
        total += bytes.len;
    }
    (void)sqlite3_finalize(row.statement);
    buf_wipe(&bytes);
    return more < 0 ? -1 : 0;
}

static int interrupt_if_stopped(void *digesting) {
    return is_stopped(digesting);
}

// `sql` counts the faults that it finds.
static int check_pages(struct store *store, const char *sql, const atomic_bool *stop, struct err *err) {
    struct digesting digesting = {.store = store, .stop = stop};
    int64_t faults;
    sqlite3_progress_handler(store->db, 1000, interrupt_if_stopped, &digesting);
    int rc = store_ask(store, sql, &faults, err);
    sqlite3_progress_handler(store->db, 0, NULL, NULL);
    if (is_stopped(&digesting)) return err_set(err, ERR_BUSY, "the database check was stopped");
    return rc == 0 && faults > 0 ? store_refused(store, SQLITE_CORRUPT, err) : rc;
}

int store_check_pages(struct store *store, const atomic_bool *stop, struct err *err) {
    return check_pages(store, "SELECT count(*) FROM pragma_quick_check WHERE quick_check <> 'ok'", stop, err);
}

int store_check_integrity(struct store *store, const atomic_bool *stop, struct err *err) {
    return check_pages(store, "SELECT count(*) FROM pragma_integrity_check WHERE integrity_check <> 'ok'",
                       stop, err);
}

int store_moment_check(struct store *moment, const atomic_bool *stop, struct err *err) {
    struct history_state history;
    if (store_history_state(moment, &history, err) != 0) return -1;
    if (history.bytes <= SAMPLE_BYTES) return store_check_pages(moment, stop, err);
    return check_pages(
        moment,
        "SELECT count(*) FROM sqlite_schema s, pragma_quick_check(s.name) "
        "WHERE s.type = 'table' AND s.name NOT IN ('messages', 'signatures') AND quick_check <> 'ok'",
        stop, err);
}

static int digest_state(const struct digesting *digesting, const char *messages, struct err *err) {
    memset(digesting->digest, 0, sizeof *digesting->digest);
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++)
        if (digest_table(digesting, tables[i], err) != 0) return -1;
    return digest_table(digesting, messages, err);
}

int store_moment_digest(struct store *moment, const atomic_bool *stop, struct secret_digest *digest,
                        struct err *err) {
    struct store_journal journal;
    if (store_journal(moment, &journal, err) != 0) return -1;
    // The factor has no divisor in common with SAMPLE_PLACES, and sends nearby revisions to distant places.
    const struct digesting digesting = {moment, digest, stop,
                                        journal.revision % SAMPLE_PLACES * 618033 % SAMPLE_PLACES};
    return digest_state(&digesting, some_messages, err);
}

unsigned store_moment_schema(void) {
    struct secret_digest digest = {.bytes = {STORE_SCHEMA_VERSION}};
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) chain(&digest, str_of(tables[i]));
    chain(&digest, str_of(some_messages));
    return 1u + digest.bytes[0] + 256u * digest.bytes[1] + 65536u * digest.bytes[2];
}

int store_digest(struct store *store, struct secret_digest *digest, struct err *err) {
    assert(sqlite3_get_autocommit(store->db)); // what is not committed is nobody's state
    if (STORE_RUN(store, STATEMENT_SNAPSHOT, err) != 0) return -1;
    int rc = digest_state(&(struct digesting){.store = store, .digest = digest}, all_messages, err);
    store_rollback(store); // nothing was written
    return rc;
}

struct store *store_moment(const struct store *writer, struct store_journal *journal, struct err *err) {
    struct store *reader = store_open_reader(writer->directory, err);
    // It is the first look that holds it.
    if (reader && store_hold(reader, 0, err) == 0 && store_journal(reader, journal, err) == 0) return reader;
    store_close(reader);
    return NULL;
}
