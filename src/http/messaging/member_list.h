// The member list of a group, of General or of a user room, with its filters and its search.
#pragma once

#include "http/call.h"

typedef int member_lister(struct store *store, const struct uuid *room, uint64_t after, unsigned limit,
                          member_callback *each, void *context, struct err *err);

struct member_source {
    // Checks that the client may see the members of call->target. Returns false after it has sent an error response.
    bool (*permit)(struct call *call);
    member_lister *all, *flagged;
};

// Responds with a page of members, or waits for presence and lets the route's handler run again.
void member_list_respond(struct call *call, const struct member_source *source);
