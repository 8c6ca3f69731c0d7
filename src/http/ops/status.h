// The server's status for admins: a few figures and the list of problems (base/problem_list.h).
#pragma once

#include "http/api_section.h"
#include "http/http_settings.h"
#include "store/store.h"

extern const struct api_section status_api;

struct status_parts {
    bool files;  // the field `files`
    bool logins; // the names of users in the causes of problems
};

struct http_server;
// Appends the status as a JSON object. `settings` and `store` belong to the calling thread. Figures that cannot be
// read are 0. Returns -1 when out of memory.
int status_write(const struct http_server *server, const struct http_settings *settings, struct store *store,
                 struct status_parts parts, struct buf *out);
