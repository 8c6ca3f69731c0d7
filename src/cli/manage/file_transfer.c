// Progress and retries of uploads and downloads. See file_transfer.h.
#include "cli/manage/file_transfer.h"

#include "base/clock.h"

#define STALL_MS          40000u // The server itself ends a request whose body takes 30 s.
#define PAUSE_MAX_MS      4000u
#define RETRY_AFTER_MAX_S 30u

bool file_request_succeeded(const struct ask *ask) {
    return ask->end == ASK_ANSWERED && ask->status / 100 == 2;
}

uint64_t file_field_number(const struct value *object, const char *field) {
    uint64_t number;
    return text_parse_u64(value_member_text(object, field), &number) ? number : 0;
}

void file_transfer_begin(struct file_transfer *transfer, struct api *api, uint64_t total) {
    if (known_nodes_are_stale(api)) (void)known_nodes_refresh(api); // The transfer may need another node.
    *transfer = (struct file_transfer){.api = api, .advanced_ms = clock_monotonic_ms()};
    progress_begin(&transfer->progress, "KiB", transfer->advanced_ms);
    transfer->progress.total = total;
    transfer->progress.is_unit = true;
}

void file_transfer_advance(struct file_transfer *transfer, uint64_t done) {
    transfer->advanced_ms = clock_monotonic_ms();
    transfer->pause_ms = 0;
    transfer->warned = false;
    transfer->progress.done = done;
    transfer->progress.count = done / 1024;
    progress_show(&transfer->progress, transfer->advanced_ms);
}

static unsigned patience_ms(const struct file_transfer *transfer) {
    uint64_t given = transfer->api->args->timeout_ms;
    return given > 0 ? (unsigned)given : TRANSFER_PATIENCE_S * 1000;
}

// The limit leaves time for a second attempt.
unsigned file_transfer_stall_ms(const struct file_transfer *transfer) {
    unsigned half = patience_ms(transfer) / 2 + 1;
    return half < STALL_MS ? half : STALL_MS;
}

void file_transfer_fill(const struct file_transfer *transfer, struct ask *ask, const char *method,
                        const char *path, struct str tail) {
    api_fill(transfer->api, ask, method, path, tail);
    ask->timeout_ms = file_transfer_stall_ms(transfer);
    ask->patient = false;
    ask->fails_fast = true; // The caller retries.
}

static bool is_temporary(struct api *api, const struct ask *ask) {
    if (ask->end != ASK_ANSWERED) return ask->end != ASK_DISTRUSTED;
    if (api_has_code(api, ask, "file_missing")) return false;
    return ask->status == 408 || ask->status == 429 || servers_is_busy(ask->status);
}

static void warn(struct file_transfer *transfer, const struct ask *ask) {
    struct buf words = {0};
    progress_hide(&transfer->progress);
    say("%s; trying again",
        ask->why.len > 0 ? ask->why.data : refusal_words(transfer->api->parser, ask, &words));
    buf_free(&words);
    transfer->warned = true;
}

bool file_transfer_retries(struct file_transfer *transfer, const struct ask *ask) {
    struct api *api = transfer->api;
    if (api->interrupted || !is_temporary(api, ask) ||
        clock_monotonic_ms() - transfer->advanced_ms >= patience_ms(transfer))
        return false;
    // A single failure is not worth a message.
    if (transfer->pause_ms > 0 && !transfer->warned) warn(transfer, ask);
    api_pause(api, &transfer->pause_ms, PAUSE_MAX_MS);
    unsigned wait_s = ask->retry_after_s < RETRY_AFTER_MAX_S ? ask->retry_after_s : RETRY_AFTER_MAX_S;
    return !api_rest(api, wait_s * 1000);
}

enum exits file_transfer_failed(struct file_transfer *transfer, const struct ask *ask) {
    progress_hide(&transfer->progress);
    if (!transfer->api->interrupted) return refusal_say(transfer->api, ask);
    say("interrupted");
    return EXIT_REFUSED;
}
