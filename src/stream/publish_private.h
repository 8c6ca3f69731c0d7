// Shared by publish.c and rooms/room_publish.c.
#pragma once

#include "stream/clients/shard.h"
#include "stream/publish.h"

// Reports the result of a request that was decided at once. Returns PUBLISH_WAIT instead while the connection
// has outstanding requests. `result` needs only the fields that do not come from the request.
enum publish_progress publish_report(const struct sender *sender, const struct message *request,
                                     struct publish_result result);
// Like publish_report, for a result that has only a status.
enum publish_progress publish_finish(const struct sender *sender, const struct message *request,
                                     enum publish_status status);
// Returns the value for publish_result.number, and counts the request.
uint64_t publisher_count(struct publisher *publisher, enum command command);
// Charges `bytes` for each of at most `recipients` to the sender's publish_limit.
void publish_charge(const struct shard *shard, const struct sender *sender, size_t bytes,
                    uint64_t recipients);

// Takes a ROOM_MESSAGE, ACTIVITY_EDIT or ROOM_READ, or the ACTIVITY_DELETE of a room message.
enum publish_progress room_publish(struct shard *shard, const struct sender *sender,
                                   const struct message *request);
// Finds the sender's membership of a group in the worker's cache, which it first brings up to date. Returns 1
// if the sender is a member, 0 if not, and -1 on error.
int room_find_seat(struct shard *shard, const struct sender *sender, struct str group,
                   const struct seat **seat);

// Returns the short form of an account that the ring buffer stores with each public message.
uint64_t publish_author_of(const struct uuid *account);
// Deletes a public message and appends the notice, within a pass over the ring buffer. Returns 1, or 0 if the ring buffer
// is busy, or -1 if out of memory.
int publish_deletion(struct shard *shard, const struct sender *sender, const struct message_run *name,
                     const struct reel_frame *frame);
