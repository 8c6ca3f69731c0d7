// Shared by the files of the node, from below: node.c (what all need), node_link.c (links), node_circle.c, node_hint.c, node_resume.c,
// node_lock.c, node_lock_detect.c, node_probe.c, node_message.c (what links say), node_lifecycle.c (itself and time).
#pragma once

#include "base/log.h"
#include "tree/node.h"

// --- node_link.c
struct node_link *node_link_find(const struct node *node, uint32_t id);
void node_send(struct node *node, const struct node_link *link); // node->line, to one
// node->line, to every link that is up but `except` (0: to all); herald_only: not to plain ones.
void node_send_others(struct node *node, uint32_t except, bool herald_only);
void node_link_free(struct node *node, struct node_link *link); // tells nobody
void node_link_up(struct node *node, struct node_link *link, bool herald, uint64_t now_ms);
void node_link_late(struct node *node, struct node_link *link, struct str herald_id, uint64_t now_ms);
// Forget the link, and what came by it; the owner is told to cut it.
void node_cut(struct node *node, struct node_link *link, const char *why, uint64_t now_ms);
// The same after a last word: `command` with `info`.
void node_refuse(struct node *node, struct node_link *link, enum command command, const char *info,
                 uint64_t now_ms);
// The link is refused, or closed. If nothing was heard on it before, it was for our greeting; perhaps late,
// over a slow path, when the silence was already taken for a plain server's.
void node_greeting_refused(struct node *node, const struct node_link *link, bool said, uint64_t now_ms);
// Two Herald servers that dialled each other keep one link. False: `link` was the one to go.
bool node_link_unique(struct node *node, struct node_link *link, struct str herald_id, uint64_t now_ms);
void node_must_speak(struct node *node, const struct peer *peer);
void node_links_tick(struct node *node, uint64_t now_ms);
uint64_t node_links_deadline(const struct node *node);

// --- node_resume.c
void node_resume_up(struct node *node, struct node_link *link, uint64_t now_ms);
void node_list_heard(struct node *node, struct node_link *link, const struct message *message,
                     uint64_t now_ms);
void node_lost_heard(struct node *node, struct node_link *link, const struct message *message,
                     uint64_t now_ms);
// `number` has come by `link`: what is missing before it is lost.
void node_skipped(struct node *node, const struct node_link *link, uint32_t origin, uint64_t number);
bool node_is_ours(const struct node *node, struct str id, uint64_t number); // said since our start
void node_lists_turn(struct node *node, uint64_t now_ms);

// --- node_hint.c
void node_hints_heard(struct node *node, const struct node_link *link, const struct message *message,
                      uint64_t now_ms);
void node_expected_heard(struct node *node, const struct node_link *from, const struct message *message);
void node_rounds_tick(struct node *node, uint64_t now_ms);
uint64_t node_rounds_deadline(const struct node *node);
void node_rounds_fini(struct node *node);

// --- node_lock.c
extern const struct locks_ops node_lock_ops; // context: the node
enum node_result node_lock_heard(struct node *node, struct node_link *link, const struct message *message,
                                 uint64_t now_ms);

#define NODE_MADE_SIZE 33
// The same for the same name as long as we run, and not to be guessed.
void node_made_secret(const struct node *node, struct str username, char made[NODE_MADE_SIZE]);

// --- node_lock_detect.c
bool node_kind_signs(const struct node *node,
                     const struct node_link *link); // it is sent LOCK_ALLOWED with `server`
bool node_kind_is_known(const struct node *node,
                        const struct node_link *link); // node_kind_signs needs no probe
bool node_kind_wants_one_answer(const struct node *node, const struct node_link *link);
void node_kind_heard(struct node_link *link, const struct message *message); // for each lock message
// Whether a permission, ours or another's, is to be told to `link`, which has asked for it.
bool node_kind_is_told(struct node *node, const struct node_link *link, const struct lock_answer *answer);
void node_is_gone(struct node *node, const struct peer *peer); // forgotten; node_forget tells it
void node_is_back(struct node *node, const struct peer *peer);

// --- node_probe.c
// Returns true if the lock message belongs to the probe of `link` and needs no further handling.
bool node_probe_heard(struct node *node, struct node_link *link, const struct message *message,
                      uint64_t now_ms);
// Call this after locks_message has handled a LOCK_ALLOWED from a third-party server. It adds the answers of the servers
// that this answer represents.
void node_probe_allowed(struct node *node, struct node_link *link, const struct message *message,
                        uint64_t now_ms);
void node_probes_tick(struct node *node, uint64_t now_ms);
uint64_t node_probes_deadline(const struct node *node);

// --- node_circle.c
void node_circle_init(struct node *node);
// What came by `link` should not have: it came by `other` as well (NULL: it is our own).
void node_circle_seen(struct node *node, struct node_link *link, const struct node_link *other,
                      uint64_t now_ms);
void node_circle_token(struct node *node, const struct node_link *link, struct str token, uint64_t now_ms);
void node_circle_tick(struct node *node, uint64_t now_ms);

// --- node.c
const char *node_target_host(const struct settings_target *target); // as it would announce itself
void node_forget(struct node *node, const struct peer *peer);       // tells the owner and the locks
void node_announce_by(struct node *node, uint64_t when_ms);         // no later than
// To every link that is up but `except`, and is not quiet; of a peer, or our own (NULL).
void node_tell_announce(struct node *node, uint32_t except, const struct peer *peer);
void node_write_announce(struct node *node, const struct node_link *link,
                         const struct peer *peer); // for `link`, into node->line
// How a try to reach a parent is logged that failed for this reason: as usual, or in LOG_DEBUG when it was told lately.
enum log_level node_away(struct node *node, enum log_level usual, const char *why, const char *whose,
                         uint64_t now_ms);
uint64_t node_silence_ms(const struct node *node); // how long a link that announces may be silent
