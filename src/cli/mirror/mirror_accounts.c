// Writes the account files of `herald mirror`. See mirror_accounts.h.
#include "cli/mirror/mirror_accounts.h"

#include "cli/connect/lookup.h"
#include "cli/connect/pages.h"
#include "cli/local/place.h"
#include "lists/row.h"
#include "wire/frame.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define IDENTITIES "/v1/identities"
#define LINE_MOST  (64u * 1024)
#define INPUT      (64u * 1024)
#define FIRST_MOST 64u // accounts compared to tell a restored database from an unrelated one

// --- noting changes --------------------------------------------------------------------------------------

void accounts_note(struct accounts *accounts, struct str uuid) {
    struct account_change *changes = accounts->changes;
    if (accounts->all || uuid.len != UUID_TEXT_SIZE - 1) return;
    for (size_t i = 0; i < accounts->change_count; i++)
        if (str_equal_text(uuid, changes[i].uuid)) return;
    if (accounts->change_count == ACCOUNTS_CHANGED) {
        accounts_forget(accounts);
        accounts->all = true;
        return;
    }
    struct account_change *change = &changes[accounts->change_count];
    *change = (struct account_change){.place = accounts->change_count++};
    (void)str_copy(uuid, change->uuid, sizeof change->uuid);
}

void accounts_forget(struct accounts *accounts) {
    for (size_t i = 0; i < accounts->change_count; i++) buf_free(&accounts->changes[i].line);
    accounts->change_count = 0;
    accounts->all = false;
}

static int by_uuid(const void *a, const void *b) {
    const struct account_change *one = a, *other = b;
    return strcmp(one->uuid, other->uuid);
}

static int by_place(const void *a, const void *b) {
    const struct account_change *one = a, *other = b;
    return one->place < other->place ? -1 : 1;
}

static void sort(struct accounts *accounts, int (*compare)(const void *, const void *)) {
    qsort(accounts->changes, accounts->change_count, sizeof *accounts->changes, compare);
}

// --- writing both files ----------------------------------------------------------------------------------

struct pair {
    struct accounts *accounts;
    struct atomic_file lines, table;
    struct buf row; // scratch
    struct row_columns columns;
    unsigned filled; // the optional CSV columns that the accounts so far need
    uint64_t count;
    char first[FIRST_MOST][UUID_TEXT_SIZE]; // the first UUIDs of the existing file
    size_t first_count;
    char first_of[STAMP_OF_FILE_SIZE]; // that file's size, time and inode, to detect edits
    bool known;                        // the server has one of the accounts in `first`
};

static void path_of(const struct accounts *accounts, const char *name, char path[PLACE_MAX]) {
    // The path fits, because it is no longer than the path of the state file.
    (void)snprintf(path, PLACE_MAX, "%s/%s", accounts->directory, name);
}

static int pair_begin(struct pair *pair, struct accounts *accounts, struct err *err) {
    char path[PLACE_MAX], beside[PLACE_MAX];
    *pair = (struct pair){.accounts = accounts};
    row_usual(false, !accounts->is_admin, accounts->filled, &pair->columns);
    path_of(accounts, "accounts.jsonl", path);
    path_of(accounts, "accounts.jsonl.new", beside);
    if (place_begin(&pair->lines, path, beside, err) != 0) return -1;
    path_of(accounts, "accounts.csv", path);
    path_of(accounts, "accounts.csv.new", beside);
    if (place_begin(&pair->table, path, beside, err) != 0) {
        atomic_file_drop(&pair->lines);
        return -1;
    }
    if (row_heading(&pair->row, &pair->columns) != 0) pair->table.failure = ENOMEM;
    atomic_file_piece(&pair->table, buf_str(&pair->row));
    return 0;
}

static void pair_drop(struct pair *pair) {
    atomic_file_drop(&pair->lines);
    atomic_file_drop(&pair->table);
    buf_free(&pair->row);
}

