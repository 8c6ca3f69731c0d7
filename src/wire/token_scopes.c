// The names of the scopes of admin tokens. See token_scopes.h.
#include "wire/token_scopes.h"

#include "wire/value.h"

#include <assert.h>
#include <stdio.h>

static const char *const names[] = {"backup", "metrics", "act-as"}; // in the order of the bits
#define COUNT (sizeof names / sizeof *names)
static_assert(TOKEN_SCOPES_ALL == (1u << COUNT) - 1, "every scope needs a name");

unsigned token_scope_parse(struct str name) {
    for (unsigned i = 0; i < COUNT; i++)
        if (str_equal_text(name, names[i])) return 1u << i;
    return 0;
}

const char *token_scopes_format(unsigned scopes, const char *separator, char text[TOKEN_SCOPES_SIZE]) {
    size_t len = 0;
    text[0] = '\0';
    for (unsigned i = 0; i < COUNT; i++) {
        if ((scopes & 1u << i) == 0) continue;
        len +=
            (size_t)snprintf(text + len, TOKEN_SCOPES_SIZE - len, "%s%s", len > 0 ? separator : "", names[i]);
        assert(len < TOKEN_SCOPES_SIZE);
    }
    return text;
}

uint8_t token_scopes_read(const struct value *list) {
    struct value_walk walk = value_walk(list);
    const struct value *name;
    unsigned scopes = 0;
    if (value_kind(list) != VALUE_ARRAY) return 0;
    while ((name = value_next(&walk)) != NULL) {
        unsigned scope = token_scope_parse(value_text(name));
        if (scope == 0) return 0;
        scopes |= scope;
    }
    return (uint8_t)scopes;
}
