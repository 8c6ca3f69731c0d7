// A question to the desk on its way: asked by desk_ask, decided on the core thread, answered on the asker's.
#pragma once

#include "base/buf.h"
#include "base/secret.h"
#include "net/pool.h"
#include "net/sock.h"
#include "store/store.h"

#include <stdbool.h>

#define PASSWORD_LACKS_FACTOR                                                                                \
    "this server requires a second factor, so a password alone does not work; set up an authenticator app "  \
    "or a "                                                                                                  \
    "passkey, and use an app password here"

struct desk;

// VERIFY is a LOGIN that is told at once how long it would have to wait; ALLOWANCE takes one registration
// from the address's allowance.
enum request_kind { REQUEST_LOGIN, REQUEST_REGISTER, REQUEST_VERIFY, REQUEST_ALLOWANCE };

enum verdict {
    VERDICT_OK,
    VERDICT_WRONG, // user or secret
    VERDICT_TAKEN, // REGISTER: the name; also what breaks a rule
    VERDICT_WAIT,  // for request.wait_ms
    VERDICT_BUSY,  // try again in a moment
};

struct request {
    struct mail mail;
    enum request_kind kind;
    struct mailbox *home; // the asker's
    void (*answered)(struct request *request);
    void *asker; // for `answered`
    struct address from;
    struct buf username, secret; // wiped with the request
    bool is_large;               // It counts towards LARGE_REQUESTS_MAX.
    // VERIFY of an LDAP bind: the username is never an e-mail address, and an account that no directory
    // application admits fails exactly like a disabled one.
    bool directory;
    // With `directory`: the bind names a Unix account, which belongs to `unix_owner`. Applications with APP_UNIX decide
    // the admission, and only their app passwords work.
    bool on_host;
    struct uuid unix_owner;
    bool shared_address; // VERIFY: many users share `from`, so failures count only per login
    // VERIFY: the caller asks for the second factor afterwards, and accepts no app password. In all other
    // requests, the password of an account with TOTP fails exactly like a wrong one.
    bool opens_session;
    bool recheck; // VERIFY: the metrics have already counted this login as successful.

    // the answer
    struct uuid app_password; // the ID of the app password that was presented, or nil
    enum verdict verdict;
    uint64_t wait_ms;
    uint64_t as_of;                 // LOGIN, VERIFY: no older than the event clock that it was looked up at
    struct account account;         // LOGIN, VERIFY that is ok
    char user[LOGIN_MAX_BYTES + 1]; // the account's name
    char info[200];
    const char *obstacle; // for the log only: the reason for VERDICT_WRONG
    bool lacks_factor;    // VERDICT_WRONG: the password is correct, but the server requires a second factor.
    bool awaits_approval; // VERDICT_WRONG with opens_session: the password is that of a sign-up request.

    // the desk's
    struct desk *desk;
    struct login login;
    struct credential credential; // what is verified against; wiped
    struct credential renewed;    // ours, for the same secret; of a right one that others had hashed
    uint64_t foreign_ms;          // what their hash took
    struct job job;
    bool looked_up, verified, worked;
    bool of_signup;  // `credential` belongs to a sign-up request.
    bool of_lock;    // `credential` belongs to a reloaded lock.
    bool barred;     // The account that was looked up may not log in with its password.
    bool certain;    // LOGIN, VERIFY: all that other members had acknowledged before is looked up, too
    uint64_t due_ms; // held back until
    struct request *next, *prev;
};

struct request *request_new(enum request_kind kind, const struct address *from, struct str username,
                            struct str secret); // NULL: memory is out
void request_free(struct request *request);     // wipes
