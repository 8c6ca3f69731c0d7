// Token buckets for password resets, verification e-mails and security notices. See mail_limits.h.
#include "http/mail/mail_limits.h"

#include "base/secret.h"
#include "net/smtp.h"
#include "wire/email.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define RESET_PERIOD_US 600000000u
#define HOUR_US         3600000000u
#define DAY_US          (UINT64_C(24) * HOUR_US)

struct bucket {
    uint64_t hash;
    uint64_t full_us; // the time at which the whole allowance is available again
};

struct mail_limits {
    pthread_mutex_t lock;
    struct secret_table_key key;
    struct bucket clients[MAIL_LIMITS_ENTRIES], recipients[MAIL_LIMITS_ENTRIES], notices[MAIL_LIMITS_ENTRIES];
};

struct mail_limits *mail_limits_open(void) {
    struct mail_limits *limits = calloc(1, sizeof *limits);
    if (limits == NULL) return NULL;
    pthread_mutex_init(&limits->lock, NULL);
    secret_random(&limits->key, sizeof limits->key);
    return limits;
}

void mail_limits_close(struct mail_limits *limits) {
    if (limits == NULL) return;
    pthread_mutex_destroy(&limits->lock);
    free(limits);
}

// A new key replaces the fullest bucket, so a flood of other keys frees an exhausted key last.
static struct bucket *find(struct bucket *buckets, uint64_t hash) {
    struct bucket *fullest = buckets;
    for (struct bucket *bucket = buckets; bucket < buckets + MAIL_LIMITS_ENTRIES; bucket++) {
        if (bucket->hash == hash) return bucket;
        if (bucket->full_us < fullest->full_us) fullest = bucket;
    }
    *fullest = (struct bucket){.hash = hash};
    return fullest;
}

static uint64_t take(struct mail_limits *limits, struct bucket *buckets, struct str key, unsigned count,
                     uint64_t period_us, uint64_t now_ms) {
    uint64_t now_us = now_ms * 1000;
    pthread_mutex_lock(&limits->lock);
    struct bucket *bucket = find(buckets, secret_table_hash(&limits->key, key));
    uint64_t used_us = (bucket->full_us > now_us ? bucket->full_us - now_us : 0) + period_us / count;
    if (used_us <= period_us) bucket->full_us = now_us + used_us;
    pthread_mutex_unlock(&limits->lock);
    return used_us <= period_us ? 0 : (used_us - period_us + 999) / 1000;
}

uint64_t mail_limits_reset(struct mail_limits *limits, const struct address *client, unsigned count,
                           uint64_t now_ms) {
    struct address_key key = address_key(client);
    if (count == 0) return 0;
    return take(limits, limits->clients, (struct str){(const char *)&key, sizeof key}, count, RESET_PERIOD_US,
                now_ms);
}

// The key ignores case, the domain's encoding, dots, and a "+tag".
uint64_t mail_limits_verification(struct mail_limits *limits, const char *recipient, uint64_t now_ms) {
    char ascii[SMTP_ADDRESS_SIZE], key[SMTP_ADDRESS_SIZE];
    struct email email;
    size_t len = 0;
    smtp_ascii_address(recipient, ascii);
    const char *at = email_parse_stored(str_of(ascii), &email, NULL) == 0 ? email.fold : ascii;
    for (bool tag = false; *at != '\0'; at++) {
        tag = *at == '+' || (tag && *at != '@');
        if (!tag && *at != '.') key[len++] = *at;
    }
    return take(limits, limits->recipients, (struct str){key, len}, VERIFICATIONS_PER_HOUR, HOUR_US, now_ms);
}

// These keys share the table of clients, and differ in length from the keys of resets.
uint64_t mail_limits_signup(struct mail_limits *limits, const struct address *client, unsigned count,
                            const struct uuid *account, uint64_t now_ms) {
    struct address_key from = address_key(client);
    char key[sizeof from + 1] = {0};
    uint64_t wait_ms = 0;
    memcpy(key, &from, sizeof from);
    if (count > 0)
        wait_ms =
            take(limits, limits->clients, (struct str){key, sizeof key}, count, RESET_PERIOD_US, now_ms);
    if (wait_ms == 0 && account != NULL)
        wait_ms = take(limits, limits->clients, (struct str){(const char *)account, sizeof *account},
                       CORRECTIONS_PER_DAY, DAY_US, now_ms);
    if (wait_ms > 0) return wait_ms;
    return take(limits, limits->clients, STR(""), SIGNUP_EMAILS_PER_DAY, DAY_US, now_ms);
}

// The limits of notices share one table. Each key starts with the limit that it belongs to.
enum notice_limit { OF_ADDRESS_CHANGES, OF_RECIPIENT, OF_FIRST_NOTICE, OF_ALL_FIRST_NOTICES, OF_CLIENT };

static bool take_notice(struct mail_limits *limits, enum notice_limit limit, struct str name, unsigned count,
                        uint64_t now_ms) {
    char key[1 + CHANGE_EMAIL_MAX] = {(char)limit};
    assert(name.len < sizeof key);
    memcpy(key + 1, name.ptr, name.len);
    return take(limits, limits->notices, (struct str){key, 1 + name.len}, count,
                limit == OF_CLIENT ? RESET_PERIOD_US : HOUR_US, now_ms) == 0;
}

bool mail_limits_notice(struct mail_limits *limits, const char *recipient, const struct address *client,
                        unsigned count, uint64_t now_ms) {
    bool first = take_notice(limits, OF_FIRST_NOTICE, str_of(recipient), 1, now_ms);
    if (client != NULL && count > 0) {
        struct address_key key = address_key(client);
        if (!take_notice(limits, OF_CLIENT, (struct str){(const char *)&key, sizeof key}, count, now_ms) &&
            !(first && take_notice(limits, OF_ALL_FIRST_NOTICES, STR(""), FIRST_NOTICES_PER_HOUR, now_ms)))
            return false;
    }
    return take_notice(limits, OF_RECIPIENT, str_of(recipient), NOTICES_PER_HOUR, now_ms);
}

bool mail_limits_address_notice(struct mail_limits *limits, const char *recipient, uint64_t now_ms) {
    return take_notice(limits, OF_ADDRESS_CHANGES, str_of(recipient), NOTICES_PER_HOUR, now_ms);
}
