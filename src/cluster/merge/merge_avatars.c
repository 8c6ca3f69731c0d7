// Merges avatars and the logo. See merge_avatars.h.
#include "cluster/merge/merge_avatars.h"

#include "store/files/avatars.h"

int merge_advise_avatar(const struct merge *merge, const struct logged *logged, struct change *change,
                        struct buf *value, struct err *err) {
    struct avatar had, has;
    int before = store_avatar(merge->had, &logged->member, &had, err);
    int now = store_avatar(merge->has, &logged->member, &has, err);
    if (before < 0 || now < 0) return -1;
    if (had.version != logged->clock || has.version > merge->shared || (before == 0 && now == 0))
        return MERGE_NOTHING;
    if (!uuid_is_nil(&logged->member) &&
        merge_has_ended(&merge->ends, &(struct logged){.uuid = logged->member}))
        return MERGE_NOTHING;
    // The bytes of the abandoned database's files are still in the node's data directory.
    int readable = before == 1 ? store_avatar_image(merge->has, &had, value, err) : 1;
    if (readable != 1) return readable < 0 ? -1 : MERGE_NOTHING;
    *change = (struct change){.kind = CHANGE_AVATAR_PUT,
                              .at_ms = logged->at_ms,
                              .machine = true,
                              .uuid = had.file.id,
                              .member = logged->member,
                              .value = buf_str(value)};
    return MERGE_PROPOSE;
}
