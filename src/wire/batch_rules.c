// Selects the rules of a change. See batch_rules.h.
#include "wire/batch_rules.h"

void batch_choose_rules(struct change *change, bool in_cluster) {
    struct change_extension *extension = &change->extension;
    change->strict = change_has_strict_rules(change);
    change->revised = change_has_revised_rules(change);
    change->moderation.enforced = change_has_moderation_rules(change);
    if (change_is_of_lifetime_setting(change)) change->signin.lifetimes = true;
    change->guarded = change_is_of_private_setting(change);
    extension->recorded = change_can_be_recorded(change);
    extension->retires_secret = change_can_retire_secret(change);
    extension->keeps_missed = change_can_keep_missed(change);
    extension->spans_days = change_can_sign_in(change);
    extension->adds_followers = extension->in_thread;
    extension->remembers_login = change_can_free_login(change);
    extension->tracks_secrets = change_can_track_secrets(change);
    extension->ignores_private = change->kind == CHANGE_CREATE && change->creator == CREATOR_SELF;
    extension->sets_room_kind = extension->room_kind != ROOM_KIND_UNKNOWN;
    extension->mentions_groups = extension->groups.len > 0;
    extension->requires_factor |= change_turns_factor_on(change) || change_can_remove_factor(change);
    extension->ends_sessions = change->kind == CHANGE_CREDENTIAL_RESET;
    // A single server cannot split.
    extension->remembers_ends = in_cluster && change_can_end_sessions(change);
}
