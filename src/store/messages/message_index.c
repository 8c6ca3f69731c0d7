// Maintains and reads the search index of room messages. See message_index.h.
//
// A row of `signatures` is a block. It covers a room's IDs from `first` to the `first` of the room's next block,
// and lists their entries in ascending order:
//
//   ID << 11 | size of the signature (8 bytes, little-endian), signature, ID << 11 | size, signature, ...
#include "store/messages/message_index.h"

#include "base/glyph.h"
#include "store/backup/image.h"
#include "store/messages/message_index_private.h"
#include "store/messages/message_search.h"
#include "store/messages/messages_private.h"

#include <assert.h>
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>

#define BLOCK_BYTES 4000 // A block fits in one page of the database.
#define HEAD_BYTES  8
#define SIZE_BITS   11
static_assert(SIGNATURE_MAX < 1 << SIZE_BITS && MESSAGE_ID_MAX - 1 <= UINT64_MAX >> SIZE_BITS,
              "an ID and a size must fit in the head of an entry");

// A step rewrites one block for each active room, so larger steps are cheaper. They also delay other writes longer.
#define STEP_ROWS   4096
#define STEP_BYTES  (UINT64_C(2) << 20)
#define STEP_BLOCKS 256 // outdated blocks that one step deletes

// Removes the entry of a message. If `size` is not 0, it then adds a new entry.
struct edit {
    int64_t room;
    uint64_t id;
    size_t offset, size; // the signature, within index_writer.signatures
};

struct index_writer {
    struct buf edits, signatures; // not yet written
    struct buf block;
    struct message_search search;
    bool complete;                // No step is needed for the rows that `new_rows` does not count.
    uint64_t new_rows, new_bytes; // since the last step
};

static int out_of_memory(struct err *err) {
    return err_set(err, ERR_MEMORY, "out of memory");
}

int message_index_open(struct store *store, struct err *err) {
    store->index = calloc(1, sizeof *store->index);
    if (!store->index || message_search_init(&store->index->search, STR("")) != 0) return out_of_memory(err);
    store_index_check_again(store);
    return 0;
}

void message_index_close(struct store *store) {
    struct index_writer *index = store->index;
    if (!index) return;
    buf_free(&index->edits);
    buf_free(&index->signatures);
    buf_free(&index->block);
    message_search_fini(&index->search);
    free(index);
}

// --- the boundary --------------------------------------------------------------------------------------------

#define FORMAT_SIZE 80

static void name_format(char format[FORMAT_SIZE]) {
    (void)snprintf(format, FORMAT_SIZE, "%d, Unicode %s", SIGNATURE_VERSION, glyph_unicode_version());
}

// Returns 1, or 0 if the index has another format, or -1. Leaves *until at 0 unless it returns 1.
static int read_boundary(struct store *store, uint64_t *until, struct err *err) {
    char format[FORMAT_SIZE];
    int64_t number = 0;
    name_format(format);
    struct row row = ROW_BEGIN(store, STATEMENT_INDEX_BOUNDARY, AS_TEXT(format));
    int found = row_take_number(&row, &number, err);
    *until = (uint64_t)number;
    return found;
}

static int write_boundary(struct store *store, uint64_t until, struct err *err) {
    char format[FORMAT_SIZE];
    name_format(format);
    return STORE_RUN(store, STATEMENT_INDEX_BOUNDARY_SET, err, AS_TEXT(format), AS_NATURAL(until));
}

int message_index_boundary(struct store *store, uint64_t *until, struct err *err) {
    return read_boundary(store, until, err) < 0 ? -1 : 0;
}

// --- entries -------------------------------------------------------------------------------------------------

struct entry {
    uint64_t id;
    struct str signature;
};

// Takes the first entry from `rest`. Returns false at the end, where `rest` is empty unless the block is damaged.
static inline bool take_entry(struct str *rest, struct entry *entry) {
    uint64_t head;
    if (rest->len < HEAD_BYTES) return false;
    memcpy(&head, rest->ptr, sizeof head);
    head = le64toh(head);
    size_t size = head & ((1u << SIZE_BITS) - 1);
    if (size < SIGNATURE_MIN || size > rest->len - HEAD_BYTES) return false;
    *entry = (struct entry){head >> SIZE_BITS, {rest->ptr + HEAD_BYTES, size}};
    *rest = (struct str){rest->ptr + HEAD_BYTES + size, rest->len - HEAD_BYTES - size};
    return true;
}

