// What uploads and downloads share: the progress bar, and the decision whether to repeat a failed request.
#pragma once

#include "cli/connect/api.h"
#include "cli/manage/progress.h"

#define FILES_PATH          "/v1/files"
#define TRANSFER_PATIENCE_S 120u // without progress; --timeout replaces it
#define UPLOADS_OFF         "uploads are off on this server; an admin can turn them on with herald.files.size"

struct file_transfer {
    struct api *api;
    struct progress progress;
    uint64_t advanced_ms; // when the transfer began or last made progress
    unsigned pause_ms;    // the latest pause between attempts, or 0 after progress
    bool warned;          // The user knows that the transfer is interrupted.
};

// `total` is the number of bytes, or 0 if it is not known yet.
void file_transfer_begin(struct file_transfer *transfer, struct api *api, uint64_t total);
void file_transfer_advance(struct file_transfer *transfer, uint64_t done);
// Returns the time after which an attempt counts as stalled.
unsigned file_transfer_stall_ms(const struct file_transfer *transfer);

// Prepares a request that tries each server once. See api_fill.
void file_transfer_fill(const struct file_transfer *transfer, struct ask *ask, const char *method,
                        const char *path, struct str tail);
// Returns true after a pause if a finished request has failed and should be repeated. Returns false if it has
// succeeded or cannot succeed, if the time is up, or after a signal.
bool file_transfer_retries(struct file_transfer *transfer, const struct ask *ask);
// Prints why a request has failed for good, and returns the exit status.
enum exits file_transfer_failed(struct file_transfer *transfer, const struct ask *ask);

bool file_request_succeeded(const struct ask *ask);
// Returns the number in a field of a response, or 0.
uint64_t file_field_number(const struct value *object, const char *field);
