// Finishes a record of an import file, and adapts the number of concurrent records to the server's speed.
#include "cli/import/leaver.h"
#include "cli/import/work.h"

#include "base/clock.h"

#define SOON_MS                                                                                              \
    500u // Concurrency grows if a record finishes this soon, and shrinks if it takes twice as long.

void work_stop(struct import *import, enum exits outcome) {
    if (import->stopped) return;
    import->stopped = true;
    import->outcome = outcome;
}

void work_moved(struct import *import, uint64_t at_ms) {
    if (at_ms > import->moved_ms) import->moved_ms = at_ms;
}

void work_close(struct import *import, struct slot *slot) {
    uint64_t now = clock_monotonic_ms(), took = now - slot->begun_ms;
    if (took < SOON_MS && import->most < WINDOW) import->most++;
    if (took > 2 * (uint64_t)SOON_MS && import->most > 1) import->most--;
    slot->done = true;
    import->finished++;
    work_rest(import, slot);
    import->note = NULL;
    work_moved(import, now);
    if (import->leave_ms > now) import->leave_ms = now + LEAVE_MS;
    import->progress.count += slot->end == CREATED;
}

void work_finish(struct import *import, struct slot *slot, enum record_end end) {
    slot->end = end;
    if (end == REFUSED) missing_note_refusal(import, slot);
    if (end == REFUSED || slot->plan.action == LINE_SKIP) {
        update_refused(import, &slot->record);
        buf_truncate(&slot->told, 0);
        if (end == REFUSED && leaver_begin(import, slot)) return;
    } else if (end != LEFT_OUT && !slot->record.setting && slot->step < STEP_FIND_GROUP) {
        work_note(import, slot);
        if (slot->plan.kept_name)
            update_without_joins(import, &slot->record);
        else if (groups_begin(import, slot))
            return;
    }
    work_close(import, slot);
}

void work_refuse(struct import *import, struct slot *slot, const char *why) {
    if (!advice_add(&import->advice, slot->line, str_of(why)))
        work_say_lines(import, slot->line, slot->line, why);
    work_finish(import, slot, REFUSED);
}
