// State shared by the files that implement a cluster node, member*.c and recover*.c. No other file includes this header.
#pragma once

#include "base/log.h"
#include "cluster/log/order_trim.h"
#include "cluster/members/member.h"
#include "cluster/members/member_clock.h"
#include "cluster/members/member_compare_etcd.h"
#include "cluster/members/member_disk.h"
#include "cluster/members/member_lag.h"
#include "cluster/members/member_leadership.h"
#include "cluster/members/member_lease.h"
#include "cluster/members/member_ports.h"
#include "cluster/members/member_problems.h"
#include "cluster/members/member_requests.h"
#include "cluster/members/member_space.h"
#include "cluster/members/member_start.h"
#include "cluster/members/recover.h"
#include "cluster/members/recover_decide.h"
#include "etcd/child.h"
#include "etcd/journal.h"
#include "etcd/member_client.h"
#include "net/tls_mutual.h"

#include <pthread.h>
#include <stdatomic.h>

#define MEMBER_TURN_MS     200u // interval between reads of the cluster state from etcd
#define MEMBER_HURRY_MS    50u  // the same interval during a membership change
#define MEMBER_REPORT_MS   1000u
#define MEMBER_RESTART_MS  10000u // A voter that has been silent for less time than this may be restarting.
#define MEMBER_LEASE_S     2      // how long the keys of a dead node's leases stay in etcd
#define MEMBER_SLOW_WRITES 3u     // number of slow writes in a row that mark the disk as slow
#define MEMBER_LEAVING     "this node is leaving the cluster, so use another node"
#define HEARD_MOST         512u
#define MEMBER_PATH        4200 // the size of a path below `home`

struct member_write {               // a queued write to etcd
    char leaves[STORE_MEMBER_SIZE]; // ID of a node to remove; if set, there is no key or value
    char key[96];
    struct buf value;
    int64_t lease_s;         // 0 for a key that never expires
    uint64_t modified;       // revision that the key must have; 0 if it must not exist
    uint64_t retry_until_ms; // A failed write is repeated until this monotonic time.
    struct member_write *next;
};

struct member {
    struct member_settings settings;
    char data[4096], home[4112], address[ROSTER_ADDRESS]; // from settings; home is DATA/cluster
    pthread_t thread;
    pthread_mutex_t mutex; // guards the following fields, up to those of the cluster thread
    pthread_cond_t changed;
    struct member_view view;
    struct { // result of startup
        bool done;
        int rc;
        struct err err;
    } start;
    atomic_bool started; // member_is_starting has returned false; it is read without the mutex
    _Atomic uint64_t term,
        term_ms; // member_coordinator_term and the end of its confirmation; read without the mutex
    _Atomic uint64_t behind_ms; // a copy of lag.own.behind_ms; it is read without the mutex
    bool stopping, left;        // left: this node makes no more changes to the cluster
    bool is_leaving;            // This node is being removed, and refuses writes.
    struct proposer *proposer;  // NULL before member_serve and after member_leave_off
    struct member_served served;
    char url[ROSTER_URL];    // see member_note_url
    struct roster_mail mail; // see member_note_mail
    struct {                 // requests from operators and other nodes, for the next iteration
        struct member_write *writes;
        unsigned write_count;
        bool recovers, ends;                 // requests: recover from lost quorum; leave as the last node
        bool misses;                         // check whether the coordinator still responds
        char heard[HEARD_MOST];              // node addresses from status requests, each as "HOST:PORT,"
        char twin[ROSTER_ADDRESS];           // address of a duplicate of this node (recover_rejoin.c)
        uint64_t twin_ms;                    // when the duplicate was seen
        char unlinked[MEMBER_UNLINKED_SIZE]; // see member_note_unlinked
        uint64_t raise_ms;                   // earliest next proposal to raise the database revision
    } asked;
    struct { // the database snapshot served to other nodes, in cluster/image
        enum { IMAGE_NONE, IMAGE_MAKING, IMAGE_MADE, IMAGE_FAILED } state;
        uint64_t id;                       // random, so that pieces of two snapshots are never mixed
        bool begun;                        // a node has started to download it
        uint64_t holds;                    // log entries after this revision are kept for the downloader
        uint64_t clock, asked_ms, made_ms; // its minimum revision; last request; creation
        struct err err;
    } image;
    struct holdings holdings; // see member_read_holdings
    struct err refusal;       // why this node must not recover the cluster; valid if view.looked

