// What the roll holds, as it is written in JSON (call_answer.c): one way for answers, events and the control socket.
// All return -1 when memory is out.
#pragma once

#include "store/directory.h"

// What is told of an account besides what its readers see.
struct identity_more {
    bool address;                        // where it was made from; else that is left empty
    bool own;                            // what only they and admins are told: e-mail, disabled, admin
    const struct credential *credential; // what is kept of the password; NULL: nothing
    struct str groups;                   // their names, as a JSON array; empty: nothing
};
int identity_write(struct buf *out, const struct account *account, const struct identity_more *more);
int group_write(struct buf *out, const struct group *group);
int setting_write(struct buf *out, const struct setting *setting); // without its value
// As the change log has it. `own`: for admins and for whose it is, who are told more.
int change_write(struct buf *out, uint64_t epoch, const struct logged *logged, bool own);
int time_write(struct buf *out, const char *name, int64_t wall_ms); // ,"name":"2026-..."
