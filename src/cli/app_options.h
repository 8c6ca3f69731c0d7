// The rows of cli/options.h that belong only to `herald app`. The first row must remain `redirect`.
#pragma once

#define CLI_APP_OPTIONS(X)                                                                                   \
    X(redirect, "--redirect", NULL, "URI", ONE, CLI_IN(app), "where sign-in may return to; repeatable")      \
    X(after_logout, "--after-logout", NULL, "URI", ONE, CLI_IN(app),                                         \
      "where sign-out may return to; repeatable")                                                            \
    X(backchannel_logout, "--backchannel-logout", NULL, "URL", ONE, CLI_IN(app),                             \
      "where Herald reports that a session has ended")                                                       \
    X(forward, "--forward", NULL, "URL", ONE, CLI_IN(app), "protect this site with forward authentication")  \
    X(allow_origin, "--allow-origin", NULL, "URL", ONE, CLI_IN(app),                                         \
      "let this origin post to the protected site; repeatable")                                              \
    X(app_passwords, "--app-passwords", NULL, NULL, NONE, CLI_IN(app),                                       \
      "let programs open the protected site with app passwords")                                             \
    X(proxy, "--proxy", NULL, "PROXY", ONE, CLI_IN(app),                                                     \
      "print the configuration for nginx, caddy or traefik")                                                 \
    X(sssd, "--sssd", NULL, NULL, NONE, CLI_IN(app), "print the setup script for a Linux host")              \
    X(display_name, "--display-name", NULL, "TEXT", ONE, CLI_IN(app), "the name that users see")             \
    X(app_url, "--url", NULL, "URL", ONE, CLI_IN(app), "where users open the application")                   \
    X(app_scope, "--scope", NULL, "SCOPE", ONE, CLI_IN(app),                                                 \
      "always grant profile, email or groups; repeat it, or use commas or spaces")                           \
    X(claim_from, "--from", NULL, "SOURCE", ONE, CLI_IN(app), "use the user's login, name, email or groups") \
    X(groups_from_rules, "--groups-from-rules", NULL, NULL, NONE, CLI_IN(app),                               \
      "send only the groups that claim rules give")                                                          \
    X(app_group, "--group", NULL, "GROUP", ONE, CLI_IN(app),                                                 \
      "admit the members of GROUP (repeatable), or limit a claim rule to them")                              \
    X(everyone, "--everyone", NULL, NULL, NONE, CLI_IN(app), "admit all enabled users")                      \
    X(app_account, "--account", NULL, "LOGIN", ONE, CLI_IN(app), "act as this user with client_credentials") \
    X(public_client, "--public", NULL, NULL, NONE, CLI_IN(app),                                              \
      "a browser or mobile client without a secret")                                                         \
    X(stream, "--stream", NULL, NULL, NONE, CLI_IN(app), "let its access tokens use the messaging API")      \
    X(directory, "--directory", NULL, NULL, NONE, CLI_IN(app), "let it bind to the LDAP server")             \
    X(app_unix, "--unix", NULL, NULL, NONE, CLI_IN(app), "let Linux hosts read the Unix accounts")           \
    X(require_pkce, "--require-pkce", NULL, NULL, NONE, CLI_IN(app),                                         \
      "require PKCE although it has a secret")                                                               \
    X(allow_http, "--allow-http", NULL, NULL, NONE, CLI_IN(app), "allow http URIs beyond loopback")          \
    X(second_factor, "--second-factor", NULL, NULL, NONE, CLI_IN(app), "refuse password-only sessions")      \
    X(client_secret_file, "--client-secret-file", NULL, "FILE", ONE, CLI_IN(app),                            \
      "keep the existing client secret that is in FILE")                                                     \
    X(unset, "--unset", NULL, "OPTION", ONE, CLI_IN(app), "turn an option off, such as everyone")            \
    X(now, "--now", NULL, NULL, NONE, CLI_IN(app), "withdraw the old keys at once, after a leak")
