// Checks a REGISTER request, starts its lock on the federated servers, and reports the outcome to the client.
#include "auth/desk_private.h"

#include "auth/policy.h"
#include "base/log.h"
#include "store/directory/directory.h"
#include "store/signin/apps.h"

#include <stdio.h>
#include <string.h>

static void desk_register_taken(struct request *request) {
    char info[sizeof request->info];
    snprintf(info, sizeof info, "%.100s is already registered with the system", request->login.name);
    desk_answer(request, VERDICT_TAKEN, "", info);
}

// Two registrations of one username can deny each other, and a denial does not say whether an account exists.
static void desk_register_refused(struct desk *desk, struct request *request) {
    char info[sizeof request->info];
    if (desk_is_account(desk, request->login.fold)) {
        desk_register_taken(request);
        return;
    }
    snprintf(info, sizeof info,
             "%.100s is taken or is being registered elsewhere; it may be free if you try again",
             request->login.name);
    desk_answer(request, VERDICT_TAKEN, "", info);
}

static void desk_register_pending(struct request *request) {
    char info[sizeof request->info];
    snprintf(info, sizeof info, "another registration of %.100s is in progress", request->login.name);
    desk_answer(request, VERDICT_TAKEN, "", info);
}

void desk_register(struct desk *desk, struct request *request) {
    struct err err;
    uint64_t now = loop_now(desk->loop);
    char info[sizeof request->info];
    uint64_t wait_ms = throttle_register(desk->throttle, address_key(&request->from), now);
    if (wait_ms > 0) {
        snprintf(info, sizeof info, "too many registrations from your address; try again in %llu s",
                 (unsigned long long)(wait_ms + 999) / 1000);
        desk_answer(request, VERDICT_TAKEN, "", info);
        return;
    }
    if (login_parse(buf_str(&request->username), &request->login, &err) != 0) {
        desk_answer(request, VERDICT_TAKEN, "", err.text);
        return;
    }
    const char *refusal =
        "a username must not mix letters of different scripts or contain look-alike characters";
    if (login_deceives(&request->login) ||
        store_login_refusal(desk->store, &request->login, &refusal, NULL) == 1) {
        desk_answer(request, VERDICT_TAKEN, "", refusal);
        return;
    }
    refusal = policy_refuse_new_login(&request->login);
    if (refusal != NULL) {
        desk_answer(request, VERDICT_TAKEN, "", refusal);
        return;
    }
    if (request->secret.len == 0) {
        desk_answer(request, VERDICT_TAKEN, "", "the password is empty; choose a password");
        return;
    }
    if (policy_check_password(buf_str(&request->secret), desk->settings.password_min, &err) != 0) {
        desk_answer(request, VERDICT_TAKEN, "", err.text);
        return;
    }
    desk->registering++;
    switch (node_register(desk->tree.node, &request->login, buf_str(&request->secret), request, now)) {
    case LOCKS_OK: return; // desk_decided answers
    case LOCKS_TAKEN: desk_register_refused(desk, request); break;
    case LOCKS_FULL: desk_busy(request); break;
    }
    desk->registering--;
}

void desk_register_done(struct desk *desk, struct request *request, enum outcome result) {
    char info[sizeof request->info];
    const char *trouble;
    desk->registering--;
    switch (result) {
    case OUTCOME_DONE: desk_answer(request, VERDICT_OK, request->login.name, ""); break;
    case OUTCOME_TAKEN:
        if (desk_is_account(desk, request->login.fold))
            desk_register_taken(request);
        else
            desk_register_pending(request); // Another node has reserved the login.
        break;
    case OUTCOME_FORBIDDEN:
        desk_answer(request, VERDICT_TAKEN, "",
                    "this server refuses the registration; ask an admin for an account");
        break;
    case OUTCOME_UNKNOWN:
        desk_answer(request, VERDICT_BUSY, "",
                    "the account may or may not have been stored; log in to check, or register it again");
        break;
    default:
        trouble = store_trouble(desk->store);
        snprintf(info, sizeof info, "the server cannot store the account%s%s; try again later",
                 trouble != NULL ? ": " : "", trouble != NULL ? trouble : "");
        desk_answer(request, VERDICT_BUSY, "", info);
        break;
    }
}

void desk_decided(struct desk *desk, struct lock *lock, enum lock_outcome outcome) {
    struct request *request = lock->request;
    switch (outcome) {
    case LOCK_GRANTED: settle_start(desk, lock, &request->from, false); return;
    case LOCK_REFUSED: desk_register_refused(desk, request); break;
    case LOCK_PENDING: desk_register_pending(request); break;
    case LOCK_TIMED_OUT:
        if (desk->stopping)
            desk_busy(request);
        else
            desk_answer(request, VERDICT_BUSY, "",
                        "a federated server did not respond within register_timeout; the username was not "
                        "registered, try again");
        break;
    }
    desk->registering--;
}

bool desk_is_account(struct desk *desk, const char *fold) {
    struct account account;
    struct err err;
    int found = store_find(desk->store, fold, &account, NULL, &err);
    if (found == 0 && strchr(fold, '@')) found = store_find_verified(desk->store, fold, &account, &err);
    if (found < 0) log_error(L_MSG("cannot look up an account"), L_STR("why", err.text));
    return found != 0; // After an error, the login counts as taken.
}
