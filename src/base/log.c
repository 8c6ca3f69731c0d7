// Log lines.
//
//   fields ──► log_render: escape, quote, cut ──► buffer ──► sink_write: stderr, at once or not at all
//                                                                 └──► lost: counted, and reported later
//
// Under journald a line begins with its priority, <N> (sd-daemon(3)), which journald takes away.
//
// A value can hold anything that a stranger sends. It must not end its line, begin another, close its
// quotes, or reach a terminal as a command: whatever is not printable text is escaped, in both formats.
#include "base/log.h"

#include "base/clock.h"
#include "base/err.h"
#include "base/notice.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <utf8proc.h>

#define LINE_MAX_BYTES 4096 // PIPE_BUF: a longer line could be torn when stderr is a pipe
#define TAIL           2    // kept free to close the quotes and the object when a line is cut
#define PRIORITY_SIZE  4    // "<6>"

static atomic_int configured_level = LOG_INFO;
static atomic_int configured_format = LOG_TEXT;

static const char *const level_names[] = {"error", "warn", "info", "debug"};
static const char *const priorities[] = {"<3>", "<4>", "<6>", "<7>"}; // of syslog(3)

struct line {
    char *bytes;
    size_t len, limit;
    bool full; // something did not fit: nothing more is taken
};

// All or nothing: an escape is never cut in half.
static void put(struct line *line, const char *bytes, size_t len) {
    if (line->full || len > line->limit - line->len) {
        line->full = true;
        return;
    }
    memcpy(line->bytes + line->len, bytes, len);
    line->len += len;
}

static void put_text(struct line *line, const char *text) {
    put(line, text, strlen(text));
}

// --- characters -------------------------------------------------------------------------------------------

// Takes one character off *text. False when it is not UTF-8: then one byte was taken, as *character.
static bool next_character(struct str *text, int32_t *character) {
    utf8proc_ssize_t len = utf8proc_iterate((const utf8proc_uint8_t *)text->ptr,
                                            text->len < 4 ? (utf8proc_ssize_t)text->len : 4, character);
    bool valid = len > 0;
    if (!valid) {
        len = 1;
        *character = (uint8_t)*text->ptr;
    }
    text->ptr += len;
    text->len -= (size_t)len;
    return valid;
}

static bool printable(int32_t character) {
    if (character < 0x7f) return character >= 0x20;
    switch (utf8proc_category(character)) {
    case UTF8PROC_CATEGORY_CC:
    case UTF8PROC_CATEGORY_CF:
    case UTF8PROC_CATEGORY_CS:
    case UTF8PROC_CATEGORY_CO:
    case UTF8PROC_CATEGORY_CN:
    case UTF8PROC_CATEGORY_ZL:
    case UTF8PROC_CATEGORY_ZP: return false;
    default: return true;
    }
}

// How a character is written inside quotes, into `shown`; NULL: as it is.
static const char *escape(enum log_format format, int32_t character, bool valid, char shown[16]) {
    if (!valid && format == LOG_TEXT) {
        (void)snprintf(shown, 16, "\\x%02x", (unsigned)character);
        return shown;
    }
    if (!valid) return "\\ufffd"; // JSON has no bytes
    switch (character) {
    case '"': return "\\\"";
    case '\\': return "\\\\";
    case '\n': return "\\n";
    case '\r': return "\\r";
    case '\t': return "\\t";
    default: break;
    }
    if (printable(character)) return NULL;
    if (character < 0x10000)
        (void)snprintf(shown, 16, "\\u%04x", (unsigned)character);
    else if (format == LOG_TEXT)
        (void)snprintf(shown, 16, "\\U%08x", (unsigned)character);
    else
        (void)snprintf(shown, 16, "\\u%04x\\u%04x", 0xd800u + (((unsigned)character - 0x10000u) >> 10),
                       0xdc00u + ((unsigned)character & 0x3ffu));
    return shown;
}

