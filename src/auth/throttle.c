// Slowing down guessers and flooders.
//
//   address, fold ──► pairs     ┐ failures, when the last was ──► how long the next attempt waits
//   address ────────► addresses ┘ attempts under way              (the longer of the two)
//   address, fold, password ──► wrong     the password has been counted already
//   address ────────► repeats   ┐
//   address ────────► refunds   │ token buckets
//   address ────────► buckets   ┘ (registrations)
//   account ────────► credited    the account has used its credit
//
// No login or password is stored. Entries are found by a digest under a random key of this process, so they have
// a fixed size and a client cannot choose their position. A full table evicts its least recently changed entry.
#include "auth/throttle.h"

#include "base/secret.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry)) // hh.tbl stays NULL: seen by the caller
#include <uthash.h>
#include <utlist.h>

#define MINUTE_MS   60000u
#define PER_ADDRESS 10u // an address may fail so many times more than a pair of address and name

// These rates are multiples of `free_failures` per period (see forget_after). DECAY and REFUNDS together limit the
// guesses from one address. Their sum stays below PER_ADDRESS, so an address never averages that many in a period.
// Credits come on top, and are limited by the number of accounts.
#define DECAY   2u  // failures that an address loses with time; more than guessing at one account can add
#define REFUNDS 7u  // failures that an address can lose because their users signed in
#define REPEATS 60u // repeats that are not counted; limited because each costs a password hash
// Addresses and wrong passwords are dropped after this many periods without a failure.
#define KEPT_PERIODS (PER_ADDRESS / DECAY + 1)

#define CREDITS_PER_FAILURE 4u
// It is less than a day, so that a sign-in in the afternoon does not use the next morning's credit.
#define CREDIT_PERIOD_MS (UINT64_C(12) * 60 * MINUTE_MS)

struct entry {
    struct secret_digest digest;
    uint64_t at_ms;  // of the last failure; when `allowance` was true
    uint64_t amount; // failures; tokens times the bucket's period in ms, so that it fills by whole numbers
    uint64_t decayed_ms; // Addresses only: the decay up to this time has been subtracted from `amount`.
    uint32_t under_way;  // attempts that are being verified
    uint32_t credits;    // Addresses only: the credits that do not yet add up to a whole failure.
    struct entry *prev, *next;
    UT_hash_handle hh;
};

struct table {
    struct entry *hash;
    struct entry *list; // least lately changed first
    size_t count;
};

struct throttle {
    struct secret_key key;
    struct throttle_limits limits;
    struct table pairs, addresses, wrong, repeats, refunds, buckets, credited;
    bool ignores_addresses; // `addresses` stays empty.
};

// --- tables ---------------------------------------------------------------------------------------------

static struct entry *find(const struct table *table, const struct secret_digest *digest) {
    struct entry *entry;
    HASH_FIND(hh, table->hash, digest, sizeof *digest, entry);
    return entry;
}

static void unlink_entry(struct table *table, struct entry *entry) {
    HASH_DELETE(hh, table->hash, entry);
    DL_DELETE(table->list, entry);
    table->count--;
}

static void drop(struct table *table, struct entry *entry) {
    unlink_entry(table, entry);
    free(entry);
}

// A new entry, in the oldest one's memory when there is no other. NULL: there is none at all.
static struct entry *add(struct table *table, const struct secret_digest *digest) {
    struct entry *entry = table->count < THROTTLE_MAX_ENTRIES ? malloc(sizeof *entry) : NULL;
    if (!entry) {
        entry = table->list;
        if (!entry) return NULL;
        unlink_entry(table, entry);
    }
    *entry = (struct entry){.digest = *digest};
    HASH_ADD(hh, table->hash, digest, sizeof entry->digest, entry);
    if (!entry->hh.tbl) {
        free(entry);
        return NULL;
    }
    DL_APPEND(table->list, entry);
    table->count++;
    return entry;
}

static void touch(struct table *table, struct entry *entry, uint64_t now_ms) {
    entry->at_ms = now_ms;
    DL_DELETE(table->list, entry);
    DL_APPEND(table->list, entry);
}

static uint64_t since(uint64_t then_ms, uint64_t now_ms) {
    return now_ms > then_ms ? now_ms - then_ms : 0;
}

