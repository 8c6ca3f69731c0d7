// Following the change log: an answer that goes on as long as the server does, and then another one from where it was, at whichever
// server.
//
//   changes_begin ──► servers_start, servers_wait ──► take, take, ... ──► the answer is over ──► changes_end, and again
#pragma once

#include "cli/manage/api.h"
#include "wire/frame.h"

struct changes {
    struct api *api;
    void (*heard)(void *context); // a server is there: before what it tells is taken
    // False: it is enough.
    bool (*take)(void *context, const struct value *change);
    void *context;
    char since[48]; // a clock, behind which it goes on; empty: with what changes from now on
    bool broken;    // what came is no change log, or it was enough
    struct ask ask; // to be started
    struct framer framer;
};

void changes_begin(struct changes *changes);
void changes_end(struct changes *changes);
bool changes_refused(const struct ask *over); // it would be answered in the same way again
