// Identifies the database's generation. See generation.h.
#include "stream/rooms/generation.h"

#include "stream/ring/cursor.h"

#include <inttypes.h>
#include <stdio.h>

uint64_t generation_tag(struct str text) {
    return cursor_tag(text, 0);
}

int generation_of(struct store *store, struct generation *generation, struct err *err) {
    struct store_journal journal;
    struct store_meta meta;
    if (store_journal(store, &journal, err) != 0 || store_meta(store, &meta, err) != 0) return -1;
    (void)snprintf(generation->text, sizeof generation->text, "%s.%" PRIu64, journal.identity, meta.epoch);
    generation->tag = generation_tag(str_of(generation->text));
    generation->clock = meta.clock;
    return 0;
}
