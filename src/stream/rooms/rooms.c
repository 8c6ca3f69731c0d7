// The reel of rooms. See rooms.h.
#include "stream/rooms/rooms.h"

#include "stream/ring/cursor.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// What is kept with the reel.
enum { NOTE_NAME, NOTE_HIGHEST, NOTE_FLOOR, NOTE_END };

#define TAG_MASK ((UINT64_C(1) << 40) - 1) // a name ends with the tag of its generation

// --- generations -------------------------------------------------------------------------------------------

uint64_t generation_tag(struct str text) {
    return cursor_tag(text, 0) & TAG_MASK;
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

static void no_clock_above(struct rooms *rooms, uint64_t clock) {
    rooms->highest = clock;
    reel_note(rooms->reel, NOTE_HIGHEST, clock);
    for (unsigned i = 0; i < rooms->segments; i++) rooms->before[i] = clock;
}

// They leave the disk at the next start, as all does that was taken back.
static void take_all_back(struct reel *reel, reel_pos end) {
    struct reel_frame frame;
    reel_pos tail = reel_enter(reel, REEL_CORE, 0);
    for (bool more = reel_frame(reel, tail, end, &frame); more; more = reel_frame_next(reel, end, &frame))
        if (!frame.gone) reel_take_back(reel, &frame);
    reel_leave(reel, REEL_CORE);
}

// Numbers go on, as if it had been lapped.
static void empty(struct rooms *rooms, const struct generation *generation, uint64_t highest,
                  uint64_t random) {
    pthread_mutex_lock(&rooms->lock);
    rooms->generation = *generation;
    rooms->name = generation->tag | (generation->text[0] == '.' ? random & ~TAG_MASK : 0);
    rooms->floor = reel_head(rooms->reel);
    rooms->said = 0;
    no_clock_above(rooms, highest);
    for (unsigned i = 0; i < LOSSES_MAX; i++) rooms->known.losses.ring[i].at = 0; // they are gone, too
    reel_note(rooms->reel, NOTE_FLOOR, rooms->floor);
    reel_note(rooms->reel, NOTE_NAME, rooms->name);
    atomic_store(&rooms->belongs, generation->tag);
    atomic_fetch_add(&rooms->emptied, 1);
    pthread_mutex_unlock(&rooms->lock);
    take_all_back(rooms->reel, rooms->floor);
}

bool rooms_follow(struct rooms *rooms, const struct generation *generation, uint64_t random) {
    if (generation->tag == rooms->generation.tag) return false;
    empty(rooms, generation, generation->clock, random);
    return true;
}

// --- origins -----------------------------------------------------------------------------------------------

static int origin_add(struct rooms *rooms, struct str id) {
    bool is_name = id.len > 0 && id.len <= PEER_ID_MAX && memchr(id.ptr, '\0', id.len) == NULL;
    char *name = is_name && rooms->origins < ROOMS_ORIGINS_MAX ? strndup(id.ptr, id.len) : NULL;
    if (name == NULL || known_meet(&rooms->known, rooms->origins + 1, name) != 0) {
        free(name);
        return -1;
    }
    rooms->origins++;
    return 0;
}

int rooms_origin(struct rooms *rooms, struct str id, uint64_t number, uint32_t *origin) {
    for (*origin = number >= rooms->first ? NODE_OURS : REEL_OURSELVES; *origin <= rooms->origins; ++*origin)
        if (str_equal(known_name(&rooms->known, *origin), id)) return 0;
    if (origin_add(rooms, id) != 0) return -1;
    reel_name_next(rooms->reel, id);
    return 0;
}

// With what we have said: at the next start that is of an earlier run, and its frames may have left the reel before anybody had them.
static void note_heard(struct rooms *rooms) {
    struct watermarks_list heard = {0};
    reel_pos head;
    if (known_here(&rooms->known, rooms->reel, &heard, &rooms->known.losses, &head) == 0) {
        watermarks_raise(&heard.of[REEL_OURSELVES], heard.of[NODE_OURS].last[0]);
        reel_note_heard(rooms->reel, &heard);
    }
    watermarks_fini(&heard);
}

void rooms_turn(struct rooms *rooms) {
    uint64_t segment = reel_head(rooms->reel) >> 32;
    if (segment != rooms->segment) note_heard(rooms);
    rooms->segment = segment;
}

// --- opening -----------------------------------------------------------------------------------------------

// Words may have come that the roll has not reached yet. After a crash the note may be older than frames are.
static uint64_t highest_kept(struct rooms *rooms, uint64_t clock) {
    struct reel_frame frame;
    struct room_word word;
    if (reel_noted(rooms->reel, NOTE_HIGHEST) > clock) clock = reel_noted(rooms->reel, NOTE_HIGHEST);
    reel_pos tail = reel_enter(rooms->reel, REEL_CORE, 0), head = reel_head(rooms->reel);
    for (bool more = reel_frame(rooms->reel, tail, head, &frame); more;
         more = reel_frame_next(rooms->reel, head, &frame))
        if (!frame.gone && rooms_word(&frame, &word).len > 0 && word.clock > clock) clock = word.clock;
    reel_leave(rooms->reel, REEL_CORE);
    return clock;
}

static int remember(struct rooms *rooms, const char *own) {
    struct known *known = &rooms->known;
    struct str id;
    struct watermarks last;
    if (known_open(known, own) != 0 || origin_add(rooms, str_of(own)) != 0) return -1;
    while (reel_was_heard(rooms->reel, rooms->origins + 1, &id, &last))
        if (origin_add(rooms, id) != 0) return -1;
    if (link_output_recall(rooms->reel, &known->losses, &known->heard, 0) != 0) return -1;
    atomic_store(&known->lost, known->losses.count);
    return 0;
}

static void go_on(struct rooms *rooms, const struct generation *generation, uint64_t highest) {
    rooms->generation = *generation;
    rooms->name = reel_noted(rooms->reel, NOTE_NAME);
    rooms->floor = reel_noted(rooms->reel, NOTE_FLOOR);
    no_clock_above(rooms, highest);
    for (unsigned i = 0; i < LOSSES_MAX; i++) rooms->known.losses.ring[i].clock = rooms->highest;
    atomic_store(&rooms->belongs, generation->tag);
}

int rooms_open(struct rooms *rooms, const struct rooms_start *start, const struct generation *generation,
               struct err *err) {
    rooms->reel = reel_open(start->segments, start->segment_size, start->participants, err);
    if (rooms->reel == NULL) return -1;
    pthread_mutex_init(&rooms->lock, NULL); // without attributes it cannot fail
    rooms->segments = start->segments;
    rooms->first = start->first;
    if (start->directory != NULL) reel_keep(rooms->reel, start->directory, ROOMS_FILE, start->id);
    reel_go_on(rooms->reel, start->first);
    rooms->before = calloc(start->segments, sizeof *rooms->before);
    if (rooms->before == NULL || remember(rooms, start->id) != 0)
        return err_set(err, ERR_MEMORY, "out of memory");
    reel_pos head = reel_head(rooms->reel);
    bool whole = reel_is_whole(rooms->reel) || reel_noted(rooms->reel, NOTE_END) == head;
    bool same = (reel_noted(rooms->reel, NOTE_NAME) & TAG_MASK) == generation->tag;
    uint64_t highest = same ? highest_kept(rooms, generation->clock) : generation->clock;
    if (same && whole && !start->crashed && reel_noted(rooms->reel, NOTE_FLOOR) <= head)
        go_on(rooms, generation, highest);
    else
        empty(rooms, generation, highest, start->random);
    reel_note(rooms->reel, NOTE_END, 0);
    rooms_turn(rooms);
    return 0;
}

void rooms_close(struct rooms *rooms) {
    if (rooms->reel == NULL) return;
    if (rooms->name != 0) {
        note_heard(rooms);
        reel_note(rooms->reel, NOTE_END, reel_head(rooms->reel));
    }
    for (uint32_t origin = 1; origin <= rooms->origins; origin++)
        free((void *)(uintptr_t)known_name(&rooms->known, origin).ptr);
    known_close(&rooms->known);
    reel_close(rooms->reel);
    pthread_mutex_destroy(&rooms->lock);
    free(rooms->before);
    rooms->reel = NULL;
}

// --- appending ---------------------------------------------------------------------------------------------

// With the lock. `head` is as it was before.
static void appended(struct rooms *rooms, reel_pos head, uint64_t clock) {
    uint64_t segment = reel_head(rooms->reel) >> 32;
    if (segment != head >> 32) rooms->before[segment % rooms->segments] = rooms->highest;
    if (clock <= rooms->highest) return;
    rooms->highest = clock;
    reel_note(rooms->reel, NOTE_HIGHEST, clock);
}

enum reel_result rooms_say(struct rooms *rooms, uint64_t generation, struct room_word word, struct buf *frame,
                           uint64_t author, uint64_t at_ms) {
    enum reel_result result = REEL_BUSY;
    pthread_mutex_lock(&rooms->lock);
    reel_pos head = reel_head(rooms->reel);
    if (word.clock < rooms->said) word.clock = rooms->said; // another shard was further (rule 4)
    if (word.of == 0) word.of = word.clock;
    memcpy(frame->data, &word, sizeof word);
    if (generation == rooms->generation.tag)
        result = reel_append(rooms->reel,
                             &(struct reel_frame){.bytes = buf_str(frame), .at_ms = at_ms, .author = author});
    if (result == REEL_OK) appended(rooms, head, rooms->said = word.clock);
    pthread_mutex_unlock(&rooms->lock);
    return result;
}

int rooms_hear(struct rooms *rooms, const struct reel_frame *frame, enum reel_result *result) {
    struct room_word word;
    (void)rooms_word(frame, &word);
    pthread_mutex_lock(&rooms->lock);
    reel_pos head = reel_head(rooms->reel);
    int rc = known_publish(&rooms->known, rooms->reel, frame, NULL, result); // it has its name
    if (rc == 0 && *result == REEL_OK) appended(rooms, head, word.clock);
    pthread_mutex_unlock(&rooms->lock);
    return rc;
}

void rooms_lose(struct rooms *rooms, const struct loss *loss) {
    struct loss here = *loss;
    pthread_mutex_lock(&rooms->lock);
    here.at = reel_head(rooms->reel);
    known_lose(&rooms->known, &here, NULL);
    appended(rooms, here.at, loss->clock);
    pthread_mutex_unlock(&rooms->lock);
}

// --- reading -----------------------------------------------------------------------------------------------

struct str rooms_word(const struct reel_frame *frame, struct room_word *word) {
    memcpy(word, frame->bytes.ptr, sizeof *word);
    return (struct str){frame->bytes.ptr + sizeof *word, frame->bytes.len - sizeof *word};
}

bool rooms_find(struct rooms *rooms, reel_pos tail, const struct message_run *name,
                struct reel_frame *frame) {
    const struct str suffix = STR(ROOM_ORIGIN);
    if (name->id.len <= suffix.len) return false;
    struct message_run own = {{name->id.ptr, name->id.len - suffix.len}, name->last};
    return str_equal((struct str){own.id.ptr + own.id.len, suffix.len}, suffix) &&
           known_find(&rooms->known, rooms->reel, tail, &own, frame);
}

uint64_t rooms_gone_clock(struct rooms *rooms, reel_pos tail) {
    pthread_mutex_lock(&rooms->lock);
    uint64_t clock = rooms->before[(tail >> 32) % rooms->segments];
    pthread_mutex_unlock(&rooms->lock);
    return clock;
}

int rooms_look(struct rooms *rooms, struct rooms_now *now) {
    if (now->head == reel_head(rooms->reel) && now->emptied == atomic_load(&rooms->emptied) &&
        now->losses.count == atomic_load(&rooms->known.lost))
        return 0;
    pthread_mutex_lock(&rooms->lock);
    if (now->emptied != atomic_load(&rooms->emptied)) now->losses.count = 0; // all of them once more
    now->emptied = atomic_load(&rooms->emptied);
    now->floor = rooms->floor;
    now->generation = rooms->generation.tag;
    now->name = rooms->name;
    now->highest = rooms->highest;
    int rc = known_here(&rooms->known, rooms->reel, &now->heard, &now->losses, &now->head);
    pthread_mutex_unlock(&rooms->lock);
    if (rc != 0) now->head = 0;
    return rc == 0 ? 1 : -1;
}
