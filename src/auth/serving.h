// What a server of any protocol stands on: the stream, HTTP, and whatever comes next.
#pragma once

struct desk;
struct loop;
struct proposer;
struct conn_limits;
struct workers;

struct serving {
    struct loop *loop;            // of the core thread
    struct workers *workers;      // its connections live there,
    struct conn_limits *visitors; // are counted here,
    struct desk *desk;            // and here it is decided who they are
    struct proposer *proposer;    // changes of the roll
    const char *directory;        // where that is: readers are opened on it; outlives all
};
