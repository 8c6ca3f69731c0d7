// Rooms in virtual time. What decides who hears what is the program's own: its reels and their files, its stores, links, listeners, and
// shard_say.c. Sockets, loops and the cluster's order are played, step by step as the dice fall:
//
//   rooms_roll.c      one order of changes for each generation, which each member applies with a lag of its own
//   rooms_servers.c   members and servers outside, their links and their lives
//   rooms_clients.c   shards, whose turns others cut into, and who reads there, as on TCP or by HTTP
//   rooms_check.c     who may hear what, and who must: it knows the changes and what was said, and asks no store
//   rooms_stories.c   what the dice bring about too seldom
//   rooms.c           the dice; HERALD_SEED, HERALD_SEEDS and HERALD_LOG are those of cluster/story.h
#pragma once

#include "base/dice.h"
#include "rooms_roll.h"
#include "stream/clients/shard.h"
#include "stream/rooms/rooms_link.h"

#include <inttypes.h>

#define SERVERS    6u
#define MEMBERS    4u
#define SHARDS     2u
#define READERS    8u
#define WORDS      600u
#define EVERYTHING (SIZE_MAX / 2) // that a socket takes
#define EVERYBODY  GROUPS         // as whom a word is for

// --- servers -----------------------------------------------------------------------------------------------

struct link_end {
    bool up, stalled;
    struct link_output way;
    struct watermarks_list theirs;
    struct rooms_link rooms;
    struct buf sent; // lines on their way to the other one
};

struct worker {
    struct shard shard;
    struct server *server;
    enum { NOTES, FLUSHES, GIVES } next; // of its turn
    struct when told, noted;
    unsigned era; // of its server, when it has looked last
    reel_pos flushed;
    uint64_t lost; // losses of the common reel until then
};

struct server {
    unsigned index;
    bool member, stands; // stands: its roll does not move
    char id[8];
    const char *directory;
    unsigned starts, crashes;
    struct store *store, *readers[SHARDS];
    struct when roll;
    unsigned follows; // the history that its rooms are of
    unsigned said;    // the moment that its last word for a room has carried
    unsigned public_words;
    struct proposer proposer;
    struct hub hub;
    struct worker workers[SHARDS];
    struct link_end ends[SERVERS]; // by whom they lead to
};

// --- what is said, and who reads ---------------------------------------------------------------------------

struct word {
    unsigned group, server, crashes; // crashes: of its server until then
    uint64_t number;
    struct when when; // by the roll that it carries
    unsigned of;      // for who had joined by that moment
    unsigned founded; // its group
    unsigned speaker, takes_back;
    bool taken_back;
    bool loose;        // a server that had lost it was restarted, and has forgotten at which place
    bool after[WORDS]; // what it may answer, and what was public before it
};

// What was so on a shard when a line was made there.
struct line {
    enum subscriber_kind kind;
    bool rooms;
    unsigned word, words, era; // words: said so far
    struct when told;
    uint64_t missed;
    bool gone[WORDS]; // of a MISSED: what its server could not give
};

struct device {
    unsigned index, person;
    struct worker *worker; // NULL: it is away
    bool tcp, rooms, placed, ended, touched;
    bool stalled; // its socket takes nothing
    struct when as_of;
    unsigned came_in; // the era
    uint64_t since_ms;
    struct subscriber *listen;
    struct reader reader;
    struct buf input;
    char cursor[CURSOR_MAX + 1];

    // The checker's
    bool begun[2];         // in public, in rooms
    unsigned era, knows;   // the moment that it has seen of that
    bool strayed;          // into another era, and was not told yet
    bool heard[WORDS];     // ever
    bool fresh[WORDS];     // and since it came into this era
    bool excused[WORDS];   // it was told that it may be missing, or had not begun
    bool overtaken[WORDS]; // it has heard something that came after it
};

struct world {
    struct dice dice;
    const char *story; // NULL: the dice tell it
    uint64_t now_ms;
    unsigned members, count; // of the servers the first ones are members
    unsigned segments;
    uint32_t links; // ever
    size_t padding; // of lines for clients
    bool lossless;  // nothing happens by which a word could be lost
    bool loners;    // nobody joins a second group, so many are in none
    bool calm;      // sockets take everything
    struct parser *parser;
    struct history histories[GENERATIONS];
    unsigned history_count;
    struct server servers[SERVERS];
    struct device devices[READERS];
    struct word words[WORDS]; // from 1
    unsigned word_count;
    struct buf lines; // struct line
};

extern struct world world; // one at a time: who writes a line has no context
extern struct counts {
    uint64_t words, heard, missed, refused, generations;
} counts;

// rooms.c
unsigned below(unsigned bound);
bool chance(unsigned percent);
void tell(const char *format, ...) __attribute__((format(printf, 1, 2)));
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
#define promise(condition, ...) ((condition) ? (void)0 : fail(__VA_ARGS__))
#define must(condition)         promise(condition, "%s:%d: %s", __FILE__, __LINE__, #condition)
void let_all_arrive(void); // all servers are linked

// rooms_stories.c
extern const struct story {
    const char *name;
    void (*tell)(void);
} STORIES[];

// rooms_servers.c
enum stop { STOPS, IS_KILLED, CRASHES, LOSES_ALL };
void server_open(struct server *server);
void server_stop(struct server *server, enum stop how);
void server_start(struct server *server, enum stop how);
void server_follow(struct server *server);
unsigned server_era(const struct server *server); // cursors of another one are of no use there
bool server_knows(struct server *server, const struct word *word); // it has heard it, or that it is lost
bool server_holds(struct server *server, const struct word *word);
void link_up(struct server *one, struct server *other); // unless there is a way between them
void link_cut(struct server *one, struct server *other);
void links_flush(struct server *server);
bool link_deliver(struct server *from, struct server *to, unsigned lines); // false: there was none

// rooms_clients.c
void worker_open(struct worker *worker);
void worker_close(struct worker *worker);
void worker_step(struct worker *worker);
void worker_turn(struct worker *worker);
void worker_tell(struct worker *worker); // of its server's roll
void device_come(struct device *device, struct worker *worker, bool rooms);
void device_leave(struct device *device);
void device_read(struct device *device, size_t most);
void device_beat(struct device *device);
void device_say(struct device *device, unsigned group);
void device_take_back(struct device *device, unsigned number); // its own, or as an admin

// rooms_check.c
void check_made(struct worker *worker, const struct subscriber_thing *thing, struct line *line);
void check_line(struct device *device, const struct line *line);
void check_cursor(const struct device *device);
// What has come of an attempt; a word that was taken is noted.
void check_said(struct device *device, unsigned group, unsigned takes_back, enum said said);
void check_all_heard(const struct device *device); // when all is calm
