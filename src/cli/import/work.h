// The state of a running import, shared by the files of this folder.
#pragma once

#include "base/uuid.h"
#include "cli/import/import_mark.h"
#include "cli/manage/api.h"
#include "cli/manage/progress.h"
#include "lists/line_check.h"

#define HANDOUT_PASSWORD 25   // "4829-7352-9463-2857-3924" and the terminator
#define WINDOW           256u // records under way

enum record_end { CREATED, PRESENT, REFUSED, LEFT_OUT, CHANGED, DEFERRED };

enum joins { JOINS_NOT, JOINS_FINDS, JOINS_MAKES, JOINS_ENTERS }; // a group: groups.c

struct slot {
    struct ask ask;
    struct list_record record;
    char key[INTENT_HEADER_SIZE];
    uint64_t line;
    struct import_mark mark;         // after this record, but for the counts
    char made[UUID_TEXT_SIZE];       // who an earlier request has made for this record; "": nobody known
    bool ours;                       // ... and that was this import
    bool looks;                      // it is looked at what is there already
    bool previews;                   // --dry-run: the server is checking the record
    bool changes;                    // who is there is changed (--update)
    struct buf change;               // how: a JSON object
    struct buf told;                 // --dry-run: what would be done, a line
    char password[HANDOUT_PASSWORD]; // that was made; "": none
    enum joins joins;                // what is asked for just now,
    size_t group_at;                 // about that one of the record's
    bool joined;                     // all of them
    unsigned conflicts;              // 409 responses so far
    bool doubt;                      // it was asked for once, and not answered
    bool busy, done;                 // asked for; at its end
    uint64_t begun_ms, due_ms;       // when it was read; when it is asked for
    enum record_end end;             // when done
};

// passwords.c: passwords that were made, on their way to a list that is printed.
struct handout {
    int fd; // -1: none is written
    char separator;
    struct buf lines;
    uint64_t count;
    bool fresh; // it was made now
};

// Accounts that the report names at the end: how many there are, and the first few.
struct noted {
    uint64_t count;
    struct buf names;
};

struct import {
    struct api api;
    struct list_source source;
    struct list reader;
    struct slot *slots; // WINDOW
    uint64_t first, next;
    unsigned busy, most; // slots; how many of them may be
    uint64_t
        leave_ms; // after a signal nothing more is asked for, and so long is waited for what was; 0: none came
    struct import_mark mark;
    char name[IMPORT_MARK_NAME];
    uint64_t marked_ms;
    uint64_t moved_ms; // when a record was last read or done; later, while a limit is waited for
    struct secret_key key;
    struct progress progress;
    struct handout handout;
    struct buf groups; // that were met
    bool no_groups;    // the server knows none
    struct {           // --update: which groups the list has, and who is in them there
        struct seen groups, members;
        struct seen refused; // logins of refused lines, whose groups are left alone
        struct buf pairs;    // --dry-run: the latter as they were written; login and group, terminated
    } listed;
    struct buf
        deferred; // group settings, applied after the accounts: a line number and a terminated line each
    struct seen unique;                                 // --dry-run: see line_check_unique
    struct noted joined, still_disabled, still_enabled; // existing accounts
    bool incomplete;                                    // a group could not be changed as the file asks
    bool refused_earlier;                               // the run that this one resumes has refused lines
    struct buf words;                                   // of a refusal
    uint64_t unread;                                    // lines that nobody knows whom they are about
    const char *note;
    char pause[80]; // room for a note
    bool at_end, stopped, limited;
    bool plain;         // the server knows of accounts what the first ones did: no address, nobody disabled
    bool resumed;       // goes on where an earlier one ended
    bool faulty;        // the file cannot be read on
    uint64_t said;      // lines that were told of
    enum exits outcome; // of having stopped
};

struct slot *work_slot(struct import *import, uint64_t number);
void work_count(struct import_mark *mark, const struct slot *slot); // one that is done

// Asks for something about a record, unless nothing more is to be asked for.
void work_ask(struct import *import, struct slot *slot, const char *method, const char *path, struct str tail,
              unsigned delay_ms);

