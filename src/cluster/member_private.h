// What the files of a member share. Nobody else includes it.
//
//   member.c           what these share
//   member_thread.c    its thread, beginning and end
//   member_start.c     founding, joining, coming back
//   member_discover.c      finding a cluster to join
//   member_requests.c      what it does for others
//   member_image.c     taking the roll from another one
//   member_address.c      where they are, and where it is
//   member_leadership.c      how it is decided who coordinates, and whether it could decide with others
//   member_compare_etcd.c   whether those that decide hold the same
//   member_problems.c   what is wrong with it
//   recover.c          going on without the others
//   recover_merge.c    what was accepted here alone comes into their roll
//   recover_rejoin.c   whether it may come back with what it has
//   recover_compare.c    whether its roll is that of the others
#pragma once

#include "base/log.h"
#include "cluster/member.h"
#include "cluster/member_compare_etcd.h"
#include "cluster/member_problems.h"
#include "cluster/member_requests.h"
#include "cluster/member_start.h"
#include "cluster/order_trim.h"
#include "cluster/recover.h"
#include "etcd/child.h"
#include "etcd/journal.h"
#include "etcd/member_client.h"
#include "net/tls_mutual.h"

#include <pthread.h>
#include <stdatomic.h>

#define MEMBER_TURN_MS   200u // between two looks at the roster
#define MEMBER_HURRY_MS  50u  // while something is under way
#define MEMBER_REPORT_MS 1000u
#define MEMBER_LEASE_S   2 // the coordinator's key outlives it for so long
#define HEARD_MOST       512u

struct member_write {               // something to be written to etcd
    char leaves[STORE_MEMBER_SIZE]; // a member that is to be taken out; then nothing else is given
    char key[96];
    struct buf value;
    int64_t lease_s;   // 0: for good
    uint64_t modified; // the revision that the key must have; 0: there is none
    struct member_write *next;
};

// Where our own etcd stands, beyond what `state.votes` and the roster say.
enum own_etcd {
    ETCD_AS_KNOWN,  // as those say
    ETCD_BESIDE,    // it is asked, though we have not seen yet that it decides
    ETCD_WAITS,     // it is of another series than the cluster's; the others' are asked
    ETCD_SURPASSED, // the others go on in a later generation: it does not run any more
    ETCD_OUSTED,    // it counts no more, and we have not seen yet what that makes us
};

struct member {
    struct member_settings settings;
    char data[4096], home[4112], address[ROSTER_ADDRESS]; // copies of the settings'; home: DATA/cluster
    pthread_t thread;
    pthread_mutex_t mutex; // guards what follows, up to the thread's own
    pthread_cond_t changed;
    struct member_view view;
    struct { // of the start
        bool done;
        int rc;
        struct err err;
    } start;
    atomic_bool started;       // member_is_starting has returned false; it is read without the mutex
    bool stopping, left;       // left: nothing in the cluster is changed any more
    struct proposer *proposer; // NULL: not yet, or not any more
    struct member_served served;
    struct { // by people, and by other members: for the next turn
        struct member_write *writes;
        unsigned write_count;
        bool recovers, ends;       // the next generation is to be founded here; the last member leaves
        bool misses;               // who coordinated: to be looked after
        char heard[HEARD_MOST];    // HOST:PORT, each with a comma: where others are, as who asked here says
        char twin[ROSTER_ADDRESS]; // there somebody wanted to be this member (recover_rejoin.c),
        uint64_t twin_ms;          // and that was then
        char unlinked[MEMBER_UNLINKED_SIZE]; // see member_note_unlinked
        uint64_t raise_ms;                   // when the clock may be raised again
    } asked;
    struct { // of the roll, for others: cluster/image
        enum { IMAGE_NONE, IMAGE_MAKING, IMAGE_MADE, IMAGE_FAILED } state;
        uint64_t id;                       // drawn for each, so that nobody mixes two
        bool begun;                        // somebody takes it
        uint64_t holds;                    // batches behind this revision are kept for whoever takes it
        uint64_t clock, asked_ms, made_ms; // at least that of the roll in it; last
        struct err err;
    } image;

