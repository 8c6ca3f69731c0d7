// The error page for an unregistered client ID, redirect URI or after-logout URI. Redirecting to such a URI would make
// this server an open redirector, so the page shows the command that registers it.
#pragma once

#include "http/oauth/endpoint.h"

// Responds with 400, keeps the headers in worker->header, and frees the call. `app` is NULL for an unknown client.
enum step_result unregistered_send_page(struct call *call, const struct app *app);