static int append_entry(struct buf *block, struct entry entry) {
    uint64_t head = htole64(entry.id << SIZE_BITS | entry.signature.len);
    return buf_append(block, &head, sizeof head) != 0 ? -1 : buf_append_str(block, entry.signature);
}

// --- rewriting blocks ----------------------------------------------------------------------------------------

struct block {
    int64_t room;
    int64_t rowid;                 // 0 if the block is new
    uint64_t limit;                // the `first` of the next block, or UINT64_MAX
    const struct edit *edit, *end; // the edits that remain, of all rooms
};

static bool has_edit(const struct block *block) {
    return block->edit < block->end && block->edit->room == block->room;
}

// Consumes the edits below an ID, and appends the entries that they add.
static int append_edits(struct index_writer *index, struct block *block, uint64_t below) {
    for (; has_edit(block) && block->edit->id < below; block->edit++) {
        const struct edit *edit = block->edit;
        if (edit->size == 0) continue;
        struct entry entry = {edit->id, {index->signatures.data + edit->offset, edit->size}};
        if (append_entry(&index->block, entry) != 0) return -1;
    }
    return 0;
}

// Puts the edited entries of the block that covers `id` into index->block.
static int edit_block(struct store *store, struct block *block, uint64_t id, struct err *err) {
    struct index_writer *index = store->index;
    struct str rest = {0};
    struct entry entry;
    struct row row = ROW_BEGIN(store, STATEMENT_INDEX_BLOCK, AS_NUMBER(block->room), AS_NATURAL(id));
    int rc = row_next(&row, err) == 1 ? 0 : -1;
    if (rc == 0 && !row_str(&row, 2, &rest)) rc = row_damaged(&row, err);
    if (rc == 0) {
        block->limit = row_natural(&row, 0) > id ? row_natural(&row, 0) : UINT64_MAX;
        block->rowid = row_number(&row, 1);
        buf_truncate(&index->block, 0);
        while (rc == 0 && take_entry(&rest, &entry)) {
            rc = append_edits(index, block, entry.id);
            if (!has_edit(block) || block->edit->id != entry.id) rc |= append_entry(&index->block, entry);
        }
        if (rc != 0 || append_edits(index, block, block->limit) != 0) rc = out_of_memory(err);
        if (rc == 0 && rest.len > 0) rc = row_damaged(&row, err);
    }
    row_end(&row);
    return rc;
}

// Takes as many entries from `rest` as fit in `most` bytes, but at least one.
static struct str take_entries(struct str *rest, size_t most, uint64_t *first) {
    struct str taken = {rest->ptr, 0};
    struct entry entry;
    for (struct str after = *rest; take_entry(&after, &entry); *rest = after) {
        size_t len = (size_t)(after.ptr - taken.ptr);
        if (taken.len > 0 && len > most) break;
        if (taken.len == 0) *first = entry.id;
        taken.len = len;
    }
    return taken;
}

// Stores index->block, as several blocks if it has grown too large.
static int save_block(struct store *store, const struct block *block, struct err *err) {
    struct str rest = buf_str(&store->index->block);
    if (rest.len == 0)
        return block->rowid ? STORE_RUN(store, STATEMENT_INDEX_BLOCK_DELETE, err, AS_NUMBER(block->rowid))
                            : 0;
    // Within a room, a split leaves space in both parts. Otherwise each further import would split off one entry.
    size_t most = block->limit == UINT64_MAX || rest.len <= BLOCK_BYTES ? BLOCK_BYTES : BLOCK_BYTES * 2 / 3;
    for (bool is_first = true; rest.len > 0; is_first = false) {
        uint64_t first = 0;
        struct str entries = take_entries(&rest, most, &first);
        bool exists = is_first && block->rowid != 0;
        int rc = exists ? STORE_RUN(store, STATEMENT_INDEX_BLOCK_SET, err, AS_BYTES(entries.ptr, entries.len),
                                    AS_NUMBER(block->rowid))
                        : STORE_RUN(store, STATEMENT_INDEX_BLOCK_ADD, err, AS_BYTES(entries.ptr, entries.len),
                                    AS_NUMBER(block->room), AS_NATURAL(is_first ? 0 : first));
        if (rc != 0) return -1;
    }
    return 0;
}

static int compare_edits(const void *one, const void *other) {
    const struct edit *a = one, *b = other;
    return a->room != b->room ? (a->room > b->room) - (a->room < b->room) : (a->id > b->id) - (a->id < b->id);
}

void message_index_discard(struct store *store) {
    if (!store->index) return;
    buf_truncate(&store->index->edits, 0);
    buf_truncate(&store->index->signatures, 0);
}

