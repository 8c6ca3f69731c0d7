// Tells whether the storage thread (propose.h) can write, and drains it. Any thread may call these functions.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct proposer;

// Returns what prevents writes, such as a full disk, or an empty text. An error of etcd appears only after at least a
// second. On an idle node, only member_say_trouble reports that etcd does not respond.
void proposer_trouble(struct proposer *proposer, char *text, size_t capacity);
// Returns true if this server's own database prevents writes, whatever the state of etcd.
bool proposer_is_failing(struct proposer *proposer);
// Returns how long the storage thread has spent on its current work, or 0 if it is idle.
uint64_t proposer_busy_ms(struct proposer *proposer);
// Fails every new proposal at once with ERR_BUSY and the sentence `why`, which must be static. NULL accepts proposals
// again. Returns true if all proposals have been answered.
bool proposer_drain(struct proposer *proposer, const char *why);
