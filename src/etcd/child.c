// Supervises the etcd child process. Its states are:
//
//            ┌── exited, may be restarted ──┐
//            ▼                              │
//   ──►    WAITS ──── delay expired ────► RUNS ──► REMOVED: final, until child_close
//            │
//            └── etcd is missing or of the wrong version ──► ABSENT, OTHER: checked again periodically
//
// In the state DAMAGED, etcd is also restarted, with growing delays. A caller that can switch to another etcd
// will have closed this child by then.
#include "etcd/child.h"

#include "base/address.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/log.h"
#include "etcd/process.h"
#include "wire/message.h"
#include "wire/value.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORDS_MOST  64    // limit on command-line arguments
#define SAID_MOST   65536 // longest output line, in bytes
#define STARTING_MS 10000 // startup period, in which etcd's warnings are expected
#define AGAIN_MS    1000  // delay before a restart after a known, temporary failure
#define ABSENT_MS   10000 // delay before searching for the program again
#define AGAIN_MOST  60000 // longest restart delay after repeated exits, in ms
#define SHORT_MS    10000 // etcd exited early if it ran for less time than this
#define SHORT_MOST  3     // this many unexplained early exits in a row mean damaged data

struct child {
    struct process process;
    struct version_check check;
    struct words *words;
    struct buf said; // line of etcd's output that is still incomplete
    char *line[WORDS_MOST + 1];
    size_t count;
    char program[PATH_MAX], directory[PATH_MAX];
    char series[CHILD_SERIES_SIZE]; // required etcd major.minor version; empty for any
    bool founding;                  // bootstrapping a new cluster, and the data directory is still empty
    enum child_state state;
    uint64_t started, again; // when etcd was last started, and when to start it next
    unsigned shorts;         // number of consecutive early exits of etcd
    char why[240];
};

// --- building the command line -----------------------------------------------------------------------------

static __attribute__((format(printf, 2, 3))) void add(struct child *child, const char *format, ...) {
    va_list args;
    va_start(args, format);
    if (child->count < WORDS_MOST && vasprintf(&child->line[child->count], format, args) >= 0)
        child->count++;
    else
        child->line[child->count = WORDS_MOST] = NULL; // out of memory; write_line reports it
    va_end(args);
}

// Converts an advertised address to a numeric listen address, because etcd cannot listen on a host name.
static void find_door(const char *reached, char door[ADDRESS_TEXT_SIZE]) {
    struct address address;
    char host[ADDRESS_HOST_MAX + 1];
    uint16_t port;
    door[0] = '\0'; // if it stays empty, etcd reports the error
    if (address_split(str_of(reached), host, &port) && address_behind(host, port, &address))
        address_format(&address, door);
}

