// Makes iconv load the character set converters that belong to this process's C library.
//
// glibc looks for them in a path that was fixed when it was built, and in GCONV_PATH. scripts/build and the
// tarball take Debian's glibc to other distributions, with the converters in the folder gconv beside it.
#pragma once

// Appends that folder to GCONV_PATH if it exists. glibc reads the variable once, at the first conversion by any
// library, so call this before that and before any thread starts.
void converters_locate(void);

// Returns the entry of `environ` as a child process should inherit it, or NULL to omit the entry. The machine's
// own programs may have another C library, which cannot load these converters.
char *converters_inherited(char *entry);
