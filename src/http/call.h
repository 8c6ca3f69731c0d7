// A call: one request on its way to its answer. On its worker's thread. steps.c takes it there, step by step;
// here is what the steps and the handlers of routes use.
#pragma once

#include "http/proto/conn.h"
#include "http/route.h"
#include "http/signin/token.h"
#include "store/directory.h"

#define CALL_PAGE_DEFAULT 100u
#define CALL_PAGE_MAX     1000u

enum asker { ASKER_NOBODY, ASKER_ACCOUNT, ASKER_ADMIN };

struct credentials { // as they were sent; wiped
    enum {
        CREDENTIALS_NONE,
        CREDENTIALS_BASIC,
        CREDENTIALS_BEARER,
        CREDENTIALS_COOKIE,
        CREDENTIALS_LINK
    } kind;
    struct buf text;
    struct str login, secret;   // BASIC; in `text`
    struct secret_digest token; // BEARER, COOKIE, LINK
};

// A change on its way.
struct edit {
    struct proposal proposal;
    struct job job; // argon2id of digest
    struct call *call;
    struct secret_digest digest;
    bool hashes, hashed;
    bool replaces;                // whatever version there is, but there must be one
    const char *of_admins;        // a member of the body that only an admin may send; NULL: there is none
    char secret[TOKEN_TEXT_SIZE]; // of a session that is made; wiped
    bool keeps;                   // its cookie outlives the browser
    bool all;                     // sessions of the account end, one after the other, but the one that asks
};

// A step of a request (steps.c).
enum went {
    STEP_DONE,
    STEP_WAITING, // and is taken again
    STEP_OVER,    // it has refused, or answered otherwise: the call is gone
};
typedef enum went step(struct call *call);

struct call {
    struct mail mail; // to its own thread, to go on
    struct conn *conn;
    struct http_worker *worker;
    const struct route *route;
    const struct http_request *request;
    step *const *step; // in a list of them
    uint64_t begun_us, asked_us;
    struct credentials credentials;
    struct request *told; // what the desk has answered; NULL: nothing yet
    enum asker asker;
    struct account account;           // ASKER_ACCOUNT
    struct stored_session session;    // by which they are signed in, with CREDENTIALS_COOKIE
    bool lapsed;                      // they were, and are no more
    struct uuid admin;                // ASKER_ADMIN: id of the token
    char label[CHANGE_LABEL_MAX + 1]; // and what it is for
    uint64_t as_of;                   // they were let in at that clock
    bool saw;                         // something of the roll,
    uint64_t seen;                    // as it was at that clock
    struct uuid target, member; // of the path, when it has one, and a second one, of a member or a session
    struct edit *edit;          // of what changes
    void *kept;                 // by the handler of its route, from one turn to the next,
    void (*forget)(void *kept); // and what frees that with the call
    struct buf *aside;          // where a refusal goes that is about one of many; NULL: it is the answer
    struct backup *backup;      // that is being made for it
    unsigned tries;
    struct proposal *mark; // its place in the order of all members; NULL: it has none
    bool linearizable;     // what it sees is no older than the moment it came
    bool secret;           // its answer holds secrets: nobody is to keep it
    bool certain;          // it has been behind everything that was ordered before it
    bool looks;            // its key is looked for once more
    bool parked;           // in worker->parked: it waits
    unsigned copies;       // so many members shall have its change, and then: have; 0: nobody asked
    uint64_t clock;        // for that clock,
    uint64_t due_ms;       // until; 0: it has not waited
    struct call *prev, *next;
};

// --- answering (call_answer.c): all of these answer, after which the call is gone
void call_problem(struct call *call, enum problem problem, const char *detail, const char *field);
void call_problem_wait(struct call *call, enum problem problem, const char *detail, uint64_t wait_ms);
void call_broken(struct call *call, const struct err *err); // the store or memory failed: 503
// With worker->body as JSON, worker->header and Herald-Clock.
void call_json(struct call *call, unsigned status);
void call_reply(struct call *call, unsigned status, const char *type); // type NULL: no body
void call_changed(struct call *call, const struct answer *answer);     // what became of its change