    // Fields of the cluster thread: the identity of this node, and what it knows about the others.
    struct state state;
    uint64_t number;             // random number drawn at startup
    char papers[3][MEMBER_PATH]; // paths of the CA certificate, node certificate and key
    struct tls_certificate *authority, *own;
    struct parser *parser;
    struct presence presence;
    struct report_lease lease;
    struct clock_check clock;
    struct fitness_history fitness;
    struct setup_check setup;
    struct port_check ports;
    struct token_times tokens;
    char troubles[TROUBLE_COUNT][ROSTER_TROUBLE];
    unsigned faults;    // of this node's database, as in struct roster_member
    bool hurries, gone; // run the next iteration soon; the node is stopping
    bool is_drained;    // This node is leaving, and has answered all its writes.
    bool moves;         // the database is not yet on the replicated log named in `state`

    // The etcd connection and the local etcd process.
    struct etcd_place place;
    struct etcd *etcd;
    _Atomic(struct journal *) journal; // client of the replicated log; told if etcd moves
    struct child *child;               // NULL if there is no local etcd
    struct local_etcd local;
    struct etcd_ability able;
    struct slow_disk slow;

    struct { // contact with a quorum
        uint64_t last_ms, looked_ms;
        uint64_t outside_ms;        // since when other nodes have had quorum without this node, or 0
        bool lost;                  // the loss of quorum has been logged
        bool avoids_leaver;         // `place` leaves out the etcd of a leaving voter
        size_t turn;                // which address of `state.lost` to ask for its status next
        size_t learned;             // entries at the end of state.others learned without quorum
        uint64_t stamp;             // the state of the disk that `holdings` describes
        struct log_end witness;     // of the responding node that has applied the most batches
        char found[ROSTER_ADDRESS]; // last learned node address, until etcd records it too
    } reach;
    struct {              // the last measurement of the replicated log's size
        uint64_t used;    // bytes in etcd; 0 if unknown
        uint64_t applied; // bytes of batches that this node had applied by then
    } log_size;
    struct { // when each periodic action or log message last happened
        uint64_t reported_ms, told_ms, split_ms, roomed_ms, tried_ms, clocks_ms;
    } last;
    struct { // recent log revisions of this node and their times, to measure other nodes' lag
        uint64_t marks[64][2];
        size_t count;
        struct own_lag own;
    } lag;
    struct { // member_leadership.c: coordinator election
        struct election rule;
        struct store *reader; // database connection for reading the setting; NULL until opened
        uint64_t read[2];     // epoch and revision at the last read
        uint64_t refused;     // version of the setting that was rejected as invalid
        uint64_t led_ms;      // when etcd was last asked for its leader
        struct leader_changes changes;
    } election;
    struct {      // used only while this node is the coordinator
        bool now; // this node was the coordinator when etcd was last read
        int64_t lease, lease_s;
        struct trim trim;
        struct comparison comparison;
        uint64_t trimmed_ms, greeted_ms, polled_ms;
        uint64_t leaver, leaver_ms; // the record of the node whose writes it waits for, and since when
        size_t greets;              // which offline node to ask for its status next
    } leads;
    struct comparer *comparer;    // recover_compare.c
    struct {                      // recover_merge.c
        struct member_merge *now; // NULL if no merge is running
        uint64_t again_ms;        // earliest retry after a failure
        bool wanted;              // there may be changes to merge
    } merging;
    struct {                        // recover_rejoin.c
        char place[ROSTER_ADDRESS]; // this node's address when its record last matched it
        uint64_t report;            // etcd revision of this node's last status report seen
        unsigned strange;           // status reports that another process wrote under this node's ID
        bool asked;                 // before startup, another node reported this node's address
    } own_record;
};

// member.c
struct member_path {
    char text[MEMBER_PATH];
} member_path(const struct member *member, const char *name);    // of a file in `home`
struct member_papers member_papers(const struct member *member); // this node's TLS credentials
#define WRITES_MAX 32u // writes to etcd that other threads can queue for the cluster thread
// Queues the write `made` for the cluster thread to send to etcd. Frees it on failure.
int member_note(struct member *member, struct member_write *made, struct err *err);

// member_thread.c: the part of an iteration that continues while another thread downloads a snapshot. It supervises
// etcd, reads the roster, adopts this node's role and reports. It changes neither the database nor the generation.
void member_stay_online(struct member *member, struct proposer *proposer, uint64_t now_ms);

// member_address.c
int member_settle(struct member *member, struct err *err); // sets the address; returns 1 if it changed
// Exchanges status (recover_decide.h) with the node at `address`. Returns false if it does not respond.
bool member_ask_standing(struct member *member, const char *address, struct standing *standing);
void member_take_heard(struct member *member);    // stores addresses learned from status requests
void member_look_for_lost(struct member *member); // adds the learned addresses to `state.lost`
void member_tell_address(struct member *member, const struct roster_member *own); // fixes a stale record
void member_greet(struct member *member, uint64_t now_ms); // coordinator only: polls offline nodes

// member_discover.c
void member_call(struct member *member, struct token *token); // finds the cluster by multicast
