// Sends e-mail from a bounded queue in memory, on one thread, so that no event loop waits for the mail server.
//
//   mailer_submit ──► queue ──► mail thread ──► smtp_send ──► sent, rejected, or back into the queue
//
// While the mail server is unavailable, the whole queue pauses for a growing time. An e-mail that fails after
// RCPT also waits on its own, so that the others get their turn. E-mails that are still queued at shutdown are lost,
// unless a tracker has a record of them (http/mail/invitations.h).
#pragma once

#include "base/buf.h"
#include "net/loop.h"
#include "net/smtp.h"
#include "wire/email.h"

#define MAILER_QUEUE_MAX     10000u
#define MAILER_QUEUE_RESERVE 1000u // places that mailer_has_room keeps free for password resets and notices

// In the order of urgency. A user who waits for a reset link does not queue behind a group's invitations.
enum email_kind {
    EMAIL_TEST,
    EMAIL_RESET,
    EMAIL_NOTICE,
    EMAIL_PROBLEM,
    EMAIL_SIGNUPS,
    EMAIL_VERIFICATION,
    EMAIL_LAPSE,
    EMAIL_INVITATION,
    EMAIL_MISSED // Its failures pause only the e-mails of this kind.
};

// An e-mail stays EMAIL_UNSENT if it is outdated or the server stops. Its creator may withdraw it before submitting it.
enum email_fate { EMAIL_UNSENT, EMAIL_SENT, EMAIL_FAILED, EMAIL_WITHDRAWN };

struct outgoing_email;
struct email_tracker {
    // The mail thread calls it before each attempt, and frees an outdated e-mail instead of sending it.
    bool (*is_outdated)(const struct outgoing_email *email);
    // outgoing_email_free calls it on any thread. It must not call the mailer.
    void (*freed)(const struct outgoing_email *email);
};

struct outgoing_email {
    // An e-mail with a `home` is tried once, even while the queue pauses. The mailer then posts `done` there
    // instead of freeing the e-mail.
    struct mail done;
    struct mailbox *home;
    const struct email_tracker *tracker; // may be NULL
    void *context;
    enum email_fate fate;
    char error[SMTP_ERROR_SIZE]; // the result of the latest attempt; empty after success

    enum email_kind kind;
    char to[CHANGE_EMAIL_MAX + 1];
    struct buf message; // It contains a secret link.
    uint32_t lasts_ms;  // The mailer gives up after this time.

    // Private to the mailer.
    uint64_t due_ms, expires_ms;
    unsigned pause_ms;
    struct outgoing_email *prev, *next;
};

void outgoing_email_free(struct outgoing_email *email); // Wipes the message. Accepts NULL.
const char *email_kind_name(enum email_kind kind);

struct mailer_status {
    bool enabled;
    char server[sizeof((struct smtp_settings *)0)->url], from[CHANGE_EMAIL_MAX + 1];
    unsigned queued;                // including the e-mail that is being sent
    uint64_t sent, failed;          // An e-mail counts as failed when the mailer gives up on it.
    char trouble[SMTP_ERROR_SIZE];  // why the mail server was unavailable at the latest attempt, or empty
    char deferral[SMTP_ERROR_SIZE]; // the latest deferral while its e-mail is queued, or empty
    struct {
        int64_t at_ms; // 0 if no e-mail has failed
        char to[CHANGE_EMAIL_MAX + 1], error[SMTP_ERROR_SIZE];
    } last_failure;
};

// --- on the main thread -----------------------------------------------------------------------------------
struct mailer;
struct mailer *mailer_open(struct err *err); // Mail is off until mailer_configure.
// Applies new settings and retries the queue with them. Starts the thread when mail is first turned on, and
// returns -1 if that fails.
int mailer_configure(struct mailer *mailer, const struct smtp_settings *settings, struct err *err);
// Aborts the current attempt and makes the thread drop the queue. It does not wait.
void mailer_cancel(struct mailer *mailer);
// Cancels, and joins the thread. The mailboxes of submitted e-mails must still be open. Accepts NULL.
void mailer_stop(struct mailer *mailer);
void mailer_close(struct mailer *mailer); // Call it after mailer_stop. Accepts NULL.

// --- on any thread ----------------------------------------------------------------------------------------
void mailer_status(struct mailer *mailer, struct mailer_status *status);
bool mailer_is_enabled(struct mailer *mailer);
bool mailer_has_room(struct mailer *mailer);
// Takes ownership of the e-mail in every case. If the queue is full or the mailer is stopping, it logs the
// failure, frees the e-mail without posting `done`, and returns false.
bool mailer_submit(struct mailer *mailer, struct outgoing_email *email);
int mailer_write_metrics(struct mailer *mailer, struct buf *out); // Returns -1 when out of memory.
