// Probes: lock requests that Herald sends to a third-party server only to learn how that server answers.
//
//   link is up for NODE_KIND_MS ──► LOCK_REQUEST ──► first LOCK_ALLOWED ──register_timeout / 4──► count the answers
//
// A probe shows whether the server puts `server` into LOCK_ALLOWED (see node_lock_detect.c). It also shows
// whether the server forwards the answers of the servers behind it or sends one answer for all of them. A
// server whose answer does not arrive is marked as represented. Once the other servers on that link have
// allowed a name, Herald adds the answers of the represented servers. Registrations then complete here, and
// also on every other server that waits for those answers.
//
// The third-party server keeps the probed name, because some servers stop reading after the LOCK_DENIED that
// would release it. The name is therefore too long to be a login, so that no Herald server stores it.
#include "tree/node_private.h"

#include "base/log.h"
#include "tree/lock_seen.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <utlist.h>

static size_t count_peers(const struct node *node, const struct node_link *link, enum peer_answer answer) {
    size_t count = 0;
    struct peer *peer, *next;
    HASH_ITER(hh, node->peers.table, peer, next) count += peer->link == link->id && peer->answer == answer;
    return count;
}

static void mark_peers(struct node *node, const struct node_link *link, enum peer_answer answer) {
    struct peer *peer, *next;
    HASH_ITER(hh, node->peers.table, peer, next) {
        if (peer->link == link->id) peer->answer = answer;
    }
}

// --- answers for represented servers -----------------------------------------------------------------------

// Returns how many LOCK_ALLOWED messages must arrive on the link before Herald adds those of the servers
// whose own answers the link never forwards ("represented" servers).
static size_t answers_required(const struct node *node, const struct node_link *link) {
    size_t count = 0;
    struct peer *peer, *next;
    HASH_ITER(hh, node->peers.table, peer, next) {
        count += peer->link == link->id && peer->answer != PEER_ANSWER_REPRESENTED &&
                 peer->unanswered < NODE_UNANSWERED;
    }
    return count > 0 ? count : 1;
}

static void add_answers(struct node *node, const struct node_link *link, struct str username,
                        struct str secret, uint64_t now_ms) {
    const struct lock_answer lock = {.username = username, .secret = secret};
    size_t answers = lock_seen_permissions(&node->locks, &lock, link->id);
    size_t servers = peers_through(&node->peers, link->id);
    if (answers < answers_required(node, link)) return;
    struct peer *peer, *next;
    HASH_ITER(hh, node->peers.table, peer, next) {
        if (peer->link != link->id || peer->answer != PEER_ANSWER_REPRESENTED) continue;
        if (answers++ >= servers) return;
        const struct message allowed = {.command = COMMAND_LOCK_ALLOWED,
                                        .username = username,
                                        .secret = secret,
                                        .server = str_of(peer->id)};
        locks_message(&node->locks, link->id, &allowed, now_ms);
    }
}

// Adds the missing LOCK_ALLOWED answers to local registrations that began before Herald learned that this
// link does not forward them.
static void add_answers_to_pending(struct node *node, const struct node_link *link, uint64_t now_ms) {
    struct lock *lock, *next;
    DL_FOREACH_SAFE(node->locks.asking, lock, next) {
        const struct login login = lock->login; // Copy it: the last LOCK_ALLOWED may free `lock`.
        struct buf secret = {0};
        if (buf_append_str(&secret, buf_str(&lock->secret)) == 0)
            add_answers(node, link, str_of(login.name), buf_str(&secret), now_ms);
        buf_wipe(&secret);
    }
}

void node_probe_allowed(struct node *node, struct node_link *link, const struct message *message,
                        uint64_t now_ms) {
    const struct lock_answer lock = {.username = message->username, .secret = message->secret};
    size_t answers = lock_seen_permissions(&node->locks, &lock, link->id);
    size_t servers = peers_through(&node->peers, link->id);
    if (count_peers(node, link, PEER_ANSWER_REPRESENTED) == 0) {
        if (servers < 2 || answers < servers) return;
        mark_peers(node, link, PEER_ANSWER_ARRIVES);
        link->probe.style = NODE_ANSWERS_EACH;
        return;
    }
    const struct peer *signer =
        message->server.ptr != NULL ? peers_find(&node->peers, message->server) : NULL;
    if (answers > servers || (signer != NULL && signer->answer == PEER_ANSWER_REPRESENTED))
        mark_peers(node, link, PEER_ANSWER_UNKNOWN); // A server was only slow. Wait for it, and test again.
    else
        add_answers(node, link, message->username, message->secret, now_ms);
}

// --- the probe ---------------------------------------------------------------------------------------------