// import.c: the requests for one record. Each is sent after `delay_ms`, unless the import was interrupted.
void work_begin(struct import *import, struct slot *slot); // sends the record's first request
void work_create(struct import *import, struct slot *slot, unsigned delay_ms);
void work_look(struct import *import, struct slot *slot, unsigned delay_ms);
void work_change(struct import *import, struct slot *slot, unsigned delay_ms);
void work_preview(struct import *import, struct slot *slot, unsigned delay_ms);
enum importer work_importer(const struct import *import);
bool work_has_groups(const struct import *import, const struct slot *slot); // that this import will add
// Derives the idempotency key from the record. With `anew` the key is random instead.
void work_make_key(const struct import *import, struct slot *slot, bool anew);

// import.c: the end of a record, or of the import.
void work_finish(struct import *import, struct slot *slot, enum record_end end); // adds its groups first
void work_refuse(struct import *import, struct slot *slot, const char *why);
void work_rest(struct import *import, struct slot *slot); // the slot has no request in flight any more
void work_stop(struct import *import, enum exits outcome);
void work_say_lines(struct import *import, uint64_t from, uint64_t to, const char *why);
void work_moved(struct import *import, uint64_t at_ms); // notes progress, which restarts the timeout
unsigned work_timeout(const struct import *import);     // in milliseconds

// responses.c: handles the end of the slot's request, with or without a response.
void response_take(struct import *import, struct slot *slot);

// groups.c. True: it goes on with a group of the record; false: there are no more.
bool groups_begin(struct import *import, struct slot *slot); // once it was made, or found
void groups_ask(struct import *import, struct slot *slot, unsigned delay_ms);
bool groups_take(struct import *import, struct slot *slot,
                 const char **why); // `why` it is not in one; NULL: it is

// import.c: asks for all records, until the file is at its end, or nothing more can be done.
void work_run(struct import *import);

// file.c. -1: `err`.
int work_open(struct import *import, struct err *err);
// Goes on where an earlier import of the same file ended, if there was one. False: `err`.
bool work_resume(struct import *import, struct err *err);

// groups.c. Keeps a line of group settings until all accounts exist. Returns -1 if out of memory.
int groups_defer(struct import *import, const struct list_record *record);
enum exits groups_apply_deferred(struct import *import);

// Says what came of all, and notes where to go on.
enum exits work_report(struct import *import);
void noted_add(struct noted *noted, struct str login, struct str group); // `group` may be empty
// Prints "WHAT: a, b and 7 more; REMEDY" unless the list is empty, and frees the list.
void noted_say(struct noted *noted, const char *what, const char *remedy);

// passwords.c. Opens the list; `goes_on`: after an earlier end it is there. False: it was said why not.
bool handout_open(struct handout *handout, const char *path, bool goes_on);
// Gives the record a password that can be read out, always the same for one seed. -1: memory is out.
int handout_make(const struct secret_key *seed, struct slot *slot);
void handout_add(struct handout *handout, const struct slot *slot); // who has got the account
bool handout_write(struct handout *handout);                   // what was added. False: it was said why not
void handout_close(struct handout *handout, const char *path); // says where it is; none is left without lines

// existing.c: decides what a record does to the account that already has its login. `identity` is that account.
bool existing_gains_group(const struct import *import, const struct value *identity, const struct slot *slot);
// Returns true if updating the account would probably hand it to another person.
bool existing_changes_owner(const struct import *import, const struct value *identity,
                            const struct slot *slot);
// Adds the record's password, or null, to slot->change. This reuses the parser. Returns -1 if out of memory.
int existing_replace_password(struct import *import, struct slot *slot);
// Notes for the report what an accepted record changes, or leaves unchanged, that the admin may not expect.
void existing_note(struct import *import, const struct value *identity, const struct slot *slot);
bool existing_is_renamed(const struct value *identity, const struct slot *slot);
bool existing_is_enabled(const struct import *import, const struct value *identity, const struct slot *slot);

// update.c: what --update is to change in who is there, as a JSON object; empty: nothing. -1: memory is out.
int update_find(const struct import *import, const struct value *identity, struct slot *slot);
// --update takes who is in the list out of those groups that it has without them; of others it says nothing.
int update_note(struct import *import, const struct list_record *record);     // -1: memory is out
void update_refused(struct import *import, const struct list_record *record); // its groups are left alone
void update_forget(struct import *import);                                    // what was noted
enum exits update_groups(struct import *import);                              // once all was read
// --disable-missing, once all was read.
enum exits update_missing(struct import *import);
