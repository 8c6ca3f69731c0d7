// What rooms promise (client-protocol.md, "Rooms"), held against each line that a device reads, and
// against each word that a server takes or refuses. See rooms.h.
#include "rooms.h"

#include "stream/clients/subscriber_private.h"

#include <stdlib.h>

static unsigned later(unsigned one, unsigned other) {
    return one > other ? one : other;
}

// It was in the group when the word was said, and has stayed until that moment.
static bool is_for(const struct word *word, unsigned person, unsigned moment) {
    const struct moment *roll = moment_at((struct when){word->when.history, moment});
    unsigned since = seated_since(roll, person, word->group);
    return roll->founded[word->group] == word->founded && since != 0 && since <= word->of;
}

static bool may_have_died(const struct word *word) {
    return world.servers[word->server].crashes != word->crashes;
}

// It must hear it yet, or be told.
static bool is_owed(const struct device *device, unsigned number) {
    const struct word *word = &world.words[number];
    if (device->heard[number] || device->excused[number] || word->taken_back) return false;
    return word->group == EVERYBODY || (word->when.history == device->era % GENERATIONS &&
                                        is_for(word, device->person, latest(word->when.history).moment));
}

// --- lines that are made -----------------------------------------------------------------------------------

static unsigned word_named(const struct subscriber_thing *thing, bool rooms) {
    for (unsigned number = 1; number <= world.word_count; number++) {
        const struct word *word = &world.words[number];
        if (word->number == thing->number && (word->group != EVERYBODY) == rooms &&
            world.servers[word->server].id[0] == thing->origin.ptr[0])
            return number;
    }
    fail("no word has the name %.*s %" PRIx64, (int)thing->origin.len, thing->origin.ptr, thing->number);
}

static unsigned word_of(const struct subscriber_thing *thing) {
    unsigned number = word_named(thing, thing->rooms || thing->kind == SUBSCRIBER_GONE), notice = 0;
    if (thing->kind == SUBSCRIBER_GONE) {
        for (unsigned i = number; i <= world.word_count; i++) // two members may take it back at once
            if (world.words[i].takes_back == number &&
                (notice == 0 || world.words[i].when.moment < world.words[notice].when.moment))
                notice = i;
        promise(notice != 0, "word %u is called gone, and was not taken back", number);
        return notice;
    }
    promise(strtoul(thing->activity.ptr + sizeof "{\"n\":" - 1, NULL, 10) == number,
            "word %u has the name of another", number);
    promise(!thing->rooms || (unsigned)(thing->to.ptr[thing->to.len - 1] - '0') == world.words[number].group,
            "word %u is given as one for another room", number);
    return number;
}

void check_made(struct worker *worker, const struct subscriber_thing *thing, struct line *line) {
    *line = (struct line){.kind = thing->kind,
                          .rooms = thing->rooms || thing->kind == SUBSCRIBER_GONE,
                          .words = world.word_count,
                          .era = worker->era,
                          .told = worker->noted};
    if (worker->server->roll.history != line->era % GENERATIONS)
        line->told.moment = 0; // it can tell nothing of that roll
    if (thing->kind == SUBSCRIBER_ACTIVITY || thing->kind == SUBSCRIBER_GONE) line->word = word_of(thing);
    if (thing->kind != SUBSCRIBER_MISSED) return;
    for (size_t i = 0; i < thing->missed_count; i++) line->missed += thing->missed[i].last;
    bool unsure = !thing->rooms && thing->missed_count == 0;
    for (unsigned number = 1; number <= world.word_count; number++) {
        const struct word *word = &world.words[number];
        line->gone[number] = (word->group != EVERYBODY) == thing->rooms &&
                             server_knows(worker->server, word) &&
                             (unsure || !server_holds(worker->server, word));
    }
}

// --- lines that are read -----------------------------------------------------------------------------------

// Rules 3, 5 and 9.
static void check_may_hear(const struct device *device, const struct line *line) {
    const struct word *word = &world.words[line->word];
    unsigned history = word->when.history, moment = later(word->when.moment, device->knows);
    promise(history == line->era % GENERATIONS, "device %u hears word %u, which is of another generation",
            device->index, line->word);
    promise(is_for(word, device->person, moment), "device %u hears word %u, which is not for it",
            device->index, line->word);
    promise(device->person != NOBODY &&
                (device->as_of.history != history ||
                 moment_at(word->when)->ended[device->person] <= device->as_of.moment),
            "device %u hears word %u, which was said after its session had ended", device->index, line->word);
}