// What has meant nothing for so long is dropped, but that attempts are under way.
static void forget(struct table *table, struct entry *entry, uint64_t now_ms) {
    entry->amount = 0;
    if (entry->under_way > 0)
        touch(table, entry, now_ms);
    else
        drop(table, entry);
}

// Forgets what has meant nothing for `forget_ms`; the list is in that order.
static void sweep(struct table *table, uint64_t forget_ms, uint64_t now_ms) {
    while (table->list && since(table->list->at_ms, now_ms) >= forget_ms) forget(table, table->list, now_ms);
}

// `fold` NULL: the address alone.
static struct secret_digest digest_of(const struct throttle *throttle, struct address_key from,
                                      const char *fold) {
    char address[sizeof from.bytes + 1];
    struct secret_digest digest;
    memcpy(address, from.bytes, sizeof from.bytes);
    address[sizeof from.bytes] = (char)from.family;
    secret_digest2(&throttle->key, (struct str){address, sizeof address}, str_of(fold), &digest);
    return digest;
}

// Takes a token from a bucket that holds `rate` tokens and refills in `period_ms`. Returns 0 if there was a token,
// and otherwise the milliseconds until the next one.
static uint64_t take_token(struct table *table, const struct secret_digest *digest, uint64_t rate,
                           uint64_t period_ms, uint64_t now_ms) {
    if (rate == 0) return period_ms;
    uint64_t full = rate * period_ms;
    sweep(table, period_ms, now_ms); // After one period, a bucket is as full as a new one.
    struct entry *bucket = find(table, digest);
    if (!bucket) {
        bucket = add(table, digest);
        if (!bucket) return 0; // Out of memory: allow the request instead of refusing everyone.
        bucket->amount = full;
    } else {
        bucket->amount += since(bucket->at_ms, now_ms) * rate;
    }
    if (bucket->amount > full) bucket->amount = full;
    touch(table, bucket, now_ms);
    if (bucket->amount < period_ms) return (period_ms - bucket->amount + rate - 1) / rate;
    bucket->amount -= period_ms;
    return 0;
}

// --- failed logins --------------------------------------------------------------------------------------

static uint64_t forget_after(const struct throttle *throttle) {
    uint64_t most = throttle->limits.delay_max_ms;
    return most > MINUTE_MS ? most : MINUTE_MS;
}

static uint64_t kept_for(const struct throttle *throttle) {
    uint64_t period = forget_after(throttle);
    return period > UINT64_MAX / KEPT_PERIODS ? UINT64_MAX : period * KEPT_PERIODS;
}

// Returns the entry of an address and login, or NULL. Its failures expire together after one period without a new one.
static struct entry *current_pair(struct throttle *throttle, const struct secret_digest *pair,
                                  uint64_t now_ms) {
    struct entry *entry = find(&throttle->pairs, pair);
    if (!entry || since(entry->at_ms, now_ms) < forget_after(throttle)) return entry;
    forget(&throttle->pairs, entry, now_ms);
    return find(&throttle->pairs, pair);
}

// Returns the entry of an address, or NULL. Its failures expire one by one, whether or not new ones arrive.
static struct entry *current_address(struct throttle *throttle, const struct secret_digest *address,
                                     uint64_t now_ms) {
    struct entry *entry = find(&throttle->addresses, address);
    if (!entry) return NULL;
    uint64_t rate = (uint64_t)throttle->limits.free_failures * DECAY;
    uint64_t step_ms = forget_after(throttle) / (rate > 0 ? rate : 1);
    if (step_ms == 0) step_ms = 1;
    uint64_t steps = since(entry->decayed_ms, now_ms) / step_ms;
    entry->amount -= steps < entry->amount ? steps : entry->amount;
    entry->decayed_ms += steps * step_ms;
    return entry;
}

