// The server's status for admins: a few figures and the list of problems (base/problem_list.h).
#pragma once

#include "http/api_section.h"
#include "http/http_settings.h"
#include "store/store.h"

extern const struct api_section status_api;

struct http_server;
// Appends the status as a JSON object. `settings` and `store` belong to the calling thread. Figures that cannot be
// read are 0. Without `with_logins`, the causes of problems name no users. Returns -1 when out of memory.
int status_write(const struct http_server *server, const struct http_settings *settings, struct store *store,
                 bool with_logins, struct buf *out);
