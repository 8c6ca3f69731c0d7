// Changes to the state (accounts, settings, admin tokens, groups, sessions), as they travel through the log: everything random,
// timed or normalised is inside, so that applying one is a pure function of the state and the change.
#pragma once

#include "base/buf.h"
#include "base/secret.h"
#include "base/text.h"
#include "base/uuid.h"
#include "wire/change_extension.h"
#include "wire/change_kinds.h"
#include "wire/email.h"
#include "wire/message_change.h"
#include "wire/moderation_change.h"
#include "wire/signin_change.h"
#include "wire/user_attributes.h"

// What became of a change. Only DONE alters the state and advances the event clock (but change_is_silent).
#define OUTCOMES(X)                                                                                          \
    X(DONE, "done")     /* durable and applied */                                                            \
    X(TAKEN, "taken")   /* another has the login, or reserved it (or: the e-mail, a group's name, an id) */  \
    X(ABSENT, "absent") /* no such account, setting, token, group, member, session (any more) */             \
    X(VERSION, "version")       /* `expected` is not its version; the answer tells which is */               \
    X(CREDENTIAL, "credential") /* the secret, admin or admin token that allowed it is no longer valid */    \
    X(FORBIDDEN, "forbidden") /* it takes an admin, or, where an admin is concerned, one who is a person */  \
    X(LAST_ADMIN, "last_admin") /* nobody would be left who is an admin, enabled, and has a password */      \
    X(FULL, "full")   /* there are as many as there may be: GROUPS_MOST and the like (directory.h) */        \
    X(MUTED, "muted") /* The author is muted, or is not one of the room's speakers. */                       \
    X(LIVE_ONLY, "live_only")   /* The author may post, but the room keeps no history. */                    \
    X(REPEATED, "repeated")     /* this very request was done before; the answer is that one's */            \
    X(KEY_REUSED, "key_reused") /* the idempotency key belongs to another request */                         \
    X(FAILED, "failed")         /* nothing was changed (err says why): the same may be tried again */        \
    X(UNKNOWN, "unknown")       /* it may be done, or may yet be: a repeat under the same key tells */

enum outcome {
#define OUTCOME_ENUM(name, text) OUTCOME_##name,
    OUTCOMES(OUTCOME_ENUM)
#undef OUTCOME_ENUM
};

const char *outcome_name(enum outcome outcome);

#define CHANGE_NAME_MAX    256 // real name, bytes
#define CHANGE_SETTING_MAX 255 // key of a setting, bytes
#define CHANGE_VALUE_MAX   (64 * 1024)
#define CHANGE_LABEL_MAX   128 // of an admin token, bytes
#define CHANGE_REQUEST_MAX 255 // idempotency key, bytes
#define CHANGE_SERVER_MAX  64  // id of a server on the stream, bytes

// What a MODIFY or a GROUP_MODIFY sets; at least one.
enum {
    CHANGE_SETS_LOGIN = 1,
    CHANGE_SETS_NAME = 2, // also of a group
    CHANGE_SETS_SECRET = 4,
    CHANGE_SETS_EMAIL = 8, // with `verified`
    CHANGE_SETS_DISABLED = 16,
    CHANGE_SETS_ADMIN = 32,
    CHANGE_SETS_SPEAKERS = 64, // of a group alone
    CHANGE_SETS_ACCOUNT = 63,  // all columns of an account
    CHANGE_SETS_GROUP = 66,
    CHANGE_SETS_ATTRIBUTES = 128, // change.attributes is not empty. This is the last bit of the encoded byte.
    CHANGE_SETS_ATTRIBUTE_SHIFT = 8, // The change log and the audit log have each attribute's bit from here.
    CHANGE_SETS_EXPIRY = 1 << 15,    // Only those logs have this bit. A change has extension.sets_expiry.
    // Who was let in before may have to go (struct answer, `ended`).
    CHANGE_SETS_ENDING =
        CHANGE_SETS_LOGIN | CHANGE_SETS_SECRET | CHANGE_SETS_DISABLED | CHANGE_SETS_ADMIN | CHANGE_SETS_GUEST,
};

enum session_kind {
    SESSION_BROWSER = 1, // somebody is signed in; takes the `credential` that let them in
    SESSION_LINK = 2,    // whoever has it may set a password, once
    SESSION_GRANT = 3,   // A sign-in to an application (store/signin/grants.h), which only GRANT_ADD creates.
    SESSION_VERIFY = 4,  // A mailed link that only verifies the address.
};

// Who created an account. The database stores these numbers.
enum creator {
    CREATOR_UNKNOWN = 0, // The account was created before 0.2.0, which began to record the creator.
    CREATOR_ADMIN = 1,   // An admin, an admin token or the control socket created or imported it.
    CREATOR_SELF = 2,    // Its user registered, over HTTP or TCP or on a federated server.
    CREATOR_LINK = 3,    // Like SELF, but with a sign-up link, which a private server admits.
};

#define PRIVATE_SETTING "herald.private"

// Makes a repeat of a request answer as the request did. Kept only of what was done.
struct change_request {
    struct secret_digest scope;       // of who asks: keys of one do not meet those of another
    char key[CHANGE_REQUEST_MAX + 1]; // empty: none was given
    struct secret_digest fingerprint; // of what is asked, without secrets
};

// Fields that a kind does not use are ignored, and are zero after decoding.
struct change {
    enum change_kind kind;
    int64_t at_ms; // wall clock where it was made
    struct change_request request;

