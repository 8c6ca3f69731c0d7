// The state of one `herald message import`, which the files of this folder share.
//
//   export_file ──► catalog ──► accounts_match ──► posts ──► spool ──► rooms, messages ──► commit ──► report
//                   first pass                     second pass         in the order of time
//
// A preview takes the same path, but copies no file and does not commit.
#pragma once

#include "cli/args.h"
#include "cli/manage/progress.h"
#include "cli/mattermost/disk_need.h"
#include "cli/mattermost/spool.h"
#include "cli/say.h"
#include "store/messages/history_import.h"

#include <stdatomic.h>

struct history_job {
    bool is_preview;
    const atomic_bool *stop;
    struct export_file export;
    struct catalog catalog;
    struct spool spool;
    struct history_import database;
    struct room_settings settings;
    struct disk_need disk;
    struct progress progress;
    uint64_t messages, reactions, pins, files, file_bytes; // what the database has received
    uint64_t next_room_number;                             // for rooms.c
    // The functions below return -1 after they have set these two fields. `line` is 0 if no line is at fault.
    uint64_t line;
    struct err err;
};

// Shows the progress when that is due. Fails if a signal has cancelled the import.
int job_continue(struct history_job *job, uint64_t done, uint64_t count);

// --- accounts.c ----------------------------------------------------------------------------------------------

// Access check: gives each user of the export the account of the same person, if there is one. Returns 1 after it has
// printed the active users who have none, 0 if there are no such users, or -1.
int accounts_match(struct history_job *job);

// --- rooms.c -------------------------------------------------------------------------------------------------

// Creates the room of a channel or a group conversation, with its members.
int rooms_create(struct history_job *job, struct chat_place *place);
int rooms_create_channels(struct history_job *job);
// Archives rooms, and names direct conversations and marks them as read. An archived room refuses reactions, so this comes last.
int rooms_finish(struct history_job *job);

// --- messages.c ----------------------------------------------------------------------------------------------

// Writes the sorted messages of the spool, with their files, reactions and pins. `threads` is their highest thread number.
int messages_write(struct history_job *job, uint32_t threads);

// --- report.c ------------------------------------------------------------------------------------------------

// Prints the result to standard output.
enum exits report_print(struct history_job *job, const struct args *args);