// Takes off *text what stands as it is, in quotes and without: almost all, and each account that is made has a line.
static struct str next_plain(struct str *text) {
    size_t len = 0;
    for (; len < text->len; len++) {
        char byte = text->ptr[len];
        if (byte <= ' ' || byte > '~' || byte == '"' || byte == '\\' || byte == '=') break;
    }
    *text = (struct str){text->ptr + len, text->len - len};
    return (struct str){text->ptr - len, len};
}

// In text, a value without blanks, quotes and the like stands bare.
static bool needs_quotes(struct str value) {
    while (value.len > 0) {
        int32_t character;
        char shown[16];
        if (*value.ptr == ' ') return true;
        bool valid = next_character(&value, &character);
        if (character == '=' || escape(LOG_TEXT, character, valid, shown)) return true;
        if (utf8proc_category(character) == UTF8PROC_CATEGORY_ZS) return true;
    }
    return false;
}

// --- fields -----------------------------------------------------------------------------------------------

static void put_value(struct line *line, enum log_format format, struct str value) {
    if (value.len == 0) value = STR(""); // next_plain must not advance a null pointer.
    struct str plain = next_plain(&value);
    bool quoted = format == LOG_JSON || plain.len + value.len == 0 || needs_quotes(value);
    if (quoted) put(line, "\"", 1);
    if (line->full) return;
    for (; !line->full; plain = next_plain(&value)) {
        char shown[16];
        int32_t character;
        size_t room = line->limit - line->len;
        put(line, plain.ptr, plain.len < room ? plain.len : room);
        line->full |= plain.len > room;
        if (value.len == 0) break;
        const char *from = value.ptr;
        bool valid = next_character(&value, &character);
        const char *escaped = escape(format, character, valid, shown);
        if (escaped)
            put_text(line, escaped);
        else
            put(line, from, (size_t)(value.ptr - from));
    }
    if (quoted) line->bytes[line->len++] = '"'; // within TAIL when the line is full
    if (line->len > line->limit) line->full = true;
}

static void put_key(struct line *line, enum log_format format, const char *key) {
    if (format == LOG_JSON) {
        put_text(line, line->len > 1 ? ",\"" : "\"");
        put_text(line, key);
        put_text(line, "\":");
    } else {
        if (line->len > 0) put(line, " ", 1);
        put_text(line, key);
        put(line, "=", 1);
    }
}

static void put_field(struct line *line, enum log_format format, const struct log_field *field) {
    char number[24];
    size_t start = line->len;
    put_key(line, format, field->key);
    size_t before = line->len;
    switch (field->kind) {
    case LOG_FIELD_STR: put_value(line, format, field->str); break;
    case LOG_FIELD_INT:
        (void)snprintf(number, sizeof number, "%" PRId64, field->integer);
        put_text(line, number);
        break;
    case LOG_FIELD_UINT:
        (void)snprintf(number, sizeof number, "%" PRIu64, field->natural);
        put_text(line, number);
        break;
    }
    if (line->full && line->len == before) // not even a beginning of the value: no key without one
        line->len = start;
}

size_t log_render(enum log_format format, enum log_level level, int64_t wall_ms,
                  const struct log_field *fields, char *line, size_t capacity) {
    char time[CLOCK_RFC3339_SIZE];
    struct line out = {.bytes = line, .limit = capacity > TAIL ? capacity - TAIL : 0};
    clock_rfc3339(wall_ms, time);
    if (format == LOG_JSON) put(&out, "{", 1);
    if (capacity <= TAIL) return 0;
    put_field(&out, format, &L_STR("time", time));
    put_field(&out, format, &L_STR("level", level_names[level]));
    for (; fields->key && !out.full; fields++) put_field(&out, format, fields);
    if (format == LOG_JSON) out.bytes[out.len++] = '}';
    return out.len;
}

void log_configure(enum log_level most, enum log_format format) {
    atomic_store_explicit(&configured_level, (int)most, memory_order_relaxed);
    atomic_store_explicit(&configured_format, (int)format, memory_order_relaxed);
}

// --- writing ------------------------------------------------------------------------------------------------

static pthread_mutex_t writing = PTHREAD_MUTEX_INITIALIZER;
static _Atomic uint64_t lost;   // lines since the start
static _Atomic uint64_t untold; // of them, those that no line has told of yet

