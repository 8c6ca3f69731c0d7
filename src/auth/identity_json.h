// Writes an account as JSON, together with its connection to the provider, whose date the store does not know.
#pragma once

#include "store/directory/directory_json.h"

// Works like identity_write, and adds the subject, its issuer and the date of lapse to the private fields of a
// connected account. Returns -1 if the database cannot be read or memory runs out.
int identity_json_write(struct buf *out, struct store *store, const struct account *account,
                        struct identity_more more);
