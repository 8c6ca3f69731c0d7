// Reads from the database what an application learns about a user. Both functions use worker->parser.
#pragma once

#include "http/oauth/endpoint.h"

// Fills the claims about the account of the state's `token`, with the rules of its `app`. `user` is valid until
// the call ends. Returns -1 on failure.
int oauth_load_user(struct call *call, unsigned scopes, struct oauth_user *user);
// Appends the claim `groups` as a JSON array of strings. Returns -1 on failure.
int oauth_load_groups(struct http_worker *worker, const struct app_settings *app,
                      const struct account *account, struct buf *out, struct err *err);
