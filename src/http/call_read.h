// Reads and validates the parameters and headers of an HTTP request.
#pragma once

#include "http/call.h"

// --- reading the request (call_read.c). False: has answered
// What can be said of any request: its parameters and headers are known and well-formed. Fills call->target.
bool call_check(struct call *call);
bool call_read_clock(struct call *call); // Herald-Clock, into call->clock
// Parameter `name`, decoded into worker->text, which the next one reuses. *found: is it there?
bool call_parameter(struct call *call, const char *name, bool *found, struct str *value);
bool call_switch(struct call *call, const char *name, bool *on); // one that is true or false
bool call_header(struct call *call, const char *name, bool *found, struct str *value);
bool call_limit(struct call *call, unsigned *limit);                     // parameter `limit`
bool call_if_match(struct call *call, struct change *change);            // and If-None-Match
bool call_not_modified(struct call *call, uint64_t version, bool *same); // If-None-Match
// "EPOCH.CLOCK" or "CLOCK" (then *epoch is left alone).
bool call_parse_clock(struct str text, uint64_t *epoch, uint64_t *clock);

// --- who has it
bool call_read_concern(struct call *call); // Herald-Write-Concern, into call->copies. False: has answered
