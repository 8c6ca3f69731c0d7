// How far the sender (notify/sender.h) has got for one destination, as the change SEND_PROGRESS carries it.
//
// The change has no event and does not affect access. Its `value` is a sequence of encoded cursors.
#pragma once

#include "wire/coder.h"

#define SEND_ERROR_SIZE 128

struct send_cursor {
    struct uuid id;    // The transport chooses it, for example a webhook's UUID.
    uint64_t position; // The last message ID or database revision that needs no further delivery.

    // The delivery status, which every node reports. A transport may leave it as zeros.
    char error[SEND_ERROR_SIZE]; // why the latest attempt failed; empty after a success
    int64_t failing_ms;          // the Unix time of the first failure since the last success, or 0
    uint64_t skipped;            // the number of events that were given up
    int64_t skipped_ms;          // the Unix time at which the last event was given up, or 0
};

// Encodes or decodes one cursor.
void send_cursor_code(struct coder *coder, struct send_cursor *cursor);
// Returns true if `value` consists of one or more encoded cursors.
bool send_cursors_are_valid(struct str value);
// For change.c: encodes or decodes the value of a SEND_PROGRESS.
void send_progress_code(struct coder *coder, struct str *value);