    // What must hold. Versions are event clocks: that of the last change of the thing.
    bool expects;      // is `expected` asked for? By MODIFY, DELETE, SETTING_..., GROUP_MODIFY, GROUP_DELETE
    uint64_t expected; // 0 (SETTING_PUT): that there is no such setting
    uint64_t
        credential; // MODIFY, DELETE, RENEW: the credential version whose secret allowed it; 0: not asked
    struct uuid
        admin; // id of the admin token that allowed it; nil: not asked. Not of TOKEN_ADD, TOKEN_REVOKE
    // The account of the admin who allowed it, and the credential version that let them in; nil: not asked. Who changes
    // their own account by their own secret says `credential` and neither this nor `admin`.
    struct uuid person;
    uint64_t person_credential;
    // The server's machine allowed it: said of what comes through the control socket, and of what was allowed once and
    // is merged, of nothing else. May all that a person may who is an admin.
    bool machine;
    // Selects the rules of batch level 5: password links end early (store/signin/links.c), a token cannot end an admin's
    // session, and a new login must differ from other accounts' verified addresses. Only changes in old logs lack it,
    // and they apply as they did at level 4.
    bool strict;
    // Selects later rules in the same way. change_has_revised_rules lists them.
    bool revised;
    struct uuid link; // The password link that allowed the change, or nil. It counts only with `strict`.

    // CREATE, MODIFY, DELETE, RENEW; RESERVE, RELEASE: that the account is going to have. Also the id of a token, of a
    // group (GROUP_..., MEMBER_...), of a session
    struct uuid uuid;
    unsigned sets; // MODIFY, GROUP_MODIFY: CHANGE_SETS_...
    struct login login;
    char name[CHANGE_NAME_MAX + 1];            // real name, may be empty
    char created_from[CHANGE_ADDRESS_MAX + 1]; // CREATE: the client's address, without a port
    bool moved;                                // CREATE: it comes from another roll, where it was
    int64_t created_ms, modified_ms;           // ... made and changed then; else at_ms
    enum creator creator;                      // CREATE
    // CREATE, MODIFY. `verified`, `disabled`, `is_admin` are said by admins only
    struct email email; // empty: none
    bool verified;      // the e-mail is theirs, and nobody else's
    bool disabled;      // is let in nowhere; the login stays taken
    bool is_admin;
    bool is_bot;                  // CREATE: Incoming webhooks may post as the account. It needs an admin.
    struct secret_key secret_key; // of the secret; only when there is one
    char secret_hash[SECRET_HASH_SIZE]; // ours, or one that others made (base/imported_hash.h); empty: no
                                        // password (a MODIFY takes it away)

    struct str attributes; // CREATE, MODIFY: a list of user attributes, which is borrowed like `value`

    // SETTING_PUT, SETTING_DELETE
    char setting[CHANGE_SETTING_MAX + 1]; // setting_key_valid()
    struct str value; // any bytes, at most CHANGE_VALUE_MAX; borrowed: stays whose it is, and must outlive
                      // the change (for a proposal: until it is answered)
    // propose() sets `guarded` on every change of PRIVATE_SETTING. Such a change can
    // turn the setting off only with `may_open`, which an open server sets.
    bool guarded, may_open;

    // RESERVE; it and RELEASE have a uuid and login.fold, too
    char server[CHANGE_SERVER_MAX + 1]; // who asks: its id on the stream
    uint32_t lasts_ms;                  // elapsed time (store_tick), from the next tick on

    uint64_t epoch, clock; // EPOCH: those of the other history

    // TOKEN_ADD, SESSION_ADD
    char label[CHANGE_LABEL_MAX + 1]; // for people, may be empty; of a session: see session.client
    struct secret_digest token;       // digest of its 256 bits, which are never here

    // GROUP_ADD, GROUP_MODIFY: its name, of group_name_parse, is `login`
    struct uuid speakers;    // who may speak: members that are in this other group, too; nil: all members
    struct uuid member;      // MEMBER_ADD, MEMBER_REMOVE, SESSION_ADD: the account
    bool muted, keeps_muted; // MEMBER_ADD; the latter: who is in already stays as they are

    // SESSION_ADD; also `credential` (0: not asked), `created_from`, `label`, `token`, `lasts_ms`
    enum session_kind session;

    uint64_t file_offset; // FILE_WRITE

    struct message_change message; // MESSAGE, EDIT, ERASE, IMPORT
    struct room_change room;       // GROUP_ADD, GROUP_MODIFY, MEMBER_ADD
    struct signin_fields signin;   // See signin_change.h.
    struct moderation_fields moderation;
    struct change_extension extension;
};

// Does it have what a Herald before groups could not read? Those are written in another form, all others as ever.
bool change_is_later(const struct change *change);
// These return whether `strict` or `revised` can alter the effect of this change.
bool change_has_strict_rules(const struct change *change);
bool change_has_revised_rules(const struct change *change);
// Returns whether the change has `creator` or `guarded`.
bool change_has_privacy_fields(const struct change *change);
bool change_is_of_private_setting(const struct change *change);
bool admin_allows(const struct change *change); // It has `admin`, `person` or `machine`.

// As a login, but for single spaces within; "Class 7B" is "class 7b".
int group_name_parse(struct str raw, struct login *name, struct err *err);

// Keys of settings: 1-255 bytes of printable ASCII without the space, so that there is nothing to normalise.
// Neither "." nor ".." stands between slashes: as a part of an address many clients would take it away.
bool setting_key_valid(struct str key);

// Appends the encoding: version byte, then fields of fixed order, lengths before texts, integers
// little-endian. The change must be valid (asserted): it is made by us, from input that was checked.
int change_encode(const struct change *change, struct buf *out);
// 0, or -1 for anything that change_encode would not have written (also trailing bytes). The value of a
// setting then lies in `bytes`.
int change_decode(struct str bytes, struct change *change);
bool change_form_known(struct str bytes); // the version and the kind with which they begin
