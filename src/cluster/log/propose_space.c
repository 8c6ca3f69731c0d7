// Refuses room messages while storage is short of space. See propose_space.h.
#include "cluster/log/propose_space.h"

#include "store/backup/image.h"

static bool stores_body(const struct proposal *proposal) {
    return change_is_bulky(proposal->change.kind) && proposal->change.value.len > 0;
}

static const char *find_shortage(struct store *store, uint64_t log_bytes, uint64_t new_bytes) {
    if (log_bytes > SPACE_LOG_BYTES)
        return "the replicated log exceeds 384 MiB, so new room messages are refused: try again later, and "
               "check that all nodes are online";
    if (!store_image_fits(store, new_bytes))
        return "the disk has no space for a copy of the database, so new room messages are refused: free "
               "some disk space, or delete messages";
    return NULL;
}

struct proposal *space_take_refused(struct proposal **batch, struct store *store, uint64_t log_bytes,
                                    const char **why) {
    struct proposal *refused = NULL, **end = &refused;
    uint64_t new_bytes = 0;
    for (const struct proposal *p = *batch; p; p = p->next)
        if (stores_body(p)) new_bytes += p->change.value.len;
    *why = new_bytes > 0 ? find_shortage(store, log_bytes, new_bytes) : NULL;
    for (struct proposal **at = batch; *why && *at;) {
        struct proposal *p = *at;
        if (!stores_body(p)) {
            at = &p->next;
            continue;
        }
        *at = p->next;
        p->next = NULL;
        *end = p;
        end = &p->next;
    }
    return refused;
}
