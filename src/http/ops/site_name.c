// The name of the site. See site_name.h.
#include "http/ops/site_name.h"

bool site_name_read(struct store *store, char name[SITE_NAME_MAX + 1]) {
    struct setting setting;
    struct buf value = {0};
    struct err err;
    struct str line = {0};
    if (store_setting(store, "herald.name", &setting, &value, &err) == 1) line.ptr = value.data;
    // A value that comes from a file usually ends with a line break.
    while (line.ptr != NULL && line.len < value.len && (unsigned char)line.ptr[line.len] >= ' ') line.len++;
    bool usable = line.len > 0 && text_is_utf8(line) && str_copy(line, name, SITE_NAME_MAX + 1);
    buf_free(&value);
    return usable;
}
