// Follows each invitation until it is sent. See invitations.h.
#include "http/mail/invitations.h"

#include "auth/audit.h"
#include "auth/signed_in.h"
#include "base/clock.h"
#include "http/mail/compose.h"
#include "http/mail/invitation_file.h"
#include "http/mail/mail_routes.h"
#include "http/server_private.h"
#include "http/signin/local_token.h"

#include <stdlib.h>

#define ROUND_RECORDS 64u      // records that the worker reviews in one iteration of its event loop
#define RETRY_MS      2000u    // the pause after a round in which a read or write failed
#define REVIEW_MS     3600000u // how often the worker checks whether a failure still matters
#define CANCELLED                                                                                            \
    "the link ended before it was sent, for example because the address changed, the admin who sent it "     \
    "lost access, or a backup was restored"

struct invitations {
    struct invitation_file *file;
    struct http_worker *worker;
    struct wake *wake;    // NULL after invitations_stop
    struct store *reader; // Only the mail thread uses it.

    // Only the worker uses the remaining fields.
    struct timer *timer;
    struct proposal barrier;
    unsigned proposals; // of the current round, without an answer
    uint64_t resume_ms;
};

// --- what the database says about an invitation -----------------------------------------------------------

struct standing {
    const struct invitation *invitation;
    struct account account;
    struct stored_session link;
    bool valid;            // `link` is the invitation's link, and it works.
    bool replaced;         // An admin has created another link.
    bool obsolete;         // The user no longer needs this invitation, so its failure is of no interest.
    int64_t reset_left_ms; // how long the user's "forgot password" link still works, or 0
};

static bool is_admins_link(const struct stored_session *session) {
    return session->kind == SESSION_LINK && strcmp(session->client, LINK_BY_MAIL) != 0 &&
           clock_wall_ms() - session->made_ms < session->lasts_ms;
}

static bool note_link(const struct stored_session *session, void *context) {
    struct standing *standing = context;
    if (session->kind == SESSION_LINK && strcmp(session->client, LINK_BY_MAIL) == 0) {
        int64_t left_ms = session->made_ms + session->lasts_ms - clock_wall_ms();
        if (left_ms > standing->reset_left_ms) standing->reset_left_ms = left_ms;
    }
    if (!is_admins_link(session)) return true;
    if (uuid_equal(&session->id, &standing->invitation->link) ||
        uuid_equal(&session->id, &standing->invitation->previous)) {
        standing->link = *session;
        standing->valid = true;
    } else {
        standing->replaced = true;
    }
    return true;
}

static int look_up(struct store *store, const struct invitation *invitation, struct standing *standing,
                   struct err *err) {
    *standing = (struct standing){.invitation = invitation};
    int found = store_find_uuid(store, &invitation->account, &standing->account, NULL, err);
    if (found < 0 || store_sessions(store, &invitation->account, note_link, standing, err) < 0) return -1;
    standing->valid &= found == 1;
    standing->obsolete =
        !standing->valid && (found == 0 || standing->account.disabled || standing->replaced ||
                             standing->account.credential_version != invitation->credential_version ||
                             clock_wall_ms() - invitation->requested_ms > SIGNED_IN_LINK_MS);
    return 0;
}

static bool find_admins_link(const struct stored_session *session, void *context) {
    bool *found = context;
    *found = is_admins_link(session);
    return !*found;
}

int invitation_exists(struct store *store, const struct uuid *account, struct err *err) {
    bool found = false;
    return store_sessions(store, account, find_admins_link, &found, err) < 0 ? -1 : found;
}

int invitations_list(struct invitations *invitations, struct store *store, uint64_t *cursor, unsigned limit,
                     void (*each)(const struct unsent_invitation *unsent, void *context), void *context,
                     struct err *err) {
    struct invitation invitation;
    struct standing standing;
    for (; invitation_file_next(invitations->file, *cursor, &invitation); *cursor = invitation.slot + 1) {
        if (limit-- == 0) return 1;
        if (look_up(store, &invitation, &standing, err) != 0) return -1;
        // A failure is listed only once its link has ended, so that invitation_exists agrees with the list.
        const char *error = standing.valid                ? NULL
                            : invitation.error[0] != '\0' ? invitation.error
                                                          : CANCELLED;
        if (!standing.obsolete && !invitation.proposing)
            each(&(struct unsent_invitation){&standing.account, invitation.requested_ms, error}, context);
    }
    return 0;
}

