// What a mirror knows of itself from one run to the next: a file in its directory, one fact a line.
//
//   clock 1.42                       all that was changed up to there is in the files
//   accounts 1234.1789012.77         what accounts.jsonl was then: size, time, inode
//   table 2345.1789012.78            and accounts.csv
//   server http://127.0.0.1:3781     whose roll it is; several are of one
//   setting 7 0f3c... app/theme      the version that its file came from, and a digest of what that held
//   untold                           something has changed, and --exec has not run since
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
    EDIT_GOES_ON, // somebody writes into the file
    EDIT_MADE,    // it is to be sent
};

struct mirror_setting {
    char *key;
    uint64_t version;          // 0: no file has come of it
    char sum[MIRROR_SUM_SIZE]; // of what came
    bool due;                  // it is to be asked for
    bool sent;                 // something was sent, and there was no answer
    enum mirror_edit edit;
};

struct mirror_state {
    struct stamp clock; // 0.0: the files are not known to be whole
    char accounts[STAMP_OF_FILE_SIZE], table[STAMP_OF_FILE_SIZE];
    bool known;  // it is of one of the servers that are asked now
    bool absent; // there is no such file
    bool untold;
    struct mirror_setting *settings; // by key
    size_t setting_count, setting_room;
};

void mirror_state_fini(struct mirror_state *state); // zeroed is fine

// `urls`: who is asked now. -1: `err`: it cannot be read.
int mirror_state_read(const char *directory, const char *const *urls, size_t count,
                      struct mirror_state *state, struct err *err);
int mirror_state_write(const char *directory, const char *const *urls, size_t count,
                       const struct mirror_state *state, struct err *err);

// The one with this key, valid until another one is made or swept. NULL: there is none, or it was to be made and memory is
// out.
struct mirror_setting *mirror_setting(struct mirror_state *state, struct str key, bool make);
void mirror_settings_sweep(struct mirror_state *state); // of what is gone, and not due
void mirror_sum(struct str value, char sum[MIRROR_SUM_SIZE]);

// What the file is now; "": there is none.
void mirror_stamp(const char *path, char stamp[STAMP_OF_FILE_SIZE]);
