// The risk of two nodes. See two_nodes.h.
#include "base/two_nodes.h"

#include <stdio.h>

const char *two_nodes_risk(struct str sole_voter, char risk[LISTED_TEXT_SIZE]) {
    if (sole_voter.len == 0) {
        (void)snprintf(risk, LISTED_TEXT_SIZE, "both nodes are voters, so writes stop while either is down");
        return "add a third node, or set voters = 1 on both nodes; "
               "if one is lost, run herald cluster recover on the other";
    }
    (void)snprintf(
        risk, LISTED_TEXT_SIZE,
        "%.*s is the only voter, so writes stop while it is down, and a recovery without it can lose "
        "the latest writes",
        (int)sole_voter.len, sole_voter.ptr);
    return "set voters = 2 on both nodes so that every acknowledged write is on both, "
           "or add a third node and remove any voters = 1";
}
