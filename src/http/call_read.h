// Reads and validates the parameters and headers of an HTTP request.
#pragma once

#include "http/call.h"

// Unless stated otherwise, these functions return false after they have sent an error response.

// Checks that all query parameters are known and the common headers are well-formed. Fills call->target.
bool call_check(struct call *call);
// Returns false if the Herald-Account header names another user than call->account. Clients send it so that they
// cannot act as a user who has signed in since, in another tab or at the source of their tokens.
bool call_is_expected_account(const struct call *call);
// Parses the Herald-Clock header into call->clock.
bool call_read_clock(struct call *call);
// Decodes the query parameter `name` into worker->text, which the next call overwrites. Sets *found to
// whether the parameter is present.
bool call_parameter(struct call *call, const char *name, bool *found, struct str *value);
// Like call_parameter, but reads a plus sign as a space, which is how forms and URLSearchParams encode it.
bool call_search_parameter(struct call *call, const char *name, bool *found, struct str *value);
// Parses a true/false query parameter.
bool call_switch(struct call *call, const char *name, bool *on);
bool call_header(struct call *call, const char *name, bool *found, struct str *value);
// Returns a header's value, which is empty if the header is absent or repeated. Never sends a response.
struct str call_header_text(const struct call *call, const char *name);
// Parses the page size parameter `limit`.
bool call_limit(struct call *call, unsigned *limit);
// Parses If-Match and If-None-Match for a write.
bool call_if_match(struct call *call, struct change *change);
// Sets *same if If-None-Match matches `version`.
bool call_not_modified(struct call *call, uint64_t version, bool *same);
// Parses "EPOCH.CLOCK", or "CLOCK", which leaves *epoch unchanged. Returns false for invalid text, and never
// sends a response.
bool call_parse_clock(struct str text, uint64_t *epoch, uint64_t *clock);

// Parses the Herald-Write-Concern header into call->copies.
bool call_read_concern(struct call *call);

// Combines an ID, which may be nil, and the client's address into an ID for a rate table.
struct uuid call_rate_id(const struct call *call, struct uuid id);
