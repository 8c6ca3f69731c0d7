// Maps the headings of an import file, whether Herald's or another product's, to account fields.
//
//   "First Name [Required]" ──► firstname ──► COLUMN_FIRST
//
// Headings are compared ignoring case, whitespace, quotes and punctuation. Text in brackets may be the real
// heading, as in Microsoft's files, or a remark to ignore, as in Google's.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>

enum column {
    COLUMN_LOGIN,
    COLUMN_NAME,
    COLUMN_FIRST,
    COLUMN_LAST,
    COLUMN_PASSWORD,
    COLUMN_HASH,
    COLUMN_EMAIL,
    COLUMN_VERIFIED, // whether the e-mail address is verified
    COLUMN_DISABLED, // a file may have several of these, and any of them can disable the user
    COLUMN_ENABLED,
    COLUMN_DELETED,
    COLUMN_STATUS,  // a word such as "active" or "suspended"
    COLUMN_GROUPS,  // a file may have several of these
    COLUMN_EXPIRES, // not "expires", because that column may be about a membership or a card
    COLUMN_GUEST,
    COLUMN_SUBJECT, // connects the account to the upstream provider
    COLUMN_ADMIN, // used only in Herald's exports or with --columns, so that no admin is created by accident
    COLUMN_TITLE, // used under the same conditions, because only admins can set a job title
    COLUMN_BOT,   // used under the same conditions
    COLUMN_UUID,  // this and the following columns let an exported user be recreated exactly
    COLUMN_CREATED,
    COLUMN_MODIFIED,
    COLUMN_FROM,
    COLUMN_COUNT
};

#define COLUMN_ABSENT SIZE_MAX
#define COLUMN_MORE   16u // maximum number of additional columns of a repeatable kind

#define COLUMN_CANDIDATES 32u
#define COLUMN_RIVALS     3u
#define COLUMN_ROLES      3u

enum slack_role { SLACK_MEMBER, SLACK_GUEST, SLACK_BOT }; // If a row has several roles, the last one applies.

enum candidate_kind {
    CANDIDATE_PLAIN,
    CANDIDATE_ID,           // The column holds either the login or an internal ID.
    CANDIDATE_REPLACES_ID,  // The column supplies the login when the ID column holds an internal ID.
    CANDIDATE_PARTIAL_NAME, // The column holds either the full name or one part of it.
    CANDIDATE_TICKS,        // The column is Active Directory's expiry time, which counts 100 ns from 1601.
    CANDIDATE_DAYS,         // The column is the expiry date of /etc/shadow, which counts days from 1970.
};

struct column_candidate {
    enum column is;
    size_t at;
    enum candidate_kind kind;
};

// The zero-based position of each kind of column in a file.
struct column_places {
    size_t at[COLUMN_COUNT];
    struct {
        enum column is;
        size_t at;
    } more[COLUMN_MORE];
    size_t more_count;
    // The columns that can supply the login, the name and the e-mail address, best first. cells.h chooses
    // among them for each row.
    struct column_candidate candidates[COLUMN_CANDIDATES];
    size_t candidate_count;
    // The unused columns whose heading suggests an account status, such as "mailblocked".
    struct column_candidate suspects[COLUMN_MORE];
    size_t suspect_count;
    struct {
        enum slack_role is;
        size_t at;
    } roles[COLUMN_ROLES]; // Columns such as "is_bot" and "is_restricted".
    size_t role_count;
    size_t slack_id;    // The column that would hold Slackbot's ID.
    size_t role_names;  // The column that would hold Mattermost's roles.
    size_t user_type;   // The column in which Microsoft Entra ID marks a guest.
    size_t role_status; // The column that would hold Slack's status, even if --columns ignores it.
    struct {
        size_t has_password, uuid, created;
    } export;                     // The columns that mark an exported line, even if --columns ignores them.
    size_t former_logins[2];      // The columns from which Herald 0.1.0b may have taken the login.
    size_t rivals[COLUMN_RIVALS]; // Other columns that could be the login, if that comes from an ID column.
    size_t rival_count;
    size_t secrets[2]; // The password and hash columns by their headings, even if --columns ignores them.
    size_t entry_uuid; // The column entryUUID, unless --columns has a choice for the UUID.
    size_t sub;        // The same for the column sub, which holds the subject of OpenID Connect.
    size_t issuer;     // The column provider_issuer. --columns cannot ignore it.
    struct {
        size_t id;     // Keycloak sends this column as the sub. It is absent like `entry_uuid`.
        size_t totp;   // The user has an authenticator app.
        size_t client; // The user is the service account of the client in this column.
    } keycloak;
    bool lone_uuid; // The column uuid may be another product's, so only its valid values count.
    bool bare_id;   // The ID column is headed just "id".
    bool ambiguous; // Several columns could be the login, and the admin must choose.
    bool loose;     // the status column may instead hold a state or province
    bool mixed;     // the password column may also contain hashes
};

// The parsed --columns option, which maps fields to headings. An empty heading means that the field is not
// imported.
struct columns_choice {
    bool given[COLUMN_COUNT];
    struct str names[COLUMN_COUNT]; // these point into the option's text
    bool prefers_id;   // A column "id" is a better candidate for the login than an e-mail address.
    bool clear;        // The password column was chosen as clear_password, so no value is taken for a digest.
    unsigned optional; // A bit for each chosen column that a record may lack.
    bool moves;        // an admin is importing, so exported users keep their UUIDs and timestamps
};
// Parses a value such as "login=Email,name=Full name". Returns -1 and sets `err` if it is invalid.
int columns_choose(const char *text, struct columns_choice *args, struct err *err);
bool columns_chosen(const struct columns_choice *args);                      // true if any column was chosen
bool columns_ignores(const struct columns_choice *args, enum column column); // Its heading is empty.
// Returns a bit for each chosen column that exports usually omit in some JSON objects or LDIF entries: the
// clear-text password, the groups, the expiry date, the subject, "guest", "disabled" and "deleted".
// A missing "enabled" or status could mean either.
unsigned columns_sparse(const struct columns_choice *args);
bool columns_is_named(struct str heading, struct str name);

// Identifies the columns from their headings. Returns -1 and sets `err` if there is no login column, a chosen
// column is missing, or a needed column appears twice.
int columns_find(const struct columns_choice *args, const struct str *names, size_t count,
                 struct column_places *columns, struct err *err);
void columns_doubt_login(struct column_places *columns);     // Unsets the login column and sets `ambiguous`.
unsigned columns_known(const struct column_places *columns); // returns the number of recognized columns
const char *columns_key(enum column column);                 // Returns the name that --columns uses.

// Returns Herald's name for the column at this position, or NULL if the column is not used.
const char *columns_is(const struct column_places *columns, size_t at);

// Appends a description of the columns that were recognized under another name and of the unused columns, if
// there are any. Returns -1 if out of memory.
int columns_tell(const struct column_places *columns, const struct str *names, size_t count, struct buf *out);

// Appends all recognized headings, for --help.
void columns_help(struct buf *out);