// What is left to wait after the last failure: delay, 2·delay, 4·delay ... for each one past `free_failures`.
static uint64_t left_to_wait(const struct throttle *throttle, const struct entry *entry,
                             uint64_t free_failures, uint64_t now_ms) {
    if (!entry || entry->amount == 0 || entry->amount < free_failures) return 0;
    uint64_t passed = since(entry->at_ms, now_ms);
    uint64_t delay = throttle->limits.delay_ms, most = throttle->limits.delay_max_ms;
    for (uint64_t more = entry->amount - free_failures; more > 0 && delay > 0 && delay < most; more--)
        delay = delay > most / 2 ? most : delay * 2;
    if (delay > most) delay = most;
    return delay > passed ? delay - passed : 0;
}

uint64_t throttle_login_delay(struct throttle *throttle, struct address_key from, const char *fold,
                              uint64_t now_ms) {
    uint64_t free_failures = throttle->limits.free_failures;
    struct secret_digest pair = digest_of(throttle, from, fold), address = digest_of(throttle, from, NULL);
    uint64_t a = left_to_wait(throttle, current_pair(throttle, &pair, now_ms), free_failures, now_ms);
    uint64_t b = left_to_wait(throttle, current_address(throttle, &address, now_ms),
                              free_failures * PER_ADDRESS, now_ms);
    return a > b ? a : b;
}

static bool is_full(const struct table *table, const struct secret_digest *digest, uint64_t free_failures) {
    const struct entry *entry = find(table, digest);
    if (!entry) return false;
    uint64_t free_now = entry->amount < free_failures ? free_failures - entry->amount : 1;
    return entry->under_way >= free_now;
}

enum throttle_room throttle_login_room(struct throttle *throttle, struct address_key from, const char *fold) {
    uint64_t free_failures = throttle->limits.free_failures;
    struct secret_digest pair = digest_of(throttle, from, fold), address = digest_of(throttle, from, NULL);
    if (is_full(&throttle->addresses, &address, free_failures * PER_ADDRESS)) return THROTTLE_ADDRESS_FULL;
    return is_full(&throttle->pairs, &pair, free_failures) ? THROTTLE_PAIR_FULL : THROTTLE_ROOM;
}

static void count_begun(struct table *table, const struct secret_digest *digest, uint64_t now_ms) {
    struct entry *entry = find(table, digest);
    if (!entry && (entry = add(table, digest))) touch(table, entry, now_ms);
    if (entry) entry->under_way++; // else memory is out: this one is free
}

static void count_ended(struct table *table, const struct secret_digest *digest) {
    struct entry *entry = find(table, digest);
    if (!entry || entry->under_way == 0) return; // it has made room, or had not been counted
    entry->under_way--;
    if (entry->under_way == 0 && entry->amount == 0) drop(table, entry);
}

void throttle_login_begin(struct throttle *throttle, struct address_key from, const char *fold,
                          uint64_t now_ms) {
    struct secret_digest pair = digest_of(throttle, from, fold), address = digest_of(throttle, from, NULL);
    count_begun(&throttle->pairs, &pair, now_ms);
    if (!throttle->ignores_addresses) count_begun(&throttle->addresses, &address, now_ms);
}

void throttle_login_end(struct throttle *throttle, struct address_key from, const char *fold) {
    struct secret_digest pair = digest_of(throttle, from, fold), address = digest_of(throttle, from, NULL);
    count_ended(&throttle->pairs, &pair);
    count_ended(&throttle->addresses, &address);
}

static void count_failure(struct table *table, const struct secret_digest *digest, uint64_t now_ms) {
    struct entry *entry = find(table, digest);
    if (!entry) entry = add(table, digest);
    if (!entry) return; // memory is out and nothing was counted yet: this one is free
    if (entry->amount++ == 0) entry->decayed_ms = now_ms;
    touch(table, entry, now_ms);
}

// Remembers a wrong password. Returns true if it was remembered already.
static bool remember_wrong(struct throttle *throttle, const struct secret_digest *pair, struct str password,
                           uint64_t version, uint64_t now_ms) {
    char scope[sizeof *pair + sizeof version];
    struct secret_digest digest;
    memcpy(scope, pair, sizeof *pair);
    memcpy(scope + sizeof *pair, &version, sizeof version);
    secret_digest2(&throttle->key, (struct str){scope, sizeof scope}, password, &digest);
    sweep(&throttle->wrong, kept_for(throttle), now_ms);
    bool known = find(&throttle->wrong, &digest) != NULL;
    count_failure(&throttle->wrong, &digest, now_ms);
    return known;
}

