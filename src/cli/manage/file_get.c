// Downloads a file. See file_get.h.
#include "cli/manage/file_get.h"

#include "cli/local/place.h"
#include "cli/manage/file_transfer.h"
#include "store/files/file_bytes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REPAIR_WAITS 5u // of one second each

struct download {
    struct file_transfer transfer;
    struct ask ask;
    struct atomic_file out;
    uint64_t written;
    uint32_t crc;   // of the written bytes
    uint64_t start; // the position in the file at which the current response begins
    char range[48]; // the header of the next attempt
    int failure;    // the errno of a failed write, or 0
    unsigned repair_waits;
};

static bool take_bytes(struct ask *ask, struct str bytes) {
    struct download *download = ask->context;
    const struct client_request *response = &ask->request;
    if (response->crc < 0) return false; // verify() reports it.
    // A proxy may ignore the range, and send the whole file again.
    if (response->taken == 0) download->start = response->status == 206 ? download->written : 0;
    uint64_t known = download->written - download->start - response->taken;
    if (known >= bytes.len) return true;
    bytes = (struct str){bytes.ptr + known, bytes.len - (size_t)known};
    if (say_raw(download->out.fd, bytes) != 0) {
        download->failure = errno != 0 ? errno : EIO;
        return false;
    }
    download->written += bytes.len;
    download->crc = file_crc_add(download->crc, bytes);
    (void)snprintf(download->range, sizeof download->range, "Range: bytes=%" PRIu64 "-", download->written);
    ask->condition = download->range;
    download->transfer.progress.total = response->length > 0 ? download->start + response->length : 0;
    file_transfer_advance(&download->transfer, download->written);
    return true;
}

// A cluster node soon replaces a missing or damaged copy, and the other nodes have their own. A single server needs an admin.
static bool awaits_repair(struct download *download) {
    struct api *api = download->transfer.api;
    return download->repair_waits++ < REPAIR_WAITS && known_nodes_refresh(api) && !api_rest(api, 1000);
}

// Only a command that has reached a server waits for its return, unless --timeout asks for that.
static bool retries(struct download *download) {
    struct api *api = download->transfer.api;
    if (api_has_code(api, &download->ask, "file_missing")) return awaits_repair(download);
    bool waits = download->written > 0 || download->ask.end == ASK_ANSWERED || api->args->timeout_ms > 0;
    return download->failure == 0 && waits && file_transfer_retries(&download->transfer, &download->ask);
}

// A server may notice that its copy is damaged only at the end, and then cuts the connection. A download that
// resumes at another node has a good end, but the damaged start.
static enum exits verify(const struct download *download) {
    int64_t expected = download->ask.request.crc;
    if (expected == download->crc) return EXIT_DONE;
    if (expected < 0) // A captive portal, for example, responds to every request with its own page.
        say("the response is not the file, because it lacks the header Herald-Checksum; check the server's "
            "address, and any proxy in between");
    else
        say("the downloaded data is damaged, because its checksum is wrong; run the command again");
    return EXIT_REFUSED;
}

static enum exits receive(struct download *download, struct api *api, const char *id) {
    struct ask *ask = &download->ask;
    file_transfer_begin(&download->transfer, api, 0);
    file_transfer_fill(&download->transfer, ask, "GET", FILES_PATH "/", str_of(id));
    if (api->interrupted) return file_transfer_failed(&download->transfer, ask);
    ask->silence_s = (ask->timeout_ms + 999) / 1000;
    ask->timeout_ms = 0; // A large file takes as long as it takes.
    ask->on_bytes = take_bytes;
    ask->context = download;
    while (api_wait(api, ask) && retries(download)) continue;
    progress_hide(&download->transfer.progress);
    bool to_output = download->out.path[0] == '\0';
    if (download->failure == 0)
        return file_request_succeeded(ask) ? verify(download)
                                           : file_transfer_failed(&download->transfer, ask);
    if (to_output && download->failure == EPIPE) return EXIT_DONE; // The reader, such as head, has exited.
    say("cannot write %s: %s", to_output ? "to standard output" : download->out.path,
        strerror(download->failure));
    return EXIT_REFUSED;
}

static bool is_free(const char *path) {
    struct stat existing;
    if (lstat(path, &existing) != 0) return true;
    if (S_ISDIR(existing.st_mode))
        say("%s is a directory; add the name of the new file", path);
    else
        say("%s already exists; choose another name, or add --force to replace it", path);
    return false;
}

enum exits file_get(struct api *api, const char *id, const char *path, bool replaces) {
    struct download download = {0};
    bool to_output = strcmp(path, "-") == 0, keeps = !to_output && !replaces;
    if (to_output && isatty(STDOUT_FILENO)) { // Another user's bytes could control the terminal.
        say("refusing to write a file to a terminal; name a PATH, or redirect standard output");
        return EXIT_USAGE;
    }
    if (keeps && !is_free(path)) return EXIT_REFUSED;
    enum exits outcome = place_output(&download.out, path);
    if (outcome != EXIT_DONE) return outcome;
    outcome = receive(&download, api, id);
    ask_fini(&download.ask);
    // Another program may have created the file during a long download.
    if (outcome == EXIT_DONE && keeps && !is_free(path)) outcome = EXIT_REFUSED;
    return place_deliver(&download.out, false, outcome);
}
