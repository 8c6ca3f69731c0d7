// Postpones the updates of messages that change often. See update_throttle.h.
#include "stream/rooms/update_throttle.h"

#define HASH_NONFATAL_OOM 1
#include <stdlib.h>
#include <uthash.h>
#include <utlist.h>

struct throttled_message {
    uint64_t id;
    uint64_t until_ms;      // the end of the interval
    uint64_t first, latest; // the IDs of the notices that were postponed in this interval, or 0
    struct throttled_message *prev, *next;
    UT_hash_handle hh;
};

// Without memory, the message is not throttled.
static void begin_interval(struct update_throttle *throttle, uint64_t id, uint64_t now_ms) {
    if (HASH_COUNT(throttle->messages) >= THROTTLED_MESSAGES_MAX) return;
    struct throttled_message *message = malloc(sizeof *message);
    if (message == NULL) return;
    *message = (struct throttled_message){.id = id, .until_ms = now_ms + UPDATE_INTERVAL_MS};
    HASH_ADD(hh, throttle->messages, id, sizeof message->id, message);
    if (message->hh.tbl == NULL) free(message);
}

static void end_interval(struct update_throttle *throttle, struct throttled_message *message) {
    if (message->first != 0) DL_DELETE(throttle->postponed, message);
    HASH_DEL(throttle->messages, message);
    free(message);
}

static void schedule(struct update_throttle *throttle) {
    bool waits = throttle->postponed != NULL && throttle->messages != NULL;
    throttle->due_ms = waits ? throttle->messages->until_ms : 0;
}

void update_throttle_clear(struct update_throttle *throttle) {
    while (throttle->messages != NULL) end_interval(throttle, throttle->messages);
    schedule(throttle);
}

bool update_throttle_postpone(struct update_throttle *throttle, uint64_t message, uint64_t notice,
                              uint64_t now_ms) {
    struct throttled_message *found;
    HASH_FIND(hh, throttle->messages, &message, sizeof message, found);
    if (found == NULL) {
        begin_interval(throttle, message, now_ms);
        return false;
    }
    if (found->first == 0) {
        found->first = notice;
        DL_APPEND(throttle->postponed, found);
    }
    found->latest = notice;
    schedule(throttle);
    return true;
}

void update_throttle_release(struct update_throttle *throttle, uint64_t now_ms,
                             enum update_release (*send)(uint64_t notice, void *context), void *context) {
    while (throttle->messages != NULL && throttle->messages->until_ms <= now_ms) {
        struct throttled_message *message = throttle->messages;
        uint64_t id = message->id;
        throttle->sending = message;
        enum update_release result = message->first != 0 ? send(message->latest, context) : UPDATE_OBSOLETE;
        throttle->sending = NULL;
        if (result == UPDATE_RETRY) break;
        end_interval(throttle, message);
        if (result == UPDATE_SENT) begin_interval(throttle, id, now_ms);
    }
    schedule(throttle);
}

uint64_t update_throttle_sent_through(const struct update_throttle *throttle, uint64_t id,
                                      bool after_sending) {
    const struct throttled_message *oldest = throttle->postponed;
    if (oldest != NULL && oldest == throttle->sending && after_sending) oldest = oldest->next;
    return oldest != NULL && oldest->first <= id ? oldest->first - 1 : id;
}
