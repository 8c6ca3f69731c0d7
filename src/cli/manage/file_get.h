// `herald file get`: downloads a file, and resumes at any server after a lost connection.
#pragma once

#include "cli/connect/api.h"

// Writes the file to `path`, where it appears only when it is complete, or to standard output for "-". An existing
// file is kept unless `replaces` is set. Prints the cause unless it returns EXIT_DONE.
enum exits file_get(struct api *api, const char *id, const char *path, bool replaces);
