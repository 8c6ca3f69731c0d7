// The search index. An account is found by its login and by each word of its full name.
//
//   "Jürgen Meyer-Schmidt", "JSchmidt" ──► jschmidt jurgen meyer-schmidt schmidt ──► table `found`
//   table `found` ──"schm"*──► accounts
//
// LDAP also searches the attributes, such as a stored last name, and compares names in NFKC. The further words that it
// needs are indexed after LDAP_MARK, so that other searches do not find them.
//
// This file derives the words from the account. SQLite's full-text search splits them at spaces and has
// prefix indexes for up to SEARCH_LETTERS letters, so the time for a page does not depend on the number of
// accounts.
//
// Indexing is much cheaper in bulk, so accounts are added once every SEARCH_LATE revisions:
//
//   accounts  1 ────── in `found` ──────┤├─ newer: scanned one by one ─┤ current revision
//
// The boundary depends only on the revision, so it is the same on every node of a cluster. The accounts that a
// transaction changes or deletes are also updated in bulk, at its commit.
#include "base/glyph.h"
#include "store/directory/account_list.h"
#include "store/internal.h"
#include "store/messages/room_members.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

// New accounts are indexed once every this many database revisions, so a search scans fewer unindexed
// accounts than this.
#define SEARCH_LATE 512u
// The members of a room up to this size are scanned, because the index may find many more accounts.
#define SCANNED_MEMBERS_MAX 200u

// This is a no-break space, which no folded text contains.
#define LDAP_MARK "\xc2\xa0"

static uint64_t found_until(uint64_t clock) {
    return clock - clock % SEARCH_LATE;
}

// --- words ------------------------------------------------------------------------------------------------

// Letters that Unicode does not decompose into a base letter and an accent, but that users type as plain
// letters, and the curly apostrophe that phones type.
static const struct {
    uint32_t character;
    const char *plain;
} strokes[] = {{0xe6, "ae"}, {0xf8, "o"},  {0x111, "d"},  {0x127, "h"},
               {0x131, "i"}, {0x142, "l"}, {0x153, "oe"}, {0x2019, "'"}};

static int append_plain(const struct glyph *glyph, struct str bytes, struct buf *out) {
    if (glyph->character >= 0x300 && glyph->character < 0x370) return 0; // a combining accent
    for (size_t i = 0; i < sizeof strokes / sizeof *strokes; i++)
        if (strokes[i].character == glyph->character) return buf_append_text(out, strokes[i].plain);
    return buf_append(out, bytes.ptr, glyph->len);
}

// The half-width and full-width forms whose ordinary character NFKC would decompose further: Hangul letters and
// the macron.
static const struct {
    uint32_t first, last, ordinary;
} width_exceptions[] = {{0xffa0, 0xffa0, 0x3164}, {0xffa1, 0xffbe, 0x3131}, {0xffc2, 0xffc7, 0x314f},
                        {0xffca, 0xffcf, 0x3155}, {0xffd2, 0xffd7, 0x315b}, {0xffda, 0xffdc, 0x3161},
                        {0xffe3, 0xffe3, 0xaf}};

static int append_ordinary_width(uint32_t character, struct str bytes, struct buf *out) {
    char encoded[GLYPH_MAX_BYTES];
    if (character < 0xff01 || character > 0xffee) return buf_append_str(out, bytes);
    for (size_t i = 0; i < sizeof width_exceptions / sizeof *width_exceptions; i++) {
        if (character < width_exceptions[i].first || character > width_exceptions[i].last) continue;
        uint32_t ordinary = width_exceptions[i].ordinary + (character - width_exceptions[i].first);
        return buf_append(out, encoded, glyph_encode(ordinary, encoded));
    }
    return normal_write(bytes, NORMAL_COMPATIBLE, out);
}

