// Writes database records as JSON, in one format for responses, events and the control socket. The functions
// are implemented in call_answer.c and directory/, and return -1 when out of memory. Accounts and change events
// are written by store/directory/directory_json.h.
#pragma once

#include "store/directory/directory_json.h"

struct json_writer;
// Writes the fields `history`, `past` and `max_age`.
void room_options_write(struct json_writer *json, const struct room_options *options);
int setting_write(struct buf *out, const struct setting *setting); // Omits the setting's value.
