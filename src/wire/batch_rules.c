// Selects the rules of a change by feature level. See batch_rules.h.
#include "wire/batch_rules.h"

uint8_t batch_revised_level(enum change_kind kind) {
    return kind == CHANGE_DELETE ? BATCH_FEWER_UPDATES : BATCH_REVISED;
}

// An older node cannot change General at all, so that change always has the flag, and is refused below the level.
bool batch_enforces_moderation(const struct change *change, uint8_t level) {
    return change_has_moderation_rules(change) &&
           (level >= BATCH_MODERATION || change->kind == CHANGE_GROUP_MODIFY);
}

void batch_choose_rules(struct change *change, uint8_t level) {
    change->strict = level >= BATCH_STRICT && change_has_strict_rules(change);
    change->revised = level >= batch_revised_level(change->kind) && change_has_revised_rules(change);
    change->moderation.enforced = batch_enforces_moderation(change, level);
    if (change_is_of_lifetime_setting(change)) change->signin.lifetimes = level >= BATCH_LIFETIMES;
    if (level < BATCH_JOINING && change->creator == CREATOR_LINK) change->creator = CREATOR_SELF;
    if (level < BATCH_PRIVACY) change->creator = CREATOR_UNKNOWN;
    // An older node would store the setting without enforcing it, so this write is refused instead.
    change->guarded = change_is_of_private_setting(change);
    batch_choose_latest_rules(change, 0, false); // This clears the flags.
}

void batch_choose_latest_rules(struct change *change, uint8_t level, bool in_cluster) {
    struct change_extension *extension = &change->extension;
    extension->recorded = level >= BATCH_HISTORY && change_can_be_recorded(change);
    extension->retires_secret = level >= BATCH_LEAVERS && change_can_retire_secret(change);
    extension->keeps_missed = level >= BATCH_NOTIFICATIONS && change_can_keep_missed(change);
    extension->spans_days = level >= BATCH_ENDED_ACCESS && change_can_sign_in(change);
    extension->adds_followers = level >= BATCH_FOLLOWING && extension->in_thread;
    extension->remembers_login = level >= BATCH_FORMER_LOGINS && change_can_free_login(change);
    // A single server cannot split.
    extension->remembers_ends = in_cluster && level >= BATCH_SESSION_ENDS && change_can_end_sessions(change);
}
