// The e-mail about problems. See problem_mail.h for the numbered rules.
#include "http/mail/problem_mail.h"

#include "base/clock.h"
#include "http/mail/compose.h"
#include "http/mail/problem_memory.h"
#include "http/ops/site_name.h"
#include "store/directory/directory.h"
#include "wire/mime.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define SETTLE_MS      5000u  // This is longer than the reports of other nodes take to arrive.
#define OUTAGE_MS      60000u // A machine that reboots is back within this time.
#define GATHER_MS      30000u // the longest wait for other problems to settle
#define RETRY_FIRST_MS 60000u // after the mail server has rejected every copy
#define RETRY_MAX_MS   (3600u * 1000)
#define LASTS_MS       (24u * 3600 * 1000)

#define OUTAGES (LISTED_BIT(LISTED_QUORUM) | LISTED_BIT(LISTED_OFFLINE))
// By the time that an e-mail about an outage of the mail server could arrive, the outage is over.
#define NEVER_MAILED (LISTED_NOTICES | LISTED_BIT(LISTED_MAIL))

struct mailing { // the copies of one e-mail, which this module shares with the mail thread
    uint64_t problems;
    atomic_uint references;
    atomic_bool sent, failed, withdrawn;
};

struct problem_mail {
    struct mailer *mailer;
    struct store *store;
    struct problem_memory memory;
    uint64_t seen_ms[LISTED_COUNT]; // monotonic time since which each problem exists, or 0
    struct mailing *mailing;        // the e-mail of which no copy has been accepted yet, or NULL
    uint64_t retry_ms;
    unsigned pause_ms;
};

// --- choosing the problems --------------------------------------------------------------------------------

static bool is_other_node(const struct member_view *view, size_t i) {
    return (view->reached ? view->there[i] : view->answers[i]) &&
           strcmp(view->roster.members[i].id, view->self) != 0;
}

// Without quorum, the reports are outdated.
static uint64_t problems_of(const struct member_view *view, size_t i) {
    uint64_t problems = 0;
    for (enum listed_id id = 0; view->reached && id < LISTED_COUNT; id++)
        if (view->roster.members[i].problems[id] != 0) problems |= LISTED_BIT(id);
    return problems & ~LISTED_SHARED;
}

// Rule 4. Returns the set of problems for which the node `i` is a better sender than this node.
static uint64_t left_to(const struct member_view *view, size_t i, enum roster_mailer mailer, uint64_t own) {
    const struct roster_member *other = &view->roster.members[i],
                               *self = roster_find(&view->roster, view->self);
    uint64_t theirs = problems_of(view, i), ours = own & ~LISTED_SHARED;
    if (other->mail.mailer != mailer) return other->mail.mailer > mailer ? UINT64_MAX : 0;
    return (theirs & ~ours) | (self == NULL || other->rank < self->rank ? ~(theirs ^ ours) : 0);
}

// Rule 1. Returns those of the `unmailed` problems that have settled, or 0 while others are about to join them.
static uint64_t find_settled(const struct problem_mail *mail, uint64_t unmailed, uint64_t now_ms) {
    uint64_t settled = 0;
    bool overdue = mail->mailing != NULL;
    for (enum listed_id id = 0; id < LISTED_COUNT; id++) {
        uint64_t due_ms = mail->seen_ms[id] + ((OUTAGES & LISTED_BIT(id)) != 0 ? OUTAGE_MS : SETTLE_MS);
        if ((unmailed & LISTED_BIT(id)) == 0 || now_ms < due_ms) continue;
        settled |= LISTED_BIT(id);
        if (now_ms >= due_ms + GATHER_MS) overdue = true;
    }
    return overdue || (unmailed & ~settled & ~OUTAGES) == 0 ? settled : 0;
}

// --- the text ---------------------------------------------------------------------------------------------

static int add_line(struct buf *out, const char *label, const char *text) {
    return buf_append_text(out, label) || mime_append_line(out, str_of(text)) || buf_append_text(out, "\n");
}

