// Web Push: the sender's transport for push notifications, and the test notification.
//
//   messages ──► push_select.h ──► push_queue.h ──► push_request.h ──► the push service of the device's browser
//                 after 5 s         checks again     encrypts
#pragma once

#include "notify/push_request.h"
#include "notify/sender.h"

#define PUSH_TESTS_MAX 32 // test notifications in progress on one server

struct push;
// Adds the transport to a sender that has not started. Returns NULL if out of memory.
struct push *push_open(struct sender *sender, struct err *err);
void push_close(struct push *push); // Call it after sender_close. Accepts NULL.
// Call it before sender_start, and whenever a setting changes. Any thread may call this.
void push_configure(struct push *push, const struct push_settings *settings);

// Appends the metrics in the Prometheus format. Returns -1 if out of memory. Any thread may call this.
int push_write_metrics(struct push *push, struct buf *out);

// Returns the remedy for the error in the cursor of push notifications. Any thread may call this.
const char *push_remedy(struct push *push, const char *error);

// Returns 1 if the account has a working subscription, 0 if not, and -1 on error. A subscription does not work if its
// session has expired, push_origins excludes it, its latest push failed, or its service fails for all devices.
// Only the step of a transport that was added later may call this.
int push_reaches(struct push *push, struct store *store, const struct uuid *account, struct err *err);

// Tells each device of the account that the user must sign in by `lapses_ms`. The pushes are retried like those of
// messages. Any thread of the coordinator may call this, with its own connection to the database.
void push_warn_of_lapse(struct push *push, struct store *store, const struct uuid *account,
                        int64_t lapses_ms);

// A test notification. Any node sends it at once, even before a Retry-After, and does not retry it.
struct push_test {
    // The caller sets these fields and zeroes the others. `done` is posted to `home` with the result.
    struct mail done;
    struct mailbox *home;
    void *context;
    struct push_subscription subscription;

    // The result is in post.status and `error`. With `busy`, nothing was sent because of a limit.
    struct http_post post;
    char error[320];
    bool busy;

    // These fields are private.
    struct mail start;
    struct push *push;
    struct push_request request;
    struct push_test *next;
};
// Borrows the test until `done` is delivered. Any thread may call this.
void push_send_test(struct push *push, struct push_test *test);
