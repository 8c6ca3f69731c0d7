// Writes accounts and the events of the change feed as JSON, in one format for the HTTP API, the control socket and
// outgoing webhooks. The functions append to `out`, and return -1 when out of memory.
#pragma once

#include "store/directory/directory.h"

struct last_active;

// Selects the restricted fields that are written in addition to the public fields of an account.
struct identity_more {
    bool own; // whether to include created_from, e-mail, disabled and admin (for the user and admins)
    bool has_password;                     // whether to include the field has_password
    const struct credential *credential;   // the password hash to include, or NULL
    struct str groups;                     // a JSON array of group names to include, or empty
    const struct last_active *last_active; // the last activity to include, or NULL
    const char *subject;                   // the subject at the provider to include, or NULL
    const char *issuer;                    // It is included with the subject.
    bool is_other_issuer;                  // The issuer is not the server's provider.
    int64_t lapses_ms;                     // It is included with the subject.
    int factors;                           // the FACTOR_... bits, which are included with the last activity
};
int identity_write(struct buf *out, const struct account *account, const struct identity_more *more);

// Writes one event of the change feed. `own` adds the details that only admins and the affected user may see.
int change_write(struct buf *out, uint64_t epoch, const struct logged *logged, bool own);
// The same without the braces, so that the caller can add fields.
int change_write_fields(struct buf *out, uint64_t epoch, const struct logged *logged, bool own);

int time_write(struct buf *out, const char *name, int64_t wall_ms); // Appends ,"name":"2026-..."
