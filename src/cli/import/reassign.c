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

static int write_rename(const struct slot *slot, const struct login *former, struct buf *out) {
    return buf_append_text(out, "{\"disabled\":true,\"login\":") ||
           value_write_text(out, str_of(former->name)) ||
           buf_append_text(out, slot->plan.frees_address ? ",\"email\":null}" : "}");
}

static void go_to(struct import *import, struct slot *slot, enum step step) {
    struct login former;
    buf_truncate(&slot->change, 0);
    if (slot->reassignment.number > LINE_FORMER_MOST ||
        line_former_login(&slot->record, slot->reassignment.number, &former) != 0)
        work_refuse(import, slot, "the old account cannot be renamed; use herald user modify LOGIN --login");
    else if (step == STEP_RENAME_FORMER ? write_rename(slot, &former, &slot->change)
                                        : buf_append_text(&slot->change, former.name))
        work_refuse(import, slot, "out of memory");
    else
        work_send(import, slot, step, 0);
}

void reassign_begin(struct import *import, struct slot *slot) {
    bool has_password = slot->record.has_password || slot->password[0];
    work_say_rename(import, slot, "new owner with a new account",
                    has_password ? "" : "; use herald user link to let the user set a password");
    slot->reassignment.number = 1;
    go_to(import, slot, import->api.args->dry_run ? STEP_CHOOSE_FORMER : STEP_RENAME_FORMER);
}

bool reassign_release(struct import *import, struct slot *slot) {
    if (!import->api.args->reassign || !import->api.is_admin || slot->conflicts == 0 ||
        slot->reassignment.release_tried)
        return false;
    slot->reassignment.release_tried = true;
    slot->reassignment.number = 1;
    go_to(import, slot, slot->reassignment.renamed ? STEP_RELEASE_LOGIN : STEP_FIND_FORMER);
    return true;
}

static void say_former_login(struct import *import, const struct slot *slot) {
    struct login former;
    if (line_former_login(&slot->record, slot->reassignment.number, &former) != 0) return;
    progress_hide(&import->progress);
    say("line %" PRIu64 ": the old account %s disabled and renamed to %s", slot->line,
        import->api.args->dry_run ? "would be" : "is", former.name);
    work_add_leaver(import, str_of(former.name));
}

static void finish_dry_run(struct import *import, struct slot *slot) {
    if (update_reassigned(import, &slot->record) != 0) {
        work_refuse(import, slot, "out of memory");
        return;
    }
    say_former_login(import, slot);
    work_finish(import, slot, CHANGED);
}

void reassign_take(struct import *import, struct slot *slot) {
    unsigned status = slot->ask.status;
    struct buf words = {0};
    struct err err;
    const struct value *answer = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    if (slot->step == STEP_CHOOSE_FORMER && status == 404) {
        finish_dry_run(import, slot);
    } else if (slot->step == STEP_CHOOSE_FORMER && status < 300) {
        slot->reassignment.number++;
        go_to(import, slot, STEP_CHOOSE_FORMER);
    } else if (slot->step == STEP_FIND_FORMER && value_is_true(value_member(answer, "disabled"))) {
        go_to(import, slot, STEP_RELEASE_LOGIN);
    } else if (slot->step == STEP_RENAME_FORMER && status == 409 &&
               slot->reassignment.number < LINE_FORMER_MOST) {
        slot->reassignment.number++;
        go_to(import, slot, STEP_RENAME_FORMER);
    } else if (status < 300 || status == 404) {
        if (slot->step == STEP_RENAME_FORMER && status == 200) {
            slot->reassignment.renamed = true;
            say_former_login(import, slot);
        }
        slot->uuid[0] = '\0';
        slot->conflicts = 0;
        work_send(import, slot, STEP_CREATE, 0);
    } else {
        work_refuse(import, slot, refusal_words(import->api.parser, &slot->ask, &words));
    }
    buf_free(&words);
}
