// Quotes the arguments of commands that messages suggest.
#pragma once

#include "base/buf.h"

// Appends a space and the word, in quotes if a POSIX shell needs them. Returns nonzero if out of memory.
int shell_word_append(struct buf *line, struct str word);