// --- what an answer is made of
// Makes worker->header and worker->body empty, to be filled.
void call_fresh(struct call *call);
void call_put_clock(struct call *call);                 // the header Herald-Clock
void call_put_tag(struct call *call, uint64_t version); // the header ETag
// What a read was given out of the view of worker_store, before it answers: one thing of this version; or
// anything else. Herald-Clock is that of what was seen: whoever follows the change log from there on misses
// nothing, and whoever sends it elsewhere sees nothing older.
void call_saw(struct call *call, uint64_t version);
bool call_saw_all(struct call *call); // false: has answered
// Nothing could be done yet: route->handle once more, in the next turn of the loop.
void call_again(struct call *call);
// Whether this server has come as far, or has been waited for. False: route->handle once more, then (steps.c).
bool call_reaches(struct call *call, uint64_t clock);

// --- reading the request (call_read.c). False: has answered
// What can be said of any request: its parameters and headers are known and well-formed. Fills call->target.
bool call_check(struct call *call);
bool call_read_clock(struct call *call); // Herald-Clock, into call->clock
// Parameter `name`, decoded into worker->text, which the next one reuses. *found: is it there?
bool call_parameter(struct call *call, const char *name, bool *found, struct str *value);
bool call_switch(struct call *call, const char *name, bool *on); // one that is true or false
bool call_header(struct call *call, const char *name, bool *found, struct str *value);
bool call_limit(struct call *call, unsigned *limit);                     // parameter `limit`
bool call_if_match(struct call *call, struct change *change);            // and If-None-Match
bool call_not_modified(struct call *call, uint64_t version, bool *same); // If-None-Match
// "EPOCH.CLOCK" or "CLOCK" (then *epoch is left alone).
bool call_parse_clock(struct str text, uint64_t *epoch, uint64_t *clock);

// --- who has it
bool call_read_concern(struct call *call); // Herald-Write-Concern, into call->copies. False: has answered

// --- a change (identities.c)
bool edit_new(struct call *call, enum change_kind kind); // call->edit, with its key. False: has answered
// What is asked, without secrets, for its key: `has` tells which members there are.
void edit_fingerprint(struct call *call, unsigned has);
// To hash the password; its digest's key is made.
void edit_secret(struct edit *edit, struct str secret);
bool edit_password(struct call *call, struct str secret); // as `password` of a body. False: has answered
void edit_free(struct edit *edit);

// --- many people (import.c)
// What became of its last change. False: it cannot go on, which is the answer.
bool import_took(struct call *call);

// --- the cluster
// What a member is doing: as GET /v1/cluster tells it (cluster.c).
struct member_view;
const char *member_state(const struct member_view *view, size_t i);

// --- who asks (credentials.c). False: has answered
bool credentials_read(struct call *call);
bool credentials_admin(struct call *call);    // BEARER: whose token it is
bool credentials_is_admin(struct call *call); // whether that is known here; answers nothing
// Are they still who they were at call->as_of? Then it becomes the clock of now.
bool credentials_hold(struct call *call);
// Digests of who asks, as they say, for idempotency keys.
void credentials_scope(const struct call *call, struct secret_digest *scope);

// --- signed in by a web page (sessions.c)
// The cookie that is named after the port that was asked; empty: there is none. False: has answered.
bool call_cookie(struct call *call, struct str *value);
// Does the browser say that it was a page of this server? False: has answered.
bool guard_cookie(struct call *call);
// Whether the cookie of a GET must be ignored, because a page of another origin made the request.
bool cookie_is_foreign(const struct call *call);
bool guard_page(struct call *call); // likewise of a WebSocket, whoever it lets in
// Is it still one? Nobody tells when a session ends: what stays open by one asks every SESSION_LOOK_MS.
#define SESSION_LOOK_MS 5000u
bool session_lasts(struct http_worker *worker, const struct secret_digest *secret);
// Does this server do it alone where the roll cannot be written: signing in, and out?
bool sessions_may_be_held(const struct call *call);
// Answers what became of a change of sessions. False: it is another one, or it was refused.
bool sessions_changed(struct call *call, enum outcome outcome);
// Of edit->all: the change becomes the end of another one. False: there are no more.
bool sessions_next(struct call *call);
// A password was set by a link: the change becomes that its owner signs in.
void sessions_enter(struct call *call);

// --- who may (credentials.c)
bool permit_address(const struct call *call, const struct account *account); // may they see created_from?
bool permit_call(struct call *call);                                         // false: has answered
bool permit_readers(const struct http_settings *settings, enum asker asker, bool admin); // may they look up?
bool permit_listeners(const struct http_settings *settings, enum asker asker);           // may they hear?
bool call_is_admins(const struct call *call); // by a token, or a person
// May they see what is told to the account itself and to admins?
bool permit_private(const struct call *call, const struct uuid *account);
