// What is said of one person, whatever kind of file says it, on its way to a request's body.
#pragma once

#include "base/clock.h"
#include "lists/list.h"

struct texts {
    struct str of[COLUMN_COUNT];       // without a pointer: there is no such column
    bool literal[COLUMN_COUNT];        // there were quotes around it
    char times[2][CLOCK_RFC3339_SIZE]; // room for those that were written otherwise
    bool wraps;          // The texts are cells of a table, so a line break in a name becomes a space.
    bool login_is_email; // The login comes from the e-mail column.
    const struct column_candidate *suspect; // An unused column suggests that the user is blocked; or NULL.
};

const char *record_thing(enum column column); // as sentences call it
struct str record_trim(struct str text);      // without the white space around it

// One more column; of those that say who may not log in, any counts.
void record_add(struct texts *texts, enum column column, struct str text, bool literal);

void record_note(struct list_doubt *doubt, uint64_t line);
void record_clear(struct list_record *record);
int record_add_group(struct list_record *record, struct str name);     // unless it has it; -1: memory is out
int record_add_own_group(struct list_record *record, struct str name); // the same, letter for letter
// Likewise several: between semicolons or lines; where there are none, between bars; else between commas.
int record_add_groups(struct list_record *record, struct str text);
// Appends a name so that these read it as it is. One that they would cut or change is written as LDAP does: "cn=Sales\3B North".
int record_write_group(struct buf *out, struct str name);
enum list_result record_no_memory(struct err *err);

// Checks what is said, and writes the body. The texts are used no longer.
enum list_result record_take(struct list *reader, struct texts *texts, struct list_record *record,
                             struct err *err);

// object.c: what has names, as JSON and LDIF have it.
#define MEMBERS_MOST 256u
struct members {
    struct str names[MEMBERS_MOST], texts[MEMBERS_MOST];
    const struct value *values[MEMBERS_MOST]; // NULL: it is its text
    bool several[MEMBERS_MOST];               // it had more than this one
    size_t count;
};
int members_add(struct members *members, struct str name, const struct value *value, struct str text,
                struct err *err); // -1: there are too many

enum list_result record_take_members(struct list *reader, const struct members *members,
                                     struct list_record *record, struct err *err);
// Reads a JSON object as a user or a setting. Returns LIST_END for an object that describes something else.
enum list_result record_take_object(struct list *reader, struct str text, struct list_record *record,
                                    struct err *err);

// ldif.c: reads an entry; the texts are in the reader's `room`. 1: a person; 0: somebody or something else; -1: `err`.
int ldif_read(struct list *reader, struct str entry, struct members *members, struct list_record *record,
              struct err *err);
// Gives `reader` the members of the groups that `first` has read, with `gathers`.
void ldif_take_groups(struct list *reader, struct list *first);
size_t ldif_measure(struct str text); // of an entry with the blank line behind it; 0: it does not end here
