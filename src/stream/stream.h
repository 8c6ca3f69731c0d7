// The activity stream as the daemon sees it: open, reload, drain, close. All on the core thread.
#pragma once

#include "auth/serving.h"
#include "net/loop.h"
#include "stream/settings.h"

struct stream;

// Listens, and lives on all workers, whose threads do not run yet. The settings are copied. On error NULL: nothing was left
// behind.
struct stream *stream_open(const struct serving *on, const struct stream_settings *settings, struct err *err);
// Where it listens: 0 is `listen`, then come those of listen_more. False: there are no more.
bool stream_address(const struct stream *stream, size_t index, struct address *address);
// Returns the address for a client on this machine, which is a loopback address if the server has one.
const struct address *stream_local_address(const struct stream *stream);
uint16_t stream_port(const struct stream *stream);  // of the first address; callable from any thread
const char *stream_id(const struct stream *stream); // its SERVER_ANNOUNCE id
// Returns whether the server holds any public message. Any thread may call it.
bool stream_has_public_messages(const struct stream *stream);

// In a cluster, whenever something may have changed: the members that live, with whom the stream's tree is formed. `visitor`
// is what this one shows to them, and outlives the stream.
struct cluster_peers;
struct tls_context;
void stream_meet(struct stream *stream, struct tls_context *visitor, const struct cluster_peers *cluster);

// As often: the name of the cluster and the other members, as clients are told of them.
struct member_view;
void stream_accompany(struct stream *stream, const char *cluster, const struct member_view *view);

// Delays the response to every LOGIN and REGISTER while `hold` is true. A refusal would end a session of libherald for good.
// It may be set to true only before the loop runs.
void stream_hold_logins(struct stream *stream, bool hold);

bool stream_hears(struct stream *stream, const char *id); // of that server: it is in our tree

// Whether that server is in our tree behind a link between cluster nodes. Only such links carry live-only room messages.
bool stream_reaches_member(struct stream *stream, const char *id);

// Takes over what can change while running: everything but listen, advertise, max_message, max_depth and the
// reel's (daemon/options.h says so to the user).
void stream_reload(struct stream *stream, const struct stream_settings *settings);

// Stops accepting, lets every client take what is pending (at most settings.drain_ms), closes all; then
// `drained` on the core thread. The loop must go on running until then.
//
//   door_shut ──► desk_stop, before: who waits there, also for other servers, is told that we are busy
//             ──► shard_drain: a client gets its answer, what is in the reel, and a REDIRECT if there is another server
//             ──► trunk_finish: goodbye, and the end of the links
void stream_drain(struct stream *stream, void (*drained)(void *context), void *context);
// When the workers' threads have ended: stops watching the proposer, which may be closed then; its answers, and those of the
// desk, are still heard. After drained, or at once; NULL is fine.
void stream_stop(struct stream *stream);
void stream_close(struct stream *stream); // stops it first; before the desk is closed; NULL is fine

// For the log line at the end.
struct stream_totals {
    uint64_t accepted;   // connections
    uint64_t activities; // appended to the reel
    uint64_t deliveries; // activities fully handed to a reader's socket
    uint64_t lapped;     // readers closed because they were too slow for the reel
    uint64_t refused;    // connections closed for a message that was wrong
};
void stream_totals(const struct stream *stream, struct stream_totals *totals);
