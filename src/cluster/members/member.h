// This server as a node of a cluster; the code calls a node a "member". One thread handles all etcd traffic
// except the replicated log. It runs the local etcd, reads the roster (the cluster state, member_roster.h),
// reports this node's status and carries out membership decisions (member_coordinator.h).
//
//   member_open ──► bootstraps, joins or rejoins a cluster; the account database is present afterwards
//   proposer_open_ordered(.., member_order, member) ──► changes go through the replicated log
//   member_serve ──► publishes the addresses at which clients reach this node
#pragma once

#include "base/address.h"
#include "cluster/log/propose.h"
#include "cluster/members/member_coordinator.h"
#include "cluster/members/member_state.h"
#include "wire/beacon.h"

struct member_settings {
    const char *data;    // data directory; the node's own files are in its cluster/ subdirectory
    const char *address; // HOST[:PORT] of the cluster port; empty for the saved or a detected address
    const char *token;   // join token, or NULL
    const char *etcd;    // the etcd executable; NULL to search PATH
    const char *version; // version of this Herald
    const char *url;     // the initial value for member_note_url
    bool is_open;        // the option `open`, which the nodes compare
    bool discovers;      // also look for other nodes by multicast discovery (beacon.h)
    bool strands_proxy;  // A local reverse proxy probably cannot reach the HTTP port.
    uint64_t survive_ms; // recover automatically after this long without quorum; 0 for never
    struct policy policy;
};
#define MEMBER_PORT 3782

struct member;
// Returns true if this data directory belongs to a cluster node. Such a server rejoins its cluster at startup
// without any cluster options.
bool member_is_there(const char *data);
int member_check_left(const char *data, struct err *err); // returns -1 if the node has left its cluster
// Starts the node and blocks until the account database is present, which may include downloading a snapshot.
// Returns NULL and sets `err` on failure.
struct member *member_open(const struct member_settings *settings, struct err *err);
order_opener member_order; // opens the replicated log; its context is the struct member
// Arguments of member_serve, which publishes these addresses to the cluster and connects the node to the
// proposer (the writer of the account database).
struct member_served {
    char http[ROSTER_ADDRESS], stream[ROSTER_ADDRESS]; // HOST:PORT; empty if not served
    // This server's ID among the servers that relay messages.
    char server[SECRET_TOKEN_SIZE];
};
void member_serve(struct member *member, struct proposer *proposer, const struct member_served *served);
// Returns the mutual TLS context of the cluster port and fills in its address. The caller owns the context.
// Returns NULL and sets `err` on failure.
struct tls_context *member_context(struct member *member, struct address *address, struct err *err);
int member_address(const struct member *member, struct address *address, struct err *err);
// Returns HOST:PORT of the cluster port if the node has joined without a configured address, or else NULL. Accepts NULL.
const char *member_detected_address(const struct member *member);
const char *member_cluster(const struct member *member); // fingerprint of the cluster's CA
// Records that another node may be at `address` (HOST:PORT). This node tries the address while it has no
// quorum. Any thread may call this.
void member_hear_of(struct member *member, struct str address);
// Returns a TLS context for connections to other nodes' cluster ports. The caller owns it. Returns NULL and
// sets `err` on failure.
struct tls_context *member_visitor(const struct member *member, struct err *err);
// Reports that this server has no message link to the coordinator. If the coordinator does not answer a
// status request either, it is replaced at once instead of when its lease expires. Any thread may call this.
void member_miss_coordinator(struct member *member);
// Reports the nodes whose messages do not reach this node, for example "s2, s3". An empty text means none.
// Any thread may call this.
#define MEMBER_UNLINKED_SIZE 200
void member_note_unlinked(struct member *member, const char *names);
// Sets the option `address`, which the nodes compare. Any thread may call this, and `member` may be NULL.
void member_note_url(struct member *member, const char *url);
// Sets what this node reports about its e-mails to admins. Any thread may call this, and `member` may be NULL.
void member_note_mail(struct member *member, struct roster_mail mail);
// Shut down in this order: member_leave_off stops all cluster changes, then close the proposer, then
// member_close also stops etcd.
void member_leave_off(struct member *member);
void member_close(struct member *member); // accepts NULL

// --- cluster status, for the cluster port and the API; any thread ------------------------------------------
// The cluster state ("roster") as it was last read from etcd, and which nodes are online.
struct member_view {
    struct roster roster;
    bool there[ROSTER_MEMBERS];                   // whether each node is online, indexed like roster.members
    char outside[ROSTER_MEMBERS][ROSTER_TROUBLE]; // why an offline node runs without quorum, or empty
    uint64_t lag_ms[ROSTER_MEMBERS];
    char self[STORE_MEMBER_SIZE];
    bool reached;        // etcd responds, so there is quorum
    bool moves;          // the database still follows the log of another generation
    bool has_lost;       // An automatic recovery has left out nodes that have not returned.
    bool knows_presence; // This node has had quorum for long enough to have noticed a dead node.
    bool etcd_runs;      // This node's own etcd has been running for a few seconds.
    // Without quorum: the nodes that still answer on their cluster port, including this one.
    bool answers[ROSTER_MEMBERS];
    // A problem of the whole cluster, or empty. The problems of single nodes are in `roster`.
    char trouble[ROSTER_TROUBLE];
    char journal[STORE_JOURNAL_ID_SIZE];
    uint64_t generation, root, began; // see struct state
    char etcd[STATE_ETCD_SIZE];       // see struct state
    struct election election;
    // Valid only without quorum:
    bool looked;                 // the other nodes have been asked for their status
    char better[ROSTER_ADDRESS]; // a node with quorum, or else with newer data; empty if none
    bool better_reached;
    char cause[ROSTER_TROUBLE]; // see member_lost_cause
    struct err recovery;        // why the latest recovery has failed; it is retried if the code is ERR_BUSY
};
void member_look(struct member *member, struct member_view *view);
// Lists the other online nodes, which link into a tree to relay messages (tree/cluster_peers.h). Returns
// false if the list is unknown, because there is no quorum or this node has not published its server ID yet.
struct cluster_peers;
bool cluster_peers_of(const struct member_view *view, struct cluster_peers *cluster);
// Fills in the multicast discovery announcement ("beacon") of the node at `address`. Returns false if the
// node must not send it, because only the coordinator sends this kind (rule 2 of wire/beacon.h).
bool beacon_tell(const struct member_view *view, const char *cluster, const char *address,
                 enum beacon_word word, struct beacon *beacon);