// Adds an account to accounts.jsonl and accounts.csv. `line` is its JSON line; if absent, the line is
// generated from `identity`.
static int pair_add(struct pair *pair, const struct value *identity, struct str line) {
    buf_truncate(&pair->row, 0);
    if (!line.ptr) {
        if (row_write_json(&pair->row, pair->accounts->api->parser, identity, !pair->accounts->is_admin) != 0)
            return -1;
        line = buf_str(&pair->row);
    }
    atomic_file_piece(&pair->lines, line);
    atomic_file_piece(&pair->lines, STR("\n"));
    buf_truncate(&pair->row, 0);
    if (row_write(&pair->row, identity, &pair->columns) != 0) return -1;
    atomic_file_piece(&pair->table, buf_str(&pair->row));
    pair->filled |= row_filled(identity);
    pair->count++;
    return 0;
}

// Finishes writing accounts.jsonl and accounts.csv, and appends the names of the files that changed to
// `changed`.
static int pair_end(struct pair *pair, struct buf *changed, struct err *err) {
    bool lines = false, table = false;
    if (atomic_file_sync(&pair->lines, err) != 0 || atomic_file_sync(&pair->table, err) != 0) {
        pair_drop(pair);
        return -1;
    }
    int status = place_commit(&pair->lines, &lines, err);
    if (status == 0)
        status = place_commit(&pair->table, &table, err);
    else
        atomic_file_drop(&pair->table);
    buf_free(&pair->row);
    if (status != 0) return status;
    pair->accounts->count = pair->count;
    if ((lines && buf_append_text(changed, "accounts.jsonl\n")) ||
        (table && buf_append_text(changed, "accounts.csv\n")))
        return err_set(err, ERR_MEMORY, "out of memory");
    return 0;
}

// --- full download ---------------------------------------------------------------------------------------

static int add_listed(void *context, struct buf *out, const struct value *identity) {
    struct pair *pair = context;
    struct str uuid = value_member_text(identity, "uuid");
    (void)out;
    for (size_t i = 0; i < pair->first_count && !pair->known; i++)
        pair->known = str_equal_text(uuid, pair->first[i]);
    return pair_add(pair, identity, (struct str){0});
}

static void find_first(struct pair *pair) {
    char path[PLACE_MAX], *line = NULL;
    size_t size = 0;
    struct err err;
    path_of(pair->accounts, "accounts.jsonl", path);
    mirror_stamp(path, pair->first_of);
    FILE *file = fopen(path, "re");
    for (ssize_t len; file && pair->first_count < FIRST_MOST && (len = getline(&line, &size, file)) > 0;) {
        const struct value *identity =
            value_read(pair->accounts->api->parser, (struct str){line, (size_t)len}, &err);
        if (str_copy(value_member_text(identity, "uuid"), pair->first[pair->first_count], UUID_TEXT_SIZE))
            pair->first_count++;
    }
    free(line);
    if (file) fclose(file);
}

bool accounts_are_strange(const struct accounts *accounts, const struct stamp *clock) {
    char path[PLACE_MAX], lines[STAMP_OF_FILE_SIZE];
    path_of(accounts, "accounts.jsonl", path);
    mirror_stamp(path, lines);
    return accounts->strange.epoch != 0 && accounts->strange.epoch == clock->epoch &&
           accounts->strange.clock == clock->clock && strcmp(accounts->strange_to, lines) == 0;
}

// Returns true if the server's accounts come from a different database than the mirrored files, and reports
// that once.
static bool is_strange(const struct pair *pair) {
    struct accounts *accounts = pair->accounts;
    if (pair->first_count == 0 || pair->known) return false;
    if (accounts->strange.epoch == 0)
        say("%s: the server has none of the users in accounts.jsonl: it has a different database or lost its "
            "data. The files were not changed; --forget replaces them with the server's data",
            accounts->directory);
    memcpy(accounts->strange_to, pair->first_of, sizeof accounts->strange_to);
    accounts->strange = accounts->clock;
    return true;
}

