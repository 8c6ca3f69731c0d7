// Registration locks. See locks.h for the states and the rules.
// Memory may run out while a table grows: the element then has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "tree/locks.h"

#include "base/log.h"
#include "base/password.h"
#include "tree/lock_saving.h"
#include "tree/lock_seen.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

void locks_init(struct locks *locks, const struct secret_key *key, struct str own_id,
                const struct locks_ops *ops, void *context) {
    *locks = (struct locks){.key = *key, .own_id = own_id, .ops = ops, .context = context};
}

void locks_set_times(struct locks *locks, uint64_t register_timeout_ms, uint64_t window_ms) {
    locks->register_timeout_ms = register_timeout_ms;
    locks->window_ms = window_ms;
}

// --- how many are recorded for each link -------------------------------------------------------------------

#define NO_LINK 0u // for reloaded locks, which may have come through several links

struct lock_quota {
    uint32_t link;
    size_t recorded;
    UT_hash_handle hh;
};

static void quota_less(struct locks *locks, uint32_t link) {
    struct lock_quota *quota;
    HASH_FIND(hh, locks->quotas, &link, sizeof link, quota);
    if (--quota->recorded > 0) return;
    HASH_DEL(locks->quotas, quota);
    free(quota);
}

// False: the link has all it may have, or memory is out.
static bool quota_more(struct locks *locks, uint32_t link) {
    struct lock_quota *quota;
    HASH_FIND(hh, locks->quotas, &link, sizeof link, quota);
    if (quota == NULL) {
        quota = calloc(1, sizeof *quota);
        if (quota == NULL) return false;
        quota->link = link;
        HASH_ADD(hh, locks->quotas, link, sizeof quota->link, quota);
        if (quota->hh.tbl == NULL) {
            free(quota);
            return false;
        }
    }
    if (quota->recorded >= LOCKS_MAX_PER_LINK && link != NO_LINK) return false;
    quota->recorded++;
    return true;
}

// --- one lock ----------------------------------------------------------------------------------------------

struct lock *locks_find(struct locks *locks, const char *fold) {
    struct lock *lock;
    HASH_FIND_STR(locks->table, fold, lock);
    return lock;
}

static struct lock *lock_add(struct locks *locks, const struct login *login, struct str secret) {
    struct lock *lock = calloc(1, sizeof *lock);
    if (lock == NULL) return NULL;
    lock->login = *login;
    lock->account.key = locks->key;
    lock->serial = ++locks->serial;
    lock->has_secret = secret.ptr != NULL;
    if (lock->has_secret) password_digest(&locks->key, secret, &lock->digest);
    HASH_ADD_STR(locks->table, login.fold, lock);
    if (lock->hh.tbl != NULL) return lock;
    secret_wipe(&lock->digest, sizeof lock->digest);
    free(lock);
    return NULL;
}

static void lock_begin_window(struct locks *locks, struct lock *lock, uint64_t now_ms) {
    lock->state = LOCK_RECORDED;
    lock->deadline_ms = now_ms + locks->window_ms;
    DL_APPEND(locks->recorded, lock);
    if (locks->unsaved == NULL) locks->unsaved = lock;
}

// Out of the list that its state puts it in.
static void lock_unlist(struct locks *locks, struct lock *lock) {
    if (lock->state == LOCK_ASKING) DL_DELETE(locks->asking, lock);
    if (lock->state == LOCK_RECORDED) {
        if (locks->unsaved == lock) locks->unsaved = lock->next;
        DL_DELETE(locks->recorded, lock);
        quota_less(locks, lock->link);
    }
}

// Rule 9.
static bool lock_reserve(struct locks *locks, struct lock *lock) {
    return locks->ops->reserve != NULL && locks->ops->reserve(locks->context, lock);
}

static void lock_release(struct locks *locks, struct lock *lock, bool used) {
    if (lock->claim != NULL) locks->ops->release(locks->context, lock, used);
}

static void lock_drop(struct locks *locks, struct lock *lock) {
    if (lock->slot != 0) locks->saver.remove(locks->saver.context, lock);
    lock_release(locks, lock, false);
    lock_unlist(locks, lock);
    HASH_DEL(locks->table, lock);
    buf_wipe(&lock->secret);
    buf_free(&lock->username);
    free(lock->expected);
    secret_wipe(&lock->account, sizeof lock->account);
    secret_wipe(&lock->digest, sizeof lock->digest);
    free(lock);
}

