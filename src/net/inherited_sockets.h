// Listening sockets that were open before we began, by whoever started us: they outlive a restart, and may have ports that
// only root can take. listener_open takes the one whose address it is to listen on.
#pragma once

#include "base/address.h"

// They are `count` descriptors from `first` on. Before any listener is opened.
void inherited_sockets_over(int first, int count);
int inherited_sockets_take(const struct address *address); // a descriptor, from now on the caller's; -1: none
void inherited_sockets_forget(void);                       // closes those that nobody took, and warns of them
