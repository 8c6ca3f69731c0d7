// The table of routes: docs/openapi.yaml is made of it.
#pragma once

#include "http/proto/conn.h"
#include "http/route.h"

const struct route *route_at(unsigned index); // NULL: beyond the last
unsigned route_index(const struct route *route);

// The route for a method (HEAD: that of GET). NULL: none; then *allowed has a bit (1u << method) for each
// method that the path knows, 0: it is no path of ours. `params` get what stands for each {...}, still encoded.
const struct route *route_match(enum http_method method, struct str path, struct str params[ROUTE_PARAMS],
                                unsigned *allowed);
// The media types that a body may have; NULL: there are no more.
const char *route_media(enum takes takes, unsigned index);
// Returns whether `value`, from Content-Type, names one of these media types.
bool route_takes_media(enum takes takes, struct str value);
// "Allow: GET, HEAD\r\n"
int route_allow(unsigned allowed, struct buf *out);

// --- what can be said of a request by its head, before its body comes. On its worker's thread --------------

// Finds conn->route. True: a body of at most *body_max bytes is taken; false: has answered.
bool head_take(struct conn *conn, size_t *body_max);
