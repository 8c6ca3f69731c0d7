// Makes the allocations of heraldd and of its SQLite fail. The linker adds this file to a copy of the server, so
// the released program has no such code. failing_allocations.py controls it through a shared file.
//
// Each call stack fails only once. A test that repeats a request therefore visits all of its error paths, and
// does not revisit the paths that it shares with earlier requests.
#include "http/proto/conn.h"

#include <assert.h>
#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define STACK_MAX  64
#define OWN_FRAMES 14 // Call stacks are equal if they agree in this many of Herald's innermost frames.
#define SLOTS      (1u << 24) // A collision of hashes only skips a call stack.
#define EXACT_MAX  4096       // Larger buffers double as usual, because exact growth takes quadratic time.

struct control {
    atomic_uint wanted; // This many allocations fail in a row, starting at the next new call stack.
    atomic_uint failed;
};

// NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker chooses these names.
extern char __executable_start[], etext[];
__typeof__(malloc) __real_malloc, __wrap_malloc;
__typeof__(calloc) __real_calloc, __wrap_calloc;
__typeof__(realloc) __real_realloc, __wrap_realloc;
__typeof__(strdup) __real_strdup, __wrap_strdup;
__typeof__(strndup) __real_strndup, __wrap_strndup;
__typeof__(buf_reserve) __real_buf_reserve, __wrap_buf_reserve;
void __real_steps_request(struct conn *conn);
void __wrap_steps_request(struct conn *conn);

static struct control *control;
static sqlite3_mem_methods sqlite_allocator;

static bool is_new_stack(void) {
    static atomic_bool seen[SLOTS];
    void *frames[STACK_MAX];
    int count = backtrace(frames, STACK_MAX);
    uint64_t hash = 0;
    for (int i = 0, own = 0; i < count && own < OWN_FRAMES; i++) {
        uintptr_t address = (uintptr_t)frames[i];
        if (address < (uintptr_t)__executable_start || address >= (uintptr_t)etext) continue;
        hash = (hash ^ address) * 0x9e3779b97f4a7c15u;
        own++;
    }
    return !atomic_exchange(&seen[(hash >> 32) % SLOTS], true);
}

static bool is_armed(void) {
    return control != NULL && control->failed < control->wanted;
}

static bool must_fail(void) {
    if (!is_armed() || (control->failed == 0 && !is_new_stack())) return false;
    control->failed++;
    errno = ENOMEM;
    return true;
}

void *__wrap_malloc(size_t size) {
    return must_fail() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t count, size_t size) {
    return must_fail() ? NULL : __real_calloc(count, size);
}

void *__wrap_realloc(void *block, size_t size) {
    return must_fail() ? NULL : __real_realloc(block, size);
}

char *__wrap_strdup(const char *text) {
    return must_fail() ? NULL : __real_strdup(text);
}

char *__wrap_strndup(const char *text, size_t len) {
    return must_fail() ? NULL : __real_strndup(text, len);
}

// Hides the spare capacity of a buffer that has grown, so that its next append allocates and can fail too.
int __wrap_buf_reserve(struct buf *buf, size_t extra) {
    size_t before = buf->cap;
    int rc = __real_buf_reserve(buf, extra);
    if (is_armed() && buf->cap > before && buf->cap <= EXACT_MAX) buf->cap = buf->len + extra;
    return rc;
}

// A worker reuses its buffers, so only its first responses would allocate.
void __wrap_steps_request(struct conn *conn) {
    buf_free(&conn->worker->body);
    buf_free(&conn->worker->header);
    buf_free(&conn->worker->text);
    __real_steps_request(conn);
}
// NOLINTEND(clang-diagnostic-reserved-identifier)

static void *sqlite_malloc(int size) {
    return must_fail() ? NULL : sqlite_allocator.xMalloc(size);
}

__attribute__((constructor)) static void set_up(void) {
    const char *path = getenv("FAILING_ALLOCATIONS");
    assert(path != NULL);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    assert(fd >= 0);
    control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    close(fd);

    int rc = sqlite3_config(SQLITE_CONFIG_GETMALLOC, &sqlite_allocator);
    sqlite3_mem_methods failing = sqlite_allocator;
    failing.xMalloc = sqlite_malloc;
    rc |= sqlite3_config(SQLITE_CONFIG_MALLOC, &failing);
    assert(control != MAP_FAILED && rc == SQLITE_OK);
}