static void lock_settle(struct locks *locks, struct lock *lock) {
    lock_unlist(locks, lock);
    lock->state = LOCK_SETTLING;
}

static bool lock_matches(const struct locks *locks, const struct lock *lock, struct str secret) {
    if (!lock->has_secret || secret.ptr == NULL) return false;
    struct secret_digest digest;
    password_digest(&locks->key, secret, &digest);
    bool same = secret_equal(&digest, &lock->digest, sizeof digest);
    secret_wipe(&digest, sizeof digest);
    return same;
}

void locks_fini(struct locks *locks) {
    struct lock *lock, *next;
    HASH_ITER(hh, locks->table, lock, next) {
        lock->slot = 0; // The saved copy stays for the next start.
        lock_drop(locks, lock);
    }
    lock_seen_clear(locks);
    secret_wipe(&locks->key, sizeof locks->key);
}

// --- our own REGISTER --------------------------------------------------------------------------------------

static void lock_decide(struct locks *locks, struct lock *lock, enum lock_outcome outcome) {
    if (outcome == LOCK_GRANTED) {
        lock_settle(locks, lock);
        locks->ops->decided(locks->context, lock, outcome);
        return;
    }
    // First, for who hears of the end may ask for the name at once, by another way.
    lock_release(locks, lock, false);
    locks->ops->decided(locks->context, lock, outcome);
    lock_drop(locks, lock);
}

static bool is_open(const struct lock_expected *one) {
    return !one->answered && !one->covered;
}

// Rule 2.
static bool lock_granted(const struct lock *lock) {
    for (size_t i = 0; i < lock->expected_count; i++) {
        if (is_open(&lock->expected[i]) && !lock->expected[i].excused) return false;
    }
    return true;
}

static void lock_check(struct locks *locks, struct lock *lock) {
    if (lock->state != LOCK_ASKING || !lock_granted(lock)) return;
    for (size_t i = 0; i < lock->expected_count; i++) {
        if (!is_open(&lock->expected[i])) continue;
        secret_digest2(&locks->key, str_of(lock->login.fold), buf_str(&lock->secret),
                       &locks->hasty[locks->hasty_next++ % LOCKS_MAX_HASTY]);
        break;
    }
    lock_decide(locks, lock, LOCK_GRANTED);
}

// Returns whether a recent registration of this login and secret did not wait for an excused server.
static bool was_hasty(const struct locks *locks, const char *fold, struct str secret) {
    struct secret_digest digest;
    if (secret.ptr == NULL) return false;
    secret_digest2(&locks->key, str_of(fold), secret, &digest);
    for (size_t i = 0; i < LOCKS_MAX_HASTY; i++)
        if (secret_equal(&digest, &locks->hasty[i], sizeof digest)) return true;
    return false;
}

static void lock_ask(struct locks *locks, struct lock *lock) {
    if (lock->expected_count > 0)
        locks->ops->broadcast(locks->context, COMMAND_LOCK_REQUEST, str_of(lock->login.name),
                              buf_str(&lock->secret), 0);
    lock_check(locks, lock);
}

enum locks_result locks_register(struct locks *locks, const struct login *login, struct str secret,
                                 void *request, const struct lock_expected *expected, size_t count,
                                 uint64_t now_ms) {
    if (locks_find(locks, login->fold) != NULL || locks->ops->is_account(locks->context, login->fold))
        return LOCKS_TAKEN;
    if (HASH_COUNT(locks->table) >= LOCKS_MAX) return LOCKS_FULL;
    struct lock *lock = lock_add(locks, login, secret);
    if (lock == NULL) return LOCKS_FULL;
    lock->ours = true;
    lock->request = request;
    lock->state = LOCK_ASKING;
    lock->deadline_ms = now_ms + locks->register_timeout_ms;
    DL_APPEND(locks->asking, lock);
    if (count > 0) lock->expected = malloc(count * sizeof *expected);
    if ((count > 0 && lock->expected == NULL) || buf_append_str(&lock->secret, secret) != 0) {
        lock_drop(locks, lock);
        return LOCKS_FULL;
    }
    if (count > 0) memcpy(lock->expected, expected, count * sizeof *expected);
    lock->expected_count = count;
    lock_seen_forget(locks, str_of(lock->login.name), secret);
    if (count == 0 || !lock_reserve(locks, lock)) lock_ask(locks, lock);
    return LOCKS_OK;
}

