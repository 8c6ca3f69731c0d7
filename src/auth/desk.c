// The desk decides logins; see desk.h. register.c decides registrations, and settle.c creates their accounts.
#include "auth/desk_private.h"

#include "auth/audit.h"
#include "auth/lock_file.h"
#include "base/log.h"
#include "base/translatable.h"
#include "cluster/log/required_factor.h"
#include "tree/lock_saving.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define WRONG   TRANSLATABLE("unknown user or wrong password") // one sentence for both
#define WAITING TRANSLATABLE("your request still awaits approval; sign in after an admin has approved it")

static void on_answer(struct mail *mail, void *context);
static void desk_go_on(struct desk *desk, const struct address *from);
static void desk_expect(struct desk *desk, uint64_t due_ms);

// --- answering ---------------------------------------------------------------------------------------------

void desk_answer(struct request *request, enum verdict verdict, const char *user, const char *info) {
    request->verdict = verdict;
    str_copy(str_of(user), request->user, sizeof request->user);
    str_copy(str_of(info), request->info, sizeof request->info);
    request->mail.deliver = on_answer;
    mailbox_post(request->home, &request->mail);
}

// On the asker's thread again.
static void on_answer(struct mail *mail, void *context) {
    (void)context; // the home's
    struct request *request = (struct request *)mail;
    request->answered(request);
}

void desk_busy(struct request *request) {
    desk_answer(request, VERDICT_BUSY, "", TRANSLATABLE("the server is overloaded; try again in a moment"));
}

static struct throttle *throttle_of(const struct request *request) {
    return request->shared_address ? request->desk->shared_throttle : request->desk->throttle;
}

static void desk_count(atomic_uint_fast64_t *counter) {
    atomic_fetch_add_explicit(counter, 1, memory_order_relaxed);
}

static void desk_refuse(struct desk *desk, struct request *request, const char *info) {
    bool is_known = request->looked_up || request->of_signup || request->of_lock;
    desk_count(&desk->failed);
    audit_from(AUDIT_login_failed, &request->from,
               (struct audit){.login = is_known ? buf_str(&request->username) : (struct str){0},
                              .details = {L_STR("reason", request->obstacle)}});
    desk_answer(request, VERDICT_WRONG, "", info);
}

// The throttle counts no failure, because a program with a stored password must not delay its user's enrolment.
static void desk_lacks_factor(struct desk *desk, struct request *request) {
    request->lacks_factor = true;
    request->obstacle = "the server requires a second factor, so the user needs an app password";
    desk_refuse(desk, request, PASSWORD_LACKS_FACTOR);
}

static void desk_login_ok(struct desk *desk, struct request *request) {
    // An app password must not reset the count of failed guesses at the real password.
    if (uuid_is_nil(&request->app_password))
        throttle_login_succeeded(throttle_of(request), address_key(&request->from), request->login.fold,
                                 loop_now(desk->loop));
    if (!request->looked_up && desk_look_up(desk, request) <= 0) { // one by a lock has just become an account
        desk_busy(request);
        return;
    }
    if (!request->opens_session && uuid_is_nil(&request->app_password) &&
        factor_is_missing(request->account.bot, 0)) {
        desk_lacks_factor(desk, request);
        return;
    }
    if (request->opens_session && desk_earns_credit(desk, &request->account))
        throttle_credit(throttle_of(request), address_key(&request->from), &request->account.uuid,
                        loop_now(desk->loop));
    if (!request->recheck) desk_count(&desk->succeeded);
    uses_note_login(desk, request);
    if (request->kind == REQUEST_LOGIN) desk->tree.follow(desk->tree.context);
    desk_answer(request, VERDICT_OK, request->account.login, "");
}

static void desk_login_failed(struct desk *desk, struct request *request) {
    throttle_login_failed(throttle_of(request), address_key(&request->from), request->login.fold,
                          buf_str(&request->secret),
                          request->looked_up ? request->account.credential_version : 0, loop_now(desk->loop));
    if (request->awaits_approval) request->obstacle = "the sign-up awaits approval";
    desk_refuse(desk, request, request->awaits_approval ? WAITING : WRONG);
}

// A request that is kept may outlive its client: as many may be as may wait to be hashed. False: answered.
static bool desk_may_keep(struct desk *desk, struct request *request) {
    if (desk->held_count >= desk->settings.hash_queue) {
        desk_busy(request);
        return false;
    }
    desk->held_count++;
    return true;
}

