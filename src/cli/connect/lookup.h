// Looks up the users and groups that a command names. Each function that returns an exit status has printed the
// cause unless the status is EXIT_DONE.
#pragma once

#include "cli/connect/api.h"

// Finds out whether `user` is a login or a UUID, because a login can look like a UUID. LOOKUP_AMBIGUOUS means that it names
// two existing accounts, and comes with EXIT_REFUSED.
enum lookup_kind { LOOKUP_LOGIN, LOOKUP_UUID, LOOKUP_AMBIGUOUS };
enum exits lookup_classify(struct api *api, const char *user, enum lookup_kind *kind);
// `user` is a login or a UUID, and must not be ambiguous. A UUID can name a deleted account, so it is never read as a login.
enum exits lookup_user(struct api *api, const char *user, char uuid[UUID_TEXT_SIZE]);
enum exits lookup_group(struct api *api, const char *name, char uuid[UUID_TEXT_SIZE]);
// Finds out whether the server grants the credentials an admin's rights. api->is_admin does not prove that, because a
// token may have scopes, and an admin may need a second factor.
enum exits lookup_admin_rights(struct api *api, bool *granted);
// Fails without those rights. `what` names the options that need them.
enum exits lookup_require_admin(struct api *api, const char *what);

// If `problem` reports a missing user, group or application, appends the name from the request's query, as in
// " (bob)". The name is not escaped. Returns nonzero if out of memory.
int lookup_append_missing(struct buf *out, const struct ask *ask, const struct value *problem);
