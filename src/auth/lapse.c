// The dates of a connected account. Rule numbers refer to lapse.h.
#include "auth/lapse.h"

#include "upstream/options.h"
#include "wire/json_writer.h"

#include <stdatomic.h>
#include <string.h>

#define MINUTE_MS           INT64_C(60000)
#define HOUR_MS             (60 * MINUTE_MS)
#define POSTPONEMENT_MAX_MS (30 * 24 * HOUR_MS) // rule 2

static _Atomic int64_t resumed_ms, stopped_ms, restarted_ms, restored_ms;

void lapse_set_record(const struct lapse_record *record) {
    resumed_ms = record->resumed_ms;
    stopped_ms = record->stopped_ms;
    restarted_ms = record->restarted_ms;
    restored_ms = record->restored_ms;
}

static int64_t period_ms(void) {
    return upstream_options()->lapse_ms;
}

static int64_t clamp(int64_t value, int64_t least, int64_t most) {
    return value < least ? least : value > most ? most : value;
}

// `wanted_ms` is the time to which rule 2 would postpone the lapse without its limit.
static int64_t postpone(int64_t confirmed_ms, int64_t wanted_ms) {
    int64_t own_ms = confirmed_ms + period_ms();
    if (own_ms <= restored_ms) return own_ms;
    int64_t limit_ms = own_ms + POSTPONEMENT_MAX_MS, limited_ms = clamp(wanted_ms, own_ms, limit_ms);
    if (limit_ms <= stopped_ms) return limited_ms; // rule 3
    return clamp(restarted_ms + period_ms() / 4, limited_ms, INT64_MAX);
}

int64_t lapse_time(int64_t confirmed_ms) {
    return postpone(confirmed_ms, resumed_ms + period_ms() / 4);
}

int64_t lapse_latest_time(int64_t confirmed_ms) {
    return postpone(confirmed_ms, INT64_MAX);
}

int64_t lapse_reminder_time(int64_t confirmed_ms) {
    return confirmed_ms + period_ms() - period_ms() / 4;
}

uint32_t lapse_interruption_ms(void) {
    return (uint32_t)clamp(period_ms() / 10, MINUTE_MS, HOUR_MS);
}

void lapse_write_session(struct json_writer *json, struct store *store, const struct account *account,
                         int64_t now_ms) {
    struct stored_subject subject;
    if (store_subject(store, account, &subject, NULL) != 1) return;
    json_put_bool(json, "connected", true);
    json_put_time(json, "lapses_at", lapse_time(subject.confirmed_ms));
    if (strcmp(subject.issuer, upstream_options()->issuer) != 0)
        return; // No sign-in could confirm the account.
    if (now_ms - subject.confirmed_ms >= period_ms() / 10) {
        json_put_bool(json, "renew", true);
        json_put_int(json, "renew_every", period_ms() / 10 / 1000);
    }
    if (now_ms >= lapse_reminder_time(subject.confirmed_ms)) json_put_bool(json, "lapses_soon", true);
}
