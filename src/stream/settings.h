// What the stream can be told: filled by daemon/settings.c from daemon/options.h, where the defaults and the permitted values are.
#pragma once

#include "base/text.h"
#include "net/networks.h"
#include "tree/settings.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tls_context;

enum anonymous { ANONYMOUS_ACCEPT, ANONYMOUS_REFUSE };
enum stream_registration { STREAM_REGISTRATION_OPEN, STREAM_REGISTRATION_CLOSED };

#define PRIVATE_REFUSAL "this server is private; sign in, or start heraldd with --open for a public server"

// A private server refuses anonymous clients and the accounts of other servers. It adds this number to the load that
// it announces, so that no federated server redirects clients to it, whichever product that server runs.
#define PRIVATE_LOAD 1000000000u

#define SETTINGS_MAX_LISTEN 16

struct stream_settings {
    struct address listen; // and at listen_more, which have listen_count - 1
    struct address listen_more[SETTINGS_MAX_LISTEN - 1];
    size_t listen_count;
    struct networks proxy_from; // who tells by the PROXY protocol for whom it connects
    struct tls_context *tls;    // for those who begin with a ClientHello; NULL: only links use TLS. Not owned
    bool plaintext;             // clients and servers on other machines may do without TLS
    char advertise[ADDRESS_HOST_MAX + 1]; // empty: the address of `listen`
    uint16_t advertise_port;              // 0: that of `listen`
    struct tree_settings tree;            // its secret: wipe
    enum anonymous anonymous;             // who has no account
    enum stream_registration registration;
    bool is_private;                    // The server lacks the option `open`.
    bool private_directory;             // Only admins may look up users.
    char speakers[LOGIN_MAX_BYTES + 1]; // the group whose members alone speak to everybody; empty: all do

    size_t max_message;                // bytes of a line
    unsigned max_depth;                // nesting of JSON
    uint64_t first_message_timeout_ms; // until a first complete line
    uint64_t publish_limit;            // bytes a second, counted for each who hears them; 0: no limit

    unsigned reel_segments;
    size_t reel_segment_size; // bytes; at least max_message + ACTIVITY_FRAME_SLACK
    uint64_t heartbeat_ms;    // between heartbeats to clients that want them; 0: none
    uint64_t drain_ms;        // how long a stopping server lets its clients take what is pending
};
