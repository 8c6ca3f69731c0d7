// What config_load.c is put together from: one source of options a file. Private to the floor.
#pragma once

#include "daemon/option.h"

// flags.c: sets options (ORIGIN_FLAG), config->file, ->wish and ->course. Wipes secrets out of argv.
void flags_parse(struct config *config, int argc, char **argv, struct complaints *complaints);

// flags.c: sets options (ORIGIN_ENVIRONMENT), but none that a flag has set; wipes secrets out of it.
void environment_parse(struct config *config, struct complaints *complaints);

// file.c: sets options (ORIGIN_FILE) from the herald.conf `path`, but none that is
// given nearer.
void file_parse(struct config *config, const char *path, struct complaints *complaints);

// file.c: appends a regular file of at most `max` bytes. *is_exposed says whether its mode is too open for a secret.
int file_read(const char *path, size_t max, struct buf *bytes, bool *is_exposed, struct err *err);

// file.c: takes the server secret from config->secret_file; refuses a file that others may read.
int secret_file_read(struct config *config, struct err *err);
// file.c: reads the password for another service in the same way, into `size` bytes.
int password_file_read(const char *path, char *password, size_t size, struct err *err);

// config.c: sets one option and its origin, or complains at `place`. A list starts afresh with a new kind of origin.
void config_set(struct config *config, enum option_id id, struct str value, struct config_origin origin,
                const char *place, struct complaints *complaints);

// config.c: appends `text` quoted, cut when long, with everything unprintable escaped.
void quote(struct buf *out, struct str text);
