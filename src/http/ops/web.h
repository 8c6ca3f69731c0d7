// The files of the page, as the build packs them into the program (src/web/pack.py).
#pragma once

#include "base/text.h"

struct web_file {
    const char *name, *type, *tag; // tag: its ETag, with quotes
    struct str bytes;
};

extern const struct web_file web_files[]; // the last one has no name
