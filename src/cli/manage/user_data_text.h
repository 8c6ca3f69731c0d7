// Turns the records of store/backup/user_data.h into text that a person can read. This module does no I/O.
//
// Every line of a message is indented, and control characters are spelled out, so a user's text can neither imitate a
// heading nor act on a terminal. The functions append to `out`, and return nonzero if out of memory.
#pragma once

#include "render/activity.h"

struct user_data_text { // Set `parser`, and zero the rest.
    struct parser *parser;
    struct activity_reader reader;
    struct buf content;
    char section[32]; // the type or the room of the previous record
};
void user_data_text_fini(struct user_data_text *text);

int user_data_text_message(struct user_data_text *text, const struct value *record, struct buf *out);
int user_data_text_other(struct user_data_text *text, const struct value *record, struct buf *out);
// Appends "files/", the end of the file's ID, and a form of its name that Linux, macOS and Windows accept.
int user_data_text_path(const struct value *file, struct buf *out);