int message_index_flush(struct store *store, struct err *err) {
    void *list = store->index->edits.data;
    size_t count = store->index->edits.len / sizeof(struct edit);
    int rc = 0;
    if (count == 0) return 0;
    qsort(list, count, sizeof(struct edit), compare_edits);
    struct block block = {.edit = list, .end = (struct edit *)list + count};
    while (rc == 0 && block.edit < block.end) {
        block.room = block.edit->room;
        rc = edit_block(store, &block, block.edit->id, err) != 0 ? -1 : save_block(store, &block, err);
    }
    message_index_discard(store);
    return rc;
}

// --- following the messages ----------------------------------------------------------------------------------

int message_index_remove(struct store *store, int64_t room, uint64_t id, struct err *err) {
    const struct edit edit = {.room = room, .id = id};
    return buf_append(&store->index->edits, &edit, sizeof edit) == 0 ? 0 : out_of_memory(err);
}

// A row without text gets no entry, because no query that uses the index can match it.
// A mention of a group is indexed like @all, so that the search for mentions finds it whatever the group is called now.
static int queue_entry(struct index_writer *index, int64_t room, uint64_t id, struct str body,
                       bool mentions_groups) {
    struct edit edit = {.room = room, .id = id, .offset = index->signatures.len};
    struct str text = {0};
    if (body.len > 0 && message_search_text(&index->search, body, &text) < 0) return -1;
    if (text.len > 0 && mentions_groups) {
        if (buf_append_text(&index->search.text, "\n@all") != 0) return -1;
        text = buf_str(&index->search.text);
    }
    if (text.len > 0) {
        edit.size = signature_size_of(text);
        if (buf_reserve(&index->signatures, edit.size) != 0) return -1;
        signature_write(text, (uint8_t *)index->signatures.data + edit.offset);
        index->signatures.len += edit.size;
    }
    return buf_append(&index->edits, &edit, sizeof edit);
}

// Indexes at most `rows` rows after *position, and advances it. Returns 1 if it reached a limit, 0 if not, or -1.
static int index_rows(struct store *store, uint64_t *position, unsigned rows, struct err *err) {
    uint64_t bytes = 0;
    int more = 1;
    if (message_index_flush(store, err) != 0) return -1;
    struct row row = ROW_BEGIN(store, STATEMENT_INDEX_SOURCE, AS_NATURAL(*position));
    for (; more == 1 && rows > 0 && bytes < STEP_BYTES && (more = row_next(&row, err)) == 1; rows--) {
        struct str body = {0};
        *position = row_natural(&row, 0);
        if (row_number(&row, 2) == MESSAGE_POSTED && !row_str(&row, 3, &body))
            more = row_damaged(&row, err);
        else if (queue_entry(store->index, row_number(&row, 1), *position, body, row_number(&row, 4) != 0) !=
                 0)
            more = out_of_memory(err);
        bytes += body.len;
    }
    row_end(&row);
    return more < 0 || message_index_flush(store, err) != 0 ? -1 : more;
}

void message_index_count(struct store *store, size_t bytes) {
    store->index->new_rows++;
    store->index->new_bytes += bytes;
}

int message_index_update(struct store *store, uint64_t id, struct err *err) {
    uint64_t until, position = id - 1;
    int usable = read_boundary(store, &until, err);
    // The build that wrote an index of another format may return, and must not trust it after this change.
    if (usable != 1) return usable < 0 ? -1 : write_boundary(store, 0, err);
    return id <= until && index_rows(store, &position, 1, err) < 0 ? -1 : 0;
}

// --- moving the boundary -------------------------------------------------------------------------------------

void store_index_check_again(struct store *writer) {
    struct history_state history;
    int64_t has_blocks;
    writer->index->complete =
        store_history_state(writer, &history, NULL) == 0 && history.rows < STEP_ROWS &&
        history.bytes < STEP_BYTES &&
        store_ask(writer, "SELECT EXISTS (SELECT 1 FROM signatures)", &has_blocks, NULL) == 0 && !has_blocks;
}

bool store_index_is_due(const struct store *writer) {
    const struct index_writer *index = writer->index;
    return !index->complete || index->new_rows >= STEP_ROWS || index->new_bytes >= STEP_BYTES;
}

