// Keeps access ended that has ended since a backup was taken.
//
// A restore reads every *earlier* database of the data directory: the one that it replaces, and those in the folders of
// reset.h. All of them count, because the previous restore may have used an older backup. Rules:
//
//  1. The change log only names the objects to look at. The object's last state in that database decides. The log
//     has no values, so a deleted room or member gets the restrictions that a logged change may have set.
//  2. The newest database that names an object decides, so access that an admin has given back stays.
//  3. The replay only takes access away. It never copies a credential or a subject, which may be an intruder's. The one
//     exception is a later confirmation of a subject that the backup has, because its user would otherwise lapse early.
//  4. It deletes no message, room, group, application or account, except for an erased user.
//  5. A database with another history changes nothing.
//
// The merge of a cluster cannot do this job, because it would repeat the deletions that the admin wants to undo.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct store;

// Each text in the two lists ends with a NUL. The texts contain users' names, which are not escaped.
struct replay_report {
    // Two texts for each end of access: what has ended, and the arguments of the herald command that undoes it, or an
    // empty text. The commands work in this order.
    struct buf ended;
    uint64_t count;
    uint64_t confirmations; // the accounts that have got a later confirmation
    bool has_earlier;      // Some database continues the backup's history, and so knows what has ended since.
    struct buf unreadable; // why a database, which the text names, was not replayed in full
};
void replay_report_fini(struct replay_report *report);

struct replay_request {
    const char *directory; // the data directory
    const char *scratch; // a folder that the call may create, in order to migrate a copy of an older database
    int64_t backup_ms;   // when the backup was taken
    bool only_lists;     // Fill in the report, but change nothing.
};
// Call it outside a transaction, and before the restored database gets its new epoch. An earlier database is never
// changed, and one that cannot be read is only reported. Returns 0 or -1.
int replay_ended_access(struct store *restored, const struct replay_request *request,
                        struct replay_report *report, struct err *err);