static enum exits add_list(struct pair *pair) {
    const struct pages pages = {.api = pair->accounts->api,
                                .path = pair->accounts->is_admin ? IDENTITIES "?groups=true&" PAGES_LIMIT
                                                                 : IDENTITIES "?" PAGES_LIMIT,
                                .things = "identities",
                                .fd = pair->lines.fd,
                                .where = "the mirror",
                                .patient = true,
                                .add = add_listed,
                                .context = pair};
    return pages_write(&pages);
}

// --- incremental update ----------------------------------------------------------------------------------

// Fetches one account. An unreachable server is not reported here, but by the retry loop.
static enum exits fetch(const struct accounts *accounts, struct account_change *change) {
    struct api *api = accounts->api;
    struct ask ask;
    struct err err = {0};
    enum exits outcome = EXIT_DONE;
    char path[96];
    (void)snprintf(path, sizeof path, IDENTITIES "/%s%s", change->uuid,
                   accounts->is_admin ? "?groups=true" : "");
    api_fill(api, &ask, "GET", path, (struct str){0});
    bool answered = api_wait(api, &ask) && ask.end == ASK_ANSWERED;
    if (!answered) {
        outcome = ask.end == ASK_DISTRUSTED ? refusal_say(api, &ask) : EXIT_UNREACHABLE;
    } else if (ask.status == 200) {
        const struct value *identity = value_read(api->parser, buf_str(&ask.answer), &err);
        if (!identity || row_write_json(&change->line, api->parser, identity, !accounts->is_admin) != 0) {
            say("%s: cannot parse the response; is it a Herald server?", api->urls[ask.server]);
            outcome = EXIT_REFUSED;
        }
    } else if (ask.status != 404) {
        outcome = refusal_say(api, &ask);
    }
    ask_fini(&ask);
    return outcome;
}

static int add_change(struct pair *pair, struct account_change *change) {
    struct err err;
    bool is_new = !change->written;
    change->written = true;
    if (!is_new || change->line.len == 0) return 0;
    const struct value *identity = value_read(pair->accounts->api->parser, buf_str(&change->line), &err);
    return identity ? pair_add(pair, identity, buf_str(&change->line)) : -1;
}

// Copies a line of accounts.jsonl, or its updated version. Returns -1 if the line is invalid or was written
// with other rights, or if memory runs out.
static int add_line(struct pair *pair, struct str line) {
    struct accounts *accounts = pair->accounts;
    struct account_change key = {0};
    struct err err;
    const struct value *identity = value_read(accounts->api->parser, line, &err);
    if (!str_copy(value_member_text(identity, "uuid"), key.uuid, sizeof key.uuid) || !key.uuid[0]) return -1;
    if ((value_member(identity, "status") == NULL) != accounts->is_admin) return -1;
    struct account_change *change =
        bsearch(&key, accounts->changes, accounts->change_count, sizeof key, by_uuid);
    return change ? add_change(pair, change) : pair_add(pair, identity, line);
}

static int add_lines(struct pair *pair, int fd) {
    struct framer framer;
    int status = -1;
    char *input = malloc(INPUT);
    framer_init(&framer, LINE_MOST);
    for (ssize_t got = 1; input && got > 0;) {
        got = read(fd, input, INPUT);
        if (got < 0 && errno == EINTR)
            got = 1;
        else if (got <= 0)
            status = got == 0 && framer_held(&framer) == 0 ? 0 : -1;
        else {
            struct str piece = {input, (size_t)got}, line;
            enum frame_result frame;
            while ((frame = framer_next(&framer, &piece, &line)) == FRAME_LINE)
                if (add_line(pair, line) != 0) goto out;
            if (frame != FRAME_MORE) goto out;
        }
    }
out:
    framer_fini(&framer);
    free(input);
    return status;
}

