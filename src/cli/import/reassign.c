// Gives a login to another person (--reassign), who inherits nothing from the previous owner.
//
//   1. The server previews the line, so that a line that it would refuse leaves the old account alone.
//   2. One request disables and renames the old account. A dry run only looks for the first free login.
//   3. The new account is created like any other. If that fails because the login is reserved for the old
//      account, the login is released and the request is repeated.
//
// After an interruption, the disabled account LOGIN.former1 shows that step 2 is done.
#include "cli/import/work.h"

#include <inttypes.h>
#include <string.h>

static void go_to(struct import *import, struct slot *slot, enum reassigns step) {
    slot->reassignment.step = step;
    slot->looks = slot->changes = slot->previews = false;
    reassign_ask(import, slot, 0);
}

static void refuse(struct import *import, struct slot *slot, const char *why) {
    slot->reassignment.step = REASSIGNS_NOT;
    buf_truncate(&slot->told, 0);
    work_refuse(import, slot, why);
}

static void create(struct import *import, struct slot *slot) {
    slot->reassignment.step = REASSIGNS_NOT;
    slot->made[0] = '\0';
    slot->conflicts = 0;
    work_create(import, slot, 0);
}

// The preview needs the groups to recognize that the line has a new owner.
static int write_line(const struct list_record *record, struct buf *out) {
    return buf_append(out, record->body.data, record->body.len - 1) || groups_end_line(record, out) ? -1 : 0;
}

static int write_rename(const struct slot *slot, const struct login *former, struct buf *out) {
    return buf_append_text(out, "{\"disabled\":true,\"login\":") ||
                   value_write_text(out, str_of(former->name)) ||
                   buf_append_text(out, slot->reassignment.takes_address ? ",\"email\":null}" : "}")
               ? -1
               : 0;
}

void reassign_ask(struct import *import, struct slot *slot, unsigned delay_ms) {
    enum reassigns step = slot->reassignment.step;
    struct login former;
    buf_truncate(&slot->change, 0);
    if (slot->reassignment.number > LINE_FORMER_MOST ||
        line_former_login(&slot->record, slot->reassignment.number, &former) != 0)
        refuse(import, slot, "the old account cannot be renamed; use herald user modify LOGIN --login");
    else if (step == REASSIGNS_FINDS || step == REASSIGNS_NAMES)
        work_ask(import, slot, "GET", "/v1/identities?login=", str_of(former.name), delay_ms);
    else if (step == REASSIGNS_RELEASES)
        work_ask(import, slot, "DELETE", "/v1/reserved-logins/", buf_str(&slot->record.login), delay_ms);
    else if (step == REASSIGNS_CHECKS && write_line(&slot->record, &slot->change) == 0)
        work_preview(import, slot, delay_ms);
    else if (step == REASSIGNS_RENAMES && write_rename(slot, &former, &slot->change) == 0)
        work_change(import, slot, delay_ms);
    else
        refuse(import, slot, "out of memory");
}

void reassign_begin(struct import *import, const struct value *identity, struct slot *slot) {
    slot->reassignment = (struct reassignment){
        .number = 1,
        .takes_address = line_needs_address(&slot->record, value_member_text(identity, "email"))};
    go_to(import, slot, REASSIGNS_CHECKS);
}

bool reassign_release(struct import *import, struct slot *slot) {
    struct reassignment *state = &slot->reassignment;
    if (!import->api.args->reassign || !import->api.is_admin || slot->conflicts == 0 || state->release_tried)
        return false;
    state->release_tried = true;
    state->number = 1;
    go_to(import, slot, state->renamed ? REASSIGNS_RELEASES : REASSIGNS_FINDS);
    return true;
}

static void take_check(struct import *import, struct slot *slot) {
    struct err err, why;
    buf_wipe(&slot->change); // It may hold a password.
    if (response_check_preview(import, slot, &why) != 0) {
        err_set(&err, ERR_INVALID, "refused, so the old account is unchanged: %s", why.text);
        refuse(import, slot, err.text);
    } else {
        go_to(import, slot, import->api.args->dry_run ? REASSIGNS_NAMES : REASSIGNS_RENAMES);
    }
}

static void say_former_login(struct import *import, const struct slot *slot) {
    struct login former;
    if (line_former_login(&slot->record, slot->reassignment.number, &former) != 0) return;
    progress_hide(&import->progress);
    say("line %" PRIu64 ": the old account %s disabled and renamed to %s", slot->line,
        import->api.args->dry_run ? "would be" : "is", former.name);
}

static void finish_dry_run(struct import *import, struct slot *slot) {
    if (update_reassigned(import, &slot->record) != 0) {
        refuse(import, slot, "out of memory");
        return;
    }
    say_former_login(import, slot);
    slot->reassignment.step = REASSIGNS_NOT;
    work_finish(import, slot, CHANGED);
}

void reassign_take(struct import *import, struct slot *slot) {
    struct reassignment *state = &slot->reassignment;
    unsigned status = slot->ask.status;
    struct buf words = {0};
    struct err err;
    const struct value *answer = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    if (state->step == REASSIGNS_CHECKS) {
        take_check(import, slot);
    } else if (state->step == REASSIGNS_NAMES && status == 404) {
        finish_dry_run(import, slot);
    } else if (state->step == REASSIGNS_NAMES && status < 300) {
        state->number++;
        go_to(import, slot, REASSIGNS_NAMES);
    } else if (state->step == REASSIGNS_FINDS && value_is_true(value_member(answer, "disabled"))) {
        go_to(import, slot, REASSIGNS_RELEASES);
    } else if (state->step == REASSIGNS_RENAMES && status == 409 && state->number < LINE_FORMER_MOST) {
        state->number++;
        go_to(import, slot, REASSIGNS_RENAMES);
    } else if (status < 300 || status == 404) {
        if (state->step == REASSIGNS_RENAMES && status == 200) {
            state->renamed = true;
            say_former_login(import, slot);
        }
        create(import, slot);
    } else {
        refuse(import, slot, refusal_words(import->api.parser, &slot->ask, &words));
    }
    buf_free(&words);
}
