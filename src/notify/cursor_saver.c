// Collects cursors for the next SEND_PROGRESS change. See cursor_saver.h.
#include "notify/cursor_saver.h"

#include "wire/change.h"

#include <stdlib.h>
#include <utlist.h>

struct unsaved_cursor {
    struct send_cursor cursor;
    bool proposed; // This very value is in a change whose outcome is not known yet.
    struct unsaved_cursor *prev, *next;
};

static struct unsaved_cursor *find(const struct cursor_saver *saver, const struct uuid *id) {
    struct unsaved_cursor *each = saver->cursors;
    while (each != NULL && !uuid_equal(&each->cursor.id, id)) each = each->next;
    return each;
}

int cursor_saver_set(struct cursor_saver *saver, const struct send_cursor *cursor) {
    struct unsaved_cursor *entry = find(saver, &cursor->id);
    if (entry == NULL) {
        entry = calloc(1, sizeof *entry);
        if (entry == NULL) return -1;
        DL_APPEND(saver->cursors, entry);
    }
    entry->cursor = *cursor;
    entry->proposed = false;
    return 0;
}

const struct send_cursor *cursor_saver_find(const struct cursor_saver *saver, const struct uuid *id) {
    const struct unsaved_cursor *entry = find(saver, id);
    return entry != NULL ? &entry->cursor : NULL;
}

int cursor_saver_take(struct cursor_saver *saver, struct buf *value) {
    struct coder coder = {.out = value};
    for (struct unsaved_cursor *each = saver->cursors; each != NULL; each = each->next) {
        if (value->len + 2 * sizeof each->cursor > CHANGE_VALUE_MAX) break;
        send_cursor_code(&coder, &each->cursor);
        each->proposed = true;
    }
    return coder.status;
}

void cursor_saver_settle(struct cursor_saver *saver, bool saved) {
    struct unsaved_cursor *each, *next;
    DL_FOREACH_SAFE(saver->cursors, each, next) {
        if (each->proposed && saved) {
            DL_DELETE(saver->cursors, each);
            free(each);
        } else {
            each->proposed = false;
        }
    }
}

void cursor_saver_fini(struct cursor_saver *saver) {
    struct unsaved_cursor *each, *next;
    DL_FOREACH_SAFE(saver->cursors, each, next) free(each);
    saver->cursors = NULL;
}