// --- LOGIN -------------------------------------------------------------------------------------------------

static void desk_login_account(struct desk *desk, struct request *request);
static void desk_login_now(struct desk *desk, struct request *request);

struct catching_up {
    struct proposal proposal; // without a change
    struct request *request;
};

// Has it changed since it was found wrong? Then the secret is looked at again.
static void on_caught_up(struct proposal *proposal, void *context) {
    (void)context; // the mailbox's
    struct catching_up *catching_up = (struct catching_up *)proposal;
    struct request *request = catching_up->request;
    struct desk *desk = request->desk;
    struct account before = request->account;
    bool known = request->looked_up, barred = request->barred;
    free(catching_up);
    desk->catching_up--;
    request->certain = true;
    desk_resolve(desk, request);
    bool changed = desk_look_up(desk, request) > 0 &&
                   (!known || memcmp(&before.uuid, &request->account.uuid, sizeof before.uuid) != 0 ||
                    before.credential_version != request->account.credential_version ||
                    barred != request->barred || !uuid_is_nil(&request->app_password));
    if (changed && !desk->stopping)
        desk_login_account(desk, request);
    else
        desk_login_failed(desk, request);
}

// The account, or its secret, may have been acknowledged by another member a moment ago: first this one takes all that was.
// Also when there is no such account, or the time would tell. False: there is no other one.
static bool desk_catch_up(struct desk *desk, struct request *request) {
    struct proposer *proposer = desk->proposer;
    if (request->certain || desk->stopping || proposer_revision(proposer, NULL) == 0) return false;
    struct catching_up *catching_up = calloc(1, sizeof *catching_up);
    if (catching_up == NULL) return false;
    *catching_up =
        (struct catching_up){.proposal = {.home = desk->mailbox, .done = on_caught_up}, .request = request};
    desk->catching_up++;
    propose(proposer, &catching_up->proposal);
    return true;
}

static void desk_verified(struct desk *desk, struct request *request) {
    struct address from = request->from;
    desk->jobs--;
    throttle_login_end(throttle_of(request), address_key(&from), request->login.fold);
    if (!request->worked || (request->of_lock && desk->stopping)) {
        desk_busy(request); // the pool is closing, or memory is out, or too many wait to be told
    } else if (!request->verified) {
        if (!desk_catch_up(desk, request)) desk_login_failed(desk, request);
    } else if (request->of_lock) {
        struct lock *lock = lock_save_find_reloaded(desk, request); // It may have ended meanwhile.
        if (lock != NULL) locks_confirm(&desk->tree.node->locks, lock, buf_str(&request->secret));
        desk_login_now(desk, request);
    } else {
        verified_add(desk->verified, &request->account.uuid, request->account.credential_version,
                     buf_str(&request->secret), loop_now(desk->loop));
        verify_renew(desk, request);
        desk_login_ok(desk, request);
    }
    desk_go_on(desk, &from);
}

static void verify_done(struct mail *mail, void *context) {
    (void)context; // the mailbox's
    struct request *request = job_request((struct job *)mail);
    struct desk *desk = request->desk;
    uint64_t rest_ms = request->worked && !request->verified ? verify_rest(desk, request) : 0;
    if (rest_ms > 0 && !desk->stopping) {
        if (desk->held_count < desk->settings.hash_queue) {
            desk->held_count++;
            request->due_ms = loop_now(desk->loop) + rest_ms;
            DL_APPEND(desk->resting, request);
            desk_expect(desk, request->due_ms);
            return;
        }
        request->worked = false; // to say "wrong" now would tell more than that
    }
    desk_verified(desk, request);
}

static void desk_verify(struct desk *desk, struct request *request) {
    struct address_key from = address_key(&request->from);
    if (throttle_login_room(throttle_of(request), from, request->login.fold) != THROTTLE_ROOM) {
        if (desk_may_keep(desk, request)) DL_APPEND(desk->queued, request);
        return;
    }
    request->job = (struct job){.home = desk->mailbox, .work = verify_work, .mail.deliver = verify_done};
    if (!pool_submit(desk->pool, &request->job)) {
        desk_busy(request);
        return;
    }
    throttle_login_begin(throttle_of(request), from, request->login.fold, loop_now(desk->loop));
    desk->jobs++;
}

