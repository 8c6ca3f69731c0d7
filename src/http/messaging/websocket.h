// A WebSocket's part of who follows (follow.h): it hears as others do, and says something, too. After all but websocket_free the
// connection may be a closing one, and the WebSocket gone.
#pragma once

#include "http/messaging/follow.h"

struct websocket;

void websocket_talk(struct conn *conn, struct str *input); // conn_ops.talk
void websocket_part(struct conn *conn);                    // conn_ops.part
void websocket_retry(struct conn *conn);                   // conn->rests: perhaps no longer
void websocket_heartbeat(struct conn *conn); // Sends a message that a page can see, unlike a ping.
// Pings a silent peer, and closes the connection if the peer does not answer. Returns true if it sent something.
bool websocket_tick(struct conn *conn);
// Closes the connection of a client that has lost access. `reason` is a static string of at most 123 bytes.
void websocket_dismiss(struct conn *conn, const char *reason);
void websocket_free(struct websocket *socket); // NULL is fine
