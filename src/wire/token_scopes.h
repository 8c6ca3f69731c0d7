// The scopes of an admin token. A token that has scopes may use only the routes that name one of them. A token
// without scopes has full rights.
#pragma once

#include "base/text.h"

// The bits are stored and replicated, so a new scope needs a new batch level.
enum { TOKEN_SCOPE_BACKUP = 1, TOKEN_SCOPE_METRICS = 2, TOKEN_SCOPE_ACT_AS = 4, TOKEN_SCOPES_ALL = 7 };

#define TOKEN_SCOPES_CHOICE "backup, metrics or act-as" // for help and error messages
#define TOKEN_SCOPES_SIZE   64

// Returns the scope with this name, or 0 if there is none.
unsigned token_scope_parse(struct str name);
// Writes the names of a set of scopes into `text`, and returns `text`. `separator` has at most three bytes.
const char *token_scopes_format(unsigned scopes, const char *separator, char text[TOKEN_SCOPES_SIZE]);

struct value;
// Returns 0 unless `list` is a JSON array with only names of scopes.
uint8_t token_scopes_read(const struct value *list);
