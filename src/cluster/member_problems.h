// Problem reports ("troubles"), each one sentence with its remedy. All nodes show the same reports, because
// each publishes its own in the roster (member_roster.h). A node without quorum reports that instead. The
// reports appear in `herald cluster status`, `GET /v1/cluster`, /health/ready and the metrics. The node that
// detects a problem also logs it.
#pragma once

#include <stdbool.h>

struct member;
struct member_view;

// Problems of one node, most serious first.
enum member_trouble {
    TROUBLE_LOST,    // etcd has lost changes that are in the account database
    TROUBLE_ETCD,    // the local etcd is not running
    TROUBLE_DIFFERS, // the voters' etcd data differs; reported by the coordinator
    TROUBLE_ROLL,    // the account database differs from that of the other nodes
    TROUBLE_TWIN,    // a copy of this node's data was started elsewhere
    TROUBLE_ANEW,    // the cluster also continues elsewhere; reported by the coordinator
    TROUBLE_LINKS,   // this node has no link for messages to some of the nodes that are online
    TROUBLE_COUNT
};

// Sets a problem of this node, or clears it if `text` is empty. Returns true if the text changed, so that the
// caller can log it. Call it on the cluster thread.
bool member_trouble(struct member *member, enum member_trouble which, const char *text);
// Joins all problems into `text`, which has ROSTER_TROUBLE bytes; empty if there are none.
void member_own_trouble(const struct member *member, char text[]);

// Updates TROUBLE_LINKS from the latest member_note_unlinked. Call it on the cluster thread.
void member_check_links(struct member *member);

// Fills view->trouble with a description of the lost quorum, based on view->answers.
void member_tell_lost(struct member_view *view);
