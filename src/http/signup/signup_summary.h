// Tells the admins who have a verified address how many sign-up requests are waiting, by e-mail.
//
// 1. A summary is due when a request is waiting that no summary has counted, and the last summary is an hour old.
// 2. The hour starts when a summary is queued, and again when the mail server accepts it. Only then do its requests
//    count as reported, so a summary that was lost or rejected is repeated an hour later.
// 3. The file DATA/signup_summary keeps that state across a restart or restore. Cluster nodes also report the state to
//    each other, and adopt the latest.
// 4. A cluster sends only with quorum. All nodes prefer a sender whose mail works, and then the lowest node number.
//
// One thread calls all of these functions, and may block on the disk.
#pragma once

#include "cluster/members/member.h"
#include "notify/mailer.h"

struct signup_summary;
// Returns NULL when out of memory.
struct signup_summary *signup_summary_open(struct mailer *mailer, struct store *store, const char *directory);
// Call this about once a second. `home` is the address of the web UI or empty, and `view` is NULL on a single server.
// Returns what the node must report to the others.
struct roster_summary signup_summary_run(struct signup_summary *summary, const char *home,
                                         enum roster_mailer mailer, const struct member_view *view);
// Call it after mailer_stop, because queued e-mails refer to the object. Accepts NULL.
void signup_summary_close(struct signup_summary *summary);
