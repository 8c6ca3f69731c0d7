// What the files of the simulated generations share. See generations.c.
#pragma once

#include "../../unit/store/scratch.h"
#include "cluster/log/order_replica.h"
#include "cluster/members/recover_decide.h"
#include "journal.h"

#define MACHINES    4
#define VOTERS      3  // of three members and more
#define GENERATIONS 64 // in one run
#define CHANGES     100
#define CLIENTS     4
#define LOGINS      (CHANGES * 2 / 3)
#define STEP_MS     10u
#define TROUBLE_MS  60000u // then the faults end, and a person brings all together
#define PATIENCE_MS 600000u
#ifndef SURVIVES // members go on by themselves, and nobody looks after them
#define SURVIVES 0
#endif

struct generation {
    uint64_t number, root, began; // the clock of whoever founded it, then
    char journal[STORE_JOURNAL_ID_SIZE];
    unsigned members[MACHINES], count; // in the order in which they were let in
    struct sim_log log;
    uint64_t had[MACHINES]; // so far is the log of each machine's etcd
};

enum fate { OPEN, DONE, REFUSED };
struct wish { // an account that a client wants, however often it must ask
    enum fate fate;
    const struct generation *in; // where it was acknowledged, when the journal was there:
    uint64_t revision;
    bool listed; // among the conflicts of a machine
};

struct ask {
    struct proposal proposal; // first
    unsigned number, client;
    uint64_t since_ms;
    struct ask *prev, *next;
};

struct machine {
    unsigned index, lives;
    // What stands on its disk:
    struct generation *generation; // NULL: none, the disk is new
    bool founding, moves;          // that generation has not begun yet; its roll is not here yet
    char id[JOURNAL_MEMBER_SIZE], directory[100], home[120];
    // While it runs:
    bool alive, reached, looked;
    const struct machine *better; // where the cluster should go on instead
    struct replica replica;
    struct ask *asks;
    struct proposal *queue, *last;
    uint64_t again_ms, back_ms, reached_ms, looked_ms;
    struct merger *merger; // NULL: nothing is being merged
    const struct generation *merging_for;
    unsigned merging;     // proposals that have not come back
    bool merges;          // something may have to be merged
    uint64_t majority_ms; // when it had one last, in whatever life
};

#define SAW(X)                                                                                               \
    X(changes_done, "changes acknowledged")                                                                  \
    X(kills, "machines killed")                                                                              \
    X(disks, "machines lost with their disks")                                                               \
    X(cuts, "machines that could not reach each other")                                                      \
    X(foundings, "generations founded")                                                                      \
    X(mistakes, "of them while a majority went on elsewhere")                                                \
    X(follows, "members that came to a later generation")                                                    \
    X(leaps, "of them over more than one")                                                                   \
    X(halves, "ends in the middle of that")                                                                  \
    X(conflicts, "changes listed as conflicts")                                                              \
    X(lost, "acknowledged changes that only lost disks had")                                                 \
    X(given_up, "times that a person stopped who went on in an earlier one")                                 \
    X(returns, "members that returned to those who had gone on without them")                                \
    X(merges, "abandoned rolls that were merged")
enum {
#define SAW_ENUM(name, text) SAW_##name,
    SAW(SAW_ENUM)
#undef SAW_ENUM
        SAW_END
};

struct world {
    uint64_t seed, now_ms;
    struct dice dice;
    struct scratch scratch;
    bool troubled;
    struct machine machines[MACHINES];
    struct generation generations[GENERATIONS];
    unsigned generation_count;
    uint64_t apart_ms[MACHINES]
                     [MACHINES]; // until then these two cannot reach each other; the lower one first
    struct wish wishes[CHANGES];
    struct {
        unsigned number; // CHANGES: none
        bool waits;
        uint64_t next_ms;
    } clients[CLIENTS];
    unsigned next;
    unsigned saw[SAW_END];
};

void tell(const struct world *world, const char *format, ...) __attribute__((format(printf, 2, 3)));
__attribute__((noreturn, format(printf, 2, 3))) void wrong(const struct world *world, const char *format,
                                                           ...);

// generations.c
bool meet(const struct world *world, const struct machine *one, const struct machine *other);
bool votes(const struct generation *generation, unsigned index);
struct generation *newest(struct world *world); // of those that are on a disk

// generations_machines.c: what a machine does, as cluster/member_*.c do it
void prepare_machines(struct world *world);
void start(struct world *world, struct machine *machine); // or it tries again later
void crash(struct world *world, struct machine *machine, uint64_t back_ms);
void lose_disk(struct world *world, struct machine *machine); // it is down
void step_machine(struct world *world, struct machine *machine);
void recover(struct world *world, struct machine *machine, bool person); // says so; or it goes on by itself

// generations_clients.c
void step_clients(struct world *world);
void queue(struct machine *machine, struct proposal *proposal); // with `done`: whoever asks is told by that
void answered(struct world *world, struct machine *machine, struct proposal *list);
void forget_asks(struct world *world, struct machine *machine); // nobody is told anything
void list_conflicts(struct world *world, const struct machine *machine, bool listed[CHANGES]);
void check_rolls(struct world *world); // at the end