// Takes a token from a bucket that gets `factor` times `free_failures` tokens per period.
static bool within_rate(struct throttle *throttle, struct table *table, const struct secret_digest *digest,
                        uint64_t factor, uint64_t now_ms) {
    return take_token(table, digest, factor * throttle->limits.free_failures, forget_after(throttle),
                      now_ms) == 0;
}

void throttle_login_failed(struct throttle *throttle, struct address_key from, const char *fold,
                           struct str password, uint64_t version, uint64_t now_ms) {
    struct secret_digest pair = digest_of(throttle, from, fold), address = digest_of(throttle, from, NULL);
    if (remember_wrong(throttle, &pair, password, version, now_ms) &&
        within_rate(throttle, &throttle->repeats, throttle->ignores_addresses ? &pair : &address, REPEATS,
                    now_ms))
        return;
    sweep(&throttle->pairs, forget_after(throttle), now_ms);
    count_failure(&throttle->pairs, &pair, now_ms);
    if (throttle->ignores_addresses) return;
    sweep(&throttle->addresses, kept_for(throttle), now_ms);
    (void)current_address(throttle, &address, now_ms);
    count_failure(&throttle->addresses, &address, now_ms);
}

void throttle_login_succeeded(struct throttle *throttle, struct address_key from, const char *fold,
                              uint64_t now_ms) {
    struct secret_digest pair = digest_of(throttle, from, fold);
    struct entry *entry = current_pair(throttle, &pair, now_ms);
    if (!entry) return;
    // Refunds are limited because the failures may be the guesses of someone else at the user's address.
    struct secret_digest address = digest_of(throttle, from, NULL);
    struct entry *total = current_address(throttle, &address, now_ms);
    for (uint64_t left = entry->amount; total && left > 0 && total->amount > 0; left--) {
        if (!within_rate(throttle, &throttle->refunds, &address, REFUNDS, now_ms)) break;
        total->amount--;
    }
    forget(&throttle->pairs, entry, now_ms);
}

void throttle_credit(struct throttle *throttle, struct address_key from, const struct uuid *account,
                     uint64_t now_ms) {
    struct secret_digest address = digest_of(throttle, from, NULL), user;
    struct entry *total = current_address(throttle, &address, now_ms);
    if (!total || total->amount == 0) return;
    secret_digest2(&throttle->key, STR("account"), (struct str){(const char *)account, sizeof *account},
                   &user);
    if (take_token(&throttle->credited, &user, 1, CREDIT_PERIOD_MS, now_ms) > 0) return;
    total->credits = (total->credits + 1) % CREDITS_PER_FAILURE;
    if (total->credits == 0) total->amount--;
}

// --- registrations --------------------------------------------------------------------------------------

uint64_t throttle_register(struct throttle *throttle, struct address_key from, uint64_t now_ms) {
    uint64_t rate = throttle->limits.registers_per_minute;
    if (rate == 0) return 0;
    struct secret_digest address = digest_of(throttle, from, NULL);
    return take_token(&throttle->buckets, &address, rate, MINUTE_MS, now_ms);
}

// --- opening and closing --------------------------------------------------------------------------------

struct throttle *throttle_open(const struct throttle_limits *limits) {
    struct throttle *throttle = calloc(1, sizeof *throttle);
    if (!throttle) return NULL;
    secret_random(&throttle->key, sizeof throttle->key);
    throttle->limits = *limits;
    return throttle;
}

static void clear(struct table *table) {
    while (table->list) drop(table, table->list);
}

void throttle_close(struct throttle *throttle) {
    if (!throttle) return;
    clear(&throttle->pairs);
    clear(&throttle->addresses);
    clear(&throttle->wrong);
    clear(&throttle->repeats);
    clear(&throttle->refunds);
    clear(&throttle->buckets);
    clear(&throttle->credited);
    secret_wipe(&throttle->key, sizeof throttle->key);
    free(throttle);
}

void throttle_ignore_addresses(struct throttle *throttle) {
    throttle->ignores_addresses = true;
}

void throttle_set_limits(struct throttle *throttle, const struct throttle_limits *limits) {
    throttle->limits = *limits;
}
