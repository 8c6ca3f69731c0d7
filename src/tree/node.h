// One server among servers: links, announces, forwarding, the tree and the locks, as one pure core. Messages
// and the time go in, actions come out through node_ops; stream/links/trunk.c puts it on sockets, tests/sim/ into
// virtual time.
//
// A link (server-protocol.md, "Servers" and "Between Herald servers"):
//
//   dialled:   node_linked_out ──► GREETING ──HERALD, any message, or GREETING_MS of silence──► UP
//   accepted:  node_linked_in ───right secret──► UP (QUIET until the next announce, if not Herald)
//   either:    wrong message, refusal, silence of three intervals ──► cut
//
// When a link is cut its last word still goes out. Whoever ended it, the servers behind it are forgotten, locks stop
// waiting for them, and a link that we had dialled is dialled again (tree.h).
//
// Rules of forwarding: announces, activities and lock messages go to every other link that is up; hints only
// to Herald links. Nothing is ever sent back to where it came from, but the answer to a lock request.
//
// Goodbyes. A silent server is forgotten after three intervals; until then clients are sent to it, registrations
// wait for its word, and its children dial it first. So a server that stops says goodbye with its id, last of all, and
// the Herald at the end of a link that goes down says it for each server that it knew by that link. It is believed if
// it comes by the link that the server is known by: whoever has moved is heard by another, and word from its old place
// is late. Only what is believed is passed on, so goodbyes end. It is no ban: the next announce, by any link, makes
// the server known again. Plain servers have no such message; for them the three intervals hold.
#pragma once

#include "base/dice.h"
#include "base/log_backoff.h"
#include "tree/locks.h"
#include "tree/node_ops.h"
#include "tree/peers.h"
#include "tree/settings.h"
#include "tree/tree.h"
#include "tree/watermarks.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

#define NODE_QUIET_MS    300u   // protocol: send nothing to a new plain child any earlier
#define NODE_GREETING_MS 500u   // silence after our AUTHENTICATE that means: accepted, by a plain server
#define NODE_MEMBER_MS   2000u  // the same for a member, which always says something: then it hangs
#define NODE_MUTE_MS     15000u // or three intervals: a parent that has not said a word by then hangs
#define NODE_KIND_MS     5000u  // a new plain server is asked how it answers locks (node_probe.c)
#define NODE_PROBES_MAX  64u    // per link, because each probe leaves a name on the third-party servers
#define NODE_GONE_MAX    1024u  // for each link: more are ignored
#define NODE_UNANSWERED  2u     // registrations in a row without its answer: then a server is not waited for
// The number of origin servers of messages that are tracked.
#define NODE_ORIGINS_MAX 65536u
#define NODE_OURS        0u    // the origin of what we publish ourselves
#define NODE_LIST_MS     2000u // so long a neighbour may take to say again what we lack
#define NODE_TELLING_MS  1000u // a REDIRECT waits at most so long for the other server to expect the client

enum node_link_state { NODE_LINK_GREETING, NODE_LINK_UP };

struct node_probe {                 // See node_probe.c.
    char name[LOGIN_MAX_CHARS + 2]; // requested by the latest probe
    unsigned sent, answers;         // probes on this link; answers to the latest probe
    bool pending;                   // The answers are counted at count_at_ms.
    uint64_t count_at_ms;
    enum { NODE_ANSWERS_UNKNOWN, NODE_ANSWERS_ONCE, NODE_ANSWERS_EACH } style; // for several servers
};

struct node_link {
    uint32_t id; // given by the owner, never reused
    enum node_link_state state;
    bool dialled, herald, quiet;
    bool greeted_herald;     // our AUTHENTICATE declared us Herald
    bool announced;          // any announce was heard on it
    bool mute;               // its silence was taken for consent, and it has not said a word since
    bool leaving;            // it said goodbye
    bool signs;              // LOCK_ALLOWED with "server" has come by it
    bool bare;               // and without
    bool first_port_is_text; // of the first announcement, which on a child's link is the child's own
    struct node_probe probe;
    char (*gone)[PEER_ID_MAX + 1]; // servers that were announced to it, and will not answer it any more
    size_t gone_count;
    bool no_secrets;     // its lock messages have come without "secret"
    unsigned unanswered; // as struct peer has it, for a neighbour that has not announced itself
    bool cries_circle;   // where there is none: not believed again
    char herald_id[PEER_ID_MAX + 1];
    bool resumes, listed,
        whole; // what was lost is said again (node_resume.c); our list is said; theirs is here
    uint64_t listed_ms;
    struct watermarks_list theirs, before; // before: what we had heard when it came up
    uint32_t ahead;                        // watermarks_ahead
    char address[ADDRESS_TEXT_SIZE];       // for the log
    uint64_t since_ms;                     // state, or quiet, began
    uint64_t heard_ms;                     // last announce
    UT_hash_handle hh;
};

struct node_origin {
    char id[PEER_ID_MAX + 1];
    uint32_t index; // from 1; NODE_OURS is ourselves
    uint64_t round; // of hints: the last one heard
    UT_hash_handle hh;
};

