// The WebSocket-specific part of a subscriber (follow.h). It receives messages like an SSE subscriber and can
// also publish. Every function except websocket_free may start closing the connection and free the WebSocket.
#pragma once

#include "http/messaging/follow.h"

struct websocket;

// Processes received bytes (conn_ops.talk).
void websocket_talk(struct conn *conn, struct str *input);
// Closes the connection because the server is stopping (conn_ops.part).
void websocket_part(struct conn *conn);
// Closes the connection because this node has no quorum. The code 1011 says that messages are still pending.
void websocket_close_stranded(struct conn *conn);
// Closes the connection because its input has lost its memory (conn_ops.evict).
void websocket_evict(struct conn *conn);
size_t websocket_unfinished_size(const struct conn *conn); // conn_ops.unfinished
// Retries publishing the client's messages that were delayed (conn->rests).
void websocket_retry(struct conn *conn);
void websocket_heartbeat(struct conn *conn); // Sends a keepalive that scripts can see, unlike a ping.
// Pings a silent peer, and closes the connection if the peer does not answer. Returns true if it sent something.
bool websocket_tick(struct conn *conn);
// Closes the connection of a client that has lost access. `reason` is a static string of at most 123 bytes.
void websocket_dismiss(struct conn *conn, const char *reason);
void websocket_free(struct websocket *socket); // Accepts NULL.
