// Requests with an idempotency key that were done, and how they were answered, so that a repeat is answered
// alike. They are forgotten by number and by age; age is counted in ticks that stand in the order of changes
// (store_tick), so that every server forgets the same ones at the same change, and none by its own clock.
//
// Of a setting there is little to keep, for a repeat asks for the same value as the request did: `created` tells
// whether it made the setting.
#include "store/internal.h"

#include <string.h>

static uint64_t forgotten_until(const struct store *store, const struct store_meta *meta) {
    return meta->requests > store->requests_kept ? meta->requests - store->requests_kept : 0;
}

static bool copy_answer(struct row *row, struct answer *answer) {
    answer->kind = (enum change_kind)row_number(row, ACCOUNT_END);
    answer->clock = row_natural(row, ACCOUNT_END + 1);
    answer->at_ms = row_number(row, ACCOUNT_END + 2);
    answer->version = change_deletes(answer->kind) ? 0 : answer->clock;
    bool whole = row_account(row, &answer->account);
    answer->made = answer->kind == CHANGE_SETTING_PUT && answer->account.created > 0;
    if (answer->made) answer->account.created = 0;
    return whole;
}

int request_find(struct store *store, const struct store_meta *meta, const struct change_request *request,
                 struct answer *answer, struct err *err) {
    struct secret_digest fingerprint;
    struct row row = ROW_BEGIN(store, STATEMENT_REQUEST, AS_DIGEST(&request->scope), AS_TEXT(request->key),
                               AS_NATURAL(forgotten_until(store, meta)),
                               AS_NUMBER(meta->elapsed_ms - STORE_REQUESTS_KEPT_MS),
                               AS_NUMBER(meta->elapsed_ms - STORE_REQUESTS_MIN_MS));
    int found = row_next(&row, err);
    if (found == 1) {
        if (!row_bytes(&row, ACCOUNT_END + 3, fingerprint.bytes, sizeof fingerprint.bytes) ||
            !copy_answer(&row, answer))
            found = row_damaged(&row, err);
        else if (memcmp(&fingerprint, &request->fingerprint, sizeof fingerprint) == 0)
            answer->outcome = OUTCOME_REPEATED;
        else
            *answer = (struct answer){.outcome = OUTCOME_KEY_REUSED};
    }
    row_end(&row);
    return found;
}

int store_repeat(struct store *store, const struct change_request *request, struct answer *answer,
                 struct err *err) {
    struct store_meta meta;
    memset(answer, 0, sizeof *answer);
    if (store_meta(store, &meta, err) != 0) return -1;
    return request_find(store, &meta, request, answer, err);
}

struct kept_request {
    uint64_t clock;
    enum change_kind kind;
    struct change_request request;
};

// Reads the first request with at least this number. Returns 1, 0 if there is none, or -1.
static int request_from(struct store *store, uint64_t number, struct kept_request *kept, struct err *err) {
    struct change_request *request = &kept->request;
    struct row row = ROW_BEGIN(store, STATEMENT_REQUEST_FROM, AS_NATURAL(number));
    int found = row_next(&row, err);
    if (found == 1) {
        kept->clock = row_natural(&row, 0);
        kept->kind = (enum change_kind)row_number(&row, 1);
        if (!row_bytes(&row, 2, request->scope.bytes, sizeof request->scope.bytes) ||
            !row_text(&row, 3, request->key, sizeof request->key) ||
            !row_bytes(&row, 4, request->fingerprint.bytes, sizeof request->fingerprint.bytes))
            found = row_damaged(&row, err);
    }
    row_end(&row);
    return found;
}

// Revisions never fall as the numbers rise, so a binary search needs no index. Of the requests with one revision, the
// first is the one that created the revision.
int store_request_of(struct store *store, uint64_t clock, enum change_kind kind,
                     struct change_request *request, struct err *err) {
    struct store_meta meta;
    struct kept_request kept;
    if (store_meta(store, &meta, err) != 0) return -1;
    uint64_t low = 0, high = meta.requests;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        int found = request_from(store, middle, &kept, err);
        if (found < 0) return -1;
        if (found == 1 && kept.clock < clock)
            low = middle + 1;
        else
            high = middle;
    }
    int found = request_from(store, low, &kept, err);
    if (found != 1) return found;
    if (kept.clock != clock || kept.kind != kind) return 0;
    *request = kept.request;
    return 1;
}

int request_note(struct store *store, const struct change *change, const struct answer *answer,
                 struct err *err) {
    struct account account = answer->account;
    if (answer->made) account.created = answer->clock;
    store->meta.requests++;
    return STORE_RUN(store, STATEMENT_REQUEST_KEEP, err, AS_ACCOUNT(&account), AS_TEXT(account.attributes),
                     AS_NUMBER(account.has_secret), AS_NATURAL(store->meta.requests),
                     AS_NUMBER(store->meta.elapsed_ms), AS_DIGEST(&change->request.scope),
                     AS_TEXT(change->request.key), AS_DIGEST(&change->request.fingerprint),
                     AS_NUMBER(change->kind), AS_NATURAL(answer->clock), AS_NUMBER(answer->at_ms));
}

// The number of the oldest request that was kept after that moment, or of the next one to come.
static int first_after(struct store *store, int64_t kept_ms, uint64_t *number, struct err *err) {
    struct row oldest = ROW_BEGIN(store, STATEMENT_REQUEST_OLDEST, AS_NUMBER(kept_ms));
    int found = row_next(&oldest, err);
    *number = found == 1 ? row_natural(&oldest, 0) : store->meta.requests + 1;
    row_end(&oldest);
    return found < 0 ? -1 : 0;
}

int requests_forget(struct store *store, struct err *err) {
    const struct store_meta *meta = &store->meta;
    uint64_t young, keep, most = forgotten_until(store, meta) + 1;
    if (meta->requests == 0) return 0;
    if (first_after(store, meta->elapsed_ms - STORE_REQUESTS_KEPT_MS, &keep, err) != 0) return -1;
    if (keep < most) { // too many; but none in its first minute
        if (first_after(store, meta->elapsed_ms - STORE_REQUESTS_MIN_MS, &young, err) != 0) return -1;
        keep = young < most ? young : most;
    }
    return STORE_RUN(store, STATEMENT_REQUEST_FORGET, err, AS_NATURAL(keep));
}