// Appends the text in NFC, without case, and with ordinary characters for half-width and full-width forms.
static int fold_case_and_width(struct str text, struct buf *out) {
    struct buf ordinary = {0};
    int rc = 0;
    // Each of those forms starts with this byte.
    if (memchr(text.ptr, 0xef, text.len) == NULL) return normal_write(text, NORMAL_FOLDED, out);
    for (size_t at = 0; at < text.len && rc == 0;) {
        struct glyph glyph = glyph_next((struct str){text.ptr + at, text.len - at});
        rc = append_ordinary_width(glyph.character, (struct str){text.ptr + at, glyph.len}, &ordinary);
        at += glyph.len;
    }
    if (rc == 0) rc = normal_write(buf_str(&ordinary), NORMAL_FOLDED, out);
    buf_free(&ordinary);
    return rc;
}

// The fast path for printable ASCII, which only needs lower-casing. Returns false, and writes nothing, if the
// text has other characters.
static bool write_ascii(struct str text, struct buf *out, int *rc) {
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] < ' ' || text.ptr[i] > '~') return false;
    size_t begun = out->len;
    *rc = buf_append_str(out, text);
    for (size_t i = begun; i < out->len; i++)
        if (out->data[i] >= 'A' && out->data[i] <= 'Z') out->data[i] = (char)(out->data[i] + ('a' - 'A'));
    return true;
}

// `for_ldap` replaces all compatibility characters, such as ligatures, and not only the forms of another width.
static int fold_text(struct str text, bool for_ldap, struct buf *out) {
    struct buf folded = {0}, apart = {0};
    int rc;
    if (write_ascii(text, out, &rc)) return rc;
    rc = for_ldap ? normal_write(text, NORMAL_LOOSE, &folded) : fold_case_and_width(text, &folded);
    if (rc == 0) rc = normal_write(buf_str(&folded), NORMAL_DECOMPOSED, &apart);
    for (struct str rest = buf_str(&apart); rest.len > 0 && rc == 0;) {
        struct glyph glyph = glyph_next(rest);
        if (glyph.kind == GLYPH_SPACE) rc = buf_append(out, " ", 1);
        if (glyph.kind == GLYPH_SHOWN) rc = append_plain(&glyph, rest, out);
        rest = (struct str){rest.ptr + glyph.len, rest.len - glyph.len};
    }
    buf_free(&folded);
    buf_free(&apart);
    return rc;
}

int search_fold(struct str text, struct buf *out) {
    return fold_text(text, false, out);
}

bool search_next_word(struct str *rest, struct str *word) {
    while (rest->len > 0 && *rest->ptr == ' ') *rest = (struct str){rest->ptr + 1, rest->len - 1};
    *word = *rest;
    if (rest->len == 0) return false;
    const char *end = memchr(rest->ptr, ' ', rest->len);
    if (end != NULL) word->len = (size_t)(end - rest->ptr);
    *rest = (struct str){rest->ptr + word->len, rest->len - word->len};
    return true;
}

static bool joins(char byte) {
    return byte > ' ' && byte < 0x7f && !(byte >= '0' && byte <= '9') && !(byte >= 'a' && byte <= 'z');
}

static bool one_begins(struct str words, struct str so) {
    struct str word;
    while (search_next_word(&words, &word))
        if (word.len >= so.len && memcmp(word.ptr, so.ptr, so.len) == 0) return true;
    return false;
}

// Appends a word to an account's search terms in `out`, unless it is a prefix of a term already there, which
// matches the same searches.
static int append_word(struct str word, struct buf *out) {
    if (one_begins(buf_str(out), word)) return 0;
    return buf_append_str(out, word) | buf_append(out, " ", 1);
}

// Appends a word of a name and its later parts as search terms: "meyer-schmidt" also yields "schmidt".
static int append_words(struct str word, struct buf *out) {
    int rc = append_word(word, out);
    for (size_t at = 1, end; at < word.len && rc == 0; at = end) {
        for (end = at; end < word.len && !joins(word.ptr[end]);) end++;
        if (end > at && joins(word.ptr[at - 1])) rc = append_word((struct str){word.ptr + at, end - at}, out);
        end++;
    }
    return rc;
}

