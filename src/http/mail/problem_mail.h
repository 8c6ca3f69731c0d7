// Tells the admins who have a verified address about new problems, by e-mail.
//
// 1. A problem must last a few seconds, and problems that appear together share one e-mail.
// 2. A problem is mailed once (problem_memory.h). It counts as mailed when the mail server has accepted one copy.
// 3. An e-mail that still waits is withdrawn and replaced when its problems change.
// 4. In a cluster, each node reports its problems, whether it can send mail, and what has been mailed. All nodes derive
//    the same sender for a problem from these reports. They prefer a node whose mail works, then a node that has the
//    problem and so knows its remedy, and then the lowest node number.
// 5. While no admin has a verified address, the notice `recipients` says so, before an e-mail is missed.
//
// One thread calls all of these functions, and may block on the disk.
#pragma once

#include "cluster/members/member.h"
#include "notify/mailer.h"

struct problem_sender { // the options `name` and `address`
    char name[256], address[ROSTER_URL];
};

struct problem_mail;
// Returns NULL when out of memory.
struct problem_mail *problem_mail_open(struct mailer *mailer, struct store *store, const char *directory);
// Call this about once a second. `view` is NULL on a single server. Returns what the node must report to the others.
struct roster_mail problem_mail_run(struct problem_mail *mail, const struct problem_sender *sender,
                                    const struct member_view *view);
// E-mails that are still queued remain valid. Accepts NULL.
void problem_mail_close(struct problem_mail *mail);