// --- an invitation's e-mail -------------------------------------------------------------------------------

struct tracked { // the context of the e-mail, which holds the claim on the record
    struct invitations *invitations;
    struct invitation invitation;
    char login[LOGIN_MAX_BYTES + 1]; // as the e-mail states it
};

static bool is_outdated(const struct outgoing_email *email) {
    const struct tracked *tracked = email->context;
    struct invitations *invitations = tracked->invitations;
    struct standing standing;
    if (invitations->reader == NULL)
        invitations->reader = store_open_reader(invitations->worker->server->on.directory, NULL);
    // If the database cannot be read, the e-mail is sent. At worst, its link does not work.
    return invitations->reader != NULL &&
           look_up(invitations->reader, &tracked->invitation, &standing, NULL) == 0 &&
           (!standing.valid || strcmp(standing.account.login, tracked->login) != 0);
}

static void on_freed(const struct outgoing_email *email) {
    struct tracked *tracked = email->context;
    struct invitations *invitations = tracked->invitations;
    if (email->fate == EMAIL_FAILED) {
        invitation_set_error(&tracked->invitation, email->error);
        (void)invitation_file_update(invitations->file, &tracked->invitation);
    }
    if (email->fate == EMAIL_SENT || email->fate == EMAIL_WITHDRAWN) {
        invitation_file_remove(invitations->file, tracked->invitation.slot);
    } else {
        invitation_file_release(invitations->file, tracked->invitation.slot, 0);
        if (invitations->wake != NULL) wake_send(invitations->wake);
    }
    free(tracked);
}

// Passes the claim on the record to the e-mail. Returns false when out of memory.
static bool attach(struct invitations *invitations, struct outgoing_email *email,
                   const struct invitation *invitation, const struct account *account) {
    static const struct email_tracker tracker = {.is_outdated = is_outdated, .freed = on_freed};
    struct tracked *tracked = malloc(sizeof *tracked);
    if (tracked == NULL) return false;
    *tracked = (struct tracked){.invitations = invitations, .invitation = *invitation};
    str_copy(str_of(account->login), tracked->login, sizeof tracked->login);
    email->tracker = &tracker;
    email->context = tracked;
    return true;
}

int invitations_track(struct invitations *invitations, struct outgoing_email *email,
                      const struct account *account, const struct uuid *link, struct err *err) {
    struct invitation invitation = {.account = account->uuid,
                                    .link = *link,
                                    .proposing = true,
                                    .requested_ms = clock_wall_ms(),
                                    .credential_version = account->credential_version};
    if (invitation_file_add(invitations->file, &invitation, err) != 0) return -1;
    if (attach(invitations, email, &invitation, account)) return 0;
    invitation_file_remove(invitations->file, invitation.slot);
    return err_set(err, ERR_MEMORY, "out of memory");
}

void invitations_confirm(struct outgoing_email *email) {
    struct tracked *tracked = email->context;
    if (email->tracker == NULL) return;
    tracked->invitation.proposing = false;
    (void)invitation_file_update(tracked->invitations->file, &tracked->invitation);
}

// --- replacing and ending links ---------------------------------------------------------------------------

struct link_write {
    struct proposal proposal; // Must be the first field.
    struct invitations *invitations;
    unsigned slot;
    struct outgoing_email *email; // for a new link
};

static void schedule(void *context);

static void pause_reviews(struct invitations *invitations) {
    invitations->resume_ms = clock_monotonic_ms() + RETRY_MS;
}

static void end_proposal(struct invitations *invitations) {
    invitations->proposals--;
    schedule(invitations);
}

static void log_failure(const char *to, const char *why) {
    log_warn(L_MSG("e-mail not sent"), L_STR("kind", email_kind_name(EMAIL_INVITATION)), L_STR("to", to),
             L_STR("why", why));
}

static void send_renewed(struct http_worker *worker, const struct proposal *proposal,
                         struct outgoing_email *email) {
    const struct tracked *tracked = email->context;
    enum outcome outcome = proposal->answer.outcome;
    if (outcome == OUTCOME_DONE) {
        audit_change(&proposal->change, &proposal->answer,
                     (struct audit){.login = str_of(tracked->login), .via = "mail_queue"});
        (void)mailer_submit(worker->server->mailer, email);
        return;
    }
    if (outcome != OUTCOME_FAILED && outcome != OUTCOME_UNKNOWN) {
        email->fate = EMAIL_FAILED;
        str_copy(STR(CANCELLED), email->error, sizeof email->error);
        log_failure(email->to, email->error);
    }
    outgoing_email_free(email);
}