// Whole lines that wait for one write. All threads share the buffer, so that the lines stay in order.
static struct {
    char bytes[LINE_MAX_BYTES];
    size_t len;
    atomic_uint lines; // It may be read without the mutex.
} buffered;

static bool in_journal;

static void find_journal(void) {
    const char *stream = getenv("JOURNAL_STREAM");
    char ours[64];
    struct stat status;
    if (stream == NULL || fstat(STDERR_FILENO, &status) != 0) return;
    (void)snprintf(ours, sizeof ours, "%ju:%ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
    in_journal = strcmp(stream, ours) == 0;
}

bool notice_in_journal(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, find_journal);
    return in_journal;
}

static const char *priority_of(enum log_level level) {
    return notice_in_journal() ? priorities[level] : "";
}

static enum log_format format_now(void) {
    return (enum log_format)atomic_load_explicit(&configured_format, memory_order_relaxed);
}

// With its priority and its end.
static size_t make_line(enum log_level level, const struct log_field *fields, char line[LINE_MAX_BYTES]) {
    size_t len = strlen(strcpy(line, priority_of(level)));
    len +=
        log_render(format_now(), level, clock_wall_ms(), fields, line + len, LINE_MAX_BYTES - PRIORITY_SIZE);
    line[len++] = '\n';
    return len;
}

static bool write_line(enum log_level level, const struct log_field *fields) {
    char line[LINE_MAX_BYTES];
    return sink_write(line, make_line(level, fields, line));
}

// Whatever the level is: an error may have been among them.
static bool tell_lost(void) {
    uint64_t count = atomic_load(&untold);
    const struct log_field fields[] = {L_MSG("log lines were dropped"),
                                       L_UINT("lines", count),
                                       L_STR("why", "the log output was blocked"),
                                       {0}};
    if (count > 0 && !write_line(LOG_WARN, fields)) return false;
    atomic_store(&untold, 0);
    return true;
}

// The caller holds the mutex.
static void write_buffered(void) {
    if (buffered.len == 0) return;
    if (!tell_lost() || !sink_write(buffered.bytes, buffered.len)) {
        atomic_fetch_add(&lost, buffered.lines);
        atomic_fetch_add(&untold, buffered.lines);
    }
    buffered.len = 0;
    buffered.lines = 0;
}

static void add_line(enum log_level level, const struct log_field *fields, bool flush) {
    char line[LINE_MAX_BYTES];
    if ((int)level > atomic_load_explicit(&configured_level, memory_order_relaxed)) return;
    int saved = errno; // Callers log between a failed call and their look at errno.
    pthread_mutex_lock(&writing);
    size_t len = make_line(level, fields, line);
    if (len > sizeof buffered.bytes - buffered.len) write_buffered();
    memcpy(buffered.bytes + buffered.len, line, len);
    buffered.len += len;
    buffered.lines++;
    if (flush) write_buffered();
    pthread_mutex_unlock(&writing);
    errno = saved;
}

void log_write(enum log_level level, const struct log_field *fields) {
    add_line(level, fields, true);
}

void log_buffer(enum log_level level, const struct log_field *fields) {
    add_line(level, fields, false);
}

bool log_is_flushed(void) {
    return buffered.lines == 0;
}

void log_flush(void) {
    if (log_is_flushed()) return;
    pthread_mutex_lock(&writing);
    write_buffered();
    pthread_mutex_unlock(&writing);
}

uint64_t log_lost(void) {
    return atomic_load_explicit(&lost, memory_order_relaxed);
}

void log_catch_up(void) {
    if (atomic_load_explicit(&untold, memory_order_relaxed) == 0) return;
    pthread_mutex_lock(&writing);
    (void)tell_lost();
    pthread_mutex_unlock(&writing);
}

// --- notices ------------------------------------------------------------------------------------------------

void notice(enum log_level level, const char *text, const struct log_field *fields) {
    char line[LINE_MAX_BYTES];
    if (format_now() == LOG_JSON) {
        size_t len = make_line(level, fields, line);
        dprintf(STDERR_FILENO, "%.*s", (int)len, line);
    } else if (!notice_in_journal()) {
        dprintf(STDERR_FILENO, "%s", text);
    } else {
        for (size_t len; *text; text += len + (text[len] == '\n')) {
            len = strcspn(text, "\n");
            dprintf(STDERR_FILENO, "%s%.*s\n", priorities[level], (int)len, text);
        }
    }
}