// Marks whoever `stop_waiting` names as answered, in every REGISTER under way.
static void locks_stop_waiting(struct locks *locks, const char *id, uint32_t link) {
    struct lock *lock, *next;
    DL_FOREACH_SAFE(locks->asking, lock, next) {
        for (size_t i = 0; i < lock->expected_count; i++) {
            struct lock_expected *one = &lock->expected[i];
            if (id != NULL ? strcmp(one->id, id) == 0 : one->link == link) one->answered = true;
        }
        lock_check(locks, lock);
    }
}

void locks_server_gone(struct locks *locks, struct str id) {
    char text[PEER_ID_MAX + 1];
    if (str_copy(id, text, sizeof text) && text[0] != '\0') locks_stop_waiting(locks, text, 0);
}

void locks_link_gone(struct locks *locks, uint32_t link) {
    locks_stop_waiting(locks, NULL, link);
}

// --- messages from other servers ---------------------------------------------------------------------------

// Rule 1. NULL: denied.
static struct lock *lock_record(struct locks *locks, uint32_t link, const struct login *login,
                                struct str secret, uint64_t now_ms) {
    if (locks_find(locks, login->fold) != NULL || locks->ops->is_account(locks->context, login->fold))
        return NULL;
    if (HASH_COUNT(locks->table) >= LOCKS_MAX) return NULL;
    if (!quota_more(locks, link)) return NULL;
    struct lock *lock = lock_add(locks, login, secret);
    if (lock == NULL) {
        quota_less(locks, link);
        return NULL;
    }
    lock->link = link;
    lock_begin_window(locks, lock, now_ms);
    return lock;
}

static void lock_answer_request(struct locks *locks, uint32_t link, struct str username, struct str secret,
                                bool allowed) {
    if (!allowed) {
        lock_seen_denied(locks, username, secret);
        locks->ops->deny(locks->context, link, username, secret);
        return;
    }
    struct lock_answer answer = {.username = username, .secret = secret, .server = locks->own_id};
    locks->ops->broadcast(locks->context, COMMAND_LOCK_REQUEST, username, secret, link);
    locks->ops->allow(locks->context, link, &answer);
}

// Rule 9. False: it can be answered at once.
static bool lock_hold_back(struct locks *locks, struct lock *lock, const struct message *message) {
    if (buf_append_str(&lock->username, message->username) == 0 &&
        buf_append_str(&lock->secret, message->secret) == 0 && lock_reserve(locks, lock))
        return true;
    buf_free(&lock->username);
    buf_wipe(&lock->secret);
    return false;
}

static void locks_request(struct locks *locks, uint32_t link, const struct message *message,
                          uint64_t now_ms) {
    struct login login;
    struct lock *lock = NULL;
    bool allowed = login_parse(message->username, &login, NULL) != 0; // rule 6
    if (!allowed && !login_is_anonymous(&login))
        lock = lock_record(locks, link, &login, message->secret, now_ms);
    if (lock != NULL && lock_hold_back(locks, lock, message)) return;
    lock_answer_request(locks, link, message->username, message->secret, allowed || lock != NULL);
}

void locks_reserved(struct locks *locks, struct lock *lock, enum lock_outcome outcome) {
    bool granted = outcome == LOCK_GRANTED;
    if (lock->ours) {
        if (lock->state != LOCK_ASKING) return; // whoever was to be asked has gone meanwhile
        if (granted)
            lock_ask(locks, lock);
        else
            lock_decide(locks, lock, outcome);
        return;
    }
    struct buf username = lock->username, secret = lock->secret;
    uint32_t link = lock->link;
    struct str said =
        lock->has_secret ? (struct str){secret.len > 0 ? secret.data : "", secret.len} : (struct str){0};
    lock->username = lock->secret = (struct buf){0};
    if (!granted && lock->state == LOCK_RECORDED) lock_drop(locks, lock);
    lock_answer_request(locks, link, buf_str(&username), said, granted);
    buf_free(&username);
    buf_wipe(&secret);
}

// Who signed: one of those that are waited for, or a neighbour on this link that had no name yet. NULL: a
// newcomer, or nobody: such an answer must not stand for another's.
static struct lock_expected *lock_signer(const struct lock *lock, uint32_t link, struct str server) {
    struct lock_expected *unnamed = NULL;
    for (size_t i = 0; i < lock->expected_count; i++) {
        struct lock_expected *one = &lock->expected[i];
        if (one->id[0] != '\0' && str_equal_text(server, one->id)) return one;
        if (one->id[0] == '\0' && one->link == link && !one->answered) unnamed = one;
    }
    return unnamed;
}

