// Requests for files between nodes. See file_transfer.h.
#include "cluster/files/file_transfer.h"

#include "base/clock.h"
#include "base/log.h"
#include "store/files/file_volume.h"
#include "store/files/missing_files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PIECE     (1u << 20)
#define DOWN_MS   60000 // Every request to a dead node can cost the whole patience.
#define PATH_SIZE 200

// --- asking --------------------------------------------------------------------------------------------------

void file_peers_add(struct file_peers *peers, const char *address) {
    for (size_t i = 0; i < peers->count; i++)
        if (strcmp(peers->nodes[i].address, address) == 0) return;
    if (peers->count < FILE_PEERS_MAX &&
        str_copy(str_of(address), peers->nodes[peers->count].address, FILE_PEER_ADDRESS))
        peers->count++;
}

void file_peers_fini(struct file_peers *peers) {
    for (size_t i = 0; i < peers->count; i++)
        if (peers->nodes[i].client != NULL) member_client_close(peers->nodes[i].client);
}

// Returns true if the response has status 200.
static bool ask(const struct file_peers *peers, struct file_peer *node, const char *path, struct buf *body) {
    struct err err;
    unsigned status = 0;
    if (node->is_down && clock_monotonic_ms() < node->retry_ms) return false;
    if (node->client == NULL) node->client = member_client_open(node->address, &peers->papers, &err);
    if (node->client != NULL) {
        member_client_patience(node->client, peers->patience_ms);
        (void)member_client_ask(node->client, "GET", path, (struct str){0}, PIECE, body, &status, NULL, &err);
    }
    node->is_down = status != 200 && status != 404;
    node->retry_ms = clock_monotonic_ms() + DOWN_MS;
    return status == 200;
}

struct fetch {
    struct file_peers *peers;
    struct staging staging;
    const struct stored_file *file;
    struct file_progress progress;
    char id[UUID_TEXT_SIZE];
    int fd; // -1 until the first piece has arrived
    struct buf piece;
};

static int fail_to_write(const struct fetch *fetch, int errnum, struct err *err) {
    file_volume_suspect();
    (void)err_system(err, errnum, "cannot store a fetched file in %s/" FILES_FOLDER,
                     fetch->staging.directory);
    if (file_error_is_full(errnum)) err->code = ERR_LIMIT;
    return -1;
}

static int write_piece(struct fetch *fetch, uint64_t offset, struct err *err) {
    if (fetch->fd < 0) fetch->fd = staged_create(fetch->staging, &fetch->file->id);
    if (fetch->fd >= 0 && file_write_at(fetch->fd, offset, buf_str(&fetch->piece)) == 0) return 0;
    return fail_to_write(fetch, errno, err);
}

// Returns like file_fetch, for one node.
static int fetch_from(struct fetch *fetch, struct file_peer *node, struct err *err) {
    const struct stored_file *file = fetch->file;
    uint32_t crc = 0;
    for (uint64_t from = 0; from < file->received; from += fetch->piece.len) {
        char path[PATH_SIZE];
        if (!fetch->progress.may_continue(fetch->progress.context, from))
            return err_set(err, ERR_BUSY, "this server is stopping");
        (void)snprintf(path, sizeof path, FILE_ROUTE "?id=%s&size=%" PRIu64 "&from=%" PRIu64, fetch->id,
                       file->received, from);
        buf_truncate(&fetch->piece, 0);
        if (!ask(fetch->peers, node, path, &fetch->piece) || fetch->piece.len == 0 ||
            fetch->piece.len > file->received - from)
            return 0;
        if (write_piece(fetch, from, err) != 0) return -1;
        crc = file_crc_add(crc, buf_str(&fetch->piece));
    }
    if (crc == file->crc) return fdatasync(fetch->fd) == 0 ? 1 : fail_to_write(fetch, errno, err);
    log_warn(L_MSG("another node's copy of a file has the wrong checksum"), L_STR("id", fetch->id),
             L_STR("node", node->address));
    return 0;
}

int file_fetch(struct file_peers *peers, struct staging staging, const struct stored_file *file,
               struct file_progress progress, struct err *err) {
    struct fetch fetch = {.peers = peers, .staging = staging, .file = file, .progress = progress, .fd = -1};
    char path[FILE_PATH_SIZE];
    int rc = 0;
    uuid_format(&file->id, fetch.id);
    for (size_t i = 0; i < peers->count && rc == 0; i++) rc = fetch_from(&fetch, &peers->nodes[i], err);
    buf_free(&fetch.piece);
    if (fetch.fd < 0) return rc;
    close(fetch.fd);
    staged_path(staging, &file->id, path);
    if (rc != 1) (void)unlink(path);
    return rc;
}

bool file_find_witness(struct file_peers *peers, const struct uuid *file,
                       const struct store_journal *before) {
    char id[UUID_TEXT_SIZE], path[PATH_SIZE];
    struct buf body = {0};
    bool is_found = false;
    uuid_format(file, id);
    (void)snprintf(path, sizeof path, FILE_WITNESS_ROUTE "?id=%s&journal=%s&revision=%" PRIu64, id,
                   before->identity, before->revision);
    for (size_t i = 0; i < peers->count && !is_found; i++)
        is_found = ask(peers, &peers->nodes[i], path, &body);
    buf_free(&body);
    return is_found;
}

// --- responding ----------------------------------------------------------------------------------------------

int file_read_piece(const char *directory, const struct uuid *id, uint64_t size, uint64_t from,
                    struct buf *piece, struct err *err) {
    char path[FILE_PATH_SIZE];
    file_path(directory, id, path);
    if (from >= size || missing_files_has(id) || file_volume_latest().state == VOLUME_HUNG ||
        file_length(path) < size)
        return 0;
    size_t len = size - from < PIECE ? (size_t)(size - from) : PIECE;
    if (buf_reserve(piece, len) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    ssize_t got = fd >= 0 ? pread(fd, piece->data + piece->len, len, (off_t)from) : -1;
    int errnum = errno;
    if (fd >= 0) close(fd);
    if (got < 0) return file_error_is_transient(errnum) ? err_system(err, errnum, "cannot read a file") : 0;
    piece->len += (size_t)got;
    return got > 0;
}
