// The addresses of the cluster's other nodes. See cluster_nodes.h.
#include "stream/links/cluster_nodes.h"

#include "cluster/members/member.h"

#include <stdio.h>
#include <string.h>

// Appends a node's client address. If the node listens on a wildcard address, the host of its cluster address
// is used instead.
static void add(const struct roster_member *member, char others[CLUSTER_NODES_SIZE]) {
    const char *port = strrchr(member->stream, ':'), *end = strrchr(member->address, ':');
    size_t at = strlen(others);
    if (!port || !end ||
        (address_text_is_loopback(str_of(member->stream)) &&
         !address_text_is_loopback(str_of(member->address))))
        return;
    bool anywhere = address_text_is_wildcard(str_of(member->stream));
    int host = (int)(anywhere ? end - member->address : port - member->stream);
    int len = snprintf(others + at, CLUSTER_NODES_SIZE - at, "%s%.*s%s", at > 0 ? " " : "", host,
                       anywhere ? member->address : member->stream, port);
    if (len < 0 || (size_t)len >= CLUSTER_NODES_SIZE - at) others[at] = '\0'; // the address does not fit
}

void cluster_nodes_of(const struct member_view *view, char others[CLUSTER_NODES_SIZE]) {
    others[0] = '\0';
    for (size_t i = 0; i < view->roster.count; i++)
        if (view->there[i] && strcmp(view->roster.members[i].id, view->self) != 0)
            add(&view->roster.members[i], others);
}
