// Where `herald` keeps what is the user's own, and reading and writing it.
#pragma once

#include "base/atomic_file.h"
#include "cli/say.h"

#include <stdbool.h>
#include <stddef.h>

#define PLACE_MAX ATOMIC_FILE_PATH

// "~/.config/herald/NAME" and "~/.local/state/herald/NAME", or where XDG_CONFIG_HOME and XDG_STATE_HOME say.
// The directories are made (mode 0700) if `make`. -1: there is no such place.
int place_config(const char *name, int make, char path[PLACE_MAX], struct err *err);
int place_state(const char *name, int make, char path[PLACE_MAX], struct err *err);

#define PLACE_SERVICE "/var/lib/herald" // the default data directory of the service and of root
// Finds the default data directory: for root the option `data` of the installed herald.conf, or else heraldd's default.
int place_data(int make, char path[PLACE_MAX], struct err *err);
// Returns true if the systemd service is installed. Starting heraldd by hand would then skip its configuration.
bool place_has_service(void);
// Returns true if the service is installed, and `directory` is its data directory under any name.
bool place_is_of_service(const char *directory);
// Returns the advice for a server that cannot be reached, as the start of a sentence.
const char *place_start_advice(void);
// Prints the error of a command that needs a stopped server, and how to stop the service if it is in the way.
void place_say_failure(const char *directory, const struct err *err);

// Appends the file; `most` bytes at the most. As `secret`, only if nobody but its owner may read or write it.
// -1: ERR_ABSENT if there is none, else ERR_SYSTEM or ERR_INVALID; `out` is then as before.
int place_read(const char *path, size_t most, int secret, struct buf *out, struct err *err);
// Puts the text in place of the file (mode 0600): afterwards there is the old one or the new one.
int place_write(const char *path, struct str text, struct err *err);
// The same of what may be lost when the machine fails: it is not waited for until it is on the disk.
int place_note(const char *path, struct str text, struct err *err);

// What commands remember, a line for each thing, several at a time.
enum place {
    PLACE_CONFIG, // in ~/.config/herald: nothing of it may be lost
    PLACE_STATE,  // in ~/.local/state/herald: what cannot be read is not there, and a power cut may take it
};
// Appends it; nothing when there is none. -1: `err`.
int place_load(enum place place, const char *name, struct buf *text, struct err *err);
// `edit` gets what it is and appends to `fresh` what it is to be, while no other command does so. Not 0: memory is out. -1: `err`, and it
// is as it was.
int place_edit(enum place place, const char *name,
               int (*edit)(void *context, struct str old, struct buf *fresh), void *context, struct err *err);

// --- files that others read, too ----------------------------------------------------------------------------

// As atomic_file_begin, but that a link is followed to its end, where there may be no file yet; `fresh` is then beside that. -1: `err`; also
// when the link is of somebody else, or as root leads to where others could make it lead elsewhere, and for one of a server's own files.
int place_begin(struct atomic_file *whole, const char *path, const char *fresh, struct err *err);
// As atomic_file_commit, with owner, group, mode and access list of the file that was there, as far as we may give them, unless they are
// the same: that one stays. *changed: it was another one, or none.
int place_commit(struct atomic_file *whole, bool *changed, struct err *err);
// The same where others write, too: what lay in its place is then at whole->fresh, to be looked at and removed, if *displaced.
int place_swap(struct atomic_file *whole, bool *changed, bool *displaced, struct err *err);

// For a command that creates a file or folder without place_begin. Prints the cause and returns false if the path is one
// of a server's own files (store/backup/server_files.h).
bool place_is_permitted(const char *path);
// What a command writes: a file that is there when it is whole, or standard output (`path` NULL or "-"); then whole->path is empty.
// Not DONE: it was said why.
enum exits place_output(struct atomic_file *whole, const char *path);
// DONE: puts it in its place, like place_commit; as `secret` nobody but its owner may read it, whatever was there. Otherwise takes it
// away. What the command has come to then.
enum exits place_deliver(struct atomic_file *whole, bool secret, enum exits outcome);
