// What the files of the simulated roll share. See roll.c.
#pragma once

#include "../../unit/store/scratch.h"
#include "base/buf.h"
#include "cluster/log/order_replica.h"
#include "cluster/log/order_trim.h"
#include "cluster/members/recover_compare.h"
#include "journal.h"
#include "roll_counters.h"
#include "store/directory/cache.h"

#define MEMBERS     3
#define CLIENTS     8
#define CHANGES     150 // asked for in each run
#define LOGINS      (CHANGES / 3)
#define STEP_MS     5u
#define TROUBLE_MS  12000u // then the faults end, and all come to rest
#define PATIENCE_MS 60000u
#define IDENTITY    "0123456789abcdef0123456789abcdef"
#define LEAST_DONE  30
#define LEAST_FAULT 10
#define WIPED_MOST  64

// EITHER: a repeat was refused, while the first attempt of a member that was killed may still be on its way.
enum fate { OPEN, DONE, REFUSED, EITHER };
enum promise { LOCAL, CAUSAL, LINEARIZABLE, PROMISES };

struct wish { // a change that a client wants, however often it must ask
    enum fate fate;
    uint64_t clock;
    unsigned asked;
    bool unsure;      // an answer was unknown, or lost with a member
    uint64_t refused; // what was done by this clock was there when the refused attempt was made
    unsigned client;
    uint64_t began_ms, ended_ms;
    bool taken; // refused, for the login was not free
};

struct ask {
    struct proposal proposal;
    unsigned number,
        client; // number: CHANGES: a place in the order, and how many members have what is before it
    bool reads; // or it is a place for who reads, or none
    enum promise promise;
    char login[16];
    uint64_t clock, began_ms;
    unsigned copies;       // as many disks as shall have it
    bool placed;           // its key is looked for behind all that was ordered before
    uint64_t verified_ms;  // when the secret of who asks is looked at; 0: it is not
    uint64_t acknowledged; // clock, by then
    uint64_t newest;       // clock of any member, by then
    struct ask *prev, *next;
};

struct view { // of somebody who reads the roll
    struct store *store;
    bool held;
    uint64_t clock, until_ms;
};

struct member {
    unsigned index, lives;
    bool alive;
    unsigned cut;                            // from the journal: SIM_CUT_...
    enum { NO_IMAGE, ASKED, MADE } fetching; // from `giver`, which holds trimming back meanwhile
    struct member *giver;
    bool kept_apart; // from one who could have given it
    char id[JOURNAL_MEMBER_SIZE], directory[128];
    struct replica replica;
    struct cache *cache;
    struct view view, slow;        // slow: of a thread that stands still while it looks
    struct ask *asks;              // not answered
    struct proposal *queue, *last; // not taken
    uint64_t back_ms, image_ms, again_ms, clock, holds;
    uint64_t durable; // revision on its disk
    struct trim_member reported;
    struct roster_roll roll; // as it was found last
    uint64_t reported_ms;
    bool in_reach; // all that it lacked then was kept
    char image[160];
};

struct world {
    uint64_t seed, now_ms;
    struct dice dice;
    struct sim_log log;
    struct member members[MEMBERS];
    struct wish wishes[CHANGES];
    struct {
        unsigned number; // CHANGES: none
        bool waits;
        uint64_t next_ms, clock; // clock: the latest that it was told
    } clients[CLIENTS];
    unsigned next, wiped;
    unsigned saw[SAW_END];
    uint64_t wiped_at[WIPED_MOST]; // what was on disks that are gone
    uint64_t acknowledged;         // the latest clock that somebody was told
    uint64_t newest;               // the latest of any member
    struct trim trim;
    int coordinator;
    struct roster roster;           // of rolls that are compared
    struct member *victim;          // whose roll may be wrong
    uint64_t wrong_since, named_ms; // revision, 0: it is right; the last moment of a comparison
    bool apart[MEMBERS][MEMBERS];   // these two cannot reach each other; the lower one first
    struct buf history;             // what clients were told: history.h
};

// tell: with HERALD_LOG. wrong: ends the program, with the seed.
void tell(const struct world *world, const char *format, ...) __attribute__((format(printf, 2, 3)));
__attribute__((noreturn, format(printf, 2, 3))) void wrong(const struct world *world, const char *format,
                                                           ...);

// Of whoever made it.
static inline unsigned number_of(const struct uuid *uuid) {
    unsigned number = 0;
    for (unsigned i = 0; i < 4; i++) number |= (unsigned)uuid->bytes[i] << (8 * i);
    return number;
}

// roll_clients.c
void step_clients(struct world *world);
void step_asks(struct world *world, struct member *member); // those that wait for something
struct member *choose_member(struct world *world);
struct ask *new_ask(struct world *world, struct member *member, unsigned number);
void propose_it(struct member *member, struct ask *ask);
void answered(struct world *world, struct member *member, struct proposal *proposal);
void forget_asks(struct world *world, struct member *member); // nobody is told anything

// roll_reads.c
void ask_read(struct world *world, unsigned client);
void step_read(struct world *world, struct member *member, struct ask *ask);
void read_placed(struct world *world, struct member *member, struct ask *ask); // its place was answered
// Of a change: what was made, taken and freed.
void tell_taken(struct world *world, unsigned number, const char *login);
void tell_change(struct world *world, unsigned number, const struct logged *logged, char login[16]);

// roll_members.c
void prepare_members(void);
void clear_members(void);
void break_disk(struct world *world, const struct member *member); // some of its next writes and syncs fail
void mend_disks(void);
unsigned disks_failed(void);                                // how often, ever
void give_disk(struct world *world, struct member *member); // a new one: then it is another member
void start(struct world *world, struct member *member);
void stop(struct member *member);
void cut_member(struct world *world, struct member *member, unsigned cut);
void crash(struct world *world, struct member *member, bool darkens); // as by kill -9, or by a power cut
void step_member(struct world *world, struct member *member);
void report(struct world *world, struct member *member);
void trim_log(struct world *world);

// roll_views.c
void close_views(struct member *member);
// The roll as it is now, as HTTP looks at it.
struct store *view_now(struct world *world, struct member *member);
// Looks for it in memory first; what is found there must not be older than the roll.
bool find_login(struct world *world, struct member *member, const char *fold, struct account *account);
void step_views(struct world *world, struct member *member);

void damage(struct world *world, struct member *member); // roll_compare.c
bool is_corrupted(const struct world *world, const struct member *member);
void compare(struct world *world, struct member *member);

// roll_check.c
// A place in the order was answered: it is behind all that was acknowledged, and on so many disks.
void check_place(struct world *world, const struct member *member, const struct ask *ask);
void check_rolls(struct world *world); // at the end
