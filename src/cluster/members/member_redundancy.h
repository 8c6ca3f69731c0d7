// Describes what the next failure would do to a cluster that has quorum. This module does no I/O.
#pragma once

#include "cluster/members/member_roster.h"

struct redundancy {
    size_t copies;             // An acknowledged write is on at least this many nodes.
    size_t tolerated_failures; // This many more voters can fail, whichever they are, before writes stop.
    char summary[ROSTER_TROUBLE];
};

// `online` is indexed like roster->members.
void redundancy_of(const struct roster *roster, const bool *online, struct redundancy *redundancy);
