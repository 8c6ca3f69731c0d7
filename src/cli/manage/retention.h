// Explains and confirms changes to the limits of the message history, and to the age limit of files.
#pragma once

#include "cli/manage/api.h"
#include "wire/known_settings.h"

// On a terminal, asks before `stored` lowers a retention limit. An empty `stored` stands for the default.
// Prints the cause unless it returns EXIT_DONE.
enum exits retention_confirm(struct api *api, const struct known_setting *setting, struct str stored);
// Returns the value of --max-age as a request spells it, or "default". Returns NULL after it has printed the error.
const char *retention_read_room_age(const char *typed, char spelling[QUANTITY_TEXT_SIZE]);
// On a terminal, asks before `age`, a duration or "default", lowers the age limit of the group at `path`.
// Returns false if the command must change nothing.
bool retention_confirm_room(struct api *api, const char *name, const char *path, const char *age);
// Prints the limit that `stored` has put in force.
void retention_say(const struct known_setting *setting, struct str stored);