// An unsigned answer is that of one behind the link: of one that is waited for, if there is any.
static void lock_cover(const struct lock *lock, uint32_t link) {
    struct lock_expected *found = NULL;
    for (size_t i = 0; i < lock->expected_count; i++) {
        struct lock_expected *one = &lock->expected[i];
        if (one->link != link || !is_open(one)) continue;
        if (found == NULL || (found->excused && !one->excused)) found = one;
    }
    if (found != NULL) found->covered = true;
}

// Rule 2; rule 5 has dropped repeats.
static void lock_allowed(struct locks *locks, struct lock *lock, const struct lock_answer *answer) {
    if (answer->server.ptr == NULL) {
        lock_cover(lock, answer->from);
    } else {
        struct lock_expected *signer = lock_signer(lock, answer->from, answer->server);
        if (signer != NULL) {
            signer->answered = true;
            if (signer->covered) lock_cover(lock, signer->link); // the unsigned one was another's
            signer->covered = false;
        }
    }
    lock_check(locks, lock);
}

// Rule 1: to whoever asked for it by another link.
static void lock_pass_allowed(struct locks *locks, struct lock_answer *answer) {
    size_t at = 0;
    uint32_t asker;
    while ((asker = lock_seen_asker(locks, answer->username, answer->secret, &at)) != 0) {
        if (asker == answer->from) continue;
        if (answer->signer.ptr == NULL) answer->signer = locks->ops->signer(locks->context, answer);
        locks->ops->allow(locks->context, asker, answer);
    }
}

// Returns whether our REGISTER still waits for a server behind the link.
static bool lock_waits_on(const struct lock *lock, uint32_t link) {
    for (size_t i = 0; i < lock->expected_count; i++) {
        const struct lock_expected *one = &lock->expected[i];
        if (one->link == link && is_open(one) && !one->excused) return true;
    }
    return false;
}

static void locks_denied(struct locks *locks, struct lock *lock, uint32_t link) {
    // A denial is never signed, so only elimination shows that an excused server sent it.
    if (lock->ours && !lock_waits_on(lock, link)) locks->ops->excused_denied(locks->context, link);
    if (lock->state == LOCK_ASKING)
        lock_decide(locks, lock, LOCK_REFUSED);
    else if (lock->state == LOCK_RECORDED)
        lock_drop(locks, lock); // rule 4
    else if (lock->ours)
        lock->denied = true;
}

void locks_message(struct locks *locks, uint32_t link, const struct message *message, uint64_t now_ms) {
    unsigned limit = 1;
    if (message->command == COMMAND_LOCK_ALLOWED && message->server.ptr == NULL) {
        size_t servers = locks->ops->servers_through(locks->context, link);
        if (servers > 1) limit = (unsigned)servers;
    }
    unsigned nth = lock_seen_admit(locks, link, message, limit, now_ms);
    if (nth == 0) return;
    if (message->command == COMMAND_LOCK_REQUEST) {
        locks_request(locks, link, message, now_ms);
        return;
    }
    struct lock_answer answer = {.username = message->username,
                                 .secret = message->secret,
                                 .server = message->server,
                                 .from = link,
                                 .nth = nth};
    bool denied = message->command == COMMAND_LOCK_DENIED;
    if (denied) {
        locks->ops->broadcast(locks->context, COMMAND_LOCK_DENIED, message->username, message->secret, link);
    } else {
        locks->ops->allowed(locks->context, &answer);
        lock_pass_allowed(locks, &answer);
    }
    struct login login;
    if (login_parse(message->username, &login, NULL) != 0) return;
    struct lock *lock = locks_find(locks, login.fold);
    if (lock == NULL && denied && locks->ops->is_account(locks->context, login.fold)) {
        log_info(L_MSG("lock denial ignored"), L_STR("login", login.name),
                 L_STR("why", "the account already exists on this server"));
        if (was_hasty(locks, login.fold, message->secret)) locks->ops->excused_denied(locks->context, link);
    }
    if (lock != NULL && lock->serial == LOCK_RELOADED && denied && message->secret.ptr != NULL) {
        locks->saver.check_denial(locks->saver.context, lock, message->secret);
        return;
    }
    if (lock == NULL || !lock_matches(locks, lock, message->secret)) return;
    if (denied)
        locks_denied(locks, lock, link);
    else if (lock->state == LOCK_ASKING)
        lock_allowed(locks, lock, &answer);
}

