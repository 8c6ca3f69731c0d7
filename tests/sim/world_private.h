// The steps of the simulation itself, which only a few stories need.
#pragma once

#include "world.h"

extern const struct node_ops world_ops;
void world_transmit(struct world *world, uint32_t link, struct str line); // link: the sender's name for it
void world_hold(struct world *world, uint32_t link, bool held);
void world_close(struct world *world, uint32_t link); // after what was sent before
void world_plan_dial(struct server *server, const char *host);
void world_plan_settle(struct server *server, struct lock *lock);
void world_settle(struct server *server, struct lock *lock);
void world_server_fini(struct server *server);
void world_fini(struct world *world);
void world_turn(struct server *server);  // after anything was done with it: plans its next tick
void world_flush(struct server *server); // what is new in its reel goes out on its links
void world_open_reel(struct server *server);
void world_link_gone(struct server *server, uint32_t link);
