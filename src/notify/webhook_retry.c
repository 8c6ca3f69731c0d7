// The retry policy of outgoing webhooks. See webhook_retry.h.
#include "notify/webhook_retry.h"

#include "base/clock.h"

bool webhook_is_rejection(unsigned status) {
    return status == 400 || status == 413 || status == 422;
}

static enum webhook_verdict verdict_of(struct webhook_retry *retry, unsigned status, bool may_skip) {
    if (status >= 200 && status < 300) return WEBHOOK_DELIVERED;
    if (status == 410) return WEBHOOK_GONE;
    if (may_skip && webhook_is_rejection(status)) retry->rejections++;
    return retry->rejections >= WEBHOOK_REJECTIONS_MAX ? WEBHOOK_SKIP : WEBHOOK_RETRY;
}

enum webhook_verdict webhook_retry_judge(struct webhook_retry *retry, unsigned status, bool may_skip) {
    enum webhook_verdict verdict = verdict_of(retry, status, may_skip);
    if (verdict == WEBHOOK_RETRY)
        retry->pause_ms = clock_backoff(retry->pause_ms, WEBHOOK_PAUSE_FIRST_MS, WEBHOOK_PAUSE_MAX_MS);
    else
        *retry = (struct webhook_retry){0};
    return verdict;
}
