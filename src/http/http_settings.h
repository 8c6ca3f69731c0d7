// The configuration options of the HTTP server.
#pragma once

#include "http/proto/cors.h"
#include "net/networks.h"
#include "net/sock.h"
#include "notify/push_origins.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum registration { REGISTRATION_OPEN, REGISTRATION_ADMIN };
enum directory { DIRECTORY_PUBLIC, DIRECTORY_AUTHENTICATED, DIRECTORY_ADMIN };
enum self_service { SELF_SERVICE_ALL, SELF_SERVICE_PASSWORD };
enum web { WEB_NO, WEB_YES };

struct http_settings {
    struct address listen;
    struct networks proxy_from;              // peers that use the PROXY protocol, also on the messaging port
    struct networks forwarded_from;          // reverse proxies whose X-Forwarded-For is trusted
    enum registration registration;          // permission to create accounts
    enum directory directory;                // permission to look up users
    enum directory metrics;                  // the clients that may read /metrics
    enum self_service self_service;          // what users may change in their own account
    enum self_service given_self_service;    // the option, which alone restricts avatars and status texts
    unsigned password_min;                   // minimum characters in a new password
    enum web web;                            // whether the web UI is served
    char allow_origin[CORS_ORIGINS_MAX + 1]; // origins allowed by CORS; empty for none
    char address[256];           // public URL, such as https://herald.example.org; empty if not configured
    char ldap_base[256];         // the base DN, also while LDAP is off
    uint16_t ldap_port;          // 0 while LDAP is off
    uint64_t request_timeout_ms; // time limit for receiving a complete request
    uint64_t idle_timeout_ms;    // time limit between requests, and for a client that does not read
    uint64_t drain_ms;
    // Used for clients that start with a TLS ClientHello. NULL if TLS is disabled. Not owned.
    struct tls_context *tls;
    bool plaintext;             // whether remote clients may connect without TLS
    size_t max_message;         // message size limit, the same as on the messaging port
    bool anonymous;             // whether unauthenticated clients may subscribe, and publish over a WebSocket
    bool stream_registration;   // whether unauthenticated clients may register over TCP
    char name[65];              // the server's name
    bool tls_self_signed;       // whether the certificate comes from tls = auto
    bool counts_registrations;  // whether new accounts are rate limited per client address
    unsigned resets_per_client; // "forgot password" requests in ten minutes; 0 for no limit
    char push_origins[PUSH_ORIGINS_MAX + 1]; // the permitted push services; empty if push is off
    bool is_private;                         // The server lacks the option `open`.
};
