// The steps of a download: how long a verified file is trusted, and what the errors of a disk mean.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../store/scratch.h"
#include "base/clock.h"
#include "http/files/download_reader.h"
#include "store/files/file_bytes.h"

#include <errno.h>
#include <sys/socket.h>

#define CONTENTS STR("Pizza at noon")

static struct scratch scratch;
static struct verified_files verified;
static struct stored_file file;

// --- a disk that fails ------------------------------------------------------------------------------------

static int disk_error; // If it is not 0, every read fails with this error number.

static bool disk_fails(void) {
    if (disk_error != 0) errno = disk_error;
    return disk_error != 0;
}

// NOLINTBEGIN(*-reserved-identifier): the linker defines these names.
ssize_t __real_pread64(int fd, void *bytes, size_t len, off_t offset);
ssize_t __wrap_pread64(int fd, void *bytes, size_t len, off_t offset);
ssize_t __wrap___pread64_chk(int fd, void *bytes, size_t len, off_t offset, size_t capacity);
ssize_t __real_sendfile64(int socket, int fd, off_t *offset, size_t len);
ssize_t __wrap_sendfile64(int socket, int fd, off_t *offset, size_t len);
// NOLINTEND(*-reserved-identifier)

ssize_t __wrap_pread64(int fd, void *bytes, size_t len, off_t offset) {
    return disk_fails() ? -1 : __real_pread64(fd, bytes, len, offset);
}

// _FORTIFY_SOURCE calls this function instead of pread64.
ssize_t __wrap___pread64_chk(int fd, void *bytes, size_t len, off_t offset, size_t capacity) {
    assert_true(len <= capacity);
    return __wrap_pread64(fd, bytes, len, offset);
}

ssize_t __wrap_sendfile64(int socket, int fd, off_t *offset, size_t len) {
    return disk_fails() ? -1 : __real_sendfile64(socket, fd, offset, len);
}

// --- the tests --------------------------------------------------------------------------------------------

static int set_up(void **state) {
    (void)state;
    char path[FILE_PATH_SIZE];
    disk_error = 0;
    verified = (struct verified_files){.lock = PTHREAD_MUTEX_INITIALIZER};
    file = (struct stored_file){.size = CONTENTS.len, .crc = file_crc_add(0, CONTENTS)};
    file.id.bytes[15] = 1; // This ID selects the first slot.
    if (scratch_make(&scratch) != 0 || file_folder_create(scratch.root) != 0) return -1;
    file_path(scratch.root, &file.id, path);
    FILE *out = fopen(path, "w");
    if (out == NULL) return -1;
    (void)fputs(CONTENTS.ptr, out);
    return fclose(out);
}

static int tear_down(void **state) {
    (void)state;
    scratch_remove(&scratch);
    return 0;
}

static struct file_reader new_reader(void) {
    return (struct file_reader){
        .directory = scratch.root, .verified = &verified, .file = file, .range = {0, file.size}};
}

static enum read_result first_step(void) {
    struct file_reader reader = new_reader();
    return file_reader_step(&reader);
}

// Returns a reader that has verified the file, and whose next step writes to `socket`.
static struct file_reader sending_reader(int socket) {
    struct file_reader reader = new_reader();
    assert_int_equal(file_reader_step(&reader), READ_OK);
    reader.task = READ_TO_SOCKET;
    reader.socket = socket;
    return reader;
}

static void a_file_is_verified_again_five_minutes_after_the_last_check(void **state) {
    (void)state;
    uint64_t *until_ms = &verified.slots[0].until_ms, before_ms = clock_monotonic_ms();
    assert_int_equal(first_step(), READ_OK);
    assert_in_range(*until_ms - 5 * 60 * 1000, before_ms, clock_monotonic_ms());
    file.crc ^= 1; // This acts like decay on the disk, which leaves the file's stamp unchanged.
    uint64_t deadline_ms = --*until_ms;
    assert_int_equal(first_step(), READ_OK);
    assert_int_equal(*until_ms,
                     deadline_ms); // A download that skips the check does not postpone the next one.
    *until_ms = clock_monotonic_ms();
    assert_int_equal(first_step(), READ_DAMAGED);
    assert_int_equal(first_step(), READ_DAMAGED);
}

// ext4 and XFS report corruption as EBADMSG or EUCLEAN.
static void a_read_error_counts_as_damage_unless_it_is_transient(void **state) {
    (void)state;
    static const int errors[] = {EIO, EBADMSG, EUCLEAN, ENOMEM};
    int sockets[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets), 0);
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        enum read_result expected = errors[i] == ENOMEM ? READ_FAILED : READ_DAMAGED;
        struct file_reader reader = sending_reader(sockets[0]);
        disk_error = errors[i];
        assert_int_equal(first_step(), expected);
        assert_int_equal(file_reader_step(&reader), expected);
        assert_int_equal(reader.errnum, errors[i]);
        disk_error = 0;
    }
    close(sockets[0]);
    close(sockets[1]);
}

static void a_lost_socket_does_not_count_as_damage(void **state) {
    (void)state;
    int unconnected = socket(AF_UNIX, SOCK_STREAM, 0);
    struct file_reader reader = sending_reader(unconnected);
    assert_int_equal(file_reader_step(&reader), READ_SOCKET_LOST);
    close(unconnected);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_is_verified_again_five_minutes_after_the_last_check, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_read_error_counts_as_damage_unless_it_is_transient, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_lost_socket_does_not_count_as_damage, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