static int add_problem(struct buf *out, enum listed_id id, const struct listed_problem *own,
                       const struct member_view *view) {
    int failed = add_line(out, "\nProblem: ", problem_list_summary(id));
    if (own != NULL)
        failed = failed || add_line(out, "Cause:   ", own->cause) || add_line(out, "Remedy:  ", own->remedy);
    else
        failed = failed ||
                 add_line(out, "Remedy:  ", "run herald status on that node for the cause and the remedy");
    for (size_t i = 0; view != NULL && (LISTED_BIT(id) & LISTED_SHARED) == 0 && i < view->roster.count; i++) {
        const struct roster_member *node = &view->roster.members[i];
        bool has_it = strcmp(node->id, view->self) == 0
                          ? own != NULL
                          : is_other_node(view, i) && (problems_of(view, i) & LISTED_BIT(id)) != 0;
        if (has_it) failed = failed || add_line(out, "Node:    ", node->name);
    }
    return failed;
}

struct letter {
    struct problem_mail *mail;
    const char *site;
    struct buf subject, body;
};

static int write_letter(struct letter *letter, uint64_t problems, const struct problem_sender *sender,
                        const struct member_view *view) {
    struct listed_problem listed[LISTED_COUNT];
    size_t count = problem_list_read(listed);
    struct buf *body = &letter->body;
    unsigned written = 0;
    int failed = add_line(body, "Hello,\n\nYour server needs attention.\n\nSite:    ", letter->site) ||
                 add_line(body, "Server:  ", sender->address[0] != '\0' ? sender->address : sender->name);
    for (enum listed_id id = 0; id < LISTED_COUNT && !failed; id++) {
        const struct listed_problem *own = NULL;
        if ((problems & LISTED_BIT(id)) == 0) continue;
        for (size_t i = 0; i < count; i++)
            if (listed[i].id == id) own = &listed[i];
        if (written++ == 0)
            failed = buf_printf(&letter->subject, "%s: %s", letter->site, problem_list_summary(id));
        failed = failed || add_problem(body, id, own, view);
    }
    if (written > 1) failed = failed || buf_printf(&letter->subject, " (and %u more)", written - 1);
    return failed ||
           buf_append_text(body, "\nThe command herald status and the Health tab show the current state.\n"
                                 "You get this e-mail because you are an admin, and only once for each "
                                 "problem.\n");
}

// --- sending ----------------------------------------------------------------------------------------------

static void release(struct mailing *mailing) {
    if (mailing != NULL && atomic_fetch_sub(&mailing->references, 1) == 1) free(mailing);
}

// Once one admin has the e-mail, the others get it too, because nothing will replace it.
static bool is_outdated(const struct outgoing_email *email) {
    const struct mailing *mailing = email->context;
    return mailing->withdrawn && !mailing->sent;
}

static void on_freed(const struct outgoing_email *email) {
    struct mailing *mailing = email->context;
    if (email->fate == EMAIL_SENT) mailing->sent = true;
    if (email->fate == EMAIL_FAILED) mailing->failed = true;
    release(mailing);
}

static bool send_copy(const struct account *admin, void *context) {
    static const struct email_tracker tracker = {.is_outdated = is_outdated, .freed = on_freed};
    struct letter *letter = context;
    struct problem_mail *mail = letter->mail;
    struct outgoing_email *email = calloc(1, sizeof *email);
    if (email == NULL) return false;
    *email = (struct outgoing_email){
        .tracker = &tracker, .context = mail->mailing, .kind = EMAIL_PROBLEM, .lasts_ms = LASTS_MS};
    mail->mailing->references++;
    (void)str_copy(str_of(admin->email), email->to, sizeof email->to);
    if (email_write(mail->mailer, email, letter->site, LANGUAGE_ENGLISH, buf_str(&letter->subject),
                    buf_str(&letter->body)) == 0)
        (void)mailer_submit(mail->mailer, email);
    else
        outgoing_email_free(email);
    return true;
}

static void begin_mailing(struct problem_mail *mail, uint64_t problems, const struct problem_sender *sender,
                          const struct member_view *view) {
    char name[SITE_NAME_MAX + 1];
    struct letter letter = {.mail = mail, .site = site_name_read(mail->store, name) ? name : "Herald"};
    if (write_letter(&letter, problems, sender, view) == 0) mail->mailing = calloc(1, sizeof *mail->mailing);
    if (mail->mailing != NULL) {
        mail->mailing->problems = problems;
        mail->mailing->references = 1;
        (void)store_verified_admins(mail->store, MAILED_ADMINS_MAX, send_copy, &letter, NULL);
    }
    buf_free(&letter.subject);
    buf_free(&letter.body);
}

