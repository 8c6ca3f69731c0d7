// The settings of a mirror: each is a file in settings/, with its key as the name.
//
//   app/theme ──► settings/app%2Ftheme
//
// All but letters, digits, `-`, `_` and `.` is written as in a URL, and so is a `.` that comes first: no name leads out of the
// directory or is hidden, and each has its own. Keys whose names would be longer than a file's may be have no file.
#pragma once

#include "cli/manage/api.h"
#include "cli/mirror/mirror_state.h"

#define SETTING_NAME_SIZE 256    // of a file, with the terminator
#define SETTING_BESIDE    "%new" // where one is written; no key has this name

// False: it is too long for a file.
bool setting_name(struct str key, char name[SETTING_NAME_SIZE]);
// The key that has this name; false: none has.
bool setting_key(const char *name, char key[SETTING_NAME_SIZE]);

struct setting_files {
    struct api *api;
    const char *directory;
    struct mirror_state *state; // what each file came from
    bool refused;               // a file is not to be written where it is, and that was said
    bool both_ways;             // what is edited here is not written over
    bool waiting;               // it was said that no server takes changes now
    // Of watch_open.
    int watch, inside; // inotify, the caller's to close, and its number for the directory; -1: none
    bool look;         // it is not known which files something was done to
    bool moved;        // the directory may be another one
    bool others;       // something was done to the files of the accounts
    bool hurt;         // files are to be brought again
};

// The path of a file there; of the directory with "". False: it is too long.
bool settings_path(const struct setting_files *settings, const char *name, char path[PLACE_MAX]);

int settings_note(struct setting_files *settings, struct str key); // it was set or deleted; -1: memory is out
bool settings_are_there(const struct setting_files *settings);     // the directory is
// Which versions the files came from, for they are of another history; `all`: also what was deleted here, which then comes back.
void settings_forget(struct setting_files *settings, bool all);
int settings_add_changed(struct buf *changed, const char *name); // a line; -1: memory is out

// Brings the files up to date: of what was noted, or of `all`. Appends the names of those that have changed to `changed`, a
// line each. Not DONE: it was said why, but for UNREACHABLE; each file is the old or the new one, and what is not done is
// still noted.
enum exits settings_update(struct setting_files *settings, bool all, struct buf *changed);

// --- what others do to the files -----------------------------------------------------------------------
// As the system tells it (inotify), and what is to be done about it.
//
//   an event ──► the file is as it came ──────────────────► nothing: it was the mirror itself
//                  │ it is another one, or gone
//                  ├── with --both-ways, a setting ──► it was edited: edits_send
//                  └── anything else ──► it is brought again

// Makes the directory of the settings, if need be, and watches it and the one above: settings->watch can be read when
// something was done there. All is looked at once. -1: `err`; nothing is watched.
int watch_open(struct setting_files *settings, struct err *err);
void watch_hear(struct setting_files *settings); // takes what was told, and notes it
// Looks at the settings that something was done to. True: some are to be brought again, or edits to be sent.
bool watch_look(struct setting_files *settings);
