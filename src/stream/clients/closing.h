// Why a connection ends: one list for the enum, the log and the counters.
#pragma once

// name, words for the log
#define CLOSE_REASONS(X)                                                                                     \
    X(GONE, "the peer closed the connection")                                                                \
    X(LOGOUT, "closed normally")                                                                             \
    X(REFUSED, "a message was refused")                                                                      \
    X(REDIRECTED, "redirected to another server")                                                            \
    X(LAPPED, "slow consumer (lapped): it fell behind the ring buffer")                                      \
    X(TLS, "TLS protocol error")                                                                             \
    X(SILENT, "timed out waiting for a complete message")                                                    \
    X(LINGERED, "timed out waiting for the peer to close")                                                   \
    X(LIMIT, "a connection limit was reached")                                                               \
    X(MEMORY, "out of memory")                                                                               \
    X(ADOPTED, "the connection became a server link")                                                        \
    X(ENDED, "its account was renamed, converted, disabled or deleted, or its password changed")             \
    X(NO_QUORUM, "this node has no quorum")                                                                  \
    X(STOPPING, "the server is stopping")

enum close_reason {
#define CLOSE_ENUM(name, words) CLOSE_##name,
    CLOSE_REASONS(CLOSE_ENUM)
#undef CLOSE_ENUM
        CLOSE_COUNT
};

const char *close_words(enum close_reason reason);
