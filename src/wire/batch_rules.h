// The feature levels of replicated changes, and the flags with which a change selects the rules of a level. Whatever
// writes to a database sets these flags before store_apply. cluster/log/order_batch.h has the highest level.
#pragma once

#include "wire/change.h"

// The feature level that a node needs in order to apply a change:
//   1  the original changes
//   2  rehashed passwords, name reservations and moved accounts
//   3  epochs that start inside the log
//   4  groups, sessions and everything else for which change_is_later is true
//   5  changes with the `strict` flag
//   6  stored room messages and single sign-on
//   7  changes with the `revised` flag, and admin tokens with scopes
//   8  the creator of a new account, and the setting herald.private
//   9  expired messages are hidden, and batches of their own remove rows (order_ticks.h). Every batch has this
//      level once all nodes support it.
//  10  applications with forward authentication, claim rules and the other extended settings; user attributes;
//      short app passwords;
//      password hashes for which imported_hash_is_recent is true
//  11  user rooms, topics, notification levels, blocks, reactions, pins, typing, bots, webhooks and Web Push
//  12  files, messages that have files, avatars and the logo
//  13  session lifetimes that follow the settings, and extensions of sessions
//  14  protected sites that admit app passwords, and app passwords for one application
//  15  the `revised` flag on the deletion of an account, and cursors with postponed updates
//  16  moderation in which admins prevail, and the erasure of a user
//  17  sign-up links
//  18  Unix accounts and groups, applications for Linux logins, and SSH keys
//  19  sign-up requests expire by elapsed time. Every batch has this level once all nodes support it.
//  20  the extension of a change, and the history and last activity of accounts
//  21  back-channel logout, the expiry of accounts and admin tokens, and the erasure of conversations
//  22  the default notification level of a room, and e-mails about missed messages and sign-ups
//  23  replies in threads
//  24  ended sessions and grants that are remembered for a merge, and the fitness of nodes in elections
//  25  a logout for every end of access, and sign-ins that share a history entry across days. Every batch has this
//      level once all nodes support it.
//  26  followed threads, and replies in a room's timeline. Every batch has this level once all nodes support it.
//  27  applications that are limited to rooms, the default notification level `none`, and temporary rooms
//  28  the record of deleted accounts, and of former logins while no application exists
//  29  unread marks, saved messages and statuses
#define BATCH_STRICT         5
#define BATCH_MESSAGES       6
#define BATCH_REVISED        7
#define BATCH_PRIVACY        8
#define BATCH_REMOVALS       9
#define BATCH_INTEGRATIONS   10
#define BATCH_COLLABORATION  11
#define BATCH_FILES          12
#define BATCH_LIFETIMES      13
#define BATCH_SITE_PASSWORDS 14
#define BATCH_FEWER_UPDATES  15
#define BATCH_MODERATION     16
#define BATCH_JOINING        17
#define BATCH_UNIX           18
#define BATCH_SIGNUP_AGEING  19
#define BATCH_HISTORY        20
#define BATCH_LEAVERS        21
#define BATCH_NOTIFICATIONS  22
#define BATCH_THREADS        23
#define BATCH_SESSION_ENDS   24
#define BATCH_FITNESS        24
#define BATCH_ENDED_ACCESS   25
#define BATCH_FOLLOWING      26
#define BATCH_PROGRAM_ROOMS  27
#define BATCH_FORMER_LOGINS  28
#define BATCH_HABITS         29

uint8_t batch_revised_level(enum change_kind kind); // the level from which this kind can have `revised`
// Returns the value of moderation.enforced for a change that is proposed while every node has `level`.
bool batch_enforces_moderation(const struct change *change, uint8_t level);
// Sets the flags that select the newest rules that every node knows at `level`. While an older node is present, the
// change keeps its earlier encoding and effect on every node.
void batch_choose_rules(struct change *change, uint8_t level);
// Sets the flags that the storage thread decides for each attempt, because a starting node queues changes before it
// knows any level.
void batch_choose_latest_rules(struct change *change, uint8_t level, bool in_cluster);