// By the secret of whoever has the name.
static void desk_login_account(struct desk *desk, struct request *request) {
    int found = desk_look_up(desk, request);
    if (found < 0) {
        desk_answer(request, VERDICT_BUSY, "", "the server cannot read its database; try again later");
        return;
    }
    if (!uuid_is_nil(&request->app_password)) {
        desk_login_ok(desk, request);
        return;
    }
    if (found == 0 || request->barred || request->credential.hash[0] == '\0') {
        // The same work as for a wrong secret: the time does not tell which names exist.
        str_copy(str_of(secret_hash_of_nobody()), request->credential.hash, sizeof request->credential.hash);
    } else if (verified_has(desk->verified, &request->account.uuid, request->account.credential_version,
                            buf_str(&request->secret), loop_now(desk->loop))) {
        desk_login_ok(desk, request);
        return;
    }
    desk_look_up_signup(desk, request);
    const struct lock *lock =
        found == 0 && !request->of_signup ? lock_save_find_reloaded(desk, request) : NULL;
    request->of_lock = lock != NULL;
    if (lock != NULL) {
        request->credential.key = lock->account.key;
        memcpy(request->credential.hash, lock->account.hash, sizeof request->credential.hash);
    }
    desk_verify(desk, request);
}

// It is let in when the lock has become an account.
static void desk_await(struct lock *lock, struct request *login) {
    struct request *waiting = lock->waiting;
    DL_APPEND(waiting, login);
    lock->waiting = waiting;
}

static void desk_login_now(struct desk *desk, struct request *request) {
    struct lock *lock;
    if (!desk_admits_locks(desk, request)) {
        desk_login_account(desk, request);
        return;
    }
    switch (locks_login(&desk->tree.node->locks, request->login.fold, buf_str(&request->secret), &lock)) {
    case LOCK_LOGIN_UNKNOWN: desk_login_account(desk, request); break;
    case LOCK_LOGIN_WAIT: desk_await(lock, request); break;
    case LOCK_LOGIN_FIRST:
        desk_await(lock, request);
        settle_start(desk, lock, &request->from, false);
        break;
    }
}

static void desk_hold(struct desk *desk, struct request *request, uint64_t delay_ms) {
    if (!desk_may_keep(desk, request)) return;
    request->due_ms = loop_now(desk->loop) + delay_ms;
    DL_APPEND(desk->held, request);
    desk_expect(desk, request->due_ms);
}

static void desk_wait(struct request *request, uint64_t wait_ms) {
    request->wait_ms = wait_ms;
    desk_answer(request, VERDICT_WAIT, "", "");
}

static void desk_login(struct desk *desk, struct request *request) {
    if (desk->stopping) {
        desk_busy(request);
        return;
    }
    desk_resolve(desk, request);
    uint64_t delay = throttle_login_delay(throttle_of(request), address_key(&request->from),
                                          request->login.fold, loop_now(desk->loop));
    if (delay > 0 && desk_has_app_password(desk, request)) { // It cannot be guessed, so it need not wait.
        desk_login_ok(desk, request);
        return;
    }
    if (delay > 0) desk_count(&desk->delayed);
    if (delay > 0 && request->kind == REQUEST_VERIFY)
        desk_wait(request, delay);
    else if (delay > 0)
        desk_hold(desk, request, delay);
    else
        desk_login_now(desk, request);
}

// One of that address has been decided: those that waited for it begin anew, in their order, as far as there
// is room. (Now they may have to wait for a time, or the secret is known to be right.)
static void desk_go_on(struct desk *desk, const struct address *from) {
    struct address_key key = address_key(from);
    struct request *request, *next;
    DL_FOREACH_SAFE(desk->queued, request, next) {
        struct address_key its = address_key(&request->from);
        if (memcmp(&its, &key, sizeof key) != 0) continue;
        enum throttle_room room = throttle_login_room(throttle_of(request), key, request->login.fold);
        if (room == THROTTLE_ADDRESS_FULL) return;
        if (room == THROTTLE_PAIR_FULL) continue;
        DL_DELETE(desk->queued, request);
        desk->held_count--;
        desk_login(desk, request);
    }
}

