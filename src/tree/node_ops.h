// What a node does to the world (node.h). `context` is the owner's.
#pragma once

#include "tree/locks.h"
#include "tree/peers.h"
#include "tree/settings.h"
#include "tree/watermarks.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

struct node_ops {
    // Append one line (with its newline) to the link's lane.
    void (*send)(void *context, uint32_t link, struct str line);
    // Hold back (true) or let go (false) all that is to be sent on the link. A new link is not held.
    void (*hold)(void *context, uint32_t link, bool held);
    // The link is up: it hears the reel from here on. herald: frames carry origin and sequence.
    void (*up)(void *context, uint32_t link, bool herald);
    // The link hears nothing of the reel, until `resume`: then what `theirs`, which lives as long as the link, does not have.
    void (*wait)(void *context, uint32_t link);
    void (*resume)(void *context, uint32_t link, const struct watermarks_list *theirs);
    // Close the link once what is queued has gone out. No callback follows; the node has forgotten it.
    void (*cut)(void *context, uint32_t link, const char *why);
    // Connect; the answer is node_linked_out or node_dial_failed.
    void (*dial)(void *context, const struct settings_target *target);
    // Stamp and append. origin: node_origin() knows its name; NODE_OURS: ours to number. False: the reel is
    // busy, nothing happened.
    bool (*publish)(void *context, const struct message *message, struct str user, uint32_t link,
                    uint32_t origin, uint64_t sequence);
    uint64_t (*number)(void *context); // the last one given to what is ours
    // The numbers of `origin` in (after, until] are lost: to be told at this place of the reel. quietly: we may have heard them
    // without their names.
    void (*lose)(void *context, uint32_t link, uint32_t origin, uint64_t after, uint64_t until, bool quietly);
    void (*open)(void *context);     // clients may come in; called once
    uint64_t (*load)(void *context); // clients that count
    // What other servers have to do with balancing.
    void (*server_heard)(void *context, const struct peer *peer, uint64_t now_ms);
    void (*server_gone)(void *context, const struct peer *peer);
    void (*hinted)(void *context, struct str id, uint32_t count, bool us, uint64_t now_ms);
    // Whom we sent away in this round, and in those before it, is expected where it goes, or has waited long enough.
    void (*told)(void *context, uint64_t round);
    // Accounts.
    bool (*is_account)(void *context, const char *fold);
    void (*decided)(void *context, struct lock *lock, enum lock_outcome outcome); // locks_ops.decided
    bool (*reserve)(void *context, struct lock *lock);                            // the same; NULL: never
    void (*release)(void *context, struct lock *lock, bool used);                 // the same
};
