// The format-independent fields of one user, from which the request body is built.
#pragma once

#include "base/clock.h"
#include "lists/list.h"

struct texts {
    struct str of[COLUMN_COUNT];       // the pointer is NULL if the column is missing
    bool literal[COLUMN_COUNT];        // the value was quoted
    char times[2][CLOCK_RFC3339_SIZE]; // storage for normalized timestamps
    struct str issuer;                 // the provider_issuer, or empty
    enum candidate_kind expiry_kind;   // the kind of the column that gave the expiry date
    bool locked;                       // A password or hash column marks the account as locked.
    bool digest;                       // The clear-text password looks like a digest.
    bool drops_password;               // The row has a subject, so its password or hash is left out.
    bool lapsed;                       // The column "disabled" has LIST_LAPSED.
    bool drops_factor;                 // The row has a second factor, so its password or hash is left out.
    enum list_id dropped_id;
    bool invalid;         // The caller has already set the error that refuses the row.
    bool own;             // The row is a JSON line from `herald export`.
    bool exported;        // The row has a value for has_password, or for both uuid and created_at.
    bool has_full_name;   // The full name has its own column, and is not joined from its parts.
    bool drops_attribute; // The row has an invalid first or last name, which is left out.
    bool login_is_email;  // The login comes from the e-mail column.
    enum slack_role role;
    const struct column_candidate *suspect; // An unused column suggests that the user is blocked; or NULL.
};

const char *record_thing(enum column column); // returns the column's name for use in messages
struct str record_trim(struct str text);      // strips surrounding whitespace

// Adds a column's value. Of several status columns, any one can disable the user.
void record_add(struct texts *texts, enum column column, struct str text, bool literal);

void record_note(struct list_doubt *doubt, uint64_t line);
void record_clear(struct list_record *record);
// Counts work against the file's budget (LIST_WORK_FREE). If that is used up, it refuses the whole file with the cause
// and the remedy in `why`, and returns -1.
int record_charge(struct list *reader, size_t work, const char *why);
#define RECORD_MANY_GROUPS                                                                                   \
    "the file repeats too many group names for its size; remove duplicate users, or convert it to CSV"
// Adds a group to the user's record. record_take removes duplicates. Returns -1 if out of memory.
int record_add_group(struct list_record *record, struct str name);
// Like record_add_group, but uses the group name exactly as given.
int record_add_own_group(struct list_record *record, struct str name);
// Adds the groups listed in `text`. The separator is a semicolon or line break if the text has one, otherwise
// a vertical bar, otherwise a comma.
int record_add_groups(struct list_record *record, struct str text);
// Keeps the first of equal group names. Returns -1 and sets `err` if too many remain.
int record_drop_duplicate_groups(const struct list *reader, struct buf *groups, struct err *err);
// Appends a group name so that the functions above read it back unchanged. A name that they would split or
// change is written in LDAP form: "cn=Sales\3B North".
int record_write_group(struct buf *out, struct str name);
enum list_result record_no_memory(struct err *err);

// Validates the fields and writes the request body. `texts` is not needed afterwards.
enum list_result record_take(struct list *reader, struct texts *texts, struct list_record *record,
                             struct err *err);

// object.c: the named fields ("members") of a JSON object, an LDIF entry or a user in YAML.
#define MEMBERS_MOST 256u
struct members {
    struct str names[MEMBERS_MOST], texts[MEMBERS_MOST];
    const struct value *values[MEMBERS_MOST]; // NULL if the field has only a text
    bool several[MEMBERS_MOST];               // the field had more than one value
    size_t count;
};
int members_add(struct members *members, struct str name, const struct value *value, struct str text,
                struct err *err); // returns -1 if there are too many fields

// Maps the fields to reader->columns, unless their names are those of the previous record. record_take_members
// calls it. Returns -1 and sets `err` if the login or a chosen column is missing.
int record_find_members(struct list *reader, const struct members *members, struct err *err);
enum list_result record_take_members(struct list *reader, const struct members *members,
                                     struct list_record *record, struct err *err);
// Reads a JSON object as a user or a setting. Returns LIST_SKIPPED for an object that describes something else.
enum list_result record_take_object(struct list *reader, struct str text, struct list_record *record,
                                    struct err *err);

// ldif.c: reads an entry, whose texts are stored in reader->room. Returns 1 for a user, 0 for any other
// text, or -1 with `err` set.
int ldif_read(struct list *reader, struct str entry, struct members *members, struct list_record *record,
              struct err *err);
// Moves the group memberships that `first` collected in its scan to `reader`.
void ldif_take_groups(struct list *reader, struct list *first);
// Returns the length of an entry including its final blank line, or 0 if it is incomplete.
size_t ldif_measure(struct str text);
