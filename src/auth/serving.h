// The shared services that the server for each protocol (TCP, HTTP) is built on.
#pragma once

struct desk;
struct loop;
struct proposer;
struct conn_limits;
struct workers;

struct serving {
    struct loop *loop;            // the main thread's event loop
    struct workers *workers;      // the worker threads that serve connections
    struct conn_limits *visitors; // counts connections and enforces their limits
    struct desk *desk;            // the authenticator
    struct proposer *proposer;    // submits changes to the account database
    const char *directory;        // the data directory, for opening readers; outlives all servers
};