// Writes the cluster's problem, or else this node's, as a sentence with its remedy; the text is empty if all
// is well. Returns true if the problem prevents writes. Accepts NULL, which means a single server.
bool member_say_trouble(struct member *member, char text[ROSTER_TROUBLE]);

// Returns true from the start of the process until this node has caught up with the cluster or has found that
// there is no quorum. Until then its account database may still accept credentials that were revoked while it
// was down. Returns false for NULL, which means a single server.
bool member_is_starting(struct member *member);
// Returns true if this node has known for a minute that another node has newer data. A node that reaches no other
// node does not know that. Returns false for NULL.
bool member_is_stale(struct member *member);
// Returns true if the option `survive` is set and a node is offline or was left out by a recovery, so that another part
// of the cluster may accept writes. Returns false for NULL.
bool member_may_be_split(struct member *member);
// Returns a number that identifies this node's unbroken term as the coordinator, or 0 if it is not the coordinator.
// Sets *confirmed if the latest read of etcd confirmed the term, within the lifetime of the coordinator's lease.
uint64_t member_coordinator_term(struct member *member, bool *confirmed);

// --- requests from other nodes on the cluster port; any thread, non-blocking -------------------------------
// A machine that asks to join. It has presented a join token (empty for a node that returns after the cluster
// was recovered without it) and the key `key`. It is reachable at `address`, and its database is at `epoch`
// and `clock`. member_host_join returns 1 once it is admitted, with the response in `out`, which contains
// secrets and must be wiped. It returns 0 if the machine must ask again, and -1 with `err` set on failure.
// After ERR_INVALID, a retry cannot succeed.
struct member_comer {
    const char *token, *key;
    struct str address, journal; // `journal` is the ID of a returning node's replicated log
    struct str name;             // a returning node's former name; `rank` likewise
    uint64_t rank, epoch, clock;
};
int member_host_join(struct member *member, const struct member_comer *comer, struct buf *out,
                     struct err *err);
// How recent a database snapshot must be. Room messages advance only the log revision.
struct image_minimum {
    uint64_t clock;    // database revision
    uint64_t revision; // log revision
};
// Serves part of a database snapshot ("image"), starting at byte `from`. A new download gets a snapshot that
// is at least as recent as `minimum`. On entry *of is the ID of the snapshot that the earlier parts came from,
// or 0 if unknown. Returns 1 with the part in `out`, the total size in *size and the snapshot ID in *of.
// Returns 0 if the snapshot is being created or has been replaced; the client must then restart at byte 0.
// Returns -1 and sets `err` on failure.
int member_host_image(struct member *member, uint64_t from, struct image_minimum minimum, uint64_t *of,
                      struct buf *out, uint64_t *size, struct err *err);
bool member_token_is_open(void *member, const char *print); // callback for struct tls_tokens
// Returns true if a node may join without a token, because it comes from an earlier or a parallel generation
// of this cluster. A generation is the cluster as it exists between two recoveries.
bool member_may_come(struct member *member, uint64_t generation, struct str journal);
// Writes the response to a status request from the node `who`. `run` identifies the requesting process (0 if
// not given). `at` lists the requester's address and the node addresses that it has recently learned, as
// HOST:PORT,... Returns -1 if out of memory.
#define MEMBER_STANDING_ROUTE "/cluster/1/standing"
int member_host_standing(struct member *member, const char *who, uint64_t run, struct str at,
                         struct buf *out);
// Writes the position from which this node last recovered the cluster automatically. Returns -1 if there is none.
#define MEMBER_FORK_ROUTE "/cluster/1/fork"
int member_host_fork(const struct member *member, struct buf *out);

// --- operator requests; any thread, carried out asynchronously ---------------------------------------------
// Creates a join token that admits one machine within an hour. Returns -1 and sets `err` on failure.
int member_make_token(struct member *member, struct buf *text, struct err *err);
// Removes the node `name`, or this node if `name` is empty. The cluster ends when the last node removes
// itself. Fails with ERR_ABSENT if there is no such node, with ERR_INVALID if `name` names the last node,
// and with ERR_BUSY without quorum. Otherwise it returns the result of check_removal. If `may_wait` is set and
// the next report or promotion of a new node may improve that result, it changes nothing and returns MEMBER_ASK_AGAIN.
#define MEMBER_ASK_AGAIN 2
int member_dismiss(struct member *member, struct str name, bool may_wait, struct err *err);
// Recovers from a permanent loss of quorum by bootstrapping the cluster again from this node's data. Fails
// with ERR_INVALID if quorum exists or another node has more changes, and with ERR_BUSY if that is not known
// yet.
int member_recover(struct member *member, struct err *err);
int member_may_recover(struct member *member, struct err *err); // runs only the checks of member_recover
// Lists the changes that this node accepted and that are missing from the cluster's database (conflicts.h).
struct conflict;
int member_conflicts(struct member *member, bool (*each)(const struct conflict *conflict, void *context),
                     void *context, uint64_t *epoch, struct err *err);
