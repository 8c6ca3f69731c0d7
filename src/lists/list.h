// The records of a list of people, one after the other, and where one is in it: a file, or what was sent to a page.
//
//   bytes ──► UTF-8 ──► a record (CSV: also over several lines) ──► what its columns are ──► a request's body
//                           └─► the chain: a digest of all records so far, by which a file is known again
#pragma once

#include "base/secret.h"
#include "lists/columns.h"
#include "lists/csv.h"
#include "lists/decode.h"
#include "lists/json_document.h"
#include "lists/seen.h"
#include "wire/value.h"

#define LIST_RECORD_MAX  (16u * 1024)       // bytes
#define LIST_ENTRY_MAX   (4u * 1024 * 1024) // the same of LDIF, with pictures that are passed over
#define LIST_CHECKED_MAX 1000u              // list_open looks up the accounts of this many records.
#define LIST_SETTING_MAX (512u * 1024) // the same of a setting: each of its 64 KiB may be written with six

enum list_format { LIST_ANY, LIST_CSV, LIST_JSON, LIST_LDIF, LIST_HTPASSWD };
// What a file is: `format`, or else what the ending of its name says, in any case.
enum list_format list_format_of(const char *path, enum list_format format);

// Looks up accounts on the server. `exists` returns 1 or 0, or -1 if it cannot tell.
struct list_accounts {
    int (*exists)(void *context, struct str login);
    void *context;
};

// Where a list comes from, and what was said of it. All but `text` outlives the reader.
struct list_source {
    const char *name; // of the file, whose ending says what it is
    int fd;           // to be read; not ours; -1: it is `text`
    struct str text;
    enum list_format format;
    const char *encoding,
        *columns;                 // as they were typed, or NULL: a list that is read otherwise is another one
    bool makes_passwords;         // for who has none: "changeme" is none then, either
    struct columns_choice chosen; // what `columns` says
    // If set, list_open refuses a file whose users already exist under the values of another column.
    struct list_accounts accounts;
};

// What is taken to mean something, and told once, at the end: of how many lines, and which was the first.
struct list_doubt {
    uint64_t count, line;
};

struct list {
    enum list_format format;
    const struct columns_choice *chosen;
    bool makes_passwords;
    bool converted;         // The file was converted to CSV, and each record counts as one line.
    bool fell_back;         // A row has taken its login from a fallback column, and `words` has reported it.
    bool checks_logins;     // Each row is checked against `accounts`.
    const char *undetected; // The name of the file until detect_format has run, and then NULL.
    struct decode source;
    struct buf held;
    size_t at;       // of `held`: what is not taken yet
    uint64_t line;   // of the file, where the record that came last begins; from 1
    uint64_t lines;  // that were taken
    uint64_t offset; // bytes of UTF-8 that were taken
    struct secret_digest chain;
    struct csv_form form;
    struct csv_row row;
    bool headed;                  // the names of the columns are known
    size_t fields;                // CSV: how many there are
    struct column_places columns; // which is what
    struct buf names;             // that `columns` is about, terminated; also where none is the login
    struct document document;     // JSON: where the people are in it
    struct buf room;              // LDIF: an entry, decoded; JSON: a hash that was put together
    struct parser *inner;         // JSON in texts of JSON; NULL: there was none
    unsigned tries;               // CSV: lines that did not name the columns
    size_t filled;                // the most fields that one of them had
    struct err headless;          // what to say if no line does
    struct err failure;           // If set, the whole file is refused, and list_next returns LIST_FAILED.
    struct buf words;             // to be said, once; the caller empties it
    struct list_doubt no_password, blank_password, digest_password;
    struct list_doubt disabled, deleted, grouped; // who is so where the list comes from
    uint64_t others;                              // LDIF: entries that are no people
    struct {                                      // LDIF: groups that name their members, wherever they stand
        struct buf names, members;                // terminated; of ldif.c
        bool gathers, gathered;                   // the file is read for them now; it was
        struct list_doubt unread;                 // it could not be read twice
    } groups;
    struct list_accounts accounts;
    struct seen seen;
    struct parser *parser; // not ours
};

struct list_record {
    bool setting;  // it is one, as herald export --settings writes them: `login` is its key, `body` its value
    bool of_group; // It is a setting of a group (cli/manage/group_settings.h), and `body` is the whole line.
    struct buf login, name, email; // the last two may be empty
    bool named;                    // there was a column or member for the name
    bool disabled, told;           // who may not log in; the list tells of this one whether it may
    bool has_password;             // or a hash of one
    struct buf groups;             // their names, each terminated
    struct buf body;               // JSON; to be wiped
    size_t plain;                  // so much of it, with a '}', is what servers of before know
};
void list_record_fini(struct list_record *record);

// -1: `err`; to be closed in any case.
int list_open(struct list *reader, const struct list_source *source, struct parser *parser, struct err *err);
void list_close(struct list *reader);
// How far into the file itself an offset is.
uint64_t list_position(const struct list *reader, uint64_t offset);

enum list_result { LIST_RECORD, LIST_AGAIN, LIST_DELETED, LIST_END, LIST_WRONG, LIST_FAILED };
// LIST_AGAIN: the very same record was there before. LIST_DELETED: it says that this one is no more. LIST_WRONG: this one cannot be used, the next may be;
// `err` says why. LIST_FAILED: nothing more can.
enum list_result list_next(struct list *reader, struct list_record *record, struct err *err);

// Whether it has had a record of this login so far.
bool list_has(const struct list *reader, struct str login);

// heading.c: takes a record of CSV that comes before the columns are known. 0: go on with the next one,
// also when this was the heading; -1: `err`.
int list_heading(struct list *reader, struct str record, struct err *err);
