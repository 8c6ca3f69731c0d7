// Recently displayed messages. See recent.h.
#include "cli/live/recent.h"

#include "render/plain.h"

#include <string.h>

size_t recent_note(struct recent *said, const struct herald_event *activity, struct str who, int64_t said_ms,
                   size_t line) {
    size_t at = said->count++ % RECENT_KEPT;
    said->of[at].own = said->of[at].asked = false;
    said->of[at].number = activity->number;
    if (!str_copy(str_of(activity->origin), said->of[at].origin, sizeof said->of[at].origin))
        said->of[at].origin[0] = '\0'; // too long to be a Herald message ID
    who.len = plain_fit(who, 40);
    if (!str_copy(who, said->of[at].who, sizeof said->of[at].who)) said->of[at].who[0] = '\0';
    said->of[at].said_ms = said_ms;
    said->of[at].line = line;
    return at;
}

size_t recent_find(struct recent *said, const struct herald_event *event) {
    size_t at = 0;
    if (!event->origin[0]) return RECENT_KEPT;
    while (at < RECENT_KEPT &&
           (said->of[at].number != event->number || strcmp(said->of[at].origin, event->origin) != 0))
        at++;
    if (at < RECENT_KEPT && event->kind == HERALD_GONE) said->of[at].origin[0] = '\0';
    return at;
}

size_t recent_last(const struct recent *said) {
    for (size_t back = 1; back <= RECENT_KEPT && back <= said->count; back++) {
        size_t at = (said->count - back) % RECENT_KEPT;
        if (said->of[at].own && !said->of[at].asked && said->of[at].origin[0]) return at;
    }
    return RECENT_KEPT;
}
