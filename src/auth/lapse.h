// Computes when a connected account lapses. daemon/lapse_plan.h acts on the result.
//
// Rules:
//  1. An account's *own date* is one period (the option provider_lapse) after its last confirmation.
//  2. After an interruption (store/directory/lapses.h) of at least lapse_interruption_ms, a quarter of the period
//     remains. All interruptions together postpone a lapse by at most 30 days beyond the own date.
//  3. A stop of more than a week gives its quarter even beyond that limit, so that neither it nor a jump of the clock lets
//     everybody lapse. It must have begun before the limit, or repeated stops would keep a leaver for ever.
//  4. Nothing postpones an own date that had passed when the database was restored.
//
// The record of interruptions belongs to the process, and any thread may call these functions. GET /v1/status has the
// object `provider` with `connected`, `lapsed` and `next_lapse` (http/ops/status.c).
#pragma once

#include "store/directory/lapses.h"

void lapse_set_record(const struct lapse_record *record);

// All times are wall clock times. Each result grows with `confirmed_ms`.
int64_t lapse_time(int64_t confirmed_ms);
// Returns when the account lapses even if the provider fails.
int64_t lapse_latest_time(int64_t confirmed_ms);
// From this time on, the user is asked to sign in. It is a quarter of the period before the own date.
int64_t lapse_reminder_time(int64_t confirmed_ms);

// Returns a tenth of the period, but at least a minute and at most an hour.
uint32_t lapse_interruption_ms(void);

// Adds the fields that the session of a connected account has. It adds nothing for a local account, or after an error.
struct json_writer;
void lapse_write_session(struct json_writer *json, struct store *store, const struct account *account,
                         int64_t now_ms);
