// The files of the web UI, which the build embeds in the program (src/web/pack.py).
#pragma once

#include "base/text.h"

struct web_file {
    const char *name, *type, *tag; // `tag` is the ETag, including its quotes.
    struct str bytes;
};

// The last entry has a NULL name.
extern const struct web_file web_files[];
