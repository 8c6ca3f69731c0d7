// The replicated changes behind Unix accounts and groups, and the rules for their values. The change feed
// omits their events.
//
// `member` is the UUID of the owner, which is an account or a group. `value` comes from unix_fields_encode, except that
// UNIX_DELETE has none. All kinds are FORBIDDEN unless `person` or `machine` is set.
//
//   UNIX_ADD     Number 0 asks for the next free number. ABSENT: there is no such owner. FULL: no number is left.
//                TAKEN: the owner has an entry, or a value is in use, or it is reserved and was not `chosen`.
//   UNIX_MODIFY  Sets the `chosen` fields. ABSENT, TAKEN.
//   UNIX_DELETE  Ends the entry. Its values stay reserved for the owner. ABSENT.
//   UNIX_RETIRE  Only reserves the values for the owner, who need not exist. A merge proposes it.
//
// In the result, account.login is the owner's login or name, account.name the Unix name, and unix_number the number.
// After TAKEN, unix_field is the API's name of the refused field, or NULL if the owner has an entry.
#pragma once

#include "wire/coder.h"

#define UNIX_NAME_MAX     32
#define UNIX_PATH_MAX     255
#define UNIX_NUMBER_FIRST 20000u // Automatic numbers stay below 65536, so that containers can map them.
#define UNIX_NUMBER_LAST  59999u
#define UNIX_GROUP_PREFIX "herald-"

enum { UNIX_NAME = 1, UNIX_NUMBER = 2, UNIX_HOME = 4, UNIX_SHELL = 8, UNIX_FIELDS_ALL = 15 };

struct unix_fields {
    bool is_group;
    unsigned chosen; // The admin has given these fields (UNIX_NAME, ...). The others are defaults.
    uint32_t number;
    char name[UNIX_NAME_MAX + 1];
    char home[UNIX_PATH_MAX + 1], shell[UNIX_PATH_MAX + 1]; // Both are empty for a group.
};

// These check a new value. They return NULL if it is acceptable, and otherwise a static text with the cause.
const char *unix_name_problem(struct str name, bool is_group);
const char *unix_path_problem(struct str path);
const char *unix_number_problem(struct str text, uint32_t *number);

int unix_fields_encode(const struct unix_fields *fields, struct buf *out); // Returns -1 if out of memory.
bool unix_fields_decode(struct str value, struct unix_fields *fields);

struct change;
// For change.c: encodes or decodes the fields of the four kinds.
void unix_change_code(struct coder *coder, struct change *change);
