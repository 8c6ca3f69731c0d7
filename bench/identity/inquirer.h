// Many connections in one loop, each of which asks, waits for the answer, checks it, and asks again.
//
//   CLOSED ──place_dial──► DIALLING ──greet──► GREETING ──line_ready──► READY: questions and answers
//     ▲                                                                   │ a manner with one question a
//     └───────────────────────────────────────────────────────────────────┘ connection: from the beginning
#pragma once

#include "inquiry.h"
#include "shared/gauge.h"
#include "shared/histogram.h"

#include "base/dice.h"
#include "base/err.h"

#include <stdio.h>

#define INQUIRER_DETAIL 120
#define INQUIRER_PLACES 8

struct inquirer_options {
    const struct manner *manner;
    char *server; // HOST:PORT,...; it is cut up
    enum work work;
    bool fill; // create the records that lookups ask for, and nothing else
    bool once; // Each request has its own connection.
    uint32_t connections, depth;
    uint32_t records; // that there are, or that `fill` makes
    uint32_t first;   // the number of the first record that `fill` creates
    double seconds, warmup, deadline;
    const char *login;    // a file of "NAME SECRET" lines
    const char *accounts; // a file of "LOGIN UUID" lines, which `fill` writes
    const char *token;    // an admin token, or NULL
    const char *begins;   // what is searched for
    const char *password; // of those who are made; NULL: none
    struct gauge gauge;
    bool json;
};

struct inquirer_report {
    uint64_t asked, right, wrong, missing; // in all
    uint64_t measured;                     // right, while it was measured
    struct reading before, from, to;       // nobody connected; while it was measured
    struct histogram latency;              // ns, from asking to the answer
    char first_wrong[INQUIRER_DETAIL * 2]; // what was wrong with the first that was
};

struct inquirer {
    const struct inquirer_options *options;
    struct inquirer_report *report;
    struct place places[INQUIRER_PLACES]; // a connection goes to each in turn
    uint32_t place_count;
    struct connections connections;
    struct line *lines;
    FILE *created;                  // --accounts during `fill`, or NULL
    struct credential *credentials; // the lines of --login, or of --accounts with the UUID as the secret
    uint32_t credential_count, next_credential;
    struct dice dice;
    uint32_t run;        // names of this run
    uint64_t budget;     // questions that may still be asked
    uint64_t under_way;  // asked and not answered
    uint32_t ready;      // lines
    uint64_t now_ns;     // of the turn
    uint64_t measure_ns; // since when it is measured; 0: not yet
    bool failed;
    struct err err;
};

// -1: err says what ended it before its time; the report tells what was counted until then.
int inquirer_run(const struct inquirer_options *options, struct inquirer_report *report, struct err *err);