static int write_words(struct str fold, struct str name, struct buf *out) {
    struct buf plain = {0};
    struct str rest, word;
    int rc = search_fold(fold, out) | buf_append(out, " ", 1) | search_fold(name, &plain);
    for (rest = buf_str(&plain); rc == 0 && search_next_word(&rest, &word);) rc = append_words(word, out);
    buf_free(&plain);
    return rc;
}

// Writes everything that the index has for an account. `attributes` is a list (wire/user_attributes.h).
static int write_indexed_words(struct str fold, struct str name, struct str attributes, struct buf *out) {
    struct buf plain = {0};
    struct str rest, word;
    int rc = write_words(fold, name, out);
    if (!normal_is_ascii(fold)) rc |= fold_text(fold, true, &plain) | buf_append(&plain, " ", 1);
    if (!normal_is_ascii(name)) rc |= fold_text(name, true, &plain) | buf_append(&plain, " ", 1);
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT && attributes.len > 0; each++)
        rc |= fold_text(user_list_get(attributes, each), true, &plain) | buf_append(&plain, " ", 1);
    for (rest = buf_str(&plain); rc == 0 && search_next_word(&rest, &word);)
        if (!one_begins(buf_str(out), word))
            rc = buf_append_text(out, LDAP_MARK) | buf_append_str(out, word) | buf_append(out, " ", 1);
    buf_free(&plain);
    return rc;
}

// --- the index table ---------------------------------------------------------------------------------------

// Adds the accounts that `from` returns, and ends that run. They must be in order of creation, because SQLite starts a new
// segment of the index for each step back.
static int fill(struct row from, struct err *err) {
    struct buf words = {0};
    int more;
    for (struct str fold, name, attributes; (more = row_next(&from, err)) == 1; buf_truncate(&words, 0)) {
        if (!row_str(&from, 1, &fold) || !row_str(&from, 2, &name) || !row_str(&from, 3, &attributes))
            more = row_damaged(&from, err);
        else if (write_indexed_words(fold, name, attributes, &words) != 0)
            more = err_set(err, ERR_MEMORY, "out of memory");
        else
            more = STORE_RUN(from.store, STATEMENT_SEARCH_ADD, err, AS_NUMBER(row_number(&from, 0)),
                             AS_STR(buf_str(&words)));
        if (more != 0) break;
    }
    row_end(&from);
    buf_free(&words);
    return more;
}

int search_fill(struct store *store, struct err *err) {
    int64_t clock;
    if (store_ask(store, "SELECT clock FROM meta", &clock, err) != 0) return -1;
    return fill(ROW_BEGIN(store, STATEMENT_SEARCH_MISSING, AS_NATURAL(found_until((uint64_t)clock))), err);
}

int search_follow(struct store *store, uint64_t before, struct err *err) {
    uint64_t after = found_until(before), until = found_until(store->meta.clock);
    return after == until
               ? 0
               : fill(ROW_BEGIN(store, STATEMENT_SEARCH_NEW, AS_NATURAL(after), AS_NATURAL(until)), err);
}

int search_flush(struct store *store, struct err *err) {
    struct str keys = {store->outdated.keys, store->outdated.len};
    if (keys.len == 0) return 0;
    store->outdated.len = 0;
    if (STORE_RUN(store, STATEMENT_SEARCH_DROP, err, AS_STR(keys)) != 0) return -1;
    return fill(ROW_BEGIN(store, STATEMENT_SEARCH_CHANGED, AS_STR(keys)), err);
}

int search_outdate(struct store *store, uint64_t created, struct err *err) {
    char key[32];
    if (created > found_until(store->meta.clock)) return 0;
    size_t len = (size_t)snprintf(key, sizeof key, ",%" PRIu64, created);
    if (store->outdated.len + len > sizeof store->outdated.keys && search_flush(store, err) != 0) return -1;
    memcpy(store->outdated.keys + store->outdated.len, key, len);
    store->outdated.len += len;
    return 0;
}