static void on_written(struct proposal *proposal, void *context) {
    struct link_write *write = (struct link_write *)proposal;
    struct invitations *invitations = write->invitations;
    if (proposal->answer.outcome != OUTCOME_DONE) pause_reviews(invitations);
    if (write->email != NULL)
        send_renewed(context, proposal, write->email);
    else
        invitation_file_release(invitations->file, write->slot, 0);
    free(write);
    end_proposal(invitations);
}

// Lets the admin or token that created the old link create the new link. The database refuses the change if that
// issuer has lost access or the old link has ended in the meantime. While a cluster omits the flag `strict`, an admin's
// password change ends no link, and so it does not stop the renewal either.
static int inherit_issuer(struct store *store, const struct stored_session *old, struct change *change) {
    struct uuid issuer = {0};
    struct account admin;
    (void)uuid_parse(str_of(old->client), &issuer);
    int found = store_find_uuid(store, &issuer, &admin, NULL, NULL);
    if (found == 1) {
        change->person = issuer;
        change->person_credential = admin.credential_version;
    } else {
        change->admin = issuer;
        change->machine = strcmp(old->client, LINK_BY_LOCAL_TOKEN) == 0;
    }
    change->link = old->id;
    str_copy(str_of(old->client), change->label, sizeof change->label);
    return found < 0 ? -1 : 0;
}

// Fills in the write that replaces the link, and composes its e-mail. Returns false after a failure.
static bool prepare_renewal(struct link_write *write, struct invitation *invitation,
                            const struct standing *standing) {
    struct invitations *invitations = write->invitations;
    struct http_worker *worker = invitations->worker;
    struct change *change = &write->proposal.change;
    char token[TOKEN_TEXT_SIZE];
    if (!mailer_has_room(worker->server->mailer) ||
        inherit_issuer(worker_store(worker), &standing->link, change) != 0)
        return false;
    link_make(change, &invitation->account, token);
    mail_address_link(change, &standing->account);
    invitation->previous = standing->link.id;
    invitation->link = change->uuid;
    write->email = email_compose(worker, EMAIL_INVITATION, &standing->account, token);
    secret_wipe(token, sizeof token);
    if (write->email == NULL) return false;
    int64_t waited_ms = clock_wall_ms() - invitation->requested_ms;
    if (waited_ms > 0)
        write->email->lasts_ms =
            waited_ms < INVITATION_RETRY_MS ? INVITATION_RETRY_MS - (uint32_t)waited_ms : 0;
    return invitation_file_update(invitations->file, invitation) == 0 &&
           attach(invitations, write->email, invitation, &standing->account);
}

// Replaces the valid link of a waiting invitation, or ends that of a failed invitation. Returns false after a failure,
// and the caller then keeps its claim.
static bool write_link(struct invitations *invitations, struct invitation *invitation,
                       const struct standing *standing) {
    struct link_write *write = calloc(1, sizeof *write);
    if (write == NULL) return false;
    struct proposal *proposal = &write->proposal;
    write->invitations = invitations;
    write->slot = invitation->slot;
    if (invitation->error[0] != '\0') {
        proposal->change.kind = CHANGE_SESSION_END;
        proposal->change.uuid = standing->link.id;
    } else if (!prepare_renewal(write, invitation, standing)) {
        outgoing_email_free(write->email);
        free(write);
        return false;
    }
    proposal->change.at_ms = clock_wall_ms();
    proposal->home = invitations->worker->mailbox;
    proposal->done = on_written;
    invitations->proposals++;
    propose(invitations->worker->proposer, proposal);
    return true;
}

// --- reviewing the records that have no e-mail in the queue -----------------------------------------------

