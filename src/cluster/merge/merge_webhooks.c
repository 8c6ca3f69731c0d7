// Merges webhooks after a split. See merge_webhooks.h.
#include "cluster/merge/merge_webhooks.h"

#include "store/messages/webhooks.h"

#include <string.h>

static int advise_creation(const struct merge *merge, const struct logged *logged, struct webhook *had,
                           struct change *change, struct buf *value) {
    if (had->created <= merge->shared || merge_has_ended(&merge->ends, logged)) return MERGE_CONFLICT;
    if (logged->kind != CHANGE_WEBHOOK_ADD) return MERGE_NOTHING;
    if (had->settings.outgoing && had->settings.pause == WEBHOOK_ACTIVE)
        had->settings.pause = WEBHOOK_PAUSED_MERGED;
    (void)str_copy(str_of(had->name), change->label, sizeof change->label);
    return webhook_settings_encode(&had->settings, value) == 0 ? MERGE_PROPOSE : -1;
}

static int advise_update(const struct webhook_settings *had, const struct webhook_settings *has,
                         struct buf *value) {
    bool same_url = strcmp(had->url, has->url) == 0;
    if (had->pause == WEBHOOK_ACTIVE || has->pause != WEBHOOK_ACTIVE) {
        bool resumes = had->pause == WEBHOOK_ACTIVE && has->pause != WEBHOOK_ACTIVE;
        return same_url && !resumes ? MERGE_NOTHING : MERGE_CONFLICT;
    }
    if (webhook_update_encode(&(struct webhook_update){.sets_pause = true, .pause = had->pause}, value) != 0)
        return -1;
    return same_url ? MERGE_PROPOSE : MERGE_PARTLY;
}

int merge_advise_webhook(const struct merge *merge, const struct logged *logged, struct change *change,
                         struct buf *value, struct err *err) {
    struct webhook had, has;
    int before = store_webhook(merge->had, &logged->uuid, &had, err);
    int now = store_webhook(merge->has, &logged->uuid, &has, err);
    int advice = MERGE_NOTHING;
    if (before < 0 || now < 0) return -1;
    *change =
        (struct change){.kind = logged->kind, .uuid = logged->uuid, .at_ms = logged->at_ms, .machine = true};
    change->extension.keeps_secret = true; // See merge_secrets.h.
    if (logged->kind == CHANGE_WEBHOOK_DELETE)
        advice = now == 1 ? MERGE_PROPOSE : MERGE_NOTHING;
    else if (before == 1 && now == 0)
        advice = advise_creation(merge, logged, &had, change, value);
    else if (before == 1 && logged->kind == CHANGE_WEBHOOK_MODIFY && had.created <= merge->shared)
        advice = advise_update(&had.settings, &has.settings, value);
    change->value = buf_str(value);
    secret_wipe(&had, sizeof had);
    secret_wipe(&has, sizeof has);
    return advice >= 0 ? advice : err_set(err, ERR_MEMORY, "out of memory");
}
