// Merges Unix accounts and groups after a split. See merge_unix.h.
#include "cluster/merge/merge_unix.h"

#include "store/directory/unix_entries.h"

#include <string.h>

static bool is_same(const struct unix_fields *a, const struct unix_fields *b) {
    return a->number == b->number && strcmp(a->name, b->name) == 0 && strcmp(a->home, b->home) == 0 &&
           strcmp(a->shell, b->shell) == 0;
}

int merge_advise_unix(const struct merge *merge, const struct logged *logged, struct change *change,
                      struct buf *value, struct err *err) {
    struct unix_entry had, has;
    bool deletes = logged->kind == CHANGE_UNIX_DELETE;
    int before = deletes ? store_unix_of(merge->had, &logged->member, &had, err)
                         : store_unix_at(merge->had, logged->clock, &had, err);
    int now = store_unix_of(merge->has, &logged->member, &has, err);
    if (before < 0 || now < 0) return -1;
    *change = (struct change){.kind = deletes ? CHANGE_UNIX_DELETE : CHANGE_UNIX_RETIRE,
                              .member = logged->member,
                              .at_ms = logged->at_ms,
                              .machine = true};
    if (deletes) return before == 0 && now == 1 ? MERGE_PROPOSE : MERGE_NOTHING;
    if (before == 0 || (now == 1 && is_same(&had.fields, &has.fields))) return MERGE_NOTHING;
    int recorded = store_unix_is_recorded(merge->has, &had, err);
    if (recorded < 0) return -1;
    if (recorded == 1) return had.holder != 0 ? MERGE_CONFLICT : MERGE_NOTHING;
    if (unix_fields_encode(&had.fields, value) != 0) return err_set(err, ERR_MEMORY, "out of memory");
    change->value = buf_str(value);
    return had.holder != 0 ? MERGE_PARTLY : MERGE_PROPOSE;
}
