// Disables the user of a line that is refused but marks that user as disabled. See line_plan_leaver.
#include "cli/import/leaver.h"

#include "lists/row.h"
#include "render/plain.h"

#include <string.h>

bool leaver_begin(struct import *import, struct slot *slot) {
    if (!line_has_leaver(&slot->record, &import->rules)) return false;
    work_send(import, slot, STEP_FIND_LEAVER, 0);
    return true;
}

// An entry of import->skipped_leavers. The login and the body of the record follow it.
struct skipped {
    uint64_t line;
    size_t login_len, body_len;
    enum list_leaver leaver;
};

int leaver_defer(struct import *import, const struct list_record *record) {
    const struct skipped entry = {import->reader.line, record->login.len, record->body.len, record->leaver};
    struct buf *all = &import->skipped_leavers;
    if (!line_has_leaver(record, &import->rules)) return 0;
    if (buf_reserve(all, sizeof entry + entry.login_len + entry.body_len) != 0) return -1;
    return buf_append(all, &entry, sizeof entry) || buf_append_str(all, buf_str(&record->login)) ||
                   buf_append_str(all, buf_str(&record->body))
               ? -1
               : 0;
}

int leaver_next(struct import *import, struct list_record *record, uint64_t *line) {
    const struct buf *all = &import->skipped_leavers;
    struct skipped entry;
    while (import->skipped_at < all->len) {
        memcpy(&entry, all->data + import->skipped_at, sizeof entry);
        struct str login = {all->data + import->skipped_at + sizeof entry, entry.login_len};
        import->skipped_at += sizeof entry + entry.login_len + entry.body_len;
        if (list_has(&import->reader, login)) continue;
        list_record_fini(record);
        *record = (struct list_record){.leaver = entry.leaver};
        *line = entry.line;
        return buf_append_str(&record->login, login) ||
                       buf_append(&record->body, login.ptr + login.len, entry.body_len)
                   ? -1
                   : 1;
    }
    return 0;
}

static void report_disabled(struct import *import, struct slot *slot, const struct value *identity) {
    struct str login = buf_str(&slot->record.login);
    struct buf *line = &slot->told;
    bool may_fail = import->api.args->dry_run && value_is_true(value_member(identity, "admin"));
    work_say_user(import, slot,
                  may_fail ? LINE_DISABLED_ANYWAY ", " LINE_UNLESS_LAST_ADMIN : LINE_DISABLED_ANYWAY);
    work_add_leaver(import, login);
    update_disabled_anyway(import, &slot->record);
    if (import->api.args->dry_run && !import->api.args->json &&
        (buf_append_text(line, "disable ") || plain_append(line, login) ||
         plain_append_after(line, "  ", value_member_text(identity, "name")) ||
         (may_fail && buf_append_text(line, "  (" LINE_UNLESS_LAST_ADMIN ")"))))
        buf_truncate(line, 0);
}

static enum line_leaver decide(struct import *import, struct slot *slot, const struct value *identity) {
    struct line_account account = {.disabled = row_is_shut(identity),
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
    if (plan == LINE_LEAVER_DISABLE) report_disabled(import, slot, identity);
    if (plan == LINE_LEAVER_STAYS) work_say_user(import, slot, LINE_STAYS_ENABLED);
    return false;
}
