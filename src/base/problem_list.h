// The list of problems: whatever stops users now or soon, each with its remedy.
//
//   the module that notices a problem ──► problem_list_set ──► the log, and every reader of problem_list_read
//
// Like the logger, the list belongs to the process, so that every layer can report to it. Any thread may call
// these functions. They never wait for I/O.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// The columns are the identifier, the name in the API and in metrics, and the summary. A summary may be shown
// to unauthenticated clients, so it has no names, paths or figures. The most urgent problems come first.
#define LISTED_PROBLEMS(X)                                                                                   \
    X(QUORUM, "quorum", "the cluster has no quorum")                                                         \
    X(WRITES, "writes", "the server cannot store changes")                                                   \
    X(WORKER, "worker", "a worker thread does not respond")                                                  \
    X(DAMAGE, "damage", "the database is damaged")                                                           \
    X(MESSAGES, "messages", "new room messages are refused for lack of space")                               \
    X(CONNECTIONS, "connections", "the server has reached its connection limit")                             \
    X(CLUSTER, "cluster", "a node of the cluster needs attention")                                           \
    X(OFFLINE, "offline", "a node of the cluster is offline")                                                \
    X(PARENT, "parent", "this federated server has no link to its parent")                                   \
    X(SLOW_DISK, "slow_disk", "the disk of a node is too slow for a cluster")                                \
    X(CERTIFICATE, "certificate", "the TLS certificate needs attention")                                     \
    X(PROVIDER, "provider", "users cannot sign in through the provider")                                     \
    X(UPLOADS, "uploads", "the server cannot store uploaded files")                                          \
    X(FILES_MISSING, "files_missing", "uploaded files are missing or damaged")                               \
    X(DISK, "disk", "disk space is low")                                                                     \
    X(EVICTION, "eviction", "old messages are being deleted because the history is full")                    \
    X(QUOTA, "quota", "an account is at or near its quota of stored messages")                               \
    X(HISTORY, "history", "the message history is near its size limit")                                      \
    X(FILE_SPACE, "file_space", "little or no space is left for uploaded files")                             \
    X(MAIL, "mail", "the server cannot send e-mail")                                                         \
    X(MAIL_DEFERRED, "mail_deferred", "the mail server keeps deferring e-mails")                             \
    X(LOGOUT, "logout", "an application does not accept logouts")                                            \
    X(WEBHOOK_FAILING, "webhook_failing", "a webhook does not deliver its events or posts")                  \
    X(WEBHOOK_PAUSED, "webhook_paused", "an outgoing webhook was paused")                                    \
    X(PUSH, "push", "a push service does not accept notifications")                                          \
    X(CLOCK, "clock", "the system clock seems to be wrong")                                                  \
    X(CLOCK_SKEW, "clock_skew", "the clocks of the nodes differ")                                            \
    X(EXPIRY, "expiry", "the disabling of expired accounts is delayed")                                      \
    X(OTHER_PROVIDER, "other_provider", "accounts are connected to a provider that is not configured")       \
    X(GUESTS, "guests", "the limits of guests have no effect on an open server")                             \
    X(SETTINGS, "settings", "a setting has an invalid value")                                                \
    X(RELOAD, "reload", "the server rejected its changed configuration")                                     \
    X(RESTART, "restart", "changed options take effect only after a restart")                                \
    X(BACKUP, "backup", "the scheduled backup has failed, is late or lacks the files")                       \
    X(CLOSED, "closed", "the server has become private, and its accounts need a review")                     \
    X(TWO_NODES, "two_nodes", "two nodes cannot keep their quorum through every failure")                    \
    X(RECIPIENTS, "recipients", "no admin gets e-mails about problems")

enum listed_id {
#define LISTED_ENUM(id, ...) LISTED_##id,
    LISTED_PROBLEMS(LISTED_ENUM)
#undef LISTED_ENUM
        LISTED_COUNT
};

// A set of problems is a uint64_t with these bits.
#define LISTED_BIT(id) (UINT64_C(1) << (id))
// Notices are only advice to admins. They are not in `trouble` or the metrics, and cause no e-mail.
#define LISTED_NOTICES                                                                                       \
    (LISTED_BIT(LISTED_CLOSED) | LISTED_BIT(LISTED_TWO_NODES) | LISTED_BIT(LISTED_RECIPIENTS))
// These problems concern a cluster as a whole, so every node lists them.
#define LISTED_SHARED                                                                                        \
    (LISTED_BIT(LISTED_QUORUM) | LISTED_BIT(LISTED_OFFLINE) | LISTED_BIT(LISTED_EVICTION) |                  \
     LISTED_BIT(LISTED_HISTORY) | LISTED_BIT(LISTED_SETTINGS) | LISTED_BIT(LISTED_WEBHOOK_FAILING) |         \
     LISTED_BIT(LISTED_WEBHOOK_PAUSED) | LISTED_BIT(LISTED_FILE_SPACE) | LISTED_BIT(LISTED_LOGOUT) |         \
     LISTED_BIT(LISTED_QUOTA) | LISTED_BIT(LISTED_GUESTS) | LISTED_BIT(LISTED_OTHER_PROVIDER))

#define LISTED_TEXT_SIZE 640
// In a remedy, this follows each command that needs an admin's credentials.
#define LISTED_AS_ADMIN " --user ADMIN --password"

struct listed_problem {
    enum listed_id id;
    const char *name, *summary;
    char cause[LISTED_TEXT_SIZE], remedy[LISTED_TEXT_SIZE]; // only for admins and the log
    char sentence[LISTED_TEXT_SIZE]; // what `trouble` says instead of the summary, or empty
    int64_t since_ms;                // wall clock time at which the problem appeared
};

// Adds the problem, or updates its texts, which are cut to fit. Logs a warning if the problem is new or its
// remedy has changed, so figures that keep changing belong in `cause`. Never pass a secret.
void problem_list_set(enum listed_id id, const char *cause, const char *remedy);
// The same for a problem that /health/ready has always described with `sentence`.
void problem_list_set_public(enum listed_id id, const char *cause, const char *remedy, const char *sentence);
// Removes the problem. Logs that if it was listed.
void problem_list_clear(enum listed_id id);

// Copies the current problems, the most urgent first, and returns their number.
size_t problem_list_read(struct listed_problem problems[LISTED_COUNT]);
// Returns the set of current problems.
uint64_t problem_list_current(void);
bool problem_list_has(enum listed_id id);

const char *problem_list_name(enum listed_id id);
const char *problem_list_summary(enum listed_id id);
