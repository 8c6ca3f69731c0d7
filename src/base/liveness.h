// Tells a dead TCP peer from a slow one.
//
// TCP_USER_TIMEOUT cannot do that: it also disconnects a peer whose program is merely slow to read, and it
// overrides the keep-alive probe count. So keep-alive covers idle connections, and liveness_gone covers
// connections with unacknowledged data.
#pragma once

#include <stdbool.h>

#define LIVENESS_GONE_MS 50000 // a peer is dead if sent data stays unacknowledged this long
#define LIVENESS_LOOK_MS 15000 // suggested interval between calls of liveness_gone

// Enables TCP_NODELAY and keep-alive. An idle connection to a dead peer closes after `idle_s` plus one
// minute.
void liveness_tune(int fd, int idle_s);
// Returns whether the peer has acknowledged nothing for `gone_ms` despite repeated retries. A peer whose
// kernel still acknowledges counts as alive, even if its program does not read.
bool liveness_gone(int fd, unsigned gone_ms);
bool liveness_owes(int fd); // whether the socket has data that the peer has not acknowledged
