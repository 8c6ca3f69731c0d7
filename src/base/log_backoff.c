// Rate-limits repeated log messages. See log_backoff.h.
#include "base/log_backoff.h"

static uint64_t hash_of(uint64_t hash, const char *text) { // FNV-1a, with the terminator
    do hash = (hash ^ (uint8_t)*text) * 1099511628211ULL;
    while (*text++);
    return hash;
}

bool log_backoff_is(struct log_backoff *news, const char *trouble, const char *whose, uint64_t now_ms) {
    uint64_t hash = hash_of(hash_of(14695981039346656037ULL, trouble), whose) | 1;
    size_t at = 0;
    for (size_t i = 0; i < LOG_BACKOFF_KEPT && news->told[at].hash != hash; i++)
        if (news->told[i].hash == hash || news->told[i].next_ms < news->told[at].next_ms) at = i;
    bool known = news->told[at].hash == hash;
    if (known && now_ms < news->told[at].next_ms) return false;
    uint64_t pause = known ? news->told[at].pause_ms * 2 : LOG_BACKOFF_PAUSE_MS;
    if (pause > LOG_BACKOFF_PAUSE_MOST_MS) pause = LOG_BACKOFF_PAUSE_MOST_MS;
    news->told[at].hash = hash;
    news->told[at].pause_ms = pause;
    news->told[at].next_ms = now_ms + pause;
    return true;
}
