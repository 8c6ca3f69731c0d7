// The callbacks through which this server's federation logic (struct node, node.h) performs I/O and reaches
// the rest of the server. `context` belongs to the code that created the node.
#pragma once

#include "tree/locks.h"
#include "tree/peers.h"
#include "tree/settings.h"
#include "tree/watermarks.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

struct node_ops {
    // Appends one line, including its newline, to the link's send queue.
    void (*send)(void *context, uint32_t link, struct str line);
    // Pauses (true) or resumes (false) all output on the link. A new link is not paused.
    void (*hold)(void *context, uint32_t link, bool held);
    // Marks the link as up, so that it is sent new messages from the ring buffer. If `herald` is set, each
    // message carries the id of the server that published it and its sequence number.
    void (*up)(void *context, uint32_t link, bool herald);
    // `wait` stops sending messages on the link. `resume` restarts it with the messages that the peer lacks.
    // `theirs` lists what the peer has received, and stays valid as long as the link.
    void (*wait)(void *context, uint32_t link);
    void (*resume)(void *context, uint32_t link, const struct watermarks_list *theirs);
    // Closes the link once its queued output is sent. No callback follows, because the node has already
    // dropped the link.
    void (*cut)(void *context, uint32_t link, const char *why);
    // Starts connecting to another server. Report the result with node_linked_out or node_dial_failed.
    void (*dial)(void *context, const struct settings_target *target);
    // Stamps a message with its sender and appends it to the ring buffer. node_origin() maps `origin` to a
    // server id; with NODE_OURS, this server assigns the sequence number. Returns false, without any effect,
    // if the ring buffer is busy.
    bool (*publish)(void *context, const struct message *message, struct str user, uint32_t link,
                    uint32_t origin, uint64_t sequence);
    uint64_t (*number)(void *context); // Returns the last sequence number that this server assigned.
    // Records, at the current position of the ring buffer, that server `origin`'s messages with sequence
    // numbers in (after, until] were lost. `quietly` means that they may have arrived without their IDs.
    void (*lose)(void *context, uint32_t link, uint32_t origin, uint64_t after, uint64_t until, bool quietly);
    void (*open)(void *context);     // starts accepting clients; called once
    uint64_t (*load)(void *context); // returns the number of clients that count as load
    // Events about other servers, for load balancing.
    void (*server_heard)(void *context, const struct peer *peer, uint64_t now_ms);
    void (*server_gone)(void *context, const struct peer *peer);
    void (*hinted)(void *context, struct str id, uint32_t count, bool us, uint64_t now_ms);
    // Reports that the clients chosen for redirection in this round of load balancing, and in earlier rounds,
    // may leave: their target servers expect them, or the wait has timed out.
    void (*told)(void *context, uint64_t round);
    // Account lookups, and the locks that reserve a username on all linked servers during registration.
    bool (*is_account)(void *context, const char *fold);
    void (*decided)(void *context, struct lock *lock, enum lock_outcome outcome); // see locks_ops.decided
    bool (*reserve)(void *context, struct lock *lock);            // see locks_ops.reserve; may be NULL
    void (*release)(void *context, struct lock *lock, bool used); // see locks_ops.release
};