// Ends the mailing once a copy was accepted or none is left. Returns the problems that it has delivered.
static uint64_t end_mailing(struct problem_mail *mail, uint64_t now_ms) {
    struct mailing *mailing = mail->mailing;
    if (mailing == NULL || (mailing->references > 1 && !mailing->sent)) return 0;
    uint64_t delivered = mailing->sent ? mailing->problems : 0;
    bool failed = delivered == 0 && mailing->failed;
    mail->pause_ms = failed ? clock_backoff(mail->pause_ms, RETRY_FIRST_MS, RETRY_MAX_MS) : 0;
    mail->retry_ms = now_ms + mail->pause_ms;
    release(mailing);
    mail->mailing = NULL;
    return delivered;
}

static bool skip_admin(const struct account *admin, void *context) {
    (void)admin, (void)context;
    return true;
}

// Rule 5.
static void check_recipients(struct store *store, bool can_send) {
    if (can_send && store_has_admin(store, NULL) == 1 &&
        store_verified_admins(store, 1, skip_admin, NULL, NULL) == 0)
        problem_list_set(
            LISTED_RECIPIENTS, "no admin has a verified e-mail address",
            "give an admin a verified address in the web UI, or run herald user modify ADMIN --email "
            "ADDRESS --email-verified yes" LISTED_AS_ADMIN);
    else
        problem_list_clear(LISTED_RECIPIENTS);
}

struct roster_mail problem_mail_run(struct problem_mail *mail, const struct problem_sender *sender,
                                    const struct member_view *view) {
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t own = problem_list_current(), present = own, mailed_elsewhere = 0, left = 0;
    enum roster_mailer mailer = !mailer_is_enabled(mail->mailer)       ? ROSTER_MAILER_OFF
                                : (own & LISTED_BIT(LISTED_MAIL)) != 0 ? ROSTER_MAILER_FAILING
                                                                       : ROSTER_MAILER_WORKING;
    uint64_t delivered = end_mailing(mail, now_ms);
    check_recipients(mail->store, mailer != ROSTER_MAILER_OFF);
    for (size_t i = 0; view != NULL && i < view->roster.count; i++) {
        if (!is_other_node(view, i)) continue;
        present |= problems_of(view, i);
        mailed_elsewhere |= view->roster.members[i].mail.mailed;
        left |= left_to(view, i, mailer, own);
    }
    for (enum listed_id id = 0; id < LISTED_COUNT; id++) {
        if ((present & LISTED_BIT(id)) == 0)
            mail->seen_ms[id] = 0;
        else if (mail->seen_ms[id] == 0)
            mail->seen_ms[id] = now_ms;
    }
    problem_memory_update(&mail->memory, present, delivered | (mailed_elsewhere & present), clock_wall_ms());
    if (mailer != ROSTER_MAILER_OFF) {
        problem_memory_save(&mail->memory);
        uint64_t due = find_settled(mail, present & ~(mail->memory.mailed | left | NEVER_MAILED), now_ms);
        if (mail->mailing != NULL)
            mail->mailing->withdrawn = due != mail->mailing->problems; // Rule 3.
        else if (due != 0 && now_ms >= mail->retry_ms)
            begin_mailing(mail, due, sender, view);
    }
    return (struct roster_mail){.mailer = mailer, .mailed = mail->memory.mailed};
}

struct problem_mail *problem_mail_open(struct mailer *mailer, struct store *store, const char *directory) {
    struct problem_mail *mail = calloc(1, sizeof *mail);
    if (mail == NULL) return NULL;
    mail->mailer = mailer;
    mail->store = store;
    problem_memory_load(&mail->memory, directory);
    return mail;
}

void problem_mail_close(struct problem_mail *mail) {
    if (mail == NULL) return;
    // The mail server may have accepted a copy since the last run.
    uint64_t delivered = end_mailing(mail, 0);
    if (delivered != 0) {
        problem_memory_update(&mail->memory, problem_list_current(), delivered, clock_wall_ms());
        problem_memory_save(&mail->memory);
    }
    release(mail->mailing);
    free(mail);
}