#define NODE_TOKENS_MAX 32
#define NODE_TOKEN_SIZE 17

struct node_circle {             // node_circle.c
    char token[NODE_TOKEN_SIZE]; // ours
    uint64_t sent_ms;            // last; 0: never
    struct {
        char token[NODE_TOKEN_SIZE];
        uint64_t passed_ms;
    } others[NODE_TOKENS_MAX];
    uint64_t cut_ms;            // 0, or when to cut our link if a circle with a plain server is still there
    uint64_t first_ms, seen_ms; // of that circle
    uint64_t rest_ms;           // we have cut one: until when nothing is dialled
};

struct node {
    char id[PEER_ID_MAX + 1];
    const struct tree_settings *settings; // the owner's, may change between calls
    struct cluster_peers cluster;
    bool dialled_member; // The target that was dialled last is the cluster port of another node.
    char hostname[ADDRESS_HOST_MAX + 1]; // what we announce
    uint16_t port;
    bool loopback; // who dials this machine's loopback at `port` reaches us
    struct dice dice;
    struct peers peers;
    struct locks locks;
    struct tree tree;
    struct log_backoff away; // why we have no parent
    struct node_link *links;
    struct node_origin *origins, **origin_by_index, *recent; // the one found last
    size_t origin_capacity;
    struct watermarks_list heard; // by their index
    uint64_t first;               // of our numbers since the start
    bool open, catching_up; // clients are let in; node_lists_turn may have work whenever something is heard
    uint64_t open_ms, lists_ms;
    uint64_t announce_ms;  // when the next announce is due
    uint64_t announced_ms; // the last one
    struct node_circle circle;
    struct node_round *rounds; // of clients sent away, not yet told; oldest first
    struct buf line;           // scratch for encoding
    const struct node_ops *ops;
    void *context;
};

struct node_identity {
    const char *id;
    const char *hostname; // to announce
    uint16_t port;
    uint64_t dice_seed;
    const struct secret_key *key; // the process's
    uint64_t first;               // number that we shall give
    bool linked;                  // other Heralds may have something to say again
    bool loopback;                // 127.0.0.1 and our port is us, too
};

void node_init(struct node *node, const struct node_identity *identity, const struct tree_settings *settings,
               const struct node_ops *ops, void *context, uint64_t now_ms);
void node_fini(struct node *node);
void node_settings_changed(struct node *node, uint64_t now_ms);
// The members that live, as of now. Links with one that is no more among them are cut: it may not have heard yet which names
// were given to others.
void node_cluster_changed(struct node *node, const struct cluster_peers *cluster, uint64_t now_ms);

// --- links ------------------------------------------------------------------------------------------------
// A dial succeeded, or not.
void node_linked_out(struct node *node, uint32_t link, const char *address, uint64_t now_ms);
void node_dial_failed(struct node *node, const char *why, uint64_t now_ms);
// A connection began with AUTHENTICATE (`message`). Refusals are sent and cut here.
void node_linked_in(struct node *node, uint32_t link, const char *address, const struct message *message,
                    uint64_t now_ms);
enum node_result { NODE_TAKEN, NODE_AGAIN }; // AGAIN: the reel is busy; give the same message again later
enum node_result node_message(struct node *node, uint32_t link, const struct message *message,
                              uint64_t now_ms);
void node_invalid(struct node *node, uint32_t link, const char *info,
                  uint64_t now_ms); // a line that is no message
void node_link_down(struct node *node, uint32_t link, const char *why,
                    uint64_t now_ms); // the other side closed

// --- the owner's events -----------------------------------------------------------------------------------
void node_load_changed(struct node *node, uint64_t now_ms); // announces soon, not at once
// We sent these away: tells the other Herald servers; ops->told follows, at once or within NODE_TELLING_MS.
void node_tell_hints(struct node *node, const struct message_hint *hints, size_t count, uint64_t round,
                     uint64_t now_ms);
enum locks_result node_register(struct node *node, const struct login *login, struct str secret,
                                void *request, uint64_t now_ms);
void node_tick(struct node *node, uint64_t now_ms);
uint64_t node_deadline(const struct node *node); // when node_tick has work
// Without a parent, returns the first server of `connect` that is outside this server's tree. Otherwise returns NULL.
const struct settings_target *node_missing_parent(struct node *node);

// We are stopping: tells the other Herald servers, who forget us; our children look for another parent.
void node_goodbye(struct node *node);

size_t node_links(const struct node *node); // that are up
// The name of an origin index; NODE_OURS is our own id.
struct str node_origin(const struct node *node, uint32_t index);
struct node_origin *node_origin_of(struct node *node,
                                   struct str id); // the next index, if it is new; NULL: no room
uint32_t node_origins(const struct node *node);    // how many there are; NODE_OURS is none of them
// What we have heard of each, and have said ourselves up to `number`.
const struct watermarks_list *node_heard(struct node *node, uint64_t number);
