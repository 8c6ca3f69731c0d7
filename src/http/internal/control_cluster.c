// The control socket's commands for recovering a cluster. They need no token, which could not be created without quorum.
//
//   {"command":"cluster_losses"}      ──► {"ok":true,"clock":314,"others":[{"name":"s2","clock":320}]}
//   {"command":"cluster_recover"}     ──► {"ok":true}   The recovery has begun.
//   {"command":"cluster_standing"}    ──► {"ok":true,"generation":2,"majority":true}   It is refused after a failed
//                                         recovery. While a recovery is retried, "why" gives the cause.
//   {"command":"cluster_conflicts"}   ──► {"ok":true,"changes":[...]}   Each entry of the change log has its object as it
//                                         was on this node ("here") and as it is now ("cluster").
#include "http/internal/control_private.h"

#include "auth/audit.h"
#include "cluster/members/member.h"
#include "cluster/merge/conflicts.h"
#include "http/json_entries.h"
#include "http/server_private.h"

#include <inttypes.h>
#include <stdlib.h>

#define VALUE_MOST 4096u
#define LIST_MOST  (16u << 20)

static bool is_member(struct talk *talk) {
    if (talk->control->member != NULL) return true;
    talk_refuse(talk, "alone", "this server is not part of a cluster");
    return false;
}

// Writes the revision that each other node last reported.
static int write_losses(struct buf *out, const struct member_view *view, uint64_t clock) {
    const char *before = "";
    int rc = buf_printf(out, TALK_OK ",\"clock\":%" PRIu64 ",\"others\":[", clock);
    for (size_t i = 0; i < view->roster.count; i++) {
        const struct roster_member *member = &view->roster.members[i];
        if (strcmp(member->id, view->self) == 0) continue;
        rc |= buf_printf(out, "%s{\"clock\":%" PRIu64 ",\"name\":", before, member->clock) |
              value_write_text(out, str_of(member->name)) | buf_append_text(out, "}");
        before = ",";
    }
    return rc | buf_append_text(out, "]}\n");
}

void control_cluster_losses(struct talk *talk, const struct value *line) {
    struct err err;
    (void)line;
    if (!is_member(talk)) return;
    if (member_may_recover(talk->control->member, &err) != 0) {
        talk_refuse(talk, err.code == ERR_BUSY ? "busy" : "refused", err.text);
        return;
    }
    struct member_view *view = malloc(sizeof *view);
    if (view != NULL) member_look(talk->control->member, view);
    if (view == NULL || write_losses(&talk->out, view, proposer_clock(talk->control->proposer)) != 0)
        talk->over = true;
    free(view);
}

void control_cluster_recover(struct talk *talk, const struct value *line) {
    struct err err;
    (void)line;
    if (!is_member(talk)) return;
    if (member_recover(talk->control->member, &err) != 0) {
        talk_refuse(talk, err.code == ERR_BUSY ? "busy" : "refused", err.text);
        return;
    }
    audit(AUDIT_recovery_started, &(struct audit){.via = AUDIT_CONTROL_SOCKET});
    if (buf_append_text(&talk->out, TALK_OK "}\n") != 0) talk->over = true;
}

static int write_standing(struct buf *out, const struct member_view *view) {
    int rc = buf_printf(out, TALK_OK ",\"generation\":%" PRIu64 ",\"majority\":%s", view->generation,
                        view->reached ? "true" : "false");
    if (!view->reached && view->recovery.code == ERR_BUSY)
        rc |= buf_append_text(out, ",\"why\":") | value_write_text(out, str_of(view->recovery.text));
    return rc | buf_append_text(out, "}\n");
}

void control_cluster_standing(struct talk *talk, const struct value *line) {
    struct member_view *view = malloc(sizeof *view);
    (void)line;
    if (view == NULL || !is_member(talk)) {
        free(view);
        return;
    }
    member_look(talk->control->member, view);
    if (view->recovery.code == ERR_INVALID)
        talk_refuse(talk, "refused", view->recovery.text);
    else if (write_standing(&talk->out, view) != 0)
        talk->over = true;
    free(view);
}

struct listing {
    struct buf changes;
    uint64_t epoch;
    int rc;
};

// A long or binary value is left out.
static int write_setting(struct buf *out, const struct setting *setting) {
    int rc = setting_write(out, setting);
    if (rc != 0 || setting->value.len > VALUE_MOST || !text_is_utf8(setting->value)) return rc;
    buf_truncate(out, out->len - 1); // Reopen the object.
    return rc | buf_append_text(out, ",\"value\":") | value_write_text(out, setting->value) |
           buf_append_text(out, "}");
}

// Appends a field with the object, or with null if that side lacks it.
static int write_side(struct buf *out, const char *name, const struct conflict_side *side,
                      enum change_family family) {
    int rc = buf_printf(out, ",\"%s\":", name);
    if (!side->there) return rc | buf_append_text(out, "null");
    if (family == FAMILY_SETTING) return rc | write_setting(out, &side->setting);
    if (family == FAMILY_ACCOUNT)
        return rc | identity_write(out, &side->account, &(struct identity_more){.own = true});
    return rc | buf_append_text(out, "{}");
}

static bool add_change(const struct conflict *conflict, void *context) {
    struct listing *listing = context;
    struct buf *out = &listing->changes;
    enum change_family family = change_family(conflict->logged->kind);
    if (out->len > 0) listing->rc |= buf_append_text(out, ",");
    listing->rc |= change_write(out, listing->epoch, conflict->logged, true);
    if (family != FAMILY_TOKEN && !change_is_of_user_room(conflict->logged->kind) && listing->rc == 0) {
        buf_truncate(out, out->len - 1);
        listing->rc |= write_side(out, "here", &conflict->had, family) |
                       write_side(out, "cluster", &conflict->has, family) | buf_append_text(out, "}");
    }
    return listing->rc == 0 && out->len < LIST_MOST;
}

void control_cluster_conflicts(struct talk *talk, const struct value *line) {
    struct listing listing = {0};
    struct err err;
    (void)line;
    if (!is_member(talk)) return;
    if (member_conflicts(talk->control->member, add_change, &listing, &listing.epoch, &err) != 0)
        talk_refuse(talk, "storage", err.text);
    else if ((listing.rc | buf_append_text(&talk->out, TALK_OK ",\"changes\":[") |
              buf_append_str(&talk->out, buf_str(&listing.changes)) | buf_append_text(&talk->out, "]}\n")) !=
             0)
        talk->over = true;
    buf_free(&listing.changes);
}