static void desk_allowance(struct desk *desk, struct request *request) {
    uint64_t wait_ms = throttle_register(desk->throttle, address_key(&request->from), loop_now(desk->loop));
    if (wait_ms > 0)
        desk_wait(request, wait_ms);
    else
        desk_answer(request, VERDICT_OK, "", "");
}

// --- settled locks -----------------------------------------------------------------------------------------

static void desk_answer_waiting(struct desk *desk, struct request *waiting, enum outcome result) {
    struct request *request, *next;
    DL_FOREACH_SAFE(waiting, request, next) {
        DL_DELETE(waiting, request);
        if (result == OUTCOME_DONE)
            desk_login_ok(desk, request);
        else if (result == OUTCOME_TAKEN || result == OUTCOME_FORBIDDEN)
            desk_login_account(desk, request); // somebody else's
        else
            desk_busy(request);
    }
}

static void desk_settled(struct desk *desk, struct lock *lock, enum outcome result) {
    struct locks *locks = &desk->tree.node->locks;
    struct request *ours = lock->ours ? lock->request : NULL;
    struct request *waiting = lock->waiting;
    lock->waiting = NULL;
    desk->tree.follow(desk->tree.context);
    lock->denied |= result == OUTCOME_FORBIDDEN; // This releases the login's reservation.
    // The other servers must learn that our registration has failed. Their locks stay until the account is surely stored.
    bool is_refused = lock->ours && result == OUTCOME_FORBIDDEN,
         is_unsure = !lock->ours && result == OUTCOME_UNKNOWN;
    if (result == OUTCOME_FAILED || is_refused || is_unsure)
        locks_unsettled(locks, lock, loop_now(desk->loop));
    else
        locks_settled(locks, lock);
    desk_answer_waiting(desk, waiting, result);
    if (ours != NULL) desk_register_done(desk, ours, result);
}

// --- the owner's events ------------------------------------------------------------------------------------

static void desk_take(struct mail *mail, void *context) {
    (void)context; // the mailbox's
    struct request *request = (struct request *)mail;
    struct desk *desk = request->desk;
    if (desk->stopping) {
        desk_busy(request);
        return;
    }
    switch (request->kind) {
    case REQUEST_LOGIN:
    case REQUEST_VERIFY: desk_login(desk, request); break;
    case REQUEST_REGISTER: desk_register(desk, request); break;
    case REQUEST_ALLOWANCE: desk_allowance(desk, request); break;
    }
}

void desk_ask(struct desk *desk, struct request *request, struct mailbox *home,
              void (*answered)(struct request *request), void *asker) {
    request->desk = desk;
    request->home = home;
    request->answered = answered;
    request->asker = asker;
    request->mail.deliver = desk_take;
    mailbox_post(desk->mailbox, &request->mail);
}

bool desk_hash(struct desk *desk, struct job *job) {
    return pool_submit(desk->pool, job);
}

struct store *desk_store(struct desk *desk) {
    return desk->store;
}

void desk_gauges(const struct desk *desk, struct desk_gauges *gauges) {
    *gauges = (struct desk_gauges){.succeeded = desk->succeeded,
                                   .failed = desk->failed,
                                   .delayed = desk->delayed,
                                   .hash_waiting = pool_waiting(desk->pool)};
}

// --- who is held back --------------------------------------------------------------------------------------

static void desk_expect(struct desk *desk, uint64_t due_ms) {
    uint64_t now = loop_now(desk->loop);
    if (due_ms >= desk->wakes_ms) return;
    desk->wakes_ms = due_ms;
    timer_start(desk->timer, due_ms > now ? due_ms - now : 0, 0);
}

static void desk_let_go(struct desk *desk) {
    struct request *request, *next;
    uint64_t now_ms = loop_now(desk->loop);
    DL_FOREACH_SAFE(desk->resting, request, next) {
        if (request->due_ms > now_ms && !desk->stopping) continue;
        DL_DELETE(desk->resting, request);
        desk->held_count--;
        desk_verified(desk, request);
    }
    DL_FOREACH_SAFE(desk->held, request, next) {
        if (request->due_ms > now_ms && !desk->stopping) continue;
        DL_DELETE(desk->held, request);
        desk->held_count--;
        desk_login(desk, request); // asked again: others may have failed meanwhile
    }
}

