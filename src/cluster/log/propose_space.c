// Refuses room messages and uploads while storage is short of space. See propose_space.h.
#include "cluster/log/propose_space.h"

#include "cluster/log/propose_queue.h"
#include "store/backup/image.h"
#include "store/files/file_volume.h"
#include "store/messages/retention.h"
#include "wire/file_change.h"

#define ASK_ADMIN "ask an admin to run herald status"

// --- room messages ----------------------------------------------------------------------------------------

static bool stores_body(const struct proposal *proposal) {
    return change_is_bulky(proposal->change.kind) && proposal->change.value.len > 0 &&
           !proposal_is_upload(proposal);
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

static struct proposal *take_if(struct proposal **at, bool (*is_refused)(struct proposal *, struct store *),
                                struct store *store) {
    struct proposal *refused = NULL, **end = &refused;
    while (*at) {
        struct proposal *p = *at;
        if (!stores_body(p) || (is_refused != NULL && !is_refused(p, store))) {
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

struct proposal *space_take_refused(struct proposal **batch, struct store *store, uint64_t log_bytes,
                                    const char **why) {
    uint64_t new_bytes = 0;
    for (const struct proposal *p = *batch; p; p = p->next)
        if (stores_body(p)) new_bytes += p->change.value.len;
    *why = new_bytes > 0 ? find_shortage(store, log_bytes, new_bytes) : NULL;
    return *why != NULL ? take_if(batch, NULL, store) : NULL;
}

// If the database cannot be read, applying the change reports that.
static bool refuse_over_quota(struct proposal *proposal, struct store *store) {
    if (store_exceeds_quota(store, &proposal->change, NULL) != 1) return false;
    proposal->answer =
        (struct answer){.outcome = OUTCOME_FULL, .kind = proposal->change.kind, .over_quota = true};
    return true;
}

// This usually costs one index lookup for the whole batch.
struct proposal *space_take_over_quota(struct proposal **batch, struct store *store) {
    const struct proposal *first = *batch;
    while (first != NULL && !stores_body(first)) first = first->next;
    if (first == NULL || store_near_quota(store, HISTORY_QUOTA, NULL, NULL, NULL) != 1) return NULL;
    return take_if(batch, refuse_over_quota, store);
}

// --- uploads ----------------------------------------------------------------------------------------------

// A chunk counts only with its own bytes, so that an upload that was admitted can finish.
static int count_needed_bytes(const struct change *change, struct store *store, uint64_t *bytes,
                              struct err *err) {
    struct file_header header;
    *bytes = change->value.len;
    if (change->kind != CHANGE_FILE_ADD || !file_header_decode(change->value, &header)) return 0;
    if (store_unwritten_bytes(store, bytes, err) != 0) return -1;
    *bytes += header.size;
    return 0;
}

static int check_disk(const struct file_space *space, const char *node, uint64_t bytes, struct err *err) {
    if (file_space_spare(space) >= (int64_t)bytes) return 0;
    if (space->is_down)
        return err_set(err, ERR_LIMIT, "node %s cannot write to its folder for files; " ASK_ADMIN, node);
    return err_set(
        err, ERR_LIMIT,
        "%s%s has no disk space for this file, because it keeps 1 GiB plus three times the size of "
        "its database free; delete some files, or ask an admin to free disk space",
        node[0] ? "node " : "the server", node);
}

// The error has no path, because the uploader sees it.
static int check_own_disk(struct store *store, const char *node, uint64_t bytes, struct err *err) {
    const struct file_volume volume = store_file_volume(store);
    struct err why;
    if (!volume.space.is_down) return check_disk(&volume.space, node, bytes, err);
    file_volume_describe(&volume, "the server's folder for files", &why);
    return err_set(err, volume.state == VOLUME_HUNG ? ERR_BUSY : ERR_LIMIT, "%s; " ASK_ADMIN, why.text);
}

int space_permit_upload(const struct change *change, struct store *store, const struct cluster_space *cluster,
                        uint64_t log_bytes, struct err *err) {
    uint64_t bytes;
    if (change->value.len == 0) return 0; // It removes an avatar or the logo.
    // A merge repeats a failed change without a pause, and merges no room message until that change has succeeded.
    bool is_merged_avatar = change->kind == CHANGE_AVATAR_PUT && change->machine;
    if (!is_merged_avatar && (count_needed_bytes(change, store, &bytes, err) != 0 ||
                              check_own_disk(store, cluster->own_name, bytes, err) != 0 ||
                              check_disk(&cluster->other, cluster->other_name, bytes, err) != 0))
        return -1;
    if (log_bytes <= SPACE_UPLOAD_LOG_BYTES) return 0;
    return err_set(err, ERR_BUSY,
                   "the replicated log exceeds 256 MiB, so uploads are paused until it has been compacted; "
                   "try again later");
}
