// cluster transfer NAME: that member coordinates from now on.
//
//  1. Only a member that is there, and has caught up, gets the role.
//  2. By `stable`, which lets whoever coordinates go on, the role is given by a chain of that member alone; then the setting is as
//     it was.
//  3. In a chain it is the first one from now on; the others keep their order.
//  4. By any other rule, members coordinate for what they are: that is refused, and nothing is changed.
#pragma once

#include "base/buf.h"
#include "cli/say.h"

struct api;
enum exits transfer_run(struct api *api);

int transfer_chain(struct str rule, const char *name, struct buf *chain); // rule 3; -1: memory is out