void log_from_signal_handler(const struct log_field *fields) {
    (void)write_line(LOG_ERROR, fields);
}

// --- writing to standard error without waiting -------------------------------------------------------------
//
// O_NONBLOCK would do it, but belongs to whoever else has the same pipe or terminal, too: a shell would be surprised.
// So each kind is asked in its own way for this one write.

#define NAME_MAX_BYTES 4096

static bool torn;                 // a terminal has taken the beginning of a line
static char name[NAME_MAX_BYTES]; // of a file; "": it is none

void sink_begin(void) {
    struct stat status;
    int flags = fcntl(STDERR_FILENO, F_GETFL);
    if (flags < 0 || fstat(STDERR_FILENO, &status) != 0 || !S_ISREG(status.st_mode)) return;
    (void)fcntl(STDERR_FILENO, F_SETFL, flags | O_APPEND);
    ssize_t len = readlink("/proc/self/fd/2", name, sizeof name - 1);
    name[len > 0 ? len : 0] = '\0';
}

bool sink_renew(struct err *err) {
    struct stat ours, there, out;
    if (!name[0] || fstat(STDERR_FILENO, &ours) != 0) return false;
    if (stat(name, &there) == 0 && there.st_ino == ours.st_ino && there.st_dev == ours.st_dev) return false;
    int fd = open(name, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, ours.st_mode & 0777);
    if (fd < 0) {
        (void)err_system(err, errno,
                         "cannot reopen the rotated log file %s, so logging continues in the old file; use "
                         "copytruncate in logrotate",
                         name);
        return false;
    }
    bool both = fstat(STDOUT_FILENO, &out) == 0 && out.st_ino == ours.st_ino && out.st_dev == ours.st_dev;
    bool renewed = dup2(fd, STDERR_FILENO) >= 0 && (!both || dup2(fd, STDOUT_FILENO) >= 0);
    if (!renewed) (void)err_system(err, errno, "cannot write the log to %s", name);
    close(fd);
    return renewed;
}

static bool has_room(void) {
    struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};
    return poll(&out, 1, 0) == 1 && out.revents & POLLOUT;
}

// Kernels before 6.4 do not know it of pipes. There another process can take the room between the two calls.
static ssize_t write_pipe(const char *bytes, size_t len) {
    const struct iovec piece = {.iov_base = (void *)(size_t)bytes, .iov_len = len};
    ssize_t written = pwritev2(STDERR_FILENO, &piece, 1, -1, RWF_NOWAIT);
    if (written >= 0 || errno == EAGAIN || errno == EINTR || errno == EPIPE) return written;
    return has_room() ? write(STDERR_FILENO, bytes, len) : -1;
}

// One that was opened anew has flags of its own.
static ssize_t write_terminal(const char *bytes, size_t len) {
    if (!has_room()) return -1;
    int fd = open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0) return write(STDERR_FILENO, bytes, len); // another user's, after su
    ssize_t written = torn && write(fd, "\n", 1) != 1 ? -1 : write(fd, bytes, len);
    if (written > 0) torn = (size_t)written < len;
    int why = errno;
    close(fd);
    errno = why;
    return written;
}

static ssize_t write_now(const char *bytes, size_t len) {
    struct stat status;
    if (fstat(STDERR_FILENO, &status) != 0) return -1;
    if (S_ISFIFO(status.st_mode)) return write_pipe(bytes, len);
    if (S_ISSOCK(status.st_mode)) return send(STDERR_FILENO, bytes, len, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (S_ISCHR(status.st_mode) && isatty(STDERR_FILENO)) return write_terminal(bytes, len);
    return write(STDERR_FILENO, bytes, len);
}

bool sink_write(const char *bytes, size_t len) {
    ssize_t written;
    do written = write_now(bytes, len);
    while (written < 0 && errno == EINTR);
    return written > 0;
}
