// `herald cluster transfer NAME` makes that node the coordinator.
//
//  1. Only a node that is online and has caught up can become the coordinator.
//  2. The election rule `stable` keeps the current coordinator. The transfer therefore sets a chain (an
//     ordered list of preferred nodes) that contains only the named node, and then restores the setting.
//  3. Under a chain rule, the node moves to the front. The other nodes keep their order.
//  4. Any other rule chooses the coordinator automatically, so the transfer is refused and nothing changes.
#pragma once

#include "base/buf.h"
#include "cli/say.h"

struct api;
enum exits transfer_run(struct api *api);

// Builds a `chain` election rule, an ordered list of preferred coordinators, with `name` first (rule 3).
// Returns -1 if out of memory.
int transfer_chain(struct str rule, const char *name, struct buf *chain);