// --- logging in, settling ----------------------------------------------------------------------------------

// The others recorded the name at our word: they are to forget it.
static void lock_undo(struct locks *locks, const struct lock *lock) {
    if (lock->expected_count == 0) return;
    locks->ops->broadcast(locks->context, COMMAND_LOCK_DENIED, str_of(lock->login.name),
                          buf_str(&lock->secret), 0);
}

enum lock_login locks_login(struct locks *locks, const char *fold, struct str secret, struct lock **found) {
    struct lock *lock = locks_find(locks, fold);
    if (lock == NULL || lock->state == LOCK_ASKING || !lock_matches(locks, lock, secret))
        return LOCK_LOGIN_UNKNOWN;
    *found = lock;
    if (lock->state == LOCK_SETTLING) return LOCK_LOGIN_WAIT;
    lock_settle(locks, lock);
    return LOCK_LOGIN_FIRST;
}

void locks_settled(struct locks *locks, struct lock *lock) {
    assert(lock->state == LOCK_SETTLING);
    lock_release(locks, lock, !lock->denied);
    lock_drop(locks, lock);
}

void locks_unsettled(struct locks *locks, struct lock *lock, uint64_t now_ms) {
    assert(lock->state == LOCK_SETTLING);
    if (lock->ours) lock_undo(locks, lock);
    if (lock->ours || !quota_more(locks, lock->link)) {
        lock_drop(locks, lock);
        return;
    }
    lock_begin_window(locks, lock, now_ms);
}

struct lock *locks_ripe(struct locks *locks, uint64_t now_ms) {
    while (locks->recorded != NULL && locks->recorded->deadline_ms <= now_ms) {
        struct lock *lock = locks->recorded;
        if (lock->has_secret) {
            lock_settle(locks, lock);
            return lock;
        }
        lock_drop(locks, lock); // rule 7
    }
    return NULL;
}

// --- saving and reloading ----------------------------------------------------------------------------------

struct lock *locks_unsaved(struct locks *locks) {
    struct lock *lock = locks->unsaved;
    while (lock != NULL && (!lock->has_secret || lock->account.hash[0] != '\0')) lock = lock->next;
    locks->unsaved = lock;
    return lock != NULL && lock->username.len == 0 ? lock : NULL;
}

struct lock *locks_reload(struct locks *locks, const struct login *login, const struct lock_account *account,
                          uint64_t now_ms) {
    struct lock *lock = lock_record(locks, NO_LINK, login, (struct str){0}, now_ms);
    if (lock == NULL) return NULL;
    lock->account = *account;
    lock->serial = LOCK_RELOADED;
    lock->has_secret = true; // Its digest stays zero, which no password matches.
    return lock;
}

void locks_confirm(struct locks *locks, struct lock *lock, struct str secret) {
    password_digest(&locks->key, secret, &lock->digest);
}

void locks_cancel(struct locks *locks, struct lock *lock) {
    if (lock->state == LOCK_RECORDED) lock_drop(locks, lock);
}

// --- time --------------------------------------------------------------------------------------------------

// Rule 8.
static void lock_tell_unanswered(const struct locks *locks, const struct lock *lock) {
    for (size_t i = 0; i < lock->expected_count; i++) {
        if (is_open(&lock->expected[i])) locks->ops->unanswered(locks->context, &lock->expected[i]);
    }
}

void locks_tick(struct locks *locks, uint64_t now_ms) {
    lock_seen_expire(locks, now_ms);
    while (locks->asking != NULL && locks->asking->deadline_ms <= now_ms) {
        struct lock *lock = locks->asking;
        if (now_ms != UINT64_MAX) lock_tell_unanswered(locks, lock); // else we stop, and they had no time
        lock_undo(locks, lock);                                      // rule 3
        lock_decide(locks, lock, LOCK_TIMED_OUT);
    }
}

uint64_t locks_deadline(const struct locks *locks) {
    uint64_t asking = locks->asking != NULL ? locks->asking->deadline_ms : UINT64_MAX;
    uint64_t recorded = locks->recorded != NULL ? locks->recorded->deadline_ms : UINT64_MAX;
    return asking < recorded ? asking : recorded;
}
