// Tracks which nodes are online. See member_presence.h.
#include "cluster/members/member_presence.h"

#include "cluster/log/order_batch.h"

#include <string.h>

void presence_hear(struct presence *presence, const struct roster *roster, uint64_t now_ms) {
    struct presence before = *presence;
    presence->count = 0;
    for (size_t i = 0; i < roster->count; i++) { // forgets nodes that have left the cluster
        const struct roster_member *member = &roster->members[i];
        size_t at = 0, to = presence->count++;
        while (at < before.count && strcmp(before.members[at].id, member->id) != 0) at++;
        if (at < before.count) {
            presence->members[to] = before.members[at];
        } else {
            memcpy(presence->members[to].id, member->id, sizeof member->id);
            presence->members[to].report = 0;
            presence->members[to].heard_ms = presence->members[to].since_ms = now_ms;
        }
        if (presence->members[to].report == member->report) continue;
        if (now_ms - presence->members[to].heard_ms >= PRESENCE_AWAY_MS)
            presence->members[to].since_ms = now_ms;
        presence->members[to].report = member->report;
        presence->members[to].heard_ms = now_ms;
    }
}

uint64_t presence_ms(const struct presence *presence, const char *id, uint64_t now_ms) {
    for (size_t i = 0; i < presence->count; i++) {
        if (strcmp(presence->members[i].id, id) != 0) continue;
        if (now_ms - presence->members[i].heard_ms >= PRESENCE_AWAY_MS) return 0;
        return now_ms - presence->members[i].since_ms + 1;
    }
    return 0;
}

void presence_lose(struct presence *presence, const char *id, uint64_t now_ms) {
    for (size_t i = 0; i < presence->count; i++)
        if (strcmp(presence->members[i].id, id) == 0)
            presence->members[i].heard_ms = now_ms - PRESENCE_AWAY_MS;
}

bool presence_is_there(const struct presence *presence, const char *id, uint64_t now_ms) {
    return presence_ms(presence, id, now_ms) > 0;
}

uint64_t presence_away_ms(const struct presence *presence, const char *id, uint64_t now_ms) {
    for (size_t i = 0; i < presence->count; i++) {
        uint64_t silent_ms = now_ms - presence->members[i].heard_ms;
        if (strcmp(presence->members[i].id, id) == 0 && silent_ms >= PRESENCE_AWAY_MS) return silent_ms;
    }
    return 0;
}

unsigned presence_level(const struct presence *presence, const struct roster *roster, uint64_t now_ms,
                        const struct roster_member **oldest) {
    unsigned level = BATCH_LEVEL;
    *oldest = NULL;
    for (size_t i = 0; i < roster->count; i++) {
        const struct roster_member *member = &roster->members[i];
        if (member->report == 0 && !presence_is_there(presence, member->id, now_ms)) continue;
        if (member->level >= level) continue;
        level = member->level;
        *oldest = member;
    }
    return level > 1 ? level : 1; // the first release with clustering reported no feature level
}
