// Confines an admin token that has scopes to the routes that name one of them (route.scopes).
#include "http/signin/credentials.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/handlers.h"
#include "store/signin/apps.h"

#include <stdio.h>

// A backend needs a user's UUID to request an access token. An unknown login gets the same response as a user
// outside the token's group, so that the token learns nothing about other users.
static bool permit_lookup(struct call *call) {
    struct store *store = worker_store(call->worker);
    struct account account;
    struct login login;
    struct str text;
    struct err err;
    bool given;
    int found = 0;
    if (!call_parameter(call, "login", &given, &text)) return false;
    if (given && login_parse(text, &login, NULL) == 0)
        found = store_find(store, login.fold, &account, NULL, &err);
    if (found == 1) found = store_token_acts_for(store, &call->principal.id, &account, &err);
    if (found < 0) return call_fail(call, &err);
    if (found == 0)
        return call_refuse(
            call, PROBLEM_FORBIDDEN,
            "this token can only look up, with `login`, an enabled user who is not an admin and belongs "
            "to the group that the token was created for (--act-for)",
            "login");
    return true;
}

bool permit_scopes(struct call *call) {
    char names[TOKEN_SCOPES_SIZE], detail[256];
    unsigned scopes = call->principal.token_scopes, needed = call->route->scopes;
    if (scopes == 0) return true;
    if ((scopes & needed) != 0) return call->route->handle != identities_list || permit_lookup(call);
    char needed_names[TOKEN_SCOPES_SIZE];
    (void)snprintf(detail, sizeof detail,
                   "this admin token is limited to %s; use a token that was created with --scope %s",
                   token_scopes_format(scopes, ", ", names),
                   needed != 0 ? token_scopes_format(needed, ",", needed_names) : "all");
    return call_refuse(call, PROBLEM_FORBIDDEN, detail, "Authorization");
}
