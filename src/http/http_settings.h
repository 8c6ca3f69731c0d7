// What the options say of the server.
#pragma once

#include "http/proto/cors.h"
#include "net/networks.h"
#include "net/sock.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum registration { REGISTRATION_OPEN, REGISTRATION_ADMIN };
enum directory { DIRECTORY_PUBLIC, DIRECTORY_AUTHENTICATED, DIRECTORY_ADMIN };
enum addresses { ADDRESSES_PUBLIC, ADDRESSES_ADMIN };
enum self_service { SELF_SERVICE_ALL, SELF_SERVICE_PASSWORD };
enum web { WEB_NO, WEB_YES };

struct http_settings {
    struct address listen;
    struct networks proxy_from;              // the stream's
    struct networks forwarded_from;          // reverse proxies whose X-Forwarded-For is trusted
    enum registration registration;          // who may create accounts
    enum directory directory;                // who may look up
    enum addresses addresses;                // who sees where accounts were made from
    enum directory metrics;                  // the clients that may read /metrics
    enum self_service self_service;          // what users may change in their own account
    unsigned password_min;                   // characters in a new password
    enum web web;                            // whether the page is served
    char allow_origin[CORS_ORIGINS_MAX + 1]; // web pages that may ask; empty: none
    char address[256]; // where people find the server, such as https://herald.example.org; empty: not said
    uint64_t request_timeout_ms; // until a request is here
    uint64_t idle_timeout_ms;    // between requests, and for a client that does not read
    uint64_t drain_ms;
    struct tls_context *tls;   // for those who begin with a ClientHello; NULL: TLS is not spoken. Not owned
    bool plaintext;            // clients on other machines may do without TLS
    size_t max_message;        // the stream's
    bool anonymous;            // likewise: who has no account may post and hear
    char name[65];             // of the server
    bool counts_registrations; // there is a limit for new accounts from one address
};
