// The configuration with which a reverse proxy protects the site of an application (forward authentication).
// docs/admin/forward-auth.md explains it to admins, and tests/system/signin/test_forward_proxies.py runs it.
#pragma once

#include "http/apps/app_admin.h"

// Appends the configuration for `proxy`, which is "nginx", "caddy" or "traefik". The text is ASCII and ends with
// a newline. Returns false and fills `refusal` if there is no such configuration; `out` is then unchanged.
bool proxy_config_write(struct buf *out, struct str proxy, const struct app_server *server,
                        const struct app *app, struct app_refusal *refusal);