static int write_line(struct child *child, const struct child_settings *settings) {
    char door[ADDRESS_TEXT_SIZE], peers_door[ADDRESS_TEXT_SIZE];
    find_door(settings->client, door);
    find_door(settings->peer, peers_door);
    add(child, "%s", ""); // placeholder for the program path, which is looked up at each start
    add(child, "--name=%s", settings->name);
    add(child, "--data-dir=%s/etcd", settings->directory);
    // This node reaches its etcd through the Unix socket, and other nodes through the TLS port. Giving HTTP
    // its own socket makes both of these endpoints serve only gRPC.
    add(child, "--listen-client-urls=unix://%s/etcd.sock,https://%s", settings->directory, door);
    add(child, "--listen-client-http-urls=unix://%s/http.sock", settings->directory);
    add(child, "--enable-grpc-gateway=false");
    add(child, "--advertise-client-urls=https://%s", settings->client);
    add(child, "--client-cert-auth");
    add(child, "--listen-peer-urls=https://%s", peers_door);
    add(child, "--initial-advertise-peer-urls=https://%s", settings->peer);
    add(child, "--peer-client-cert-auth");
    add(child, "--tls-min-version=TLS1.3");
    // Accept a peer with a cluster certificate from any address, such as a second interface or a NAT router.
    add(child, "--experimental-peer-skip-client-san-verification");
    for (int peer = 0; peer < 2; peer++) {
        const char *whose = peer ? "peer-" : "";
        add(child, "--%scert-file=%s", whose, settings->certificate);
        add(child, "--%skey-file=%s", whose, settings->key);
        add(child, "--%strusted-ca-file=%s", whose, settings->authority);
    }
    add(child, "--initial-cluster=%s", settings->cluster);
    if (settings->token) add(child, "--initial-cluster-token=%s", settings->token);
    add(child, "--heartbeat-interval=%u", settings->heartbeat_ms);
    add(child, "--election-timeout=%u", settings->election_ms);
    add(child, "--strict-reconfig-check=false"); // otherwise one dead member blocks all membership changes
    // Keep little history, because a node that is far behind copies a database snapshot. Herald triggers
    // compaction.
    add(child, "--snapshot-count=1000");
    add(child, "--experimental-snapshot-catchup-entries=500");
    add(child, "--max-wals=2");
    add(child, "--max-snapshots=2");
    add(child, "--quota-backend-bytes=%llu", (unsigned long long)settings->quota);
    // The write-ahead log makes each change durable, so rarer database commits only save disk writes.
    add(child, "--backend-batch-interval=1s");
    // journal_follow.c uses etcd's watch progress notifications as a heartbeat.
    add(child, "--experimental-watch-progress-notify-interval=1s");
    add(child, "--log-outputs=stderr");
    // The level "error" would hide the message that this etcd was removed from the cluster.
    add(child, "--log-level=warn");
    // Leave room for one more command-line argument, which start() adds.
    return child->count < WORDS_MOST ? 0 : -1;
}

// --- starting etcd -----------------------------------------------------------------------------------------

// Leaves bootstrap mode once etcd has a write-ahead log. If etcd later lost that log and were started with
// the cluster state "new", it would bootstrap a separate cluster.
static void look_for_log(struct child *child) {
    char path[PATH_MAX + 32];
    if (!child->founding) return;
    snprintf(path, sizeof path, "%s/etcd/member/wal", child->directory);
    if (access(path, F_OK) == 0) child->founding = false;
}

static void wait_for_program(struct child *child, enum child_state state, const struct err *err,
                             uint64_t now_ms) {
    child->state = state;
    child->again = now_ms + ABSENT_MS;
    str_copy(str_of(err->text), child->why, sizeof child->why);
}

// Checks that etcd has the cluster's major.minor version (such as 3.5). If none is required yet, the first
// etcd started determines it.
static int check_series(struct child *child, const char *version, struct err *err) {
    const char *end = strchr(strchr(version, '.') + 1, '.');
    if (child->series[0]) return child_check(version, child->series, err);
    str_copy((struct str){version, (size_t)(end - version)}, child->series, sizeof child->series);
    return 0;
}

static void begin_start(struct child *child, uint64_t now_ms) {
    struct err err = {0};
    if (version_check_start(&child->check, child->program, &err) != 0)
        wait_for_program(child, CHILD_ABSENT, &err, now_ms);
}

// Starts etcd if the check of its version ends within `wait_ms` and succeeds.
static void start(struct child *child, int wait_ms, uint64_t now_ms) {
    char version[16];
    const char *line[WORDS_MOST + 2];
    struct err err = {0};
    int checked = version_check_poll(&child->check, wait_ms, version, &err);
    if (checked < 0) wait_for_program(child, CHILD_ABSENT, &err, now_ms);
    if (checked <= 0) return;
    look_for_log(child);
    if (check_series(child, version, &err) != 0) {
        wait_for_program(child, CHILD_OTHER, &err, now_ms);
        return;
    }
    for (size_t i = 0; i < child->count; i++) line[i] = child->line[i];
    line[0] = child->check.path;
    line[child->count] = child->founding ? "--initial-cluster-state=new" : "--initial-cluster-state=existing";
    line[child->count + 1] = NULL;
    words_begin(child->words);
    child->said.len = 0;
    child->started = now_ms;
    child->state = CHILD_RUNS;
    child->why[0] = '\0';
    if (process_start(&child->process, line, &err) == 0) return;
    child->state = CHILD_WAITS;
    child->again = now_ms + AGAIN_MS;
    str_copy(str_of(err.text), child->why, sizeof child->why);
}