// Returns why a waiting invitation cannot be sent, or NULL.
static const char *obstacle(const struct http_worker *worker, const struct standing *standing) {
    if (!standing->valid) return CANCELLED;
    if (!mailer_is_enabled(worker->server->mailer)) return "mail was turned off";
    if (worker->settings.address[0] == '\0' && worker->server->listener_url[0] == '\0')
        return "the server has no address for links; set the option address or http";
    bool late = clock_wall_ms() - standing->invitation->requested_ms >= INVITATION_RETRY_MS;
    return late ? "it waited too long in the queue" : NULL;
}

// Returns false after a failure, and the caller then keeps its claim.
static bool review(struct invitations *invitations, struct invitation *invitation) {
    struct standing standing;
    if (look_up(worker_store(invitations->worker), invitation, &standing, NULL) != 0) return false;
    if (standing.obsolete) {
        invitation_file_remove(invitations->file, invitation->slot);
        return true;
    }
    invitation->proposing = false;
    const char *error = invitation->error[0] == '\0' ? obstacle(invitations->worker, &standing) : NULL;
    if (error != NULL) {
        log_failure(standing.account.email, error);
        invitation_set_error(invitation, error);
        (void)invitation_file_update(invitations->file, invitation);
    }
    uint64_t wait_ms = REVIEW_MS;
    if (standing.valid) {
        if (invitation->error[0] != '\0' || standing.reset_left_ms == 0)
            return write_link(invitations, invitation, &standing);
        // A new link would end the user's "forgot password" link, so the renewal waits until that link expires.
        if (standing.reset_left_ms < REVIEW_MS) wait_ms = (uint64_t)standing.reset_left_ms;
        (void)invitation_file_update(invitations->file, invitation);
    }
    invitation_file_release(invitations->file, invitation->slot, clock_monotonic_ms() + wait_ms);
    return true;
}

static void on_caught_up(struct proposal *barrier, void *context) {
    struct http_worker *worker = context;
    struct invitations *invitations = worker->server->invitations;
    struct invitation invitation;
    bool working = barrier->answer.outcome == OUTCOME_DONE && !worker->draining;
    for (unsigned i = 0; working && i < ROUND_RECORDS &&
                         invitation_file_claim(invitations->file, clock_monotonic_ms(), &invitation);
         i++) {
        if (review(invitations, &invitation)) continue;
        invitation_file_release(invitations->file, invitation.slot, clock_monotonic_ms() + RETRY_MS);
    }
    if (!working) pause_reviews(invitations);
    end_proposal(invitations);
}

// Starts a round of reviews when a record is due. A round begins with a barrier, because a cluster node must know the
// changes that it has missed and the outcome of its own earlier writes.
static void schedule(void *context) {
    struct invitations *invitations = context;
    struct http_worker *worker = invitations->worker;
    if (invitations->proposals > 0 || worker->draining) return;
    uint64_t now_ms = clock_monotonic_ms(), due_ms = invitation_file_due(invitations->file);
    if (due_ms == UINT64_MAX) return;
    if (due_ms < invitations->resume_ms) due_ms = invitations->resume_ms;
    if (due_ms > now_ms) {
        timer_start(invitations->timer, due_ms - now_ms, 0);
        return;
    }
    invitations->proposals++;
    invitations->barrier = (struct proposal){.home = worker->mailbox, .done = on_caught_up};
    propose(worker->proposer, &invitations->barrier);
}

// --- opening and closing ----------------------------------------------------------------------------------

struct invitations *invitations_open(struct http_worker *worker, struct err *err) {
    struct invitations *invitations = calloc(1, sizeof *invitations);
    if (invitations == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    invitations->worker = worker;
    invitations->file = invitation_file_open(worker->server->on.directory, err);
    if (invitations->file != NULL) invitations->timer = timer_open(worker->loop, schedule, invitations, err);
    if (invitations->timer != NULL) invitations->wake = wake_open(worker->loop, schedule, invitations, err);
    if (invitations->wake != NULL) {
        wake_send(invitations->wake);
        return invitations;
    }
    invitations_stop(invitations);
    invitations_close(invitations);
    return NULL;
}

void invitations_stop(struct invitations *invitations) {
    if (invitations == NULL) return;
    timer_close(invitations->timer);
    wake_close(invitations->wake);
    store_close(invitations->reader);
    invitations->timer = NULL;
    invitations->wake = NULL;
    invitations->reader = NULL;
}

void invitations_close(struct invitations *invitations) {
    if (invitations == NULL) return;
    invitation_file_close(invitations->file);
    free(invitations);
}
