// The file of generated passwords that --passwords writes.
#pragma once

#include "cli/import/slot.h"

struct handout {
    int fd; // -1 if no password file is written
    char separator;
    struct buf lines;
    uint64_t count;
    bool fresh; // this process created the password file
};

// Opens the file that lists the generated passwords. With `goes_on` (a resumed import), the file
// may already exist. Prints the cause and returns false on failure.
bool handout_open(struct handout *handout, const char *path, bool goes_on);
void handout_check(const char *path); // Warns if handout_open could not create the file.
// Gives the record a generated password, which depends only on the seed and the login. Returns -1 if out of
// memory.
int handout_make(const struct secret_key *seed, struct slot *slot);
void handout_add(struct handout *handout, const struct slot *slot); // call once the account exists
// Writes the pending rows to the password file. Prints the cause and returns false on failure.
bool handout_write(struct handout *handout);
void handout_close(struct handout *handout, const char *path); // prints the path, or deletes an empty file