// Returns 1 if more than `rows` rows are beyond the boundary, 0 if not, or -1.
static int lags_by(struct store *store, unsigned rows, struct err *err) {
    uint64_t until;
    int64_t ignored;
    if (read_boundary(store, &until, err) < 0) return -1;
    struct row row = ROW_BEGIN(store, STATEMENT_INDEX_LAGS, AS_NATURAL(until), AS_NATURAL(rows));
    return row_take_number(&row, &ignored, err);
}

int store_index_lags(struct store *store, struct err *err) {
    return lags_by(store, 2 * STEP_ROWS, err);
}

static int extend(struct store *store, struct err *err) {
    uint64_t until;
    if (read_boundary(store, &until, err) < 0) return -1;
    if (until == 0) { // Any blocks are left from another format.
        if (STORE_RUN(store, STATEMENT_INDEX_CLEAR, err, AS_NUMBER(STEP_BLOCKS)) != 0) return -1;
        if (sqlite3_changes(store->db) > 0) return write_boundary(store, 0, err) != 0 ? -1 : 1;
    }
    uint64_t position = until;
    int more = index_rows(store, &position, STEP_ROWS, err);
    return more < 0 || (position != until && write_boundary(store, position, err) != 0) ? -1 : more;
}

static int extend_and_commit(struct store *store, struct err *err) {
    if (store_begin(store, err) != 0) return -1;
    int more = extend(store, err);
    if (more >= 0) return store_commit(store, err) == 0 ? more : -1;
    store_rollback(store);
    return -1;
}

// The index must not take the last space in which new messages are accepted.
static int check_storage(struct store *store, struct err *err) {
    struct history_state history;
    const char *trouble = store_trouble(store);
    if (store->unsettled || store->doubted) trouble = "the disk reported an I/O error";
    if (store_is_damaged(store)) trouble = STORE_DAMAGED;
    if (trouble) return err_set(err, ERR_STORAGE, "%s", trouble);
    if (store_history_state(store, &history, err) != 0) return -1;
    if (store_image_fits(store, history.bytes / 16)) return 0;
    return err_set(err, ERR_STORAGE, "the disk is almost full: free some space");
}

int store_index_step(struct store *writer, struct err *err) {
    struct index_writer *index = writer->index;
    int more = lags_by(writer, 0, err);
    if (more == 1) more = check_storage(writer, err) != 0 ? -1 : extend_and_commit(writer, err);
    index->complete = more == 0;
    index->new_rows = index->new_bytes = 0;
    return more;
}

// --- searching -----------------------------------------------------------------------------------------------

// Appends the block's candidates in the direction of the scan. It does not stop at an ID beyond the scan's range,
// because a damaged ID would then hide the entries behind it.
static int scan_block(struct row *row, const struct index_scan *scan, const struct probe *probe,
                      struct buf *ids, struct err *err) {
    struct str rest;
    struct entry entry;
    size_t start = ids->len / sizeof entry.id;
    if (!row_str(row, 1, &rest)) return row_damaged(row, err);
    while (take_entry(&rest, &entry))
        if (entry.id > scan->above && entry.id < scan->below &&
            probe_passes(probe, (const uint8_t *)entry.signature.ptr, entry.signature.len) &&
            buf_append(ids, &entry.id, sizeof entry.id) != 0)
            return out_of_memory(err);
    uint64_t *found = (void *)ids->data;
    for (size_t end = ids->len / sizeof *found; scan->backward && start + 1 < end; start++, end--) {
        uint64_t id = found[start];
        found[start] = found[end - 1];
        found[end - 1] = id;
    }
    return rest.len == 0 ? 0 : row_damaged(row, err);
}

int message_index_scan(struct store *store, struct index_scan *scan, const struct probe *probe,
                       unsigned blocks, struct buf *ids, struct err *err) {
    struct row row =
        ROW_BEGIN(store, scan->backward ? STATEMENT_INDEX_BEFORE : STATEMENT_INDEX_AFTER,
                  AS_NUMBER(scan->room), AS_NATURAL(scan->backward ? scan->below : scan->above + 1));
    int more = 1;
    // Forwards, only the next block tells where a block ends.
    while (more == 1 && (blocks > 0 || !scan->backward) && !index_scan_is_empty(scan) &&
           (more = row_next(&row, err)) == 1) {
        uint64_t first = row_natural(&row, 0);
        if (!scan->backward && first > 0) index_scan_skip(scan, first - 1);
        if (blocks-- == 0) break;
        if (scan_block(&row, scan, probe, ids, err) != 0) more = -1;
        if (scan->backward) index_scan_skip(scan, first);
    }
    row_end(&row);
    if (more == 0) index_scan_end(scan);
    return more < 0 ? -1 : 0;
}
