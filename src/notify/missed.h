// The sender's transport for e-mails about missed messages.
//
//   messages ──► missed_select.h ──► MISSED_MAIL is stored ──► mailer.h
//                 after 15 min   └─► MISSED_DROP, if the site is at its limit
//
// An e-mail is stored before it is queued, so a crash can lose it but never repeat it. Only a few e-mails are queued at
// a time. That limits the loss, and keeps an outage of the mail server from using up the day's limit.
#pragma once

#include "notify/mailer.h"
#include "notify/push.h"

struct missed_count {
    unsigned unread;
    bool more; // The counting has stopped at a limit.
};

struct missed_letter {
    const char *address;     // the URL of the web UI
    const struct uuid *room; // the room of the missed message, or NULL if the link must not identify it
    uint64_t reply;          // the missed message, if it is in a thread that the user does not follow, or 0
    bool is_followed;        // The missed message is only in a thread that the user follows.
    struct account account;
    struct uuid token;
    struct missed_count direct, rooms; // messages
    struct missed_count threads;       // followed threads with unread replies
    bool is_last;                      // No further e-mail follows unless the user visits the chat.
};
// Writes email->message. Returns -1 if the address is unsafe or memory runs out.
typedef int missed_writer(struct mailer *mailer, struct store *store, const struct missed_letter *letter,
                          struct outgoing_email *email);

struct missed;
// Adds the transport to a sender that has not started, after that of `push`. Returns NULL if out of memory.
struct missed *missed_open(const char *directory, struct sender *sender, struct proposer *proposer,
                           struct push *push, struct mailer *mailer, missed_writer *write, struct err *err);
void missed_stop(struct missed *missed);  // Call it between mailer_stop and proposer_close. Accepts NULL.
void missed_close(struct missed *missed); // Call it after sender_close and missed_stop. Accepts NULL.

// --- on any thread -------------------------------------------------------------------------------------------

// Sets the URL of the web UI, which is empty if there is none.
void missed_configure(struct missed *missed, const char *address);

struct missed_obstacle {
    const char *cause, *remedy;
};
// Returns why this node cannot send such e-mails even if the setting is above 0, or NULL.
const struct missed_obstacle *missed_find_obstacle(struct missed *missed);
// Appends the metrics in the Prometheus format, if the setting is above 0. Returns -1 if out of memory.
int missed_write_metrics(struct store *store, struct buf *out);