int store_tidy(struct store *store, struct err *err) {
    uint64_t clock;
    if (store_clock(store, &clock, err) != 0) return -1;
    if (found_until(clock) == 0 || store->unsettled || store->doubted || store_trouble(store) != NULL)
        return 0;
    if (store_begin(store, err) != 0) return -1;
    int64_t before = sqlite3_total_changes64(store->db);
    if (STORE_RUN(store, STATEMENT_SEARCH_TIDY, err) != 0) {
        store_rollback(store);
        return -1;
    }
    // SQLite's documented test for whether merging index segments did any work.
    bool worked = sqlite3_total_changes64(store->db) - before >= 2;
    return store_commit(store, err) == 0 ? worked : -1;
}

// --- searching ---------------------------------------------------------------------------------------------

struct question {
    struct buf plain;
    struct str words[SEARCH_WORDS]; // the search terms, which point into `plain`
    unsigned count;
    struct buf email;             // Case-folded text to find in e-mail addresses, or empty.
    const struct room_view *room; // If it is not NULL, only its members are found.
    struct store *store;
    struct err *err;
    bool failed; // The lookup of a membership has failed.
    bool (*each)(const struct account *account, void *context);
    void *context;
    // Pagination cursor: the database revision that created the last account returned, or the caller's
    // starting point.
    uint64_t last;
    unsigned left; // number of results that may still be returned
    int rc;
};

static void question_split(struct question *question, struct str rest) {
    while (question->count < SEARCH_WORDS && search_next_word(&rest, &question->words[question->count]))
        question->count++;
}

static int question_read(struct question *question, struct str begins) {
    if (search_fold(begins, &question->plain) != 0) return -1;
    question_split(question, buf_str(&question->plain));
    return 0;
}

static int question_read_email(struct question *question, struct str begins) {
    struct str word, another;
    if (!search_next_word(&begins, &word) || word.len < SEARCH_EMAIL_LEAST ||
        search_next_word(&begins, &another))
        return 0;
    return fold_case_and_width(word, &question->email);
}

static int write_prefix_term(const char *before, struct str word, struct buf *out) {
    int rc = buf_append_text(out, before);
    for (size_t at = 0; at < word.len && rc == 0; at++)
        rc = word.ptr[at] == '"' ? buf_append_text(out, "\"\"") : buf_append(out, word.ptr + at, 1);
    return rc | buf_append_text(out, "\"*");
}

// Builds the full-text query: "anna schm" becomes ("anna"*) AND ("schm"*).
static int question_write(const struct question *question, bool for_ldap, struct buf *out) {
    int rc = 0;
    for (unsigned i = 0; i < question->count; i++) {
        rc |= write_prefix_term(i == 0 ? "(\"" : " AND (\"", question->words[i], out);
        if (for_ldap) rc |= write_prefix_term(" OR \"" LDAP_MARK, question->words[i], out);
        rc |= buf_append_text(out, ")");
    }
    return rc;
}

static bool give(const struct account *account, void *context) {
    struct question *question = context;
    question->last = account->created;
    question->left--;
    if (!question->each(account, question->context)) question->left = 0;
    return question->left > 0;
}

static bool email_fits(struct question *question, const struct account *account) {
    struct buf fold = {0};
    if (question->email.len == 0 || account->email[0] == '\0') return false;
    question->rc |= normal_write(str_of(account->email), NORMAL_FOLDED, &fold);
    bool fits =
        fold.len > 0 && memmem(fold.data, fold.len, question->email.data, question->email.len) != NULL;
    buf_free(&fold);
    return fits;
}

static bool words_fit(const struct question *question, struct str words) {
    unsigned fitting = 0;
    while (fitting < question->count && one_begins(words, question->words[fitting])) fitting++;
    return fitting == question->count;
}

