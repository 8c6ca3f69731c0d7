// Runs etcd as a child process of heraldd: starts, monitors and stops it, and translates its log messages.
// This module has no thread or event loop. The thread that called child_open must call child_step several
// times a second, and must live as long as the process. The kernel kills etcd when that thread exits, so that
// etcd never outlives a killed heraldd.
#pragma once

#include "base/err.h"
#include "base/text.h"
#include "etcd/etcd.h"
#include "etcd/find_program.h"

#include <stdbool.h>
#include <stdint.h>

#define CHILD_SERIES_SIZE 8 // size of a major.minor version such as "3.5", including the NUL

struct child_settings {
    const char *program;   // a path, or a name to find in PATH; NULL means "etcd"
    const char *series;    // the cluster's etcd major.minor version, such as 3.5; NULL allows any
    const char *directory; // absolute path, mode 0700; holds the data (etcd/) and the socket (etcd.sock)
    const char *name;      // etcd member name of this node
    const char *cluster;   // --initial-cluster
    bool founding;         // --initial-cluster-state new; only for the first start, and needs `token`
    const char *token;     // --initial-cluster-token
    const char *peer;      // HOST:PORT for other etcd members
    const char *client;    // HOST:PORT at which standby (non-voting) nodes connect, with mutual TLS
    const char *authority, *certificate, *key; // PEM files of the CA, certificate and key
    uint32_t heartbeat_ms, election_ms;
    uint64_t quota; // size limit of etcd's database, in bytes
};

enum child_state {
    CHILD_RUNS,    // also while the version is checked before the first start
    CHILD_WAITS,   // etcd exited and will be restarted, for example after a full disk or a missing address
    CHILD_REMOVED, // etcd was removed from the cluster, and its data directory is obsolete
    // etcd's data directory is unusable. The node must set it aside and rejoin the cluster. Until then, etcd
    // is restarted periodically.
    CHILD_DAMAGED,
    // The installed etcd has another major.minor version than the cluster. It is checked again periodically.
    CHILD_OTHER,
    CHILD_ABSENT, // no supported etcd is installed; child_why says what to install
};

// Writes the path of etcd's socket in `directory`. Fails with ERR_INVALID if it is too long.
int child_socket(const char *directory, char socket[ETCD_SOCKET_MAX + 1], struct err *err);

struct child;
// Copies the settings and begins to check etcd's version. child_step then starts etcd, or reports CHILD_OTHER or
// CHILD_ABSENT. Returns NULL on failure, with ERR_ABSENT if the program is missing, or ERR_INVALID if the directory
// is unsuitable.
struct child *child_open(const struct child_settings *settings, struct err *err);
// Reads etcd's output, restarts etcd if it is due, and returns the state. It never blocks. Each start begins with a
// check of the version, during which the state stays the same. `now_ms` comes from clock_monotonic_ms.
enum child_state child_step(struct child *child, uint64_t now_ms);
// Blocks until that check has ended, and returns the state. Use it only where nothing else waits for the thread.
enum child_state child_await_start(struct child *child, uint64_t now_ms);
// Returns for how long the etcd process has been running, or 0. Accepts NULL.
uint64_t child_uptime_ms(const struct child *child, uint64_t now_ms);
// Returns etcd's major.minor version from the settings, or else that of the etcd that was found.
const char *child_series(const struct child *child);
const char *child_why(const struct child *child); // why etcd is down or suspended; otherwise empty
// Stops etcd and waits for it to exit. Sends SIGTERM, then SIGKILL after `patience_ms`. With 0, it sends
// SIGKILL at once, which loses no data.
void child_close(struct child *child, uint32_t patience_ms); // accepts NULL

// --- translating etcd's log --------------------------------------------------------------------------------
// struct words turns etcd's log lines into Herald log messages, and logs each message at most once a minute.
// It also determines from the output why etcd exited.
//
//   {"level":"warn", ..., "msg":"...", "error":"..."} ──► table `sayings` ──► Herald's log
//                                                     └─► table `ends`, on exit ──► next state and reason

struct words;
struct words *words_open(void); // returns NULL if out of memory
void words_close(struct words *words);

// Call this when etcd is restarted, so that earlier output is not taken as the reason for the next exit.
void words_begin(struct words *words);
// Processes one line of etcd's output, without its newline. Set `quiet` while etcd is starting or stopping,
// when its warnings are expected.
void words_take(struct words *words, struct str line, bool quiet, uint64_t now_ms);

// Returns true if etcd has reported, since words_begin, that it was removed from the cluster.
bool words_report_removal(const struct words *words);

// Logs one of Herald's own messages about etcd, at most once a minute for the same text.
void words_say(struct words *words, const char *text, uint64_t now_ms);

// Given the `status` from waitpid, writes the reason for etcd's exit to `why` and returns the next state.
// CHILD_RUNS means that nothing is known to prevent a restart.
enum child_state words_end(const struct words *words, int status, char *why, size_t capacity);
