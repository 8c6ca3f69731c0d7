// Plans the settings of a site file. See site_entry.h.
#include "http/site_file/site_entry.h"

#include "base/nearest.h"
#include "base/size_text.h"
#include "http/directory/setting_value.h"
#include "http/ops/privacy.h"
#include "http/server_private.h"
#include "store/messages/retention.h"

#include <stdio.h>

#define MISSPELLING_MAX 2 // edits

// Other programs can have settings too, so only a key that resembles one of Herald's own is a mistake.
static const char *intended_key(struct str key) {
    struct nearest nearest = {.typed = key, .best = MISSPELLING_MAX + 1};
    const char *intended = known_setting_nearest(key);
    const struct known_setting *known;
    for (size_t i = 0; intended == NULL && (known = known_setting_at(i)) != NULL; i++)
        if (nearest_offer(&nearest, known->key) || str_equal_text(key, strchr(known->key, '.') + 1))
            intended = known->key;
    return intended;
}

// A run is often unattended, so a slip in the file must not delete history. A size limit that the history still fits in
// is allowed, because the server warns before it evicts. Expiry has no warning.
static bool permit(struct site_entry *entry, const struct known_setting *known, struct str after) {
    struct retention_limit limit = {.value = known_setting_limit(known, after)};
    struct retention_loss loss;
    char words[LOSS_TEXT_SIZE];
    if (!retention_kind_of(entry->name, &limit.kind)) return true;
    if (store_count_loss(entry->plan->store, &limit, &loss, &entry->err) < 0)
        return site_refuse_storage(entry);
    if (limit.kind == RETENTION_SIZE ? loss.messages == 0 : loss.proposed >= loss.present) return true;
    return SITE_REFUSE(entry, "", SITE_LOWERS_LIMIT "herald settings %s %s%s%.*s",
                       loss_text(loss.messages, loss.files, words), entry->absent ? "delete" : "set",
                       known->key, entry->absent ? "" : " ", (int)after.len, after.ptr);
}

static bool plan_value(struct site_entry *entry, struct change *change, struct buf *before) {
    struct site_plan *plan = entry->plan;
    const struct known_setting *known = known_setting_find(entry->name);
    struct setting stored;
    int found = store_setting(plan->store, change->setting, &stored, before, &entry->err);
    if (found < 0) return site_refuse_storage(entry);
    if (known != NULL && !permit(entry, known, change->value)) return false;
    if (str_equal_text(entry->name, "herald.history.age"))
        plan->history_age_ms = known_setting_limit(known, change->value);
    if (entry->absent && found == 0) return true;
    const char *refusal =
        change_is_of_private_setting(change) ? privacy_check_change(&plan->server->settings, change) : NULL;
    if (refusal != NULL) return SITE_REFUSE(entry, "", "%s", refusal);
    if (!entry->absent && found == 1 && str_equal(buf_str(before), change->value)) return true;
    change->expects = true;
    change->expected = found == 1 ? stored.version : 0;
    // The settings of other programs may hold secrets.
    bool is_shown = known != NULL && text_is_utf8(buf_str(before)) && buf_append(before, "", 1) == 0;
    if (found == 1) site_note_text(entry, "value", is_shown ? before->data : NULL);
    return site_add_step(entry, change, entry->absent ? "deleted" : found == 1 ? "changed" : "created", NULL);
}

bool site_plan_setting(struct site_entry *entry) {
    struct change change = {.kind = CHANGE_SETTING_DELETE, .value = STR("")};
    char spelling[KNOWN_SPELLING_SIZE];
    struct err err;
    if (!setting_key_valid(entry->name)) return SITE_REFUSE(entry, "", SETTING_KEY_RULE);
    (void)str_copy(entry->name, change.setting, sizeof change.setting);
    bool is_known = known_setting_find(entry->name) != NULL || change_is_of_private_setting(&change);
    const char *intended = is_known ? NULL : intended_key(entry->name);
    if (intended != NULL) return SITE_REFUSE(entry, "", KNOWN_SETTING_MISSPELLED, intended);
    if (!entry->absent) {
        change.kind = CHANGE_SETTING_PUT;
        change.value = value_member_text(entry->body, "value");
        if (setting_value_accept(entry->plan->server, &change, spelling, &err) != 0)
            return SITE_REFUSE(entry, "", "%s", err.text);
    }
    struct buf before = {0};
    bool planned = plan_value(entry, &change, &before);
    buf_free(&before);
    return planned;
}
