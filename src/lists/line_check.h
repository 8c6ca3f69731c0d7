// The checks that one line of an import must pass. `herald import`, its dry run, POST /v1/import and its preview all use
// them, so that they refuse the same lines, and refuse them before anything is created.
#pragma once

#include "base/text.h"
#include "base/uuid.h"
#include "lists/list.h"

enum importer { IMPORTER_ANONYMOUS, IMPORTER_TOKEN, IMPORTER_ADMIN };

struct line_options {
    enum importer importer;
    bool update;          // Set the names, the e-mail address, the status and the groups from the file.
    bool replace_groups;  // Users also leave the groups that the file does not mention.
    bool disable_missing; // The file replaces the list of users, so it is no move from another server.
    bool lacks_provider;  // The server has no upstream provider.
    struct str issuer;    // that of the server's provider; borrowed, and empty if it is unknown
};

// Checks the login, name, e-mail address, subject and group names. Only admins import groups, so the groups of an
// anonymous import are not checked. Returns -1 with the cause in `err`.
int line_check(const struct list_record *record, const struct line_options *options, struct err *err);
#define LINE_ADMIN_EXPIRY                                                                                    \
    "an admin's account cannot expire; remove the date from this line, or remove the admin role first"
#define LINE_GUEST_ROLE                                                                                      \
    "a guest cannot be an admin or a bot; correct the line, or remove the admin role first"
#define LINE_SUBJECT_ROLE                                                                                    \
    "an admin or a bot cannot sign in through the provider; empty this line's provider_subject, or remove "  \
    "the admin role first"

// Returns true, with the parsed name, if a room may have this group's name. Only the server can tell whether one has.
bool line_group_may_be_taken(struct str group, struct login *name);

bool line_uuid(const struct list_record *record, struct uuid *uuid); // Returns false if it has no valid UUID.

#define LINE_NEW_LOGIN_REMEDY                                                                                \
    "if a user only has a new login, run herald user modify OLD --login NEW; do that before an import "      \
    "creates a second account"

// Returns true if the line comes from another directory or sign-in provider, and applications will get its login in
// another spelling, which is then in `login->fold` unless `login` is NULL.
bool line_changes_username(const struct list *reader, const struct list_record *record, struct login *login);
#define LINE_USERNAME_REMEDY "rename such users in applications that compare usernames exactly"

bool line_is_admin(const struct list_record *record); // the line asks for an admin account
bool line_is_bot(const struct list_record *record);
bool line_has_hash(const struct list_record *record);
bool line_is_moved(const struct list_record *record); // The account comes from another server.
// Removes "email_verified" from the request body. The record's other fields still describe the line. Returns true if the
// body had that field.
bool line_drop_verification(struct list_record *record);

#define LINE_CONFIRMS_PASSWORD ",clear_password=password"
#define LINE_GUEST_COLUMN      ",guest=guest"
#define LINE_SUBJECT_COLUMN    ",provider_subject=provider_subject"
#define LINE_COLUMNS_SIZE      272
// Writes the value of --columns with which another import reads every field of the record's body. It discards the
// parser's values.
void line_columns(const struct list_record *record, struct parser *parser, char out[LINE_COLUMNS_SIZE]);

// `herald import` creates each account with an Idempotency-Key of this prefix and 64 hexadecimal digits.
#define LINE_KEY_PREFIX "import-"
#define LINE_KEY_DIGITS 64

// Part of the refusal with which a preview reports that another account has verified an address. `herald import` looks
// for this text.
#define LINE_ADDRESS_HELD "has this verified e-mail address"
