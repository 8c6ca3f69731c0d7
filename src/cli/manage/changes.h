// Follows the change feed, an HTTP response that reports database changes until the connection ends. The
// caller then resumes from the last database revision, at any server.
//
//   changes_begin ──► servers_start, servers_wait ──► take, take, ... ──► response ends ──► changes_end, repeat
#pragma once

#include "cli/connect/api.h"
#include "wire/frame.h"

struct changes {
    struct api *api;
    void (*heard)(void *context); // called when a server responds, before its first change
    // Called for each change. Returns false to stop.
    bool (*take)(void *context, const struct value *change);
    void *context;
    char since[48]; // the revision to resume after; empty to start with new changes
    bool broken;    // the response is not a change feed, or `take` returned false
    struct ask ask; // the request, which the caller starts
    struct framer framer;
};

void changes_begin(struct changes *changes);
void changes_end(struct changes *changes);
bool changes_refused(const struct ask *over); // true if a retry would be refused again