static void check_word(struct device *device, const struct line *line) {
    const struct word *word = &world.words[line->word];
    tell("device %u hears word %u", device->index, line->word);
    if (line->rooms) check_may_hear(device, line);
    counts.heard += line->rooms;
    if (word->takes_back != 0) return;
    promise(!device->heard[line->word], "device %u hears word %u twice", device->index, line->word);
    promise(!device->overtaken[line->word], "device %u hears word %u after one that came after it",
            device->index, line->word);
    device->heard[line->word] = device->fresh[line->word] = true;
    for (unsigned before = 1; before < line->word; before++) {
        if (!word->after[before] || world.words[before].loose) continue;
        promise(!is_owed(device, before),
                "device %u hears word %u, and has not heard word %u, which came before it", device->index,
                line->word, before);
        device->overtaken[before] = true;
    }
}

// In any room, or in none, by the roll that its server may have.
static bool may_be(const struct device *device, const struct line *line, bool in_a_room) {
    unsigned history = line->era % GENERATIONS;
    unsigned told = line->told.history == history ? line->told.moment : 0;
    for (unsigned at = later(told, world.histories[history].first); at <= latest(history).moment; at++) {
        bool in = false;
        for (unsigned group = 0; group < GROUPS; group++)
            in |= seated_since(moment_at((struct when){history, at}), device->person, group) != 0;
        if (in == in_a_room) return true;
    }
    return false;
}

// The cursor of who is in no room has no list.
static void forget_other_eras(struct device *device) {
    for (unsigned number = 1; number <= world.word_count; number++) {
        const struct word *word = &world.words[number];
        if (word->group == EVERYBODY || word->when.history == device->era % GENERATIONS) continue;
        device->excused[number] |= device->heard[number];
        device->heard[number] = device->overtaken[number] = false;
    }
}

// Rule 7; and rule 1: what is counted is public.
static void check_missed(struct device *device, const struct line *line, bool anew) {
    unsigned lacks = 0;
    tell("device %u is told that it has missed something %s", device->index,
         line->rooms ? "in rooms" : "public");
    promise(!world.lossless || (!line->rooms && line->missed == 0),
            "device %u is told of a loss, and there is none", device->index);
    promise(!line->rooms || anew || may_be(device, line, true),
            "device %u is in no room, and is told of a loss there", device->index);
    for (unsigned number = 1; number <= line->words; number++) {
        lacks += line->gone[number] && !device->heard[number];
        device->excused[number] |= line->gone[number] || (anew && world.words[number].group != EVERYBODY);
    }
    promise(line->missed <= lacks,
            "device %u is told of %" PRIu64 " public words that it has missed, and lacks %u", device->index,
            line->missed, lacks);
    counts.missed += line->rooms;
}

// It is owed what is said from now on.
static void begin(struct device *device, const struct line *line, bool rooms) {
    if (device->begun[rooms]) return;
    device->begun[rooms] = true;
    if (rooms) device->era = line->era;
    for (unsigned number = 1; number <= line->words; number++)
        device->excused[number] |= (world.words[number].group != EVERYBODY) == rooms;
}

void check_line(struct device *device, const struct line *line) {
    promise(device->placed != (line->kind == SUBSCRIBER_PLACE),
            "device %u is not told its place first, and once", device->index);
    promise(device->rooms || !line->rooms, "device %u has not asked for rooms, and hears of them",
            device->index);
    bool comes_from_another = !device->placed && device->begun[true] && device->came_in != device->era;
    device->placed = true;
    begin(device, line, false);
    if (device->rooms) begin(device, line, true);
    if (device->rooms && (line->era != device->era || comes_from_another)) {
        device->era = line->era;
        device->strayed = true;
        device->knows = 0;
        memset(device->fresh, 0, sizeof device->fresh);
    }
    bool anew = line->kind == SUBSCRIBER_MISSED && line->rooms && device->strayed;
    if (anew) device->strayed = false;
    if (device->rooms && !device->strayed && line->told.history == line->era % GENERATIONS)
        device->knows = later(device->knows, line->told.moment);
    if (device->rooms && may_be(device, line, false)) forget_other_eras(device);
    if (line->kind == SUBSCRIBER_MISSED) check_missed(device, line, anew);
    if (line->word != 0) check_word(device, line);
}

