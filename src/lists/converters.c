// Locates the character set converters. See converters.h.
#include "lists/converters.h"

#include <dlfcn.h>
#include <limits.h>
#include <link.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PREFIX "GCONV_PATH="

static char *added, *replaced; // entries of `environ`

static int find_folder(char folder[PATH_MAX]) {
    struct link_map *map = NULL;
    void *libc = dlopen("libc.so.6", RTLD_LAZY | RTLD_NOLOAD);
    if (libc == NULL) return -1;
    const char *slash = dlinfo(libc, RTLD_DI_LINKMAP, (void *)&map) == 0 ? strrchr(map->l_name, '/') : NULL;
    bool fits = slash != NULL &&
                snprintf(folder, PATH_MAX, "%.*s/gconv", (int)(slash - map->l_name), map->l_name) < PATH_MAX;
    (void)dlclose(libc);
    return fits ? access(folder, X_OK) : -1;
}

void converters_locate(void) {
    char folder[PATH_MAX], *entry, *before = getenv("GCONV_PATH");
    if (find_folder(folder) != 0) return;
    if (asprintf(&entry, PREFIX "%s%s%s", before ? before : "", before ? ":" : "", folder) < 0) return;
    added = entry;
    replaced = before ? before - strlen(PREFIX) : NULL; // getenv returns a pointer into the entry.
    (void)putenv(added);
}

char *converters_inherited(char *entry) {
    return entry == added ? replaced : entry;
}
