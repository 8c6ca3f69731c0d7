// The routes that administer applications.
#pragma once

#include "http/api_section.h"
#include "store/store.h"

extern const struct api_section apps_api;

// Responds to the result of a write of these routes. Returns false, without responding, if the write is another
// route's or its outcome needs no special response.
bool apps_changed(struct call *call, const struct answer *answer);
