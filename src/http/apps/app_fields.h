// The names of an application's flags and default scopes in JSON.
#pragma once

#include "wire/app.h"
#include "wire/signin_change.h"

static const struct {
    const char *name;
    unsigned flag;
} app_flag_fields[] = {
    {"everyone", APP_EVERYONE},
    {"public", APP_PUBLIC},
    {"stream", APP_STREAM},
    {"directory", APP_DIRECTORY},
    {"require_pkce", APP_REQUIRE_PKCE},
    {"allow_http", APP_ALLOW_HTTP},
    {"second_factor", APP_SECOND_FACTOR},
    {"app_passwords", APP_PASSWORDS},
    {"unix", APP_UNIX},
    {"groups_from_rules", APP_GROUPS_FROM_RULES},
};

static const struct {
    const char *name;
    unsigned scope;
} app_default_scopes[] = {{"profile", SCOPE_PROFILE}, {"email", SCOPE_EMAIL}, {"groups", SCOPE_GROUPS}};
