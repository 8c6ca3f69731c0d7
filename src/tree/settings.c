// The addresses in a server's federation settings. See settings.h.
#include "tree/settings.h"

#include <string.h>

bool settings_host_is_usable(struct str text) {
    char host[ADDRESS_HOST_MAX + 1];
    struct address address;
    if (text.len == 0 || !text_is_one_line(text) || !str_copy(text, host, sizeof host)) return false;
    if (strcspn(host, " /[]@,") != text.len) return false;
    if (address_parse(host, 1, &address)) return !address_is_wildcard(&address);
    return !strchr(host, ':');
}

bool settings_target_equal(const struct settings_target *a, const struct settings_target *b) {
    return a->port == b->port && a->member == b->member && a->plaintext == b->plaintext &&
           strcmp(a->host, b->host) == 0;
}