// It shows no stranger how much is said in rooms.
void check_cursor(const struct device *device) {
    struct cursor half;
    if (!device->rooms || device->person != NOBODY) return;
    must(cursor_read(str_of(strchr(device->cursor, '.') + 1), &half) == 0);
    promise(half.count == 0, "device %u has no account, and its cursor counts words for rooms",
            device->index);
    cursor_free(&half);
}

// --- what is said ------------------------------------------------------------------------------------------

static enum said answer_due(const struct moment *roll, unsigned person, unsigned group) {
    if (seated_since(roll, person, group) == 0) return SAID_NO_ROOM;
    bool speaks = roll->speakers[group] == 0;
    for (unsigned other = 0; other < GROUPS; other++)
        speaks |= roll->founded[other] == roll->speakers[group] && seated_since(roll, person, other) != 0;
    return speaks && !roll->muted[person][group] ? SAID_HEARD : SAID_NO_SPEAKER;
}

// Rule 5.
static void check_answer(const struct device *device, unsigned group, enum said said) {
    const struct server *server = device->worker->server;
    if (said == SAID_BEHIND) {
        promise(world.now_ms - device->since_ms >= ROOMS_CLOCK_MS,
                "device %u is refused before it has waited", device->index);
        return;
    }
    promise(said == answer_due(moment_at(server->roll), device->person, group),
            "device %u is answered %d in group %u", device->index, said, group);
    promise(said != SAID_HEARD || device->era != server_era(server) || device->knows <= server->roll.moment,
            "device %u speaks where the roll is not as far as it has seen it", device->index);
}

static void note_what_came_before(const struct device *device, struct word *word) {
    struct server *server = device->worker->server;
    bool waits = world.now_ms - device->since_ms < KNOWN_MS;
    for (unsigned number = 1; number < world.word_count; number++) {
        const struct word *before = &world.words[number];
        if (before->group == EVERYBODY) {
            word->after[number] = server_knows(server, before);
        } else if (word->group != EVERYBODY && word->takes_back == 0 &&
                   before->when.history == word->when.history) {
            bool answers = device->fresh[number] && !device->strayed &&
                           is_for(before, device->person, latest(before->when.history).moment);
            promise(!answers || !waits || may_have_died(before) || server_knows(server, before),
                    "device %u may answer word %u where that is not yet", device->index, number);
            word->after[number] = (answers && server_knows(server, before)) ||
                                  (before->server == word->server && before->takes_back == 0 &&
                                   before->number >> 32 == word->number >> 32);
        }
    }
}

void check_said(struct device *device, unsigned group, unsigned takes_back, enum said said) {
    struct server *server = device->worker->server;
    uint64_t count;
    if (said == SAID_BUSY) return;
    if (group != EVERYBODY && takes_back == 0) check_answer(device, group, said);
    must(said == SAID_HEARD || group != EVERYBODY);
    counts.refused += said != SAID_HEARD;
    if (said != SAID_HEARD) return;
    struct word *word = &world.words[++world.word_count];
    *word = (struct word){.group = group,
                          .server = server->index,
                          .crashes = server->crashes,
                          .speaker = device->person,
                          .takes_back = takes_back};
    (void)reel_here(group == EVERYBODY ? server->hub.reel : server->hub.rooms.reel, &count, &word->number);
    if (group == EVERYBODY) {
        promise((uint32_t)word->number == ++server->public_words, "the public numbers of %s have a gap",
                server->id);
    } else { // rule 4
        server->said =
            later(server->said, takes_back != 0 ? world.words[takes_back].when.moment : server->roll.moment);
        word->when = (struct when){server->follows, server->said};
        word->founded =
            takes_back != 0 ? world.words[takes_back].founded : moment_at(server->roll)->founded[group];
        word->of = takes_back != 0 ? world.words[takes_back].of : server->said;
        world.words[takes_back].taken_back = true;
        counts.words++;
    }
    tell("device %u says word %u to group %u at %s, %" PRIx64 ", roll %u.%u; it takes back %u", device->index,
         world.word_count, group, server->id, word->number, word->when.history, word->when.moment,
         takes_back);
    note_what_came_before(device, word);
}

// --- in the end --------------------------------------------------------------------------------------------

void check_all_heard(const struct device *device) {
    for (unsigned number = 1; number <= world.word_count; number++) {
        const struct word *word = &world.words[number];
        bool died = may_have_died(word) && !server_knows(device->worker->server, word);
        promise(died || word->takes_back != 0 || !is_owed(device, number),
                "device %u has not heard word %u, and was not told", device->index, number);
    }
    promise(!device->strayed, "device %u is not told that the roll is of another generation", device->index);
}
