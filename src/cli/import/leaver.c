// Disables the user of a line that is refused but marks that user as disabled. See line_plan_leaver.
#include "cli/import/work.h"

#include "render/plain.h"

bool leaver_begin(struct import *import, struct slot *slot) {
    if (!line_has_leaver(&slot->record, &import->rules)) return false;
    work_send(import, slot, STEP_FIND_LEAVER, 0);
    return true;
}

static void report_disabled(struct import *import, struct slot *slot, struct str name) {
    struct str login = buf_str(&slot->record.login);
    struct buf *line = &slot->told;
    work_say_user(import, slot, LINE_DISABLED_ANYWAY);
    work_add_leaver(import, login);
    update_disabled_anyway(import, &slot->record);
    if (import->api.args->dry_run && !import->api.args->json &&
        (buf_append_text(line, "disable ") || plain_append(line, login) ||
         plain_append_after(line, "  ", name)))
        buf_truncate(line, 0);
}

static enum line_leaver decide(struct import *import, struct slot *slot, const struct value *identity) {
    struct line_account account = {.disabled = value_is_true(value_member(identity, "disabled")),
                                   .admin = value_is_true(value_member(identity, "admin"))};
    struct str uuid = value_member_text(identity, "uuid");
    if (slot->ask.status == 404) return LINE_LEAVER_IGNORED;
    if (slot->ask.status != 200 || !uuid_parse(uuid, &account.uuid)) return LINE_LEAVER_STAYS;
    if (work_has_other_login(slot, identity)) return LINE_LEAVER_IGNORED;
    str_copy(uuid, slot->uuid, sizeof slot->uuid);
    return line_plan_leaver(&slot->record, &account, &import->rules);
}

bool leaver_take(struct import *import, struct slot *slot) {
    struct err err;
    const struct value *identity = value_read(import->api.parser, buf_str(&slot->ask.answer), &err);
    bool has_written = slot->step == STEP_DISABLE_LEAVER;
    enum line_leaver plan =
        has_written && slot->ask.status == 200 ? LINE_LEAVER_DISABLE : decide(import, slot, identity);
    if (plan == LINE_LEAVER_DISABLE && !has_written && !import->api.args->dry_run) {
        work_send(import, slot, STEP_DISABLE_LEAVER, 0);
        return true;
    }
    if (plan == LINE_LEAVER_DISABLE) report_disabled(import, slot, value_member_text(identity, "name"));
    if (plan == LINE_LEAVER_STAYS) work_say_user(import, slot, LINE_STAYS_ENABLED);
    return false;
}