static void on_timer(void *context) {
    struct desk *desk = context;
    struct request *request;
    desk_let_go(desk);
    desk->wakes_ms = UINT64_MAX;
    DL_FOREACH(desk->held, request) desk_expect(desk, request->due_ms);
    DL_FOREACH(desk->resting, request) desk_expect(desk, request->due_ms);
}

void desk_turn(struct desk *desk, uint64_t now_ms) {
    // A lock must not settle while its password is being hashed, or while a denial of it is being checked.
    if (!desk->stopping && desk->lock_jobs == 0) settle_ripe(desk, now_ms);
    lock_save_turn(desk);
}

// --- life --------------------------------------------------------------------------------------------------

static void set_limits(struct desk *desk) {
    const struct desk_settings *settings = &desk->settings;
    const struct throttle_limits limits = {.free_failures = settings->login_failures,
                                           .delay_ms = settings->login_delay_ms,
                                           .delay_max_ms = settings->login_delay_max_ms,
                                           .registers_per_minute = settings->registers_per_minute};
    throttle_set_limits(desk->throttle, &limits);
    throttle_set_limits(desk->shared_throttle, &limits);
    verified_set_keep(desk->verified, settings->verified_ms);
}

void desk_reload(struct desk *desk, const struct desk_settings *settings) {
    struct desk_settings fixed = desk->settings;
    desk->settings = *settings;
    desk->settings.hash_threads = fixed.hash_threads;
    desk->settings.hash_queue = fixed.hash_queue;
    desk->settings.verified_entries = fixed.verified_entries;
    set_limits(desk);
}

void desk_join(struct desk *desk, const struct desk_tree *tree) {
    desk->tree = *tree;
    lock_save_start(desk);
}

void desk_stop(struct desk *desk) {
    desk->stopping = true;
    desk->stopped_ms = loop_now(desk->loop);
    desk_let_go(desk);
}

bool desk_idle(const struct desk *desk) {
    return desk->jobs == 0 && desk->settling == 0 && desk->registering == 0 && desk->renewing == 0 &&
           desk->reserving == 0 && desk->catching_up == 0;
}

static int start(struct desk *desk, const char *directory, struct err *err) {
    const struct desk_settings *settings = &desk->settings;
    desk->throttle = throttle_open(&(struct throttle_limits){0});
    desk->shared_throttle = throttle_open(&(struct throttle_limits){0});
    desk->verified = verified_open(settings->verified_entries, settings->verified_ms);
    desk->lock_file = lock_file_open(directory, desk->loop, desk->mailbox);
    if (desk->throttle == NULL || desk->shared_throttle == NULL || desk->verified == NULL ||
        desk->lock_file == NULL)
        return err_set(err, ERR_MEMORY, "out of memory");
    throttle_ignore_addresses(desk->shared_throttle);
    set_limits(desk);
    desk->timer = timer_open(desk->loop, on_timer, desk, err);
    if (desk->timer != NULL) desk->store = store_open_reader(directory, err);
    if (desk->store != NULL)
        desk->pool = pool_open("hash", settings->hash_threads, settings->hash_queue, err);
    return desk->pool != NULL ? uses_open(desk, err) : -1;
}

struct desk *desk_open(struct loop *loop, struct mailbox *mailbox, struct proposer *proposer,
                       const char *directory, const struct desk_settings *settings, struct err *err) {
    struct desk *desk = calloc(1, sizeof *desk);
    if (desk == NULL) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    desk->loop = loop;
    desk->mailbox = mailbox;
    desk->proposer = proposer;
    desk->settings = *settings;
    desk->settled = desk_settled;
    desk->wakes_ms = UINT64_MAX;
    if (start(desk, directory, err) == 0) return desk;
    desk_close(desk);
    return NULL;
}

void desk_end(struct desk *desk) {
    if (desk == NULL || desk->ended) return;
    desk_stop(desk);
    desk->ended = true;
    pool_close(desk->pool); // jobs come back unworked
    desk->pool = NULL;
    lock_save_end(desk);
}

void desk_close(struct desk *desk) {
    if (desk == NULL) return;
    pool_close(desk->pool);
    lock_file_close(desk->lock_file);
    uses_close(desk);
    store_close(desk->store);
    timer_close(desk->timer);
    throttle_close(desk->throttle);
    throttle_close(desk->shared_throttle);
    verified_close(desk->verified);
    free(desk);
}