static bool account_fits(struct question *question, const struct account *account) {
    struct buf words = {0};
    question->rc = write_words(str_of(account->login), str_of(account->name), &words);
    bool fits = question->rc != 0 || words_fit(question, buf_str(&words));
    buf_free(&words);
    return fits || email_fits(question, account);
}

int search_matches(struct str begins, const struct account *account) {
    struct question question = {0};
    if (!text_is_utf8(begins)) return 0;
    question.rc = question_read(&question, begins) | question_read_email(&question, begins);
    bool fits = question.rc == 0 && question.count > 0 && account_fits(&question, account);
    buf_free(&question.plain);
    buf_free(&question.email);
    return question.rc != 0 ? -1 : fits;
}

static bool give_fitting(const struct account *account, void *context) {
    struct question *question = context;
    bool fits = account_fits(question, account);
    if (fits && question->room != NULL) {
        int found =
            store_member_of(question->store, question->room, account, &(struct membership){0}, question->err);
        question->failed = found < 0;
        fits = found == 1;
    }
    return question->rc == 0 && !question->failed && (!fits || give(account, question));
}

// Searches the index, then scans the newer accounts that are not indexed yet, starting after the last result
// from the index. It reads the database revision first, so the index holds at least the accounts that were
// indexed at that revision.
static int find(struct store *store, struct question *question, struct str match, struct err *err) {
    struct store_meta meta;
    if (meta_read(store, &meta, err) != 0) return -1;
    uint64_t until = found_until(meta.clock);
    struct row row;
    if (question->room != NULL)
        row = ROW_BEGIN(store, STATEMENT_SEARCH_MEMBERS, AS_STR(match), AS_NATURAL(question->last),
                        AS_NATURAL(question->left), AS_NUMBER(question->room->number));
    else if (question->email.len > 0)
        row = ROW_BEGIN(store, STATEMENT_SEARCH_EMAIL, AS_STR(match), AS_NATURAL(question->last),
                        AS_NATURAL(question->left), AS_STR(buf_str(&question->email)), AS_NATURAL(until));
    else
        row = ROW_BEGIN(store, STATEMENT_SEARCH, AS_STR(match), AS_NATURAL(question->last),
                        AS_NATURAL(question->left));
    int old = give_accounts(&row, give, question, err);
    if (old < 0 || question->left == 0) return old;
    unsigned left = question->left;
    if (store_accounts(store, question->last > until ? question->last : until, UINT32_MAX, give_fitting,
                       question, err) < 0 ||
        question->failed)
        return -1;
    return question->rc != 0 ? err_set(err, ERR_MEMORY, "out of memory") : old + (int)(left - question->left);
}

static int scan_members(struct store *store, struct question *question, struct err *err) {
    unsigned left = question->left;
    struct row row = ROW_BEGIN(store, STATEMENT_MEMBER_ACCOUNTS, AS_NUMBER(question->room->number),
                               AS_NATURAL(question->last));
    if (give_accounts(&row, give_fitting, question, err) < 0 || question->failed) return -1;
    return question->rc != 0 ? err_set(err, ERR_MEMORY, "out of memory") : (int)(left - question->left);
}

static int search(struct store *store, struct question *question, struct str begins, bool with_email,
                  struct err *err) {
    struct buf match = {0};
    const struct room_view *room = question->room;
    bool scans = room != NULL && room->number != ROOM_GENERAL && room->members <= SCANNED_MEMBERS_MAX;
    int count = 0;
    if (!text_is_utf8(begins)) return 0;
    if (question_read(question, begins) != 0 || question_write(question, false, &match) != 0 ||
        (with_email && question_read_email(question, begins) != 0))
        count = err_set(err, ERR_MEMORY, "out of memory");
    else if (question->count > 0 && question->left > 0)
        count = scans ? scan_members(store, question, err) : find(store, question, buf_str(&match), err);
    buf_free(&question->plain);
    buf_free(&question->email);
    buf_free(&match);
    return count;
}

