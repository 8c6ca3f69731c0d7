// Explains and confirms changes to the limits of the message history, and to the age limit of files.
#pragma once

#include "cli/connect/api.h"
#include "wire/known_settings.h"

#define RETENTION_PATH     "/v1/retention"
#define RETENTION_WHY_SIZE 192

// Returns true if the key is that of a limit, and the value is valid and could be below the present one.
bool retention_may_delete(struct str key, struct str value);
// These complete a GET of RETENTION_PATH that api_fill has prepared. retention_may_delete must hold for the setting.
void retention_query_setting(struct ask *ask, struct str key, struct str value);
void retention_query_room(struct ask *ask, const char *room, const char *age);
// Imports and the mirror cannot ask, so they set no limit that deletes something at once. Returns true, with `why`, if
// the response to such a request forbids the change. `command` is the subcommand that can ask.
bool retention_refuses(struct api *api, const struct ask *ask, const char *command,
                       char why[RETENTION_WHY_SIZE]);

// The next three functions say how much a change deletes, and ask on a terminal. Elsewhere they need --yes, unless
// nothing is deleted now. After a refusal they have printed the cause, and the command must change nothing.
//
// An empty `stored` stands for the default.
enum exits retention_confirm(struct api *api, const struct known_setting *setting, struct str stored);
// `age` is a duration or "default".
bool retention_confirm_room(struct api *api, const char *name, const char *uuid, const char *age);
// `kind` is "group" or "room".
bool retention_confirm_deletion(struct api *api, const char *kind, const char *name, const char *uuid);

// Returns the value of --max-age as a request spells it, or "default". Returns NULL after it has printed the error.
const char *retention_read_room_age(const char *typed, char spelling[QUANTITY_TEXT_SIZE]);
// Prints the limit that `stored` has put in force.
void retention_say(const struct known_setting *setting, struct str stored);