static void probe_send(struct node *node, struct node_link *link) {
    static const char prefix[] = "herald-asks-how-you-allow-a-name-";
    static_assert(sizeof prefix - 1 + NODE_MADE_SIZE - 1 == LOGIN_MAX_CHARS + 1, "too long for a login");
    struct node_probe *probe = &link->probe;
    char made[NODE_MADE_SIZE], seed[32];
    *probe = (struct node_probe){
        .sent = probe->sent + 1, .style = probe->style, .pending = true, .count_at_ms = UINT64_MAX};
    mark_peers(node, link, PEER_ANSWER_PROBING);
    snprintf(seed, sizeof seed, "%u %u", link->id, probe->sent);
    node_made_secret(node, str_of(seed), made);
    snprintf(probe->name, sizeof probe->name, "%s%s", prefix, made);
    log_debug(L_MSG("sending a test lock request to see how a server answers"), L_STR("peer", link->address),
              L_STR("login", probe->name));
    node_made_secret(node, str_of(probe->name), made);
    buf_truncate(&node->line, 0);
    if (message_write_lock(&node->line, COMMAND_LOCK_REQUEST, str_of(probe->name), str_of(made),
                           (struct str){0}) == 0)
        node_send(node, link);
}

// Records which server answered the test LOCK_REQUEST. An answer without a server id is credited to any
// server that has not answered yet.
static void probe_credit(struct node *node, const struct node_link *link, struct str server) {
    struct peer *signer = server.ptr != NULL ? peers_find(&node->peers, server) : NULL;
    struct peer *peer, *next, *other = NULL;
    HASH_ITER(hh, node->peers.table, peer, next) {
        if (peer->link != link->id) continue;
        if (peer->answer != PEER_ANSWER_PROBING && peer->answer != PEER_ANSWER_REPRESENTED) continue;
        if (other == NULL || peer == signer) other = peer;
    }
    if (other != NULL) other->answer = PEER_ANSWER_ARRIVES;
}

bool node_probe_heard(struct node *node, struct node_link *link, const struct message *message,
                      uint64_t now_ms) {
    struct node_probe *probe = &link->probe;
    if (probe->sent == 0 || !str_equal_text(message->username, probe->name)) return false;
    if (message->command ==
        COMMAND_LOCK_DENIED) { // No LOCK_ALLOWED follows a denial, so their count means nothing.
        mark_peers(node, link, PEER_ANSWER_ARRIVES);
        probe->pending = false;
    }
    if (message->command != COMMAND_LOCK_ALLOWED) return true;
    probe_credit(node, link, message->server);
    if (++probe->answers == 1)
        probe->count_at_ms = now_ms + node->settings->register_timeout_ms / 4;
    else
        probe->style = NODE_ANSWERS_EACH;
    if (count_peers(node, link, PEER_ANSWER_PROBING) == 0) probe->pending = false;
    return true;
}

static void probe_count(struct node *node, struct node_link *link, uint64_t now_ms) {
    size_t missing = 0;
    struct peer *peer, *next;
    link->probe.pending = false;
    HASH_ITER(hh, node->peers.table, peer, next) {
        if (peer->link != link->id || peer->answer != PEER_ANSWER_PROBING) continue;
        peer->answer = PEER_ANSWER_REPRESENTED;
        missing++;
    }
    if (missing == 0) return;
    if (link->probe.answers == 1) link->probe.style = NODE_ANSWERS_ONCE;
    log_info(L_MSG("a third-party server answers registrations for the servers behind it"),
             L_STR("peer", link->address), L_UINT("servers", missing));
    add_answers_to_pending(node, link, now_ms);
}

static uint64_t probe_deadline(const struct node *node, const struct node_link *link) {
    if (link->herald || link->state != NODE_LINK_UP || !link->announced) return UINT64_MAX;
    if (link->probe.pending) return link->probe.count_at_ms;
    if (link->probe.sent == NODE_PROBES_MAX) return UINT64_MAX;
    bool form_unknown = link->probe.sent == 0 && !node_kind_is_known(node, link);
    bool number_unknown =
        count_peers(node, link, PEER_ANSWER_UNKNOWN) > 0 && peers_through(&node->peers, link->id) > 1;
    return form_unknown || number_unknown ? link->since_ms + NODE_KIND_MS : UINT64_MAX;
}

void node_probes_tick(struct node *node, uint64_t now_ms) {
    struct node_link *link, *next;
    HASH_ITER(hh, node->links, link, next) {
        if (link->probe.pending && probe_deadline(node, link) <= now_ms) probe_count(node, link, now_ms);
        if (probe_deadline(node, link) <= now_ms) probe_send(node, link);
    }
}

uint64_t node_probes_deadline(const struct node *node) {
    uint64_t soonest = UINT64_MAX;
    struct node_link *link, *next;
    HASH_ITER(hh, node->links, link, next) {
        uint64_t deadline = probe_deadline(node, link);
        if (deadline < soonest) soonest = deadline;
    }
    return soonest;
}
