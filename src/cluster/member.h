// This server as a member of a cluster. One thread speaks with etcd about everything but the journal: it runs the
// machine's own etcd, reads the roster, reports, and does what is decided (member_coordinator.h).
//
//   member_open ──► founds, joins, or comes back: the roll is here afterwards
//   proposer_open_ordered(.., member_order, member) ──► changes go through the journal
//   member_serve ──► tells the others where clients reach it
#pragma once

#include "base/address.h"
#include "cluster/member_coordinator.h"
#include "cluster/member_state.h"
#include "cluster/propose.h"
#include "wire/beacon.h"

struct member_settings {
    const char *data;    // directory of the roll; the member's own files are in cluster/ there
    const char *address; // HOST[:PORT] of the members' port; empty: as it was, or 127.0.0.1
    const char *token;   // a join token; NULL: none
    const char *etcd;    // the program; NULL: the one in the path
    const char *version; // of this Herald
    bool discovers;      // it looks for the others on this network, too (beacon.h)
    uint64_t survive_ms; // without a majority for so long it goes on by itself; 0: when a person says so
    struct policy policy;
};
#define MEMBER_PORT 3782

struct member;
// Is there a member in this data directory? Then it comes back without being told how.
bool member_is_there(const char *data);
int member_check_left(const char *data, struct err *err); // -1: it was one, and has left
// Waits until the roll is here, which takes as long as a copy of it does. NULL: `err` says why.
struct member *member_open(const struct member_settings *settings, struct err *err);
order_opener member_order; // its context is the member
// From now on it is `proposer` that follows, and clients are served at these addresses.
struct member_served {
    char http[ROSTER_ADDRESS], stream[ROSTER_ADDRESS]; // HOST:PORT; empty: nowhere
    char server[SECRET_TOKEN_SIZE];                    // its id among the stream's servers
};
void member_serve(struct member *member, struct proposer *proposer, const struct member_served *served);
// What its port shows and asks for, and where that is. The context is the caller's. NULL: `err`.
struct tls_context *member_context(struct member *member, struct address *address, struct err *err);
int member_address(const struct member *member, struct address *address, struct err *err);
const char *member_cluster(const struct member *member); // fingerprint of the cluster's authority
// Another one may be reached there, HOST:PORT: it is asked when no majority is reached. Any thread.
void member_hear_of(struct member *member, struct str address);
// For connections to the ports of others. The context is the caller's. NULL: `err`.
struct tls_context *member_visitor(const struct member *member, struct err *err);
// The server of who coordinates is not linked with ours. If it does not answer either, another one takes its place at
// once, and not only when its lease has ended. Any thread.
void member_miss_coordinator(struct member *member);
// Reports the nodes whose messages do not reach this one, for example "s2, s3". An empty text means none. Any thread.
#define MEMBER_UNLINKED_SIZE 200
void member_note_unlinked(struct member *member, const char *names);
// Before the proposer is closed: nothing is changed any more. Then, after it: the end of etcd, too.
void member_leave_off(struct member *member);
void member_close(struct member *member); // NULL is fine

// --- for the members' port and the API; any thread --------------------------------------------------------
// The roster as it was read last, and who of it is there.
struct member_view {
    struct roster roster;
    bool there[ROSTER_MEMBERS]; // as roster.members
    uint64_t lag_ms[ROSTER_MEMBERS];
    char self[STORE_MEMBER_SIZE];
    bool reached; // etcd answers, so there is a majority
    bool answers
        [ROSTER_MEMBERS]; // while there is none: who answers at its port all the same, this one included
    char
        trouble[ROSTER_TROUBLE]; // of the cluster as a whole; empty: none. Each member's own is in the roster
    char journal[STORE_JOURNAL_ID_SIZE];
    uint64_t generation, root, began; // as of struct state
    char etcd[STATE_ETCD_SIZE];       // the same
    const char *election;             // its rule (member_election.h)
    // When it does not:
    bool looked;                 // the others were asked how they stand
    char better[ROSTER_ADDRESS]; // one that has a majority, or else more changes; empty: none
    bool better_reached;
};
void member_look(struct member *member, struct member_view *view);
// Who of the others lives, for the tree that their servers form (tree/cluster_peers.h). False: nobody knows just now, for no
// majority answers, or this one has not said yet where it is.
struct cluster_peers;
bool cluster_peers_of(const struct member_view *view, struct cluster_peers *cluster);
// What the member at `address` says of itself to all on its network. False: nothing, by rule 2 of wire/beacon.h.
bool beacon_tell(const struct member_view *view, const char *cluster, const char *address,
                 enum beacon_word word, struct beacon *beacon);
// What is wrong with the cluster, or else with this member: a sentence with its cure; empty: nothing. True: nothing can be
// changed for it. NULL, a server by itself, is fine.
bool member_say_trouble(struct member *member, char text[ROSTER_TROUBLE]);

// Returns true from the start of the process until this node has caught up with the cluster or has found that there is no
// quorum. Until then its account database may still accept credentials that were revoked while it was down. NULL, a single
// server, gives false.
bool member_is_starting(struct member *member);

// --- the members' port: what others ask of this one; any thread, nothing waits ------------------------------
// A machine that asks to be let in. It has shown a join token (empty: it is a member of another generation) and the key
// `key`, and is reached at `address`; its roll is at that clock. 1: it is a member, and `out` has all that it must know,
// secrets among them (wipe); 0: not yet, it asks again; -1: `err`.
struct member_comer {
    const char *token, *key;
    struct str address, journal; // the latter: of the generation that it comes from
    struct str name;             // and what it was called there, with its rank
    uint64_t rank, epoch, clock;
};
int member_host_join(struct member *member, const struct member_comer *comer, struct buf *out,
                     struct err *err);
// A part of an image of the roll, from byte `from` on; one that is begun is no older than `clock`. *of: the image that what
// is before it was taken from, or 0 when that is not known. 1: `out` has it, *size is the whole, and *of that image; 0: it is
// being made, or that one is no more: to be begun from 0; -1: `err`.
int member_host_image(struct member *member, uint64_t from, uint64_t clock, uint64_t *of, struct buf *out,
                      uint64_t *size, struct err *err);
bool member_token_is_open(void *member, const char *print); // struct tls_tokens
// Who was a member of an earlier generation, or of one that went on beside this one, is let in without a token.
bool member_may_come(struct member *member, uint64_t generation, struct str journal);
// How this one stands, for member `who`, which says which of its processes it is (`run`; 0: it does not), and where it is
// and whom it has found: `at`, HOST:PORT,... -1: memory is out.
int member_host_standing(struct member *member, const char *who, uint64_t run, struct str at,
                         struct buf *out);

// --- what is asked for by people; any thread, done soon after -------------------------------------------------
// A join token for one machine and one hour. -1: `err`.
int member_make_token(struct member *member, struct buf *text, struct err *err);
// Member `name` (empty: this one) leaves. With the last one the cluster ends, when it says so itself.
// ERR_ABSENT: there is none; ERR_INVALID: it is the last one.
int member_dismiss(struct member *member, struct str name, struct err *err);
// The majority is lost for good: the cluster goes on from here, as its next generation. ERR_INVALID: there is one, or
// another member has more changes; ERR_BUSY: that is not known yet.
int member_recover(struct member *member, struct err *err);
int member_may_recover(struct member *member, struct err *err); // the same, and nothing is begun
// What was accepted here, and is not in the cluster's roll (conflicts.h).
struct conflict;
int member_conflicts(struct member *member, bool (*each)(const struct conflict *conflict, void *context),
                     void *context, uint64_t *epoch, struct err *err);
