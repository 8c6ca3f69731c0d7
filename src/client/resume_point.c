// Tracks how far a client has read the message stream, so that it can resume after reconnecting. See
// resume_point.h.
#include "client/resume_point.h"

void resume_point_fini(struct resume_point *tally) {
    buf_free(&tally->since);
}

int resume_point_follow(struct resume_point *tally, struct str cursor) {
    if (!tally->wants) return 0;
    if (cursor.len > RESUME_POINT_CURSOR) cursor = (struct str){0};
    bool gap = tally->entered && tally->since.len > 0 && !(tally->goes_on && cursor.len > 0);
    buf_truncate(&tally->since, 0);
    return buf_append_str(&tally->since, cursor) ? -1 : gap;
}

void resume_point_enter(struct resume_point *tally) {
    tally->entered = true;
}

void resume_point_hear(struct resume_point *tally) {
    if (tally->entered) tally->id[0] = '\0'; // the server did not report its message number
    tally->entered = false;
    tally->next++;
}

bool resume_point_is_told(const struct resume_point *tally) {
    return !tally->entered && tally->id[0];
}

bool resume_point_has_names(const struct resume_point *tally) {
    return !tally->entered && tally->wants && tally->since.len > 0;
}

uint64_t resume_point_place(struct resume_point *tally, struct str id, uint64_t next) {
    if (!tally->entered) return 0; // the server's message number counts only right after login
    uint64_t missed =
        id.len > 0 && str_equal_text(id, tally->id) && next > tally->next ? next - tally->next : 0;
    tally->entered = false;
    tally->next = next;
    if (!str_copy(id, tally->id, sizeof tally->id)) tally->id[0] = '\0';
    return missed;
}
