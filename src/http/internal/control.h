// The control socket: DATA/control.sock, for who may be this server's administrator because they already are:
// the same user, or root. One line of JSON asks, one answers. On the core thread.
#pragma once

#include "cluster/log/propose.h"
#include "store/store.h"

struct control;
struct http_server;
struct control *control_open(const struct http_server *server, struct err *err);
void control_shut(struct control *control);  // takes no more questions; those asked are answered
void control_close(struct control *control); // after the proposer has answered; NULL is fine