    // The thread's own: who we are, and the others.
    struct state state;
    uint64_t number;      // drawn at the start
    char papers[3][4200]; // authority, certificate, key: files of the place
    struct tls_certificate *authority, *own;
    struct parser *parser;
    struct presence presence;
    struct token_times tokens;
    char troubles[TROUBLE_COUNT][ROSTER_TROUBLE];
    bool hurries, gone; // the next turn comes soon; it stops
    bool moves;         // the roll is not yet that of the generation in `state`

    // Etcd: whom we ask, and our own.
    struct etcd_place place;
    struct etcd *etcd;
    _Atomic(struct journal *) journal; // the proposer's, to be told where etcd is
    struct child *child;               // NULL: no etcd of its own
    enum own_etcd stands;
    uint64_t former; // the number that it had when it was ousted; 0: not known
    struct {         // member_leadership.c: whether one would run here
        bool fails;
        uint64_t look_ms, pause_ms; // when that is looked at again; so long the last time
        uint64_t stumbled_ms;       // since then a learner's etcd ends again and again; 0: it does not
    } able;
    struct {                       // member_leadership.c: its disk
        unsigned writes;           // in a row
        uint64_t until_ms, for_ms; // so long it counts as slow
    } slow;

    struct { // a majority of the others
        uint64_t last_ms, looked_ms;
        bool lost;                  // that was said
        size_t turn;                // who of another generation is asked next
        size_t learned;             // so many at the end of the state's others were found since
        char found[ROSTER_ADDRESS]; // the last of those, until the roster has it, too
    } reach;
    struct { // when something was last done, or said
        uint64_t reported_ms, told_ms, split_ms, roomed_ms, tried_ms;
    } last;
    struct { // our own places in the journal, and when we were there: how far others lag
        uint64_t marks[64][2];
        size_t count;
    } lag;
    struct { // member_leadership.c: who coordinates
        struct election rule;
        struct store *reader; // of the roll, for the setting; NULL: not yet
        uint64_t read[2];     // epoch and clock then
        uint64_t refused;     // the version of that setting which says nothing
        uint64_t led_ms;      // when etcd was last asked who leads it
    } election;
    struct {      // what only the coordinator does
        bool now; // it was this one at the last look
        int64_t lease;
        struct trim trim;
        struct comparison comparison;
        uint64_t trimmed_ms, greeted_ms;
        size_t greets; // whose turn it is
    } leads;
    struct comparer *comparer;    // recover_compare.c
    struct {                      // recover_merge.c
        struct member_merge *now; // NULL: nothing is being merged
        uint64_t again_ms;        // not before: it failed
        bool wanted;              // something may have to be merged
    } merging;
    struct {                        // recover_rejoin.c
        char place[ROSTER_ADDRESS]; // where its record had it last, when that was where it is
        uint64_t report;            // the last one that was seen
        unsigned strange;           // so many were another process's
        bool asked;                 // before the start somebody has said where it is
    } own_record;
};

// member.c
struct member_papers member_papers(const struct member *member); // what it shows to other members
#define WRITES_MAX 32u
int member_note(struct member *member, struct member_write *made, struct err *err); // on -1 it is freed

// member_address.c
struct standing;
int member_settle(struct member *member, struct err *err); // where it is reached; 1: elsewhere than before
// How the member at `address` stands (recover_decide.h), which learns where this one is. False: it does not say.
bool member_ask_standing(struct member *member, const char *address, struct standing *standing);
void member_take_heard(struct member *member);    // who has asked here is remembered
void member_look_for_lost(struct member *member); // the same, as one of another generation
void member_tell_address(struct member *member, const struct roster_member *own); // when that has another
void member_greet(struct member *member, uint64_t now_ms); // the coordinator's: those that are away

// member_discover.c
void member_call(struct member *member, struct token *token); // who answers is asked, and not its addresses

// member_leadership.c
void member_read_election(struct member *member, struct proposer *proposer);
void member_time_write(struct member *member, uint64_t took_ms, uint64_t now_ms); // one a second
void member_lead_along(struct member *member, uint64_t now_ms);
void member_look_after_coordinator(struct member *member, uint64_t now_ms);
void member_judge_etcd(struct member *member, uint64_t now_ms);
