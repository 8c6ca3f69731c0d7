// What the files that plan the entries of a site file share. See site_plan.h.
//
// Unless stated otherwise, a function that returns a bool returns false after it has filled the entry's refusal.
#pragma once

#include "http/directory/planned.h"
#include "http/site_file/site_plan.h"
#include "lists/line_forecast.h"
#include "store/messages/group_rooms.h"

struct site_rooms {
    struct group group;                 // Its `members` and the list `current` include the planned writes.
    struct group_rooms current, wanted; // Both are empty if the entry has no list.
    unsigned earlier_writes;            // the plan's `write_count` before the group's entry
};

struct site_plan {
    const struct http_server *server;
    struct store *store; // NULL once the writing has begun
    bool allow_self_registered, refused;
    struct site_write *writes;
    unsigned write_count;
    struct site_mark *marks;

    // These fields describe the database after the writes so far.
    struct planned planned;
    struct line_forecast forecast;
    struct site_rooms rooms; // of the group in the latest entry
    int admins;              // enabled admins who have a password
    int apps, webhooks;
    uint64_t history_age_ms; // UINT64_MAX if there is no limit
};

struct site_entry {
    struct site_plan *plan;
    struct parser *parser; // holds the body
    struct str name;
    uint64_t line; // in the file
    const struct value *body;
    bool absent;        // The object is to be deleted.
    bool only_disables; // The entry comes without its keys.
    bool posts;         // A webhook names this user.
    struct app_refusal *refusal;
    struct buf *explanation; // See site_plan_add.
    struct err err;          // for lookups in the database
    struct json_writer *steps;
    struct buf was;      // the fields of `was` in the next step
    struct buf warnings; // Each ends with a newline.
};

typedef bool site_planner(struct site_entry *entry);
site_planner site_plan_setting;                                          // plan_settings.c
site_planner site_plan_user, site_plan_leaver;                           // plan_users.c
site_planner site_plan_group, site_plan_member, site_plan_other_members; // plan_groups.c
site_planner site_plan_group_rooms;                                      // plan_group_rooms.c
site_planner site_plan_app;                                              // plan_apps.c
site_planner site_plan_webhook;                                          // plan_webhooks.c
site_planner site_plan_token;                                            // plan_tokens.c

// --- refusals: these always return false -------------------------------------------------------------------

// `field` is "" if the cause is the entry as a whole.
#define SITE_REFUSE(entry, field, ...) app_refuse((entry)->refusal, PROBLEM_FIELD, field, __VA_ARGS__)
// The format takes the result of loss_text. The command that sets the limit follows.
#define SITE_LOWERS_LIMIT "a file cannot lower this limit, which now deletes %s; if you mean it, first run: "
bool site_refuse_storage(struct site_entry *entry); // The cause is in entry->err.
bool site_refuse_memory(struct site_entry *entry);

// --- steps -------------------------------------------------------------------------------------------------

// Adds a write to the current step. The control socket gives the change its time and permission.
bool site_add_write(struct site_entry *entry, struct change *change);
// Adds the last write of a step, and reports the step. `member` is a login, or NULL.
bool site_add_step(struct site_entry *entry, struct change *change, const char *action, const char *member);
// These note a changed field for the next step. A NULL text hides the former value.
void site_note_text(struct site_entry *entry, const char *field, const char *was);
void site_note_bool(struct site_entry *entry, const char *field, bool was);
void site_note_json(struct site_entry *entry, const char *field, struct str was);
static inline bool site_has_notes(const struct site_entry *entry) {
    return entry->was.len > 0;
}

void site_warn(struct site_entry *entry, const char *warning);

// --- what earlier entries have done ------------------------------------------------------------------------

// A plan has named sets of values, such as the secrets that its entries use.
bool site_mark(struct site_entry *entry, const char *set, struct str value);
bool site_is_marked(const struct site_entry *entry, const char *set, struct str value); // never refuses
// Marks the value, or refuses it with `detail` if an earlier entry has marked it.
bool site_mark_once(struct site_entry *entry, const char *set, struct str value, const char *field,
                    const char *detail);
#define SITE_BYTES(object) ((struct str){(const char *)&(object), sizeof(object)})

// --- site_gate.c: the accounts before and after the run -----------------------------------------------------

// Call it for a user's entry before the other functions.
bool site_gate_note_keys(struct site_entry *entry, const struct uuid *account);
// Returns true if the entry could be about another person than the account's owner. It never refuses.
bool site_gate_doubts_owner(const struct site_entry *entry, const struct account *before,
                            const struct account *after);
// Judges a user's entry, which `change` carries out. `before` is all zeros for a new account.
bool site_gate_user(struct site_entry *entry, const struct account *before, const struct account *after,
                    const struct change *change);
// Judges a new group or application of an account from site_find_account, together with that user's entry.
bool site_gate_gain(struct site_entry *entry, const struct account *after);

static inline bool site_extends(const struct account *before, const struct account *after) {
    return before->expires_ms != 0 && (after->expires_ms == 0 || after->expires_ms > before->expires_ms);
}
// The set of the UUIDs of doubtful accounts, which the run only disables.
#define SITE_ONLY_DISABLED "only disabled"

// --- plan_group_rooms.c ------------------------------------------------------------------------------------

// Reads the field `rooms` of a group's entry into plan->rooms. It warns about the rooms that it skips.
bool site_read_rooms(struct site_entry *entry, const struct group *group);
// Call it before each step that adds a member to that group or removes one.
bool site_prepare_rooms(struct site_entry *entry, bool joins);

// --- values that several kinds of entry have ---------------------------------------------------------------

// Finds a planned or stored account (plan_users.c).
bool site_find_account(struct site_entry *entry, const char *field, struct account *account);
// Reads the field `expires`, and leaves *expires_ms if there is none.
bool site_read_expiry(struct site_entry *entry, int64_t *expires_ms);
// Reads the field `secret` of a token or an incoming webhook.
bool site_read_secret(struct site_entry *entry, struct secret_digest *digest);
// Call it with each secret that a token, an incoming webhook or an application is to get. It refuses a revoked one.
bool site_take_secret(struct site_entry *entry, const char *field, const struct secret_digest *secret);
// Notes that the last write ends this secret. The write revokes it, unless any entry of the plan takes it. Returns true.
bool site_end_secret(struct site_entry *entry, const struct secret_digest *secret);