int child_socket(const char *directory, char socket[ETCD_SOCKET_MAX + 1], struct err *err) {
    if (snprintf(socket, ETCD_SOCKET_MAX + 1, "%s/etcd.sock", directory) <= ETCD_SOCKET_MAX) return 0;
    size_t most = ETCD_SOCKET_MAX - strlen("/etcd.sock");
    return err_set(
        err, ERR_INVALID,
        "a path is too long for etcd's Unix socket: at most %zu bytes fit, so use a data directory "
        "whose path has at most %zu bytes: %s",
        most, most - strlen("/cluster"), directory);
}

static int check(const struct child_settings *settings, struct err *err) {
    struct stat about;
    if (child_socket(settings->directory, (char[ETCD_SOCKET_MAX + 1]){0}, err) != 0) return -1;
    if (stat(settings->directory, &about) != 0)
        return err_system(err, errno, "cannot use %s", settings->directory);
    if (!S_ISDIR(about.st_mode) || (about.st_mode & 077) != 0)
        return err_set(err, ERR_INVALID, "other users can access %s and the etcd socket in it: chmod 700",
                       settings->directory);
    return 0;
}

struct child *child_open(const struct child_settings *settings, struct err *err) {
    if (check(settings, err) != 0) return NULL;
    struct child *child = calloc(1, sizeof *child);
    if (child) child->process.output = -1;
    if (child) child->words = words_open();
    if (!child || !child->words || write_line(child, settings) != 0) {
        child_close(child, 0);
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    str_copy(str_of(settings->program ? settings->program : "etcd"), child->program, sizeof child->program);
    str_copy(str_of(settings->directory), child->directory, sizeof child->directory);
    if (settings->series) str_copy(str_of(settings->series), child->series, sizeof child->series);
    child->founding = settings->founding;
    if (version_check_start(&child->check, child->program, err) == 0) return child;
    child_close(child, 0);
    return NULL;
}

// --- supervising etcd --------------------------------------------------------------------------------------

static void listen_to(struct child *child, bool quiet, uint64_t now_ms) {
    process_read(&child->process, &child->said, SAID_MOST);
    size_t taken = 0;
    const char *end;
    while ((end = memchr(child->said.data + taken, '\n', child->said.len - taken))) {
        struct str line = {child->said.data + taken, (size_t)(end - child->said.data) - taken};
        words_take(child->words, line, quiet, now_ms);
        taken += line.len + 1;
    }
    buf_consume(&child->said, taken);
    if (child->said.len >= SAID_MOST) child->said.len = 0; // too long for an etcd log line, so discard it
}

// Schedules a restart of etcd: immediately after its first exit, then with growing delays.
static void start_again(struct child *child, uint64_t now_ms) {
    unsigned pause_ms = 0;
    child->shorts = now_ms - child->started < SHORT_MS ? child->shorts + 1 : 0;
    for (unsigned i = 1; i < child->shorts && pause_ms < AGAIN_MOST; i++)
        pause_ms = clock_backoff(pause_ms, AGAIN_MS, AGAIN_MOST);
    child->again = now_ms + pause_ms;
}

static void take_end(struct child *child, int status, uint64_t now_ms) {
    listen_to(child, true, now_ms);
    process_kill(&child->process); // If the process has exited, this only closes the pipe.
    child->state = words_end(child->words, status, child->why, sizeof child->why);
    if (child->state == CHILD_WAITS)
        child->again = now_ms + AGAIN_MS;
    else
        start_again(child, now_ms);
    // The reason for etcd's exit is unknown. Death by a signal does not indicate damaged data.
    if (child->state == CHILD_RUNS)
        child->state = !WIFSIGNALED(status) && child->shorts >= SHORT_MOST ? CHILD_DAMAGED : CHILD_WAITS;
    words_say(child->words, child->why, now_ms);
}

static void note_suspension(struct child *child, bool is_suspended, uint64_t now_ms) {
    const char *why = "this node's etcd process is stopped: send it SIGCONT, or restart this node";
    str_copy(str_of(is_suspended ? why : ""), child->why, sizeof child->why);
    if (is_suspended) words_say(child->words, why, now_ms);
}

enum child_state child_step(struct child *child, uint64_t now_ms) {
    int status;
    if (version_check_is_running(&child->check)) {
        start(child, 0, now_ms);
    } else if (child->state == CHILD_RUNS) {
        look_for_log(child);
        bool ended = process_ended(&child->process, &status);
        note_suspension(child, !ended && process_is_suspended(&child->process), now_ms);
        listen_to(child, now_ms < child->started + STARTING_MS, now_ms);
        // A removed etcd waits for its requests before it exits, and one to a dead machine has no timeout.
        if (ended || words_report_removal(child->words)) take_end(child, ended ? status : SIGKILL, now_ms);
    } else if (child->state != CHILD_REMOVED && now_ms >= child->again) {
        begin_start(child, now_ms);
    }
    return child->state;
}

enum child_state child_await_start(struct child *child, uint64_t now_ms) {
    while (version_check_is_running(&child->check)) start(child, 100, now_ms);
    return child->state;
}

uint64_t child_uptime_ms(const struct child *child, uint64_t now_ms) {
    return child && child->process.pid != 0 && now_ms > child->started ? now_ms - child->started : 0;
}

const char *child_series(const struct child *child) {
    return child->series;
}

const char *child_why(const struct child *child) {
    return child->why;
}

void child_close(struct child *child, uint32_t patience_ms) {
    if (!child) return;
    uint64_t now = clock_monotonic_ms(), end = now + patience_ms;
    int status;
    if (child->process.pid > 0 && patience_ms > 0) kill(child->process.pid, SIGTERM);
    for (; now < end && child->process.pid > 0 && !process_ended(&child->process, &status);
         now = clock_monotonic_ms()) {
        process_wait(&child->process, (int)(end - now));
        listen_to(child, true, now);
    }
    process_kill(&child->process);
    version_check_cancel(&child->check);
    words_close(child->words);
    buf_free(&child->said);
    for (size_t i = 0; i < child->count; i++) free(child->line[i]);
    free(child);
}

// --- translating etcd's log messages -----------------------------------------------------------------------

#define LINE_MAX_BYTES (64u * 1024)
#define RECENT         64 // number of log messages remembered for rate limiting
#define PAUSE_MS       60000

// Maps a substring of an etcd log message to Herald's message, or to NULL to suppress it. The first match
// wins.
static const struct {
    const char *part, *ours;
} sayings[] = {
    // etcd logs these messages at every start, so they are suppressed.
    {"scheme is http or unix while", NULL},
    {"simple token is not cryptographically signed", NULL},
    {"Running http and grpc server on single port", NULL},
    // etcd reports an offline peer in several ways. Keep only the message that includes the address.
    {"failed to reach the peer URL", "etcd on another node does not respond"},
    {"prober detected unhealthy status", NULL},
    {"TCP streaming connection", NULL},
    {"peer became inactive", NULL},
    {"failed to get version", NULL},
    {"failed to find remote peer in cluster", NULL},
    {"failed to process Raft message", NULL},
    {"quorum is not active", "etcd has lost quorum; writes resume when enough nodes are back"},
    // etcd is overloaded.
    {"failed to send out heartbeat on time", "etcd is slow: the disk or the CPU is overloaded"},
    {"slow fdatasync", "etcd is slow: disk writes take too long"},
    {"apply request took too long", "etcd is slow: the disk or the CPU is overloaded"},
    {"request stats", NULL}, // This repeats a slow or failed request without its cause.
    {"prober found high clock drift", "the system clock of another node differs from this node's"},
    // Messages about connections from outside the cluster, and about etcd's alarms.
    {"rejected connection", "etcd rejected a connection without a certificate of this cluster"},
    {"cluster ID mismatch", "a node of another cluster, or of an earlier generation, is contacting etcd"},
    {"alarm raised", "etcd has raised an alarm: its database is full or damaged"},
};

// Maps a substring of etcd's output to the reason for its exit and the resulting state. The earliest row that
// matches any output line wins.
static const struct {
    const char *part, *why;
    enum child_state state;
} ends[] = {
    {"permanently removed", "this node's etcd was removed from the cluster", CHILD_REMOVED},
    {"no space left on device", "the disk is full: etcd restarts when space is available", CHILD_WAITS},
    {"read-only file system", "the disk is read-only: etcd restarts when it is writable", CHILD_WAITS},
    {"address already in use", "another program is using a port that etcd needs", CHILD_WAITS},
    {"cannot assign requested address", "this machine does not have the address that etcd is to listen on",
     CHILD_WAITS},
    {"listener failed", "etcd cannot listen", CHILD_WAITS},
    {"cannot fetch cluster info", "etcd does not respond on any other node of the cluster", CHILD_WAITS},
    {"already been bootstrapped", "etcd's data directory has lost its cluster state", CHILD_DAMAGED},
    {"crc mismatch", "etcd's data directory is damaged", CHILD_DAMAGED},
    {"panic", "etcd's data directory is damaged", CHILD_DAMAGED},
};
#define ENDS (sizeof ends / sizeof *ends)

struct words {
    struct parser *parser;
    struct {
        uint64_t text, until; // hash of the message (0 if unused), and the end of its suppression
    } recent[RECENT];
    // Index of the row of `ends` (known reasons for etcd's exit) that matched etcd's output, or ENDS if none
    // did.
    size_t end;
    // Error text of the etcd log line that explains the exit, or else of etcd's last error.
    char detail[200];
};

struct words *words_open(void) {
    struct words *words = calloc(1, sizeof *words);
    if (words) words->parser = parser_open(LINE_MAX_BYTES, 16);
    if (words && words->parser) {
        words_begin(words);
        return words;
    }
    free(words);
    return NULL;
}

void words_close(struct words *words) {
    if (!words) return;
    parser_close(words->parser);
    free(words);
}

void words_begin(struct words *words) {
    words->end = ENDS;
    words->detail[0] = '\0';
}

// --- while etcd is running ---------------------------------------------------------------------------------

static bool has(struct str text, const char *part) {
    return memmem(text.ptr, text.len, part, strlen(part)) != NULL;
}

// Returns whether this message was logged within the last minute. If not, records it as logged now.
static bool is_repeated(struct words *words, const char *ours, struct str about, uint64_t now_ms) {
    uint64_t hash = 14695981039346656037ULL; // FNV-1a
    size_t oldest = 0;
    for (const char *at = ours; *at; at++) hash = (hash ^ (uint8_t)*at) * 1099511628211ULL;
    for (size_t i = 0; i < about.len; i++) hash = (hash ^ (uint8_t)about.ptr[i]) * 1099511628211ULL;
    for (size_t i = 0; i < RECENT; i++) {
        if (words->recent[i].text == hash && now_ms < words->recent[i].until) return true;
        if (words->recent[i].until < words->recent[oldest].until) oldest = i;
    }
    words->recent[oldest].text = hash;
    words->recent[oldest].until = now_ms + PAUSE_MS;
    return false;
}

// Extracts the peer address from a log line, so that the same message is rate-limited separately for each
// peer.
static struct str address_of(const struct value *line) {
    struct str address = value_member_text(line, "address");
    size_t scheme = strlen("https://"), path = strlen("/version");
    if (address.len <= scheme + path || !has(address, "https://")) return (struct str){0};
    return (struct str){address.ptr + scheme, address.len - scheme - path};
}

static void tell(struct words *words, const struct value *line, bool quiet, uint64_t now_ms) {
    struct str text = value_member_text(line, "msg"), why = value_member_text(line, "error");
    struct str address = address_of(line);
    const char *ours = "";
    for (size_t i = 0; i < sizeof sayings / sizeof *sayings && !*ours; i++) {
        if (!has(text, sayings[i].part)) continue;
        if (!sayings[i].ours) return;
        ours = sayings[i].ours;
    }
    char passed_on[200];
    if (!*ours) {
        snprintf(passed_on, sizeof passed_on, "etcd: %.*s", (int)(text.len < 190 ? text.len : 190), text.ptr);
        ours = passed_on;
    }
    if (!quiet && is_repeated(words, ours, address, now_ms)) return;
    struct log_field fields[] = {L_MSG(ours), {0}, {0}, {0}};
    size_t count = 1;
    if (address.len > 0) fields[count++] = L_STRN("address", address);
    if (why.len > 0) fields[count] = L_STRN("why", why);
    log_write(quiet ? LOG_DEBUG : LOG_WARN, fields);
}

void words_take(struct words *words, struct str text, bool quiet, uint64_t now_ms) {
    const struct value *line =
        text.len > 0 && text.ptr[0] == '{' ? value_read(words->parser, text, NULL) : NULL;
    struct str level = value_member_text(line, "level"), error = value_member_text(line, "error");
    // Ignore the stack trace in etcd's log line, because it could match any of the known messages by
    // accident.
    const char *stack = memmem(text.ptr, text.len, "\"stacktrace\"", 12);
    if (stack) text.len = (size_t)(stack - text.ptr);
    for (size_t i = 0; i < words->end; i++) {
        if (!has(text, ends[i].part)) continue;
        words->end = i;
        str_copy(line ? error : text, words->detail, sizeof words->detail);
    }
    // Of the non-JSON lines that the Go runtime prints on a crash, the first is the most informative.
    bool fails = line ? str_equal_text(level, "error") || str_equal_text(level, "fatal") : !words->detail[0];
    if (fails && words->end == ENDS) str_copy(line ? error : text, words->detail, sizeof words->detail);
    if (line) tell(words, line, quiet, now_ms);
    parser_forget(words->parser);
}

bool words_report_removal(const struct words *words) {
    return words->end < ENDS && ends[words->end].state == CHILD_REMOVED;
}

void words_say(struct words *words, const char *text, uint64_t now_ms) {
    if (!is_repeated(words, text, (struct str){0}, now_ms)) log_warn(L_MSG(text));
}

// --- after etcd has exited ---------------------------------------------------------------------------------

enum child_state words_end(const struct words *words, int status, char *why, size_t capacity) {
    const char *detail = words->detail;
    if (words->end < ENDS) {
        // When etcd was removed from the cluster, its error text only names the peer that reported this, so
        // omit it.
        if (ends[words->end].state == CHILD_REMOVED) detail = "";
        snprintf(why, capacity, "%s%s%s", ends[words->end].why, *detail ? ": " : "", detail);
        return ends[words->end].state;
    }
    if (WIFSIGNALED(status))
        snprintf(why, capacity, "etcd was killed by signal %d", WTERMSIG(status));
    else
        snprintf(why, capacity, "etcd exited with status %d%s%s", WEXITSTATUS(status), *detail ? ": " : "",
                 detail);
    return CHILD_RUNS;
}
