// A commit combines its writes to the write-ahead log (store/wal_buffer.h) without losing frames or errors.
#include "disk_fault.h"
#include "place.h"
#include "store/backup/image.h"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#define ACCOUNTS 3000 // They fill more pages than the buffer holds.

static struct {
    int count, bytes;
    int failing; // The write with this number is the first to fail. 0 means that none fails.
} writes;

static void count_write(const char *path, sqlite3_file *file, int len, sqlite3_int64 offset) {
    (void)path, (void)file, (void)offset;
    writes.count++;
    writes.bytes += len;
    if (writes.count + 1 == writes.failing) disk_faults.writes = 1;
}

// Creates the accounts in one transaction, and returns the result of its commit.
static int create_accounts(struct store *store, int failing_write) {
    struct answer answer;
    char login[16];
    assert_int_equal(store_begin(store, NULL), 0);
    for (unsigned i = 0; i < ACCOUNTS; i++) {
        (void)snprintf(login, sizeof login, "user%u", i * 7919 % ACCOUNTS);
        struct change change = change_creating(login, i << 8);
        assert_int_equal(store_apply(store, &change, &answer, NULL), OUTCOME_DONE);
    }
    writes.count = writes.bytes = 0;
    writes.failing = failing_write;
    disk_faults.writes = failing_write == 1;
    int rc = store_commit(store, NULL);
    writes.failing = disk_faults.writes = 0;
    return rc;
}

// Checks the files as a crash would leave them. SQLite recovers the copy from the frames and their checksums.
static void assert_accounts_after_crash(const struct place *place, uint64_t count) {
    static const char *const names[] = {STORE_FILE, STORE_FILE "-wal"};
    struct place copy;
    assert_int_equal(scratch_make(&copy.scratch), 0);
    assert_int_equal(mkdir(copy.scratch.directory, 0700), 0);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char path[512];
        (void)snprintf(path, sizeof path, "%s/%s", place->scratch.directory, names[i]);
        int from = open(path, O_RDONLY | O_CLOEXEC);
        (void)snprintf(path, sizeof path, "%s/%s", copy.scratch.directory, names[i]);
        int to = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        ssize_t copied = 1;
        while (copied > 0) copied = sendfile(to, from, NULL, 1 << 20);
        assert_int_equal(copied, 0);
        assert_int_equal(close(from) | close(to), 0);
    }
    copy.store = place_writer(&copy.scratch);
    assert_int_equal(count_of(copy.store), count);
    assert_int_equal(store_check_pages(copy.store, NULL, NULL), 0);
    place_close(&copy);
}

static void a_commit_writes_many_pages_at_a_time(void **state) {
    struct place *place = *state;
    assert_int_equal(create_accounts(place->store, 0), 0);
    assert_true(writes.bytes / writes.count > 8 * 4096);
    assert_accounts_after_crash(place, ACCOUNTS);
}

// With a tiny cache, the commit reads and overwrites the transaction's own frames, and ends by correcting their
// checksums. Without a sync, nothing else would force the last write.
static void a_transaction_that_outgrows_the_cache_is_complete_without_a_sync(void **state) {
    struct place *place = *state;
    assert_int_equal(store_exec(place->store, "PRAGMA cache_size = 10; PRAGMA synchronous = NORMAL", NULL),
                     0);
    assert_int_equal(create_accounts(place->store, 0), 0);
    assert_accounts_after_crash(place, ACCOUNTS);
}

static void any_failed_write_fails_the_commit(void **state) {
    struct place *place = *state;
    int failing = 1;
    disk_faults.failed = 0;
    for (; create_accounts(place->store, failing) != 0; failing++) assert_accounts_after_crash(place, 0);
    assert_true(failing > 3);
    assert_int_equal(disk_faults.failed, failing - 1);
    assert_accounts_after_crash(place, ACCOUNTS);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        STORY(a_commit_writes_many_pages_at_a_time),
        STORY(a_transaction_that_outgrows_the_cache_is_complete_without_a_sync),
        STORY(any_failed_write_fails_the_commit),
    };
    if (disk_fault_install() != 0) return 1;
    disk_faults.writes_to = count_write;
    return cmocka_run_group_tests_name("WAL writes", tests, NULL, NULL);
}
