// The state and callbacks of the connection state machine (the "plan"). A slot holds one connection or
// connection attempt, and a round is one pass over the server list. The numbered rules are in plan.h.
#pragma once

#include "base/dice.h"
#include "client/where.h"
#include "wire/message.h"

#include <herald.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PLAN_SLOTS         16
#define PLAN_HEAD_START_MS 250u
#define PLAN_STAY_MS       5000u
#define PLAN_REGISTER_MS   10000u
#define PLAN_REFUSALS      8u
#define PLAN_PAUSE_LEAST   200u
#define PLAN_PAUSE_FIRST   400u
#define PLAN_PAUSE_MOST    10000u
#define PLAN_TROUBLE_SIZE  160
#define PLAN_TEXT_SIZE     1024
#define PLAN_HOPS          32  // redirects remembered to detect a loop
#define PLAN_LEARNT        32  // maximum number of discovered servers (rule 9)
#define PLAN_ROLL_SIZE     256 // size of an account database ID (rule 11)

struct plan_settings {
    bool once;
    bool registers;
    bool rooms;    // the session requires room support (rule 11)
    bool one_room; // the session subscribes to one room
    uint32_t connect_timeout_ms, give_up_ms, max_redirects;
};

// The callbacks through which the connection state machine performs I/O. They must not call any plan_
// function.
struct plan_ops {
    // Opens connection number `slot` to the server, skipping the server's first `skip` addresses. The
    // implementation must call plan_accepted or plan_closed later, after this callback has returned.
    void (*dial)(void *context, unsigned slot, const struct where *where, unsigned skip);
    // Returns how many of the server's addresses were tried or skipped, or 0 if no address is left.
    unsigned (*dialled)(void *context, unsigned slot);
    void (*hang_up)(void *context, unsigned slot); // closes the connection; no more events may follow
    // Sends LOGIN, REGISTER or LOGOUT. Returns true if it sent a LOGIN with a resume position (`since`). With
    // `bare`, the position is left out.
    bool (*say)(void *context, unsigned slot, enum command command, bool bare);
    void (*tell)(void *context, const struct herald_event *event); // the caller adds user and password
    bool (*unsent)(void *context);                                 // true if messages are queued
    bool (*said)(void *context);                 // true if messages sent on this connection are unconfirmed
    bool (*moves)(void *context, unsigned slot); // true if the server read or sent data since the last call
    // Called when the connection ends. After a REDIRECT (`redirected`), messages that the server did not
    // accept may be resent. Returns the number of unconfirmed messages of this connection.
    uint64_t (*over)(void *context, bool redirected);
};

enum plan_phase { PLAN_PAUSE, PLAN_ROUND, PLAN_IN, PLAN_LEAVING, PLAN_ENDED };
enum plan_register { REGISTER_NO, REGISTER_WANTED, REGISTER_UNSURE };
enum slot_state { SLOT_FREE, SLOT_DIALLING, SLOT_IN_LINE, SLOT_ASKED, SLOT_CHOSEN };

struct plan_server {
    struct where where;
    uint32_t latency_ms;
    uint64_t arrival;                // rank by connect time in the current pass; 0 if not connected
    char trouble[PLAN_TROUBLE_SIZE]; // why the server failed in the current pass
    bool spoke;                      // `trouble` is the server's own error message
    unsigned skip;                   // number of addresses that accepted but did not respond
    bool bare;                       // omit the resume position from the next LOGIN (rule 10)
};

struct plan_slot {
    enum slot_state state;
    size_t server;
    enum command asked;
    bool goes_on; // the LOGIN included a resume position (rule 10)
    bool welcome; // got LOGIN_SUCCESS, awaiting the database ID (rule 11)
    uint64_t since, deadline;
    uint64_t arrival; // position in the queue for a login
};

struct plan {
    const struct plan_ops *ops;
    void *context;
    struct plan_settings settings;
    struct dice dice;
    enum plan_phase phase;
    struct plan_slot slots[PLAN_SLOTS];
    unsigned chosen; // index of the logged-in connection

    struct plan_server *servers; // `count` servers, plus the target of the last REDIRECT
    size_t count, listed;        // number of all servers; number of configured servers, which come first
    size_t *order;               // server indexes, nearest first (rule 1)
    bool measured;               // `order` has been measured by connecting to all servers
    size_t *line;                // the servers to try in the current pass, in order
    size_t line_len, next;
    uint64_t next_dial; // when to start connecting to the next server
    uint64_t arrivals;
    size_t redirector; // the server that redirected or was lost (rule 12), to be tried last; `count` for none

    uint64_t now, until;       // current time; end of the retry pause or logout timeout
    uint64_t apart;            // start of the period without a stable login
    uint64_t in;               // time of the login
    unsigned failures;         // consecutive failures, which determine the backoff
    unsigned refusals;         // consecutive LOGIN_FAILED after a successful login
    bool known;                // the password was accepted once
    char roll[PLAN_ROLL_SIZE]; // account database ID (rule 11); "" if not known yet
    enum plan_register registering;
    bool leaving;  // plan_logout was called
    bool returned; // with `once`: the server list was retried after a failed redirect

    uint64_t hops[PLAN_HOPS]; // hashes of the redirects (from, to)
    unsigned redirects;
    char trail[PLAN_TEXT_SIZE];
    uint64_t doubtful; // sent messages that no server confirmed
    char text[PLAN_TEXT_SIZE];
};