// Writes the existing accounts.jsonl merged with the changed accounts. Returns -1 if that file cannot be
// updated incrementally.
static int add_changed(struct pair *pair) {
    struct accounts *accounts = pair->accounts;
    char path[PLACE_MAX];
    path_of(accounts, "accounts.jsonl", path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return -1;
    sort(accounts, by_uuid);
    int status = add_lines(pair, fd);
    close(fd);
    sort(accounts, by_place); // new accounts come last, in order of creation
    for (size_t i = 0; i < accounts->change_count && status == 0; i++)
        status = add_change(pair, &accounts->changes[i]);
    return status;
}

// --- choosing a full or incremental update ---------------------------------------------------------------

bool accounts_as_left(const struct accounts *accounts, const struct mirror_state *state) {
    char path[PLACE_MAX], lines[STAMP_OF_FILE_SIZE], table[STAMP_OF_FILE_SIZE];
    path_of(accounts, "accounts.jsonl", path);
    mirror_stamp(path, lines);
    path_of(accounts, "accounts.csv", path);
    mirror_stamp(path, table);
    return lines[0] && table[0] && strcmp(lines, state->accounts) == 0 && strcmp(table, state->table) == 0;
}

// Makes one attempt to write the account files. Writes nothing and sets *from_list if the existing file was
// modified locally. Also writes nothing if the accounts need other CSV columns than accounts->filled, which
// is then corrected.
static enum exits try_files(struct accounts *accounts, bool *from_list, struct buf *changed) {
    struct err err = {0};
    struct pair pair;
    enum exits outcome = EXIT_REFUSED;
    if (pair_begin(&pair, accounts, &err) != 0) {
        say("%s", err.text);
        return outcome;
    }
    if (*from_list && accounts->anew) find_first(&pair);
    if (*from_list)
        outcome = add_list(&pair);
    else if (add_changed(&pair) == 0)
        outcome = EXIT_DONE;
    else
        *from_list = true;
    if (outcome == EXIT_DONE && is_strange(&pair)) outcome = EXIT_REFUSED;
    if (outcome != EXIT_DONE) {
        pair_drop(&pair);
    } else if (pair.filled != accounts->filled) {
        accounts->filled = pair.filled;
        pair_drop(&pair);
    } else if (pair_end(&pair, changed, &err) != 0) {
        say("%s", err.text);
        outcome = EXIT_REFUSED;
    }
    return outcome;
}

// The CSV header is written before the accounts are known, so the files are written again if the header turns
// out to have the wrong columns.
static enum exits write_files(struct accounts *accounts, bool *from_list, struct buf *changed) {
    for (;;) {
        unsigned assumed = accounts->filled;
        enum exits outcome = try_files(accounts, from_list, changed);
        if (accounts->filled == assumed) return outcome;
        for (size_t i = 0; i < accounts->change_count; i++) accounts->changes[i].written = false;
    }
}

enum exits accounts_update(struct accounts *accounts, struct mirror_state *state, bool all,
                           struct buf *changed) {
    char path[PLACE_MAX];
    enum exits outcome = EXIT_DONE;
    bool from_list = all || accounts->all;
    if (!from_list && accounts->change_count == 0) return outcome;
    // A user can lose the admin role, but a token keeps its rights.
    if (!accounts->is_admin || !accounts->api->is_token)
        outcome = lookup_admin_rights(accounts->api, &accounts->is_admin);
    if (outcome != EXIT_DONE) return outcome;
    if (!from_list) from_list = !accounts_as_left(accounts, state);
    for (size_t i = 0; i < accounts->change_count && !from_list && outcome == EXIT_DONE; i++)
        outcome = fetch(accounts, &accounts->changes[i]);
    if (outcome == EXIT_DONE && !from_list) outcome = write_files(accounts, &from_list, changed);
    if (from_list) outcome = write_files(accounts, &from_list, changed);
    accounts_forget(accounts);
    if (outcome != EXIT_DONE) return outcome;
    accounts->strange = (struct stamp){0};
    path_of(accounts, "accounts.jsonl", path);
    mirror_stamp(path, state->accounts);
    path_of(accounts, "accounts.csv", path);
    mirror_stamp(path, state->table);
    return outcome;
}
