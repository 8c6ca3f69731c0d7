// The option `push_origins`, which lists the push services that the server may contact.
//
// Users choose their endpoints, so this list keeps the server from sending requests into its own network. An entry is
// a scheme and a host with an optional port, such as https://*.push.apple.com. Each label of the host may contain
// one `*`, which matches one or more of the characters a-z, 0-9 and the hyphen. Commas separate the entries.
#pragma once

#include "base/text.h"

#define PUSH_ORIGINS_MAX 1000 // bytes of the list
#define PUSH_ORIGIN_MAX  255  // bytes of an endpoint's origin

// The push services of Chrome, Chromium, Safari, Firefox and Edge.
#define PUSH_ORIGINS_DEFAULT                                                                                 \
    "https://fcm.googleapis.com, https://jmt*.google.com, https://*.push.apple.com, "                        \
    "https://*.push.services.mozilla.com, https://*.notify.windows.com"

bool push_origins_are_valid(const char *list);

// Returns the origin of an endpoint that is well-formed (wire/push_change.h) and starts with an entry of the list and
// then a slash. Returns an empty string for any other endpoint. The list must be valid.
struct str push_origins_match(const char *list, struct str endpoint);
