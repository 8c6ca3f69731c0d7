// Detects duplicate logins in an import file. See seen.h.
#include "lists/seen.h"

#include <stdlib.h>

#define FIRST_PLACES 1024u

void seen_init(struct seen *seen) {
    *seen = (struct seen){0};
    secret_random(&seen->key, sizeof seen->key);
}

void seen_fini(struct seen *seen) {
    free(seen->logins);
    *seen = (struct seen){0};
}

// Returns the hash table entry that holds this login, or the empty entry where it belongs.
static struct seen_login *place_of(struct seen_login *logins, size_t places, uint64_t login) {
    size_t at = login & (places - 1);
    while (logins[at].line && logins[at].login != login) at = (at + 1) & (places - 1);
    return &logins[at];
}

static int grow(struct seen *seen) {
    size_t places = seen->places ? seen->places * 2 : FIRST_PLACES;
    struct seen_login *logins = calloc(places, sizeof *logins);
    if (!logins) return -1;
    for (size_t i = 0; i < seen->places; i++)
        if (seen->logins[i].line) *place_of(logins, places, seen->logins[i].login) = seen->logins[i];
    free(seen->logins);
    seen->logins = logins;
    seen->places = places;
    return 0;
}

int64_t seen_add(struct seen *seen, struct str login, struct str record, uint64_t line, bool *same) {
    struct seen_login new = {.login = secret_table_hash(&seen->key, login),
                             .record = secret_table_hash(&seen->key, record),
                             .line = line};
    *same = false;
    if (seen->count * 2 >= seen->places && grow(seen)) return -1;
    struct seen_login *place = place_of(seen->logins, seen->places, new.login);
    if (place->line) {
        *same = place->record == new.record;
        return (int64_t)place->line;
    }
    *place = new;
    seen->count++;
    return 0;
}

int64_t seen_put(struct seen *seen, struct str text, uint64_t line) {
    bool same;
    if (seen->places == 0) seen_init(seen);
    return seen_add(seen, text, STR(""), line, &same);
}

uint64_t seen_line(const struct seen *seen, struct str login) {
    if (seen->places == 0) return 0;
    return place_of(seen->logins, seen->places, secret_table_hash(&seen->key, login))->line;
}

bool seen_has(const struct seen *seen, struct str login) {
    return seen_line(seen, login) > 0;
}
