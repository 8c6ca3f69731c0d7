// Names a user of this machine, for the commands in remedies.
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#define USER_NAME_SIZE 64

// Writes the user's name. If the user has none, writes the number and returns false. Any thread may call this.
bool user_name(uid_t user, char name[USER_NAME_SIZE]);
