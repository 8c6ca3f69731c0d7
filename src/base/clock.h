// Time. Pure cores take it as an argument; only the rims ask for it here.
#pragma once

#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

uint64_t clock_monotonic_ms(void); // since some start; never jumps
int64_t clock_wall_ms(void);       // since 1970 UTC; may jump
int64_t clock_wall_us(void);       // The same clock, in microseconds.

// While the system clock is at least `limit_ms` away from the monotonic time plus `offset_ms`, the wall clock above
// returns that sum instead, in all threads. An offset of 0 ends this. Only a cluster node calls it (member_clock.h).
void clock_expect(int64_t offset_ms, int64_t limit_ms);
int64_t clock_system_ms(void); // The wall clock without that correction.

// The pause before the next try, after one of `ms` (0: there was none): `first_ms`, then twice as long each time, `most_ms` at most.
unsigned clock_backoff(unsigned ms, unsigned first_ms, unsigned most_ms);

#define CLOCK_RFC3339_SIZE 25 // "2026-01-31T23:59:59.123Z" and the terminator
void clock_rfc3339(int64_t wall_ms, char text[CLOCK_RFC3339_SIZE]);
bool clock_parse(struct str text, int64_t *wall_ms); // only what clock_rfc3339 writes
// Parses the start of a period into milliseconds since 1970. Accepts a duration before `now_ms` ("5m", "1d"), a date with an
// optional time (base/time_text.h), whose default zone is UTC, or a number of at least 13 digits, which is taken as it is.
bool clock_parse_since(struct str text, int64_t now_ms, uint64_t *since_ms);

// The date and time of day where the reader is, by the time zone that this machine is in now: a laptop travels while a program runs.
// False: that year has no date.
bool clock_here(time_t time, struct tm *here);
