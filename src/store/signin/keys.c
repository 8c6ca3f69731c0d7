// Signing and encryption keys. See keys.h.
#include "store/signin/keys.h"

#include "store/signin/signin_private.h"

#include <assert.h>

int store_keys(struct store *store, int64_t now_ms, bool (*each)(const struct stored_key *key, void *context),
               void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_KEYS, AS_NUMBER(now_ms));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct stored_key key = {.kind = (enum key_kind)row_number(&row, 1),
                                 .created = row_natural(&row, 2),
                                 .signs_from_ms = row_number(&row, 3),
                                 .withdrawn_ms = row_number(&row, 4)};
        if (!row_id(&row, 0, &key.id) || !row_str(&row, 5, &key.bytes)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&key, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

struct key_counts {
    unsigned signing, encryption;
};

static bool count_key(const struct stored_key *key, void *context) {
    struct key_counts *counts = context;
    if (key->kind == KEY_SIGNING)
        counts->signing++;
    else
        counts->encryption++;
    return true;
}

static int withdraw(struct store *store, enum key_kind kind, uint64_t revision, int64_t at_ms,
                    struct err *err) {
    return STORE_RUN(store, STATEMENT_KEYS_WITHDRAW, err, AS_NUMBER(kind), AS_NATURAL(revision),
                     AS_NUMBER(at_ms));
}

// Deletes the keys that are withdrawn, so that a node whose clock is behind cannot use them.
static enum outcome purge(struct store *store, const struct change *change, struct err *err) {
    int rc = STORE_RUN(store, STATEMENT_KEYS_PURGE, err, AS_NUMBER(change->at_ms));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

static int add_key(struct store *store, const struct change *change, enum key_kind kind, struct str bytes,
                   struct err *err) {
    const struct signin_fields *signin = &change->signin;
    if (!signin->unless_present && withdraw(store, kind, store->meta.clock, signin->withdraw_ms, err) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_KEY_ADD, err, AS_NATURAL(store->meta.clock + 1), AS_NUMBER(kind),
                     AS_ID(&change->uuid), AS_NUMBER(signin->signs_from_ms), AS_NUMBER(INT64_MAX),
                     AS_BYTES(bytes.ptr, bytes.len));
}

enum outcome apply_keys_add(struct store *store, const struct change *change, struct answer *answer,
                            struct err *err) {
    static_assert(KEYS_MOST == 16, "the refusal names the limit");
    const struct signin_fields *signin = &change->signin;
    struct key_counts counts = {0};
    if (!signin->unless_present && !person_allows(change))
        return refuse_with(answer, OUTCOME_FORBIDDEN,
                           "an admin token cannot change keys; sign in as an admin, or use --data on the "
                           "server's machine");
    if (store_keys(store, change->at_ms, count_key, &counts, err) < 0) return OUTCOME_FAILED;
    bool signing = change->value.len > 0 && !(signin->unless_present && counts.signing > 0);
    bool encryption = signin->encryption && !(signin->unless_present && counts.encryption > 0);
    if (!signing && !encryption) return OUTCOME_TAKEN;
    // An immediate replacement must always be possible, because it is the response to a leak.
    if (signin->withdraw_ms > change->at_ms &&
        ((signing && counts.signing >= KEYS_MOST) || (encryption && counts.encryption >= KEYS_MOST)))
        return refuse_with(answer, OUTCOME_FULL,
                           "the limit is 16 keys; wait until an old key is withdrawn, or rotate with --now");
    struct str secret = {(const char *)change->secret_key.bytes, sizeof change->secret_key.bytes};
    if ((signing && add_key(store, change, KEY_SIGNING, change->value, err) != 0) ||
        (encryption && add_key(store, change, KEY_ENCRYPTION, secret, err) != 0))
        return OUTCOME_FAILED;
    return purge(store, change, err);
}

enum outcome apply_keys_withdraw(struct store *store, const struct change *change, struct answer *answer,
                                 struct err *err) {
    const struct signin_fields *signin = &change->signin;
    (void)answer;
    if (!person_allows(change)) return OUTCOME_FORBIDDEN;
    if (withdraw(store, KEY_SIGNING, signin->revision, signin->withdraw_ms, err) != 0 ||
        (signin->encryption &&
         withdraw(store, KEY_ENCRYPTION, signin->revision, signin->withdraw_ms, err) != 0))
        return OUTCOME_FAILED;
    return purge(store, change, err);
}
