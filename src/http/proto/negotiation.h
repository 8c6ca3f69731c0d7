// Content negotiation: the encoding and the language that a request prefers.
#pragma once

#include "http/proto/http.h"
#include "languages/languages.h"

// Returns whether Accept-Encoding allows gzip, and does not prefer an uncompressed response (RFC 9110, 12.5.3).
bool negotiation_wants_gzip(const struct http_request *request);
// Returns the built-in language that Accept-Language prefers, or NULL if the header names none.
const struct language *negotiation_language(const struct http_request *request);
