// Finds the other nodes for the modules that exchange files. See member_files.h.
#include "cluster/members/member_files.h"

#include "cluster/members/member_private.h"

#include <assert.h>

#define PATIENCE_MS 3000 // A silent node holds up the storage thread or a shutdown for this long.

static_assert(FILE_PEERS_MAX >= ROSTER_MEMBERS && FILE_PEER_ADDRESS >= ROSTER_ADDRESS, "every node must fit");

// Returns false if the process has only just started, and has not yet tried to learn the cluster's state.
static bool list_peers(struct member *member, struct file_peers *peers) {
    const struct member_view *view = &member->view;
    peers->papers = member_papers(member);
    peers->patience_ms = PATIENCE_MS;
    pthread_mutex_lock(&member->mutex);
    for (size_t i = 0; i < view->roster.count; i++) {
        const struct roster_member *node = &view->roster.members[i];
        bool may_be_online = view->reached ? view->there[i] : !view->looked || view->answers[i];
        if (may_be_online && strcmp(node->id, view->self) != 0) file_peers_add(peers, node->address);
    }
    bool is_known = view->roster.count > 0 || view->looked;
    pthread_mutex_unlock(&member->mutex);
    return is_known;
}

void member_file_peers(void *context, struct file_peers *peers) {
    (void)list_peers(context, peers);
}

int member_find_witness(void *context, const struct uuid *file, const struct store_journal *before,
                        struct err *err) {
    struct file_peers peers = {0};
    if (!list_peers(context, &peers))
        return err_set(err, ERR_BUSY,
                       "the disk has no space for files, and the other nodes are not known yet");
    bool is_found = file_find_witness(&peers, file, before);
    file_peers_fini(&peers);
    return is_found;
}
