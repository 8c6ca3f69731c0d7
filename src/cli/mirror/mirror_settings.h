// The settings of a mirror. Each setting is a file in settings/, named after its key.
//
//   app/theme ──► settings/app%2Ftheme
//
// All characters except letters, digits, `-`, `_` and `.` are percent-encoded, as is a leading `.`. So names
// are unique, are never hidden, and cannot escape the directory. A key whose name would be too long gets no
// file.
#pragma once

#include "cli/connect/api.h"
#include "cli/mirror/mirror_state.h"

#define SETTING_NAME_SIZE 256    // size of a file name, including the NUL
#define SETTING_BESIDE    "%new" // temporary file name; no key encodes to it

// Encodes a key as a file name. Returns false if the name is too long.
bool setting_name(struct str key, char name[SETTING_NAME_SIZE]);
// Decodes a file name. Returns false if no key has this name.
bool setting_key(const char *name, char key[SETTING_NAME_SIZE]);

struct setting_files {
    struct api *api;
    const char *directory;
    struct mirror_state *state; // records the setting version of each file
    bool refused;               // writing a file was refused, and the error was reported
    bool both_ways;             // upload local edits instead of overwriting them
    bool waiting;               // "cannot be uploaded now" has been reported
    // Set by watch_open.
    int watch, inside; // inotify descriptor (the caller closes it) and the directory's watch; -1 if none
    bool look;         // rescan: it is unknown which files changed
    bool moved;        // the directory may have been replaced
    bool others;       // the account files were touched
    bool hurt;         // locally changed files must be rewritten from the server
};

// Builds the path of a setting's file, or of the directory if `name` is "". Returns false if it is too long.
bool settings_path(const struct setting_files *settings, const char *name, char path[PLACE_MAX]);

// Marks a key for fetching; -1 if out of memory.
int settings_note(struct setting_files *settings, struct str key);
bool settings_are_there(const struct setting_files *settings); // true if the directory exists
// Forgets which version of its setting each file holds, because the versions are invalid after the database
// was restored or replaced. With `all`, also forgets local deletions, so that those files are written again.
void settings_forget(struct setting_files *settings, bool all);
int settings_add_changed(struct buf *changed, const char *name); // appends a line; -1 if out of memory

// Updates the files of the settings that are marked for fetching, or of all settings. Appends the names of
// changed files to `changed`, one per line. On failure, each file has its old or its new content, unfinished
// settings stay marked, and the error has been reported unless it is EXIT_UNREACHABLE.
enum exits settings_update(struct setting_files *settings, bool all, struct buf *changed);

// --- local changes to the files --------------------------------------------------------------------------
// inotify reports local changes, which are handled as follows.
//
//   an event ──► the file matches the server's value ──► ignored: the mirror wrote it
//                  │ the file differs or is missing
//                  ├── a setting, with --both-ways ──► uploaded by edits_send
//                  └── anything else ──► restored from the server

// Creates the settings directory if needed, and watches it and its parent. settings->watch becomes readable
// after a change. Schedules one full scan. On failure, watches nothing, sets `err` and returns -1.
int watch_open(struct setting_files *settings, struct err *err);
void watch_hear(struct setting_files *settings); // reads and records the pending inotify events
// Checks the files that inotify reported. Returns true if any must be rewritten from the server or uploaded.
bool watch_look(struct setting_files *settings);
