// Changes that give a secret to a token, an incoming webhook or an application, or take it away.
#pragma once

#include "earlier_levels.h"
#include "signin_fixture.h"
#include "store/signin/revoked_secrets.h"
#include "wire/webhook.h"

enum holder { HOLDER_TOKEN, HOLDER_WEBHOOK, HOLDER_APP, HOLDER_COUNT };

static inline struct secret_digest secret_number(unsigned number) {
    struct secret_digest digest = {{0xee}};
    memcpy(digest.bytes + 1, &number, sizeof number);
    return digest;
}

static inline struct change giving(enum holder holder, unsigned number, unsigned secret) {
    struct change change = holder == HOLDER_APP ? change_app(CHANGE_APP_ADD, number, 0, 0)
                                                : from_machine(change_of(CHANGE_TOKEN_ADD, number));
    change.token = secret_number(secret);
    if (holder != HOLDER_WEBHOOK) return change;
    struct webhook_settings settings = {.room = room_general, .bot = id_of(ANN)};
    struct buf value = {0};
    memcpy(settings.secret, change.token.bytes, sizeof settings.secret);
    assert_int_equal(webhook_settings_encode(&settings, &value), 0);
    change.kind = CHANGE_WEBHOOK_ADD;
    change.value = borrowed(value.data, value.len);
    (void)snprintf(change.label, sizeof change.label, "hook%u", number);
    buf_free(&value);
    return change;
}

static inline struct change deleting(enum holder holder, unsigned number, bool keeps_secret) {
    const enum change_kind kinds[] = {CHANGE_TOKEN_REVOKE, CHANGE_WEBHOOK_DELETE, CHANGE_APP_DELETE};
    struct change change = from_machine(change_of(kinds[holder], number));
    change.extension.keeps_secret = keeps_secret;
    return change;
}

static inline struct change replacing_secret(unsigned app, unsigned secret) {
    struct change change = change_app_secret(app, 0);
    change.token = secret_number(secret);
    return change;
}

// Applies the change as a node would that has read it from the replicated log.
static inline enum outcome write_at_level(struct store *store, struct change change, uint8_t level) {
    struct buf bytes = {0};
    struct change decoded = change;
    choose_rules_of_level(&change, level);
    assert_int_equal(change_encode(&change, &bytes), 0);
    assert_int_equal(change_decode(buf_str(&bytes), &decoded), 0);
    enum outcome outcome = apply_to(store, &decoded, &last_answer);
    buf_free(&bytes);
    return outcome;
}

static inline void write_done(struct store *store, struct change change) {
    assert_string_equal(outcome_name(write_at_level(store, change, BATCH_LEVEL)), "done");
}

static inline int is_revoked(struct store *store, unsigned secret) {
    const struct secret_digest digest = secret_number(secret);
    return store_secret_is_revoked(store, &digest, NULL);
}

static inline int count_holders(struct store *store, unsigned secret) {
    const struct secret_digest digest = secret_number(secret);
    return store_secret_holders(store, &digest, NULL, NULL, NULL);
}
