// Writes database records as JSON, in one format for responses, events and the control socket. The functions
// are implemented in call_answer.c and directory/, and return -1 when out of memory.
#pragma once

#include "store/directory/directory.h"

// Selects the restricted fields that are written in addition to the public fields of an account.
struct identity_more {
    bool address;      // whether to fill in created_from, which is otherwise empty
    bool own;          // whether to include e-mail, disabled and admin (for the user and admins)
    bool has_password; // whether to include the field has_password
    const struct credential *credential; // the password hash to include, or NULL
    struct str groups;                   // a JSON array of group names to include, or empty
};
int identity_write(struct buf *out, const struct account *account, const struct identity_more *more);
int group_write(struct buf *out, const struct group *group);
struct json_writer;
// Writes the fields `history`, `past` and `max_age`.
void room_options_write(struct json_writer *json, const struct room_options *options);
int setting_write(struct buf *out, const struct setting *setting); // Omits the setting's value.
// Writes one event of the change feed. `own` adds the details that only admins and the affected user may see.
int change_write(struct buf *out, uint64_t epoch, const struct logged *logged, bool own);
int time_write(struct buf *out, const char *name, int64_t wall_ms); // Appends ,"name":"2026-..."