int store_search(struct store *store, struct str begins, uint64_t after, unsigned limit,
                 bool (*each)(const struct account *account, void *context), void *context, struct err *err) {
    struct question question = {.each = each, .context = context, .last = after, .left = limit};
    return search(store, &question, begins, false, err);
}

int store_search_with_email(struct store *store, struct str begins, uint64_t after, unsigned limit,
                            bool (*each)(const struct account *account, void *context), void *context,
                            struct err *err) {
    struct question question = {.each = each, .context = context, .last = after, .left = limit};
    return search(store, &question, begins, true, err);
}

int store_search_members(struct store *store, const struct room_view *room, struct str begins, uint64_t after,
                         unsigned limit, bool (*each)(const struct account *account, void *context),
                         void *context, struct err *err) {
    struct question question = {.room = room,
                                .store = store,
                                .err = err,
                                .each = each,
                                .context = context,
                                .last = after,
                                .left = limit};
    return search(store, &question, begins, false, err);
}

// --- candidates for LDAP -----------------------------------------------------------------------------------

// In a longer name, a further mark can come before the marks at the end of this text, so they are no prefix of it.
static struct str without_final_marks(struct str text) {
    size_t end = 0;
    for (size_t at = 0; at < text.len;) {
        struct glyph glyph = glyph_next((struct str){text.ptr + at, text.len - at});
        at += glyph.len;
        if (!glyph_is_reordered(glyph.character)) end = at;
    }
    return (struct str){text.ptr, end};
}

struct key_reader {
    key_callback *each;
    void *context;
    uint64_t last;
    bool stopped;
};

static bool give_key(uint64_t key, void *context) {
    struct key_reader *reader = context;
    reader->last = key;
    reader->stopped = !reader->each(key, reader->context);
    return !reader->stopped;
}

static int give_unindexed(struct store *store, const struct question *question, struct key_reader *reader,
                          struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_UNINDEXED_NAMES, AS_NATURAL(reader->last));
    struct buf words = {0};
    int more = 0;
    for (struct str names; !reader->stopped && more >= 0 && (more = row_next(&row, err)) == 1;) {
        buf_truncate(&words, 0);
        if (!row_str(&row, 1, &names))
            more = row_damaged(&row, err);
        else if (fold_text(names, true, &words) != 0)
            more = err_set(err, ERR_MEMORY, "out of memory");
        else if (words_fit(question, buf_str(&words)))
            (void)give_key(row_natural(&row, 0), reader);
    }
    row_end(&row);
    buf_free(&words);
    return more < 0 ? -1 : 0;
}

// Like `find`, this reads the database revision first.
static int find_keys(struct store *store, const struct question *question, struct str match,
                     struct key_reader *reader, struct err *err) {
    struct store_meta meta;
    if (meta_read(store, &meta, err) != 0 ||
        give_keys(ROW_BEGIN(store, STATEMENT_KEYS_BY_NAME, AS_STR(match), AS_NATURAL(reader->last)), give_key,
                  reader, err) < 0)
        return -1;
    if (reader->last < found_until(meta.clock)) reader->last = found_until(meta.clock);
    return give_unindexed(store, question, reader, err) == 0 ? 1 : -1;
}

int store_keys_by_name(struct store *store, struct str prefix, uint64_t after, key_callback *each,
                       void *context, struct err *err) {
    struct question question = {0};
    struct buf match = {0};
    int rc = fold_text(prefix, true, &question.plain);
    question_split(&question, without_final_marks(buf_str(&question.plain)));
    if (rc != 0 || question_write(&question, true, &match) != 0)
        rc = err_set(err, ERR_MEMORY, "out of memory");
    else if (question.count > 0)
        rc = find_keys(store, &question, buf_str(&match), &(struct key_reader){each, context, after}, err);
    buf_free(&question.plain);
    buf_free(&match);
    return rc;
}
