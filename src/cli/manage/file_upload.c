// Uploads one local file. See file_upload.h.
//
//   POST /v1/files ──► PUT ?offset=0 ──► PUT ?offset=65536 ──► ... until `received` is the size
//
// The server ignores bytes that it already has, so any request can be repeated at any node.
#include "cli/manage/file_upload.h"

#include "base/clock.h"
#include "base/secret.h"
#include "wire/file_change.h"
#include "wire/json_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PIECE_FIRST ((size_t)64 * 1024)
#define PIECE_MIN   ((size_t)4 * 1024)
#define PIECE_MAX   ((size_t)1024 * 1024) // the server's limit, which is also the default limit of nginx
#define PIECE_MS    5000u                 // the intended duration of a request
#define GROWTH_MAX  4u
#define DISCARD_MS  3000u

struct sending {
    struct file_upload *upload;
    struct file_transfer *transfer;
    uint64_t size, received;
    size_t piece, piece_max; // the bytes of the next request, and their limit
    char bytes[PIECE_MAX];
};

// --- the local file ---------------------------------------------------------------------------------------

bool file_upload_open(struct file_upload *upload, const char *path) {
    const char *slash = strrchr(path, '/');
    // Without O_NONBLOCK, opening a named pipe would wait for a writer.
    *upload = (struct file_upload){.path = path,
                                   .name = slash != NULL ? slash + 1 : path,
                                   .fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    if (upload->fd < 0 || fstat(upload->fd, &upload->opened) != 0)
        say("cannot open %s: %s", path, strerror(errno));
    else if (S_ISDIR(upload->opened.st_mode))
        say("%s is a directory; attach its files, or an archive of it", path);
    else if (!S_ISREG(upload->opened.st_mode))
        say("%s is not a regular file; save its data in a file first", path);
    else if (!file_name_is_valid(str_of(upload->name)))
        say("%s: " FILE_NAME_RULE "; rename the file", path);
    else
        return true;
    file_upload_close(upload);
    return false;
}

void file_upload_close(struct file_upload *upload) {
    if (upload->fd >= 0) close(upload->fd);
    upload->fd = -1;
}

static bool is_unchanged(const struct file_upload *upload) {
    const struct stat *opened = &upload->opened;
    struct stat now;
    return fstat(upload->fd, &now) == 0 && now.st_size == opened->st_size &&
           now.st_mtim.tv_sec == opened->st_mtim.tv_sec && now.st_mtim.tv_nsec == opened->st_mtim.tv_nsec;
}

// Reads the bytes of the next request. Prints the cause and returns false on failure.
static bool read_piece(struct sending *sending, struct str *piece) {
    const struct file_upload *upload = sending->upload;
    uint64_t left = sending->size - sending->received;
    ssize_t got = pread(upload->fd, sending->bytes, left < sending->piece ? (size_t)left : sending->piece,
                        (off_t)sending->received);
    int failure = errno;
    if (got > 0 && is_unchanged(upload)) {
        *piece = (struct str){sending->bytes, (size_t)got};
        return true;
    }
    progress_hide(&sending->transfer->progress);
    if (got < 0)
        say("cannot read %s: %s", upload->path, strerror(failure));
    else
        say("%s changed during the upload; wait until it is complete, or attach a copy", upload->path);
    return false;
}

// --- requests ---------------------------------------------------------------------------------------------

static enum exits request_file(struct file_upload *upload, struct file_transfer *transfer, struct str body) {
    char token[SECRET_TOKEN_SIZE], key[sizeof "Idempotency-Key: " + SECRET_TOKEN_SIZE];
    struct ask ask;
    secret_token(token);
    (void)snprintf(key, sizeof key, "Idempotency-Key: %s", token);
    file_transfer_fill(transfer, &ask, "POST", FILES_PATH, STR(""));
    ask.body = body;
    ask.type = "Content-Type: application/json";
    ask.key = key;
    while (api_wait(transfer->api, &ask) && file_transfer_retries(transfer, &ask)) continue;
    if (transfer->api->interrupted) { // The file may exist, and its deletion needs the ID.
        ask.timeout_ms = DISCARD_MS;
        (void)api_wait(transfer->api, &ask);
    }
    enum exits outcome = file_request_succeeded(&ask) ? EXIT_DONE : file_transfer_failed(transfer, &ask);
    struct uuid id;
    if (outcome == EXIT_DONE && uuid_parse(value_member_text(api_value(transfer->api, &ask), "id"), &id)) {
        uuid_format(&id, upload->id);
    } else if (outcome == EXIT_DONE) {
        say("the response has no file ID; check that this is a Herald server");
        outcome = EXIT_REFUSED;
    }
    if (outcome == EXIT_DONE && transfer->api->interrupted) outcome = file_transfer_failed(transfer, &ask);
    ask_fini(&ask);
    return outcome;
}

static enum exits create(struct file_upload *upload, struct file_transfer *transfer) {
    struct buf body = {0};
    struct json_writer json = json_begin(&body);
    json_put_text(&json, "name", upload->name);
    json_put_int(&json, "size", upload->opened.st_size);
    bool written = json_end(&json) == 0;
    if (!written) say("out of memory");
    enum exits outcome = written ? request_file(upload, transfer, buf_str(&body)) : EXIT_REFUSED;
    buf_free(&body);
    return outcome;
}

static void resize(struct sending *sending, uint64_t bytes) {
    if (bytes > sending->piece_max) bytes = sending->piece_max;
    sending->piece = bytes < PIECE_MIN ? PIECE_MIN : (size_t)bytes;
}

// A request must end well before it would fail over to another server.
static void adapt(struct sending *sending, const struct ask *ask, uint64_t elapsed_ms) {
    bool fails_over = sending->transfer->api->servers.options.count > 1;
    uint64_t aim_ms = fails_over ? SERVERS_ANSWER_MS / 2 : PIECE_MS;
    if (aim_ms > ask->timeout_ms / 2) aim_ms = ask->timeout_ms / 2;
    bool is_quick = elapsed_ms <= aim_ms / GROWTH_MAX;
    resize(sending, is_quick ? sending->piece * GROWTH_MAX : sending->piece * aim_ms / elapsed_ms);
}

// Takes the number of bytes that the server has. After a restore, it can be lower than before.
static bool take_received(struct sending *sending, const struct ask *ask) {
    struct file_transfer *transfer = sending->transfer;
    uint64_t received = file_field_number(api_value(transfer->api, ask), "received");
    if (received == sending->received || received > sending->size) return false;
    file_transfer_advance(transfer, transfer->progress.done - sending->received + received);
    sending->received = received;
    return true;
}

// Returns false if the upload must end.
static bool take_response(struct sending *sending, const struct ask *ask, uint64_t elapsed_ms) {
    if (file_request_succeeded(ask)) {
        adapt(sending, ask, elapsed_ms);
        return take_received(sending, ask);
    }
    if (api_has_code(sending->transfer->api, ask, "offset_mismatch")) return take_received(sending, ask);
    if (ask->status == 413 && ask->body.len > PIECE_MIN) { // A proxy has a lower limit than the server.
        sending->piece_max = ask->body.len / 2;
        resize(sending, sending->piece_max);
        return true;
    }
    if (ask->end != ASK_ANSWERED || ask->status == 408 || ask->status == 504)
        resize(sending, sending->piece / GROWTH_MAX);
    return file_transfer_retries(sending->transfer, ask);
}

static enum exits send_piece(struct sending *sending) {
    struct file_transfer *transfer = sending->transfer;
    struct ask ask;
    char offset[24];
    file_transfer_fill(transfer, &ask, "PUT", FILES_PATH "/", str_of(sending->upload->id));
    (void)snprintf(offset, sizeof offset, "%" PRIu64, sending->received);
    api_add_parameter(&ask, "offset", offset);
    ask.type = "Content-Type: application/octet-stream";
    if (!read_piece(sending, &ask.body)) return EXIT_REFUSED;
    uint64_t began_ms = clock_monotonic_ms();
    bool continues =
        api_wait(transfer->api, &ask) && take_response(sending, &ask, clock_monotonic_ms() - began_ms);
    enum exits outcome = continues ? EXIT_DONE : file_transfer_failed(transfer, &ask);
    ask_fini(&ask);
    return outcome;
}

enum exits file_upload_send(struct file_upload *upload, struct file_transfer *transfer) {
    struct sending *sending = calloc(1, sizeof *sending);
    if (sending == NULL) {
        say("out of memory");
        return EXIT_REFUSED;
    }
    sending->upload = upload;
    sending->transfer = transfer;
    sending->size = (uint64_t)upload->opened.st_size;
    sending->piece = PIECE_FIRST;
    sending->piece_max = PIECE_MAX;
    enum exits outcome = create(upload, transfer);
    while (outcome == EXIT_DONE && sending->received < sending->size) outcome = send_piece(sending);
    free(sending);
    return outcome;
}

bool file_upload_discard(const struct file_upload *upload, struct api *api) {
    struct ask ask;
    if (upload->id[0] == '\0') return true;
    api_fill(api, &ask, "DELETE", FILES_PATH "/", str_of(upload->id));
    ask.timeout_ms = DISCARD_MS;
    ask.patient = false;
    bool is_gone = api_wait(api, &ask) && (file_request_succeeded(&ask) || ask.status == 404);
    ask_fini(&ask);
    return is_gone;
}
