// Compares the entries of a site file with the database, and collects the writes that `herald apply` needs.
//
//   entry ──► checked against the database and the earlier entries ──► steps, each with one line of the report
//
// Nothing here writes. The control socket (internal/control_apply.c) proposes the steps only after all entries have
// passed, so a plan with a mistake changes nothing, and a dry run reports the same steps as a real one. A plan lives only as long as
// its connection. A change in place requires the version that was read, so that its report has the right former values.
#pragma once

#include "http/apps/app_admin.h"

#define SITE_WRITES_MAX 100000 // Each takes about 200 bytes until it is proposed.

// A step has one write, or two if it replaces an object.
struct site_write {
    struct buf encoded; // the change
    bool ends_step;
    struct secret_digest
        ended_secret;  // the secret of the object that the change deletes or replaces, or zeros
    bool keeps_secret; // The plan gives `ended_secret` to an object, so it is not revoked.
    bool
        has_password; // The new account needs the hash of `password`, which is a digest under `password_key`.
    struct secret_key password_key;
    struct secret_digest password;
    struct site_write *prev, *next;
};

struct http_server;
struct site_plan;

// All entries are compared with the database as it is now, which the plan holds until its first write is taken. It
// borrows `server`, and only the main thread may use it. Returns NULL and sets `err` on failure.
struct site_plan *site_plan_open(const struct http_server *server, bool allow_self_registered,
                                 struct err *err);
void site_plan_close(struct site_plan *plan); // accepts NULL

// Plans one entry, {"kind":KIND,"name":NAME,"line":N,"body":{...},"absent":BOOL,"posts":BOOL}, which `parser` holds.
// site_plan.c lists the kinds. The client has made sure that no object has two entries. The function writes
// these fields into the current JSON object, or returns false and fills `refusal`:
//
//   "steps":[{"action":"changed","was":{"name":"Ida R.","secret":null}},{"action":"added","member":"ida"}],
//   "warning":"..."
//
// `was` has the former value of each changed field, or null if that value is confidential. `warning` has a line
// for each warning. A refusal of the gate may not fit into `refusal`, so its whole text is also appended to `explanation`.
bool site_plan_add(struct site_plan *plan, struct parser *parser, const struct value *entry,
                   struct json_writer *json, struct app_refusal *refusal, struct buf *explanation);

// Removes the first write from the plan. Returns NULL if there is none, or if any entry was refused.
struct site_write *site_plan_take(struct site_plan *plan);
void site_write_free(struct site_write *write); // accepts NULL
