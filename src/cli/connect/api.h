// One command's talk with the servers of a roll: who asks, what is remembered, and how it ended.
//
//   argv ─► args_parse ─► row->run ───► api_open: ranking_order, the latest clock, known keys
//                                           │
//   what changes something: intent_begin, with its idempotency key, also that of an earlier try
//                                           │
//                     api_ask, api_change (once or more) ─► servers_start ─► a server, another, ...
//                                           │
//   intent_end: it is known what became of it; refusal_say: what is wrong, and what to do next
//                                           │
//                     api_close: what was learnt is remembered ─► exit status
#pragma once

#include "ask/servers.h"
#include "base/uuid.h"
#include "cli/args.h"
#include "cli/connect/known_nodes.h"
#include "cli/connect/route.h"
#include "cli/local/memory.h"
#include "cli/say.h"
#include "wire/value.h"

#include <stdbool.h>

#define API_ABOUT "/v1/about"

#define API_TIMEOUT_MS 15000u

struct api {
    struct args *args;
    struct servers servers;
    struct parser *parser;
    int signals;
    const char *urls[SERVERS_MAX]; // those that were named, and then members of their cluster
    struct known_nodes members;
    size_t named;             // the number of named URLs
    bool one_node;            // The command must not learn or use the other nodes of the cluster.
    struct buf authorization; // a header line, terminated; empty: nobody asks
    bool is_token;            // of an admin
    bool is_access_token;     // The token is a user's access token instead.
    bool is_admin;            // by a token, or as api_find_admin has found
    bool has_local_token;     // The token is that of the control socket, and is not in `authorization`.
    bool has_saved_password;  // `authorization` holds the saved password of --user.
    bool has_session;         // `authorization` holds a session cookie (sign_in.h).
    // A failed sign-in, which api_wait reports as the result of the command's first request. `method` is NULL
    // if there is none.
    struct ask failed_sign_in;
    bool interrupted;
};

// False: it was said what is wrong; *outcome.
bool api_open(struct api *api, struct args *args, enum exits *outcome);
// Works like api_open for lookups beside a stream connection. `url` is one of the route's URLs, or NULL for all. It does not
// ask the control socket again.
bool api_open_beside(struct api *api, struct args *args, const char *url, enum exits *outcome);
void api_close(struct api *api);

// Fetches the credentials of the target's identity (identify.c). Returns false after it has printed the cause.
enum api_credentials { CREDENTIALS_OPTIONAL, CREDENTIALS_REQUIRED };
bool api_identify(struct api *api, enum api_credentials credentials);
// For a command that lacks credentials or a server: prints that a data directory would help, if it would.
void api_advise_directory(const struct api *api);
// Asks whether `login`, whose password was given, is an admin's. Not DONE: it was said why, such as that the password is wrong.
enum exits api_find_admin(struct api *api, const char *login);
// Looks up the UUID of a login. Prints the cause unless it returns EXIT_DONE.
enum exits api_find_uuid(struct api *api, const char *login, char uuid[UUID_TEXT_SIZE]);
const char *api_authorization(const struct api *api); // NULL: nobody asks

// Waits for so long, or until a signal asks for the end. True: it does (api->interrupted).
bool api_rest(struct api *api, unsigned ms);
// Rests before what has failed is tried again: longer each time, `most_ms` at most, and by chance, or all that have lost a server
// would come back to it at the same moment. *pause_ms is kept for the next time; 0: nothing has failed.
#define API_PAUSE_MOST 10000u // while a server is looked for
void api_pause(struct api *api, unsigned *pause_ms, unsigned most_ms);

// An ask of this command's patience. `tail` is percent-encoded and put behind `path`.
void api_fill(const struct api *api, struct ask *ask, const char *method, const char *path, struct str tail);
// Adds a query parameter to the path of a request that api_fill has prepared. A NULL value adds nothing.
void api_add_parameter(struct ask *ask, const char *name, const char *value);
// Asks and waits. DONE: it was answered with 2xx. Otherwise it was said why, and what to do next.
enum exits api_ask(struct api *api, struct ask *ask);
// The same without a word: answered, with any status, or interrupted. For those that ask more than once.
bool api_wait(struct api *api, struct ask *ask);

// A change: with the idempotency key of its intent, which is forgotten once the outcome is known. `password`:
// the new one it has, or empty.
enum exits api_change(struct api *api, struct ask *ask, struct intent *intent, struct str password);
// Its two halves, for those that look at the answer in between: asks without a word; ends the intent and says
// what there is to say.
void api_try(struct api *api, struct ask *ask, const struct intent *intent, struct str password);
enum exits api_settle(struct api *api, const struct ask *ask, struct intent *intent);

// What an ask that was not done has come to. Says why, and what to do next.
enum exits refusal_say(const struct api *api, const struct ask *ask);
// The words of a problem, in one line: title, detail. They live in `room`.
const char *refusal_words(struct parser *parser, const struct ask *ask, struct buf *room);

// The answer as a value; NULL: it was said that it cannot be understood.
const struct value *api_value(struct api *api, const struct ask *ask);
// Returns true if the response is a refusal with this code. Prints nothing.
bool api_has_code(struct api *api, const struct ask *ask, const char *code);
