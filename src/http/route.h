// A route: who may ask what, where, and what it takes and gives. The table of them is routes.c.
#pragma once

#include "http/proto/http.h"

#include <stdbool.h>

#define ROUTE_PARAMS 2u // in a path, at most

struct call;

enum who {
    WHO_ANYONE,   // and no credentials are looked at
    WHO_READER,   // as `directory` says
    WHO_LISTENER, // as `anonymous` says
    WHO_CREATOR,  // as `registration` says
    WHO_OWNER,    // the account itself, or an admin
    WHO_ACCOUNT,  // any account
    WHO_KNOWN,    // any account, or an admin
    WHO_SIGNS_IN, // the account that the body names
    WHO_SESSION,  // any account, by its session
    WHO_ADMIN,
    WHO_MONITOR, // depends on the option `metrics`; like WHO_ANYONE while that is `public`
};

enum takes {
    TAKES_NOTHING,
    TAKES_JSON,
    TAKES_PATCH,    // JSON, also as a merge patch
    TAKES_ACTIVITY, // JSON, also as Activity Streams name it
    TAKES_BYTES,    // anything
};

struct route {
    enum http_method method;
    const char *path; // "{uuid}", "{member}" or "{session}" stands for one segment, "{key}" for the rest
    enum who who;
    enum takes takes;
    size_t limit;                        // of the body; 0: what the stream takes (max_message)
    void (*handle)(struct call *call);   // of what reads: answers
    bool (*prepare)(struct call *call);  // of what changes: fills call->edit; false: has answered
    bool many;                           // `prepare` is asked again after each change, until it has answered
    const char *query;                   // parameters it knows, blank between
    const char *headers;                 // that it looks at beyond those all look at
    const char *operation, *tag, *about; // for the document; tag NULL: it is not in it
    const char *summary;                 // title of the operation in the OpenAPI document
    const char *body;                    // schema of what it takes
    const char *gives;                   // "200 Identity,304,404": status and schema of answers
};
