// Explains and confirms changes to the limits of the message history, and to the age limit of files.
#pragma once

#include "cli/manage/api.h"
#include "wire/known_settings.h"

// The response of GET /v1/retention. A limit of UINT64_MAX means none.
struct retention_preview {
    bool lowers;
    bool is_denied; // The user is not an admin, so the server would refuse a change of the limit too.
    uint64_t present, proposed, messages, files;
};
// `subject` is "setting" or "to", and a NULL `value` means the default. Returns false silently without a count.
bool retention_preview(struct api *api, const char *subject, const char *name, const char *value,
                       struct retention_preview *preview);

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
