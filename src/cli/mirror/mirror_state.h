// The state that a mirror keeps between runs: a file in its directory, with one entry per line.
//
//   clock 1.42                      the files contain all changes up to this database revision
//   accounts 1234.1789012.77        size, modification time and inode of accounts.jsonl
//   table 2345.1789012.78           the same for accounts.csv
//   server http://127.0.0.1:3781    the source; several servers share one database
//   setting 7 0f3c... app/theme     the version that the setting's file came from, and its digest
//   untold                          files have changed, and --exec has not run since
#pragma once

#include "ask/ranking.h"
#include "base/err.h"
#include "cli/local/place.h"

#include <stdbool.h>

#define MIRROR_STATE       "mirror.state"
#define STAMP_OF_FILE_SIZE 72

#define MIRROR_SUM_SIZE 33

enum mirror_edit {
    EDIT_NONE,
    EDIT_GOES_ON, // a process is writing to the file
    EDIT_MADE,    // the edit is ready for upload
};

struct mirror_setting {
    char *key;
    uint64_t version;          // the setting's version in its file; 0 if no file was written
    char sum[MIRROR_SUM_SIZE]; // digest of the server's value
    bool due;                  // the setting must be fetched from the server
    bool sent;                 // an upload got no response
    enum mirror_edit edit;
};

struct mirror_state {
    struct stamp clock; // database revision of the files; 0.0 if they may be incomplete
    char accounts[STAMP_OF_FILE_SIZE], table[STAMP_OF_FILE_SIZE];
    bool known;  // the state file names one of the current servers
    bool absent; // the state file does not exist
    bool untold;
    struct mirror_setting *settings; // sorted by key
    size_t setting_count, setting_room;
};

void mirror_state_fini(struct mirror_state *state); // accepts a zeroed struct

bool mirror_state_exists(const char *directory);
// Reads the state file. `urls` are the current servers. Returns -1 and sets `err` if the file cannot be read.
int mirror_state_read(const char *directory, const char *const *urls, size_t count,
                      struct mirror_state *state, struct err *err);
int mirror_state_write(const char *directory, const char *const *urls, size_t count,
                       const struct mirror_state *state, struct err *err);

// Finds the entry for the setting `key`, creating it if `make` is set. The pointer is valid until the next
// entry is created or mirror_settings_sweep runs. Returns NULL if the entry is absent or memory runs out.
struct mirror_setting *mirror_setting(struct mirror_state *state, struct str key, bool make);
void mirror_settings_sweep(struct mirror_state *state); // drops the entries of deleted settings, once fetched
void mirror_sum(struct str value, char sum[MIRROR_SUM_SIZE]);

// Stores the file's size, modification time and inode in `stamp`, or "" if the file does not exist.
void mirror_stamp(const char *path, char stamp[STAMP_OF_FILE_SIZE]);
