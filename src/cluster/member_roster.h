// The cluster as it stands in etcd at one moment: its members, what they report, who coordinates, who wants to be let
// in. Read whole, several times a second; whoever decides, decides by this alone (member_coordinator.h).
//
//   member/ID      a record: written by the coordinator
//   at/ID          a report: written by the member, each second
//   coordinator    the member that coordinates, on its lease
//   join/KEY       who asks to be let in, and what has become of it; on a lease
//   token/PRINT    an open join token: how many machines it still lets in, and for how long
//   herald/id      which journal this is
#pragma once

#include "base/secret.h"
#include "etcd/etcd.h"
#include "store/journal.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ROSTER_MEMBERS  32
#define ROSTER_JOINS    8
#define ROSTER_TOKENS   64
#define ROSTER_NAME     64  // bytes of a member's name, with the terminator
#define ROSTER_ADDRESS  112 // HOST:PORT, the same
#define ROSTER_PRINT    52  // a fingerprint, the same
#define ROSTER_TROUBLE  640 // some sentences, the same
#define ROSTER_DIGEST   33  // of a roll, hex, the same
#define ROSTER_PREFIXES {"at/", "coordinator", "herald/", "join/", "member/", "token/"}

enum roster_role {
    ROSTER_STANDBY, // has the roll, and follows another member's etcd
    ROSTER_LEARNER, // starts an etcd of its own
    ROSTER_VOTER,   // has one that decides
    ROSTER_LEAVING, // is being taken out
};
const char *roster_role_name(enum roster_role role);

struct roster_roll {            // how it was found at a moment of the journal (recover_compare.h)
    uint64_t moment;            // revision; 0: none since its start
    unsigned schema;            // 0: this member is older, and is not compared
    char digest[ROSTER_DIGEST]; // empty: not to be had this time
};

struct roster_member {
    char id[STORE_MEMBER_SIZE];
    // Its record.
    char name[ROSTER_NAME];
    unsigned rank; // the lowest that was free when it was admitted, from 1
    enum roster_role role;
    char
        address[ROSTER_ADDRESS]; // the members' port; etcd's is the next one, that for standbys the one after
    uint64_t etcd;               // of its etcd; 0: it has none
    uint64_t record;             // revision; 0: there is no record
    // Its last report.
    uint64_t report; // revision; 0: there is none
    uint64_t applied, synced, holds, clock, epoch;
    char http[ROSTER_ADDRESS], stream[ROSTER_ADDRESS]; // where clients reach it; empty: nowhere
    char server[SECRET_TOKEN_SIZE]; // what it is called by other servers (stream/links/server_id.h)
    char version[16];
    unsigned level;  // of the batches that it can apply (order_batch.h)
    uint64_t number; // drawn when it started (member_election.h)
    struct roster_roll roll;
    bool ready;
    bool unfit; // its etcd should not lead: its disk is slow, or it does not run
    bool
        odd; // its etcd differs from the others: found by the coordinator, and not written (member_coordinator.h)
    char trouble[ROSTER_TROUBLE]; // what is wrong with it, and the cure; empty: nothing
};

struct roster_join {
    char key[ROSTER_PRINT];       // fingerprint of the key that the machine has shown
    char address[ROSTER_ADDRESS]; // where others reach it
    char token[ROSTER_PRINT];
    char name[ROSTER_NAME];         // in the generation that it comes from; empty: it does not say
    unsigned rank;                  // the same; 0
    char member[STORE_MEMBER_SIZE]; // it is this one now; empty: it waits
    uint64_t revision;
};

struct roster_token {
    char print[ROSTER_PRINT];
    unsigned uses;   // left
    unsigned left_s; // of its hour, when that was written; 0: it does not say
    uint64_t revision;
    int64_t lease;
};

struct roster {
    uint64_t revision; // of the moment
    char journal[STORE_JOURNAL_ID_SIZE];
    char coordinator[STORE_MEMBER_SIZE]; // empty: nobody
    uint64_t coordinator_since;          // revision of that key
    int64_t coordinator_lease;
    struct roster_member members[ROSTER_MEMBERS]; // by rank
    size_t count;
    struct roster_join joins[ROSTER_JOINS];
    size_t join_count;
    struct roster_token tokens[ROSTER_TOKENS];
    size_t token_count;
    bool damaged; // something could not be read, and was passed over
};

// Adds what one key says; what does not fit or cannot be read sets `damaged`.
void roster_add(struct roster *roster, struct parser *parser, const struct etcd_pair *pair);
void roster_sort(struct roster *roster); // after the last key: by rank; reports without a record go

unsigned
roster_free_rank(const struct roster *roster); // the lowest that nobody has, also one that was removed
const struct roster_member *roster_find(const struct roster *roster, const char *id); // NULL: it is none
// The first that is reached there; `there`: of these only (NULL: of all).
const struct roster_member *roster_at(const struct roster *roster, const char *address, const bool *there);

// HOST:PORT of a member's etcd, by that of its members' port: 1 for other etcds, 2 for standbys. -1: that is no address, or
// there is no room behind it.
int roster_etcd_at(const char *address, unsigned which, char at[ROSTER_ADDRESS]);
// The same as https://HOST:PORT.
int roster_etcd_url(const struct roster_member *member, unsigned which, char url[ETCD_URL_MAX + 1]);

// The values of keys, appended. -1: memory is out.
int roster_write_record(const struct roster_member *member, struct buf *out);
int roster_write_report(const struct roster_member *member, struct buf *out);
int roster_write_join(const struct roster_join *join, struct buf *out);
int roster_write_token(const struct roster_token *token, struct buf *out);
